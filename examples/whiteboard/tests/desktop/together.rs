//! Two people in real windows. The time-lapse has a tour.

use crate::support::{Lab, Person, VirtualScreen};
use std::fs;

pub const TESTS: &[(&str, fn())] = &[
    ("a_guest_follows_the_host_and_sees_her_selection", a_guest_follows_the_host_and_sees_her_selection),
    ("neither_stray_keys_nor_undo_destroy_a_guests_text", neither_stray_keys_nor_undo_destroy_a_guests_text),
    ("the_toolbars_button_adds_a_selected_picture_for_both", the_toolbars_button_adds_a_selected_picture_for_both),
];

const INK: [u8; 3] = [30; 3];
const PAPER: [u8; 3] = [255; 3];

fn a_guest_follows_the_host_and_sees_her_selection() {
    let (screens, lab) = ([VirtualScreen::start(), VirtualScreen::start()], Lab::new());
    let ada = Person::sit_down(&screens[0], &lab, None);
    let bob = Person::sit_down(&screens[1], &lab, Some(&ada));
    bob.sees_ink("a second avatar", 1064..1065, 39);
    ada.press("r");
    ada.drag((400, 300), (600, 450));
    bob.sees_pixel("the rectangle", (510, 300), INK);
    bob.sees_on_screen("the box around it", |screen| {
        (288..296).any(|y| (450..550).all(|x| screen.get_pixel(x, y).0.iter().any(|channel| *channel < 190)))
    });

    bob.choose("Another person");
    bob.sees_on_screen("the frame of a follower", |screen| screen.get_pixel(1, 400).0 != PAPER);
    ada.follow("middle 800 500 800 600");
    bob.sees_pixel("the rectangle where Ada sees it", (510, 400), INK);
    bob.follow("middle 800 500 800 550");
    bob.sees_pixel("that he is on his own again", (1, 400), PAPER);

    ada.press("alt+p");
    bob.sees_pixel("the button that accepts", (680, 131), [84, 80, 201]);
    bob.choose("Follow");
    bob.sees_pixel("the rectangle where Ada sees it", (510, 400), INK);
}

fn neither_stray_keys_nor_undo_destroy_a_guests_text() {
    let (screens, lab) = ([VirtualScreen::start(), VirtualScreen::start()], Lab::new());
    let ada = Person::sit_down(&screens[0], &lab, None);
    let bob = Person::sit_down(&screens[1], &lab, Some(&ada));
    ada.press("r");
    ada.drag((400, 300), (600, 450));
    let empty = ada.sees(&[("rectangle", 1)]);
    bob.sees_pixel("the rectangle", (510, 300), INK);
    ["key t", "click 500 375", "type Mine"].into_iter().for_each(|step| bob.follow(step));
    ada.sees_change(&empty);

    // As shortcuts, these keys would delete the shape and take the eraser.
    ada.press("Return BackSpace e");
    ada.drag((500, 200), (500, 330));
    bob.press("Escape");
    ada.press("ctrl+z o");
    ada.drag((700, 500), (800, 600));
    for person in [&ada, &bob] {
        person.sees(&[("ellipse", 1), ("rectangle", 1)]);
    }
    ada.press("ctrl+s");
    Person::finds_saved(&lab, &serde_json::json!(["excalidraw", "Mine", 2]));
}

fn the_toolbars_button_adds_a_selected_picture_for_both() {
    let (screens, lab) = ([VirtualScreen::start(), VirtualScreen::start()], Lab::new());
    let picture = lab.chosen_file("dot.svg");
    let dot = r#"<circle cx="40" cy="40" r="36" fill="green"/>"#;
    fs::write(&picture, format!(r#"<svg xmlns="http://www.w3.org/2000/svg" width="80" height="80">{dot}</svg>"#))
        .unwrap();
    let ada = Person::sit_down(&screens[0], &lab, None);
    let bob = Person::sit_down(&screens[1], &lab, Some(&ada));
    ada.sees_ink("a second avatar", 1064..1065, 39);
    ada.choose("Add a PDF or picture");
    for person in [&ada, &bob] {
        person.sees_pixel("the dot", (640, 400), [0, 128, 0]);
    }
    ada.press("Delete");
    bob.sees(&[]);
}
