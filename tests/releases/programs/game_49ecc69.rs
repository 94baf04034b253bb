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

#[derive(Resource, Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Bank(pub u32);

impl Portable for Bank {
    const NAME: &'static str = "bank";
}

#[derive(Resource, Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Purses(pub BTreeMap<NodeId, u32>);

impl Portable for Purses {
    const NAME: &'static str = "purses";
}

/// Only this app has receipts. They aren't replicated.
#[derive(Component)]
pub struct Receipt(pub u32);

fn withdraw(
    withdraw: In<Committed<Withdraw>>,
    (mut bank, mut purses): (ResMut<Bank>, ResMut<Purses>),
    receipts: Query<Entity, With<Receipt>>,
    mut commands: Commands,
) -> Result<(), Reject> {
    bank.0 = bank.0.checked_sub(withdraw.coins).ok_or(Reject::because("the bank has less"))?;
    *purses.0.entry(withdraw.author).or_default() += withdraw.coins;
    receipts.iter().for_each(|receipt| commands.entity(receipt).despawn());
    commands.spawn(Receipt(withdraw.coins));
    Ok(())
}

pub fn game(app: &mut App) {
    app.insert_resource(Bank(1_000)).replicate_resource::<Bank>();
    app.replicate_resource::<Purses>().init_resource::<Purses>().add_command(withdraw);
}
