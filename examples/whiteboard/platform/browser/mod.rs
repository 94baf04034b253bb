//! The browser's own objects: its address bar, its clipboard, and the page around the canvas.

pub mod address;
pub mod clipboard;
pub mod document;
pub mod events;
pub mod storage;

/// Returns what an error of the browser says.
pub fn message(error: wasm_bindgen::JsValue) -> String {
    let message = js_sys::Reflect::get(&error, &"message".into()).ok().and_then(|message| message.as_string());
    message.unwrap_or_else(|| "the browser gave no reason".to_owned())
}
