//! A game that moves coins around, and checks in every frame of every app that their sum stays the same.

pub use crate::things::{Watch, ms};
pub use bevy::{ecs::query::QueryFilter, prelude::*};
pub use bevy_quorum::{
    game::*,
    playtest::{Conditions, FRAME, Guest, Party},
};
pub use serde::{Deserialize, Serialize};
use std::collections::HashMap;

pub const TOTAL: u32 = 10_000;

#[derive(Component, Reflect, Clone, Copy, Debug, PartialEq)]
#[require(Synced)]
pub struct Purse(pub u32);

/// Makes a frame larger than a command.
#[derive(Component, Reflect)]
struct Receipt(String);

/// Handlers write these two as well.
#[derive(Resource, Reflect, Default, Serialize, Deserialize, Portable)]
pub struct Till(pub u32);

#[derive(Resource, Reflect, Default, Serialize, Deserialize, Portable)]
pub struct Vault(pub u32);

/// The numbers of each player's orders, as they have taken effect.
#[derive(Resource, Reflect, Default)]
pub struct Ledger(pub HashMap<u64, Vec<u32>>);

#[derive(Resource, Reflect)]
pub struct Clock(pub Timer);

#[derive(Message, Reflect)]
pub struct Order(pub u32);

/// Moves the till's coins to the vault.
#[derive(Serialize, Deserialize, Portable)]
pub struct Deposit;

pub fn bank(app: &mut App) {
    app.sync::<Purse>().sync::<Receipt>().add_player_message::<Order>();
    app.init_resource::<Ledger>().sync_resource::<Ledger>();
    app.insert_resource(Clock(Timer::from_seconds(1_000.0, TimerMode::Once))).sync_resource::<Clock>();
    app.sync_resource::<Till>().replicate_resource::<Till>().replicate_resource::<Vault>().sync_resource::<Vault>();
    app.add_command(|_: In<Decided<Deposit>>, mut till: ResMut<Till>, mut vault: ResMut<Vault>| {
        vault.0 += std::mem::take(&mut till.0);
        Ok(())
    });
    app.add_plugins(bevy::state::app::StatesPlugin).init_state::<RoomPhase>();
    app.add_systems(OnEnter(RoomPhase::Inside), |mut commands: Commands| _ = commands.spawn(Purse(TOTAL)));
    app.add_systems(FixedUpdate, take_orders);
    app.add_systems(Update, (trade.run_if(is_director), audit.run_if(in_state(RoomPhase::Inside))).chain());
}

fn take_orders(mut orders: MessageReader<FromPlayer<Order>>, mut ledger: ResMut<Ledger>) {
    for order in orders.read() {
        ledger.0.entry(order.sender.0).or_default().push(order.0);
    }
}

/// It depends on this app's own count of frames, so no other app could repeat it.
fn trade(
    mut purses: Query<(Entity, &mut Purse)>,
    mut till: ResMut<Till>,
    mut clock: ResMut<Clock>,
    time: Res<Time>,
    mut frame: Local<usize>,
    mut commands: Commands,
) {
    clock.0.tick(time.delta());
    *frame += 1;
    let mut purses = Vec::from_iter(&mut purses);
    let count = purses.len();
    let (giver, purse) = &mut purses[*frame * 7 % count];
    let giver = *giver;
    let is_closing = count > 6;
    let coins = if is_closing { purse.0 } else { purse.0.min(3) };
    purse.0 -= coins;
    match *frame % 60 {
        _ if is_closing => {
            commands.entity(giver).despawn();
            purses.iter_mut().find(|(other, _)| *other != giver).unwrap().1.0 += coins;
        }
        0 => _ = commands.spawn((Purse(coins), Receipt("x".repeat(9_000)))),
        20 | 40 => _ = commands.spawn(Purse(coins)),
        5 | 25 | 45 => till.0 += coins,
        _ => purses[*frame % count].1.0 += coins,
    }
}

fn audit(purses: Query<&Purse>, till: Res<Till>, vault: Res<Vault>) {
    assert_eq!(purses.iter().map(|purse| purse.0).sum::<u32>() + till.0 + vault.0, TOTAL);
}

pub trait Look: Watch {
    fn count<F: QueryFilter>(&mut self, guest: Guest) -> usize {
        let world = self.world(guest);
        world.query_filtered::<(), F>().iter(world).count()
    }

    #[track_caller]
    fn the<F: QueryFilter>(&mut self, guest: Guest) -> EntityWorldMut<'_> {
        let world = self.world(guest);
        let entity = world.query_filtered::<Entity, F>().single(world).unwrap();
        world.entity_mut(entity)
    }

    fn directs(&mut self, guest: Guest) -> bool {
        self.world(guest).run_system_cached(is_director).unwrap()
    }

    fn director(&mut self) -> Option<Guest> {
        self.borrow_mut().players().into_iter().find(|guest| self.directs(*guest))
    }

    fn cut_off(&mut self, guest: Guest) {
        let party = self.borrow_mut();
        party.network().partition(&[party.address(guest)]);
    }

    /// Returns the numbers of all orders that an app shows, sorted.
    fn orders(&mut self, guest: Guest) -> Vec<u32> {
        let mut all = Vec::from_iter(self.world(guest).resource::<Ledger>().0.values().flatten().copied());
        all.sort_unstable();
        all
    }

    fn clock(&mut self, guest: Guest) -> f32 {
        self.world(guest).resource::<Clock>().0.elapsed_secs()
    }
}

impl Look for Party {}
