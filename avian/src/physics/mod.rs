//! The plugin for the engine that the parent module names.

mod carrying;
mod directing;
mod motion;
mod overlapping;
mod pushing;
mod riding;
mod roles;
mod squeezing;
mod taking;

use super::{AXES, TRANSFORMS, avian, from_avian, spin_from_avian, spin_to_avian, to_avian};
use crate::{CharacterBody, LooseBody, PlatformBody};
use avian::math::RVector as Vector;
use avian::prelude::*;
use bevy::prelude::*;
use bevy_quorum::{prelude::*, realtime::*};

/// Networks every [`LooseBody`], [`CharacterBody`] and [`PlatformBody`]. Add avian's `PhysicsPlugins` too. The plugin
/// in `dim2` needs the feature `2d`, and the plugin in `dim3` needs the feature `3d`.
///
/// In a game that [syncs](bevy_quorum::sync), heroes and `Synced` entities need none of those three components. The
/// director simulates every synced body that has no other owner. The director's systems can also set the velocity or
/// the position of another player's body.
pub struct QuorumPhysicsPlugin(Stream<Transform>);

/// Creates a plugin that streams `Transform` for a world of any size.
impl Default for QuorumPhysicsPlugin {
    fn default() -> Self {
        Self(Stream::transform())
    }
}

impl QuorumPhysicsPlugin {
    /// Creates a plugin for a world in which no body is further than `extent` from the origin along any axis.
    ///
    /// In 2D, keep `extent` as small as you can, because positions are rounded: when a body changes its owner, it moves
    /// by up to `extent / 65_534`.
    pub fn new(extent: f32) -> Self {
        Self(TRANSFORMS(extent))
    }

    /// Creates a plugin that sends `Transform` with your own [`Stream`], for example one that includes the scale, or
    /// that reaches only nearby players.
    pub fn with_stream(stream: Stream<Transform>) -> Self {
        Self(stream)
    }
}

impl Plugin for QuorumPhysicsPlugin {
    fn build(&self, app: &mut App) {
        let roles = || (roles::assign, motion::apply).chain();
        let before_step = (carrying::pull, taking::take_ahead, roles(), pushing::send).chain();
        app.stream(self.0.clone().in_fixed_steps())
            .stream(motion::stream())
            .allow_taking()
            .replicate::<LooseBody>()
            .replicate::<CharacterBody>()
            .replicate::<PlatformBody>()
            .add_whisper::<pushing::Pushes>()
            .add_observer(pushing::receive)
            .add_observer(carrying::pick_up)
            .add_observer(carrying::check_length_unit)
            .add_observer(carrying::let_go)
            .add_observer(carrying::note_entry)
            .add_systems(
                PreUpdate,
                (taking::take_unowned.run_if(is_director), carrying::release_forgotten, roles(), motion::follow)
                    .chain()
                    .after(QuorumSystems::Apply),
            )
            .add_systems(AfterRules, directing::overrule.in_set(OverrulingSystems::Translate))
            .add_systems(
                Last,
                (directing::mark_heroes, directing::adopt, directing::launch)
                    .chain()
                    .before(bevy_quorum::sync::SyncSystems::End),
            )
            .add_systems(FixedPostUpdate, before_step.before(PhysicsSystems::First))
            .add_systems(
                PhysicsSchedule,
                (squeezing::relieve, overlapping::break_ties)
                    .chain()
                    .in_set(SolverSystems::PreSubstep)
                    .ambiguous_with_all(),
            )
            .add_systems(FixedPostUpdate, (motion::capture, riding::find_platforms).after(PhysicsSystems::Last));
    }
}

/// Returns the bodies that a body touches, each with the direction towards it.
fn touching(colliders: &RigidBodyColliders, contacts: &Collisions) -> impl Iterator<Item = (Entity, Vector)> {
    colliders.iter().flat_map(|collider| {
        contacts.collisions_with(collider).filter(|pair| pair.generates_constraints()).filter_map(move |pair| {
            let normal = pair.manifolds.first()?.normal;
            Some(if pair.collider1 == collider { (pair.body2?, normal) } else { (pair.body1?, -normal) })
        })
    })
}
