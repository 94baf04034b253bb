//! The game itself, without anything to look at. It uses each of a room's ways to share something:
//!
//! | what | how | where |
//! |---|---|---|
//! | Fighters and the ball move in every frame. | Their owners *stream* them. | `fighters.rs`, `ball.rs` |
//! | Hits, scores and rounds must be the same for all. | They are *commands* and *ticks* in the log. | `shots.rs`, `rounds.rs` |
//! | Taking a pickup or the ball must show at once. | Those commands are *predicted*. | `pickups.rs`, `ball.rs` |
//! | The others' bullets are only for the eye. | They are *whispers*. | `shots.rs` |
//!
//! Each file has its shared types first, then its handlers, which run on every peer, and then this app's systems.

mod ball;
mod bots;
pub mod field;
mod fighters;
mod pickups;
mod rounds;
mod shots;

pub use ball::Ball;
pub use bots::{AddBot, Autopilot, Bot, RemoveBot};
pub use fighters::{FIGHTERS_MAX, Fighter, HEALTH_MAX, Intent};
pub use pickups::Pickup;
pub use rounds::{Match, Phase, Start};
pub use shots::{Bullet, Downed, Hit, Impact};

use bevy::prelude::*;
use bevy_quorum::{prelude::*, realtime::*};
use std::time::Duration;

/// A hit or a touch that takes longer than this to reach the leader doesn't count.
const PATIENCE: Duration = Duration::from_millis(700);

/// The stages of a frame, in order.
#[derive(SystemSet, Debug, Clone, PartialEq, Eq, Hash)]
pub enum GameSystems {
    /// People and bots write the [`Intent`] of their fighters.
    Decide,
    Move,
    Interact,
}

pub fn plugin(app: &mut App) {
    app.stream(Stream::transform_2d(1_024.0))
        .configure_sets(Update, (GameSystems::Decide, GameSystems::Move, GameSystems::Interact).chain())
        .add_plugins((fighters::plugin, rounds::plugin, shots::plugin, pickups::plugin, ball::plugin, bots::plugin));
}

/// Limits the room to its seats, and lets whoever is left play on.
pub fn with_rules(room: Room) -> Room {
    room.max_players(FIGHTERS_MAX).go_on(bevy_quorum::replicate::GoOn::after(Duration::from_secs(3)).drop_commands())
}
