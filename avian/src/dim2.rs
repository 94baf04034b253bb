//! The plugin for avian2d. Needs the feature `2d`.

#[path = "physics/mod.rs"]
mod physics;

pub use physics::QuorumPhysicsPlugin;

use avian2d as avian;
use bevy::prelude::*;
use bevy_quorum::realtime::Stream;

/// Which of the linear and the angular axes are streamed.
const AXES: [usize; 3] = [0, 1, 5];
const TRANSFORMS: fn(f32) -> Stream<Transform> = Stream::transform_2d;

fn to_avian(vector: Vec3) -> Vec2 {
    vector.truncate()
}

fn from_avian(vector: Vec2) -> Vec3 {
    vector.extend(0.0)
}

fn spin_to_avian(spin: Vec3) -> f32 {
    spin.z
}

fn spin_from_avian(spin: f32) -> Vec3 {
    Vec3::Z * spin
}
