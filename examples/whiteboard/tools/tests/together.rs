//! Two people use their tools on one shape at once. The numbers are those of faults that tldraw had to fix.

use super::*;
use web_time::Instant;

/// The handles of [`BOX`] that stretch and turn it.
const CORNER: (i32, i32) = (300, 200);
const ABOVE: (i32, i32) = (200, 74);

/// #10179 and #10171.
#[test]
fn a_shape_that_is_deleted_while_it_is_pressed_moved_resized_or_turned_stays_deleted() {
    let (mut lab, id) = Lab::with_box();
    for (from, to) in [((250, 100), (250, 100)), (ON_BOX, (400, 300)), (CORNER, (400, 300)), (ABOVE, (400, 300))] {
        lab.ada().select(&[id]).press(from).move_to(to);
        lab.bob().revise(id, Change::Erase);
        assert_eq!(lab.ada().move_to((to.0 + 1, to.1)).release().count(), 0);
        assert!(lab.get::<Selection>().is_empty() && lab.get::<Notice>().text().is_none());
        assert_eq!((lab.bob().run(Command::Undo).count(), lab.area(id)), (1, area(BOX)));
    }
}

#[test]
fn a_shape_that_is_deleted_during_a_drag_can_be_brought_back_until_the_next_press() {
    let (mut lab, id) = Lab::with_box();
    let lose = |lab: &mut Lab| {
        lab.ada().select(&[]).press(ON_BOX).move_to((150, 300)).bob().revise(id, Change::Erase).ada().release();
        assert!(!lab.get::<Lost>().is_empty());
    };
    lose(&mut lab);
    assert!(lab.bob().run(Command::Undo).ada().get::<Lost>().is_empty(), "it is back already");
    lose(&mut lab);
    assert_eq!(lab.press((900, 600)).release().run(Command::BringBack).count(), 0);
    lose(lab.bob().run(Command::Undo));
    assert_eq!(lab.run(Command::SwitchReadOnly).run(Command::BringBack).run(Command::SwitchReadOnly).count(), 0);
    lab.bob().run(Command::Undo).ada().press(ON_BOX).move_to((150, 300)).run(Command::Delete).release();
    assert!(lab.get::<Lost>().is_empty(), "she has deleted it herself");
    lose(lab.run(Command::Undo));
    let copy = *lab.run(Command::BringBack).run(Command::BringBack).get::<Selection>().ids().first().unwrap();
    assert_eq!((lab.bob().count(), lab.area(copy)), (1, area([100, 300, 300, 400])));
}

/// #10165.
#[test]
fn a_shape_can_be_dropped_into_a_frame_that_was_just_deleted() {
    let (mut lab, id) = Lab::with_box();
    let frame = lab.add(ShapeKind::Frame, [400, 50, 800, 300]);
    lab.ada().press(ON_BOX).move_to((550, 100));
    lab.bob().revise(frame, Change::Erase);
    assert_eq!((lab.ada().release().count(), lab.area(id)), (1, area([500, 100, 700, 200])));
}

#[test]
fn two_frames_that_are_dropped_into_each_other_form_no_circle() {
    let (mut lab, _) = Lab::with_box();
    let [a, b] = [[400, 300, 600, 400], [700, 300, 900, 400]].map(|corners| lab.add(ShapeKind::Frame, corners));
    lab.ada().press((450, 300)).bob().press((750, 300));
    lab.ada().move_to((600, 300)).bob().move_to((600, 300));
    lab.ada().release().bob().release();
    lab.ada().run(Command::Nudge(Vec2::X));
    assert_eq!([lab.bob().area(a), lab.area(b)], [area([551, 300, 751, 400]); 2], "each has moved once");
}

#[test]
fn a_group_goes_on_without_a_deleted_member_and_its_last_member_is_on_its_own() {
    let (mut lab, first) = Lab::with_box();
    let [second, third] = [400, 600].map(|left| lab.add(ShapeKind::Ellipse, [left, 100, left + 100, 200]));
    let selected_at =
        |lab: &mut Lab, x| lab.ada().select(&[]).press((x, 100)).release().get::<Selection>().ids().clone();
    lab.bob().propose(|drafts, room| drafts.edit(room, Revise::all([third], Change::Erase)));
    lab.ada().select(&[first, second, third]).run(Command::Group);
    assert_eq!(selected_at(&mut lab, 140), [first, second].into());
    lab.bob().revise(second, Change::Erase);
    assert_eq!(selected_at(&mut lab, 160), [first].into());
    lab.run(Command::Group).bob().run(Command::Undo);
    assert_eq!(selected_at(&mut lab, 180), [first, second].into(), "a member returns to its group");
}

/// #9215.
#[test]
fn a_drag_keeps_what_somebody_else_changes_in_the_meantime() {
    let wide = area([100, 100, 500, 200]);
    let turned = |area| Area { turn: 1 << 14, ..area };
    for (from, to, bobs, both) in [
        (ON_BOX, (150, 150), wide, area([100, 150, 500, 250])),
        (ABOVE, (400, 150), wide, turned(wide)),
        (CORNER, (500, 200), turned(area(BOX)), turned(wide)),
    ] {
        let (mut lab, id) = Lab::with_box();
        lab.ada().select(&[id]).press(from).move_to(to);
        lab.bob().place(id, bobs).revise(id, Change::Look(LookChange::Width(8)));
        assert_eq!((lab.ada().release().area(id), lab.record(id).drawn.look.width), (both, 8));
    }
}

#[test]
fn an_arrow_follows_two_shapes_that_two_people_drag() {
    let (mut lab, _) = Lab::with_box();
    lab.add(ShapeKind::Rectangle, [500, 100, 700, 200]);
    let arrow = lab.add(ShapeKind::Arrow, [300, 150, 500, 150]);
    lab.ada().press(ON_BOX).move_to((150, 120));
    lab.bob().drag((550, 100), (550, 300));
    assert!(lab.ada().release().connects(arrow, [[100, 120, 300, 220], [500, 300, 700, 400]]));
}

#[test]
fn an_arrow_follows_two_shapes_whose_moves_cross_on_the_way() {
    let (mut lab, _) = Lab::with_box();
    lab.add(ShapeKind::Rectangle, [500, 100, 700, 200]);
    let arrow = lab.add(ShapeKind::Arrow, [300, 150, 500, 150]);
    lab.cut_off_bob().drag((550, 100), (550, 300)).ada().drag(ON_BOX, (150, 120));
    assert!(lab.reconnect_bob().connects(arrow, [[100, 120, 300, 220], [500, 300, 700, 400]]));
    assert!(lab.run(Command::Undo).connects(arrow, [[100, 120, 300, 220], [500, 100, 700, 200]]));
}

/// #10372.
#[test]
fn undo_leaves_what_others_did_and_says_when_it_skips_a_step() {
    let (mut lab, id) = Lab::with_box();
    lab.select(&[id]).run(Command::Look(LookChange::Width(8))).run(Command::Nudge(Vec2::X));
    lab.bob().place(id, area([0, 0, 50, 50])).ada().run(Command::Undo);
    assert_eq!((lab.area(id), lab.record(id).drawn.look), (area([0, 0, 50, 50]), Toolbox::default().look));
    assert!(lab.get::<Notice>().text().is_some_and(|text| text.contains("an earlier one")));
    assert!(lab.bob().run(Command::Undo).get::<Notice>().text().is_none());
}

/// #10997.
#[test]
fn a_deleted_shape_does_not_return_with_somebody_who_changed_it_while_away() {
    let (mut lab, id) = Lab::with_box();
    lab.cut_off_bob().drag(ON_BOX, (400, 300));
    assert!(!lab.get::<Drafts>().is_empty());
    assert_eq!((lab.ada().revise(id, Change::Erase).count(), lab.bob().count()), (0, 1));
    assert_eq!((lab.reconnect_bob().ada().count(), lab.bob().count()), (0, 0));
    assert!(lab.get::<Shown>().preview.shown.is_empty());
}

#[test]
fn others_see_all_of_a_large_drag_until_it_is_abandoned() {
    let (mut lab, id) = Lab::with_box();
    let drawn = lab.record(id).drawn;
    lab.propose(|drafts, room| (1..200).try_for_each(|id| drafts.add(room, ElementId(id), &drawn, false)));
    assert!(
        lab.party.run_until(Duration::from_secs(60), |party| party.app(BOB).world().resource::<Board>().len() == 200)
    );
    lab.ada().run(Command::SelectAll).press(ON_BOX).move_to((160, 100)).wait().move_to((250, 100));
    let seen: Vec<_> = lab.bob().get::<Shown>().moving.values().map(|record| record.drawn.area).collect();
    assert_eq!(seen, [area([200, 100, 400, 200]); 200]);
    assert!(lab.ada().key(KeyCode::Escape).bob().get::<Shown>().moving.is_empty());
}

#[test]
fn what_was_written_in_a_deleted_shape_goes_to_the_clipboard() {
    let (mut lab, id) = Lab::with_box();
    lab.ada().select(&[id]).run(Command::Write).write("An idea");
    lab.bob().revise(id, Change::Erase);
    assert!(lab.ada().get::<Notice>().is_copying("An idea"));
    assert_eq!(lab.stop_writing().count(), 0);
}

#[test]
fn a_text_stays_where_somebody_else_moves_and_turns_it_during_writing() {
    let (mut lab, _) = Lab::with_box();
    let id = lab.add(ShapeKind::Text, [400, 100, 420, 125]);
    lab.ada().select(&[id]).run(Command::Write).write("Hi everybody");
    let moved = area([600, 300, 620, 325]).turned_to(1.0);
    let written = lab.bob().place(id, moved).ada().stop_writing().area(id);
    let beginning = |area: Area| area.turn_point(area.px().min);
    assert!(written.turn == moved.turn && written.width > moved.width);
    assert!(beginning(written).distance(beginning(moved)) < 0.2);
}

#[test]
fn an_empty_field_keeps_others_from_writing_there() {
    let (mut lab, id) = Lab::with_box();
    lab.ada().select(&[id]).run(Command::Write);
    assert!(lab.bob().select(&[id]).run(Command::Write).get::<Writing>().0.is_none());
    assert!(lab.ada().stop_writing().bob().run(Command::Write).get::<Writing>().0.is_some());
}

#[test]
fn a_text_is_saved_during_writing_and_undone_in_one_step() {
    for (at, count) in [((200, 150), 1), ((500, 400), 2)] {
        let (mut lab, _) = Lab::with_box();
        let before = lab.get::<Board>().digest();
        let id = lab.run(Command::Take(Tool::Text)).press(at).release().get::<Writing>().0.as_ref().unwrap().id;
        for text in ["One", "One two"] {
            let mut writing = lab.ada().write(text).world().resource_mut::<Writing>();
            writing.0.as_mut().unwrap().save_at = Some(Instant::now());
            assert_eq!(lab.wait().bob().record(id).drawn.text, Content::tidied(text));
        }
        lab.ada().write("One two three").stop_writing();
        assert_eq!(lab.run(Command::Undo).get::<Board>().digest(), before);
        assert_eq!(lab.run(Command::Redo).count(), count);
        assert_eq!(lab.record(id).drawn.text, Content::tidied("One two three"));
    }
}
