//! Moves and zooms the board with the hand, the wheel, the keyboard or two fingers.

use crate::editor::{Modifiers, Motion, Pointer, Tool, View};
use bevy::{
    input::{
        gestures::PinchGesture,
        mouse::{MouseScrollUnit, MouseWheel},
    },
    prelude::*,
    window::PrimaryWindow,
};
use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};

/// The distance the board moves per notch of the wheel.
const NOTCH_PX: f32 = 60.0;
/// The zoom factor per notch of the wheel.
const NOTCH_ZOOM: f32 = 1.12;
/// How much faster than the wheel a touchpad's pinch zooms, so that the board follows the fingers.
const PINCH_SPEED: f32 = 5.0;

/// Whether the browser meant its latest wheel event as a zoom.
#[derive(Resource, Default)]
pub struct WheelZooms(pub Arc<AtomicBool>);

pub fn pan_and_zoom(
    mut view: ResMut<View>,
    (pointer, window): (Res<Pointer>, Single<&Window, With<PrimaryWindow>>),
    (keys, wheel_zooms): (Res<ButtonInput<KeyCode>>, Res<WheelZooms>),
    mut wheel: MessageReader<MouseWheel>,
    mut pinches: MessageReader<PinchGesture>,
    mut last: Local<Option<Vec2>>,
) {
    let mut new_view = *view;
    for motion in pointer.motions_of(Tool::Hand) {
        let (Motion::Press(position) | Motion::Drag(position) | Motion::Release(position)) = motion else { continue };
        let from = last.filter(|_| !matches!(motion, Motion::Press(_))).unwrap_or(position);
        new_view.pan(position - from);
        *last = Some(position);
    }
    let at = pointer.position.unwrap_or_default();
    let Modifiers { control: zooms, shift: sideways, .. } = Modifiers::of(&keys);
    for turn in wheel.read().filter(|_| !pointer.over_panel) {
        let notches = match turn.unit {
            MouseScrollUnit::Line => Vec2::new(turn.x, turn.y),
            MouseScrollUnit::Pixel => Vec2::new(turn.x, turn.y) / NOTCH_PX,
        };
        if zooms {
            new_view.zoom_at(at, NOTCH_ZOOM.powf(notches.y.clamp(-8.0, 8.0)));
        } else if wheel_zooms.0.load(Ordering::Relaxed) {
            new_view.zoom_at(at, NOTCH_ZOOM.powf((notches.y * PINCH_SPEED / window.scale_factor()).clamp(-2.0, 2.0)));
        } else {
            // Macs turn the wheel sideways themselves.
            let direction = if sideways { Vec2::X * notches.element_sum() } else { notches };
            new_view.pan(direction * NOTCH_PX);
        }
    }
    for pinch in &pointer.pinches {
        new_view.pan(pinch.moved_px);
        new_view.zoom_at(pinch.center, pinch.factor);
    }
    pinches.read().for_each(|pinch| new_view.zoom_at(at, 1.0 + pinch.0.clamp(-0.5, 0.5)));
    view.set_if_neq(new_view);
}
