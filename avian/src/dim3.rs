//! The plugin for avian3d. Needs the feature `3d`.

#[path = "physics/mod.rs"]
mod physics;

pub use physics::QuorumPhysicsPlugin;

use avian3d as avian;
use bevy::prelude::*;
use bevy_quorum::realtime::Stream;

/// Which of the linear and the angular axes are streamed.
const AXES: [usize; 6] = [0, 1, 2, 3, 4, 5];
const TRANSFORMS: fn(f32) -> Stream<Transform> = Stream::transform_3d;

fn to_avian(vector: Vec3) -> Vec3 {
    vector
}

fn from_avian(vector: Vec3) -> Vec3 {
    vector
}

fn spin_to_avian(spin: Vec3) -> Vec3 {
    spin
}

fn spin_from_avian(spin: Vec3) -> Vec3 {
    spin
}
