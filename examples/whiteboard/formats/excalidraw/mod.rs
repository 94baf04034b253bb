//! Reads and writes Excalidraw's format.
//!
//! `read` turns elements into the board's, and `own` turns them back. `kept` records where the result differs from the
//! file, so that `write` can restore everything that nobody has edited.

mod background;
mod differences;
mod earlier;
mod element;
#[cfg(test)]
mod exchange_tests;
mod extras;
mod kept;
#[cfg(test)]
mod kept_tests;
mod library;
mod lines;
mod link;
mod names;
mod own;
mod points;
mod read;
mod style;
mod write;

pub use background::{drop_transparency, is_transparent};
pub use differences::{Difference, Loss};
pub use extras::{check_space_for_extras, fields_of, shown_part, without_crop};
pub use kept::visible_part;
pub use link::{Link, had_id};
pub use read::read;
pub use write::{lacks_pages, write, write_clipboard};

use std::f32::consts::FRAC_PI_2;

/// What Excalidraw calls its files.
pub const KIND: &str = "excalidraw";
/// The media type of its files, which also marks scenes inside images.
pub const MEDIA_TYPE: &str = "application/vnd.excalidraw+json";
/// Excalidraw draws a line this many times as wide as its width says, if all pressures are one half.
const WIDENING: f32 = 6.01;
/// The same for lines whose width doesn't vary.
const EVEN_WIDENING: f32 = 2.8;
/// How many times as wide as its width Excalidraw's pen is at most. Pressure and speed make it narrower.
const PEN_SIZE: f32 = 4.25;

/// Returns how wide Excalidraw draws a line at a pressure, as a multiple of the width at a pressure of one half.
fn widening(pressure: f32) -> f32 {
    2.0 * PEN_SIZE * ((0.2 + 0.6 * pressure) * FRAC_PI_2).sin() / WIDENING
}

/// Returns the pressure at which Excalidraw draws a line this wide.
fn pressure_of(widening: f32) -> f32 {
    let angle = (widening * WIDENING / 2.0 / PEN_SIZE).clamp(0.0, 1.0).asin() / FRAC_PI_2;
    ((angle - 0.2) / 0.6).clamp(0.0, 1.0)
}
