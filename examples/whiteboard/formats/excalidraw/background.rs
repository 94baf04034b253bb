//! The colour behind a file's drawing. A window can't be transparent, so the board shows a colour in its place.

use super::{kept, style, write::kept_settings};
use crate::{
    board::Rgb,
    formats::{Item, json::Object},
};

pub const FIELD: &str = "viewBackgroundColor";
/// Stands for a transparent background behind light ink.
const CHALKBOARD: Rgb = [0x21, 0x25, 0x2a];

/// Returns the board's background for a file with this `appState`, unless it is white.
pub fn read(settings: &Object, items: &[Item]) -> Option<Rgb> {
    let unfilled = items.iter().filter(|item| item.picture.is_none()).map(|item| item.drawn.look);
    let inks = unfilled.filter(|look| look.fill.is_none() && look.width > 1).map(|look| look.color);
    let count = |range: std::ops::RangeInclusive<u8>| {
        inks.clone().filter(|ink| ink.iter().all(|it| range.contains(it))).count()
    };
    match style::is_transparent(settings, FIELD) {
        true => (count(0xd0..=0xff) > count(0..=0x50)).then_some(CHALKBOARD),
        false => on_white(settings),
    }
}

/// Returns whether the board's background still stands for that of an `appState`.
pub fn is_unchanged(settings: &Object, background: Option<Rgb>) -> bool {
    on_white(settings) == background || style::is_transparent(settings, FIELD) && background == Some(CHALKBOARD)
}

/// Returns whether these elements came with a transparent background, and nobody has chosen another one.
pub fn is_transparent(items: &[Item], background: Option<Rgb>) -> bool {
    let kept = kept_settings(items);
    let kept = Object::parse(&kept).unwrap_or_default();
    style::is_transparent(&kept.object("appState"), FIELD) && is_unchanged(&kept.object("appState"), background)
}

/// Keeps the elements of a transparent file from making a board transparent that has a drawing already.
pub fn drop_transparency(items: &mut [Item]) {
    if let Some(first) = items.first_mut().filter(|first| is_transparent(std::slice::from_ref(first), None)) {
        let mut parts = kept::parts(first);
        parts.retain(|name| name != kept::SCENE);
        first.fields = parts.to_json().try_into().ok();
    }
}

fn on_white(settings: &Object) -> Option<Rgb> {
    let (color, opacity) = style::color(settings, FIELD)?;
    let mixed = color.map(|part| 255 - (u16::from(255 - part) * u16::from(opacity) / 100) as u8);
    Some(mixed).filter(|color| *color != [0xff; 3])
}
