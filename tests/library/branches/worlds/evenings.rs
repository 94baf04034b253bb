//! Friends who come and go at a party.

use crate::lab::ms;
use bevy::prelude::*;
use bevy_quorum::{
    playtest::{Guest, Party},
    prelude::*,
};
use std::borrow::BorrowMut;

pub trait Evenings: BorrowMut<Party> {
    fn party(&mut self) -> &mut Party {
        self.borrow_mut()
    }

    fn wait(&mut self, seconds: u64) {
        self.party().run_for(ms(seconds * 1_000));
    }

    /// Opens a room, and waits until its players have their votes.
    fn friends<const N: usize>(&mut self) -> [Guest; N] {
        let friends = self.party().gather();
        self.wait(3);
        friends
    }

    fn invite(&mut self, by: Guest) -> Guest {
        let link = self.party().room(by).invitation().unwrap().clone();
        self.party().join_with(&link)
    }

    /// Cuts a group off from everybody else, and ends earlier cuts.
    fn cut(&mut self, group: &[Guest]) {
        let party = self.party();
        party.network().heal();
        party.network().partition(&Vec::from_iter(group.iter().map(|guest| party.address(*guest))));
    }

    /// Does the same, and waits until both sides go on.
    fn split(&mut self, group: &[Guest]) {
        self.cut(group);
        self.wait(8);
    }

    #[track_caller]
    fn meet(&mut self) {
        self.party().network().heal();
        self.wait(22);
        let branches = Vec::from_iter(self.party().players().into_iter().map(|player| self.branch(player)));
        assert!(branches.iter().all(|branch| *branch == branches[0]), "several branches remain");
    }

    fn quit(&mut self, guest: Guest) {
        self.party().leave(guest);
        self.party().kill(guest);
    }

    /// Lets everybody quit, and a day pass.
    fn night(&mut self) {
        self.party().players().into_iter().for_each(|player| self.quit(player));
        self.party().network().heal();
        self.wait(86_400);
    }

    fn start(&mut self, group: &[Guest]) {
        group.iter().for_each(|guest| self.party().restart(*guest));
        self.wait(8);
    }

    fn act(&mut self, guest: Guest, command: impl Portable) {
        self.party().room(guest).propose(&command).unwrap();
        self.party().run_for(ms(400));
    }

    fn id(&mut self, guest: Guest) -> NodeId {
        self.party().room(guest).status().node.unwrap()
    }

    fn branch(&mut self, guest: Guest) -> u64 {
        self.party().node(guest, |node| node.term().branch())
    }

    fn world(&mut self, guest: Guest) -> &mut World {
        self.party().app(guest).world_mut()
    }

    fn get<R: Resource + Clone>(&mut self, guest: Guest) -> R {
        self.world(guest).resource::<R>().clone()
    }

    /// Returns the shared entities with a component, ordered by their ids.
    fn all<T: Component + Clone>(&mut self, guest: Guest) -> Vec<(SharedId, T)> {
        let world = self.world(guest);
        let mut all = Vec::from_iter(world.query::<(&SharedId, &T)>().iter(world).map(|(id, it)| (*id, it.clone())));
        all.sort_by_key(|(id, _)| *id);
        all
    }

    fn entity(&mut self, guest: Guest, id: SharedId) -> EntityWorldMut<'_> {
        let world = self.world(guest);
        let copy = world.query::<&SharedEntities>().single(world).unwrap().get(id).expect("the entity exists");
        world.entity_mut(copy)
    }

    fn failure(&mut self, guest: Guest) -> Option<RoomError> {
        let world = self.world(guest);
        match world.query::<&RoomState>().single(world).unwrap() {
            RoomState::Failed(error) => Some(error.clone()),
            _ => None,
        }
    }

    /// Opens one of a guest's copies as a new room, in a new app.
    fn open_copy(&mut self, guest: Guest, position: usize) -> Guest {
        let party = self.party();
        let room = party.room(guest).open_copy(&party.room(guest).copies()[position], "ws://in.process");
        let reader = party.enter(room);
        assert!(party.run_until(ms(5_000), |party| party.room(reader).is_caught_up()), "a copy doesn't open");
        reader
    }
}

impl Evenings for Party {}
