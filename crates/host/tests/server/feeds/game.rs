//! A small game whose players and watchers run in this process, over real sockets.

use crate::support::TIMEOUT;
use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{feed::Audience, prelude::*, raft::Config, saved::SaveStatus};
use serde::{Deserialize, Serialize};
use std::{
    thread::sleep,
    time::{Duration, Instant},
};

#[derive(Component, Serialize, Deserialize, Portable)]
struct Number(u32);

#[derive(Serialize, Deserialize, Portable)]
pub struct Put(pub u32, pub Option<Blob>);

#[derive(Serialize, Deserialize, Portable)]
pub struct Say(pub String);

#[derive(Resource, Default)]
pub struct Seen {
    pub said: Vec<String>,
    pub loaded: Vec<Vec<u8>>,
    pub refusals: usize,
}

fn put(put: In<Decided<Put>>, mut room: RoomCommands) -> Result<(), Reject> {
    let id = room.spawn(Number(put.value.0));
    put.value.1.iter().for_each(|blob| room.insert(id, blob.clone()));
    Ok(())
}

#[derive(Default)]
pub struct Apps(Vec<Option<(App, Entity)>>);

impl Apps {
    /// Starts an app. Returns its number.
    pub fn start(&mut self, room: Room) -> usize {
        self.start_with(room, |_| {})
    }

    pub fn start_with(&mut self, room: Room, more: fn(&mut App)) -> usize {
        let mut app = App::new();
        app.add_plugins(QuorumPlugins).replicate::<Number>().replicate::<Blob>().add_command(put).add_whisper::<Say>();
        more(&mut app);
        app.init_resource::<Seen>()
            .add_observer(|it: On<Whispered<Say>>, mut seen: ResMut<Seen>| seen.said.push(it.value.0.clone()))
            .add_observer(|it: On<BlobLoaded>, mut seen: ResMut<Seen>| seen.loaded.push(it.bytes.to_vec()))
            .add_observer(|it: On<Settled>, mut seen: ResMut<Seen>| {
                seen.refusals += usize::from(matches!(it.outcome, Outcome::NotAccepted(_)));
            });
        let room = room.without_webrtc().config(Config { mark_entries: 400, ..Config::default() });
        let room = app.world_mut().spawn(room).id();
        self.0.push(Some((app, room)));
        self.0.len() - 1
    }

    pub fn enter(&mut self, room: Room) -> usize {
        let who = self.start(room);
        self.until("the room's state", |apps| apps.room(who).is_caught_up());
        who
    }

    pub fn leave(&mut self, who: usize) {
        self.0[who] = None;
    }

    /// Does the same, and waits until the room has ended.
    pub fn exit(&mut self, who: usize) {
        let (mut app, _) = self.0[who].take().unwrap();
        app.world_mut().write_message(bevy_app::AppExit::Success);
        app.update();
    }

    /// Starts the broadcast. Returns its link.
    pub fn broadcast(&mut self, who: usize, server: &str) -> String {
        self.room(who).start_broadcast(server).unwrap();
        self.until("a link", |apps| apps.get::<Audience>(who).is_some());
        self.audience(who).link.to_string()
    }

    pub fn until(&mut self, what: &str, condition: impl Fn(&Self) -> bool) {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            self.0.iter_mut().flatten().for_each(|(app, _)| app.update());
            if condition(self) {
                return;
            }
            let problems = (0..self.0.len()).map(|who| self.get::<Audience>(who).map(|it| (it.watchers, it.problem)));
            let saves = (0..self.0.len()).map(|who| self.get::<SaveStatus>(who));
            assert!(Instant::now() < deadline, "waited for {what}: {:?}", Vec::from_iter(problems.zip(saves)));
            sleep(Duration::from_millis(10));
        }
    }

    pub fn put(&self, who: usize, numbers: std::ops::Range<u32>) {
        numbers.for_each(|number| _ = self.room(who).propose(&Put(number, None)).unwrap());
    }

    /// Waits until an app has one entity for each of these numbers, and no other.
    pub fn sees(&mut self, who: usize, numbers: impl Iterator<Item = u32> + Clone) {
        self.until("the numbers", |apps| apps.numbers(who).into_iter().eq(numbers.clone()));
    }

    pub fn numbers(&self, who: usize) -> Vec<u32> {
        let world = self.0[who].as_ref().unwrap().0.world();
        let mut numbers: Vec<_> =
            world.try_query::<&Number>().iter_mut().flat_map(|all| all.iter(world)).map(|it| it.0).collect();
        numbers.sort_unstable();
        numbers
    }

    pub fn get<C: Component>(&self, who: usize) -> Option<&C> {
        self.0[who].as_ref().and_then(|(app, room)| app.world().get(*room))
    }

    pub fn room(&self, who: usize) -> &Room {
        self.get(who).unwrap()
    }

    pub fn audience(&self, who: usize) -> &Audience {
        self.get(who).unwrap()
    }

    pub fn invitation(&self, who: usize) -> String {
        self.room(who).invitation().unwrap().to_string()
    }

    pub fn seen(&self, who: usize) -> &Seen {
        self.0[who].as_ref().unwrap().0.world().resource()
    }
}
