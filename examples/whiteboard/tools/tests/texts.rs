//! What happens around a text while people write or change it.

use super::*;
use crate::board::{Rewrite, Typeface};
use web_time::Instant;

const RED: [u8; 3] = [200, 0, 0];

impl Lab {
    fn start_writing(&mut self, at: (i32, i32)) -> ElementId {
        self.run(Command::Take(Tool::Text)).press(at).release().get::<Writing>().0.as_ref().unwrap().id
    }

    /// Skips the time until the text is proposed.
    fn save_text(&mut self) -> &mut Self {
        self.world().resource_mut::<Writing>().0.as_mut().unwrap().save_at = Some(Instant::now());
        self.wait()
    }

    /// Writes as the outbox of release 3 does: without the command that would bring an erased shape back.
    fn rewrite_without_sparing(&mut self, id: ElementId, text: &str) -> &mut Self {
        let rewrite = Rewrite::new(id, Content::tidied(text), self.area(id));
        self.propose(|drafts, room| {
            drafts.edit(room, [rewrite])?;
            drafts.texts.keep(id, Content::tidied(text), drafts.latest());
            Ok(())
        })
        .wait()
    }
}

#[test]
fn a_finished_text_is_selected() {
    let (mut lab, _) = Lab::with_box();
    let id = lab.start_writing((500, 400));
    lab.write("Hello").stop_writing().run(Command::Look(LookChange::Color(RED)));
    assert_eq!(lab.record(id).drawn.look.color, RED);
}

#[test]
fn the_panel_changes_a_text_while_it_is_written() {
    for is_saved in [false, true] {
        let (mut lab, _) = Lab::with_box();
        let id = lab.start_writing((500, 400));
        if is_saved {
            lab.write("Hel").save_text();
        }
        lab.write("Hello").run(Command::Look(LookChange::Color(RED))).run(Command::TextSize(36.0));
        let drawn = lab.write("Hello you").stop_writing().bob().record(id).drawn;
        assert_eq!((drawn.look.color, font_size(&drawn).map(f32::round)), (RED, Some(36.0)));
        assert_eq!((drawn.text, lab.ada().run(Command::Undo).count()), (Content::tidied("Hello you"), 1));
    }
}

#[test]
fn choosing_a_tool_ends_a_text_and_keeps_that_tool() {
    let (mut lab, _) = Lab::with_box();
    lab.start_writing((500, 400));
    assert_eq!(lab.write("Hello").run(Command::Take(Tool::Pen)).count(), 2);
    assert_eq!(lab.drag((20, 400), (90, 400)).drag((20, 450), (90, 450)).count(), 4);
}

#[test]
fn a_shape_stays_tall_enough_for_its_text() {
    let (mut lab, id) = Lab::with_box();
    // The heights below are those of this font.
    lab.revise(id, Change::Look(LookChange::Typeface(Some(Typeface::Sans))));
    lab.select(&[id]).run(Command::Write).write("one two\nthree").stop_writing();
    assert_eq!(lab.area(id), area(BOX));
    let height = |lines: f32, font_size: f32| lines * 1.25 * font_size + 2.0 * crate::drawing::letters::PADDING_PX;
    assert_eq!(lab.run(Command::TextSize(36.0)).area(id).px().height(), height(2.0, 36.0));
    let middle = lab.area(id).px().center().y as i32;
    assert_eq!(lab.drag((300, middle), (220, middle)).area(id).px().size(), Vec2::new(120.0, height(3.0, 36.0)));
    let before = lab.area(id);
    assert_eq!(lab.drag((160, 100), (160, 200)).area(id), before);
}

#[test]
fn a_shape_grows_while_its_text_is_typed() {
    let (mut lab, id) = Lab::with_box();
    let seen = lab.select(&[id]).run(Command::Write).write("1\n2\n3\n4\n5").get::<Shown>().moving[&id].drawn.area;
    assert!(seen.height > area(BOX).height && lab.stop_writing().area(id) == seen);
}

#[test]
fn an_arrow_follows_a_text_that_changes_its_size() {
    let (mut lab, _) = Lab::with_box();
    let id = lab.start_writing((400, 400));
    let first = lab.write("A rather long text").stop_writing().area(id).px();
    let arrow = lab.add(ShapeKind::Arrow, [900, 400, first.max.x as i32 + 4, 400]);
    let gap = |lab: &mut Lab| (lab.area(arrow).ends()[1].x - lab.area(id).px().max.x).round();
    let (before, digest) = (gap(&mut lab), lab.get::<Board>().digest());
    lab.run(Command::Write).write("Short").save_text().write("Less").stop_writing();
    assert!(gap(&mut lab) == before && lab.area(id).px().width() < first.width() / 2.0);
    assert_eq!(gap(lab.run(Command::TextSize(36.0))), before);
    assert_eq!(lab.run(Command::Undo).run(Command::Undo).get::<Board>().digest(), digest);
}

#[test]
fn a_finished_text_goes_to_the_clipboard_if_its_shape_was_deleted_in_the_meantime() {
    let (mut lab, id) = Lab::with_box();
    let kept = lab.add(ShapeKind::Ellipse, [400, 100, 600, 200]);
    lab.cut_off_bob().rewrite_without_sparing(id, "An").rewrite_without_sparing(id, "An idea");
    lab.select(&[kept]).run(Command::Write).write("Another").stop_writing();
    assert!(lab.ada().revise(id, Change::Erase).reconnect_bob().get::<Notice>().is_copying("An idea"));
}

#[test]
fn a_finished_text_goes_to_the_clipboard_if_its_author_may_no_longer_draw() {
    let (mut lab, id) = Lab::with_box();
    lab.cut_off_bob().select(&[id]).run(Command::Write).write("An").save_text().write("An idea").stop_writing();
    let bob = lab.party.room(BOB).status().node.unwrap();
    lab.party.room(ADA).set_permission(bob, Permission::Viewer).unwrap();
    lab.party.run_for(Duration::from_secs(5));
    assert!(lab.reconnect_bob().get::<Notice>().is_copying("An idea"));
}

#[test]
fn a_finished_and_an_unfinished_text_go_to_the_clipboard_together() {
    let (mut lab, first) = Lab::with_box();
    let second = lab.add(ShapeKind::Ellipse, [400, 100, 600, 200]);
    lab.cut_off_bob().rewrite_without_sparing(first, "One");
    lab.select(&[second]).run(Command::Write).write("Two");
    let notice = lab.ada().select(&[first, second]).run(Command::Delete).reconnect_bob().get::<Notice>();
    assert!(notice.is_copying("One\n\nTwo") || notice.is_copying("Two\n\nOne"));
}

#[test]
fn the_undo_button_takes_back_the_text_that_is_being_written() {
    let (mut lab, _) = Lab::with_box();
    lab.start_writing((500, 400));
    assert_eq!(lab.write("Hel").save_text().write("Hello").run(Command::Undo).count(), 1);
    assert!(!lab.get::<Notice>().is_copying("Hello"));
    assert_eq!(lab.run(Command::Redo).count(), 2);
}

#[test]
fn of_two_people_who_write_in_one_shape_the_overwritten_one_keeps_their_text() {
    let (mut lab, id) = Lab::with_box();
    lab.cut_off_bob().select(&[id]).run(Command::Write).write("Bob's").save_text();
    lab.ada().select(&[id]).run(Command::Write).write("Ada's").save_text();
    assert!(lab.reconnect_bob().get::<Writing>().0.is_some());
    assert!(lab.ada().get::<Notice>().is_copying("Ada's") && lab.get::<Writing>().0.is_none());
    assert_eq!(lab.record(id).drawn.text, Content::tidied("Bob's"));
}

#[test]
fn what_is_being_typed_reaches_the_board_before_saving_leaving_or_closing_the_window() {
    let endings: [fn(&mut World); 3] = [
        |world| _ = world.write_message(Command::Save(crate::formats::Format::Svg)),
        |world| _ = world.write_message(Command::Toggle(Open::Boards)),
        |world| _ = world.write_message(WindowCloseRequested { window: WINDOW }),
    ];
    for end in endings {
        let (mut lab, id) = Lab::with_box();
        end(lab.select(&[id]).run(Command::Write).write("Last words").world());
        assert_eq!(lab.wait().bob().record(id).drawn.text, Content::tidied("Last words"));
    }
}
