//! Tests of the commands that change elements. Many are about two people who change one element at once.

use super::*;
use crate::board::{Bends, COORDINATE_MAX, End, PlaceEnd, Point, Route, Shape, route::ROUTE_POINTS_MAX};
use crate::board::{FileFields, KeepFields, Picture, Placement};
use bevy_quorum::wire;

const LOOK: Look = Look::plain([1, 2, 3], 16);

fn area(x: i32, y: i32) -> Area {
    Area { x, y, width: 800, height: 400, turn: 0 }
}

impl Lab {
    fn add_shape(&mut self, who: NodeId, id: u64) -> Result<(), String> {
        let (id, kind, area) = (ElementId(id), ShapeKind::Rectangle, area(0, 0));
        self.play(who, &AddShape { id, continued: false, kind, area, look: LOOK, text: None, route: None, holds: None })
    }

    fn place(&mut self, who: NodeId, id: u64, area: Area) -> Result<(), String> {
        self.play(who, &Place::all([(ElementId(id), area)]).next().unwrap())
    }

    fn restyle(&mut self, who: NodeId, id: u64, change: LookChange) -> Result<(), String> {
        self.play(who, &Revise::all([ElementId(id)], Change::Look(change)).next().unwrap())
    }

    fn restack(&mut self, who: NodeId, ids: &[u64], to: StackPosition) -> Result<(), String> {
        let ids: Vec<_> = ids.iter().copied().map(ElementId).collect();
        self.play(who, &Restack::all(&ids, to)[0])
    }

    fn drawn(&mut self, id: u64) -> (Area, Look) {
        let record = self.board().get(ElementId(id)).unwrap();
        (record.drawn.area, record.drawn.look)
    }
}

#[test]
fn moving_and_recolouring_one_shape_at_once_both_hold() {
    let mut lab = Lab::new();
    lab.add_shape(ADA, 1).unwrap();
    lab.place(ADA, 1, area(80, 0)).unwrap();
    lab.restyle(BOB, 1, LookChange::Color([9; 3])).unwrap();
    assert_eq!(lab.drawn(1), (area(80, 0), Look { color: [9; 3], ..LOOK }));
    lab.undo(ADA).unwrap();
    assert_eq!(lab.drawn(1), (area(0, 0), Look { color: [9; 3], ..LOOK }), "Bob's colour stays");
}

#[test]
fn moving_one_end_keeps_the_other_unless_an_area_is_turned() {
    let mut lab = Lab::new();
    lab.add_shape(ADA, 1).unwrap();
    let mut place_end = |end, area| {
        let Place { areas, continued } = Place::all([(ElementId(1), area)]).next().unwrap();
        lab.play(BOB, &PlaceEnd { end, areas, continued }).map(|()| lab.drawn(1).0)
    };
    assert_eq!(place_end(End::Start, area(80, 8)), Ok(Area { width: 720, height: 392, ..area(80, 8) }));
    assert_eq!(place_end(End::Tip, area(-900, 0)), Ok(Area { width: -180, height: 392, ..area(80, 8) }));
    for (end, x) in [(End::Start, -COORDINATE_MAX), (End::Tip, COORDINATE_MAX - 800)] {
        assert!(place_end(end, area(x, 0)).ok().is_none_or(Area::is_valid));
    }
    let turned = Area { turn: 9, ..area(0, 0) };
    assert_eq!([place_end(End::Tip, turned), place_end(End::Tip, area(8, 8))], [Ok(turned), Ok(area(8, 8))]);
}

#[test]
fn of_two_moves_the_later_one_holds_and_only_its_author_can_undo_it() {
    let mut lab = Lab::new();
    lab.add_shape(ADA, 1).unwrap();
    lab.place(ADA, 1, area(80, 0)).unwrap();
    let larger = Area { width: 1600, ..area(0, 80) };
    lab.place(BOB, 1, larger).unwrap();
    assert_eq!(lab.drawn(1).0, larger, "place and size are one property");
    lab.undo(BOB).unwrap();
    assert_eq!(lab.drawn(1).0, area(80, 0));
    lab.undo(ADA).unwrap();
    assert_eq!(lab.drawn(1).0, area(0, 0), "Bob's move is as if it had never happened");
}

#[test]
fn a_deleted_shape_stays_deleted() {
    let mut lab = Lab::new();
    lab.add_shape(ADA, 1).unwrap();
    lab.erase(BOB, &[1]).unwrap();
    assert_eq!(lab.place(ADA, 1, area(80, 0)), refused("somebody else erased it first"));
    assert_eq!(lab.restyle(ADA, 1, LookChange::Width(8)), refused("somebody else erased it first"));
    assert!(lab.board().is_empty());
}

#[test]
fn undo_and_redo_return_to_the_same_board() {
    let mut lab = Lab::new();
    lab.draw(ADA, 1).unwrap();
    lab.add_shape(ADA, 2).unwrap();
    lab.place(ADA, 1, area(800, 80)).unwrap();
    lab.restyle(ADA, 2, LookChange::Fill(Some([7; 3]))).unwrap();
    lab.restack(ADA, &[1], StackPosition::Top).unwrap();
    lab.erase(ADA, &[2]).unwrap();
    let before = lab.board().digest();
    (0..6).for_each(|_| lab.undo(ADA).unwrap());
    assert!(lab.board().is_empty());
    (0..6).for_each(|_| lab.redo(ADA).unwrap());
    assert_eq!(lab.board().digest(), before);
}

#[test]
fn elements_keep_their_order_among_themselves_in_the_stack() {
    let mut lab = Lab::new();
    (1..=5).for_each(|id| lab.draw(ADA, id).unwrap());
    lab.restack(BOB, &[1, 2], StackPosition::Top).unwrap();
    assert_eq!(lab.shown(), [3, 4, 5, 1, 2]);
    lab.restack(BOB, &[5, 2], StackPosition::Bottom).unwrap();
    assert_eq!(lab.shown(), [5, 2, 3, 4, 1]);
    lab.restack(ADA, &[5, 1], StackPosition::Between(ElementId(3), ElementId(4))).unwrap();
    assert_eq!(lab.shown(), [2, 3, 5, 1, 4]);
    lab.draw(ADA, 6).unwrap();
    lab.erase(BOB, &[3]).unwrap();
    lab.restack(ADA, &[2], StackPosition::Between(ElementId(77), ElementId(4))).unwrap();
    assert_eq!(lab.shown(), [5, 1, 4, 6, 2], "without the neighbour, it goes to the top");
}

#[test]
fn a_picture_cannot_become_too_small_or_too_large() {
    let mut lab = Lab::new();
    let file = Blob::of(b"a picture", "png").unwrap();
    lab.play(ADA, &AddPicture { id: ElementId(1), area: area(0, 0), file, continued: false }).unwrap();
    let refusal = refused("the board can't show this so large or so far away");
    for bad in [Area { width: 0, ..area(0, 0) }, Area { height: -(1 << 18), ..area(0, 0) }] {
        assert_eq!(lab.place(BOB, 1, bad), refusal);
    }
    lab.place(BOB, 1, Area { width: -800, ..area(800, 0) }).unwrap();
    assert!(lab.board().get(ElementId(1)).is_some_and(|picture| picture.is_shown()));
}

#[test]
fn an_element_that_cannot_be_drawn_any_more_leaves_the_stack() {
    let mut lab = Lab::new();
    let file = Blob::of(b"a picture", "png").unwrap();
    lab.play(ADA, &AddPicture { id: ElementId(1), area: area(0, 0), file, continued: false }).unwrap();
    assert!(!lab.board().is_empty());
    let world = lab.0.app().world_mut();
    let picture = world.query_filtered::<Entity, With<Picture>>().single(world).unwrap();
    let area = Area { width: 0, ..area(0, 0) };
    world.entity_mut(picture).insert(Placement { area, writer: LogIndex(9) });
    assert!(lab.board().is_empty());
}

#[test]
fn places_and_looks_that_nobody_can_draw_are_refused() {
    let mut lab = Lab::new();
    lab.draw(ADA, 1).unwrap();
    lab.add_shape(ADA, 2).unwrap();
    let (edge, before) = (crate::board::stroke::COORDINATE_MAX, lab.board().digest());
    let refusal = refused("the board can't show this so large or so far away");
    assert_eq!(lab.restyle(BOB, 1, LookChange::Width(0)), refusal);
    assert_eq!(lab.restyle(BOB, 2, LookChange::Width(u16::MAX)), refusal);
    let off = Area { x: edge, ..area(0, 0) };
    let look = LOOK;
    let add = AddShape {
        id: ElementId(3),
        continued: false,
        kind: ShapeKind::Ellipse,
        area: off,
        look,
        text: None,
        route: None,
        holds: None,
    };
    assert_eq!(lab.play(BOB, &add), refused("the board can't show this shape"));
    assert_eq!(lab.board().digest(), before);
}

#[test]
fn grouping_and_locking_keep_each_other_and_are_undone_separately() {
    let mut lab = Lab::new();
    (1..=2).for_each(|id| lab.add_shape(ADA, id).unwrap());
    let tie = |change| Revise::all([ElementId(1), ElementId(2)], change).next().unwrap();
    lab.play(ADA, &tie(Change::Group(Some(7)))).unwrap();
    lab.play(BOB, &tie(Change::Lock(true))).unwrap();
    let ties = |lab: &mut Lab| lab.board().get(ElementId(2)).unwrap().ties;
    assert_eq!(ties(&mut lab), Ties { group: Some(7), is_locked: true });
    lab.undo(BOB).unwrap();
    assert_eq!(ties(&mut lab), Ties { group: Some(7), is_locked: false });
    lab.undo(ADA).unwrap();
    assert_eq!(ties(&mut lab), Ties::default());
}

#[test]
fn the_later_of_two_texts_holds() {
    let mut lab = Lab::new();
    let (id, text) = (ElementId(1), |text| Content::tidied(text).unwrap());
    let look = LOOK;
    let add = |text| AddShape {
        id,
        continued: false,
        kind: ShapeKind::Text,
        area: area(0, 0),
        look,
        text,
        route: None,
        holds: None,
    };
    assert_eq!(lab.play(ADA, &add(None)), refused("the board can't show this shape"));
    lab.play(ADA, &add(Some(text("Hello")))).unwrap();
    let rewrite = |new, x| Rewrite::new(id, Some(text(new)), area(x, 0));
    lab.play(ADA, &rewrite("Hello, Bob", 8)).unwrap();
    lab.play(BOB, &rewrite("Hello, Ada", 16)).unwrap();
    let says = |lab: &mut Lab| lab.board().get(id).unwrap().drawn.text.as_ref().unwrap().as_str().to_owned();
    assert_eq!(says(&mut lab), "Hello, Ada");
    lab.undo(BOB).unwrap();
    assert_eq!((says(&mut lab).as_str(), lab.drawn(1).0), ("Hello, Bob", area(8, 0)));
    let nothing = Rewrite::new(id, None, area(0, 0));
    assert_eq!(lab.play(BOB, &nothing), refused("the board can't show this so large or so far away"));
}

#[test]
fn people_write_in_shapes_but_not_on_lines() {
    let mut lab = Lab::new();
    lab.add_shape(ADA, 1).unwrap();
    lab.draw(ADA, 2).unwrap();
    let rewrite = |id, text| Rewrite::new(ElementId(id), Content::tidied(text), area(0, 0));
    lab.play(BOB, &rewrite(1, "Here")).unwrap();
    let says = |lab: &mut Lab| lab.board().get(ElementId(1)).unwrap().drawn.text.clone();
    assert_eq!(says(&mut lab), Content::tidied("Here"));
    lab.play(ADA, &rewrite(1, "")).unwrap();
    assert_eq!(says(&mut lab), None);
    lab.undo(ADA).unwrap();
    lab.undo(BOB).unwrap();
    assert_eq!(says(&mut lab), None, "Bob's text is gone");
    let [before, after] = ["", "no"].map(|text| {
        lab.play(BOB, &rewrite(2, text)).unwrap();
        lab.board().get(ElementId(2)).unwrap().drawn.clone()
    });
    assert_eq!(before, after);
}

#[test]
fn a_shape_has_space_for_the_longest_text() {
    let mut lab = Lab::new();
    lab.add_shape(ADA, 1).unwrap();
    let text = Content::tidied(&"a".repeat(crate::board::TEXT_BYTES_MAX));
    lab.play(ADA, &Rewrite::new(ElementId(1), text.clone(), area(0, 0))).unwrap();
    assert_eq!(lab.board().get(ElementId(1)).unwrap().drawn.text, text);
}

#[test]
fn only_the_author_adds_what_a_file_says_and_it_goes_with_the_element() {
    let mut lab = Lab::new();
    let keep = KeepFields::all(vec![(ElementId(1), FileFields::try_from("[{}]".to_owned()).unwrap())]).0.remove(0);
    let bytes = |lab: &mut Lab| lab.0.app().world().resource::<Totals>().bytes;
    lab.add_shape(ADA, 1).unwrap();
    lab.play(BOB, &keep).unwrap();
    assert_eq!(bytes(&mut lab), 0);
    (0..2).for_each(|_| lab.play(ADA, &keep).unwrap());
    assert_eq!(bytes(&mut lab), 4, "repeating it changes nothing");
    lab.undo(ADA).unwrap();
    lab.add_shape(ADA, 2).unwrap();
    assert_eq!(bytes(&mut lab), 0);
}

#[test]
fn each_part_of_a_look_is_undone_by_its_own_author() {
    let mut lab = Lab::new();
    lab.add_shape(ADA, 1).unwrap();
    lab.restyle(ADA, 1, LookChange::Color([9; 3])).unwrap();
    lab.restyle(BOB, 1, LookChange::Width(64)).unwrap();
    lab.undo(ADA).unwrap();
    assert_eq!((lab.shown(), lab.drawn(1).1), (vec![1], Look { width: 64, ..LOOK }));
    lab.undo(BOB).unwrap();
    lab.redo(ADA).unwrap();
    assert_eq!(lab.drawn(1).1, Look { color: [9; 3], ..LOOK });
}

#[test]
fn grouping_can_be_undone_after_somebody_else_has_locked_the_group() {
    let mut lab = Lab::new();
    lab.add_shape(ADA, 1).unwrap();
    let tie = |change| Revise::all([ElementId(1)], change).next().unwrap();
    lab.play(ADA, &tie(Change::Group(Some(7)))).unwrap();
    lab.play(BOB, &tie(Change::Lock(true))).unwrap();
    lab.undo(ADA).unwrap();
    assert_eq!(lab.board().get(ElementId(1)).unwrap().ties, Ties { group: None, is_locked: true });
}

#[test]
fn writing_keeps_a_move_that_its_author_has_not_seen() {
    let mut lab = Lab::new();
    lab.add_shape(ADA, 1).unwrap();
    let moved = Area { turn: 9, ..area(80, 80) };
    lab.place(BOB, 1, moved).unwrap();
    let grow = Rewrite::new(ElementId(1), Content::tidied("a"), Area { height: 600, ..area(0, 0) });
    for seen in [area(0, 0), area(i32::MAX, i32::MIN)] {
        lab.play(ADA, &Rewrite { seen: Some(seen), ..grow.clone() }).unwrap();
        assert_eq!(lab.drawn(1).0, Area { height: 600, ..moved });
    }
}

#[test]
fn malformed_routes_are_refused() {
    let mut lab = Lab::new();
    let mut add = |kind, x, count| {
        let route =
            Route { points: vec![Point { x, y: 0 }; count], bends: Bends::Curved, heads: [true; 2], gaps_px: [0; 2] };
        let (id, route) = (ElementId::random(), Some(route.into()));
        lab.play(
            ADA,
            &AddShape { id, continued: false, kind, area: area(0, 0), look: LOOK, text: None, route, holds: None },
        )
    };
    assert_eq!(add(ShapeKind::Arrow, 0, ROUTE_POINTS_MAX), Ok(()));
    assert_eq!(add(ShapeKind::Ellipse, 0, 2), refused("the board can't show this shape"));
    for (x, count) in [(0, 0), (0, 1), (0, ROUTE_POINTS_MAX + 1), (i32::MIN, 2)] {
        assert_eq!(add(ShapeKind::Arrow, x, count), refused("the board can't show this shape"));
    }
}

#[test]
fn stored_shapes_without_routes_can_be_read() {
    let (id, index, kind, area) = (ElementId(1), LogIndex(2), ShapeKind::Arrow, area(0, 0));
    let shape = Shape::migrate(0, &wire::encode(&(ADA, index, kind)).unwrap());
    assert_eq!(shape, Some(Shape { author: ADA, index, kind, route: None }));
    let add = AddShape::migrate(
        0,
        &wire::encode(&(id, true, kind, area, crate::board::stored::Look::from(LOOK), None::<Content>)).unwrap(),
    );
    assert_eq!(
        add,
        Some(AddShape { id, continued: true, kind, area, look: LOOK, text: None, route: None, holds: None })
    );
}
