//! Streams this app's bodies relative to the platforms that they stand on.

use super::{avian::prelude::*, from_avian, touching};
use crate::{CarriedBy, CharacterBody, LooseBody, Motion, PlatformBody};
use bevy::{ecs::entity::EntityHashMap, prelude::*};
use bevy_quorum::realtime::*;

/// A contact supports a body if its direction has this much of an upward part.
const UPWARD_MIN: f32 = 0.5;
/// A vehicle is at least this many times as heavy as its rider. Characters knock lighter bodies over.
const VEHICLE_WEIGHT_MIN: f32 = 4.0;
/// A body that tips faster, in radians per second, is no vehicle. Players see it at different angles, and would see its
/// rider flung around it.
const TIPPING_MAX: f32 = 1.0;

pub(super) fn find_platforms(
    platforms: Query<Entity, With<PlatformBody>>,
    bodies: Query<&RigidBodyColliders, With<Motion>>,
    own: Query<(Entity, Option<&RelativeTo>), (With<Mine>, Without<PlatformBody>, Without<CarriedBy>)>,
    riders: Query<(Entity, &RelativeTo), With<Motion>>,
    vehicles: Query<(&ComputedMass, &Motion), With<LooseBody>>,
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
    // Another player's truck or raft is a platform too, unlike a ball or a crate.
    let tips = |body| {
        let spin = vehicles.get(body).map_or(Vec3::ZERO, |(_, motion)| motion.angular);
        down.is_some_and(|down| spin.cross(from_avian(down)).length() > TIPPING_MAX)
    };
    for (character, mass) in characters.iter().filter(|(character, _)| own.contains(*character)) {
        let below = touching(character).filter(|(_, way)| down.is_some_and(|down| way.dot(down) > UPWARD_MIN));
        let is_heavy = |body| vehicles.get(body).is_ok_and(|(its, _)| its.value() >= VEHICLE_WEIGHT_MIN * mass.value());
        let is_vehicle = |body: &Entity| !own.contains(*body) && is_heavy(*body) && !tips(*body);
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
        let has_left = || down.is_none() || !own.contains(body) || tips(on.0) || touching(body).next().is_some();
        let is_riding = platforms.contains(on.0) || (vehicles.contains(on.0) && characters.contains(body));
        if !existing.contains(on.0) || (is_riding && has_left()) {
            commands.entity(body).try_remove::<RelativeTo>();
        }
    }
}
