//! The game that all contenders play: entities that fly in circles.

use bevy::prelude::*;
use bevy_quorum::prelude::Portable;
use serde::{Deserialize, Serialize};

pub const SPEED: f32 = 200.0;
const RADIUS: f32 = 500.0;
const STEPS_PER_UNIT: f32 = 32.0;

/// Every contender sends it as four bytes.
#[derive(Component, Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Portable)]
#[serde(from = "[u8; 4]", into = "[u8; 4]")]
pub struct Position(pub Vec2);

/// Tells the entities apart. It is sent only once.
#[derive(Component, Clone, Copy, Debug, PartialEq, Serialize, Deserialize, Portable)]
pub struct Number(pub usize);

/// Exists in the owner's app.
#[derive(Resource)]
pub struct Moving(pub bool);

impl From<Position> for [u8; 4] {
    fn from(position: Position) -> Self {
        let [[a, b], [c, d]] = position.0.to_array().map(|part| ((part * STEPS_PER_UNIT) as i16).to_le_bytes());
        [a, b, c, d]
    }
}

impl From<[u8; 4]> for Position {
    fn from([a, b, c, d]: [u8; 4]) -> Self {
        Self(Vec2::new(i16::from_le_bytes([a, b]).into(), i16::from_le_bytes([c, d]).into()) / STEPS_PER_UNIT)
    }
}

pub fn entity(number: usize) -> (Number, Position) {
    (Number(number), Position(Vec2::from_angle(number as f32) * RADIUS))
}

pub fn fly(mut positions: Query<&mut Position>, moving: Option<Res<Moving>>, time: Res<Time>) {
    if moving.is_some_and(|moving| moving.0) {
        let turn = Vec2::from_angle(SPEED / RADIUS * time.delta_secs());
        positions.iter_mut().for_each(|mut position| position.0 = turn.rotate(position.0));
    }
}
