//! Tests of the elements that have no exact counterpart on the board.
#![allow(clippy::unwrap_used)]

use super::{Difference, read, write};
use crate::{
    board::{Kind, ShapeKind},
    formats::{Item, Scene},
};
use bevy::math::Vec2;
use serde_json::{Value, json};

fn open(elements: &[Value]) -> Scene {
    read(json!({ "type": "excalidraw", "elements": elements }).to_string().as_bytes()).unwrap()
}

fn save(items: &[Item]) -> Value {
    serde_json::from_str::<Value>(&write(items)).unwrap()["elements"].take()
}

fn with(mut element: Value, name: &str, value: impl Into<Value>) -> Value {
    element[name] = value.into();
    element
}

fn shape() -> Value {
    json!({ "type": "rectangle", "id": "box", "width": 100, "height": 100, "backgroundColor": "#ffcc00" })
}

/// An arrow from the right edge of the shape.
fn arrow(start: Option<&str>, end: Option<&str>) -> Value {
    json!({
        "type": "arrow", "id": "arrow", "x": 100.0, "y": 50.0, "width": 200, "height": 0, "angle": 0,
        "points": [[0.0, 0.0], [200.0, 0.0]], "startArrowhead": start, "endArrowhead": end,
    })
}

fn label(container: &str) -> Value {
    json!({ "type": "text", "id": "label", "x": 180, "y": 40, "height": 25, "text": "yes", "containerId": container })
}

const HEAD: Option<&str> = Some("arrow");

#[test]
fn arrows_have_their_heads_where_the_file_says() {
    for (start, end) in [(None, None), (HEAD, None), (None, HEAD), (HEAD, HEAD)] {
        let original = arrow(start, end);
        let Scene { items, .. } = open(std::slice::from_ref(&original));
        let has_head = |x: f32| items[0].drawn.points().any(|at| (at.x - x).abs() < 40.0 && at.y > 55.0);
        assert_eq!((has_head(100.0), has_head(300.0)), (start.is_some(), end.is_some()));
        for name in ["type", "x", "y", "points", "startArrowhead", "endArrowhead"] {
            assert_eq!(save(&items)[0][name], original[name], "{name} of {original}");
        }
    }
}

#[test]
fn a_transparent_outline_is_hardly_visible_and_its_label_stays_legible() {
    let bare = with(shape(), "strokeColor", "transparent");
    let look = open(std::slice::from_ref(&bare)).items[0].drawn.look;
    assert_eq!((Some(look.color), look.width), (look.fill, 1));
    let Scene { items, .. } = open(&[bare, with(label("box"), "strokeColor", "#0000ff")]);
    assert_eq!(items[0].drawn.look.color, [0, 0, 255]);
    assert_eq!(save(&items)[0]["strokeColor"], "transparent");
}

#[test]
fn differences_are_reported() {
    let polygon = || json!({ "type": "line", "points": [[0, 0], [50, 0], [0, 50], [0, 0]] });
    assert_eq!(open(&[shape(), label("box"), arrow(HEAD, HEAD), polygon()]).warning(), None);
    for (element, difference) in [
        (with(shape(), "fillStyle", "hachure"), Difference::Hatching),
        (with(shape(), "strokeColor", "teal"), Difference::Color),
        (with(shape(), "type", "hologram"), Difference::UnknownKind),
        (with(polygon(), "backgroundColor", "#f00"), Difference::FilledLine),
        (with(polygon(), "strokeStyle", "dashed"), Difference::Dashes),
        (arrow(None, Some("diamond")), Difference::Arrowhead),
        (with(label("box"), "strokeColor", "#f00"), Difference::LabelColor),
        (with(label("box"), "textAlign", "left"), Difference::TextAlignment),
        (with(with(label("nothing"), "text", "a\nb"), "textAlign", "center"), Difference::TextAlignment),
        (with(label("box"), "fontFamily", 6), Difference::LabelFont),
        (with(label("box"), "text", "long ".repeat(500)), Difference::LongText),
        (with(label("nothing"), "text", "தமிழ்"), Difference::Letters),
    ] {
        assert_eq!(open(&[shape(), element]).differences, [difference].into());
    }
}

#[test]
fn a_label_belongs_to_its_arrow_until_somebody_moves_it_away() {
    let bound = json!([{ "type": "text", "id": "label" }]);
    let Scene { mut items, .. } = open(&[with(arrow(None, HEAD), "boundElements", bound.clone()), label("arrow")]);
    let saved = save(&items);
    assert_eq!((&saved[0]["boundElements"], &saved[1]["containerId"]), (&bound, &json!("arrow")));
    assert!(save(&items[1..])[0]["containerId"].is_null());
    items[1].drawn.area = items[1].drawn.area.moved_to(Vec2::splat(500.0)).unwrap();
    let saved = save(&items);
    assert!(saved[0]["boundElements"].is_null() && saved[1]["containerId"].is_null());
}

#[test]
fn an_arrow_that_was_drawn_here_is_bound_to_the_shape_that_it_touches() {
    let Scene { mut items, .. } = open(&[shape(), arrow(None, HEAD)]);
    assert!(save(&items)[1]["startBinding"].is_null(), "the file didn't bind it");
    items[1].fields = None;
    let saved = save(&items);
    assert_eq!((&saved[1]["startBinding"]["elementId"], &saved[1]["endBinding"]), (&json!("box"), &Value::Null));
    assert_eq!(saved[0]["boundElements"], json!([{ "type": "arrow", "id": saved[1]["id"] }]));
    assert_eq!(save(&open(saved.as_array().unwrap()).items), saved);
}

#[test]
fn unknown_elements_and_the_files_own_fields_are_kept() {
    let unknown = with(with(shape(), "type", "hologram"), "points", json!([[1, 2]]));
    let settings = json!({ "viewBackgroundColor": "#000000" });
    let file = json!({ "type": "excalidraw", "elements": [unknown], "appState": settings, "future": 7 });
    let scene = read(file.to_string().as_bytes()).unwrap();
    assert_eq!(scene.items[0].drawn.kind, Kind::Shape(ShapeKind::Rectangle));
    assert_eq!(scene.warning().unwrap(), "The board can't show unknown kinds of elements or the background colour.");
    let saved: Value = serde_json::from_str(&write(&scene.items)).unwrap();
    for path in ["/appState", "/future", "/elements/0/type", "/elements/0/points", "/elements/0/$file"] {
        assert_eq!(saved.pointer(path), file.pointer(path), "{path}");
    }
}

#[test]
fn a_file_cannot_repeat_a_picture_without_limit() {
    let pictures = vec![with(with(shape(), "type", "image"), "fileId", "a"); 101];
    let files = json!({ "a": { "dataURL": "data:image/png;base64,iVBORw0KGgo=" } });
    let file = json!({ "type": "excalidraw", "elements": pictures, "files": files });
    assert_eq!(read(file.to_string().as_bytes()).unwrap().warning().unwrap(), "1 element had to be left out.");
}
