//! Writes Excalidraw files.

use super::{KIND, WIDENING, bindings, fields, pressure_of};
use crate::{
    board::{Area, Bends, Drawn, ElementId, Kind, LineStyle, Look, Route, ShapeKind, Ties},
    drawing::{
        font_size,
        hit::{encloses, overlap},
        letters::Font,
    },
    formats::{Item, picture_file::media_type, svg::hex},
};
use base64::{Engine, engine::general_purpose::STANDARD};
use bevy::math::{Rect, Rot2, Vec2};
use serde_json::{Map, Value, json};
use std::collections::BTreeSet;

/// The numbers of the fonts that look most like the board's.
const PLAIN_FONT: u8 = 6;
const HANDWRITING_FONT: u8 = 5;
/// How much wider the boxes of texts have to be in the file, in the plain font and in the handwriting. Excalidraw's
/// letters are wider than the board's, and it doesn't show those that its box has no space for.
const BOX_WIDENING: [f32; 2] = [1.1, 1.5];
/// Only this many frames contain anything in the file, so that saving a board full of frames doesn't take long.
const FRAMES_MAX: usize = 1_000;
/// A right angle as an [`Area::turn`].
const QUARTER_TURN: u16 = 1 << 14;
/// How the ids that the board gives to elements, copies and groups begin.
const ELEMENT: &str = "element-";
pub const COPY: &str = "copy-";
pub const GROUP: &str = "group-";

/// Returns the text that Excalidraw puts into the clipboard.
pub fn write_clipboard(items: &[Item]) -> String {
    json!({ "type": "excalidraw/clipboard", "elements": elements(items).0, "files": files(items) }).to_string()
}

/// Returns a file with these elements, which are ordered from bottom to top.
pub fn write(items: &[Item]) -> String {
    let (elements, mut scene) = elements(items);
    scene.entry("appState").or_insert_with(app_state);
    let about = [("type", json!(KIND)), ("version", json!(2)), ("source", json!("bevy_quorum"))];
    let contents = [("elements", elements.into()), ("files", files(items).into())];
    scene.extend(about.into_iter().chain(contents).map(|(name, value)| (name.to_owned(), value)));
    serde_json::to_string_pretty(&scene).expect("a value can be written as JSON")
}

/// Returns the settings of a drawing that doesn't come from a file.
pub fn app_state() -> Value {
    json!({ "gridSize": 20, "viewBackgroundColor": "#ffffff" })
}

/// Returns whether the board chose an element's id. Such ids change with every save.
pub fn is_own_id(id: &Value) -> bool {
    id.as_str().is_some_and(|id| id.starts_with(ELEMENT))
}

fn files(items: &[Item]) -> Map<String, Value> {
    let mut files = Map::new();
    for file in items.iter().filter_map(|item| item.picture.as_ref()) {
        let (id, kind) = (file_id(file), media_type(file));
        let url = format!("data:{kind};base64,{}", STANDARD.encode(file));
        files.insert(id.clone(), json!({ "id": id, "mimeType": kind, "dataURL": url, "created": 1 }));
    }
    files
}

/// Returns what the scene calls a picture's file.
fn file_id(file: &[u8]) -> String {
    blake3::hash(file).to_hex()[..40].to_owned()
}

/// Returns the elements, and the fields of the file that the lowest of them were opened from.
fn elements(items: &[Item]) -> (Vec<Value>, Map<String, Value>) {
    let mut of_file = None;
    let (mut elements, mut ids, mut first) = (Vec::new(), BTreeSet::new(), Vec::new());
    for item in items {
        first.push(elements.len());
        let mut added = elements_of(item, elements.len());
        if let Some(kept) = &item.fields {
            fields::restore(&mut added, kept);
        }
        if bindings::is_reversed(&item.drawn, &added[0]) {
            reverse(&mut added[0], item.drawn.area);
        }
        if item.drawn.route.is_some() {
            move_fixed_segments(&mut added[0]);
        }
        for element in &mut added {
            if let Some(Value::Object(kept)) = element.as_object_mut().and_then(|it| it.remove(fields::OF_FILE)) {
                of_file.get_or_insert(kept);
            }
            let id = element["id"].as_str().unwrap_or_default().to_owned();
            if !ids.insert(id) {
                // Copies have the id of the original.
                element["id"] = format!("{COPY}{:x}", ElementId::random().0).into();
            }
        }
        if let [shape, text] = &mut added[..] {
            text["containerId"] = shape["id"].clone();
            shape["boundElements"][0]["id"] = text["id"].clone();
        }
        if let Some(file) = &item.picture {
            added[0]["fileId"] = file_id(file).into();
        }
        elements.extend(added);
    }
    put_in_frames(&mut elements, items, &first);
    bindings::drop_dangling(&mut elements);
    bindings::bind_labels(&mut elements, items, &first);
    bindings::bind_arrows(&mut elements, items, &first);
    bindings::list_arrows(&mut elements);
    (elements, of_file.unwrap_or_default())
}

/// Lets a straight arrow begin at its tip, as it did in its file.
fn reverse(arrow: &mut Value, area: Area) {
    let (from, tip) = area.corners();
    arrow["x"] = tip.x.into();
    arrow["y"] = tip.y.into();
    arrow["points"] = json!([[0.0, 0.0], (from - tip).to_array()]);
}

/// Updates the segments of an elbow arrow that somebody placed by hand in Excalidraw. They repeat the arrow's points.
fn move_fixed_segments(arrow: &mut Value) {
    let Some(mut segments) = arrow["fixedSegments"].as_array().cloned() else { return };
    for segment in &mut segments {
        let index = segment["index"].as_u64().unwrap_or(0) as usize;
        if index > 0 && arrow["points"][index].is_array() {
            segment["start"] = arrow["points"][index - 1].clone();
            segment["end"] = arrow["points"][index].clone();
        }
    }
    arrow["fixedSegments"] = segments.into();
}

/// Says which elements belong to a frame: those inside it, and those that did in the file and still touch it. Excalidraw
/// moves them with the frame and hides what is outside it. `first` is where each item's elements begin.
fn put_in_frames(elements: &mut [Value], items: &[Item], first: &[usize]) {
    let places = || items.iter().map(|item| &item.drawn).zip(first);
    let frames = places().filter(|(drawn, _)| drawn.is_frame()).take(FRAMES_MAX);
    let frames: Vec<_> = frames.map(|(frame, at)| (frame.area.px(), elements[*at]["id"].clone())).collect();
    for (index, (drawn, from)) in places().enumerate().filter(|(_, (drawn, _))| !drawn.is_frame()) {
        let (bounds, before) = (drawn.area.bounds(), elements[*from]["frameId"].clone());
        let is_around = |(frame, _): &&(Rect, Value)| encloses(*frame, bounds);
        let is_same = |(frame, id): &&(Rect, Value)| *id == before && overlap(*frame, bounds);
        let frame = frames.iter().rfind(is_around).or_else(|| frames.iter().find(is_same));
        let frame = frame.map_or(Value::Null, |(_, id)| id.clone());
        let to = first.get(index + 1).copied().unwrap_or(elements.len());
        elements[*from..to].iter_mut().for_each(|element| element["frameId"] = frame.clone());
    }
}

/// Returns an element as the board sees it, and the text inside it, which is another one.
pub fn elements_of(Item { drawn, ties, .. }: &Item, number: usize) -> Vec<Value> {
    let mut elements = vec![with_common_fields(element(drawn), drawn.area, drawn.look, number)];
    if drawn.kind == Kind::Shape(ShapeKind::Text) {
        widen(&mut elements[0], drawn.area, &drawn.look, 1.0);
    }
    if let Some((text, area)) = Some(drawn).filter(|drawn| !drawn.is_solid() && !drawn.is_frame()).and_then(text_inside)
    {
        elements[0]["boundElements"] = json!([{ "type": "text" }]);
        elements.push(with_common_fields(text, area, Look { fill: None, ..drawn.look }, number + 1));
        widen(&mut elements[1], area, &drawn.look, 0.0);
    }
    for element in &mut elements {
        let Ties { group, is_locked } = ties;
        element["groupIds"] = group.iter().map(|group| format!("{GROUP}{group:x}")).collect();
        element["locked"] = (*is_locked).into();
    }
    elements
}

/// Returns the text inside a shape, and its area.
fn text_inside(drawn: &Drawn) -> Option<(Value, Area)> {
    let (text, size) = (drawn.text.as_ref()?.as_str(), font_size(drawn)?);
    let (area, font) = (drawn.area.px(), Font::of(&drawn.look));
    let Kind::Shape(kind) = drawn.kind else { return None };
    let lines = font.wrapped(text, font.label_width(text, size, kind, area) / size).join("\n");
    let half = font.measure(&lines) * size / 2.0;
    let value = text_fields(drawn, &lines, ["center", "middle"]);
    Some((value, Area { turn: drawn.area.turn, ..Area::between(area.center() - half, area.center() + half)? }))
}

/// Widens the box of a text so that Excalidraw shows all of it. With a `side` of 1, the additional space is at the end of
/// the lines; with 0, it is on both sides.
fn widen(text: &mut Value, area: Area, look: &Look, side: f32) {
    let widening = BOX_WIDENING[usize::from(Font::of(look) != Font::Plain)];
    let half = area.px().half_size();
    let more = half.x * (widening - 1.0);
    let center = area.px().center() + Rot2::radians(area.angle()) * Vec2::new(side * more, 0.0);
    text["width"] = json!(2.0 * (half.x + more));
    text["x"] = json!(center.x - half.x - more);
    text["y"] = json!(center.y - half.y);
}

fn text_fields(drawn: &Drawn, lines: &str, [across, down]: [&str; 2]) -> Value {
    let original = drawn.text.as_ref().map(|text| text.as_str()).unwrap_or_default();
    let family = if Font::of(&drawn.look) == Font::Plain { PLAIN_FONT } else { HANDWRITING_FONT };
    let font_size = font_size(drawn).unwrap_or(20.0);
    json!({
        "type": "text", "text": lines, "originalText": original, "fontSize": font_size, "fontFamily": family,
        "textAlign": across, "verticalAlign": down, "containerId": null, "autoResize": true, "lineHeight": 1.25,
    })
}

/// Returns the fields that only this kind of element has.
fn element(drawn: &Drawn) -> Value {
    if let Some(route) = &drawn.route {
        return routed_arrow(route, drawn.area);
    }
    let size = drawn.area.corners().1 - drawn.area.corners().0;
    match drawn.kind {
        Kind::Shape(kind @ (ShapeKind::Line | ShapeKind::Arrow)) => {
            let head = (kind == ShapeKind::Arrow).then_some("arrow");
            json!({
                "type": drawn.kind.name(), "points": [[0.0, 0.0], [size.x, size.y]], "startArrowhead": null,
                "endArrowhead": head, "startBinding": null, "endBinding": null,
            })
        }
        Kind::Shape(ShapeKind::Text) => {
            let text = drawn.text.as_ref().map(|text| text.as_str()).unwrap_or_default();
            text_fields(drawn, text, ["left", "top"])
        }
        Kind::Shape(ShapeKind::Frame) => {
            json!({ "type": "frame", "name": drawn.text.as_ref().map(|name| name.as_str()) })
        }
        Kind::Shape(_) => json!({ "type": drawn.kind.name() }),
        Kind::Picture => json!({ "type": "image", "status": "saved", "scale": size.signum().to_array(), "crop": null }),
        Kind::Stroke => {
            let corner = drawn.area.px().min;
            let points = drawn.line.points().map(|(x, y)| [x - corner.x, y - corner.y]).collect::<Vec<_>>();
            let pressures =
                drawn.line.pressures().iter().map(|pressure| pressure_of(pressure.widening())).collect::<Vec<_>>();
            json!({
                "type": "freedraw", "points": points, "pressures": pressures, "simulatePressure": false,
                "strokeOptions": { "variability": "variable", "streamline": 0.5 },
            })
        }
    }
}

/// The points are saved as they lie on the board, because Excalidraw would turn them about another centre.
fn routed_arrow(route: &Route, area: Area) -> Value {
    let [start, _] = area.ends();
    let points = route.points_in(area).into_iter().map(|point| area.turn_point(point.px().into()) - start);
    let size = points.clone().fold(Rect::default(), |all, point| all.union_point(point)).size();
    let points: Vec<_> = points.map(|point| point.to_array()).collect();
    let [start_head, end_head] = route.heads.map(|has_head| has_head.then_some("arrow"));
    json!({
        "type": "arrow", "x": start.x, "y": start.y, "width": size.x, "height": size.y, "angle": 0, "points": points,
        "startArrowhead": start_head, "endArrowhead": end_head, "startBinding": null, "endBinding": null,
        "roundness": (route.bends == Bends::Curved).then(|| json!({ "type": 2 })),
        "elbowed": route.bends == Bends::Elbows && area.turn.is_multiple_of(QUARTER_TURN),
    })
}

fn with_common_fields(element: Value, area: Area, look: Look, number: usize) -> Value {
    let (from, to) = area.corners();
    // Lines begin at their first point, and everything else at its top left corner.
    let corner = if element["points"].is_array() && element["type"] != "freedraw" { from } else { from.min(to) };
    let size = (to - from).abs();
    let is_round = element["type"] == "rectangle" && !look.has_sharp_corners;
    let line = match look.line {
        LineStyle::Solid => "solid",
        LineStyle::Dashed => "dashed",
        LineStyle::Dotted => "dotted",
    };
    let widening = if element["type"] == "freedraw" { WIDENING } else { 1.0 };
    let width = look.width_px() / widening;
    let mut fields = json!({
        "id": format!("{ELEMENT}{number}"), "x": corner.x, "y": corner.y, "width": size.x, "height": size.y, "angle": area.angle(),
        "strokeColor": hex(look.color), "backgroundColor": look.fill.map_or("transparent".to_owned(), hex),
        "fillStyle": "solid", "strokeWidth": width, "strokeStyle": line, "roughness": u8::from(look.is_sketchy), "opacity": look.opacity.min(100),
        "roundness": is_round.then(|| json!({ "type": 3 })), "seed": number + 1, "version": 1, "versionNonce": number + 1,
        "index": null, "isDeleted": false, "frameId": null, "boundElements": null, "updated": 1, "link": null,
    });
    if let (Some(fields), Value::Object(own)) = (fields.as_object_mut(), element) {
        fields.extend(own);
    }
    fields
}
