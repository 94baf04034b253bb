//! Hides a page's loading screen once the app has drawn something.

use bevy::prelude::*;
use js_sys::{Function, Reflect};
use wasm_bindgen::JsCast;

/// The first frames only prepare the shaders.
const COVERED_FRAMES: u32 = 5;

pub fn hide(mut frames: Local<u32>) {
    *frames = frames.saturating_add(1);
    if *frames == COVERED_FRAMES {
        let page = Reflect::get(&js_sys::global(), &"quorumPage".into()).unwrap_or_default();
        // Only the pages of `cargo xtask web` have a loading screen.
        let _ = Reflect::get(&page, &"ready".into()).and_then(|ready| ready.dyn_into::<Function>()?.call0(&page));
    }
}
