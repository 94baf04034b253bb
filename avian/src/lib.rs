//! Networked rigid bodies for [`bevy_quorum`] and avian. The feature `2d` has the plugin for avian2d, and `3d` that for avian3d.
//!
//! Each body is simulated by its [owner](bevy_quorum::realtime::Owner), and is kinematic for the others. A player takes a loose
//! body just before hitting it, so kicking somebody else's ball is an ordinary collision.
//!
//! ```
//! # #[cfg(feature = "2d")] {
//! use avian2d::prelude::*;
//! use bevy::prelude::*;
//! use bevy_quorum::{prelude::*, realtime::*};
//! use bevy_quorum_avian::{CharacterBody, dim2::QuorumPhysicsPlugin};
//!
//! App::new()
//!     .add_plugins((MinimalPlugins, QuorumPlugins, PhysicsPlugins::default(), QuorumPhysicsPlugin::new(512.0)))
//!     .spawn_players(|_| CharacterBody)
//!     .add_observer(|hero: On<Add, Player>, mut commands: Commands| {
//!         commands.entity(hero.entity).insert(Collider::circle(0.5));
//!     });
//! # }
//! ```
//!
//! Each app adds colliders, joints and materials itself. The plugin sets `RigidBody`, except that a character which the game
//! makes kinematic stays so. avian has to run in its default
//! schedule, with `f32`. A game that measures in pixels needs `PhysicsPlugins::with_length_unit`, or carried bodies crawl.
#![allow(clippy::duplicate_mod, reason = "`physics` is built once for each engine")]

#[cfg(feature = "2d")]
pub mod dim2;
#[cfg(feature = "3d")]
pub mod dim3;

use bevy::prelude::*;
use bevy_quorum::{
    prelude::*,
    realtime::{Directed, Takeable},
};
use serde::{Deserialize, Serialize};

/// A dynamic body that belongs to the player who has hit it last, such as a ball or a crate. A shared component. Without an owner, it
/// goes to the director.
#[derive(Component, Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Portable)]
#[portable(name = "avian:loose")]
#[require(Motion, Takeable)]
pub struct LooseBody;

/// A dynamic body that keeps its owner, such as a hero, or a monster that is [`Directed`]. A shared component.
#[derive(Component, Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Portable)]
#[portable(name = "avian:character")]
#[require(Motion)]
pub struct CharacterBody;

/// A kinematic body that the director moves by its velocity. Everybody sees its riders stay on it. A shared component.
#[derive(Component, Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Portable)]
#[portable(name = "avian:platform")]
#[require(Motion, Directed)]
pub struct PlatformBody;

/// The streamed velocities of a body. A handler writes this to launch or stop one. Systems use avian's own components.
#[derive(Component, Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, Portable)]
#[portable(name = "avian:motion")]
#[require(Transform)]
pub struct Motion {
    /// In units per second. The stream has three digits of it, up to 65,504.
    pub linear: Vec3,
    /// In radians per second. 2D uses only z.
    pub angular: Vec3,
    /// Whether one of its owner's characters is pushing it.
    is_claimed: bool,
}

impl Motion {
    /// Returns a motion without spin.
    pub fn new(linear: Vec3) -> Self {
        Self { linear, ..default() }
    }
}

/// Insert this on a [`LooseBody`] to carry it, and remove it to let go. It exists only in the carrier's app.
///
/// The body is [held](bevy_quorum::realtime::Ownership::hold) and pulled to its place, so walls still stop it. The plugin
/// removes this if somebody else was faster, or if the carrier is no longer this app's.
#[derive(Component, Clone, Copy, Debug, PartialEq)]
#[component(immutable)]
pub struct CarriedBy {
    /// A body of this app's.
    pub carrier: Entity,
    /// The place, relative to the carrier.
    pub offset: Vec3,
}
