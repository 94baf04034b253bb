//! Tests that opened elements are saved as they came, except for what somebody has edited.
#![allow(clippy::unwrap_used)]

use super::{
    Loss,
    exchange_tests::{arrow, label, open, save, shape, with},
    read, visible_part, write,
};
use crate::{
    board::{Area, Content, Drawn, Look, Stroke},
    formats::{Item, Scene, renumber},
};
use bevy::math::{Rect, Vec2};
use serde_json::{Value, json};

fn drawing() -> Vec<Value> {
    let more = json!({
        "seed": 7, "version": 3, "link": "https://example.org", "customData": { "a": [1, null] }, "roughness": 2,
        "groupIds": ["inner", "all"], "strokeSharpness": "round", "frameId": "frame",
    });
    let bound =
        json!({ "x": 0.3, "boundElements": [{ "type": "arrow", "id": "arrow" }, { "type": "text", "id": "label" }] });
    let pen = json!({ "type": "freedraw", "id": "pen", "x": 7.7, "y": 1, "angle": 2, "simulatePressure": true });
    vec![
        with(with(shape(), more.clone()), bound),
        with(with(label("box"), more.clone()), json!({ "fontFamily": 8, "verticalAlign": "top" })),
        with(with(arrow(), more), json!({ "endBinding": { "elementId": "gone" }, "endArrowhead": "dot" })),
        with(pen, json!({ "points": [[0, 0], [1.33331298828125, -20.66668701171875]], "strokeWidth": 1 })),
        with(label("none"), json!({ "id": "blank", "text": " " })),
        json!({ "type": "frame", "id": "frame", "width": 200, "height": 200, "name": null }),
    ]
}

/// Returns the fields of an element that differ after its item has been edited.
fn changed(item: usize, element: usize, edit: impl Fn(&Drawn) -> Drawn) -> Value {
    let Scene { mut items, .. } = open(&drawing());
    items[item].drawn = edit(&items[item].drawn);
    let (before, after) = (&drawing()[element], &save(&items)[element]);
    let names = [before, after].into_iter().flat_map(|it| it.as_object().unwrap().keys());
    names.filter(|name| before.get(name) != after.get(name)).map(|name| (name.clone(), after[name].clone())).collect()
}

#[test]
fn elements_that_nobody_has_edited_are_saved_as_they_came() {
    let scene = open(&drawing());
    assert_eq!(scene.warning(), None);
    assert_eq!(save(&renumber(scene.items).collect::<Vec<_>>()), drawing());
}

#[test]
fn an_edit_changes_only_its_own_fields() {
    let moved = |it: &Drawn| it.placed(Area { x: it.area.x + 80, ..it.area }).unwrap();
    assert_eq!([changed(0, 0, moved), changed(0, 1, moved)], [json!({ "x": 10.3 }), json!({ "x": 41.7 })]);
    assert_eq!(changed(2, 3, moved), json!({ "x": 17.7 }));
    let filled = |it: &Drawn| it.styled(Look { fill: Some([0; 3]), ..it.look }).unwrap();
    assert_eq!([changed(0, 0, filled), changed(0, 1, filled)], [json!({ "backgroundColor": "#000000" }), json!({})]);
    let wider = changed(0, 0, |it| it.placed(Area { width: 1_600, ..it.area }).unwrap());
    assert_eq!(wider, json!({ "x": 0.25, "width": 200, "angle": 0 }));
    let rewritten = changed(0, 1, |it| it.saying(Content::tidied("no")).unwrap());
    assert!(rewritten["text"] == "no" && ["seed", "link", "fontFamily"].iter().all(|it| rewritten.get(it).is_none()));
    let sharp = changed(0, 0, |it| it.styled(Look { has_sharp_corners: true, ..it.look }).unwrap());
    assert_eq!([sharp.get("roundness"), sharp.get("strokeSharpness")], [Some(&Value::Null); 2]);
}

#[test]
fn references_to_elements_that_are_gone_are_dropped() {
    let Scene { items, .. } = open(&drawing());
    let (shape, arrow) = (save(&items[..1]), save(&items[1..2]));
    assert_eq!(shape[0]["boundElements"], json!([{ "type": "text", "id": "label" }]));
    assert_eq!([&arrow[0]["startBinding"], &arrow[0]["frameId"]], [&Value::Null; 2]);
}

#[test]
fn a_file_that_is_added_twice_is_two_drawings() {
    let Scene { items, .. } = open(&drawing());
    let saved = save(&renumber(items.clone()).chain(renumber(items)).collect::<Vec<_>>());
    let (first, [shape, label, arrow, .., frame]) = saved.split_at(6) else { panic!("{saved:?}") };
    assert_eq!(first, drawing());
    assert!(shape["id"] != "box" && shape["link"] == "https://example.org");
    assert_eq!([&label["containerId"], &arrow["startBinding"]["elementId"]], [&shape["id"]; 2]);
    assert_eq!((&shape["frameId"], &shape["groupIds"]), (&frame["id"], &arrow["groupIds"]));
    assert!(shape["groupIds"][0] != "inner" && shape["groupIds"][1] != "all");
}

#[test]
fn groups_keep_their_names_inside_a_new_one() {
    let Scene { mut items, .. } = open(&drawing());
    items[0].groups = items[0].groups.with(0xab, 0);
    assert_eq!(save(&items)[0]["groupIds"], json!(["inner", "all", "group-ab"]));
}

#[test]
fn a_long_stroke_is_saved_in_one_piece_until_a_piece_is_erased() {
    let points: Vec<_> = (0..5_000).map(|at| [at, at % 7]).collect();
    let stroke = [json!({ "type": "freedraw", "id": "long", "x": 0, "y": 0, "points": points })];
    let Scene { mut items, .. } = open(&stroke);
    assert!(items.len() > 2 && save(&items) == stroke);
    items.remove(1);
    assert_eq!(save(&items).len(), items.len());
}

#[test]
fn the_files_own_fields_are_kept_and_follow_the_background() {
    let settings = json!({ "viewBackgroundColor": "black", "gridSize": 5 });
    let file = json!({ "type": "excalidraw", "elements": [shape()], "appState": settings, "future": 7 });
    let Scene { items, background, .. } = read(&file.to_string()).unwrap();
    let saved = |background| serde_json::from_str::<Value>(&write(&items, background)).unwrap();
    assert_eq!([&saved(background)["appState"], &saved(background)["future"]], [&settings, &json!(7)]);
    assert_eq!(saved(None)["appState"], json!({ "viewBackgroundColor": "#ffffff", "gridSize": 5 }));
}

#[test]
fn too_much_data_is_reported() {
    let scene = open(&[with(shape(), json!({ "link": "https://example.org", "customData": "x".repeat(70_000) }))]);
    assert_eq!(scene.losses, [(Loss::Data, 1)].into());
    assert_eq!(save(&scene.items)[0]["link"], "https://example.org", "the other fields are kept");
}

#[test]
fn the_fields_of_stored_boards_are_still_restored() {
    let line = Drawn::stroke(Stroke::new([0; 3], 2.0, [(10.0, 0.0), (20.0, 10.0), (30.0, 0.0)]).unwrap());
    let fields = json!([{
        "id": ["bent"], "type": ["line", "freedraw"], "link": ["https://example.org", null], "x": [1, 0], "angle": [0, 0],
        "width": [20, 20], "height": [10, 10], "points": [[[0, 0], [10, 10], [20, 0]], [[0, 0], [10, 10]]],
        "$file": [{ "future": 7 }], "crop": [{ "x": 0, "y": 0, "width": 1, "height": 2, "naturalWidth": 2, "naturalHeight": 2 }],
    }]);
    let item = Item { fields: Some(fields.to_string().try_into().unwrap()), ..line.into() };
    assert_eq!(visible_part(item.fields.as_ref().unwrap()), Some(Rect::from_corners(Vec2::ZERO, Vec2::new(0.5, 1.0))));
    let file: Value = serde_json::from_str(&write(&[item], None)).unwrap();
    let saved = ["id", "type", "link", "x"].map(|name| file["elements"][0][name].clone());
    assert_eq!((json!(saved), &file["future"]), (json!(["bent", "line", "https://example.org", 11.0]), &json!(7)));
}

#[test]
fn any_fields_from_a_peer_give_a_valid_file() {
    let Scene { mut items, .. } = open(&drawing());
    for fields in [
        "",
        "7",
        "[7]",
        r#"[{"type":["line"],"points":[7],"x":["a"],"id":[7]}]"#,
        r#"{"i":"\"","n":1e99,"g":[1],"v":{"\"":1,"points":"é"},"a":[18446744073709551615,0],"d":{"appState":1},"l":3}"#,
    ] {
        items.iter_mut().for_each(|item| item.fields = Some(fields.to_owned().try_into().unwrap()));
        assert_eq!(save(&items).len(), 6, "{fields}");
    }
}
