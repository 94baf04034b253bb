//! What the director runs. Its successor goes on from the streamed places and velocities.

use crate::{HALF_SIZE, Kind, Play};
use avian2d::prelude::*;
use bevy::prelude::*;
use bevy_quorum::realtime::*;

const SPEED: f32 = 2.0;
/// The lift stops above whatever stands below it.
const LIFT: std::ops::Range<f32> = 1.3 - HALF_SIZE.y..0.4;

pub fn plugin(app: &mut App) {
    app.add_systems(FixedUpdate, patrol.in_set(Play).run_if(is_director));
}

fn patrol(mut own: Query<(Entity, &Kind, &Position, &mut LinearVelocity), With<Mine>>, space: SpatialQuery) {
    for (entity, kind, at, mut velocity) in &mut own {
        let others = SpatialQueryFilter::from_excluded_entities([entity]);
        let is_solid = |offset: Vec2| !space.point_intersections(at.0 + offset, &others).is_empty();
        match kind {
            Kind::Monster => {
                let way = velocity.x.signum();
                let turns = is_solid(vec2(way * 0.6, 0.0)) || !is_solid(vec2(way * 0.6, -0.7));
                velocity.x = SPEED * if turns { -way } else { way };
            }
            Kind::Lift => {
                let is_blocked = at.y < LIFT.start || (-4..=4).any(|it| is_solid(vec2(it as f32 * 0.35, -0.3)));
                velocity.y = if at.y > LIFT.end || (velocity.y < 0.0 && !is_blocked) { -SPEED } else { SPEED };
            }
            _ => {}
        }
    }
}
