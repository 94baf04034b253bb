//! A game whose second command panics.

use super::show::show;
use bevy::prelude::*;
use bevy_quorum::prelude::*;
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize, Portable)]
enum Step {
    Count,
    Panic,
}

#[derive(Resource, Default, Serialize, Deserialize, Portable)]
struct Total(u32);

fn step(step: In<Decided<Step>>, mut total: ResMut<Total>) -> Result<(), Reject> {
    total.0 += 1;
    assert!(matches!(**step, Step::Count), "this handler panics");
    Ok(())
}

/// Plays the game once, alone in a room that the browser keeps. Shows the total.
pub fn count() {
    App::new()
        .add_plugins((MinimalPlugins, QuorumPlugins))
        .replicate_resource::<Total>()
        .add_command(step)
        .add_systems(Startup, |mut commands: Commands| {
            // Nobody joins, so it doesn't matter that there is no signaling server.
            commands.spawn(Room::open("ws://127.0.0.1:9").or_resume("panics"));
        })
        .add_observer(|entered: On<CaughtUp>, rooms: Query<&Room>, total: Res<Total>| -> Result {
            if total.0 == 0 {
                for step in [Step::Count, Step::Panic, Step::Count] {
                    rooms.get(entered.room)?.propose(&step)?;
                }
            }
            Ok(())
        })
        .add_systems(Update, |total: Res<Total>| show("total", total.0))
        .run();
}
