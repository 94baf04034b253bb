//! Recognises and measures SVG pictures. They stay SVG on the board.
//!
//! These checks only scan the text, because they keep files from the XML parser that are too much for it.

use super::{PictureError, damaged};
use bevy::math::{UVec2, Vec2};

/// The maximum size of a file, in bytes. It also applies once the file's entities are replaced.
const BYTES_MAX: usize = 8 * 1024 * 1024;
/// The maximum number of tags, and how deeply they may be nested.
const TAGS_MAX: usize = 100_000;
const DEPTH_MAX: usize = 100;
/// The range of the longer side in pixels, once the picture is drawn. Icons are often shown much larger than they say.
const SIDE_MIN: f32 = 512.0;
const SIDE_MAX: f32 = 2_048.0;
/// The size of a picture that states none, as in browsers.
const DEFAULT_SIZE: Vec2 = Vec2::new(300.0, 150.0);
/// How much may come before the first element, in bytes.
const PROLOG_BYTES_MAX: usize = 64 * 1024;

pub fn is_svg(file: &[u8]) -> bool {
    root(file).is_some()
}

/// Returns the file from its first element on, if that is `<svg>`.
fn root(file: &[u8]) -> Option<&[u8]> {
    let mut rest = file.strip_prefix("\u{feff}".as_bytes()).unwrap_or(file).trim_ascii_start();
    while file.len() - rest.len() < PROLOG_BYTES_MAX {
        let end: &[u8] = match rest {
            [b'<', b's', b'v', b'g', next, ..] if !next.is_ascii_alphanumeric() => return Some(rest),
            [b'<', b'!', b'-', b'-', ..] => b"-->",
            [b'<', b'!' | b'?', ..] | [b']', ..] => b">",
            _ => return None,
        };
        let length = rest.windows(end.len()).take(PROLOG_BYTES_MAX).position(|part| part == end)?;
        rest = rest[length + end.len()..].trim_ascii_start();
    }
    None
}

/// Checks the limits. Returns the picture's size in board pixels.
pub fn check(file: &[u8]) -> Result<Vec2, PictureError> {
    let root = root(file).and_then(|root| std::str::from_utf8(root).ok()).ok_or_else(|| damaged("it isn't UTF-8"))?;
    let prolog = String::from_utf8_lossy(&file[..file.len() - root.len()]);
    let entities = prolog.find("<!ENTITY").map_or("", |start| &prolog[start..]);
    let replaced = file.len().saturating_add(entities.len().saturating_mul(root.matches('&').count()));
    if replaced > BYTES_MAX || entities.contains('&') || root.matches('<').count() > TAGS_MAX || is_too_deep(root) {
        return Err(PictureError::TooComplex);
    }
    Ok(size(root.split('>').next().unwrap_or_default()))
}

fn is_too_deep(root: &str) -> bool {
    let mut depth = 0_usize;
    root.split('<').skip(1).any(|tag| {
        match tag.bytes().next() {
            Some(b'/') => depth = depth.saturating_sub(1),
            Some(b'!' | b'?') => {}
            _ => depth += usize::from(!tag.split('>').next().is_some_and(|tag| tag.ends_with('/'))),
        }
        depth > DEPTH_MAX
    })
}

/// Returns how many pixels a picture of this size is drawn with.
pub fn pixels(size: Vec2) -> UVec2 {
    let side = (2.0 * size.max_element()).clamp(SIDE_MIN, SIDE_MAX);
    (size / size.max_element() * side).round().as_uvec2().max(UVec2::ONE)
}

fn size(tag: &str) -> Vec2 {
    let is_length = |length: &f32| length.is_normal() && *length > 0.0;
    let view = attribute(tag, "viewBox").and_then(|view| {
        let mut sides = view.split([' ', ',', '\t', '\n', '\r']).filter_map(|number| number.parse().ok()).skip(2);
        Some(Vec2::new(sides.next().filter(is_length)?, sides.next().filter(is_length)?))
    });
    let size = match (["width", "height"].map(|name| length(attribute(tag, name)?).filter(is_length)), view) {
        ([Some(width), Some(height)], _) => Vec2::new(width, height),
        ([Some(width), None], Some(view)) => view * (width / view.x),
        ([None, Some(height)], Some(view)) => view * (height / view.y),
        _ => view.unwrap_or(DEFAULT_SIZE),
    };
    if size.to_array().iter().all(is_length) { size } else { DEFAULT_SIZE }
}

fn attribute<'a>(tag: &'a str, name: &str) -> Option<&'a str> {
    let mut starts = tag.match_indices(name).filter(|(at, _)| tag[..*at].ends_with(char::is_whitespace));
    let value = starts.find_map(|(at, _)| tag[at + name.len()..].trim_start().strip_prefix('='))?;
    value.split(['"', '\'']).nth(1)
}

/// Converts a length to pixels. Percentages are `None`.
fn length(text: &str) -> Option<f32> {
    let units = [("px", 1.0), ("pt", 4.0 / 3.0), ("mm", 96.0 / 25.4), ("cm", 96.0 / 2.54), ("in", 96.0), ("em", 16.0)];
    let converted = |(unit, px): (&str, f32)| Some(text.trim().strip_suffix(unit)?.parse::<f32>().ok()? * px);
    units.into_iter().chain([("", 1.0)]).find_map(converted)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn the_size_comes_from_the_first_element() {
        let prolog = "\u{feff}<?xml version='1.0'?>\n<!-- <svg> --><!DOCTYPE svg [<!ENTITY a 'b'>]>";
        for (attributes, size) in [
            ("stroke-width='9' width='1in' height = \"20px\"", [96.0, 20.0]),
            ("width='100%' viewBox='0,0, 40 30'", [40.0, 30.0]),
            ("height='60' viewBox='-5 -5 40 30'", [80.0, 60.0]),
            ("width='1e38' viewBox='0 0 1e-30 1'", [300.0, 150.0]),
        ] {
            assert_eq!(check(format!("{prolog}<svg {attributes}/>").as_bytes()).unwrap().to_array(), size);
        }
        assert!(!is_svg(b"<!DOCTYPE html><html><svg/>"));
        assert_eq!(pixels(Vec2::new(1e9, 1.0)), UVec2::new(2_048, 1));
    }
}
