//! The keyboard on the screen of a phone or tablet.

use super::text_field;
use crate::platform::browser::{address::window, document, events::listen};
use bevy::prelude::*;
use bevy_quorum::prelude::AppWaker;
use js_sys::Reflect;
use std::ops::Range;
use wasm_bindgen::JsCast;
use web_sys::{Event, EventTarget};

/// Opens the keyboard when a tap has started a text, and draws a frame when the keyboard has appeared.
pub fn listen_to_keyboard(waker: Res<AppWaker>) {
    let Some((canvas, viewport)) = document::canvas().zip(viewport()) else { return };
    // Safari shows the keyboard only for a field that is focused by the handler of a tap.
    listen(&canvas, "touchend", |_: Event| {
        if text_field::has_focus() {
            text_field::focus();
        }
    });
    for event in ["resize", "scroll"] {
        let waker = waker.clone();
        listen(&viewport, event, move |_: Event| waker.wake());
    }
}

/// Returns the rows of the canvas that are visible above the keyboard, in CSS pixels.
pub fn visible_rows() -> Option<Range<f32>> {
    let viewport = viewport()?;
    let number = |name: &str| Reflect::get(&viewport, &name.into()).ok()?.as_f64();
    let top = number("offsetTop")? - document::canvas()?.get_bounding_client_rect().top();
    Some(top as f32..(top + number("height")?) as f32)
}

fn viewport() -> Option<EventTarget> {
    Reflect::get(&window().ok()?.into(), &"visualViewport".into()).ok()?.dyn_into().ok()
}
