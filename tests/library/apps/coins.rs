//! A small game: players mint coins.

use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{
    playtest::{Conditions, Guest, Party},
    prelude::*,
    replicate::Connection,
};
use serde::{Deserialize, Serialize};
use std::time::Duration;

#[derive(Component, Clone, Debug, PartialEq, Serialize, Deserialize, Portable)]
pub struct Coin(pub u32);

#[derive(Resource, Default, Debug, PartialEq, Serialize, Deserialize, Portable)]
pub struct Total(pub u32);

/// Mints a coin of this worth.
#[derive(Serialize, Deserialize, Portable)]
pub struct Mint(pub u32);

/// A command for a test's own handler.
#[derive(Serialize, Deserialize, Portable)]
pub struct Go;

/// What a test's observers have seen.
#[derive(Resource, Default)]
pub struct Notes(pub Vec<String>);

#[derive(Resource, Default)]
struct Outcomes(Vec<Outcome>);

/// Sets up the game in an app.
pub fn coins(app: &mut App) {
    app.init_resource::<Outcomes>().init_resource::<Notes>().replicate::<Coin>().replicate_resource::<Total>();
    app.add_observer(|settled: On<Settled>, mut all: ResMut<Outcomes>| all.0.push(settled.outcome.clone()));
    app.add_command(|mint: In<Decided<Mint>>, mut total: ResMut<Total>, mut room: RoomCommands| {
        total.0 += mint.value.0;
        room.spawn(Coin(mint.value.0));
        Ok(())
    });
}

pub fn secs(seconds: u64) -> Duration {
    Duration::from_secs(seconds)
}

pub fn ms(milliseconds: u64) -> Duration {
    Duration::from_millis(milliseconds)
}

/// Returns a line with a round trip of 80 ms and some jitter.
pub fn internet(loss_permille: u64) -> Conditions {
    Conditions { jitter: ms(8), loss_permille, ..Conditions::round_trip(ms(80)) }
}

/// Returns the worth of each coin, in the order in which they were minted.
pub fn worths(world: &mut World) -> Vec<u32> {
    let mut coins: Vec<_> = world.query::<(&SharedId, &Coin)>().iter(world).map(|(id, coin)| (*id, coin.0)).collect();
    coins.sort();
    coins.into_iter().map(|(_, worth)| worth).collect()
}

pub fn mint(party: &Party, guest: Guest, worth: u32) {
    party.room(guest).propose(&Mint(worth)).unwrap();
}

pub fn node(party: &Party, guest: Guest) -> NodeId {
    party.room(guest).status().node.unwrap()
}

pub fn outcomes(party: &mut Party, guest: Guest) -> Vec<Outcome> {
    party.app(guest).world().resource::<Outcomes>().0.clone()
}

pub fn notes(party: &mut Party, guest: Guest) -> Vec<String> {
    party.app(guest).world().resource::<Notes>().0.clone()
}

/// Returns a component of a guest's room.
pub fn of_room<C: Component + Clone>(party: &mut Party, guest: Guest) -> C {
    let world = party.app(guest).world_mut();
    world.query_filtered::<&C, With<Room>>().single(world).unwrap().clone()
}

pub fn connection(party: &mut Party, guest: Guest) -> Connection {
    of_room(party, guest)
}

/// Returns why a guest's room has failed.
pub fn failure(party: &mut Party, guest: Guest) -> Option<RoomError> {
    if let RoomState::Failed(error) = of_room(party, guest) { Some(error) } else { None }
}

pub fn cut_off(party: &Party, guest: Guest) {
    party.network().partition(&[party.address(guest)]);
}
