//! A tutor's week in real windows: the pupil gets only what the tutor sees, and pages behave.

use crate::{
    first_hour::{offers, open},
    support::{
        DraggedFile, Lab, Person, VirtualScreen, eventually, first_hour, homework,
        pdf_files::{unpacked, unpacked_blobs},
        poppler,
        secret_documents::{SecretDocument, has_secret},
    },
};
use bevy_quorum_test_support::seeds::seeds;
use std::{fs, process::Command};

/// `main.rs` lists the tests that also need Poppler.
pub const TESTS: [(&str, fn()); 5] = [
    ("a_pasted_page_brings_only_what_it_shows", a_pasted_page_brings_only_what_it_shows),
    ("presenting_covers_the_solutions_for_everybody", presenting_covers_the_solutions_for_everybody),
    ("the_dark_theme_spares_pictures_and_their_writing", the_dark_theme_spares_pictures_and_their_writing),
    ("comments_are_read_and_links_followed", comments_are_read_and_links_followed),
    ("an_overview_shows_all_photos", an_overview_shows_all_photos),
];

const INK: [u8; 3] = [30; 3];

fn open_case<'a>(screen: &'a VirtualScreen, lab: &Lab, name: &str) -> Person<'a> {
    open(screen, lab, &format!("../homework/{name}"))
}

fn export(person: &Person, lab: &Lab) -> Vec<u8> {
    person.does(&["choose Menu", "choose Save", "choose Save as PDF"]);
    person.is_told("whiteboard.pdf");
    let saved = fs::read(lab.path("whiteboard.pdf")).unwrap();
    fs::remove_file(lab.path("whiteboard.pdf")).unwrap();
    saved
}

/// The tutor's own board has all pages. `SECRET_SEEDS=30` tries more documents.
fn a_pasted_page_brings_only_what_it_shows() {
    for seed in seeds("SECRET_SEEDS", 1) {
        println!("SECRET_SEEDS={seed}..{}", seed + 1);
        let (screen, lab) = (VirtualScreen::start(), Lab::new());
        let secret = SecretDocument::new(seed);
        fs::write(lab.path("sheets.pdf"), &secret.file).unwrap();
        let ada = Person::sit_down(&screen, &lab, None);
        DraggedFile::hold(&screen, &lab.path("sheets.pdf")).release();
        ada.choose("Add");
        ada.sees(&[("frame", 4), ("picture", 4)]);
        assert!(has_secret(&unpacked_blobs(&lab.path("window"))));

        ada.does(&["choose Menu", "choose Pages and slides"]);
        let page = format!("choose Page {} · sheets", secret.chosen[seed as usize % 3]);
        ada.does(&[&page, "choose Close", "key ctrl+c", "menu 640 400", "choose Add to the library…"]);
        ada.answer("Name in your library", "Sheet");
        ada.is_told("Added 1 shape");
        assert!(!has_secret(&fs::read_to_string(lab.path("bevy_quorumwhiteboard/library.excalidrawlib")).unwrap()));
        let clipboard =
            Command::new("xclip").args(["-display", screen.display(), "-selection", "clipboard", "-o"]).output();
        let clipboard = String::from_utf8(clipboard.unwrap().stdout).unwrap();
        assert!(
            clipboard.contains("sheets") && !has_secret(&clipboard) && !clipboard.contains("dataURL"),
            "{clipboard}"
        );

        ada.does(&["choose Menu", "choose Your boards", "choose New board"]);
        ada.sees(&[]);
        ada.does(&["key ctrl+v"]);
        ada.sees(&[("frame", 1), ("picture", 1)]);
        ada.press("ctrl+d");
        ada.sees(&[("frame", 2), ("picture", 2)]);
        let saved = export(&ada, &lab);
        let stored = unpacked_blobs(&lab.path("window-2"));
        assert_eq!(stored.matches("(Exercise ").count(), 1);
        assert!(stored.contains("%PDF") && !has_secret(&stored) && !has_secret(&unpacked(&saved)));
    }
}

pub fn pages_are_chosen_by_clicks_and_printed_numbers() {
    let (screen, lab) = (VirtualScreen::start(), Lab::new());
    let ada = Person::sit_down(&screen, &lab, None);
    ada.act("search --name Whiteboard windowsize --sync 640 480");
    DraggedFile::hold(&screen, &homework("fractions.pdf")).release();
    ada.reads("4 of 4");
    ada.does(&["choose Page 1", "choose Page 2", "choose Page 3"]);
    ada.reads("3 of 4");
    ada.choose("Add");
    ada.sees(&[("frame", 3), ("picture", 3)]);
    assert!(!unpacked_blobs(&lab.path("window")).contains("SOLUTION"));

    DraggedFile::hold(&screen, &homework("book.pdf")).release();
    offers(&ada, "Page ii", true);
    ada.answer("Pages to add", "1");
    ada.sees(&[("frame", 4), ("picture", 4)]);
    let book = poppler::texts(&fs::read(homework("book.pdf")).unwrap());
    assert_eq!(poppler::texts(&export(&ada, &lab))[3], book[2]);
}

pub fn a_password_opens_a_document_and_stays_here() {
    let (screen, lab) = (VirtualScreen::start(), Lab::new());
    let ada = open(&screen, &lab, "encrypted.pdf");
    ada.answer("Password", "guess");
    offers(&ada, "Warning", true);
    ada.act("type secr");
    ada.answer("Password", "et");
    ada.window.wait("the pages", |status| status.elements.contains_key("picture") && status.pending == 0);
    let original = poppler::run("pdftotext -upw secret FILE -", &fs::read(first_hour("encrypted.pdf")).unwrap());
    assert_eq!(poppler::run("pdftotext FILE -", &export(&ada, &lab)), original);
    let stored = unpacked_blobs(&lab.path("window"));
    assert!(stored.contains("%PDF") && !stored.contains("/Encrypt"));
}

fn presenting_covers_the_solutions_for_everybody() {
    let (screens, lab) = ([VirtualScreen::start(), VirtualScreen::start()], Lab::new());
    let ada = open_case(&screens[0], &lab, "fractions.pdf");
    let bob = Person::sit_down(&screens[1], &lab, Some(&ada));
    bob.sees(&[("frame", 4), ("picture", 4)]);
    ada.does(&["key Next", "key Next"]);
    let shows_next_page = |person: &Person, is_shown: bool| {
        person.sees_on_screen("the place of the solutions", |screen| {
            (1_000..1_270).flat_map(|x| (200..260).map(move |y| screen.get_pixel(x, y)[0])).any(|red| red < 128)
                == is_shown
        });
    };
    ada.press("alt+shift+p");
    bob.choose("Follow");
    for person in [&ada, &bob] {
        person.sees_on_screen("the curtain", |screen| {
            (1_000..1_270).all(|x| screen.get_pixel(x, 400).0 == [0xf1, 0xf2, 0xf7])
        });
        shows_next_page(person, false);
    }
    bob.choose("Stop");
    bob.sees_pixel("the next page", (1_200, 400), [255; 3]);
}

fn the_dark_theme_spares_pictures_and_their_writing() {
    let (screen, lab) = (VirtualScreen::start(), Lab::new());
    let ada = Person::sit_down(&screen, &lab, None);
    DraggedFile::hold(&screen, &homework("photo.png")).release();
    ada.sees(&[("picture", 1)]);
    ada.does(&["key p", "drag 800 500 1100 500", "key alt+shift+d"]);
    ada.sees_pixel("the dark canvas", (1_000, 510), [0x12; 3]);
    ada.sees_pixel("the ink on the picture", (900, 500), INK);
    ada.sees_on_screen("the ink beside it", |screen| screen.get_pixel(1_000, 500)[0] > 200);
    ada.does(&["key v", "drag 500 300 300 300"]);
    ada.sees_on_screen("the ink that the picture has left", |screen| screen.get_pixel(900, 500)[0] > 200);

    DraggedFile::hold(&screen, &homework("moon.pdf")).release();
    ada.sees(&[("frame", 1), ("picture", 2), ("stroke", 1)]);
    ada.does(&["key p", "drag 520 540 700 540"]);
    ada.sees_pixel("the ink on the page", (600, 540), INK);
    ada.sees_pixel("white paper", (600, 550), [255; 3]);
}

fn comments_are_read_and_links_followed() {
    let (screen, lab) = (VirtualScreen::start(), Lab::new());
    lab.replace_program("xdg-open", &format!("echo \"$1\" >'{}'", lab.path("opened").display()));
    let ada = open_case(&screen, &lab, "comments.pdf");
    ada.window.wait_for_error("There are comments on");
    ada.choose("Read the comment");
    ada.reads("Spelling: the");
    ada.choose("Open the link");
    let opened =
        || fs::read_to_string(lab.path("opened")).ok().filter(|address| address == "https://example.org/video\n");
    eventually(opened).expect("the link is opened");
    ada.press("ctrl+f");
    ada.answer("Search the board", "again");
    offers(&ada, "… this sum again", true);
    ada.sees(&[("frame", 1), ("picture", 1)]);
}

pub fn a_document_is_turned_and_highlighted() {
    let (screen, lab) = (VirtualScreen::start(), Lab::new());
    let ada = open_case(&screen, &lab, "sideways.pdf");
    ada.sees(&[("frame", 3), ("picture", 3)]);
    ada.does(&[
        "choose Menu",
        "choose Pages and slides",
        "choose sideways",
        "choose Turn the pages",
        "choose Page 2 · sideways",
    ]);
    ada.does(&["key m", "drag 400 450 700 450", "key p", "drag 400 500 700 500"]);
    let is_yellow =
        |[red, green, blue]: [u8; 3]| red > 250 && (225..238).contains(&green) && (155..172).contains(&blue);
    ada.sees_on_screen("the highlight", |screen| is_yellow(screen.get_pixel(550, 453).0));
    ada.sees_pixel("the pen in its own colour", (550, 500), INK);
    ada.does(&["key m", "drag 550 470 550 530"]);
    ada.sees_on_screen("dark writing beneath a highlight", |screen| {
        is_yellow(screen.get_pixel(550, 490).0) && screen.get_pixel(550, 500).0.iter().all(|channel| *channel < 115)
    });
    ada.choose("Close");
    let turns = poppler::sizes(&export(&ada, &lab)).into_iter().filter(|line| line.ends_with("rot:   90"));
    assert_eq!(turns.count(), 3);
}

fn an_overview_shows_all_photos() {
    const PHOTOS: u32 = 32;
    let (screen, lab) = (VirtualScreen::start(), Lab::new());
    // At their full size, they would overfill the memory for pictures.
    let file = |number: u32| {
        let svg = format!(
            r#"<svg xmlns="http://www.w3.org/2000/svg" width="1600" height="1600" id="p{number}"><path d="M0 0H1600V1600H0" fill="red"/></svg>"#
        );
        let data = base64::Engine::encode(&base64::engine::general_purpose::STANDARD, svg);
        (number.to_string(), serde_json::json!({ "dataURL": format!("data:image/svg+xml;base64,{data}") }))
    };
    let element = |number: u32| {
        serde_json::json!({
            "type": "image", "x": number % 15 * 50, "y": number / 15 * 50, "width": 40, "height": 40, "fileId": number.to_string(),
        })
    };
    let files: serde_json::Map<_, _> = (0..PHOTOS).map(file).collect();
    let drawing = serde_json::json!({ "elements": Vec::from_iter((0..PHOTOS).map(element)), "files": files });
    fs::write(lab.path("photos.excalidraw"), drawing.to_string()).unwrap();
    let ada = Person::sit_down(&screen, &lab, None);
    DraggedFile::hold(&screen, &lab.path("photos.excalidraw")).release();
    ada.sees(&[("picture", PHOTOS as usize)]);
    ada.sees_on_screen("all photos", |screen| {
        screen.pixels().filter(|pixel| pixel.0 == [255, 0, 0]).count() as u32 > (PHOTOS - 1) * 40 * 40
    });
}
