//! Colours as files write them.

use crate::board::Rgb;
use color::{Rgba8, Srgb};

/// Reads any CSS colour. Also returns its opacity, from 0 to 255.
pub fn css_color(text: &str) -> Option<(Rgb, u8)> {
    let Rgba8 { r, g, b, a } = color::parse_color(text).ok()?.to_alpha_color::<Srgb>().to_rgba8();
    Some(([r, g, b], a))
}

pub fn hex([red, green, blue]: Rgb) -> String {
    format!("#{red:02x}{green:02x}{blue:02x}")
}

/// Reads a colour that somebody has typed, also without its `#`.
pub fn typed_color(text: &str) -> Option<(Rgb, u8)> {
    css_color(text).or_else(|| css_color(&format!("#{text}")))
}
