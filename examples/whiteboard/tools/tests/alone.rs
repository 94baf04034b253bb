//! A person who is cut off from the others adds pictures and files, and saves the board.

use super::*;
use crate::{
    board::{AddPicture, FileFields},
    formats::{Format, Item},
    transfer::{Reason, Save, Saved, draw_queue::DrawQueue},
};
use bevy::ecs::message::MessageCursor;

const PICTURE: ElementId = ElementId(1);

impl Lab {
    /// Proposes a picture. Unless `is_shared`, nobody has its file.
    fn add_picture(&mut self, is_shared: bool) -> &mut Self {
        self.propose(|drafts, room| {
            let file = if is_shared { room.add_blob(&b"pixels"[..], "png").ok() } else { Blob::of(b"pixels", "png") };
            let (area, file) = (area([400, 100, 500, 200]), file.unwrap());
            drafts.add_picture(room, AddPicture { id: PICTURE, area, file, continued: false }, 100)
        });
        self.wait()
    }

    fn sees_picture(&mut self) -> bool {
        let world = self.world();
        world.resource::<Shown>().pictures(world.resource()).any(|(_, record)| record.file.is_some())
    }

    pub(super) fn save(&mut self) -> Saved {
        let mut cursor = MessageCursor::<Saved>::default();
        self.world().write_message(Save { format: Format::Excalidraw, reason: Reason::Download, only: default() });
        // The file is written on another thread, so much virtual time may pass.
        let saved = (0..100_000).find_map(|_| {
            self.party.run_for(FRAME);
            cursor.read(self.world().resource()).last().cloned()
        });
        saved.expect("saving ends")
    }
}

#[test]
fn a_picture_appears_at_once_and_is_undone_in_its_turn() {
    let (mut lab, _) = Lab::with_box();
    let line = lab.cut_off_bob().add(ShapeKind::Line, BOX);
    assert!(lab.add_picture(true).sees_picture());
    assert!(!lab.run(Command::Undo).sees_picture() && lab.get::<Shown>().preview.shown.contains_key(&line));
    assert!(lab.run(Command::Redo).select(&[PICTURE]).run(Command::Duplicate).sees_picture());
    assert_eq!(lab.reconnect_bob().ada().get::<Board>().pictures().count(), 2);
}

#[test]
fn a_waiting_picture_and_the_fields_of_its_file_are_saved_and_survive_a_restart() {
    let (mut lab, _) = Lab::with_box();
    let fields = FileFields::try_from(r#"[{"link":["https://example.org"]}]"#.to_owned()).unwrap();
    lab.cut_off_bob()
        .add_picture(true)
        .propose(|drafts, room| drafts.keep_fields(room, vec![(PICTURE, fields)]))
        .wait();
    let file = String::from_utf8(lab.save().file.unwrap()).unwrap();
    assert!(file.contains("https://example.org") && file.contains("base64,cGl4ZWxz"), "{file}");
    lab.party.players().into_iter().for_each(|person| lab.party.kill(person));
    lab.party.restart(BOB);
    assert!(lab.wait().wait().sees_picture() && lab.get::<Shown>().preview.shown[&PICTURE].0.fields.is_some());
    lab.party.restart(ADA);
    assert!(lab.reconnect_bob().ada().record(PICTURE).fields.is_some());
}

#[test]
fn saving_says_how_many_pictures_nobody_has() {
    let (mut lab, _) = Lab::with_box();
    lab.add_picture(false);
    for saved in [lab.save(), lab.save(), lab.save()] {
        assert!(saved.file.is_ok() && saved.warning().is_some_and(|gap| gap.starts_with("1 picture is missing")));
    }
    assert_eq!(lab.revise(PICTURE, Change::Erase).save().warning(), None);
}

#[test]
fn people_learn_that_the_rest_of_a_large_file_waits() {
    let (mut lab, id) = Lab::with_box();
    let item = Item::from(lab.record(id).drawn);
    lab.cut_off_bob().party.run_for(Duration::from_secs(10));
    lab.world().resource_mut::<DrawQueue>().add_file(vec![item; 3_000]);
    let warning = lab.wait().wait().world().resource_mut::<Notice>().text.take();
    assert!(warning.is_some_and(|(text, _)| text.contains("The rest of the file waits")));
    assert!(lab.wait().get::<Notice>().text().is_none(), "once is enough");
}
