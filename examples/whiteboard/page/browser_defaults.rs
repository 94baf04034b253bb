//! Keeps the browser from handling keys, the wheel and drags that the board uses itself.
//!
//! Everything else is left to the browser: reloading, developer tools, tabs and the address bar.

use super::{document, events::listen, text_field};
use crate::tools::shortcut_letter;
use web_sys::{Event, KeyboardEvent};

/// Keys that the board uses together with Ctrl or Cmd. "v" isn't one of them, or the browser wouldn't report what it
/// pastes.
const WITH_CONTROL: [&str; 21] =
    ["g", "l", "o", "'", "s", "e", "z", "y", "i", "a", "c", "x", "d", "[", "]", "{", "}", "0", "+", "=", "-"];

/// The same for keys that count by their position, whatever the layout.
const CODES_WITH_CONTROL: [&str; 3] = ["BracketLeft", "BracketRight", "Quote"];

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
    let control = press.ctrl_key() || press.meta_key();
    // Space scrolls the page, and the slash opens Firefox's search.
    if control {
        WITH_CONTROL.contains(&key.as_str()) || CODES_WITH_CONTROL.contains(&press.code().as_str())
    } else if press.alt_key() {
        // These open the browser's menus.
        key == "/"
            || matches!(
                (press.code().as_str(), press.shift_key()),
                ("KeyC" | "KeyD", true) | ("KeyR" | "KeyS" | "KeyZ", false)
            )
    } else {
        matches!(key.as_str(), " " | "/" | "?" | "'" | "backspace" | "arrowup" | "arrowdown")
    }
}
