//! Pinching on a touchpad. Browsers report it as a wheel with Ctrl, but without a key press, so it would move the board.

use crate::{
    platform::browser::{document, events::listen},
    tools::WheelZooms,
};
use bevy::prelude::*;
use std::sync::atomic::Ordering;
use web_sys::MouseEvent;

pub fn listen_to_pinches(zooms: Res<WheelZooms>) {
    let Some(canvas) = document::canvas() else { return };
    let zooms = zooms.0.clone();
    listen(&canvas, "wheel", move |wheel: MouseEvent| zooms.store(wheel.ctrl_key(), Ordering::Relaxed));
}
