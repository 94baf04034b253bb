//! Parts the characters of two players that are inside each other, as after spawning at one point.
//!
//! Each app sees its own character ahead of the other's, so both would push theirs the same way without end. Only the one with
//! the lower id gives way.

use super::avian::{dynamics::solver::constraint_graph::ConstraintGraph, prelude::*};
use crate::CharacterBody;
use bevy::prelude::*;
use bevy_quorum::realtime::*;

/// How deep they have to be, and how slowly they may approach. In avian's units of length.
const DEPTH_MIN: f32 = 0.02;
const SPEED_MAX: f32 = 0.1;

pub(super) fn break_ties(
    characters: Query<(&Owner, &LinearVelocity, Has<Mine>), With<CharacterBody>>,
    contacts: Collisions,
    unit: Res<PhysicsLengthUnit>,
    mut solver: ResMut<ConstraintGraph>,
) {
    let stays = |pair: &ContactPair| {
        let (first, first_velocity, is_first_mine) = characters.get(pair.body1?).ok()?;
        let (second, second_velocity, _) = characters.get(pair.body2?).ok()?;
        let is_higher = if is_first_mine { first.node() > second.node() } else { second.node() > first.node() };
        let approach = (first_velocity.0 - second_velocity.0).dot(pair.manifolds.first()?.normal);
        let depth = pair.find_deepest_contact()?.penetration;
        Some(is_higher && depth > DEPTH_MIN * unit.0 && approach < SPEED_MAX * unit.0)
    };
    for color in &mut solver.colors {
        color.contact_constraints.retain(|constraint| {
            contacts.graph().get_by_id(constraint.contact_id).and_then(|(_, pair)| stays(pair)) != Some(true)
        });
    }
}
