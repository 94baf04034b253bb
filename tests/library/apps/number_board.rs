//! A small game: players draw numbers on a shared board.

use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{
    playtest::{Guest, Party},
    prelude::*,
};
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize, Portable)]
pub struct Draw(pub u32);

#[derive(Resource, Serialize, Deserialize, Default, Clone, Debug, PartialEq, Portable)]
pub struct Board(pub Vec<u32>);

/// The outcomes of this app's proposals.
#[derive(Resource, Default)]
pub struct Outcomes(pub Vec<Outcome>);

fn draw(draw: In<Decided<Draw>>, mut board: ResMut<Board>) -> Result<(), Reject> {
    board.0.push(draw.value.0);
    Ok(())
}

/// Sets up the game in an app.
pub fn board(app: &mut App) {
    app.replicate_resource::<Board>().add_command(draw);
}

pub fn record_outcomes(app: &mut App) {
    app.init_resource::<Outcomes>().add_observer(|settled: On<Settled>, mut outcomes: ResMut<Outcomes>| {
        outcomes.0.push(settled.outcome.clone());
    });
}

/// Returns the numbers that a guest sees.
pub fn numbers(party: &mut Party, guest: Guest) -> Vec<u32> {
    party.app(guest).world().resource::<Board>().0.clone()
}
