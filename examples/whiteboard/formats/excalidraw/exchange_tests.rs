//! Tests of how Excalidraw's elements and the board's become each other.
#![allow(clippy::unwrap_used)]

use super::{Difference, Loss, read, write};
use crate::{
    board::{
        Align, Area, Bends, Content, Drawn, FillStyle, Head, Kind, LineStyle, Look, Pressure, ShapeKind, Stroke,
        Typeface,
    },
    drawing::letters::Font,
    formats::{Item, Scene},
};
use bevy::math::Vec2;
use serde_json::{Value, json};

pub fn open(elements: &[Value]) -> Scene {
    read(&json!({ "type": "excalidraw", "elements": elements }).to_string()).unwrap()
}

pub fn save(items: &[Item]) -> Vec<Value> {
    serde_json::from_value(serde_json::from_str::<Value>(&write(items, None)).unwrap()["elements"].take()).unwrap()
}

pub fn with(mut element: Value, fields: Value) -> Value {
    element.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    element
}

pub fn shape() -> Value {
    json!({ "type": "rectangle", "id": "box", "x": 0, "y": 0, "width": 100, "height": 100, "backgroundColor": "#fc0" })
}

/// An arrow from the right edge of the shape.
pub fn arrow() -> Value {
    let binding = json!({ "elementId": "box", "focus": 0.123, "gap": 4.5 });
    json!({ "type": "arrow", "id": "arrow", "x": 104.5, "y": 50, "points": [[0, 0], [200, 0]], "startBinding": binding })
}

pub fn label(container: &str) -> Value {
    json!({ "type": "text", "id": "label", "x": 31.7, "y": 5, "height": 25, "text": "yes", "containerId": container })
}

fn drawn_here() -> Vec<Drawn> {
    let look = Look { fill: Some([0xa5, 0xd8, 0xff]), ..Look::plain([0xe0, 0x31, 0x31], 16) };
    let area = Area::between(Vec2::new(-10.0, 20.0), Vec2::new(190.5, 120.0)).unwrap();
    let backwards = Area::between(Vec2::new(50.0, 60.0), Vec2::new(-30.0, 10.0)).unwrap();
    let shape = |kind, area, look, text| Drawn::shape(kind, area, look, Content::tidied(text)).unwrap();
    let look = Look { typeface: Some(Typeface::Matching), ..look };
    let text = |look: Look, text| {
        let look = Look { typeface: Some(look.shown_typeface()), ..look };
        let area = Area::between(Vec2::ZERO, Font::of(&look).measure(text) * 40.0).unwrap();
        shape(ShapeKind::Text, area, look, text)
    };
    let styled = Look { line: LineStyle::Dotted, is_sketchy: true, opacity: 50, fill_style: FillStyle::Zigzag, ..look };
    let labelled =
        Look { label_color: Some([9; 3]), typeface: Some(Typeface::Cascadia), vertical_align: Align::End, ..look };
    let heads =
        Look { start_head: Some(Head::Many), end_head: Some(Head::None), typeface: Some(Typeface::Nunito), ..look };
    let pen = (0..20).map(|at| ((f32::from(at) * 5.0, f32::from(at).powi(2)), Pressure(40 + at * 7)));
    vec![
        shape(ShapeKind::Rectangle, area.turned_to(1.0), Look { fill_opacity: 40, ..look }, ""),
        shape(ShapeKind::Ellipse, area, labelled, "A text that is long enough for a second line"),
        shape(ShapeKind::Diamond, area, styled, ""),
        shape(ShapeKind::Arrow, backwards, heads, "no"),
        shape(ShapeKind::Line, backwards, look, ""),
        text(Look { text_align: Some(Align::End), ..look }, "Größe\n\"2\""),
        text(styled, "By hand"),
        Drawn::stroke(Stroke::new([1, 2, 3], 3.5, [(0.0, 0.0), (9.0, 8.0), (30.0, 8.0)]).unwrap()),
        Drawn::stroke(Stroke::pressed([1, 2, 3], 17.0, pen).unwrap()).with_opacity(25),
    ]
}

#[test]
fn what_was_drawn_on_the_board_can_be_saved_and_opened_again() {
    let items: Vec<_> = drawn_here().into_iter().map(Item::from).collect();
    let saved = save(&items);
    let scene = open(&saved);
    assert_eq!((scene.items.len(), scene.warning()), (items.len(), None));
    scene.items.iter().zip(&items).for_each(|(opened, item)| assert_eq!(opened.drawn, item.drawn));
    assert_eq!(save(&scene.items), saved);
    let stored =
        Drawn { look: Look { typeface: Some(Typeface::Hand), ..items[6].drawn.look }, ..items[6].drawn.clone() };
    let by_hand = save(&[stored.into()])[0]["width"].as_f64().unwrap();
    assert!(by_hand > f64::from(items[6].drawn.area.px().width()) * 1.4, "Excalidraw's letters need more space");
}

#[test]
fn an_arrow_holds_the_shape_that_it_names_and_has_its_label_wherever_they_are_in_the_file() {
    let other = with(shape(), json!({ "id": "on top" }));
    let Scene { items, .. } = open(&[label("arrow"), arrow(), shape(), other]);
    let [arrow, shape, _] = &items[..] else { panic!("{items:?}") };
    assert_eq!(arrow.drawn.holds.map(|hold| Some(hold?.shape)), [Some(shape.id), None]);
    assert_eq!(arrow.drawn.text, Content::tidied("yes"));
}

#[test]
fn a_new_binding_aims_where_excalidraw_would() {
    let Scene { mut items, .. } = open(&[shape(), with(arrow(), json!({ "y": 25 }))]);
    items[1].fields = None;
    let saved = save(&items);
    assert_eq!(saved[1]["startBinding"], json!({ "elementId": "box", "focus": -0.5, "gap": 4.5 }));
    assert_eq!(saved[0]["boundElements"], json!([{ "type": "arrow", "id": saved[1]["id"] }]));
}

#[test]
fn the_pen_of_constant_width_is_as_wide_as_in_excalidraw() {
    let pen = json!({ "type": "freedraw", "strokeWidth": 5, "strokeOptions": { "variability": "constant" } });
    assert_eq!(open(&[with(pen, json!({ "points": [[0, 0], [9, 9]] }))]).items[0].drawn.line.width(), 14.0);
}

#[test]
fn closed_lines_and_filled_strokes_are_polygons_however_many_points_they_have() {
    let circle: Vec<_> = (0..=900).map(|at| (Vec2::from_angle(at as f32 / 143.24) * 99.0).to_array()).collect();
    for kind in ["line", "freedraw"] {
        let line = json!({ "type": kind, "points": circle, "backgroundColor": "rgb(255 0 0 / 50%)" });
        let Drawn { kind, area, look, .. } = open(&[line]).items[0].drawn;
        assert_eq!((kind, look.fill, look.fill_opacity), (Kind::Shape(ShapeKind::Polygon), Some([255, 0, 0]), 51));
        assert!(area.px().size().abs_diff_eq(Vec2::splat(198.0), 0.3));
    }
}

#[test]
fn old_files_have_round_corners_and_curves() {
    let bent = with(arrow(), json!({ "points": [[0, 0], [9, 9], [30, 0]] }));
    for (sharpness, is_sharp, bends) in [("round", false, Bends::Curved), ("sharp", true, Bends::Sharp)] {
        let Scene { items, .. } =
            open(&[shape(), bent.clone()].map(|it| with(it, json!({ "strokeSharpness": sharpness }))));
        assert_eq!((items[0].drawn.look.has_sharp_corners, items[1].drawn.bends()), (is_sharp, bends));
    }
}

#[test]
fn differences_are_reported_and_saved_again() {
    assert_eq!(open(&[shape(), label("box"), arrow()]).warning(), None);
    for (element, fields, difference) in [
        (shape(), json!({ "strokeColor": "var(--ink)" }), Difference::Color),
        (shape(), json!({ "type": "hologram", "points": [[1, 2]] }), Difference::UnknownKind),
        (shape(), json!({ "type": "iframe" }), Difference::EmbeddedPage),
        (shape(), json!({ "type": "image", "fileId": "gone" }), Difference::AbsentPicture),
        (shape(), json!({ "groupIds": ["a", "b", "c", "d", "e", "f", "g", "h", "i"] }), Difference::DeepGroups),
        (arrow(), json!({ "endArrowhead": "harpoon" }), Difference::Arrowhead),
        (label("nothing"), json!({ "text": "long ".repeat(4_000) }), Difference::LongText),
        (label("nothing"), json!({ "text": "தமிழ்" }), Difference::Letters),
    ] {
        let elements = [with(element, fields)];
        let scene = open(&elements);
        assert_eq!((scene.differences, save(&scene.items)), ([difference].into(), elements.into()));
    }
}

#[test]
fn malformed_and_deleted_elements_are_skipped_and_only_the_former_counted() {
    let deleted = with(shape(), json!({ "isDeleted": true }));
    let scene =
        open(&[json!({ "type": "hologram" }), deleted, shape(), with(shape(), json!({ "x": 1e300 })), json!(7)]);
    assert_eq!((scene.items.len(), scene.losses), (1, [(Loss::Element, 3)].into()));
}

#[test]
fn the_items_of_libraries_are_laid_out_side_by_side() {
    let item = json!([shape(), arrow()]);
    let first = json!({ "type": "excalidrawlib", "library": [item, item] });
    let second = json!({ "type": "excalidrawlib", "libraryItems": [{ "elements": item }, { "elements": item }] });
    for library in [first, second] {
        let Scene { items, .. } = read(&library.to_string()).unwrap();
        assert!(items[0].drawn.bounds().intersect(items[2].drawn.bounds()).is_empty());
        let saved = save(&items);
        assert!(saved[0]["id"] != saved[2]["id"] && saved[3]["startBinding"]["elementId"] == saved[2]["id"]);
    }
}

#[test]
fn the_texts_of_a_stored_board_keep_their_fonts_and_sizes_through_a_file() {
    for typeface in [Typeface::Sans, Typeface::Hand, Typeface::Mono] {
        let look = Look { typeface: Some(typeface), is_sketchy: typeface == Typeface::Hand, ..Look::plain([9; 3], 16) };
        let area = Area::between(Vec2::ZERO, Font::of(&look).measure("Größe\n2") * 28.0).unwrap();
        for kind in [ShapeKind::Text, ShapeKind::Ellipse] {
            let drawn = Drawn::shape(kind, area, look, Content::tidied("Größe\n2")).unwrap();
            let once = open(&save(&[drawn.clone().into()])).items;
            assert_eq!(open(&save(&once)).items[0].drawn, drawn);
        }
    }
}
