//! Documents, slides and the panels with text fields, in real windows. Poppler reads the saved PDF document.

use crate::{
    first_hour::{offers, open},
    support::{DraggedFile, Lab, Person, VirtualScreen, eventually, first_hour, poppler},
};
use std::{fs, path::Path};

const PAGES: [[u8; 3]; 3] = [[255, 200, 200], [200, 255, 200], [200, 200, 255]];

impl Person<'_> {
    pub fn does(&self, instructions: &[&str]) {
        instructions.iter().for_each(|instruction| self.follow(instruction));
    }

    /// Types into a panel's field, and presses Enter.
    pub fn answer(&self, field: &str, text: &str) {
        offers(self, field, true);
        self.act(&format!("type {text}"));
        self.press("Return");
        self.settle();
    }

    pub fn is_told(&self, text: &str) {
        self.window.controls(text, |controls| controls.notice.as_ref()?.find(text));
    }
}

fn says(file: &Path, text: &str) {
    assert!(eventually(|| fs::read_to_string(file).ok()?.find(text)).is_some(), "{} lacks {text}", file.display());
}

pub fn a_teacher_writes_on_a_pdf_presents_it_and_exports_it() {
    let (screens, lab) = ([VirtualScreen::start(), VirtualScreen::start()], Lab::new());
    let ada = Person::sit_down(&screens[0], &lab, None);
    DraggedFile::hold(&screens[0], &first_hour("encrypted.pdf")).release();
    offers(&ada, "Password", true);
    ada.choose("Cancel");
    DraggedFile::hold(&screens[0], &first_hour("worksheet.pdf")).release();
    ada.choose("Add");
    ada.sees(&[("frame", 3), ("picture", 3)]);
    ada.does(&["drag 500 320 600 330", "key t", "click 520 270", "write Forty-two"]);

    let bob = Person::sit_down(&screens[1], &lab, Some(&ada));
    bob.sees(&[("frame", 3), ("picture", 3), ("stroke", 1), ("text", 1)]);
    ada.press("alt+shift+p");
    bob.choose("Follow");
    for (color, next) in PAGES.into_iter().zip(["key Right", "choose Next slide", "key Escape"]) {
        bob.sees_pixel("the slide", (300, 600), color);
        ada.follow(next);
    }
    bob.is_told("stopped presenting");
    bob.press("alt+shift+d");
    bob.sees_on_screen("the dark theme", |screen| (1_170..1_180).any(|x| screen.get_pixel(x, 400).0 == [0x12; 3]));
    bob.sees_pixel("a page in its own colour", (900, 500), PAGES[2]);

    ada.press("ctrl+slash");
    offers(&ada, "Find a command", true);
    ada.press("s a v e space a s space p d f Return");
    ada.is_told("whiteboard.pdf");
    let saved = fs::read(lab.path("whiteboard.pdf")).unwrap();
    let mut texts = poppler::texts(&saved);
    texts[0] = texts[0].split_once(" Forty-two").map(|(before, after)| [before, after].concat()).expect("the answer");
    assert_eq!(texts, poppler::texts(&fs::read(first_hour("worksheet.pdf")).unwrap()));
    assert!(poppler::run("pdftoppm -f 3 -r 72 -x 400 -y 400 -W 1 -H 1 FILE", &saved).ends_with(&PAGES[2]));
}

pub fn boards_are_named_saved_duplicated_and_deleted() {
    let (screen, lab) = (VirtualScreen::start(), Lab::new());
    let chosen = lab.chosen_file("chosen.excalidraw");
    let ada = open(&screen, &lab, "time-lapse-ghost");
    ada.does(&["choose Menu", "choose Your boards", "choose Rename this board…"]);
    ada.answer("Name of the board", "Maths/7");
    says(&lab.path("window/card.json"), "Maths/7");
    ada.act("search --name ^Maths/7");
    offers(&ada, "Maths/7", true);

    for (tool, kind) in [("key o", "ellipse"), ("key d", "diamond")] {
        ada.does(&[tool, "drag 900 500 1000 600", "key ctrl+s"]);
        says(&lab.path("Maths-7.excalidraw"), kind);
    }
    ada.press("ctrl+shift+s");
    says(&chosen, "diamond");
    ada.does(&["key p", "drag 900 400 1000 400", "key ctrl+s"]);
    says(&chosen, "freedraw");
    fs::write(&chosen, "Another program's work").unwrap();
    ada.press("ctrl+s");
    says(&lab.path("Maths-7 2.excalidraw"), "freedraw");
    says(&chosen, "Another program's work");
    ada.does(&["key Escape", "choose Menu", "choose Export with a preview…", "choose Excalidraw"]);
    says(&lab.path("Maths-7 3.excalidraw"), "freedraw");

    ada.does(&["choose Menu", "choose Your boards", "choose Duplicate this board"]);
    says(&lab.path("window-2/card.json"), "Copy of Maths/7");
    ada.does(&["choose Menu", "choose Your boards", "choose Delete the board…", "choose Cancel"]);
    assert!(lab.path("window/room.redb").exists());
    ada.does(&["choose Delete the board…", "choose Delete the only copy"]);
    eventually(|| (!lab.path("window").exists()).then_some(())).expect("the folder is gone");
    ada.close_window();
    assert_eq!(lab.whiteboard("window-2", &["--export", chosen.to_str().unwrap()]).end().0, Some(0));
    says(&chosen, "data:image/");
}

pub fn a_library_stays_with_its_person() {
    let (screen, lab) = (VirtualScreen::start(), Lab::new());
    let ada = open(&screen, &lab, "../../headless/files/cases/18-library.excalidrawlib");
    offers(&ada, "Shape", true);
    ada.does(&["choose Close", "key d", "drag 400 300 600 450", "choose Library", "choose Add…"]);
    ada.answer("Name in your library", "Decision");
    ada.is_told("Added 1 shape");
    ada.sees(&[("diamond", 1)]);
    ada.close_window();

    let ada = Person::start(&screen, &lab, &["--listen", "127.0.0.1:0"]);
    ada.press("alt+l");
    offers(&ada, "Shape", true);
    ada.answer("Search the library", "DECI");
    offers(&ada, "Shape", false);
    ada.drag(
        ada.window.controls("the shape", |it| Some(it.targets.iter().find(|it| it.0 == "Decision")?.1)),
        (500, 600),
    );
    ada.sees(&[("diamond", 1)]);
    ada.sees_ink("the diamond where it was dropped", 440..460, 562);
    ada.does(&["choose Library", "choose Save", "choose Remove…", "choose Decision", "choose Remove 1"]);
    says(&lab.path("library.excalidrawlib"), "Decision");
    offers(&ada, "Decision", false);
    ada.choose("Close");
    offers(&ada, "Shape", false);
    ada.press("alt+l");
    offers(&ada, "Shape", true);

    let stored = lab.path("bevy_quorumwhiteboard/library.excalidrawlib");
    // The panel may still be reading the file, and would take a truncated one for an empty library.
    let damaged = lab.path("damaged");
    fs::write(&damaged, "{ damaged").unwrap();
    fs::rename(&damaged, &stored).unwrap();
    ada.does(&["choose Remove…", "choose Shape", "choose Remove 1"]);
    ada.is_told("is damaged");
    says(&stored, "{ damaged");
}

pub fn people_search_and_type_links_and_colours() {
    let (screen, lab) = (VirtualScreen::start(), Lab::new());
    let ada = Person::sit_down(&screen, &lab, None);
    ada.does(&["key r", "drag 900 550 1100 700", "key Return", "write Billing", "key s", "choose Type a fill…"]);
    ada.answer("Fill", "12ab9c");
    ada.press("ctrl+k");
    ada.answer("Link", "javascript:alert");
    ada.press("ctrl+a");
    ada.answer("Link", "example.com/bills");
    offers(&ada, "Open the link", true);
    // As shortcuts, these letters would take other tools.
    ada.press("ctrl+s ctrl+f b i l l");
    offers(&ada, "Billing", true);
    ada.sees_pixel("the match beside the panel", (590, 360), [0x12, 0xab, 0x9c]);
    says(&lab.path("whiteboard.excalidraw"), "\"https://example.com/bills\"");
    ada.does(&["choose Close", "key ctrl+k"]);
    offers(&ada, "Link", true);
    ada.press("BackSpace Return");
    offers(&ada, "Open the link", false);
    ada.does(&["choose Draw a frame", "drag 800 200 1000 300"]);
    ada.sees(&[("frame", 1), ("rectangle", 1)]);
}
