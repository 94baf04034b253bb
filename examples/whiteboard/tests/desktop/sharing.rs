//! Links, hosts and the Share dialog, in real windows.

use crate::{
    first_hour::offers,
    support::{Lab, Line, Person, SavingHost, Status, VirtualScreen, Whiteboard},
    term::copy,
};
use bevy_quorum::prelude::{Invitation, Permission};
use std::fs;

pub const TESTS: [(&str, fn()); 3] = [
    ("a_link_to_my_own_board_opens_it_with_my_rights", a_link_to_my_own_board_opens_it_with_my_rights),
    (
        "a_chosen_host_saves_new_boards_until_the_owner_confirms",
        a_chosen_host_saves_new_boards_until_the_owner_confirms,
    ),
    ("a_first_board_opens_while_its_host_is_down", a_first_board_opens_while_its_host_is_down),
];

fn is_own(status: &Status) -> bool {
    status.strokes == 1 && status.permission.as_deref() == Some("owner")
}

fn a_link_to_my_own_board_opens_it_with_my_rights() {
    let (screen, lab) = (VirtualScreen::start(), Lab::new());
    let host = SavingHost::start(&lab.path("saves"));
    let boards = lab.path("bevy_quorumwhiteboard");
    let ada = Person::start(&screen, &lab, &["--signal", &host.url, "--name", "Ada"]);
    ada.follow("drag 500 400 600 400");
    ada.window.wait("a saved stroke", |status| is_own(status) && status.is_saved());
    let link = ada.window.invitation();
    ada.does(&["choose Menu", "choose Your boards", "choose New board"]);
    ada.sees(&[]);
    ada.does(&["choose Menu", "choose Your boards", "choose Delete the board…"]);
    offers(&ada, "Delete my copy", true);
    ada.does(&["choose Cancel", "key Escape"]);

    // Earlier versions didn't note which board a folder has.
    fs::remove_file(boards.join("mine/id")).unwrap();
    copy(&screen, &lab, "UTF8_STRING", &link);
    ada.does(&["key ctrl+v", "choose Join"]);
    ada.window.wait("the own board", is_own);
    ada.close_window();

    let to_watch = link.parse::<Invitation>().unwrap().with_permission(Permission::Viewer).unwrap().to_string();
    let ada = Person::start(&screen, &lab, &[&to_watch, "--name", "Ada"]);
    ada.window.wait("the own board", is_own);
    assert_eq!(ada.window.invitation(), link);
    ada.press("ctrl+z");
    ada.sees(&[]);
    assert_eq!(fs::read_dir(boards).unwrap().filter(|entry| entry.as_ref().unwrap().path().is_dir()).count(), 2);
}

fn a_chosen_host_saves_new_boards_until_the_owner_confirms() {
    let (screen, lab) = (VirtualScreen::start(), Lab::new());
    let host = SavingHost::start(&lab.path("saves"));
    let start = || Person::start(&screen, &lab, &["--name", "Ada"]);
    let ada = start();
    ada.does(&["choose Menu", "choose Your boards", "choose Host for new boards…"]);
    ada.answer("Host for new boards", "ftp://nowhere");
    ada.press("ctrl+a");
    ada.answer("Host for new boards", &host.url.replace("ws:", "http:"));
    offers(&ada, "New board", true);
    ada.close_window();

    let ada = start();
    ada.does(&["choose Menu", "choose Your boards", "choose New board"]);
    ada.reads("Saved online");
    ada.press("ctrl+i");
    offers(&ada, "Code to draw", true);
    offers(&ada, "Save online", false);
    ada.does(&["choose More", "choose Save online", "choose Cancel"]);
    assert!(ada.window.status().is_saved());
    ada.does(&["choose Save online", "choose Delete the online copy"]);
    ada.window.wait("saving to be off", |status| status.saving.as_deref() == Some("off"));
}

fn a_first_board_opens_while_its_host_is_down() {
    let (screen, lab) = (VirtualScreen::start(), Lab::new());
    let host = SavingHost::start(&lab.path("saves"));
    host.set_line(Line::Down);
    let data = lab.path("window").display().to_string();
    let flags = ["--status-json", "--controls", "--name", "Ada", "--signal", &host.url, "--data", &data];
    let ada = Whiteboard::start_on(Some(screen.display()), &flags);
    ada.wait("an open board", |status| status.leads() && status.rendezvous != "connected");
    ada.controls("the tools", |controls| controls.targets.iter().position(|(name, _)| name == "Pen"));
    host.set_line(Line::Fast);
    ada.reads("Saved online");
}
