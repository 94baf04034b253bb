//! The command line.

use bevy::{prelude::*, time::common_conditions::on_real_timer};
use bevy_quorum::{prelude::*, realtime::*};
use bevy_quorum_coop::{Autopilot, Kind, with_rules};
use bevy_quorum_devtools::Playtest;
use clap::Parser;
use std::time::Duration;

/// Bring the ball to the door together.
#[derive(Parser)]
struct Options {
    /// A friend's link. Without one, you open a new game.
    link: Option<String>,
    /// The signaling server for a new game. By default, this machine runs one for its local network.
    #[arg(long, value_name = "URL", conflicts_with = "link")]
    server: Option<String>,
}

pub fn plugin(app: &mut App) {
    let Options { link, server } = Options::parse();
    let room =
        move || link.as_ref().map(Room::join).or(server.as_ref().map(Room::open)).unwrap_or_else(Room::open_here);
    if app.world().contains_resource::<Playtest>() {
        app.insert_resource(Autopilot);
    }
    app.add_systems(Startup, move |mut commands: Commands| _ = commands.spawn(with_rules(room())))
        .add_systems(Last, trace.run_if(on_real_timer(Duration::from_millis(50))))
        .add_observer(|_: On<CaughtUp>, room: Single<&Room>| {
            room.invitation().into_iter().for_each(|link| info!("To join, pass this link: '{link}'"));
        });
}

/// `RUST_LOG=coop=trace` shows this.
fn trace(things: Query<(&Kind, &SharedId, &Transform, Has<Mine>)>) {
    things
        .iter()
        .for_each(|(kind, id, at, is_mine)| trace!("{kind:?} {id} at {:.2}, mine: {is_mine}", at.translation.xy()));
}
