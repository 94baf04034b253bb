//! Restores the fields that stored boards have in an earlier form.
//!
//! That form is a list with an object for the element, and one for its label. Each field is a list with the file's value
//! and with what the board would have written instead, if anything. Bent lines were strokes on the board.

use super::names::Wish;
use crate::formats::{Item, json::Object};
use serde_json::{Map, Value, json};

type Fields = Map<String, Value>;

/// The fields that follow from other elements.
const REFERENCES: [&str; 7] = ["id", "boundElements", "containerId", "frameId", "startBinding", "endBinding", OF_FILE];
const PLACE: [&str; 7] = ["x", "y", "width", "height", "angle", "points", "pressures"];
const DRAWN_BY_HAND: [&str; 3] = ["pressures", "simulatePressure", "strokeOptions"];
/// Numbers that differ by less than this are the same.
const TOLERANCE: f64 = 0.01;
/// The name under which a file's first element keeps the fields of the file itself.
const OF_FILE: &str = "$file";

/// Returns the fields of an element and of its label.
pub fn parts(item: &Item) -> Vec<Fields> {
    let fields = item.fields.as_ref().map(|fields| fields.as_str()).filter(|fields| fields.starts_with('['));
    fields.and_then(|fields| serde_json::from_str(fields).ok()).unwrap_or_default()
}

pub fn wish(parts: &[Fields]) -> Wish {
    let id = |part: usize| Some(parts.get(part)?.get("id")?[0].as_str()?.to_owned());
    Wish { id: id(0), label: id(1), groups: Vec::new() }
}

/// Returns the fields of the file itself, as JSON.
pub fn scene(parts: &[Fields]) -> Option<String> {
    Some(parts.first()?.get(OF_FILE)?[0].to_string())
}

pub fn restore(element: &mut Object, kept: &Fields) {
    let own: Fields = serde_json::from_str(&element.to_json()).unwrap_or_default();
    let is_unchanged = |name: &str, pair: &Value| match (pair.get(1), own.get(name)) {
        (Some(before), Some(now)) if name == "points" => alike(before, &landmarks(now)),
        (Some(before), Some(now)) => alike(before, now),
        (before, _) => before.is_none(),
    };
    let is_bent_line = element.says("type", "freedraw") && kept.contains_key("type");
    let has_same = |name: &str| kept.get(name).is_some_and(|pair| is_unchanged(name, pair));
    let can_be_line = ["points", "width", "height", "angle"].into_iter().all(has_same);
    for (name, pair) in kept.iter().filter(|(name, _)| !REFERENCES.contains(&name.as_str())) {
        let is_restored = match (is_bent_line, PLACE.contains(&name.as_str())) {
            (true, _) if !can_be_line => pair.get(1).is_none() && name != "points",
            (true, true) => true,
            (false, true) => !own.contains_key(name),
            // These repeat the points of an arrow, which may have moved.
            (_, false) => is_unchanged(name, pair) && name != "fixedSegments",
        };
        let moved = || Some(json!(pair[0].as_f64()? + own.get(name)?.as_f64()? - pair[1].as_f64()?));
        let value = if matches!(name.as_str(), "x" | "y") { moved() } else { pair.get(0).cloned() };
        if let Some(value) = value.filter(|_| is_restored) {
            element.set_json(name.clone(), value.to_string());
        }
    }
    if is_bent_line && can_be_line {
        element.retain(|name| !DRAWN_BY_HAND.contains(&name));
    }
}

/// Returns a few of a stroke's points. They show whether it has been mirrored, which its size doesn't.
fn landmarks(points: &Value) -> Value {
    json!([points[0], points[points.as_array().map_or(0, Vec::len) / 3]])
}

fn alike(one: &Value, other: &Value) -> bool {
    match (one, other) {
        (Value::Array(one), Value::Array(other)) => {
            one.len() == other.len() && one.iter().zip(other).all(|(one, other)| alike(one, other))
        }
        _ => {
            one == other || one.as_f64().zip(other.as_f64()).is_some_and(|(one, other)| (one - other).abs() < TOLERANCE)
        }
    }
}
