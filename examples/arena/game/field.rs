//! The shape of the arena.

use bevy::prelude::*;

/// From the middle to a corner.
pub const HALF_SIZE: Vec2 = Vec2::new(600.0, 360.0);
pub const FIGHTER_RADIUS: f32 = 24.0;
pub const BALL_RADIUS: f32 = 20.0;
/// The centres and radii of the pillars.
pub const PILLARS: [(Vec2, f32); 6] = [
    (Vec2::new(-250.0, 150.0), 46.0),
    (Vec2::new(250.0, 150.0), 46.0),
    (Vec2::new(-250.0, -150.0), 46.0),
    (Vec2::new(250.0, -150.0), 46.0),
    (Vec2::new(-440.0, 0.0), 28.0),
    (Vec2::new(440.0, 0.0), 28.0),
];
pub const PICKUP_PLACES: [Vec2; 6] = [
    Vec2::new(0.0, 210.0),
    Vec2::new(0.0, -210.0),
    Vec2::new(-380.0, 240.0),
    Vec2::new(380.0, -240.0),
    Vec2::new(-380.0, -240.0),
    Vec2::new(380.0, 240.0),
];
const STARTS: [Vec2; 4] =
    [Vec2::new(-530.0, 290.0), Vec2::new(530.0, 290.0), Vec2::new(-130.0, 300.0), Vec2::new(540.0, 90.0)];

/// Returns one of eight starting places. Handlers call this, so it uses no trigonometry, which differs between platforms.
pub fn start(number: usize) -> Transform {
    let side = if number.is_multiple_of(2) { 1.0 } else { -1.0 };
    Transform::from_translation((STARTS[number / 2 % STARTS.len()] * side).extend(0.0))
}

/// Pushes a circle out of the walls and pillars. Returns the direction in which it was pushed, if it was.
pub fn push_out(place: &mut Vec2, radius: f32) -> Option<Vec2> {
    let before = *place;
    for (centre, pillar) in PILLARS {
        if place.distance(centre) < pillar + radius {
            *place = centre + (*place - centre).normalize_or(Vec2::X) * (pillar + radius);
        }
    }
    *place = place.clamp(-HALF_SIZE + radius, HALF_SIZE - radius);
    (*place - before).try_normalize()
}

/// Returns how far a ray gets before it enters a circle. A slow frame would step right over it.
pub fn distance_to(from: Vec2, direction: Vec2, centre: Vec2, radius: f32) -> Option<f32> {
    let (along, across) = (direction.dot(centre - from), direction.perp_dot(centre - from));
    (along > 0.0 && across.abs() < radius).then(|| (along - (radius * radius - across * across).sqrt()).max(0.0))
}

/// Returns how far a ray gets before it meets a wall or a pillar.
pub fn free_distance(from: Vec2, direction: Vec2) -> f32 {
    let wall = ((HALF_SIZE - from * direction.signum()) / direction.abs()).min_element().max(0.0);
    PILLARS.iter().filter_map(|(centre, radius)| distance_to(from, direction, *centre, *radius)).fold(wall, f32::min)
}
