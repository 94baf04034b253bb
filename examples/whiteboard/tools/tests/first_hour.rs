//! What teachers and architects do in their first hour.

use super::*;
use crate::{
    board::Bends,
    drawing::{self, paint::layout},
    formats,
};
use serde_json::Value;

const COLUMN: [[i32; 4]; 3] = [[300, 100, 460, 180], [300, 260, 460, 340], [300, 420, 460, 500]];

fn case(name: &str) -> Vec<u8> {
    std::fs::read(format!("{}/tests/support/first_hour/{name}.excalidraw", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

impl Lab {
    /// Adds a file. Returns the last elements of the board, from bottom to top.
    pub(super) fn open<const N: usize>(&mut self, name: &str) -> [ElementId; N] {
        self.world().resource_mut::<DrawQueue>().add_scene(formats::read(&case(name)).unwrap());
        let ids: Vec<_> = self.wait().wait().get::<Board>().shown().map(|(id, _)| id).collect();
        *ids.last_chunk().unwrap()
    }

    pub(super) fn saved(&mut self, id: &str) -> Value {
        let file: Value = serde_json::from_slice(&self.save().file.unwrap()).unwrap();
        file["elements"].as_array().unwrap().iter().find(|it| it["id"] == id).unwrap().clone()
    }

    pub(super) fn draw_arrow(&mut self, bends: Bends, from: (i32, i32), to: (i32, i32)) -> ElementId {
        self.run(Command::Take(Tool::Shape(ShapeKind::Arrow))).run(Command::Look(LookChange::Bends(Some(bends))));
        self.drag(from, to).selected()
    }

    pub(super) fn way(&mut self, arrow: ElementId) -> Vec<(i32, i32)> {
        let world = self.world();
        let corners = world.resource::<Shown>().get(world.resource(), arrow).unwrap().drawn.corners();
        corners.into_iter().map(|at| at.round().as_ivec2().into()).collect()
    }

    pub(super) fn with_column() -> (Self, [ElementId; 3]) {
        let mut lab = Lab::going_on(1);
        let boxes = COLUMN.map(|corners| lab.add(ShapeKind::Rectangle, corners));
        (lab, boxes)
    }
}

#[test]
fn a_frame_takes_its_locked_elements_along() {
    let mut lab = Lab::going_on(1);
    let [sheet, text, frame] = lab.open("locked-in-frame");
    assert_eq!(lab.drag((100, 200), (600, 500)).area(sheet), area([520, 320, 780, 480]));
    assert_eq!(lab.run(Command::SelectAll).run(Command::Nudge(Vec2::X)).area(sheet), area([521, 320, 781, 480]));
    assert_eq!(
        lab.revise(frame, Change::Lock(true)).select(&[frame]).run(Command::Nudge(Vec2::X)).saved("sheet")["x"],
        521.0
    );
    assert_eq!(lab.saved("sheet")["frameId"], "f");
    assert_eq!(lab.select(&[text]).run(Command::Nudge(Vec2::X * 900.0)).saved("t")["frameId"], Value::Null);
}

#[test]
fn an_arrow_stops_at_boxes_that_get_their_labels_later() {
    for bends in [Bends::Sharp, Bends::Elbows] {
        let (mut lab, [first, second, _]) = Lab::with_column();
        let arrow = lab.draw_arrow(bends, (380, 140), (380, 300));
        assert_eq!(lab.rewrite(first, "One").rewrite(second, "Two").way(arrow), [(380, 186), (380, 254)]);
    }
}

#[test]
fn a_mirrored_arrow_keeps_its_label_upright_and_its_bend_in_the_selection() {
    let mut lab = Lab::going_on(1);
    let [arrow, _] = lab.open("mirror-label");
    let letters = |drawn: Drawn| -> Vec<Vec2> {
        drawing::triangles(&drawn)
            .pop()
            .unwrap()
            .0
            .vertices
            .iter()
            .map(|at| Vec2::from(*at) - drawn.label_center())
            .collect()
    };
    let before = letters(lab.record(arrow).drawn);
    let after = letters(lab.run(Command::SelectAll).run(Command::Flip(Axis::Across)).record(arrow).drawn);
    assert!(before.len() == after.len() && before.iter().zip(after).all(|(one, other)| one.distance(other) < 0.1));
    assert_eq!(lab.way(arrow), [(140, 0), (200, 150), (150, 300)]);
    let world = lab.world();
    let frame = world.resource::<Selection>().frame(world.resource(), world.resource()).unwrap();
    assert!(frame.contains(Vec2::new(199.0, 150.0)));
}

#[test]
fn labels_have_the_lines_that_they_have_in_excalidraw() {
    let mut lab = Lab::going_on(1);
    for shape in lab.open::<2>("mono-label") {
        assert_eq!(layout(&lab.record(shape).drawn).unwrap().lines().count(), 1);
    }
    let mut lab = Lab::going_on(1);
    let [shape] = lab.open("hand-font-edit");
    let label = lab.rewrite(shape, "Payment service handles refunds").saved("bt");
    assert!(label["text"] == "Payment service handles\nrefunds" && label["width"].as_f64() <= Some(250.0), "{label}");
}

#[test]
fn an_elbow_arrow_leaves_at_its_sides_and_goes_round() {
    let (mut lab, _) = Lab::with_column();
    let arrow = lab.draw_arrow(Bends::Elbows, (298, 460), (298, 140));
    assert_eq!(lab.bob().way(arrow), [(298, 460), (268, 460), (268, 140), (298, 140)]);
    assert_eq!(
        lab.ada().drag((268, 300), (148, 300)).bob().way(arrow),
        [(298, 460), (148, 460), (148, 140), (298, 140)]
    );
    let first_moved = [(298, 460), (266, 460), (266, 560), (148, 560), (148, 140), (298, 140)];
    assert_eq!(lab.ada().drag((223, 460), (223, 560)).bob().way(arrow), first_moved);
}

#[test]
fn an_elbow_arrow_goes_round_what_a_move_puts_in_its_way() {
    let (mut lab, _) = Lab::with_column();
    let arrow = lab.draw_arrow(Bends::Elbows, (380, 140), (380, 300));
    let before = lab.way(arrow);
    let live = lab.select(&[]).press((330, 260)).move_to((330, 620)).bob().way(arrow);
    assert!(live.len() == 6 && [268, 492].contains(&live[2].0) && live[5] == (380, 614), "{live:?}");
    assert_eq!(lab.ada().release().bob().way(arrow), live);
    assert_eq!(lab.ada().run(Command::Undo).bob().way(arrow), before);
}

#[test]
fn a_straight_arrow_that_gets_elbows_goes_round() {
    let (mut lab, _) = Lab::with_column();
    let arrow = lab.draw_arrow(Bends::Sharp, (299, 460), (299, 140));
    assert_eq!(
        lab.run(Command::Look(LookChange::Bends(Some(Bends::Elbows)))).way(arrow)[1..3],
        [(268, 460), (268, 140)]
    );
    assert_eq!(lab.run(Command::Undo).way(arrow).len(), 2);
}

#[test]
fn a_copy_lands_at_the_pointer() {
    let (mut lab, id) = Lab::with_box();
    lab.select(&[id]).run(Command::Copy).move_to((900, 500)).world().write_message(FileDrag::PasteDenied);
    let copy = lab.wait().selected();
    assert_eq!(lab.area(copy), area([800, 450, 1000, 550]));
}

#[test]
fn a_diamond_is_rounded_and_a_frame_without_a_name_is_called_frame() {
    let mut lab = Lab::going_on(1);
    let [round, frame, _, sharp] = lab.open("rounded-and-unnamed").map(|id| lab.record(id).drawn);
    let reaches_top = |it: &Drawn| drawing::hit::is_inside(it, it.area.px().center().with_y(it.area.px().min.y + 0.5));
    assert!(!reaches_top(&round) && reaches_top(&sharp));
    assert_eq!((frame.text, frame.look.color), (Content::tidied("Frame"), [0xbb; 3]));
    assert_eq!(lab.saved("f")["name"], Value::Null);
}

#[test]
fn a_detour_leaves_an_end_that_somebody_else_has_bound_elsewhere() {
    let (mut lab, [.., third]) = Lab::with_column();
    let arrow = lab.draw_arrow(Bends::Elbows, (380, 140), (380, 300));
    lab.select(&[arrow]).press((380, 254)).move_to((455, 460));
    lab.bob().press((330, 260)).move_to((330, 620));
    lab.ada().button(ButtonState::Released).bob().release().wait();
    assert_eq!(lab.record(arrow).drawn.holds[1].unwrap().shape, third);
    assert_eq!(lab.way(arrow).last(), Some(&(466, 460)));
}

#[test]
fn a_transparent_file_leaves_the_background_of_a_board_with_a_drawing() {
    let (mut lab, _) = Lab::with_column();
    lab.open::<4>("white-on-transparent");
    let file: Value = serde_json::from_slice(&lab.save().file.unwrap()).unwrap();
    assert_eq!(file["appState"]["viewBackgroundColor"], "#ffffff");
}
