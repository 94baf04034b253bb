//! The fields of Excalidraw's elements that the board doesn't show, such as links and custom data. They are kept, so that a
//! file that is opened and saved loses nothing.
//!
//! For each field, this is a list with the file's value and with what the board would have written instead, if anything.
//! While the board would still write the same, nobody has changed the field, and the file's value is restored.

use super::{
    bindings::has_label,
    write::{GROUP, app_state, is_own_id},
};
use crate::board::{FIELDS_BYTES_MAX, FileFields};
use bevy::math::{Rect, Vec2};
use serde_json::{Map, Value, json};

/// Fields that change with every save, or that follow from other elements.
const CHANGING: [&str; 7] = ["version", "versionNonce", "seed", "index", "updated", "isDeleted", "fileId"];
/// Where an element lies. The board has its own values for this, which are almost the same.
const PLACE: [&str; 7] = ["x", "y", "width", "height", "angle", "points", "pressures"];
/// The fields of a line that only hand-drawn ones have.
const DRAWN_BY_HAND: [&str; 3] = ["pressures", "simulatePressure", "strokeOptions"];
/// The smallest visible part of a picture, as a share of its width or height.
const PART_MIN: f32 = 1e-3;
/// Numbers that differ by less than this are the same.
const TOLERANCE: f64 = 0.01;
/// The name under which a file's first element keeps the fields of the file itself.
pub const OF_FILE: &str = "$file";

/// Returns the fields of the file itself that the board wouldn't write, such as its background colour.
pub fn of_file(scene: &Value) -> Option<Value> {
    let is_kept = |(name, value): &(&String, &Value)| match name.as_str() {
        "type" | "version" | "source" | "elements" | "files" => false,
        "appState" => **value != app_state(),
        _ => true,
    };
    let kept = scene.as_object()?.iter().filter(is_kept);
    let kept: Map<_, _> = kept.map(|(name, value)| (name.clone(), value.clone())).collect();
    (!kept.is_empty()).then(|| kept.into())
}

/// Returns the fields of an element, and of the text inside it, that the board wouldn't write. `own` are the elements
/// that it would write. Also returns whether some fields had to be dropped.
pub fn beyond(originals: &[&Value], own: &[Value], of_file: Option<Value>) -> (Option<FileFields>, bool) {
    let pairs = originals.iter().zip(own).filter_map(|(original, own)| Some((original.as_object()?, own.as_object()?)));
    let mut kept: Vec<_> = pairs.map(|(original, own)| beyond_one(original, own)).collect();
    if let Some(label) = kept.get_mut(1) {
        label.remove("containerId");
    }
    if let Some((first, of_file)) = kept.first_mut().zip(of_file) {
        first.insert(OF_FILE.to_owned(), json!([of_file]));
    }
    if kept.iter().all(Map::is_empty) {
        return (None, false);
    }
    let encode = |kept: &[Map<String, Value>]| FileFields::try_from(serde_json::to_string(kept).ok()?).ok();
    match encode(&kept) {
        Some(fields) => (Some(fields), false),
        None => (encode(&shortened(&kept)), true),
    }
}

/// Returns as many fields as fit, beginning with the smallest.
fn shortened(kept: &[Map<String, Value>]) -> Vec<Map<String, Value>> {
    let mut fields = Vec::new();
    for (index, element) in kept.iter().enumerate() {
        fields.extend(element.iter().map(|field| (json!(field).to_string().len(), index, field)));
    }
    fields.sort_by_key(|(bytes, ..)| *bytes);
    let (mut fitting, mut total) = (vec![Map::new(); kept.len()], "[{},{}]".len());
    for (bytes, index, (name, value)) in fields {
        total += bytes;
        if total <= FIELDS_BYTES_MAX {
            fitting[index].insert(name.clone(), value.clone());
        }
    }
    fitting
}

fn beyond_one(original: &Map<String, Value>, own: &Map<String, Value>) -> Map<String, Value> {
    let is_bent_line = is_stroke(own) && !is_stroke(original);
    // The label of an arrow is a separate text on the board, which refers to the arrow's id.
    let is_referred_to = own.contains_key("points") && original.get("boundElements").is_some_and(has_label);
    let kept = original.iter().filter_map(|(name, value)| {
        let before = own.get(name);
        let kept = match name.as_str() {
            "id" if !value.is_string() || is_own_id(value) && !is_referred_to => return None,
            "startBinding" | "endBinding" if is_own_id(&value["elementId"]) && is_own_id(original.get("id")?) => {
                return None;
            }
            "points" | "pressures" if before.is_none() => json!([value]),
            "groupIds" if is_own_group(value) => return None,
            "id" => json!([value]),
            "points" if is_bent_line => json!([value, landmarks(before?)]),
            "boundElements" => {
                let arrows = value.as_array()?.iter().filter(|bound| bound["type"] != "text");
                let arrows: Vec<_> = arrows.filter(|arrow| !is_own_id(&arrow["id"])).collect();
                json!([Some(arrows).filter(|arrows| !arrows.is_empty())?])
            }
            name if CHANGING.contains(&name) => return None,
            name if PLACE.contains(&name) => json!([value, before.filter(|_| is_bent_line)?]),
            _ => match before {
                Some(before) if alike(value, before) => return None,
                Some(before) => json!([value, before]),
                None if value.is_null() => return None,
                None => json!([value]),
            },
        };
        Some((name.clone(), kept))
    });
    kept.collect()
}

/// Returns whether an element is a stroke. That is what the board makes of bent lines.
fn is_stroke(element: &Map<String, Value>) -> bool {
    element.get("type").is_some_and(|kind| kind == "freedraw")
}

/// Returns a few of a stroke's points. They show whether it has been mirrored, which its size doesn't.
fn landmarks(points: &Value) -> Value {
    let third = points.as_array().map_or(0, Vec::len) / 3;
    json!([points[0], points[third]])
}

fn is_own_group(groups: &Value) -> bool {
    let groups = groups.as_array().map(Vec::as_slice).unwrap_or_default();
    groups.iter().all(|group| group.as_str().is_some_and(|group| group.starts_with(GROUP)))
}

/// Returns which part of a picture is visible, as shares of its width and height. Returns `None` if it is all of it.
pub fn visible_part(kept: &FileFields) -> Option<Rect> {
    // Few pictures have such a field, and the board asks for the others in every frame.
    if !kept.as_str().contains("\"crop\"") {
        return None;
    }
    let kept: Value = serde_json::from_str(kept.as_str()).ok()?;
    let crop = &kept[0]["crop"][0];
    let [x, y, width, height, whole_width, whole_height] =
        ["x", "y", "width", "height", "naturalWidth", "naturalHeight"].map(|name| crop[name].as_f64());
    let whole = Vec2::new(whole_width? as f32, whole_height? as f32);
    let corner = Vec2::new(x? as f32, y? as f32) / whole;
    let part = Rect::from_corners(corner, corner + Vec2::new(width? as f32, height? as f32) / whole);
    let part = part.intersect(Rect::new(0.0, 0.0, 1.0, 1.0));
    (part.min.is_finite() && part.max.is_finite() && part.size().min_element() > PART_MIN).then_some(part)
}

/// Restores the fields that nobody has changed.
pub fn restore(elements: &mut [Value], kept: &FileFields) {
    let kept: Vec<Map<String, Value>> = serde_json::from_str(kept.as_str()).unwrap_or_default();
    for (element, kept) in elements.iter_mut().zip(&kept) {
        if let Some(element) = element.as_object_mut() {
            restore_one(element, kept);
        }
    }
}

fn restore_one(element: &mut Map<String, Value>, kept: &Map<String, Value>) {
    let is_unchanged = |name: &str, pair: &Value| match (pair.get(1), element.get(name)) {
        (Some(before), Some(now)) if name == "points" => alike(before, &landmarks(now)),
        (Some(before), Some(now)) => alike(before, now),
        (before, _) => before.is_none(),
    };
    let is_bent_line = is_stroke(element) && kept.contains_key("type");
    let has_same = |name: &str| kept.get(name).is_some_and(|pair| is_unchanged(name, pair));
    let can_be_line = ["points", "width", "height", "angle"].into_iter().all(has_same);
    let restored = kept.iter().filter_map(|(name, pair)| {
        let value = pair.get(0)?;
        let value = match name.as_str() {
            name if CHANGING.contains(&name) => return None,
            "boundElements" => {
                let text = element.get(name).and_then(Value::as_array).cloned().unwrap_or_default();
                text.into_iter().chain(value.as_array()?.iter().cloned()).collect()
            }
            "x" | "y" => json!(value.as_f64()? + element.get(name)?.as_f64()? - pair.get(1)?.as_f64()?),
            _ => value.clone(),
        };
        let is_restored = match (is_bent_line, PLACE.contains(&name.as_str())) {
            (true, _) if !can_be_line => pair.get(1).is_none() && name != "points",
            (true, true) => true,
            (false, true) => !element.contains_key(name),
            (_, false) => is_unchanged(name, pair),
        };
        is_restored.then(|| (name.clone(), value))
    });
    let restored: Vec<_> = restored.collect();
    element.extend(restored);
    if is_bent_line && can_be_line {
        element.retain(|name, _| !DRAWN_BY_HAND.contains(&name.as_str()));
    }
}

/// Returns whether two values mean the same.
fn alike(one: &Value, other: &Value) -> bool {
    match (one, other) {
        (Value::Number(one), Value::Number(other)) => {
            one.as_f64().zip(other.as_f64()).is_some_and(|(one, other)| (one - other).abs() < TOLERANCE)
        }
        (Value::Array(one), Value::Array(other)) => {
            one.len() == other.len() && one.iter().zip(other).all(|(one, other)| alike(one, other))
        }
        _ => one == other,
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use crate::formats::excalidraw::{read, write};
    use bevy::math::Vec2;
    use serde_json::{Value, json};

    /// An element as Excalidraw writes it, with other values for some fields.
    fn element(fields: &Value) -> Value {
        let mut element = json!({
            "type": "rectangle", "x": 10, "y": 20, "width": 100, "height": 50, "angle": 0, "strokeColor": "#1e1e1e",
            "backgroundColor": "transparent", "fillStyle": "hachure", "strokeWidth": 2, "strokeStyle": "solid",
            "roughness": 2, "opacity": 100, "groupIds": [], "frameId": null, "roundness": null, "boundElements": null,
            "link": null, "locked": false, "seed": 7, "version": 3, "versionNonce": 9, "updated": 1, "isDeleted": false,
        });
        element.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
        element
    }

    fn file(elements: &[Value]) -> Vec<u8> {
        json!({ "type": "excalidraw", "elements": elements }).to_string().into_bytes()
    }

    /// Opens a file, changes the elements, and saves it.
    fn saved(elements: &[Value], change: impl Fn(&mut crate::formats::Item)) -> Vec<Value> {
        let mut scene = read(&file(elements)).unwrap();
        assert_eq!((scene.unknown, scene.shortened), (0, 0));
        scene.items.iter_mut().for_each(change);
        let saved: Value = serde_json::from_str(&write(&scene.items)).unwrap();
        saved["elements"].as_array().unwrap().clone()
    }

    fn drawing() -> Vec<Value> {
        let arrow = |end: &str| json!({ "elementId": end, "focus": 0.1, "gap": 5 });
        vec![
            element(&json!({
                "id": "box", "link": "https://example.org", "customData": { "a": [1, null] }, "groupIds": ["inner", "all"],
                "boundElements": [{ "type": "text", "id": "words" }, { "type": "arrow", "id": "arrow" }],
            })),
            element(&json!({
                "id": "words", "type": "text", "containerId": "box", "text": "Words", "originalText": "Words",
                "fontSize": 20, "fontFamily": 3, "textAlign": "left", "verticalAlign": "top", "lineHeight": 1.2,
                "autoResize": true, "groupIds": ["inner", "all"],
            })),
            element(&json!({
                "id": "arrow", "type": "arrow", "x": 110, "y": 45, "width": 190, "height": 80, "strokeColor": "#f00",
                "points": [[0, 0], [90, 0], [90, 80], [190, 80]], "startBinding": arrow("box"), "endBinding": arrow("gone"),
                "startArrowhead": "dot", "endArrowhead": "triangle", "elbowed": true,
            })),
        ]
    }

    #[test]
    fn a_file_that_is_opened_and_saved_loses_nothing() {
        let before = drawing();
        let after = saved(&before, |_| {});
        for (before, after) in before.iter().zip(&after) {
            for (name, value) in before.as_object().unwrap() {
                let is_place = ["x", "y", "width", "height"].contains(&name.as_str()) && before["type"] == "text";
                let expected = if name == "endBinding" { &Value::Null } else { value };
                if !super::CHANGING.contains(&name.as_str()) && !is_place {
                    assert!(super::alike(&after[name], expected), "{name}: {value} became {}", after[name]);
                }
            }
        }
        assert_eq!((after.len(), &after[1]["containerId"]), (3, &json!("box")));
    }

    #[test]
    fn frames_and_pictures_stay_what_they_are() {
        let file = json!({ "type": "excalidraw", "files": { "abc": { "dataURL": "data:image/png;base64,iVBORw0KGgo=" } }, "elements": [
            element(&json!({ "id": "picture", "type": "image", "fileId": "abc", "frameId": "frame", "crop": { "x": 3 }, "scale": [-1, 1] })),
            element(&json!({ "id": "frame", "type": "frame", "name": "Plan" })),
            element(&json!({ "id": "page", "type": "embeddable", "link": "https://example.org" })),
        ] });
        let mut scene = read(file.to_string().as_bytes()).unwrap();
        assert_eq!((scene.items.len(), scene.unknown), (3, 0));
        let wider = crate::board::Area::between(Vec2::ZERO, Vec2::new(500.0, 50.0)).unwrap();
        scene.items[1].drawn = scene.items[1].drawn.placed(wider).unwrap();
        let saved: Value = serde_json::from_str(&write(&scene.items)).unwrap();
        let [picture, frame, page] = saved["elements"].as_array().unwrap().as_slice() else { panic!("{saved}") };
        assert!(saved["files"][picture["fileId"].as_str().unwrap()]["dataURL"].is_string());
        assert_eq!([&picture["frameId"], &picture["crop"]["x"]], [&json!("frame"), &json!(3)]);
        assert!(super::alike(&picture["scale"], &json!([-1, 1])), "{picture}");
        assert_eq!([&frame["type"], &frame["name"], &frame["width"]], [&json!("frame"), &json!("Plan"), &json!(500.0)]);
        assert_eq!([&page["type"], &page["link"]], [&json!("embeddable"), &json!("https://example.org")]);
    }

    #[test]
    fn elements_belong_to_the_frame_around_them() {
        let place = |id: &str, x: f32| json!({ "id": id, "x": x, "y": 10, "width": 50, "height": 50 });
        let frame =
            json!({ "id": "frame", "type": "frame", "name": null, "x": 0, "y": 0, "width": 200, "height": 100 });
        let inside = json!({ "id": "out", "x": 300, "y": 10, "width": 50, "height": 50, "frameId": "frame" });
        let elements = [place("in", 10.0), place("across", 170.0), inside, frame].map(|fields| element(&fields));
        let after = saved(&elements, |_| {});
        let frames: Vec<_> = after.iter().map(|element| element["frameId"].as_str()).collect();
        assert_eq!(frames, [Some("frame"), None, None, None]);
        assert_eq!([&after[3]["type"], &after[3]["name"]], [&json!("frame"), &Value::Null]);
    }

    #[test]
    fn what_somebody_changes_wins() {
        let after = saved(&drawing(), |item| {
            item.drawn.look.color = [0, 0, 255];
            let (from, to) = item.drawn.area.corners();
            let distance = if item.drawn.text.is_some() { Vec2::ZERO } else { Vec2::new(500.0, 0.0) };
            item.drawn =
                item.drawn.placed(crate::board::Area::between(from + distance, to + distance).unwrap()).unwrap();
        });
        assert_eq!([&after[0]["strokeColor"], &after[0]["link"]], [&json!("#0000ff"), &json!("https://example.org")]);
        let arrow = &after[2];
        assert_eq!(
            [&arrow["type"], &arrow["x"], &arrow["strokeColor"]],
            [&json!("arrow"), &json!(610.0), &json!("#0000ff")]
        );
        assert_eq!(
            [&arrow["startBinding"], &after[0]["boundElements"][1]],
            [&Value::Null; 2],
            "it isn't attached any more"
        );
    }

    #[test]
    fn a_line_that_somebody_stretches_stays_a_stroke() {
        let mut line = drawing().remove(2);
        line["type"] = "line".into();
        let after = saved(&[line], |item| {
            let (from, to) = item.drawn.area.corners();
            item.drawn = item.drawn.placed(crate::board::Area::between(from, to + 50.0).unwrap()).unwrap();
        });
        assert_eq!([&after[0]["type"], &after[0]["elbowed"]], [&json!("freedraw"), &json!(true)]);
        assert!(after[0]["points"].as_array().unwrap().len() > 4);
    }

    #[test]
    fn a_mirrored_line_is_saved_as_it_looks_and_a_moved_one_stays_a_line() {
        let triangle = [element(&json!({ "type": "line", "points": [[0, 0], [100, 0], [50, 50], [0, 0]] }))];
        let placed = |top: f32, bottom: f32| {
            let area = crate::board::Area::between(Vec2::new(0.0, top), Vec2::new(100.0, bottom)).unwrap();
            saved(&triangle, |item| item.drawn = item.drawn.placed(area).unwrap()).remove(0)
        };
        assert_eq!(placed(300.0, 350.0)["points"], triangle[0]["points"]);
        assert_eq!(placed(50.0, 0.0)["points"][0], json!([0.0, 50.0]));
    }

    #[test]
    fn copies_have_their_own_ids() {
        let scene = read(&file(&drawing()[..1])).unwrap();
        let twice = [scene.items.clone(), scene.items].concat();
        let saved: Value = serde_json::from_str(&write(&twice)).unwrap();
        assert_eq!(saved["elements"][0]["id"], "box");
        assert_ne!(saved["elements"][1]["id"], "box");
        assert_eq!(saved["elements"][1]["link"], "https://example.org");
    }

    #[test]
    fn malformed_fields_are_ignored() {
        let mut scene = read(&file(&drawing())).unwrap();
        for fields in ["", "7", "[7]", r#"[{"type":[]}]"#, r#"[{"type":["line"],"points":[7],"x":["a"],"id":[7]}]"#] {
            scene.items[0].fields = Some(fields.to_owned().try_into().unwrap());
            assert!(read(write(&scene.items).as_bytes()).is_ok(), "{fields}");
        }
    }

    #[test]
    fn too_much_data_is_reported() {
        let large = element(&json!({ "id": "a", "link": "https://example.org", "customData": "x".repeat(3_000) }));
        let scene = read(&file(&[large])).unwrap();
        assert_eq!((scene.items.len(), scene.shortened), (1, 1));
        assert_eq!(scene.warning().unwrap(), "Some data of 1 element is too large to keep.");
        assert!(write(&scene.items).contains("https://example.org"), "the other fields are kept");
    }
}
