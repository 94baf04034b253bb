//! Boards go on without their missing members, in real processes.

use crate::{
    released_boards::serve,
    support::{Lab, Status, StrokeFile, Whiteboard, host_program, strokes, wait_for_agreement},
};
use std::process::Command;

fn ten_strokes(lab: &Lab) -> StrokeFile {
    StrokeFile::write(lab.path("ten.json"), &strokes(0, 10))
}

fn all_have(count: usize, party: &[&Whiteboard]) -> Status {
    party.iter().for_each(|one| _ = one.wait("all strokes", |status| status.strokes == count && status.pending == 0));
    wait_for_agreement(party)
}

#[test]
fn an_owner_invites_a_newcomer_while_her_guest_is_away_and_all_strokes_arrive() {
    let lab = Lab::new();
    let (file, [owner, guest]) = (ten_strokes(&lab), lab.party(["owner", "guest"]));
    let (link, draw) = (owner.invitation(), ["--draw", file.as_ref()]);
    owner.leave();
    let [guest] = lab.restart([guest], [&draw]);
    all_have(10, &[&guest]);
    guest.leave();

    let owner = lab.whiteboard("owner", &draw);
    assert_eq!(owner.invitation(), link);
    let newcomer = lab.whiteboard("newcomer", &[&link, "--draw", file.as_ref()]);
    all_have(20, &[&owner, &newcomer]);
    newcomer.leave();
    all_have(30, &[&owner, &lab.whiteboard("guest", &[])]);
}

#[test]
fn three_of_twelve_go_on_and_admit_a_newcomer() {
    let lab = Lab::new();
    let (file, mut nine) = (ten_strokes(&lab), Vec::from(lab.party(["0", "1", "2", "3", "4"])));
    let link = nine[0].invitation();
    nine.extend((5..12).map(|number| lab.whiteboard(&number.to_string(), &[&link])));
    nine.iter().for_each(|one| _ = one.wait("twelve members", |it| it.voters.len() + it.learners.len() == 12));
    let mut here = nine.split_off(9);
    drop(nine);
    here.push(lab.whiteboard("newcomer", &[&link, "--draw", file.as_ref()]));
    all_have(10, &Vec::from_iter(&here));
    here.extend((0..9).map(|number| lab.whiteboard(&number.to_string(), &["--draw", file.as_ref()])));
    all_have(100, &Vec::from_iter(&here));
}

#[test]
fn a_copied_or_restored_folder_loses_nothing() {
    let lab = Lab::new();
    let (file, [ada, bob]) = (ten_strokes(&lab), lab.party(["ada", "bob"]));
    let draw = ["--draw", file.as_ref()];
    bob.leave();
    for copy in ["copy", "backup"] {
        assert!(Command::new("cp").arg("-R").args([lab.path("bob"), lab.path(copy)]).status().unwrap().success());
    }
    let twins = ["bob", "copy"].map(|name| lab.whiteboard(name, &draw));
    all_have(20, &[&ada, &twins[0], &twins[1]]);
    ada.wait("three members", |status| status.voters.len() == 3);
    let errors = twins.map(|twin| twin.leave().1).concat();
    assert!(errors.contains("copied or restored") && !errors.contains("is full"), "{errors}");
    all_have(30, &[&ada, &lab.whiteboard("backup", &draw)]);
}

#[test]
fn a_watcher_follows_a_broadcast_through_a_meeting() {
    let (lab, (_host, url)) = (Lab::new(), serve(&host_program()));
    let (file, ada) = (ten_strokes(&lab), lab.whiteboard("ada", &["--signal", &url]));
    let guests = ["bob", "cleo"].map(|name| lab.whiteboard(name, &[&ada.invitation()]));
    guests.iter().for_each(|one| _ = one.wait("three voters", |status| status.voters.len() == 3));
    drop(guests);
    let [ada] = lab.restart([ada], [&["--draw", file.as_ref(), "--broadcast"]]);
    let (watcher, mut guests) = (lab.whiteboard("watcher", &[&ada.watch_link()]), Vec::new());
    all_have(10, &[&ada, &watcher]);
    ada.stall(|| {
        guests.extend(["bob", "cleo"].map(|name| lab.whiteboard(name, &["--draw", file.as_ref()])));
        all_have(20, &[&guests[0], &guests[1]]);
    });
    all_have(30, &[&ada, &guests[0], &guests[1], &watcher]);
}
