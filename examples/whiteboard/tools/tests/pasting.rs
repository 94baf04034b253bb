//! What pasted cells, addresses and invitations become, and how pasted words are found.

use super::*;
use crate::{
    drawing::letters::Font,
    editor::{joining::Joining, search},
    formats::Link,
};

impl Lab {
    /// Returns the new elements.
    fn paste_text(&mut self, text: &str) -> Vec<Record> {
        let before = self.count();
        self.world().write_message(FileDrag::Pasted(text.to_owned()));
        self.wait().wait().get::<Board>().shown().skip(before).map(|(_, record)| record.clone()).collect()
    }
}

#[test]
fn cells_keep_their_columns_and_an_address_gets_a_link() {
    let (mut lab, _) = Lab::with_box();
    let cells = lab.paste_text("Name\tMark\nAlexandra\t7\n");
    assert_eq!(cells.iter().map(|cell| cell.drawn.name()).collect::<Vec<_>>(), ["Name", "Mark", "Alexandra", "7"]);
    assert_eq!(cells[1].drawn.area.x, cells[3].drawn.area.x);
    assert_eq!(cells[2].drawn.area.y, cells[3].drawn.area.y);

    let mut link = |text| Some(Link::of(lab.paste_text(text)[0].fields.as_ref()?)?.address);
    assert_eq!(link("https://example.org/a#b\n").as_deref(), Some("https://example.org/a#b"));
    assert_eq!(["notes.txt", "3.14", "javascript:alert"].map(link), [None, None, None]);
}

#[test]
fn a_pasted_invitation_offers_to_join_and_stays_off_the_board() {
    let (mut lab, shape) = Lab::with_box();
    let link = lab.party.room(ADA).invitation().unwrap().to_string();
    assert!(lab.paste_text(&format!("Come along: {link}.")).is_empty());
    assert_eq!(lab.get::<Joining>().pasted.as_ref(), Some(&link));
    assert_eq!(*lab.get::<Open>(), Open::Join);

    lab.run(Command::Close).select(&[shape]).run(Command::Write).write(&format!("Here {link}"));
    assert_eq!(*lab.get::<Open>(), Open::Join);
    assert_eq!(lab.wait().record(shape).drawn.name(), "Here");
}

#[test]
fn searches_ignore_accents_and_kinds_of_quotes() {
    let (mut lab, _) = Lab::with_box();
    lab.paste_text("élève cafe\u{301} Newton’s law H₂O ﬁve がく");
    let mut count = |query| search::find(query, lab.get(), &default()).len();
    assert_eq!(["eleve", "café", "Newton's", "H2O", "five", "がく"].map(&mut count), [1; 6]);
    assert_eq!(count("か"), 0);
}

#[test]
fn a_combining_accent_is_drawn_on_its_letter() {
    for font in Font::all() {
        let glyphs = |text| {
            font.inside(text, Rect::new(0.0, 0.0, 50.0, 25.0)).clusters().flat_map(|it| it.glyphs).collect::<Vec<_>>()
        };
        assert_eq!(glyphs("cafe\u{301}"), glyphs("café"));
    }
}

#[test]
fn the_digest_covers_pictures() {
    let (mut lab, _) = Lab::with_box();
    let without = lab.get::<Board>().digest();
    lab.paste_picture(1);
    assert_ne!(lab.wait().wait().get::<Board>().digest(), without);
}
