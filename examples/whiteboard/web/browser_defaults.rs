//! Keeps the browser from handling keys, the wheel and drags that the board uses itself.
//!
//! Everything else is left to the browser: reloading, developer tools, tabs and the address bar.

use crate::{
    editor::{Modifiers, shortcut_letter},
    panels::browser::text_field,
    platform::browser::{document, events::listen},
    tools::is_shortcut,
};
use web_sys::{Event, KeyboardEvent};

/// The keys that count by their position together with Ctrl or Cmd, whatever the layout.
const CODES_WITH_CONTROL: [&str; 7] =
    ["BracketLeft", "BracketRight", "Quote", "ArrowLeft", "ArrowRight", "ArrowUp", "ArrowDown"];

/// Also focuses the canvas, so that keys reach the board from the start.
pub fn prevent() {
    let Some(canvas) = document::canvas() else { return };
    for event in ["wheel", "contextmenu", "dragstart"] {
        listen(&canvas, event, |event: Event| event.prevent_default());
    }
    // The browser would focus the canvas only when a tap ends, and so close the text field that the tap has opened.
    listen(&canvas, "mousedown", |event: Event| event.prevent_default());
    listen(&canvas, "pointerdown", text_field::leave_on_press);
    listen(&canvas, "keydown", |press: KeyboardEvent| {
        if is_used_by_board(&press) {
            press.prevent_default();
        }
    });
    let _ = canvas.focus();
}

fn is_used_by_board(press: &KeyboardEvent) -> bool {
    let key = shortcut_letter(&press.key(), &press.code());
    let (control, shift, alt) = (press.ctrl_key() || press.meta_key(), press.shift_key(), press.alt_key());
    if control || alt {
        is_shortcut(&key, Modifiers { control, shift, alt }) || control && CODES_WITH_CONTROL.contains(&&*press.code())
    } else {
        // Space scrolls the page, and the slash opens Firefox's search.
        matches!(key.as_str(), " " | "/" | "?" | "'" | "backspace" | "arrowup" | "arrowdown")
    }
}
