//! What teachers and architects do in their first hour, in real windows.

use crate::support::{Lab, Person, VirtualScreen, differences, eventually, first_hour};
use image::{Rgb, RgbImage, imageops};
use std::fs;

const WHITE: Rgb<u8> = Rgb([255; 3]);

pub fn open<'a>(screen: &'a VirtualScreen, lab: &Lab, name: &str) -> Person<'a> {
    let (data, file) = (lab.path("window"), first_hour(name));
    Person::start(
        screen,
        lab,
        &["--data", data.to_str().unwrap(), "--listen", "127.0.0.1:0", "--open", file.to_str().unwrap()],
    )
}

fn take_picture(lab: &Lab) -> (RgbImage, Vec<u8>) {
    let path = lab.path("whiteboard.png");
    let picture = eventually(|| image::open(&path).ok()).expect("the picture is saved").into_rgb8();
    let file = fs::read(&path).unwrap();
    fs::remove_file(path).unwrap();
    (picture, file)
}

pub fn offers(person: &Person, name: &str, is_offered: bool) {
    person.window.controls(name, |it| (it.targets.iter().any(|(other, _)| other == name) == is_offered).then_some(()));
}

/// `LAPSE_SEED` chooses other steps, and another order in which to look at them.
pub fn each_step_of_the_time_lapse_looks_like_a_fresh_picture_of_it() {
    let seed = std::env::var("LAPSE_SEED").unwrap_or_default();
    let mut dice = (0..).map(|nth| usize::from(blake3::hash(format!("{seed} {nth}").as_bytes()).as_bytes()[0]));
    let mut roll = || dice.next().unwrap();
    let (screen, lab) = (VirtualScreen::start(), Lab::new());
    let ada = open(&screen, &lab, "time-lapse-ghost");
    let (mut digest, mut pictures) = (ada.sees(&[("picture", 1), ("rectangle", 1), ("text", 1)]), Vec::new());
    for step in 0..14 {
        let (x, y) = (320 + 3 * roll() as i32, 150 + roll() as i32);
        if step % 2 == 0 {
            ada.press(["r", "o", "d", "a"][roll() % 4]);
            ada.drag((x, y), (x + 120, y + 90));
        } else {
            ada.follow(["key Delete", "key ctrl+z", "choose Colour/Red", "key ctrl+d"][roll() % 4]);
            ada.press("Escape p");
            ada.choose("Colour/Black");
        }
        digest = ada.sees_change(&digest);
        ada.press("ctrl+shift+e");
        pictures.push(take_picture(&lab).0);
    }
    ada.press("alt+t");
    offers(&ada, "Restore", true);
    let shows = |what: &str, picture: &RgbImage| {
        ada.sees_on_screen(what, |screen| {
            let mut without_bar = screen.clone();
            imageops::replace(&mut without_bar, &RgbImage::from_pixel(screen.width(), 200, WHITE), 0, 600);
            differences(&without_bar, picture) <= 10
        });
    };
    let mut order: Vec<_> = pictures.iter().rev().enumerate().collect();
    order.sort_by_cached_key(|_| roll());
    for (back, picture) in order {
        ada.press("Home");
        shows("the empty board", &RgbImage::from_pixel(2, 2, WHITE));
        // A step forward would get a box around it.
        ada.press(&format!("End {}", "Left ".repeat(back)));
        shows(&format!("the board {back} steps ago"), picture);
    }
}

pub fn a_guest_gives_a_name_and_the_owner_learns_of_his_restore() {
    let (screens, lab) = ([VirtualScreen::start(), VirtualScreen::start()], Lab::new());
    let ada = open(&screens[0], &lab, "mono-label");
    let bob = Person::sit_down(&screens[1], &lab, Some(&ada));
    bob.sees(&[("rectangle", 2)]);
    bob.choose("Your name");
    bob.press("b o b Return");
    offers(&bob, "Your name", false);
    bob.settle();
    bob.press("alt+t");
    offers(&bob, "Restore", true);
    bob.press("Home");
    bob.choose("Restore");
    ada.window.controls("the notice", |controls| controls.notice.as_ref()?.find("restored by bob"));
    ada.sees(&[]);
}

pub fn a_viewer_is_not_offered_to_draw_again() {
    let (screen, lab) = (VirtualScreen::start(), Lab::new());
    let owner = lab.whiteboard("owner", &["--signal", lab.url(), "--open", first_hour("mono-label").to_str().unwrap()]);
    let link = owner
        .invitation()
        .parse::<bevy_quorum::wire::Invitation>()
        .unwrap()
        .with_permission(bevy_quorum::prelude::Permission::Viewer)
        .unwrap()
        .to_string();
    let viewer = Person::start(&screen, &lab, &[&link]);
    viewer.sees(&[("rectangle", 2)]);
    viewer.press("alt+r");
    viewer.settle();
    offers(&viewer, "Draw again", false);
}

pub fn a_link_opens_on_a_click_and_the_dialog_includes_the_drawing() {
    let (screen, lab) = (VirtualScreen::start(), Lab::new());
    let opened = lab.path("opened");
    lab.replace_program("xdg-open", &format!("echo \"$1\" > '{}'", opened.display()));
    let ada = open(&screen, &lab, "link-and-embed");
    offers(&ada, "Open the link", true);
    assert!(!opened.exists());
    ada.choose("Open the link");
    eventually(|| fs::read_to_string(&opened).ok()?.find("https://example.com/")).expect("the link opens");

    for has_drawing in [true, false] {
        ada.choose_in_menu("Export with a preview…");
        ada.choose("Include the editable drawing");
        ada.choose("Save as PNG");
        assert_eq!(String::from_utf8_lossy(&take_picture(&lab).1).contains("excalidraw"), has_drawing);
    }
}

pub fn white_ink_on_a_transparent_background_can_be_seen() {
    let (screen, lab) = (VirtualScreen::start(), Lab::new());
    open(&screen, &lab, "white-on-transparent").sees_pixel("a dark background", (1003, 503), [0x21, 0x25, 0x2a]);
}
