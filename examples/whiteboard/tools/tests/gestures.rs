//! What one person does with a mouse, a pen or a finger.

use super::*;
use TouchPhase::{Canceled, Ended, Moved, Started};

#[test]
fn arrows_follow_only_the_shapes_that_they_touch() {
    let (mut lab, _) = Lab::with_box();
    let ends = [[500, 120, 290, 120], [150, 150, 250, 150], [500, 180, 300, 180]];
    let [touching, inside, locked] = ends.map(|ends| lab.add(ShapeKind::Arrow, ends));
    lab.revise(locked, Change::Lock(true)).drag(ON_BOX, (150, 110));
    lab.run(Command::Take(Tool::Pen)).drag((500, 20), (500, 300));
    lab.run(Command::Take(Tool::Select)).drag((500, 50), (600, 50));
    assert_eq!([touching, inside].map(|id| lab.area(id)), [[500, 120, 290, 130], ends[1]].map(area));
    assert!(lab.area(locked).ends()[1].y > 184.0, "a lock doesn't loosen an arrow");
}

#[test]
fn an_arrow_from_outside_follows_the_smallest_empty_shape_that_it_leads_into() {
    let (mut lab, _) = Lab::with_box();
    lab.add(ShapeKind::Rectangle, [20, 20, 600, 600]);
    lab.add(ShapeKind::Ellipse, [700, 100, 1100, 500]);
    let [into_box, beside_ellipse] =
        [[900, 20, 200, 150], [650, 20, 705, 105]].map(|ends| lab.add(ShapeKind::Arrow, ends));
    assert_eq!(lab.drag((20, 400), (30, 400)).area(into_box), area([900, 20, 200, 150]));
    assert_eq!(lab.select(&[]).drag((150, 200), (150, 220)).area(into_box), area([900, 20, 200, 170]));
    assert_eq!(lab.drag((900, 500), (900, 520)).area(beside_ellipse), area([650, 20, 705, 105]));
}

#[test]
fn an_arrow_follows_an_empty_shape_on_a_filled_one() {
    let (mut lab, _) = Lab::with_box();
    let background = lab.add(ShapeKind::Rectangle, [400, 50, 1000, 500]);
    lab.revise(background, Change::Look(LookChange::Fill(Some([9; 3]))))
        .add(ShapeKind::Rectangle, [500, 100, 700, 300]);
    let arrow = lab.add(ShapeKind::Arrow, [900, 200, 600, 200]);
    assert_eq!(lab.drag((550, 100), (550, 120)).area(arrow), area([900, 200, 600, 220]));
}

#[test]
fn a_new_arrow_stops_at_the_edges_of_shapes_and_is_attached_there() {
    let (mut lab, left) = Lab::with_box();
    let [right, overlapping] = [500, 650].map(|x| lab.add(ShapeKind::Ellipse, [x, 100, x + 200, 200]));
    let draw = |lab: &mut Lab, from, to| {
        lab.run(Command::Take(Tool::Shape(ShapeKind::Arrow))).drag((from, 150), (to, 150));
        let id = *lab.get::<Selection>().ids().first().unwrap();
        (id, lab.area(id).ends().map(|end| end.x.round()))
    };
    assert_eq!(draw(&mut lab, 200, 600).1, [306.0, 494.0], "the shapes are empty");
    lab.run(Command::Undo).select(&[left, right, overlapping]).run(Command::Look(LookChange::Fill(Some([9; 3]))));
    assert_eq!([draw(&mut lab, 150, 250).1, draw(&mut lab, 600, 750).1], [[150.0, 250.0], [600.0, 750.0]]);
    lab.run(Command::Take(Tool::Shape(ShapeKind::Arrow))).press((200, 130));
    let quick = *lab.point_at((400, 130)).point_at((600, 130)).release().get::<Selection>().ids().first().unwrap();
    assert!(lab.area(quick).ends()[1].x < 520.0, "the motions and the release share a frame");
    let (arrow, ends) = draw(&mut lab, 200, 600);
    assert_eq!(ends, [306.0, 494.0]);
    assert_eq!(lab.select(&[left, right]).run(Command::Nudge(Vec2::Y)).area(arrow).ends().map(|end| end.y), [151.0; 2]);
}

#[test]
fn a_handle_never_distorts_a_text() {
    let (mut lab, shape) = Lab::with_box();
    let text = lab.add(ShapeKind::Text, [400, 100, 500, 200]);
    assert_eq!(lab.select(&[text]).drag((500, 200), (600, 210)).area(text), area([400, 100, 600, 300]));
    assert_eq!(lab.select(&[shape, text]).drag((600, 300), (1100, 310)).area(text), area([700, 100, 1100, 500]));
}

#[test]
fn a_picture_keeps_its_proportions_unless_shift_is_held() {
    let ((mut lab, _), id) = (Lab::with_box(), ElementId(1));
    let file = Blob::of(b"a picture", "png").unwrap();
    let add = board::AddPicture { id, area: area([400, 100, 500, 200]), file, continued: false };
    lab.propose(|drafts, room| drafts.add_picture(room, add, 100)).wait().select(&[id]);
    assert_eq!(lab.drag((500, 200), (600, 210)).area(id), area([400, 100, 600, 300]));
    assert_eq!(lab.key(KeyCode::ShiftLeft).drag((600, 300), (700, 310)).area(id), area([400, 100, 700, 310]));
}

#[test]
fn a_finger_selects_with_a_lasso_once_it_is_switched_on() {
    let (mut lab, id) = Lab::with_box();
    let circle = |lab: &mut Lab| {
        lab.touch(Started, (50, 50)).touch(Moved, (400, 50)).touch(Moved, (400, 300)).touch(Moved, (50, 300));
        lab.touch(Ended, (50, 300)).wait().wait().get::<Selection>().ids().contains(&id)
    };
    assert!(!circle(&mut lab));
    assert!(circle(lab.run(Command::SwitchLasso)));
}

#[test]
fn arrows_follow_mirrored_shapes() {
    let (mut lab, left) = Lab::with_box();
    let right = lab.add(ShapeKind::Rectangle, [500, 100, 700, 200]);
    let arrow = lab.add(ShapeKind::Arrow, [400, 400, 200, 200]);
    let [start, tip] = lab.select(&[left, right]).run(Command::Flip(Axis::Across)).area(arrow).ends();
    assert!(start == point((400, 400)) && (500.0..700.0).contains(&tip.x) && (tip.y - 200.0).abs() < 2.0, "{tip}");
}

#[test]
fn a_locked_text_keeps_its_words_its_look_and_its_size() {
    let (mut lab, _) = Lab::with_box();
    let id = lab.add(ShapeKind::Text, [400, 100, 420, 125]);
    let before = lab.revise(id, Change::Lock(true)).record(id).drawn;
    lab.select(&[id]).run(Command::Look(LookChange::Color([9; 3]))).run(Command::TextSize(36.0));
    assert!(lab.run(Command::Write).get::<Writing>().0.is_none());
    lab.run(Command::Take(Tool::Text)).press((410, 110)).release().write("Other").stop_writing();
    assert_eq!(lab.record(id).drawn, before);
}

#[test]
fn alt_copies_only_when_a_drag_is_completed() {
    let (mut lab, id) = Lab::with_box();
    assert_eq!(lab.key(KeyCode::AltLeft).press((130, 100)).release().count(), 1);
    lab.press((170, 100)).move_to((400, 300));
    let shows_both = |shown: &Shown| shown.shows(id) && shown.moving.contains_key(&id);
    assert!(shows_both(lab.bob().get()) && shows_both(lab.ada().get()));
    assert_eq!(lab.key(KeyCode::Escape).release().count(), 1);
    let copy = *lab.drag(ON_BOX, (150, 300)).get::<Selection>().ids().first().unwrap();
    assert_eq!((lab.count(), lab.area(id), lab.area(copy)), (2, area(BOX), area([100, 300, 300, 400])));
}

/// The cancelled touch is tldraw's #10464.
#[test]
fn escape_and_a_cancelled_touch_leave_no_trace() {
    let (mut lab, _) = Lab::with_box();
    let before = lab.get::<Board>().digest();
    for tool in [Tool::Select, Tool::Eraser, Tool::Frame, Tool::Pen] {
        lab.ada().run(Command::Take(tool)).press(ON_BOX).move_to((400, 300)).key(KeyCode::Escape).release();
        lab.touch(Started, (250, 100)).touch(Moved, (400, 300)).touch(Canceled, (400, 300));
        assert_eq!((lab.get::<Pointer>().pressed, lab.get::<Board>().digest()), (None, before), "{tool:?}");
        assert_eq!(lab.bob().get::<People>().live_strokes().count(), 0);
    }
    assert_eq!(lab.ada().touch(Started, ON_BOX).touch(Ended, ON_BOX).count(), 2, "the next touch draws");
}

/// tldraw's #10346.
#[test]
fn a_palm_does_not_disturb_the_pen() {
    let (mut lab, _) = Lab::with_box();
    lab.run(Command::Take(Tool::Pen)).touch(Started, (600, 500)).touch(Moved, (620, 500));
    lab.get::<pen_pressure::PenPressure>().record(point((400, 300)), board::Pressure(60));
    lab.press((400, 300)).touch(Ended, (620, 500)).touch(Started, (640, 500)).touch(Moved, (660, 520));
    lab.move_to((500, 300)).release().touch(Moved, (680, 520)).touch(Ended, (680, 520));
    let drawn: Vec<_> = lab.get::<Board>().shown().map(|(_, record)| record.drawn.area).collect();
    assert_eq!(drawn, [BOX, [400, 300, 500, 300]].map(area));
}

#[test]
fn a_long_press_opens_the_menu_but_a_pause_in_a_drag_does_not() {
    let (mut lab, _) = Lab::with_box();
    lab.touch(Started, ON_BOX).touch(Moved, (150, 300)).wait().wait().wait().touch(Ended, (150, 300));
    assert_eq!(*lab.get::<Open>(), Open::Nothing);
    lab.run(Command::Take(Tool::Pen)).touch(Started, (600, 500)).wait().wait().touch(Ended, (600, 500));
    assert_eq!((*lab.get::<Open>(), lab.count(), lab.get::<Toolbox>().tool), (Open::Menu, 1, Tool::Pen));
    assert_eq!(lab.run(Command::SelectAll).get::<Toolbox>().tool, Tool::Select);
}

#[test]
fn a_finger_reaches_a_handle_from_further_away() {
    let (mut lab, id) = Lab::with_box();
    lab.select(&[id]).touch(Started, (314, 214)).touch(Moved, (414, 314)).touch(Ended, (414, 314));
    assert_eq!(lab.area(id), area([100, 100, 400, 300]));
}

#[test]
fn shift_keeps_a_move_straight_and_gives_a_line_a_round_angle() {
    let (mut lab, id) = Lab::with_box();
    assert_eq!(lab.select(&[id]).key(KeyCode::ShiftLeft).drag(ON_BOX, (250, 120)).area(id), area([200, 100, 400, 200]));
    assert!(lab.press((260, 100)).release().get::<Selection>().is_empty(), "a click still deselects");
    let line = lab.add(ShapeKind::Line, [500, 300, 600, 300]);
    assert_eq!(lab.select(&[line]).drag((600, 300), (503, 500)).area(line), area([500, 300, 500, 500]));
}

#[test]
fn the_command_key_makes_elements_snap() {
    let (mut lab, id) = Lab::with_box();
    lab.add(ShapeKind::Rectangle, [500, 400, 700, 500]);
    assert_eq!(lab.key(KeyCode::SuperLeft).drag(ON_BOX, (547, 100)).area(id), area([500, 100, 700, 200]));
}

#[test]
fn writers_are_warned_only_about_letters_that_no_font_has() {
    let (mut lab, id) = Lab::with_box();
    for (text, is_missing) in [("東京 서울 عمان חיפה दिल्ली ไทย", false), ("தமிழ்", true)]
    {
        let warning = lab.select(&[id]).run(Command::Write).write(text).stop_writing().get::<Notice>().text();
        assert_eq!(warning.is_some_and(|warning| warning.contains("as boxes")), is_missing, "{text}");
        assert_eq!(lab.record(id).drawn.text, Content::tidied(text));
    }
}

#[test]
fn holding_an_arrow_key_is_one_step() {
    let (mut lab, id) = Lab::with_box();
    lab.select(&[id]).key(KeyCode::ArrowDown).key(KeyCode::ArrowRight);
    for _ in 0..3 {
        let (key_code, logical_key, state) = (KeyCode::ArrowRight, Key::ArrowRight, ButtonState::Pressed);
        lab.send(KeyboardInput { key_code, logical_key, state, text: None, repeat: true, window: WINDOW }).wait();
    }
    assert_eq!(lab.area(id), area([104, 101, 304, 201]));
    assert_eq!(lab.run(Command::Undo).area(id), area([100, 101, 300, 201]));
}

#[test]
fn the_eraser_takes_a_filled_shape_from_inside_unless_it_touches_something_on_it() {
    let (mut lab, id) = Lab::with_box();
    assert_eq!(lab.run(Command::Take(Tool::Eraser)).drag((150, 150), (250, 150)).count(), 1, "the shape is empty");
    lab.revise(id, Change::Look(LookChange::Fill(Some([9; 3])))).add(ShapeKind::Line, [200, 120, 200, 180]);
    assert!(lab.drag((150, 150), (250, 150)).count() == 1 && lab.record(id).is_shown());
    assert_eq!(lab.drag((150, 150), (250, 150)).count(), 0);
}

#[test]
fn keys_change_nothing_behind_a_dialog() {
    let (mut lab, id) = Lab::with_box();
    assert_eq!(lab.select(&[id]).run(Command::Toggle(Open::Help)).key(KeyCode::Backspace).count(), 1);
    assert_eq!(lab.key(KeyCode::Escape).key(KeyCode::Delete).count(), 0);
}
