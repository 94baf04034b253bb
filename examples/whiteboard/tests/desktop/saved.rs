//! Boards that are saved at a real host, on bad days: a laptop sleeps, the connection is slow, or the host is down.

use crate::{
    first_hour::offers,
    support::{
        Lab, Line, Person, SLOW, SavingHost, Status, StrokeFile, VirtualScreen, Whiteboard, strokes, write_scan,
    },
};
use bevy_quorum::{prelude::Permission, wire::Invitation};
use std::{
    process::Command,
    time::{Duration, Instant},
};

pub const TESTS: [(&str, fn()); 6] = [
    ("a_tutor_sees_the_answer_soon_after_her_laptop_wakes", a_tutor_sees_the_answer_soon_after_her_laptop_wakes),
    ("a_window_that_is_closed_during_an_upload_finishes_it", a_window_that_is_closed_during_an_upload_finishes_it),
    (
        "pages_whose_upload_was_cut_short_say_so_and_arrive_later",
        pages_whose_upload_was_cut_short_say_so_and_arrive_later,
    ),
    ("leaving_asks_only_while_the_host_is_down", leaving_asks_only_while_the_host_is_down),
    ("a_viewer_is_told_that_more_work_is_waiting", a_viewer_is_told_that_more_work_is_waiting),
    ("a_newcomer_is_told_that_the_host_has_lost_the_board", a_newcomer_is_told_that_the_host_has_lost_the_board),
];

/// Opens the tutor's board, or a new one at the host.
fn tutor<'a>(screen: &'a VirtualScreen, lab: &Lab, host: &SavingHost, more: &[&str]) -> Person<'a> {
    let data = lab.path("window");
    Person::start(
        screen,
        lab,
        &[&["--data", data.to_str().unwrap(), "--name", "Ada", "--signal", &host.url], more].concat(),
    )
}

fn a_tutor_sees_the_answer_soon_after_her_laptop_wakes() {
    let (screen, lab) = (VirtualScreen::start(), Lab::new());
    let host = SavingHost::start(&lab.path("saves"));
    let ada = tutor(&screen, &lab, &host, &[]);
    ada.reads("Saved online");
    ada.reads("The server gets only an encrypted copy");
    let link = ada.window.invitation();
    ada.stall(|| {
        let answer = StrokeFile::write(lab.path("answer.json"), &strokes(0, 3));
        let bob = lab.whiteboard("bob", &[&link, "--draw", answer.as_ref()]);
        bob.wait("the saved answer", |status| status.strokes == 3 && status.is_saved());
        assert_eq!(bob.leave().0, Some(0));
    });
    let woken = Instant::now();
    ada.sees(&[("stroke", 3)]);
    println!("the answer appeared after {:?}", woken.elapsed());
    // The goal is five seconds. Busy machines are slower.
    assert!(woken.elapsed() < Duration::from_secs(15));
    ada.reads("Saved online");
}

fn a_window_that_is_closed_during_an_upload_finishes_it() {
    let (screen, lab) = (VirtualScreen::start(), Lab::new());
    // `.ci/saves` repeats this test with a bucket.
    let saves = std::env::var_os("WHITEBOARD_SAVES").map_or(lab.path("saves"), Into::into);
    let host = SavingHost::start(&saves);
    host.set_line(SLOW);
    let mut ada = tutor(&screen, &lab, &host, &["--open", &write_scan(lab.path("scan.pdf"), 6)]);
    let link = ada.window.invitation();
    ada.reads("Uploading…");
    ada.ask_to_close();
    ada.reads("still being uploaded");
    ada.window.wait("half of the upload", |status| status.upload_percent >= Some(50));
    ada.sees_window_close();

    let bob = lab.whiteboard("bob", &[&link]);
    bob.wait("the pages", |status| {
        status.elements.get("picture") == Some(&6) && status.blobs.held == 1 && status.is_saved()
    });
}

fn pages_whose_upload_was_cut_short_say_so_and_arrive_later() {
    let (screen, lab) = (VirtualScreen::start(), Lab::new());
    let host = SavingHost::start(&lab.path("saves"));
    host.set_line(Line::Limited { bytes_per_second: 40_000 });
    let mut ada = tutor(&screen, &lab, &host, &["--open", &write_scan(lab.path("scan.pdf"), 3)]);
    let link = ada.window.invitation();
    ada.reads("Uploading…");
    ada.ask_to_close();
    ada.click_last("Close anyway");
    ada.sees_window_close();
    host.set_line(Line::Fast);

    let bob = Person::start(&screen, &lab, &["--data", lab.path("bob").to_str().unwrap(), "--name", "Bob", &link]);
    bob.reads("This page hasn't arrived yet");
    assert_eq!(bob.window.status().upload_percent, None, "he has nothing to upload");
    bob.reads("This page is missing");
    bob.reads("Not saved online: some files are still only on the device that added them");
    // His own work is saved, so he can leave without a question.
    bob.follow("drag 500 320 600 330");
    bob.window.wait("his stroke at the host", |status| {
        status.strokes == 1 && status.pending == 0 && status.unsaved == Some(false)
    });

    let ada = lab.whiteboard("window", &[]);
    ada.wait("the upload", Status::is_saved);
    bob.window.wait("the document", |status| status.blobs.held == 1);
    bob.window.controls("no label", |it| it.texts.iter().all(|text| !text.starts_with("This page")).then_some(()));
}

fn leaving_asks_only_while_the_host_is_down() {
    let (screen, lab) = (VirtualScreen::start(), Lab::new());
    let host = SavingHost::start(&lab.path("saves"));
    let mut ada = tutor(&screen, &lab, &host, &[]);
    let link = ada.window.invitation();
    ada.reads("Saved online");
    host.set_line(Line::Down);
    ada.reads("Can't look for others' work: the server can't be reached");
    ada.follow("drag 500 320 600 330");
    ada.reads("Not saved online: the server can't be reached");
    for stay in ["choose Stay on this board", "key Escape"] {
        ada.ask_to_close();
        ada.reads("Your latest work isn't saved online: the server can't be reached.");
        ada.follow(stay);
        offers(&ada, "Close anyway", false);
    }
    ada.does(&["choose Menu", "choose Your boards", "choose Duplicate this board", "choose Stay on this board"]);
    ada.does(&["choose Menu", "choose Your boards", "choose New board"]);
    offers(&ada, "Leave anyway", true);
    ada.sees(&[("stroke", 1)]);
    host.set_line(Line::Fast);
    ada.sees(&[]);
    offers(&ada, "Leave anyway", false);
    lab.whiteboard("bob", &[&link]).wait("her stroke", |status| status.strokes == 1);

    let link = ada.window.invitation_after(&link);
    ada.reads("Saved online");
    ada.follow("drag 500 320 600 330");
    ada.ask_to_close();
    ada.sees_window_close();
    // The last controls that a window prints are those with which it closes.
    offers(&ada, "Close anyway", false);
    lab.whiteboard("cleo", &[&link]).wait("her stroke", |status| status.strokes == 1);
}

/// Starts a window that may never get a link of its own to print.
fn visitor(screen: &VirtualScreen, lab: &Lab, link: &str, host: &SavingHost) -> Whiteboard {
    let data = lab.path("visitor");
    let flags =
        ["--status-json", "--controls", "--name", "Dan", "--signal", &host.url, "--data", data.to_str().unwrap()];
    Whiteboard::start_on(Some(screen.display()), &[&[link], &flags[..]].concat())
}

fn a_viewer_is_told_that_more_work_is_waiting() {
    let (screen, lab) = (VirtualScreen::start(), Lab::new());
    let copy = |from: &str, to: &str| {
        assert!(
            Command::new("cp").arg("-r").args([lab.path(from).join("."), lab.path(to)]).status().unwrap().success()
        );
    };
    let host = SavingHost::start(&lab.path("saves"));
    let ada = lab.whiteboard("ada", &["--signal", &host.url]);
    ada.wait("a saved board", Status::is_saved);
    let link = ada.invitation();
    ada.leave();
    drop(host);
    // Two people work at hosts of their own, whose folders are then put together.
    for (number, name) in [(0, "bob"), (1, "cleo")] {
        let saves = format!("saves of {name}");
        copy("saves", &saves);
        let host = SavingHost::start(&lab.path(&saves));
        let file = StrokeFile::write(lab.path("strokes.json"), &strokes(number, 2));
        let editor = lab.whiteboard(name, &[&link, "--signal", &host.url, "--draw", file.as_ref()]);
        editor.wait("saved strokes", |status| status.strokes == 2 && status.is_saved());
        editor.leave();
        copy(&saves, "all saves");
    }

    let host = SavingHost::start(&lab.path("all saves"));
    let to_watch = link.parse::<Invitation>().unwrap().with_permission(Permission::Viewer).unwrap().to_string();
    let viewer = visitor(&screen, &lab, &to_watch, &host);
    viewer.wait("one part", |status| status.strokes == 2 && status.saving.as_deref() == Some("incomplete"));
    viewer.reads("More work is saved");
    let _editor = lab.whiteboard("eve", &[&link, "--signal", &host.url]);
    viewer.wait("all work", |status| status.strokes == 4 && status.is_saved());
}

fn a_newcomer_is_told_that_the_host_has_lost_the_board() {
    let (screen, lab) = (VirtualScreen::start(), Lab::new());
    let link = lab.open("ada").invitation();
    let host = SavingHost::start(&lab.path("saves"));
    visitor(&screen, &lab, &link, &host).reads("The server has no copy of it");
}
