//! Peers in a room whose director changes synced components with ordinary code.

use super::{Contender, values::Value};
use bevy_ecs::prelude::*;
use bevy_quorum::{
    game::*,
    playtest::{FRAME, Guest, Party},
};
use std::{marker::PhantomData, time::Duration};

/// Unless it `COALESCES` changes as it does by default, it commits every frame, and so sends as many values as replicon.
pub struct Game<T, const COALESCES: bool> {
    party: Party,
    director: Guest,
    entities: Vec<Entity>,
    value: PhantomData<T>,
}

impl<T: Value, const COALESCES: bool> Contender for Game<T, COALESCES> {
    fn start(peers: usize, entities: usize) -> Self {
        let interval = if COALESCES { SyncInterval::default() } else { SyncInterval(Duration::ZERO) };
        let mut party = Party::new(7, move |app| _ = app.sync::<T>().insert_resource(interval)).without_restores();
        let [director] = party.gather();
        (0..peers).for_each(|_| _ = party.join());
        party.run_for(Duration::from_secs(10));
        let world = party.app(director).world_mut();
        let entities = world.spawn_batch((0..entities).map(|entity| (Synced, T::of(entity, 0)))).collect();
        party.run_for(Duration::from_secs(1));
        Self { party, director, entities, value: PhantomData }
    }

    fn change_all(&mut self, frame: u64) {
        let world = self.party.app(self.director).world_mut();
        for (number, entity) in self.entities.iter().enumerate() {
            *world.get_mut::<T>(*entity).expect("entities stay") = T::of(number, frame);
        }
        self.party.run_for(FRAME);
    }

    fn settle(&mut self) {
        self.party.run_for(FRAME * if COALESCES { 9 } else { 3 });
    }

    fn bytes_sent(&self) -> u64 {
        self.party.network().bytes_sent()
    }

    fn check(&mut self, frame: u64) {
        super::room::check::<T>(&mut self.party, self.entities.len(), frame);
    }
}
