//! The floor, the walls and the pillars.

use super::{Pictures, sprite};
use crate::game::field::{HALF_SIZE, PICKUP_PLACES, PILLARS};
use bevy::prelude::*;

const FLOOR: Color = Color::srgb_u8(14, 16, 36);
const GRID: Color = Color::srgb_u8(25, 29, 60);
const MARKING: Color = Color::srgb_u8(44, 52, 108);
const WALL: Color = Color::srgb_u8(112, 118, 255);
const CELL: f32 = 60.0;

pub fn add(pictures: Res<Pictures>, mut commands: Commands) {
    let mut bar = |color, centre: Vec2, size, layer| {
        commands.spawn((Sprite::from_color(color, size), Transform::from_translation(centre.extend(layer))));
    };
    bar(FLOOR, Vec2::ZERO, 2.0 * HALF_SIZE, -9.0);
    for (along, across) in [(Vec2::X, Vec2::Y), (Vec2::Y, Vec2::X)] {
        let (length, half) = (2.0 * HALF_SIZE * along, HALF_SIZE.dot(across));
        for line in 1..(2.0 * half / CELL) as u8 {
            bar(GRID, across * (f32::from(line) * CELL - half), length + 3.0 * across, -8.0);
        }
        for side in [-half, half] {
            bar(WALL.with_alpha(0.05), across * side, length + 18.0, -7.0);
            bar(WALL, across * side, length + 4.0, -6.0);
        }
    }
    let mut put = |(sprite, at): (Sprite, Transform), place: Vec2| {
        commands.spawn((sprite, Transform::from_translation(place.extend(at.translation.z))));
    };
    put(sprite(&pictures.glow, WALL.with_alpha(0.1), 700.0, -7.0), Vec2::ZERO);
    put(sprite(&pictures.thin_ring, MARKING, 245.0, -6.0), Vec2::ZERO);
    PICKUP_PLACES.into_iter().for_each(|place| put(sprite(&pictures.ring, MARKING, 40.0, -6.0), place));
    for (centre, radius) in PILLARS {
        put(sprite(&pictures.glow, WALL.with_alpha(0.5), 4.6 * radius, -5.0), centre);
        put(sprite(&pictures.disc, Color::srgb_u8(22, 24, 58), 2.05 * radius, 6.0), centre);
        put(sprite(&pictures.ring, WALL, 2.15 * radius, 7.0), centre);
        put(sprite(&pictures.ring, MARKING, 1.1 * radius, 7.0), centre);
    }
}
