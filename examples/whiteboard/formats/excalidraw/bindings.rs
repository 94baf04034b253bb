//! The references between the elements of a saved file. The board stores none, so they follow from where things lie.

use super::write::{COPY, is_own_id};
use crate::{
    board::{Area, Drawn, Kind, ShapeKind},
    formats::Item,
};
use bevy::math::Vec2;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// How far beyond an element's corners an arrow or a label may lie and keep the binding from its file.
const REACH_PX: f64 = 32.0;
/// How far from a shape an arrow may end to get a new binding.
const TOUCH_PX: f32 = 8.0;
/// The maximum number of times that an arrow's end is compared with a shape, so that saving doesn't take long.
const COMPARISONS_MAX: usize = 10_000_000;

/// Binds the arrows that were drawn or copied on the board to the topmost shapes that they touch. `first` is where each
/// item's elements begin.
pub fn bind_arrows(elements: &mut [Value], items: &[Item], first: &[usize]) {
    let places = || items.iter().map(|item| &item.drawn).zip(first.iter().copied());
    let mut ends = Vec::new();
    for (drawn, arrow) in places() {
        let id = &elements[arrow]["id"];
        let is_new = is_own_id(id) || id.as_str().is_some_and(|id| id.starts_with(COPY));
        if drawn.kind == Kind::Shape(ShapeKind::Arrow) && is_new {
            let [from, to] = drawn.area.ends();
            let [from, to] = if is_reversed(drawn, &elements[arrow]) { [to, from] } else { [from, to] };
            ends.extend([(from, to, arrow, "startBinding"), (to, from, arrow, "endBinding")]);
        }
    }
    ends.sort_by(|one, other| one.0.x.total_cmp(&other.0.x));
    let shapes = places().rev().filter(|(drawn, _)| drawn.is_solid() || drawn.can_have_text() && !drawn.is_frame());
    let candidates = shapes.flat_map(|(drawn, shape)| {
        let bounds = drawn.area.bounds().inflate(TOUCH_PX);
        let right = &ends[ends.partition_point(|end| end.0.x < bounds.min.x)..];
        right.iter().take_while(move |end| end.0.x <= bounds.max.x).map(move |end| (drawn.area, shape, *end))
    });
    let touches = |area: Area, end| area.px().inflate(TOUCH_PX).contains(area.turn_back(end));
    for (area, shape, (end, other_end, arrow, binding)) in candidates.take(COMPARISONS_MAX) {
        // Excalidraw would pull an arrow that lies inside a shape to the shape's outline.
        if touches(area, end) && !touches(area, other_end) && elements[arrow][binding].is_null() {
            elements[arrow][binding] = json!({ "elementId": elements[shape]["id"], "focus": 0, "gap": 1 });
            if elements[arrow]["elbowed"] == true {
                let share = (area.turn_back(end) - area.px().min) / area.px().size().max(Vec2::ONE);
                elements[arrow][binding]["fixedPoint"] = json!(share.to_array());
            }
        }
    }
}

/// Returns whether a plain arrow runs the other way in its file, where its only head is at the start.
pub fn is_reversed(drawn: &Drawn, arrow: &Value) -> bool {
    let is_plain = drawn.kind == Kind::Shape(ShapeKind::Arrow) && drawn.route.is_none();
    is_plain && !arrow["startArrowhead"].is_null() && arrow["endArrowhead"].is_null()
}

/// Binds texts to the arrows that they labelled in their file, unless somebody has moved them apart.
pub fn bind_labels(elements: &mut [Value], items: &[Item], first: &[usize]) {
    let places = || items.iter().map(|item| &item.drawn).zip(first.iter().copied());
    let can_have_label = |element: &Value| element["type"] == "arrow" || element["points"].is_null();
    let free = places().filter(|(drawn, at)| drawn.text.is_none() && can_have_label(&elements[*at]));
    let mut free: BTreeMap<_, _> = free.map(|(drawn, at)| (elements[at]["id"].to_string(), (drawn, at))).collect();
    for (text, label) in places().filter(|(drawn, _)| drawn.kind == Kind::Shape(ShapeKind::Text)) {
        let id = elements[label]["containerId"].to_string();
        match free.get(&id) {
            Some(&(drawn, container)) if drawn.bounds().inflate(REACH_PX as f32).contains(text.area.px().center()) => {
                let bound = json!({ "type": "text", "id": elements[label]["id"] });
                add_bound(&mut elements[container], bound);
                free.remove(&id);
            }
            _ => elements[label]["containerId"] = Value::Null,
        }
    }
}

/// Returns whether a list of bound elements contains a text.
pub fn has_label(bound: &Value) -> bool {
    bound.as_array().is_some_and(|bound| bound.iter().any(|bound| bound["type"] == "text"))
}

/// Makes each shape list exactly the arrows that are bound to it.
pub fn list_arrows(elements: &mut [Value]) {
    let mut attached = BTreeMap::<String, BTreeSet<String>>::new();
    for arrow in elements.iter() {
        for shape in ["startBinding", "endBinding"].iter().filter_map(|end| arrow[end]["elementId"].as_str()) {
            attached.entry(shape.to_owned()).or_default().extend(arrow["id"].as_str().map(str::to_owned));
        }
    }
    for shape in elements {
        let mut arrows = shape["id"].as_str().and_then(|id| attached.remove(id)).unwrap_or_default();
        if let Some(bound) = shape["boundElements"].as_array_mut() {
            bound.retain(|bound| bound["type"] == "text" || bound["id"].as_str().is_some_and(|id| arrows.remove(id)));
        }
        arrows.into_iter().for_each(|id| add_bound(shape, json!({ "type": "arrow", "id": id })));
    }
}

fn add_bound(element: &mut Value, bound: Value) {
    match &mut element["boundElements"] {
        Value::Array(list) => list.push(bound),
        none => *none = json!([bound]),
    }
}

/// Drops references to elements that aren't in the file, and detaches arrows that somebody has moved away.
pub fn drop_dangling(elements: &mut [Value]) {
    let place = |element: &Value| Some((element["id"].as_str()?.to_owned(), Circle::around(element)?));
    let places: BTreeMap<String, Circle> = elements.iter().filter_map(place).collect();
    for element in elements.iter_mut() {
        let points = element["points"].as_array().map(Vec::as_slice).unwrap_or_default();
        let ends = [points.first(), points.last()].map(|point| point.and_then(|point| end(element, point)));
        for (binding, end) in ["startBinding", "endBinding"].into_iter().zip(ends) {
            let Some(shape) = element[binding]["elementId"].as_str() else { continue };
            if !end.zip(places.get(shape)).is_some_and(|(end, place)| place.reaches(end)) {
                element[binding] = Value::Null;
            }
        }
        if element["frameId"].as_str().is_some_and(|frame| !places.contains_key(frame)) {
            element["frameId"] = Value::Null;
        }
    }
}

/// The smallest circle around an element, which is the same however the element is turned.
struct Circle {
    center: [f64; 2],
    radius: f64,
}

impl Circle {
    fn around(element: &Value) -> Option<Self> {
        let number = |name: &str| element[name].as_f64();
        let half = [number("width")? / 2.0, number("height")? / 2.0];
        let center = [number("x")? + half[0], number("y")? + half[1]];
        Some(Self { center, radius: half[0].hypot(half[1]) })
    }

    fn reaches(&self, [x, y]: [f64; 2]) -> bool {
        (x - self.center[0]).hypot(y - self.center[1]) <= self.radius + REACH_PX
    }
}

/// Returns where a point of a line lies.
fn end(line: &Value, point: &Value) -> Option<[f64; 2]> {
    Some([line["x"].as_f64()? + point[0].as_f64()?, line["y"].as_f64()? + point[1].as_f64()?])
}
