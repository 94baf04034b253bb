//! Streams this app's bodies relative to the platforms that they stand on.

use super::{avian::prelude::*, touching};
use crate::{CarriedBy, CharacterBody, LooseBody, Motion, PlatformBody};
use bevy::{ecs::entity::EntityHashMap, prelude::*};
use bevy_quorum::realtime::*;

/// A contact supports a body if its direction has this much of an upward part.
const UPWARD_MIN: f32 = 0.5;

pub(super) fn find_platforms(
    platforms: Query<Entity, With<PlatformBody>>,
    bodies: Query<&RigidBodyColliders, With<Motion>>,
    own: Query<(Entity, Option<&RelativeTo>), (With<Mine>, Without<PlatformBody>, Without<CarriedBy>)>,
    riders: Query<(Entity, &RelativeTo), With<Motion>>,
    vehicles: Query<&ComputedMass, With<LooseBody>>,
    characters: Query<(Entity, &ComputedMass), With<CharacterBody>>,
    existing: Query<()>,
    (contacts, gravity): (Collisions, Res<Gravity>),
    mut commands: Commands,
) {
    let (down, mut supported) = (gravity.0.try_normalize(), EntityHashMap::new());
    let touching = |body| bodies.get(body).into_iter().flat_map(|colliders| touching(colliders, &contacts));
    for platform in &platforms {
        let mut below = vec![platform];
        while let Some(body) = below.pop() {
            let above = touching(body).filter(|(_, way)| down.is_none_or(|down| way.dot(down) < -UPWARD_MIN));
            below.extend(above.map(|(body, _)| body).filter(|body| supported.try_insert(*body, platform).is_ok()));
        }
    }
    // Another player's truck or raft is a platform too, unlike a ball.
    for (character, mass) in characters.iter().filter(|(character, _)| own.contains(*character)) {
        let below = touching(character).filter(|(_, way)| down.is_some_and(|down| way.dot(down) > UPWARD_MIN));
        let is_vehicle =
            |body: &Entity| !own.contains(*body) && vehicles.get(*body).is_ok_and(|it| it.value() > mass.value());
        if let Some(vehicle) = below.map(|(body, _)| body).find(is_vehicle) {
            supported.entry(character).or_insert(vehicle);
        }
    }
    for (body, former) in supported.keys().flat_map(|body| own.get(*body)) {
        commands
            .entity(body)
            .try_insert_if(RelativeTo(supported[&body]), || former != Some(&RelativeTo(supported[&body])));
    }
    for (body, on) in riders.iter().filter(|(body, _)| !supported.contains_key(body)) {
        // One that jumps probably lands there again.
        let has_left = || down.is_none() || !own.contains(body) || touching(body).next().is_some();
        let is_riding = platforms.contains(on.0) || (vehicles.contains(on.0) && characters.contains(body));
        if !existing.contains(on.0) || (is_riding && has_left()) {
            commands.entity(body).try_remove::<RelativeTo>();
        }
    }
}
