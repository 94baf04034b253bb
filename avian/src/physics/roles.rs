//! Makes this app's bodies dynamic, and the others kinematic.

use super::{avian::prelude::*, motion::Synced, taking::Tenure};
use crate::{LooseBody, Motion, PlatformBody};
use bevy::{ecs::query::QueryData, prelude::*};
use bevy_quorum::{prelude::*, realtime::*};

/// What this app does with a body.
#[derive(Component, Clone, Copy, PartialEq, Eq)]
#[component(clone_behavior = Ignore)]
#[require(Synced, Tenure)]
pub(super) enum Part {
    Simulates,
    Follows,
    /// Its shared parent is a body too and moves it, or it has been despawned, or its player is away.
    Ignores,
}

/// Marks a character that the game has made kinematic, for a controller of its own.
#[derive(Component)]
pub(super) struct Controlled;

/// Marks a collider that is disabled only while its body is ignored.
#[derive(Component)]
pub(super) struct Suspended;

#[derive(QueryData)]
pub(super) struct Body {
    entity: Entity,
    part: Option<&'static Part>,
    kind: Option<&'static RigidBody>,
    parent: Option<&'static ChildOf>,
    is_mine: Has<Mine>,
    is_platform: Has<PlatformBody>,
    is_loose: Has<LooseBody>,
    is_controlled: Has<Controlled>,
    is_away: Has<Away>,
    departs: Has<Departing>,
}

type Bodies<'w, 's> = Query<'w, 's, Body, (With<Motion>, With<SharedIn>)>;

pub(super) fn assign(
    bodies: Bodies,
    children: Query<&Children>,
    colliders: Query<(Has<ColliderDisabled>, Has<Suspended>), With<Collider>>,
    mut commands: Commands,
) {
    for body in &bodies {
        let part = match body.parent {
            Some(parent) if bodies.contains(parent.0) => Part::Ignores,
            _ if body.departs || body.is_away => Part::Ignores,
            _ if body.is_mine => Part::Simulates,
            _ => Part::Follows,
        };
        // avian panics if an enabled collider loses its body. The game may add colliders at any time.
        if part == Part::Ignores || body.part == Some(&Part::Ignores) {
            for piece in pieces(body.entity, &bodies, &children) {
                let Ok((is_disabled, is_suspended)) = colliders.get(piece) else { continue };
                if part == Part::Ignores && !is_disabled {
                    commands.entity(piece).try_insert((ColliderDisabled, Suspended));
                } else if part != Part::Ignores && is_suspended {
                    commands.entity(piece).try_remove::<(ColliderDisabled, Suspended)>();
                }
            }
        }
        if body.part != Some(&part) {
            change_part(&body, part, commands.entity(body.entity));
        }
    }
}

/// Returns a body and its descendants, without its passengers.
fn pieces(body: Entity, bodies: &Bodies, children: &Query<&Children>) -> Vec<Entity> {
    let own = children.get(body).into_iter().flatten().filter(|child| !bodies.contains(**child));
    own.flat_map(|child| pieces(*child, bodies, children)).chain([body]).collect()
}

fn change_part(body: &BodyItem, part: Part, mut commands: EntityCommands) {
    let is_controlled = match body.part {
        None | Some(Part::Simulates) => !body.is_loose && !body.is_platform && body.kind == Some(&RigidBody::Kinematic),
        Some(Part::Follows | Part::Ignores) => body.is_controlled,
    };
    commands.try_remove::<Controlled>().try_insert_if(Controlled, || is_controlled).try_insert(part);

    let is_dynamic = part == Part::Simulates && !body.is_platform && !is_controlled;
    let kind = if is_dynamic { RigidBody::Dynamic } else { RigidBody::Kinematic };
    // avian moves a new body to its collider's last position. For a thing in a level, that is the place in the level's
    // file. The placeholders make it use the transform, which has the room's value.
    if body.kind.is_none() {
        commands.try_insert((Position::PLACEHOLDER, Rotation::PLACEHOLDER, kind));
    }
    // Inserting the kind again ends a body's contacts. A new body needs that: avian keeps the contacts that its colliders
    // made without a body, and never solves them.
    commands.try_insert_if(kind, || body.kind != Some(&kind));
    match part {
        Part::Simulates => commands.try_remove::<NoTransformEasing>(),
        Part::Follows => commands.try_insert(NoTransformEasing),
        // avian would keep even a disabled body in its place in the world.
        Part::Ignores => commands
            .try_insert((NoTransformEasing, LinearVelocity::ZERO, AngularVelocity::ZERO))
            .try_remove::<RigidBody>(),
    };
}
