//! What the releases have stored, and only a window shows.

use crate::support::{Lab, Person, VirtualScreen};
use bevy_quorum_test_support::stores::{FOURTH, SIXTH, Stored, folder_of};
use std::fs;

fn open<'a>(screen: &'a VirtualScreen, lab: &Lab) -> Person<'a> {
    let folder = lab.path("window");
    Person::start(screen, lab, &["--data", folder.to_str().unwrap(), "--signal", lab.url(), "--name", "Ada"])
}

pub fn a_board_has_its_name_and_a_library_its_shape() {
    let screen = VirtualScreen::start();
    let lab = Lab::new();
    Stored::unpack(FOURTH, "board", &lab.path("window"));
    let library = lab.path("bevy_quorumwhiteboard/library.excalidrawlib");
    fs::create_dir_all(library.parent().unwrap()).unwrap();
    fs::copy(folder_of(FOURTH).join("library.excalidrawlib"), library).unwrap();

    let ada = open(&screen, &lab);
    ada.sees(&[("diamond", 1), ("frame", 3), ("picture", 3), ("stroke", 1)]);
    ada.act("search --sync --name ^Fractions");
    ada.press("alt+l");
    ada.choose("Decision");
    ada.sees(&[("diamond", 2), ("frame", 3), ("picture", 3), ("stroke", 1)]);
}

pub fn a_kept_copy_opens() {
    let screen = VirtualScreen::start();
    let lab = Lab::new();
    let copy = Stored::unpack(FOURTH, "board-with-copy", &lab.path("window"));
    let ada = open(&screen, &lab);
    ada.sees(&[]);
    for control in ["Status", "A copy was kept…", "Open the copy"] {
        ada.choose(control);
    }
    assert_eq!(ada.sees(&[("stroke", copy.get("strokes"))]), copy.get::<String>("digest"));
}

pub fn stored_steps_are_redone_and_undone_and_bring_an_erased_stroke_back() {
    let screen = VirtualScreen::start();
    let lab = Lab::new();
    let stored = Stored::unpack(SIXTH, "board", &lab.path("window"));
    let ada = open(&screen, &lab);
    for (keys, field) in [("Escape", "digest"), ("ctrl+shift+z", "redone"), ("ctrl+z", "digest"), ("ctrl+z", "undone")]
    {
        ada.press(keys);
        ada.window.wait(field, |status| status.pending == 0 && status.digest == stored.digest(field));
    }
}
