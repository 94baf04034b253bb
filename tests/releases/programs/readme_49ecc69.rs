use bevy::prelude::*;
use bevy_quorum::prelude::*;
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize)]
struct Score { points: u32 }

impl Portable for Score {
    const NAME: &'static str = "score";
}

/// In snapshots; changed by commands alone.
#[derive(Resource, Default, Serialize, Deserialize)]
struct Total(u32);

impl Portable for Total {
    const NAME: &'static str = "total";
}

/// The one system that carries out a `Score`: on every peer, in the same order, exactly once.
fn score(score: In<Committed<Score>>, mut total: ResMut<Total>) -> Result<(), Reject> {
    total.0 = total.0.checked_add(score.points).ok_or(Reject::because("that is too much"))?;
    Ok(())
}

fn enter(mut commands: Commands) {
    commands.spawn(match std::env::args().nth(1) {
        Some(invitation) => Room::join(invitation),
        None => Room::open("wss://signal.example"),
    });
}

fn main() {
    App::new()
        .add_plugins((DefaultPlugins, QuorumPlugins))
        .init_resource::<Total>()
        .replicate_resource::<Total>()
        .add_command(score)
        .add_systems(Startup, enter)
        .run();
}
