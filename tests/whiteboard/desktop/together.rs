//! Following and selections, in real windows. The time-lapse has a tour.

use crate::support::{Lab, Person, VirtualScreen};

pub const TESTS: &[(&str, fn())] =
    &[("a_guest_follows_the_host_and_sees_her_selection", a_guest_follows_the_host_and_sees_her_selection)];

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

    bob.follow("click 1113 39");
    bob.sees_on_screen("the frame of a follower", |screen| screen.get_pixel(1, 400).0 != PAPER);
    ada.follow("middle 800 500 800 600");
    bob.sees_pixel("the rectangle where Ada sees it", (510, 400), INK);
    bob.follow("middle 800 500 800 550");
    bob.sees_pixel("that he is on his own again", (1, 400), PAPER);

    ada.press("alt+p");
    bob.sees_pixel("the button that accepts", (680, 131), [84, 80, 201]);
    bob.follow("click 680 143");
    bob.sees_pixel("the rectangle where Ada sees it", (510, 400), INK);
}
