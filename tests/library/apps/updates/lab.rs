//! A world that is played on several evenings, each with another build.

use bevy::{prelude::*, state::app::StatesPlugin};
use bevy_quorum::{
    game::*,
    playtest::{Guest, Party},
    replicate::RoomState,
};
use std::{cell::RefCell, rc::Rc, time::Duration};

type Build = Rc<dyn Fn(&mut App)>;

pub struct Evenings {
    pub party: Party,
    build: Rc<RefCell<Build>>,
    /// The player whose app runs, or ran last.
    pub player: Guest,
}

impl Evenings {
    pub fn found(build: impl Fn(&mut App) + 'static) -> Self {
        Self::found_with(7, |room| room, build)
    }

    pub fn found_with(seed: u64, rule: fn(Room) -> Room, build: impl Fn(&mut App) + 'static) -> Self {
        let build: Rc<RefCell<Build>> = Rc::new(RefCell::new(Rc::new(build)));
        let current = build.clone();
        let mut party = Party::new(seed, move |app| current.borrow()(app.add_plugins(StatesPlugin))).rooms(rule);
        let [player] = party.gather();
        let mut evenings = Self { party, build, player };
        evenings.wait(500);
        evenings
    }

    pub fn world(&mut self) -> &mut World {
        self.party.app(self.player).world_mut()
    }

    pub fn wait(&mut self, milliseconds: u64) {
        self.party.run_for(Duration::from_millis(milliseconds));
    }

    pub fn install(&mut self, build: impl Fn(&mut App) + 'static) {
        *self.build.borrow_mut() = Rc::new(build);
    }

    /// Ends the evening, and begins the next one with another build. Returns the error that its player sees.
    pub fn update(&mut self, build: impl Fn(&mut App) + 'static) -> Result<(), String> {
        self.quit();
        self.install(build);
        self.party.restart(self.player);
        self.enter()
    }

    pub fn quit(&mut self) {
        self.wait(300);
        self.party.leave(self.player);
        self.wait(300);
    }

    /// Waits until the player directs, or the room has failed.
    pub fn enter(&mut self) -> Result<(), String> {
        for _ in 0..200 {
            self.wait(100);
            if self.failure().is_some() || self.directs() {
                self.wait(500);
                return self.failure().map_or(Ok(()), Err);
            }
        }
        panic!("the world neither opens nor fails");
    }

    pub fn directs(&mut self) -> bool {
        let is_caught_up = self.party.room(self.player).is_caught_up();
        let has_director = self.world().contains_resource::<SyncInterval>();
        is_caught_up && (!has_director || self.world().run_system_cached(is_director).unwrap())
    }

    pub fn failure(&mut self) -> Option<String> {
        let world = self.world();
        world.query::<&RoomState>().iter(world).find_map(|state| match state {
            RoomState::Failed(error) => Some(error.to_string()),
            _ => None,
        })
    }

    pub fn all<T: Component + Clone>(&mut self) -> Vec<T> {
        let world = self.world();
        world.query::<&T>().iter(world).cloned().collect()
    }
}

/// Checks that an error has all of these words.
#[track_caller]
pub fn assert_refused(result: Result<(), String>, words: &[&str]) {
    let error = result.expect_err("the world has opened");
    assert!(words.iter().all(|word| error.contains(word)), "{error}");
}
