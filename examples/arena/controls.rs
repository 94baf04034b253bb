//! Turns keys, the mouse and fingers into the intent of this player's fighter.

use crate::game::{Autopilot, Bot, Fighter, GameSystems, Intent};
use bevy::{input::touch::Touch, prelude::*};
use bevy_egui::input::EguiWantsInput;
use bevy_quorum::{realtime::Mine, replicate::RoomList};

/// How far a finger moves for full speed, and how far it has to move to aim, in points.
pub const STICK_RADIUS: f32 = 50.0;
const STICK_DEAD_ZONE: f32 = 12.0;

pub fn plugin(app: &mut App) {
    app.add_systems(Update, steer.in_set(GameSystems::Decide));
}

fn steer(
    mut intent: Single<(&mut Intent, &Transform), (With<Fighter>, With<Mine>, Without<Bot>)>,
    (keys, buttons, touches): (Res<ButtonInput<KeyCode>>, Res<ButtonInput<MouseButton>>, Res<Touches>),
    (window, camera): (Single<&Window>, Single<(&Camera, &GlobalTransform)>),
    (panels, finder): (Res<EguiWantsInput>, Query<&RoomList>),
    mut autopilot: ResMut<Autopilot>,
) {
    use KeyCode::{ArrowDown, ArrowLeft, ArrowRight, ArrowUp, KeyA, KeyD, KeyS, KeyW, Space};

    let axis = |more, less| f32::from(keys.any_pressed(more)) - f32::from(keys.any_pressed(less));
    let movement = Vec2::new(axis([KeyD, ArrowRight], [KeyA, ArrowLeft]), axis([KeyW, ArrowUp], [KeyS, ArrowDown]));
    // Without a direction, the fighter aims at the nearest enemy.
    let mut wanted = Intent { movement, aim: None, fires: keys.pressed(Space) || keys.just_pressed(Space) };
    // Only the finder has a field to type in.
    if panels.wants_keyboard_input() && !finder.is_empty() {
        (wanted.movement, wanted.fires) = (Vec2::ZERO, false);
    }
    let is_clicking = buttons.pressed(MouseButton::Left) || buttons.just_pressed(MouseButton::Left);
    if is_clicking && !panels.wants_any_pointer_input() {
        let cursor = window.cursor_position().and_then(|cursor| camera.0.viewport_to_world_2d(camera.1, cursor).ok());
        (wanted.aim, wanted.fires) = (cursor.map(|cursor| cursor - intent.1.translation.xy()), true);
    }
    // The left half of the screen moves, and the right half fires.
    for touch in touches.iter().filter(|_| !panels.is_using_pointer()) {
        if touch.start_position().x < window.width() / 2.0 {
            wanted.movement = stick(touch) / STICK_RADIUS;
        } else {
            (wanted.aim, wanted.fires) = (Some(stick(touch)).filter(|aim| aim.length() > STICK_DEAD_ZONE), true);
        }
    }
    autopilot.0 &= wanted.movement == Vec2::ZERO && !wanted.fires;
    if !autopilot.0 {
        *intent.0 = wanted;
    }
}

/// Returns how far a finger has moved, with y pointing up.
fn stick(touch: &Touch) -> Vec2 {
    touch.distance() * Vec2::new(1.0, -1.0)
}
