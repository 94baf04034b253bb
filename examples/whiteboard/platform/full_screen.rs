//! Lets the whiteboard fill the screen. If the system or the browser refuses, it keeps its size.

use bevy::window::Window;

#[cfg(not(target_arch = "wasm32"))]
pub fn set_full_screen(window: &mut Window, is_on: bool) {
    use bevy::window::{MonitorSelection, WindowMode};

    window.mode =
        if is_on { WindowMode::BorderlessFullscreen(MonitorSelection::Current) } else { WindowMode::Windowed };
}

/// Returns whether the browser has granted the whole screen, and not taken it back.
#[cfg(target_arch = "wasm32")]
pub fn is_full_screen() -> bool {
    super::browser::document::document().is_some_and(|page| page.fullscreen_element().is_some())
}

/// The window's own mode would enlarge only the canvas, and hide the page's text fields.
#[cfg(target_arch = "wasm32")]
pub fn set_full_screen(_: &mut Window, is_on: bool) {
    use wasm_bindgen::prelude::*;

    #[wasm_bindgen]
    extern "C" {
        #[wasm_bindgen(catch, js_namespace = ["document", "documentElement"], js_name = requestFullscreen)]
        async fn enter() -> Result<JsValue, JsValue>;
        #[wasm_bindgen(catch, js_namespace = document, js_name = exitFullscreen)]
        async fn leave() -> Result<JsValue, JsValue>;
    }
    wasm_bindgen_futures::spawn_local(async move { _ = if is_on { enter().await } else { leave().await } });
}
