use bevy::{app::*, log, prelude::*, time::common_conditions::on_timer};
use bevy_quorum::{LOG_FILTER, prelude::*};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// A component of shared entities. Every app has a copy of them, even if it joins later.
#[derive(Component, Serialize, Deserialize, Portable)]
struct Player {
    node: NodeId,
    points: u32,
}

/// A command: something that a player wants to happen.
#[derive(Serialize, Deserialize, Portable)]
struct Score {
    points: u32,
}

/// Carries out a `Score`: on every peer, in the same order, exactly once. Only such handlers change shared entities.
fn score(score: In<Decided<Score>>, mut players: Shared<&mut Player>) -> Result<(), Reject> {
    let author = players.iter_mut().find(|(_, player)| player.node == score.author);
    let (_, mut player) = author.or_reject("you haven't joined yet")?;
    player.points = player.points.checked_add(score.points).or_reject("that is too many points")?;
    Ok(())
}

/// Gives everybody who joins an entity.
fn joined(joined: In<Decided<Joined>>, players: Shared<&Player>, mut room: RoomCommands) -> Result<(), Reject> {
    if !players.iter().any(|(_, player)| player.node == joined.node) {
        room.spawn(Player { node: joined.node, points: 0 });
    }
    Ok(())
}

fn main() {
    // A game with a window adds `DefaultPlugins.set(log)` instead of `frames` and `log`.
    let frames = MinimalPlugins.set(ScheduleRunnerPlugin::run_loop(Duration::from_millis(16)));
    let log = log::LogPlugin { filter: format!("{},{LOG_FILTER}", log::DEFAULT_FILTER), ..default() };
    App::new()
        .add_plugins((frames, log, TerminalCtrlCHandlerPlugin, QuorumPlugins))
        .replicate::<Player>()
        .add_command(score)
        .add_command(joined)
        .add_systems(Startup, enter)
        .add_systems(Update, (watch, play.run_if(on_timer(Duration::from_secs(1)))))
        .run();
}

/// Joins a room by invitation, or opens a new one that others on the same network can join.
fn enter(mut commands: Commands) {
    commands.spawn(match std::env::args().nth(1) {
        Some(invitation) => Room::join(invitation),
        None => Room::open_here(),
    });
}

/// Prints the invitation once the room is open. If the room fails, the log says why.
fn watch(rooms: Query<(&Room, &RoomState), Changed<RoomState>>, mut exit: MessageWriter<AppExit>) {
    for (room, state) in &rooms {
        match (state, room.invitation()) {
            (RoomState::Open, Some(invitation)) => println!("To join: cargo run --example counter '{invitation}'"),
            (RoomState::Failed(_), _) => _ = exit.write(AppExit::error()),
            _ => {}
        }
    }
}

fn play(room: Single<&Room>, players: Query<&Player>) -> Result {
    println!("points: {:?}", players.iter().map(|player| player.points).collect::<Vec<_>>());
    room.propose(&Score { points: 1 })?;
    Ok(())
}
