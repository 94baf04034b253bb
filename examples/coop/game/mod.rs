//! The rules of the co-op game: bring the ball to the door. They run without a window.

mod heroes;
mod level;
mod monsters;

pub use heroes::{Autopilot, Intent};
pub use level::{HALF_SIZE, Wall};

use avian2d::prelude::*;
use bevy::prelude::*;
use bevy_quorum::{prelude::*, realtime::*, replicate::GoOn};
use bevy_quorum_avian::{CharacterBody, LooseBody, PlatformBody, dim2::QuorumPhysicsPlugin};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The size of the lobby.
pub const PLAYERS_MAX: usize = 4;

/// What a shared entity is.
#[derive(Component, Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Portable)]
#[allow(missing_docs)]
pub enum Kind {
    Hero,
    Crate,
    Ball,
    Lift,
    Monster,
    Door,
}

impl Kind {
    /// Returns its width and height in metres.
    pub fn size(self) -> Vec2 {
        match self {
            Self::Hero | Self::Monster => Vec2::splat(0.9),
            Self::Crate => Vec2::ONE,
            Self::Ball => Vec2::splat(0.7),
            Self::Lift => vec2(2.8, 0.3),
            Self::Door => vec2(1.2, 2.0),
        }
    }

    /// Says who simulates it.
    fn network(self, entity: &mut EntityCommands) {
        match self {
            Self::Crate | Self::Ball => entity.insert(LooseBody),
            Self::Monster => entity.insert((CharacterBody, Directed)),
            Self::Lift => entity.insert(PlatformBody),
            Self::Hero | Self::Door => entity,
        };
    }
}

/// Adds the game.
pub fn plugin(app: &mut App) {
    app.add_plugins((PhysicsPlugins::default(), QuorumPhysicsPlugin::new(32.0)))
        .insert_resource(Gravity(Vec2::NEG_Y * 25.0))
        .replicate::<Kind>()
        .add_plugins((level::plugin, heroes::plugin, monsters::plugin))
        .add_observer(add_collider)
        .configure_sets(FixedUpdate, Play.run_if(everybody_has_loaded));
}

/// Sets the options of the game's rooms.
pub fn with_rules(room: Room) -> Room {
    room.max_players(PLAYERS_MAX).go_on(GoOn::after(Duration::from_secs(3)).drop_commands())
}

#[derive(SystemSet, Clone, Debug, PartialEq, Eq, Hash)]
struct Play;

fn add_collider(added: On<Add<Kind>>, kinds: Query<&Kind>, mut commands: Commands) -> Result {
    let (kind, mut entity) = (*kinds.get(added.entity)?, commands.entity(added.entity));
    let (round, square) = (Collider::circle(kind.size().x / 2.0), Collider::rectangle(kind.size().x, kind.size().y));
    entity.insert_if((TransformInterpolation, MaxLinearSpeed(25.0)), || kind != Kind::Door);
    match kind {
        Kind::Hero | Kind::Monster => entity.insert((
            round,
            LockedAxes::ROTATION_LOCKED,
            Friction::ZERO.with_combine_rule(CoefficientCombine::Min),
        )),
        Kind::Ball => entity.insert((round, Restitution::new(0.9), AngularDamping(3.0))),
        Kind::Crate | Kind::Lift => entity.insert(square),
        Kind::Door => &mut entity,
    };
    Ok(())
}
