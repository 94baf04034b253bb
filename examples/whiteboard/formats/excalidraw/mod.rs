//! Reads and writes Excalidraw's format: the elements that the board knows, and the nearest thing for some others.

mod bindings;
mod differences;
#[cfg(test)]
mod exchange_tests;
mod fields;
mod read;
mod write;

pub use differences::Difference;
pub use fields::visible_part;
#[cfg(not(target_arch = "wasm32"))]
pub use read::SceneError;
pub use read::{is_scene, read};
pub use write::{write, write_clipboard};

use std::f32::consts::FRAC_PI_2;

/// What Excalidraw calls its files.
pub const KIND: &str = "excalidraw";
/// The media type of its files, which also marks scenes inside images.
pub const MEDIA_TYPE: &str = "application/vnd.excalidraw+json";
/// Excalidraw draws a line this many times as wide as its width says, if all pressures are one half.
const WIDENING: f32 = 6.01;
/// The same for lines whose width doesn't vary.
const EVEN_WIDENING: f32 = 1.4;
/// How many times as wide as its width Excalidraw's pen is at most. Pressure and speed make it narrower.
const PEN_SIZE: f32 = 4.25;

/// Returns how wide Excalidraw draws a line at a pressure, as a multiple of the width at a pressure of one half.
fn widening(pressure: f32) -> f32 {
    2.0 * PEN_SIZE * ((0.2 + 0.6 * pressure) * FRAC_PI_2).sin() / WIDENING
}

/// Returns the pressure at which Excalidraw draws a line this wide.
fn pressure_of(widening: f32) -> f32 {
    let angle = (widening * WIDENING / 2.0 / PEN_SIZE).clamp(0.0, 1.0).asin() / FRAC_PI_2;
    ((angle - 0.2) / 0.6).clamp(0.0, 1.0)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::{
        board::{Area, Content, Drawn, LineStyle, Look, Pressure, ShapeKind, Stroke, Ties},
        drawing::letters::Font,
        formats::Item,
    };
    use bevy::math::Vec2;
    use serde_json::json;

    fn items() -> Vec<Item> {
        let look = Look { fill: Some([0xa5, 0xd8, 0xff]), ..Look::plain([0xe0, 0x31, 0x31], 16) };
        let area = Area::between(Vec2::new(-10.0, 20.0), Vec2::new(190.5, 120.0)).unwrap();
        let backwards = Area::between(Vec2::new(50.0, 60.0), Vec2::new(-30.0, 10.0)).unwrap();
        let size = Font::Plain.measure("Größe\n\"2\"") * 28.0;
        let text = Area::between(Vec2::ZERO, size).unwrap().turned_to(2.0);
        let handwriting =
            Area::between(Vec2::ZERO, Font::Handwriting.measure("By hand") * 28.0).unwrap().turned_to(0.5);
        let shape = |kind, area, text| Drawn::shape(kind, area, look, text).unwrap();
        let styled = Look { line: LineStyle::Dotted, is_sketchy: true, opacity: 50, ..look };
        let pen = (0..20).map(|at| ((f32::from(at) * 5.0, f32::from(at).powi(2)), Pressure(40 + at * 7)));
        let elements = vec![
            shape(ShapeKind::Rectangle, area.turned_to(1.0), None),
            shape(ShapeKind::Ellipse, area, Content::tidied("A text that is long enough for a second line")),
            Drawn::shape(ShapeKind::Ellipse, area, styled, None).unwrap(),
            shape(ShapeKind::Diamond, area, None),
            shape(ShapeKind::Arrow, backwards, None),
            shape(ShapeKind::Line, backwards, None),
            shape(ShapeKind::Text, text, Content::tidied("Größe\n\"2\"")),
            Drawn::shape(ShapeKind::Text, handwriting, styled, Content::tidied("By hand")).unwrap(),
            Drawn::stroke(Stroke::new([1, 2, 3], 3.5, [(0.0, 0.0), (9.0, 8.0), (30.0, 8.0)]).unwrap()),
            Drawn::stroke(Stroke::pressed([1, 2, 3], 17.0, pen).unwrap()).with_opacity(25),
        ];
        let picture = Drawn::picture(backwards.turned_to(1.0), Look { opacity: 50, ..Look::PICTURE }).unwrap();
        let picture = Item { picture: Some(b"\x89PNG\r\n\x1a\n".to_vec()), ..Item::from(picture) };
        let items = elements.into_iter().map(Item::from).chain([picture]);
        items.map(|item| Item { ties: Ties { group: None, is_locked: true }, ..item }).collect()
    }

    #[test]
    fn what_is_saved_can_be_opened_again() {
        let items = items();
        let saved = write(&items);
        assert!(is_scene(saved.as_bytes()));
        let scene = read(saved.as_bytes()).unwrap();
        let elements: serde_json::Value = serde_json::from_str(&saved).unwrap();
        let by_hand = elements["elements"].as_array().unwrap().iter().find(|it| it["text"] == "By hand").unwrap();
        let width = Font::Handwriting.measure("By hand").x * 28.0;
        assert!(by_hand["width"].as_f64().unwrap() > f64::from(width) * 1.4, "Excalidraw's letters need more space");
        for (saved, item) in scene.items.iter().zip(&items) {
            assert_eq!(saved, item);
        }
        assert_eq!((scene.items.len(), scene.unknown), (items.len(), 0));
    }

    #[test]
    fn malformed_and_deleted_elements_are_skipped_and_only_the_former_counted() {
        let file = json!({ "type": "excalidraw", "elements": [
            { "type": "hologram", "x": 1 }, { "type": "ellipse", "width": 9, "height": 9, "isDeleted": true },
            { "type": "ellipse", "width": 9, "height": 9 }, { "type": "freedraw", "points": [[1e300, null]] }, 7,
        ] });
        let scene = read(file.to_string().as_bytes()).unwrap();
        assert_eq!((scene.items.len(), scene.unknown), (1, 3));
        assert!(matches!(read(b"{}"), Err(SceneError::OtherKind)));
        assert!(matches!(read(b"["), Err(SceneError::Malformed(_))));
    }

    #[test]
    fn groups_stay_together() {
        let of = |group| json!({ "type": "ellipse", "width": 9, "height": 9, "groupIds": group });
        let elements = [of(json!(["inner", "a"])), of(json!(["a"])), of(json!(["b"])), of(json!([]))];
        let scene = read(json!({ "type": "excalidraw", "elements": elements }).to_string().as_bytes()).unwrap();
        let groups: Vec<_> = scene.items.iter().map(|item| item.ties.group).collect();
        assert!(groups[0].is_some() && groups[0] == groups[1] && groups[1] != groups[2] && groups[3].is_none());
        let again = read(write(&scene.items).as_bytes()).unwrap();
        assert!(again.items[0].ties.group == again.items[1].ties.group);
        assert_ne!(again.items[0].ties.group, groups[0], "another copy is another group");
    }
}
