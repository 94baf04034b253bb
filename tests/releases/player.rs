//! Apps without a window that run in the test's own process, with real stores and sockets.

use crate::support::TIMEOUT;
use bevy::prelude::*;
use bevy_quorum::prelude::*;
use std::{
    thread,
    time::{Duration, Instant},
};

/// A game's rules, and what a test can see of its world.
#[derive(Clone, Copy)]
pub struct Game {
    pub plugin: fn(&mut App),
    /// Returns the sorted lines for one room's world. `expected.json` has such lines.
    pub describe: fn(&mut World, Entity) -> Vec<String>,
}

pub struct Player {
    pub app: App,
    /// The room that this player looks at.
    room: Entity,
    game: Game,
}

impl Player {
    pub fn start(game: Game, room: Room) -> Self {
        let mut app = App::new();
        app.add_plugins((MinimalPlugins, QuorumPlugins, game.plugin));
        Self::start_in(app, game, room)
    }

    /// The same in an app that already has the game.
    pub fn start_in(app: App, game: Game, room: Room) -> Self {
        let mut player = Self { app, room: Entity::PLACEHOLDER, game };
        player.enter(room);
        player
    }

    /// Enters a room, and stays in any other.
    pub fn enter(&mut self, room: Room) {
        // Tests that open the same store at the same time mustn't find each other.
        self.room = self.app.world_mut().spawn(room.without_local_discovery()).id();
    }

    pub fn room(&self) -> &Room {
        self.get().unwrap()
    }

    /// Returns a component of the room's entity.
    pub fn get<C: Component>(&self) -> Option<&C> {
        self.app.world().get(self.room)
    }

    pub fn lines(&mut self) -> Vec<String> {
        (self.game.describe)(self.app.world_mut(), self.room)
    }

    /// Returns once the room has ended, so that its store can be opened again.
    pub fn close(mut self) {
        self.app.world_mut().write_message(AppExit::Success);
        self.app.update();
    }
}

/// Runs the players' frames until all have caught up, have no pending commands, and meet a condition.
#[track_caller]
pub fn wait_until(players: &mut [&mut Player], what: &str, condition: impl Fn(&mut Player) -> bool) {
    let deadline = Instant::now() + TIMEOUT;
    let is_done =
        |player: &mut Player| player.room().is_caught_up() && player.room().status().pending == 0 && condition(player);
    loop {
        players.iter_mut().for_each(|player| player.app.update());
        let Some(late) = players.iter_mut().position(|player| !is_done(player)) else { return };
        let lines = players[late].lines();
        let state = players[late].get::<RoomState>();
        assert!(Instant::now() < deadline, "player {late} waited for {what}\nits room is {state:?}, with {lines:#?}");
        thread::sleep(Duration::from_millis(10));
    }
}

/// Runs their frames until all show exactly these lines.
#[track_caller]
pub fn wait_for_lines(players: &mut [&mut Player], lines: &[String]) {
    wait_until(players, &format!("{lines:#?}"), |player| player.lines() == lines);
}

/// Returns the lines without those that are `gone`, and with the `new` ones.
#[track_caller]
pub fn changed(lines: &[String], gone: &[&str], new: &[&str]) -> Vec<String> {
    let mut result = lines.to_vec();
    result.retain(|line| !gone.contains(&line.as_str()));
    assert_eq!(result.len() + gone.len(), lines.len(), "{gone:?} aren't all in {lines:#?}");
    result.extend(new.iter().map(ToString::to_string));
    result.sort();
    result
}
