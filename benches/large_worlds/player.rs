//! An app with real threads and sockets, at 60 frames a second.

use crate::{TIMEOUT, game};
use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{prelude::*, saved::SaveStatus};
use std::time::{Duration, Instant};

const FRAME: Duration = Duration::from_micros(16_667);

pub struct Player {
    pub app: App,
    room: Entity,
    pub longest_frame: Duration,
}

impl Player {
    pub fn enter(room: Room) -> Self {
        let mut app = App::new();
        app.add_plugins((QuorumPlugins, game::plugin));
        app.update();
        let start = Instant::now();
        let room = app.world_mut().spawn(room.without_local_discovery()).id();
        Self { app, room, longest_frame: start.elapsed() }
    }

    pub fn room(&self) -> &Room {
        self.app.world().get(self.room).expect("the player hasn't left")
    }

    pub fn link(&self) -> String {
        self.room().invitation().expect("the room is open").to_string()
    }

    /// Returns how long that takes.
    pub fn run_until(&mut self, mut is_done: impl FnMut(&mut Self) -> bool) -> Duration {
        let start = Instant::now();
        loop {
            let frame = Instant::now();
            self.app.update();
            self.longest_frame = self.longest_frame.max(frame.elapsed());
            if is_done(self) {
                return start.elapsed();
            }
            assert!(start.elapsed() < TIMEOUT, "nothing happens");
            std::thread::sleep(FRAME.saturating_sub(frame.elapsed()));
        }
    }

    pub fn run_for(&mut self, time: Duration) {
        let start = Instant::now();
        self.run_until(|_| start.elapsed() >= time);
    }

    pub fn wait_for_things(&mut self, count: usize) -> Duration {
        self.run_until(|player| player.room().is_caught_up() && game::count(player.app.world_mut()) == count)
    }

    pub fn wait_until_saved(&mut self) -> Duration {
        self.run_until(|player| {
            player.room().status().pending == 0 && player.app.world().get(player.room) == Some(&SaveStatus::Saved)
        })
    }

    /// Returns how long it takes until all things are gone.
    pub fn leave(&mut self) -> Duration {
        let start = Instant::now();
        self.app.world_mut().despawn(self.room);
        self.app.update();
        self.longest_frame = self.longest_frame.max(start.elapsed());
        self.run_until(|player| game::count(player.app.world_mut()) == 0);
        start.elapsed()
    }
}
