//! Networked bodies with Rapier. A handler spawns `(Body, Transform, Owner)`, and `Takeable` for a ball. Each app adds colliders.

#[cfg(test)]
mod tests;

use bevy::prelude::*;
use bevy_quorum::{prelude::*, realtime::*};
use bevy_rapier2d::prelude::*;
use serde::{Deserialize, Serialize};

/// A little more than the distance at which a hero touches a ball.
const REACH: f32 = 1.5;

/// The linear and the angular velocity, for the next owner.
#[derive(Component, Clone, Default, Serialize, Deserialize, Portable)]
pub struct Body(Vec2, f32);

pub fn plugin(app: &mut App) {
    app.insert_resource(TimestepMode::Fixed { dt: 1.0 / 64.0, substeps: 1 })
        .add_plugins(RapierPhysicsPlugin::<NoUserData>::default().in_fixed_schedule())
        .stream(Stream::transform_2d(128.0).in_fixed_steps())
        .stream(Stream::new(|_, to: &Body, _| to.clone()).in_fixed_steps())
        .allow_taking()
        .add_systems(FixedPreUpdate, (take_ahead, assign).chain())
        .add_systems(FixedPostUpdate, capture);
}

/// A kinematic ball would stop a hero like a wall.
fn take_ahead(
    heroes: Query<(&Transform, &Velocity, Has<Takeable>), With<Mine>>,
    balls: Query<(Entity, &Transform), With<Takeable>>,
    mut ownership: Ownership,
) {
    for (hero, velocity, _) in heroes.iter().filter(|(.., is_ball)| !is_ball) {
        let ways = balls.iter().map(|(ball, at)| (ball, (at.translation - hero.translation).xy()));
        let ahead = ways.filter(|(_, way)| way.length() < REACH && way.dot(velocity.linear) > 0.1);
        ownership.take_all(ahead.map(|(ball, _)| ball));
    }
}

fn assign(bodies: Query<(Entity, &Body, Has<Mine>, Option<&RigidBody>)>, mut commands: Commands) {
    for (entity, &Body(linear, angular), is_mine, former) in &bodies {
        let kind = if is_mine { RigidBody::Dynamic } else { RigidBody::KinematicPositionBased };
        if former != Some(&kind) {
            commands.entity(entity).insert((kind, Velocity { linear, angular }));
        }
    }
}

fn capture(mut own: Query<(&mut Body, &Velocity), With<Mine>>) {
    own.iter_mut().for_each(|(mut body, velocity)| *body = Body(velocity.linear, velocity.angular));
}
