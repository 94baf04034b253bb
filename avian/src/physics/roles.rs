//! Makes this app's bodies dynamic, and the others kinematic.

use super::{avian::prelude::*, motion::Synced, taking::Tenure};
use crate::{Motion, PlatformBody};
use bevy::prelude::*;
use bevy_quorum::{prelude::*, realtime::*};

/// What this app does with a body.
#[derive(Component, Clone, Copy, PartialEq, Eq)]
#[require(Synced, Tenure)]
pub(super) enum Part {
    Simulates,
    Follows,
    /// Its shared parent is a body too and moves it, or it has been despawned.
    Ignores,
}

pub(super) fn assign(
    bodies: Query<
        (Entity, Option<&Part>, Has<Mine>, Has<PlatformBody>, Has<Departing>, Option<&ChildOf>),
        (With<Motion>, With<SharedIn>),
    >,
    kinds: Query<&RigidBody>,
    mut commands: Commands,
) {
    for (entity, former, is_mine, is_platform, departs, parent) in &bodies {
        let part = match parent {
            Some(parent) if bodies.contains(parent.0) => Part::Ignores,
            _ if departs => Part::Ignores,
            _ if is_mine => Part::Simulates,
            _ => Part::Follows,
        };
        if former == Some(&part) {
            continue;
        }
        let kind = if part == Part::Simulates && !is_platform { RigidBody::Dynamic } else { RigidBody::Kinematic };
        let mut body = commands.entity(entity);
        if former == Some(&Part::Ignores) {
            body.try_remove::<ColliderDisabled>();
        }
        // avian moves a new body to its collider's last position. For a thing in a level, that is the place in the level's
        // file. The placeholders make it use the transform, which has the room's value.
        if !kinds.contains(entity) {
            body.try_insert((Position::PLACEHOLDER, Rotation::PLACEHOLDER));
        }
        // Inserting it again would end its contacts.
        body.try_insert(part).try_insert_if(kind, || kinds.get(entity) != Ok(&kind));
        match part {
            Part::Simulates => body.try_remove::<NoTransformEasing>(),
            Part::Follows => body.try_insert(NoTransformEasing),
            // avian would keep even a disabled body in its place in the world.
            Part::Ignores => body.try_insert((NoTransformEasing, ColliderDisabled)).try_remove::<RigidBody>(),
        };
    }
}
