//! Pulls carried bodies to their places.

use super::{avian::prelude::*, to_avian};
use crate::{CarriedBy, LooseBody};
use bevy::prelude::*;
use bevy_quorum::{prelude::*, realtime::*};

/// The part of the remaining way that a body covers in one step.
const PULL: f32 = 0.3;
/// How fast it may catch up, in avian's units of length per second. A stuck body would otherwise be pressed into its wall.
const SPEED_MAX: f32 = 10.0;

/// The slack joint that keeps a body from colliding with its carrier.
#[derive(Component)]
pub(super) struct Strap(Entity);

pub(super) fn pick_up(
    inserted: On<Insert<CarriedBy>>,
    bodies: Query<&CarriedBy>,
    mut ownership: Ownership,
    mut commands: Commands,
) {
    let (body, Ok(&CarriedBy { carrier, .. })) = (inserted.entity, bodies.get(inserted.entity)) else { return };
    if carrier != body && ownership.hold(body) {
        commands.entity(body).try_insert(RelativeTo(carrier));
    } else {
        commands.entity(body).try_remove::<CarriedBy>();
    }
}

pub(super) fn check_length_unit(
    inserted: On<Insert<CarriedBy>>,
    bodies: Query<&RigidBodyColliders>,
    bounds: Query<&ColliderAabb>,
    unit: Res<PhysicsLengthUnit>,
    mut has_warned: Local<bool>,
) {
    let colliders = bodies.get(inserted.entity).into_iter().flat_map(|colliders| colliders.iter());
    let size = colliders.flat_map(|it| bounds.get(it)).map(|it| (it.max - it.min).max_element()).fold(0.0, f32::max);
    // It would take more than a second to move by its own size.
    if size > SPEED_MAX * unit.0 && !std::mem::replace(&mut *has_warned, true) {
        tracing::warn!(
            "a carried body is {size:.0} units large, so it will crawl; write `PhysicsPlugins::default().with_length_unit({size:.1})`"
        );
    }
}

pub(super) fn let_go(
    removed: On<Remove<CarriedBy>>,
    straps: Query<&Strap>,
    mut ownership: Ownership,
    mut commands: Commands,
) {
    ownership.release(removed.entity);
    straps.get(removed.entity).into_iter().for_each(|strap| commands.entity(strap.0).try_despawn());
    commands.entity(removed.entity).try_remove::<(RelativeTo, Strap)>();
}

/// How far the log was when this app had caught up, on the room's entity.
#[derive(Component)]
pub(super) struct Entered(LogIndex);

pub(super) fn note_entry(caught_up: On<CaughtUp>, mut commands: Commands) {
    commands.entity(caught_up.room).try_insert(Entered(caught_up.index));
}

/// Releases what this player was carrying before a restart, if nobody has adopted it in the meantime.
pub(super) fn release_forgotten(
    held: Populated<(Entity, &Owner, &SharedIn), (Added<Mine>, With<Held>, With<LooseBody>, Without<CarriedBy>)>,
    rooms: Query<&Entered>,
    mut ownership: Ownership,
) {
    let forgotten = held.iter().filter(|(_, owner, room)| rooms.get(room.0).is_ok_and(|it| owner.since() <= it.0));
    forgotten.for_each(|(body, ..)| ownership.release(body));
}

pub(super) fn pull(
    carried: Query<(Entity, Ref<CarriedBy>, Option<&Strap>)>,
    mut own: Query<(&Position, &GlobalTransform, &mut LinearVelocity, &mut AngularVelocity), With<Mine>>,
    (step, unit): (Res<Time>, Res<PhysicsLengthUnit>),
    mut commands: Commands,
) {
    for (body, by, strap) in &carried {
        let Ok([(at, _, mut linear, mut angular), (base, pose, speed, _)]) = own.get_many_mut([body, by.carrier])
        else {
            commands.entity(body).try_remove::<CarriedBy>();
            continue;
        };
        if by.is_changed() {
            strap.into_iter().for_each(|strap| commands.entity(strap.0).try_despawn());
            let strap = commands
                .spawn((DistanceJoint::new(by.carrier, body).with_limits(0.0, f32::MAX), JointCollisionDisabled))
                .id();
            commands.entity(body).try_insert(Strap(strap));
        }
        let way = base.0 + to_avian(pose.rotation() * by.offset) - at.0;
        linear.0 = speed.0 + (way * PULL / step.delta_secs()).clamp_length_max(SPEED_MAX * unit.0);
        angular.0 *= 1.0 - PULL;
    }
}
