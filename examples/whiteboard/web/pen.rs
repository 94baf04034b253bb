//! Listens to pen events for their pressure, which Bevy doesn't report.
//!
//! The listener runs before winit's and records all coalesced positions, as winit does, so the records match the
//! positions that arrive through Bevy: see [`PenPressure`].

use crate::{
    board::Pressure,
    editor::PenPressure,
    platform::browser::{document, events::listen},
};
use bevy::prelude::*;
use js_sys::Reflect;
use wasm_bindgen::JsValue;
use web_sys::{Element, PointerEvent};

pub fn listen_to_pens(pen: Option<Res<PenPressure>>) {
    let (Some(pen), Some(canvas)) = (pen, document::canvas()) else { return };
    for event in ["pointerdown", "pointermove"] {
        let (pen, target) = (pen.clone(), canvas.clone());
        listen(&canvas, event, move |event: PointerEvent| {
            // A pen that hovers over the board has no pressure.
            if event.pointer_type() == "pen" && event.pressure() > 0.0 {
                capture(&target, &event);
                coalesced(&event).iter().for_each(|event| record(&pen, event));
            }
        });
    }
}

/// Sends the pen's events to the board until the pen is lifted, wherever that happens. winit does this only for mice.
fn capture(canvas: &Element, event: &PointerEvent) {
    if event.type_() == "pointerdown" {
        // Fails for pens that are gone, and for simulated ones.
        let _ = canvas.set_pointer_capture(event.pointer_id());
    }
}

/// Returns all positions since the last event, ending with this event's own. Older browsers report only that one.
fn coalesced(event: &PointerEvent) -> Vec<JsValue> {
    let all = match Reflect::has(event, &"getCoalescedEvents".into()) {
        Ok(true) if event.type_() == "pointermove" => event.get_coalesced_events().to_vec(),
        _ => Vec::new(),
    };
    if all.is_empty() { vec![event.into()] } else { all }
}

fn record(pen: &PenPressure, event: &JsValue) {
    // Read by name, because the bindings round the coordinates to pixels.
    let number = |name: &str| Reflect::get(event, &name.into()).ok().and_then(|number| number.as_f64());
    if let (Some(x), Some(y), Some(pressure)) = (number("offsetX"), number("offsetY"), number("pressure")) {
        pen.record(Vec2::new(x as f32, y as f32), Pressure::of_share(pressure as f32));
    }
}
