//! Lets a character push a body that another player keeps, by telling its owner.

use super::{avian::prelude::*, from_avian, to_avian, touching};
use crate::{CharacterBody, LooseBody};
use bevy::prelude::*;
use bevy_quorum::{prelude::*, realtime::*};
use serde::{Deserialize, Serialize};

/// This many fit into a whisper.
const PUSHES_MAX: usize = 16;
/// The most that a push changes a velocity, in avian's units of length per second.
const CHANGE_MAX: f32 = 100.0;

/// It has no impulse, because the pusher learns too late that the body has given way.
#[derive(Serialize, Deserialize)]
struct Push {
    body: SharedId,
    direction: Vec3,
    speed: f32,
    mass: f32,
}

#[derive(Serialize, Deserialize, Portable)]
#[portable(name = "avian:pushes")]
pub(super) struct Pushes(Vec<Push>);

pub(super) fn send(
    characters: Query<
        (&RigidBodyColliders, &LinearVelocity, &ComputedMass, &SharedIn),
        (With<CharacterBody>, With<Mine>),
    >,
    others: Query<(&SharedId, &LinearVelocity), (With<LooseBody>, Without<Mine>, Without<Held>)>,
    rooms: Query<(Entity, &Room)>,
    contacts: Collisions,
) {
    for (entity, room) in &rooms {
        let mut pushes = Vec::new();
        for (colliders, velocity, mass, _) in characters.iter().filter(|it| it.3.0 == entity) {
            pushes.extend(touching(colliders, &contacts).filter_map(|(other, direction)| {
                let ((&body, others), speed) = (others.get(other).ok()?, velocity.dot(direction));
                let push = Push { body, direction: from_avian(direction), speed, mass: mass.value() };
                (speed > others.dot(direction).max(0.0) + 0.01).then_some(push)
            }));
        }
        pushes.truncate(PUSHES_MAX);
        if !pushes.is_empty() {
            _ = room.whisper(&Pushes(pushes));
        }
    }
}

pub(super) fn receive(
    pushes: On<Whispered<Pushes>>,
    mut bodies: Query<(&mut LinearVelocity, &ComputedMass), (With<LooseBody>, With<Mine>, Without<Held>)>,
    rooms: Query<&SharedEntities>,
    unit: Res<PhysicsLengthUnit>,
) {
    let Some(copies) = rooms.get(pushes.room).ok().filter(|_| pushes.permission.may_edit()) else { return };
    for push in pushes.value.0.iter().take(PUSHES_MAX) {
        let Some((mut velocity, mass)) = copies.get(push.body).and_then(|body| bodies.get_mut(body).ok()) else {
            continue;
        };
        let direction = to_avian(push.direction).normalize_or_zero();
        let change = (push.speed - velocity.dot(direction)) * push.mass / (push.mass + mass.value());
        if change > 0.0 {
            velocity.0 += direction * change.min(CHANGE_MAX * unit.0);
        }
    }
}
