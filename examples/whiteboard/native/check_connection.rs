//! `--check-connection`: tries a link, and prints a report that a tester can send.
//!
//! The check joins as somebody who only watches, stores nothing, and leaves again.

use super::{cli::Arguments, errors::Failure, headless::HeadlessPlugin, setup};
use crate::{
    board::{BoardPlugin, Myself},
    editor::outdated::Outdated,
};
use bevy::prelude::*;
use bevy_quorum::{
    link::{NetworkReport, Obstacle, Route},
    prelude::*,
    wire::PROTOCOL_VERSION,
};
use std::time::{Duration, Instant};

/// How long the check waits for direct connections.
const PATIENCE: Duration = Duration::from_secs(12);
/// How long it waits if somebody answers late.
const PATIENCE_MAX: Duration = Duration::from_secs(20);

#[derive(Resource)]
struct Check {
    start: Instant,
    /// How long it took to reach somebody.
    connected_after: Option<Duration>,
}

/// Runs the check. It succeeds if somebody was reached.
pub fn run(link: &str, args: &Arguments) -> Result<AppExit, Failure> {
    let invitation = link.parse::<Invitation>()?.with_permission(Permission::Viewer)?;
    let mut app = App::new();
    app.insert_resource(Myself::called(None))
        .insert_resource(Check { start: Instant::now(), connected_after: None })
        .add_plugins((HeadlessPlugin, QuorumPlugins, BoardPlugin))
        .add_systems(Update, report);
    app.world_mut().spawn(setup::with_routes(Room::join(invitation.to_string()), args));
    Ok(app.run())
}

/// Returns whether somebody has answered so recently that the report can't name an obstacle between the two yet.
fn is_connecting(network: &NetworkReport) -> bool {
    network.nodes_found > 0
        && matches!(network.obstacle(), Obstacle::NobodyAnswers | Obstacle::NotOnThisNetwork | Obstacle::NoServer(_))
}

fn report(
    room: Single<(&Room, &RoomState, Option<&NetworkReport>)>,
    peers: Query<(&Peer, &Route, &LinkStats)>,
    mut check: ResMut<Check>,
    mut exit: MessageWriter<AppExit>,
) {
    let ((room, state, network), elapsed) = (*room, check.start.elapsed());
    if !peers.is_empty() {
        check.connected_after.get_or_insert(elapsed);
    }
    let status = room.status();
    let direct = peers.iter().filter(|(_, route, link)| **route == Route::Direct && link.relayed.is_some()).count();
    let is_complete = matches!(state, RoomState::Open) && direct >= status.voters.len().max(peers.iter().len());
    let patience = if network.is_some_and(is_connecting) { PATIENCE_MAX } else { PATIENCE };
    if !is_complete && !matches!(state, RoomState::Failed(_)) && elapsed < patience {
        return;
    }
    println!("whiteboard {} on {}, protocol {PROTOCOL_VERSION}", env!("CARGO_PKG_VERSION"), std::env::consts::OS);
    network.into_iter().for_each(|network| println!("{network}"));
    for (peer, route, link) in &peers {
        let round_trip = link.round_trip.map(|time| format!(", round trip {} ms", time.as_millis()));
        println!("member {}: {route}{}", peer.node, round_trip.unwrap_or_default());
    }
    let result = match (state, check.connected_after, status.other_version.zip(Outdated::of(status, None))) {
        (RoomState::Failed(error), ..) => Err(error.to_string()),
        (_, Some(after), _) => Ok(format!("connected after {:.1} s", after.as_secs_f64())),
        (_, None, Some((version, outdated))) => {
            Err(format!("The others use protocol {version}. {}.", outdated.advice()))
        }
        (_, None, None) => Err(network.cloned().unwrap_or_default().obstacle().to_string()),
    };
    exit.write(if result.is_ok() { AppExit::Success } else { AppExit::error() });
    println!("result: {}", result.unwrap_or_else(|reason| format!("not connected. {reason}")));
}
