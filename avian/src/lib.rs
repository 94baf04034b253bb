//! Networked rigid bodies for [`bevy_quorum`] and the physics engine avian.
//!
//! Enable the feature `2d` for avian2d, or `3d` for avian3d, and add the `QuorumPhysicsPlugin` from the module `dim2`
//! or `dim3`. Then mark each moving body as a [`CharacterBody`], a [`LooseBody`] or a [`PlatformBody`].
//!
//! Each body is simulated in the app of its [owner](bevy_quorum::realtime::Owner), and is kinematic in the other apps.
//! A player becomes the owner of a loose body just before hitting it, so kicking somebody else's ball is an ordinary
//! collision.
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
//!     .add_observer(|hero: On<Add<Player>>, mut commands: Commands| {
//!         commands.entity(hero.entity).insert(Collider::circle(0.5));
//!     });
//! # }
//! ```
//!
//! - Colliders, joints and materials aren't shared. Add them in every app, for example in an observer as above.
//! - The plugin sets each body's `RigidBody`. Only a character that your game makes kinematic stays kinematic.
//! - avian has to run in its default schedule, and with `f32`.
//! - A game that measures in pixels has to call `PhysicsPlugins::with_length_unit`. Otherwise, carried bodies move far
//!   too slowly.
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

/// Marks a dynamic body that belongs to the player who hit it last, such as a ball or a crate. While no player owns the
/// body, the director takes it. The plugin replicates this component.
#[derive(Component, Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Portable)]
#[portable(name = "avian:loose")]
#[require(Motion, Takeable)]
pub struct LooseBody;

/// Marks a dynamic body that keeps its owner in collisions, such as a player's hero, or a monster that is [`Directed`].
/// The plugin replicates this component.
#[derive(Component, Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Portable)]
#[portable(name = "avian:character")]
#[require(Motion)]
pub struct CharacterBody;

/// Marks a kinematic body that the director moves by setting its velocity, such as a lift. Every player sees the bodies
/// that ride on the platform stay on it. The plugin replicates this component.
#[derive(Component, Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Portable)]
#[portable(name = "avian:platform")]
#[require(Motion, Directed)]
pub struct PlatformBody;

/// The velocities of a body, which its owner streams to the other players.
///
/// A command's handler can write this component to launch or stop a body. Ordinary systems use avian's `LinearVelocity`
/// and `AngularVelocity` instead.
#[derive(Component, Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, Portable)]
#[portable(name = "avian:motion")]
#[require(Transform)]
pub struct Motion {
    /// The linear velocity, in units per second. It is streamed with about three significant digits, and up to 65,504.
    pub linear: Vec3,
    /// The angular velocity, in radians per second. In 2D, only `z` is used.
    pub angular: Vec3,
    /// Whether one of its owner's characters is pushing it.
    is_claimed: bool,
}

impl Motion {
    /// Returns a motion with this linear velocity, and without rotation.
    pub fn new(linear: Vec3) -> Self {
        Self { linear, ..default() }
    }
}

/// Insert this component on a [`LooseBody`] to carry that body, and remove it to let go. The component exists only in
/// the carrying player's app.
///
/// The player [holds](bevy_quorum::realtime::Ownership::hold) the body, so that nobody else can take it. The body is
/// pulled towards its place instead of being teleported, so walls still stop it. The plugin removes this component if
/// another player has picked the body up first, or if this app no longer owns the carrier.
#[derive(Component, Clone, Copy, Debug, PartialEq)]
#[component(immutable)]
pub struct CarriedBy {
    /// The body that does the carrying, such as the player's hero. This app must own it.
    pub carrier: Entity,
    /// Where the carried body should be, relative to the carrier.
    pub offset: Vec3,
}
