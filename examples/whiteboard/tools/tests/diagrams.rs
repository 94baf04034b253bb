//! Arrows and labels from an Excalidraw file follow their shapes.

use super::*;
use crate::{
    formats::{self, Item},
    tools::copies::Copies,
};
use serde_json::Value;

const FILE: &[u8] = include_bytes!("../../tests/support/diagram.excalidraw");
/// The elements' ids in the file.
const NAMES: [&str; 6] = ["left", "right", "elbow", "detour", "curve", "double"];
const ARROWS: [&str; 4] = ["elbow", "detour", "curve", "double"];

fn id(name: &str) -> ElementId {
    ElementId(NAMES.iter().position(|it| *it == name).unwrap() as u64)
}

/// Returns the file's items, with their positions as ids.
fn items() -> Vec<Item> {
    let items = formats::read(FILE).unwrap().items;
    let place = |id| Some(ElementId(items.iter().position(|item| item.id == id)? as u64));
    let renumbered =
        |item: &Item| Item { id: place(item.id).unwrap(), drawn: item.drawn.clone().renumbered(place), ..item.clone() };
    items.iter().map(renumbered).collect()
}

fn element(file: &[u8], name: &str) -> Value {
    let file: Value = serde_json::from_slice(file).unwrap();
    file["elements"].as_array().unwrap().iter().find(|element| element["id"] == name).unwrap().clone()
}

impl Lab {
    fn with_diagram() -> Self {
        let (mut lab, first) = Self::with_box();
        for item in items() {
            lab.propose(|drafts, room| drafts.add(room, item.id, &item.drawn, false));
        }
        lab.revise(first, Change::Erase);
        lab
    }

    /// Returns the diagram as this person sees it, including drags.
    fn seen(&mut self) -> Vec<Item> {
        let world = &*self.world();
        let drawn = |id| world.resource::<Shown>().get(world.resource(), id).unwrap().drawn.clone();
        items().into_iter().map(|item| Item { drawn: drawn(item.id), ..item }).collect()
    }

    fn in_saved_file(&mut self, name: &str) -> Value {
        element(formats::write_clipboard(&self.seen(), false).as_bytes(), name)
    }

    /// Returns the points that an arrow would have in a saved file.
    fn points(&mut self, arrow: &str) -> Vec<(i32, i32)> {
        let arrow = self.in_saved_file(arrow);
        let sum = |start: &Value, offset: &Value| (start.as_f64().unwrap() + offset.as_f64().unwrap()).round() as i32;
        let points = arrow["points"].as_array().unwrap().iter();
        points.map(|at| (sum(&arrow["x"], &at[0]), sum(&arrow["y"], &at[1]))).collect()
    }

    fn label(&mut self) -> (i32, i32) {
        self.seen()[id("elbow").0 as usize].drawn.label_center().round().as_ivec2().into()
    }
}

#[test]
fn arrows_and_labels_follow_a_drag_live_and_return_with_undo() {
    let mut lab = Lab::with_diagram();
    let before = lab.seen();
    let live = lab.ada().press((850, 350)).move_to((950, 450)).bob().seen();
    assert_eq!(lab.points("double"), [(505, 401), (895, 479)]);
    assert_eq!(lab.points("curve"), [(515, 312), (702, 232), (889, 390)]);
    assert_eq!(lab.points("elbow"), [(505, 320), (700, 320), (700, 420), (895, 420)]);
    assert_eq!(lab.points("detour"), [(450, 405), (450, 565), (950, 565), (950, 505)]);
    assert_eq!(lab.label(), (700, 370));
    assert_eq!(lab.ada().release().bob().seen(), live);
    assert_eq!(lab.ada().run(Command::Undo).bob().seen(), before);
    assert_eq!(lab.ada().run(Command::Redo).bob().seen(), live);
}

#[test]
fn arrows_and_labels_follow_two_people_at_once() {
    let mut lab = Lab::with_diagram();
    lab.ada().press((450, 350)).move_to((450, 250)).bob().drag((850, 350), (950, 400));
    assert_eq!(lab.ada().release().bob().points("elbow"), [(505, 220), (700, 220), (700, 370), (895, 370)]);
    assert_eq!(lab.label(), (700, 295));
}

#[test]
fn arrows_stay_bound_to_a_resized_shape_and_are_saved_that_way() {
    let mut lab = Lab::with_diagram();
    lab.select(&[id("right")]).drag((900, 400), (1100, 600)).run(Command::Nudge(Vec2::X));
    assert_eq!(lab.points("detour"), [(450, 405), (450, 665), (951, 665), (951, 605)]);
    for arrow in ARROWS {
        let (saved, opened) = (lab.in_saved_file(arrow), element(FILE, arrow));
        for field in ["type", "startArrowhead", "roundness"] {
            assert_eq!(saved[field], opened[field], "{arrow}: {field}");
        }
        assert!(saved["startBinding"]["elementId"] == "left" && saved["endBinding"]["elementId"] == "right");
    }
    assert_eq!(lab.in_saved_file("label")["containerId"], "elbow");
    assert_eq!(lab.in_saved_file("elbow")["elbowed"], true);
}

#[test]
fn copies_are_bound_to_each_other_and_keep_their_nested_groups() {
    let mut lab = Lab::with_diagram();
    let group = |item: Item| Item { groups: [1, 2 + item.id.0].into_iter().collect(), ..item };
    let copies: Copies =
        items().into_iter().filter(|item| item.id == id("right") || item.id == id("curve")).map(group).collect();
    let mut selection = Selection::default();
    lab.propose(|drafts, room| {
        assert!(copies.add(Vec2::Y * 500.0, room, drafts, &mut selection, &mut Notice::default()));
        Ok(())
    });
    let board = lab.wait().get::<Board>();
    let copy = |is_line| board.shown().find(|(id, it)| selection.ids().contains(id) && it.drawn.is_line() == is_line);
    let ((shape_id, shape), (_, arrow)) = (copy(false).unwrap(), copy(true).unwrap());
    assert_eq!(arrow.drawn.holds.map(|hold| hold.map(|it| it.shape)), [None, Some(shape_id)]);
    assert_eq!(arrow.drawn.corners(), [(450.0, 785.0), (650.0, 705.0), (850.0, 785.0)].map(Vec2::from));
    let (of_shape, of_arrow) = (shape.groups.as_slice(), arrow.groups.as_slice());
    assert!(of_shape[0] == of_arrow[0] && of_shape[0] != 1 && of_shape[1] != of_arrow[1]);
}

#[test]
fn a_flipped_detour_changes_sides_and_still_follows() {
    let mut lab = Lab::with_diagram();
    let bottom = lab.run(Command::SelectAll).run(Command::Flip(Axis::Down)).points("detour")[0].1;
    lab.select(&[id("right")]).run(Command::Nudge(Vec2::splat(10.0)));
    assert_eq!(lab.points("detour"), [(450, bottom), (450, bottom - 60), (860, bottom - 60), (860, bottom + 10)]);
}
