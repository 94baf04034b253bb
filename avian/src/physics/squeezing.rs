//! Keeps the others' bodies from pressing this app's into walls.
//!
//! Nothing stops a kinematic copy, and its owner learns too late that something is in its way. So it passes through a body
//! that can't give way.

use super::{
    avian::{dynamics::solver::constraint_graph::ConstraintGraph, prelude::*},
    roles::Part,
    touching,
};
use crate::PlatformBody;
use bevy::{ecs::entity::EntityHashSet, prelude::*};

/// A body is squeezed if it is this deep in a static one, in avian's units of length.
const DEPTH_MIN: f32 = 0.05;

pub(super) fn relieve(
    bodies: Query<(&Part, &RigidBodyColliders), Without<PlatformBody>>,
    kinds: Query<&RigidBody>,
    (contacts, unit): (Collisions, Res<PhysicsLengthUnit>),
    mut solver: ResMut<ConstraintGraph>,
) {
    let active = contacts.graph().iter_active_touching().filter(|pair| pair.generates_constraints());
    let deep = active.filter(|pair| pair.find_deepest_contact().is_some_and(|it| it.penetration > DEPTH_MIN * unit.0));
    let pairs = deep.filter_map(|pair| Some([pair.body1?, pair.body2?]));
    let is_static = |body: &Entity| kinds.get(*body).is_ok_and(RigidBody::is_static);
    let mut open: Vec<_> = pairs.filter(|pair| pair.iter().any(is_static)).flatten().collect();
    let mut squeezed = EntityHashSet::new();
    while let Some(body) = open.pop() {
        if let Ok((Part::Simulates, colliders)) = bodies.get(body)
            && squeezed.insert(body)
        {
            open.extend(touching(colliders, &contacts).map(|(other, _)| other));
        }
    }
    let presses = |copy, own| squeezed.contains(&own) && matches!(bodies.get(copy), Ok((Part::Follows, _)));
    for color in solver.colors.iter_mut().filter(|_| !squeezed.is_empty()) {
        color.contact_constraints.retain(|it| {
            let bodies = contacts.graph().get_by_id(it.contact_id).and_then(|(_, pair)| pair.body1.zip(pair.body2));
            bodies.is_none_or(|(one, other)| !presses(one, other) && !presses(other, one))
        });
    }
}
