//! Takes loose bodies just before this app's own hit them, so that the solver sees an ordinary collision.
//!
//! Collision hooks would come too late, and an app has only one set of them.

use super::{Vector, avian::prelude::*};
use crate::{CarriedBy, CharacterBody, LooseBody, Motion, PlatformBody};
use bevy::{
    ecs::{entity::EntityHashSet, system::SystemParam},
    prelude::*,
};
use bevy_quorum::{prelude::*, realtime::*};
use std::time::Duration;

const STEPS_AHEAD: f32 = 2.0;
/// Bodies that are this close touch, and speeds that are this close are equal. In avian's units of length.
const MARGIN: f32 = 0.03;
const SPEED_MARGIN: f32 = 0.2;
/// How long a body stays with a new owner, or with one whose character has pushed it. Two players would otherwise take it from
/// each other all the time.
const TENURE: Duration = Duration::from_millis(400);

#[derive(Component, Default)]
pub(super) struct Tenure {
    owner: Option<NodeId>,
    kept_until: Duration,
    pub claimed_until: Duration,
}

#[derive(SystemParam)]
pub(super) struct Surroundings<'w, 's> {
    space: SpatialQuery<'w, 's>,
    bodies: Query<'w, 's, &'static RigidBodyColliders>,
    colliders: Query<'w, 's, (&'static ColliderAabb, &'static ColliderOf, &'static CollisionLayers), Without<Sensor>>,
    joints: Res<'w, JointGraph>,
    unit: Res<'w, PhysicsLengthUnit>,
}

impl Surroundings<'_, '_> {
    /// Appends the bodies that are jointed to this one, or that it may touch on its way.
    fn neighbours(&self, body: Entity, way: Vector, found: &mut Vec<Entity>) {
        found.extend(self.joints.bodies_attached_to(body));
        let colliders = self.bodies.get(body).into_iter().flat_map(|it| it.iter());
        for (bounds, _, layers) in colliders.flat_map(|it| self.colliders.get(it)) {
            let ahead = ColliderAabb::from_min_max(bounds.min + way, bounds.max + way);
            let (swept, margin) = (bounds.merged(ahead), MARGIN * self.unit.0);
            let swept = ColliderAabb::from_min_max(swept.min - margin, swept.max + margin);
            self.space.aabb_intersections_with_aabb_callback(swept, |other| {
                let other =
                    self.colliders.get(other).ok().filter(|it| it.0.intersects(&swept) && layers.interacts_with(*it.2));
                found.extend(other.map(|(_, of, _)| of.body));
                true
            });
        }
    }
}

pub(super) fn take_ahead(
    own: Query<(Entity, &Owner, Ref<LinearVelocity>, Has<Sleeping>), (With<Mine>, Without<PlatformBody>)>,
    pushers: Query<(), Or<(With<CharacterBody>, With<CarriedBy>)>>,
    mut loose: Query<(&Owner, &Motion, &mut Tenure, Has<Mine>), With<LooseBody>>,
    (step, time): (Res<Time>, Res<Time<Real>>),
    surroundings: Surroundings,
    mut ownership: Ownership,
) {
    let (now, margin) = (time.elapsed(), SPEED_MARGIN * surroundings.unit.0);
    for (owner, _, mut tenure, _) in &mut loose {
        if tenure.owner.replace(owner.node()).is_some_and(|former| former != owner.node()) {
            tenure.kept_until = now + TENURE;
        }
    }
    let (mut taken, mut seen, mut near) = (Vec::new(), EntityHashSet::new(), Vec::new());
    for (body, owner, velocity, sleeps) in &own {
        let (speed, pushes) = (velocity.length(), pushers.contains(body));
        if (sleeps && !velocity.is_changed()) || (pushes && speed < margin) {
            continue;
        }
        surroundings.neighbours(body, velocity.0 * STEPS_AHEAD * step.delta_secs(), &mut near);
        while let Some(other) = near.pop() {
            let Ok((others, motion, mut tenure, is_mine)) = loose.get_mut(other) else { continue };
            let lead = speed - motion.linear.length();
            let wins = pushes || lead > margin || (lead > -margin && owner.node() < others.node());
            let is_free = !is_mine && !motion.is_claimed && now >= tenure.kept_until && ownership.can_take(other);
            if wins && is_free && seen.insert(other) {
                // A stack has to be simulated as a whole.
                surroundings.neighbours(other, Vector::ZERO, &mut near);
                taken.push(other);
            } else if pushes && is_mine {
                tenure.claimed_until = now + TENURE;
            }
        }
    }
    ownership.take_all(taken);
}

pub(super) fn take_unowned(
    bodies: Populated<Entity, (With<LooseBody>, With<SharedId>, Without<Owner>)>,
    mut ownership: Ownership,
) {
    ownership.take_all(bodies.iter());
}
