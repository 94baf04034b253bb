// A game as people wrote it for `49ecc69`. That release ran it to write the stores in `../stores/49ecc69`.

use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::prelude::*;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Moves coins from the bank to its author.
#[derive(Serialize, Deserialize)]
pub struct Withdraw {
    pub coins: u32,
}

impl Portable for Withdraw {
    const NAME: &'static str = "withdraw";
}

#[derive(Resource, Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Bank(pub u32);

/// The game that wrote the stores inserted this value, and had a default of zero.
impl Default for Bank {
    fn default() -> Self {
        Self(1_000)
    }
}

impl Portable for Bank {
    const NAME: &'static str = "bank";
}

#[derive(Resource, Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Purses(pub BTreeMap<NodeId, u32>);

impl Portable for Purses {
    const NAME: &'static str = "purses";
}

fn withdraw(withdraw: In<Decided<Withdraw>>, mut bank: ResMut<Bank>, mut purses: ResMut<Purses>) -> Result<(), Reject> {
    bank.0 = bank.0.checked_sub(withdraw.coins).or_reject("the bank has less")?;
    *purses.0.entry(withdraw.author).or_default() += withdraw.coins;
    Ok(())
}

pub fn game(app: &mut App) {
    app.replicate_resource::<Bank>().replicate_resource::<Purses>().add_command(withdraw);
}
