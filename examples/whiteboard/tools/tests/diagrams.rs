//! Arrows and labels from an Excalidraw file follow their shapes.

use super::*;
use crate::formats::{self, Item};
use serde_json::{Value, json};

const FILE: &[u8] = include_bytes!("../../../../tests/support/diagram.excalidraw");
/// The positions of the elements in the file, which are also their ids on the board.
const RIGHT: usize = 1;
const ELBOW: usize = 2;
const LABEL: usize = 3;
const DETOUR: usize = 4;
const CURVE: usize = 5;
const DOUBLE: usize = 6;

fn id(element: usize) -> ElementId {
    ElementId(element as u64)
}

fn save(items: &[Item]) -> Value {
    serde_json::from_str::<Value>(&formats::write_clipboard(items)).unwrap()["elements"].take()
}

impl Lab {
    fn with_diagram() -> Self {
        let (mut lab, first) = Self::with_box();
        for (index, item) in formats::read(FILE).unwrap().items.iter().enumerate() {
            lab.propose(|drafts, room| drafts.add(room, id(index), &item.drawn, false));
        }
        lab.revise(first, Change::Erase);
        lab
    }

    /// Returns the diagram as this person sees it, including drags.
    fn seen(&mut self) -> Vec<Item> {
        let world = &*self.world();
        let drawn = |index| world.resource::<Shown>().get(world.resource(), id(index)).unwrap().drawn.clone();
        let items = formats::read(FILE).unwrap().items.into_iter().enumerate();
        items.map(|(index, item)| Item { drawn: drawn(index), ..item }).collect()
    }

    /// Returns the points that an arrow would have in a saved file.
    fn points(&mut self, arrow: usize) -> Vec<(i32, i32)> {
        let arrow = &save(&self.seen())[arrow];
        let sum = |start: &Value, offset: &Value| (start.as_f64().unwrap() + offset.as_f64().unwrap()).round() as i32;
        let points = arrow["points"].as_array().unwrap().iter();
        points.map(|at| (sum(&arrow["x"], &at[0]), sum(&arrow["y"], &at[1]))).collect()
    }

    fn label(&mut self) -> (i32, i32) {
        self.seen()[LABEL].drawn.area.px().center().round().as_ivec2().into()
    }
}

#[test]
fn arrows_and_labels_follow_a_drag_live_and_return_with_undo() {
    let mut lab = Lab::with_diagram();
    let before = lab.seen();
    let live = lab.ada().press((850, 350)).move_to((950, 450)).bob().seen();
    assert_eq!(lab.points(ELBOW), [(505, 320), (700, 320), (700, 420), (895, 420)]);
    assert_eq!(lab.points(DETOUR), [(450, 405), (450, 565), (950, 565), (950, 505)]);
    assert_eq!(lab.points(CURVE), [(450, 285), (700, 205), (950, 385)]);
    assert_eq!(lab.points(DOUBLE), [(505, 390), (895, 490)]);
    assert_eq!(lab.label(), (700, 370));
    assert_eq!(lab.ada().release().bob().seen(), live);
    assert_eq!(lab.ada().run(Command::Undo).bob().seen(), before);
    assert_eq!(lab.ada().run(Command::Redo).bob().seen(), live);
}

#[test]
fn arrows_and_labels_follow_two_people_at_once() {
    let mut lab = Lab::with_diagram();
    lab.ada().press((450, 350)).move_to((450, 250)).bob().drag((850, 350), (950, 400));
    assert_eq!(lab.ada().release().bob().points(ELBOW), [(505, 220), (700, 220), (700, 370), (895, 370)]);
    assert_eq!(lab.label(), (700, 295));
}

#[test]
fn arrows_stay_bound_to_a_resized_shape_and_are_saved_that_way() {
    let mut lab = Lab::with_diagram();
    lab.select(&[id(RIGHT)]).drag((900, 400), (1100, 600)).run(Command::Nudge(Vec2::X));
    assert_eq!(lab.points(DETOUR), [(450, 405), (450, 665), (951, 665), (951, 605)]);
    let (saved, file) = (save(&lab.seen()), serde_json::from_slice::<Value>(FILE).unwrap());
    for arrow in [ELBOW, DETOUR, CURVE, DOUBLE] {
        for name in ["type", "startBinding", "endBinding", "startArrowhead", "roundness"] {
            assert_eq!(saved[arrow][name], file["elements"][arrow][name], "{name}");
        }
    }
    assert_eq!(saved[RIGHT]["boundElements"].as_array().unwrap().len(), 4);
    assert!(saved[LABEL]["containerId"] == "elbow" && saved[ELBOW]["elbowed"] == true);
    assert_eq!(saved[DETOUR]["fixedSegments"][0]["end"], json!([501.0, 260.0]));
}

#[test]
fn a_copied_arrow_is_bound_to_the_copied_shape() {
    let mut lab = Lab::with_diagram();
    let both = [lab.seen(), lab.run(Command::SelectAll).run(Command::Nudge(Vec2::Y * 500.0)).seen()];
    let (saved, copies) = (save(&both.concat()), both[0].len());
    let binding = &saved[copies + ELBOW]["endBinding"];
    assert!(binding["elementId"] == saved[copies + RIGHT]["id"] && binding["fixedPoint"].is_array());
}

#[test]
fn a_label_follows_its_arrow_until_somebody_moves_it_away() {
    let mut lab = Lab::with_diagram();
    for (element, y) in [(ELBOW, 270), (LABEL, 220), (ELBOW, 220)] {
        assert_eq!(lab.select(&[id(element)]).run(Command::Nudge(Vec2::Y * -50.0)).label(), (650, y));
    }
}

#[test]
fn a_flipped_detour_changes_sides_and_still_follows() {
    let mut lab = Lab::with_diagram();
    let bottom = lab.run(Command::SelectAll).run(Command::Flip(Axis::Down)).points(DETOUR)[0].1;
    lab.select(&[id(RIGHT)]).run(Command::Nudge(Vec2::splat(10.0)));
    assert_eq!(lab.points(DETOUR), [(450, bottom), (450, bottom - 60), (860, bottom - 60), (860, bottom + 10)]);
}
