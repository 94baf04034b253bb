//! Arrows stay bound to their shapes, and undo spares what others have made.

use super::*;
use crate::board::{AddShape, Bends, Kind};
use std::collections::BTreeMap;

const RIGHT: [i32; 4] = [500, 100, 700, 200];

impl Lab {
    /// Returns a board with two boxes and an arrow between them.
    fn with_arrow() -> (Self, [ElementId; 3]) {
        let (mut lab, left) = Self::with_box();
        let right = lab.add(ShapeKind::Rectangle, RIGHT);
        lab.run(Command::Take(Tool::Shape(ShapeKind::Arrow))).drag((300, 150), (500, 150));
        let arrow = lab.selected();
        (lab, [left, right, arrow])
    }

    pub(super) fn selected(&mut self) -> ElementId {
        *self.get::<Selection>().ids().first().unwrap()
    }

    fn tap_at(&mut self, at: (i32, i32)) -> &mut Self {
        self.press(at).release()
    }

    fn shapes_of(&mut self, arrow: ElementId) -> [Option<ElementId>; 2] {
        self.record(arrow).drawn.holds.map(|hold| Some(hold?.shape))
    }

    /// Returns whether an arrow ends at the outlines of these boxes, and crosses neither.
    pub(super) fn connects(&mut self, arrow: ElementId, boxes: [[i32; 4]; 2]) -> bool {
        let (corners, boxes) = (self.record(arrow).drawn.corners(), boxes.map(|it| area(it).px()));
        let mut way =
            corners.windows(2).flat_map(|ends| (0..=20).map(|step| ends[0].lerp(ends[1], step as f32 / 20.0)));
        let touches = boxes.iter().zip(self.area(arrow).ends()).all(|(shape, end)| shape.inflate(7.0).contains(end));
        touches && way.all(|at| boxes.iter().all(|shape| !shape.inflate(-10.0).contains(at)))
    }
}

#[test]
fn a_box_on_an_arrowhead_does_not_take_the_arrow_with_it() {
    let (mut lab, [left, right, arrow]) = Lab::with_arrow();
    let third = lab.add(ShapeKind::Rectangle, [500, 120, 560, 180]);
    lab.select(&[third]).run(Command::Nudge(Vec2::new(0.0, 300.0)));
    assert_eq!((lab.area(arrow), lab.shapes_of(arrow)), (area([300, 150, 500, 150]), [Some(left), Some(right)]));
}

#[test]
fn an_arrow_aims_again_when_its_shapes_change_sides() {
    for bends in [Bends::Sharp, Bends::Elbows] {
        let (mut lab, [_, right, arrow]) = Lab::with_arrow();
        lab.run(Command::Look(LookChange::Bends(Some(bends))));
        for place in [[-400, 130, -200, 230], [150, 500, 350, 600], [0, -300, 200, -200], RIGHT] {
            assert!(lab.place(right, area(place)).connects(arrow, [BOX, place]), "{bends:?} to {place:?}");
        }
        assert_eq!(lab.area(arrow), area([300, 150, 500, 150]));
    }
}

#[test]
fn an_arrow_follows_a_drag_and_outlasts_the_deletion_of_its_shape() {
    let (mut lab, [left, _, arrow]) = Lab::with_arrow();
    lab.select(&[]).press(ON_BOX).move_to((150, 400));
    assert!(lab.bob().get::<Shown>().moving[&arrow].drawn.area.ends()[0].y > 350.0, "others see it follow");
    let moved = lab.ada().release().area(arrow);
    assert_eq!(lab.bob().revise(left, Change::Erase).area(arrow), moved);
    assert!(lab.run(Command::Undo).ada().run(Command::Undo).connects(arrow, [BOX, RIGHT]));
}

#[test]
fn dragging_an_end_binds_it_elsewhere_and_dragging_the_middle_bends_the_arrow() {
    let (mut lab, [left, right, arrow]) = Lab::with_arrow();
    let third = lab.add(ShapeKind::Rectangle, [500, 400, 700, 500]);
    assert_eq!(lab.drag((500, 150), (500, 450)).shapes_of(arrow), [Some(left), Some(third)]);
    assert_eq!(lab.run(Command::Undo).shapes_of(arrow), [Some(left), Some(right)]);
    assert_eq!(lab.drag((500, 150), (450, 300)).shapes_of(arrow), [Some(left), None]);
    let corners = lab.run(Command::Undo).drag((400, 150), (400, 50)).record(arrow).drawn.corners();
    assert!(corners.len() == 3 && corners[1].distance(point((400, 50))) < 60.0, "{corners:?}");
    assert!(lab.connects(arrow, [BOX, RIGHT]) && lab.shapes_of(arrow) == [Some(left), Some(right)]);
}

#[test]
fn lines_are_clicked_out_and_a_closed_one_is_a_polygon() {
    let (mut lab, _) = Lab::with_box();
    let line = Command::Take(Tool::Shape(ShapeKind::Line));
    let id = lab
        .run(line)
        .tap_at((400, 400))
        .tap_at((500, 300))
        .tap_at((600, 400))
        .move_to((900, 9))
        .run(Command::Write)
        .selected();
    assert_eq!(lab.record(id).drawn.corners(), [(400, 400), (500, 300), (600, 400)].map(point));
    let id = lab.run(line).tap_at((400, 600)).tap_at((500, 500)).tap_at((600, 600)).tap_at((402, 601)).selected();
    assert_eq!(
        (lab.record(id).drawn.kind, lab.area(id)),
        (Kind::Shape(ShapeKind::Polygon), area([400, 500, 600, 600]))
    );
}

#[test]
fn enter_writes_the_label_of_an_arrow_which_moves_with_it() {
    let (mut lab, [_, right, arrow]) = Lab::with_arrow();
    lab.run(Command::Write).write("calls").stop_writing().place(right, area([900, 100, 1100, 200]));
    let drawn = lab.record(arrow).drawn;
    assert_eq!((drawn.label_center(), drawn.text, lab.count()), (point((600, 150)), Content::tidied("calls"), 3));
}

#[test]
fn arrows_of_stored_boards_are_bound_and_keep_their_labels_in_place() {
    let (mut lab, left) = Lab::with_box();
    let (id, kind, look, line) = (ElementId(1), ShapeKind::Arrow, Toolbox::default().look, area([304, 130, 600, 170]));
    let stored = AddShape { id, continued: false, kind, area: line, look, text: None, route: None, holds: None };
    let text = Drawn::shape(ShapeKind::Text, area([440, 130, 470, 155]), look, Content::tidied("Hi")).unwrap();
    lab.propose(|drafts, room| room.propose(&stored).and_then(|_| drafts.add(room, ElementId(2), &text, false)))
        .wait()
        .wait();
    assert!(lab.record(id).needs_adoption());
    let drawn = lab.select(&[left]).wait().wait().bob().record(id).drawn;
    assert_eq!((drawn.area, drawn.label_center(), drawn.text), (line, text.area.px().center(), text.text));
    assert_eq!((lab.shapes_of(id), lab.count()), ([Some(left), None], 2));
}

#[test]
fn a_faint_text_on_a_stored_arrow_stays_a_text() {
    let (mut lab, left) = Lab::with_box();
    let (id, kind, look, line) = (ElementId(1), ShapeKind::Arrow, Toolbox::default().look, area([304, 130, 600, 170]));
    let stored = AddShape { id, continued: false, kind, area: line, look, text: None, route: None, holds: None };
    let faint = Look { opacity: 30, ..look };
    let text = Drawn::shape(ShapeKind::Text, area([440, 130, 470, 155]), faint, Content::tidied("Hi")).unwrap();
    lab.propose(|drafts, room| room.propose(&stored).and_then(|_| drafts.add(room, ElementId(2), &text, false))).wait();
    lab.select(&[left]).wait().wait();
    assert_eq!((lab.shapes_of(id), lab.record(id).drawn.text, lab.count()), ([Some(left), None], None, 3));
}

#[test]
fn searches_for_many_lines_share_one_budget() {
    let (mut lab, [left, _, arrow]) = Lab::with_arrow();
    let (line, shown) = (lab.record(arrow).drawn, Shown::default());
    let holders = arrows::Holders::of(lab.get(), &shown);
    let found = (0..40_000).take_while(|_| holders.holds(&line)[0].is_some_and(|hold| hold.shape == left)).count();
    assert!((1_000..40_000).contains(&found) && holders.is_exhausted(), "{found}");
}

#[test]
fn an_arrow_stays_in_place_once_its_erased_shape_can_no_longer_come_back() {
    let (mut lab, [left, right, arrow]) = Lab::with_arrow();
    let moved = lab.place(left, area([100, 400, 300, 500])).area(arrow);
    lab.revise(left, Change::Erase).propose(|drafts, room| {
        let locks = (0..board::UNDO_MAX + 2).flat_map(|turn| Revise::all([right], Change::Lock(turn % 2 == 0)));
        drafts.edit(room, locks)
    });
    assert_eq!(lab.wait().wait().bob().area(arrow), moved);
    let world = lab.world();
    assert_eq!(world.query::<&board::Remains>().iter(world).count(), 1);
}

#[test]
fn undo_leaves_a_note_in_which_somebody_else_has_written_and_says_so() {
    let (mut lab, id) = Lab::with_box();
    lab.bob().select(&[id]).run(Command::Write).write("Mine").stop_writing();
    assert_eq!(lab.ada().run(Command::Undo).count(), 1);
    assert!(lab.get::<Notice>().text().is_some_and(|text| text.contains("stays")));
    assert_eq!(lab.bob().run(Command::Undo).ada().run(Command::Undo).count(), 0);
}

#[test]
fn keys_for_a_note_that_somebody_else_is_editing_switch_no_tools() {
    let (mut lab, id) = Lab::with_box();
    lab.bob().select(&[id]).run(Command::Write).write("Mine");
    lab.ada().select(&[id]).run(Command::Write).key(KeyCode::KeyE).key(KeyCode::Backspace);
    assert_eq!((lab.get::<Toolbox>().tool, lab.count()), (Tool::Select, 1));
    assert_eq!(lab.key(KeyCode::Escape).key(KeyCode::KeyR).get::<Toolbox>().tool, Tool::Shape(ShapeKind::Rectangle));
}

#[test]
fn groups_nest_and_a_long_text_arrives_whole() {
    let (mut lab, ids) = Lab::with_arrow();
    let inner = lab.select(&ids[..2]).run(Command::Group).record(ids[0]).groups;
    assert_eq!(lab.select(&ids).run(Command::Group).record(ids[0]).groups.as_slice().len(), 2);
    assert_eq!(lab.run(Command::Ungroup).record(ids[0]).groups, inner);
    let text = "ä word ".repeat(1_000);
    lab.select(&ids[..1]).run(Command::Write).write(&text).stop_writing();
    assert_eq!(lab.bob().record(ids[0]).drawn.text, Content::tidied(&text));
    assert_eq!(lab.ada().run(Command::Undo).record(ids[0]).drawn.text, None);
}

/// Each text names its author, and each arrow's shapes are noted whenever somebody drags an end.
#[test]
fn three_people_at_random_never_rebind_an_arrow_or_undo_another_persons_text() {
    use crate::board::{Assign, BoardPlugin, End, Hold, Property, Reapply, Revert, Rewrite};
    use bevy_quorum::{playtest::Rehearsal, raft::NodeId};

    for seed in bevy_quorum_test_support::seeds::seeds("ARROW_SEEDS", 10) {
        let mut random = blake3::Hasher::new().update(&seed.to_le_bytes()).finalize_xof();
        let mut below = |limit: u64| {
            let mut bytes = [0; 8];
            random.fill(&mut bytes);
            u64::from_le_bytes(bytes) % limit
        };
        let mut room = Rehearsal::new(|app| _ = app.add_plugins(BoardPlugin));
        let mut dragged: BTreeMap<(ElementId, usize), Vec<u64>> = BTreeMap::new();
        let mut writers = BTreeMap::new();
        for step in 0..150 {
            let before = room.app().world().resource::<Board>().clone();
            let (who, shape, arrow) = (below(3), ElementId(1 + below(6)), ElementId(11 + below(4)));
            let (node, look, end) = (NodeId(who + 1), Toolbox::default().look, End::BOTH[below(2) as usize]);
            let (x, y) = (below(900) as i32, below(900) as i32);
            let (place, id) = (area([x, y, x + 90, y + 60]), [shape, arrow][below(2) as usize]);
            let hold =
                before.get(shape).and_then(|it| Hold::new(shape, it.drawn.area, it.drawn.area.px().min, Vec2::ZERO));
            let (kind, action) = (if id == shape { ShapeKind::Rectangle } else { ShapeKind::Arrow }, below(12));
            let text = Content::tidied(&format!("text {step}"));
            _ = match action {
                0..=2 => room.play(
                    node,
                    &AddShape {
                        id,
                        continued: false,
                        kind,
                        area: place,
                        look,
                        text: None,
                        route: None,
                        holds: Some([None; 2]),
                    },
                ),
                3 => room.play(node, &Place::all([(id, place)]).next().unwrap()),
                4 | 5 => room
                    .play(node, &Assign { id: arrow, properties: vec![Property::Hold(end, hold)], continued: false }),
                6 => room.play(node, &Revise::all([id], Change::Erase).next().unwrap()),
                7 | 8 => room.play(node, &Rewrite::new(id, text.clone(), place)),
                9 | 10 => room.play(node, &Revert),
                _ => room.play(node, &Reapply),
            };
            writers.insert(text.unwrap().as_str().to_owned(), who);
            if matches!(action, 4 | 5) {
                dragged.entry((arrow, end as usize)).or_default().push(who);
            }
            let after = room.app().world().resource::<Board>();
            for (id, old) in before.shown() {
                let new = after.get(id).filter(|record| record.is_shown()).map(|record| &record.drawn);
                if let Some(text) =
                    old.drawn.text.as_ref().filter(|text| matches!(action, 9 | 10) && writers[text.as_str()] != who)
                {
                    assert_eq!(new.and_then(|new| new.text.as_ref()), Some(text), "seed {seed}, step {step}");
                }
                for (side, new) in new.iter().flat_map(|new| new.holds.into_iter().enumerate()) {
                    // Undo and redo may take back their author's own drag.
                    let is_own =
                        matches!(action, 4 | 5 | 9..) && dragged.get(&(id, side)).is_some_and(|it| it.contains(&who));
                    let [old, new] = [old.drawn.holds[side], new].map(|hold| Some(hold?.shape));
                    assert!(old == new || is_own, "seed {seed}, step {step}");
                }
            }
            for (_, line) in after.shown() {
                for (hold, at) in line.drawn.holds.into_iter().zip(line.drawn.area.ends()) {
                    let shape = hold.and_then(|hold| after.get(hold.shape).filter(|it| it.drawn.area != hold.seen));
                    assert!(
                        shape.is_none_or(|it| it.drawn.area.px().inflate(30.0).contains(at)),
                        "seed {seed}, step {step}"
                    );
                }
            }
        }
    }
}
