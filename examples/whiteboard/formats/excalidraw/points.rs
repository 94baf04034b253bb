//! Lists of points and pressures. They are most of a file with pen strokes, so the board keeps them as bytes.

use crate::formats::json;
use base64::{Engine, engine::general_purpose::STANDARD_NO_PAD};
use std::fmt::Write;

/// Reads a list of points. The oldest strokes have a pressure as a third number.
pub fn parse(points: &str) -> impl Iterator<Item = [f64; 2]> {
    points.split(']').filter_map(|point| {
        let mut numbers = json::numbers(point);
        Some([numbers.next()?, numbers.next()?])
    })
}

/// Packs a list of numbers, or of points if `width` is 2. Returns `None` if that would change it or wouldn't save space.
pub fn pack(list: &str, width: usize) -> Option<String> {
    let numbers: Vec<_> = json::numbers(list).collect();
    let lists = if width == 1 { 1 } else { 1 + numbers.len() / width };
    if !numbers.iter().all(|number| number.is_finite()) || list.bytes().filter(|byte| *byte == b'[').count() != lists {
        return None;
    }
    // Browsers report the pointer's position with single precision.
    let (size, bytes): (_, Vec<_>) = match numbers.iter().all(|number| f64::from(*number as f32) == *number) {
        true => ('4', numbers.iter().flat_map(|number| (*number as f32).to_le_bytes()).collect()),
        false => ('8', numbers.iter().flat_map(|number| number.to_le_bytes()).collect()),
    };
    let is_whole = numbers.len().is_multiple_of(width);
    let letters = list.bytes().filter(|byte| *byte > b' ').count();
    Some(format!("\"{size}{}\"", STANDARD_NO_PAD.encode(bytes))).filter(|packed| is_whole && packed.len() < letters)
}

/// Returns the list that [`pack`] was given.
pub fn unpack(packed: &str, width: usize) -> Option<String> {
    let (size, bytes) = packed.trim_matches('"').split_at_checked(1)?;
    let bytes = STANDARD_NO_PAD.decode(bytes).ok()?;
    let numbers: Vec<_> = match size {
        "4" => bytes.as_chunks().0.iter().map(|bytes| f32::from_le_bytes(*bytes).into()).collect(),
        _ => bytes.as_chunks().0.iter().map(|bytes| f64::from_le_bytes(*bytes)).collect(),
    };
    let list = if width == 1 { json::to_json(&numbers) } else { json::to_json(numbers.as_chunks::<2>().0) };
    Some(list.replace(".0,", ",").replace(".0]", "]"))
}

/// Writes points that the board has computed.
pub fn write(points: impl Iterator<Item = bevy::math::Vec2>) -> String {
    let mut list = String::from("[");
    for (index, point) in points.enumerate() {
        let _ = write!(list, "{}[{},{}]", if index > 0 { "," } else { "" }, f64::from(point.x), f64::from(point.y));
    }
    list + "]"
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn packed_numbers_keep_every_digit() {
        for (list, width) in [
            ("[[0,-56.11722936097249],[255.41644917563463,1.2345678901234568e-7]]", 2),
            ("[[1.33331298828125,0.66668701171875]]", 2),
            ("[0.30000000000000004,0.10000000000000002]", 1),
        ] {
            assert_eq!(unpack(&pack(list, width).unwrap(), width).unwrap(), list);
        }
        assert_eq!(pack("[[1.33331298828125,0.66668701171875,0.66668701171875]]", 2), None);
    }
}
