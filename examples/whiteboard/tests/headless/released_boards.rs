//! The whiteboard and the host open the boards of all releases.

use crate::{
    stores::{FIRST, FOURTH, SECOND, SIXTH, Stored, THIRD, folder_of},
    support::{Lab, Status, StrokeFile, Whiteboard, host_program, run_and_fail, strokes, wait_for_agreement},
};
use std::{
    collections::BTreeMap,
    fs,
    io::{BufRead, BufReader},
    path::Path,
    process::{Child, Command, Stdio},
};

/// Waits until a whiteboard shows what the release showed. The digest covers each element's id, author, order and bytes.
pub fn shows(whiteboard: &Whiteboard, stored: &Stored) -> Status {
    let (count, digest): (usize, String) = (stored.get("strokes"), stored.digest("digest"));
    whiteboard.wait("the stored board", |status| status.strokes == count && status.digest == digest)
}

/// Waits for all kinds of elements, and for two blobs: the picture, and the history of the board that this one continues.
fn has_pictures(whiteboard: &Whiteboard, stored: &Stored) {
    let elements: BTreeMap<String, usize> = stored.get("elements");
    whiteboard.wait("the picture", |status| status.elements == elements && status.blobs.held == 2);
}

/// A host that keeps a room. Dropping it kills the process.
pub struct Host(Child);

impl Host {
    fn keep(data: &Path, link: &str) -> Self {
        let mut command = Command::new(host_program());
        command.args(["--listen", "127.0.0.1:0", "--data"]).arg(data);
        // Each release took its links in another way.
        if link.contains("#q3.") {
            command.args(["--keep", link])
        } else {
            command.env("QUORUM_KEEP", link)
        };
        let mut child = command.stdout(Stdio::piped()).spawn().unwrap();
        let started = BufReader::new(child.stdout.take().unwrap()).lines().next();
        let host = Self(child);
        assert!(started.is_some(), "the host didn't start");
        host
    }
}

/// Starts a host that carries broadcasts. Returns its address, too.
pub fn serve(program: &Path) -> (Host, String) {
    let flags = ["--listen", "127.0.0.1:0", "--feeds", "1"];
    let mut host = Host(Command::new(program).args(flags).stdout(Stdio::piped()).spawn().unwrap());
    let line = BufReader::new(host.0.stdout.as_mut().unwrap()).lines().next().unwrap().unwrap();
    (host, line.replace("serving: http", "ws"))
}

impl Drop for Host {
    fn drop(&mut self) {
        self.0.kill().unwrap();
        self.0.wait().unwrap();
    }
}

/// Returns the same link with the test's own signaling server.
fn at(lab: &Lab, link: &str) -> String {
    link.parse::<bevy_quorum::wire::Invitation>().unwrap().with_rendezvous([lab.url()]).unwrap().to_string()
}

#[test]
fn a_board_opens_with_every_element_and_again_after_a_kill() {
    for (release, name) in [
        (FIRST, "board"),
        (FIRST, "board-killed"),
        (SECOND, "board"),
        (THIRD, "board"),
        (FOURTH, "board"),
        (SIXTH, "board"),
    ] {
        let lab = Lab::new();
        let stored = Stored::unpack(release, name, &lab.path("ada"));
        let ada = lab.open("ada");
        shows(&ada, &stored);
        let link = ada.invitation();
        ada.kill();

        let ada = lab.open("ada");
        shows(&ada, &stored);
        assert_eq!(ada.invitation(), link, "{release}/{name}");
        let file = StrokeFile::write(lab.path("more.json"), &strokes(7, 2));
        let bob = lab.whiteboard("bob", &[&link, "--draw", file.as_ref()]);
        ada.wait("the guest's strokes", |status| status.strokes == stored.get::<usize>("strokes") + 2);
        let board = wait_for_agreement(&[&ada, &bob]);
        if release != FIRST {
            let pictures = match release {
                FOURTH => 3,
                SIXTH => 2,
                _ => 1,
            };
            bob.wait("the pictures", |status| status.blobs.held == pictures);
        }
        for whiteboard in &lab.restart([ada, bob], [&[], &[]]) {
            whiteboard.wait("old and new strokes", |status| status.digest == board.digest);
        }
    }
}

#[test]
fn the_old_link_opens_a_stored_board_every_time() {
    for release in [FIRST, SECOND, THIRD, FOURTH, SIXTH] {
        let lab = Lab::new();
        let stored = Stored::unpack(release, "board", &lab.path("ada"));
        for is_first_time in [true, false] {
            let ada = lab.whiteboard("ada", &[stored.link()]);
            shows(&ada, &stored);
            ada.wait("a leader that has committed", |status| status.leads() && status.pending == 0);
            let (code, errors) = ada.leave();
            assert_eq!(code, Some(0), "{errors}");
            assert_eq!(errors.contains("now has a new link"), is_first_time && release == FIRST, "{errors}");
        }
    }
}

#[test]
fn a_link_of_the_first_release_opens_no_other_board() {
    let lab = Lab::new();
    let link = Stored::unpack(FIRST, "board", &lab.path("unused")).link().to_owned();
    Stored::unpack(SECOND, "board", &lab.path("other"));
    for (folder, advice) in [("empty", "ask them for their current link"), ("other", "choose another folder")] {
        let (_, error) = run_and_fail(&["--headless", "--data", lab.path(folder).to_str().unwrap(), &link]);
        assert!(error.contains(advice), "{error}");
    }
}

#[test]
fn pending_strokes_of_the_second_release_are_committed_once_its_witness_is_back() {
    let lab = Lab::new();
    let stored = Stored::unpack(SECOND, "board-killed", &lab.path("bob"));
    let bob = lab.open("bob");
    bob.wait("the committed strokes", |status| status.digest == stored.digest("committed") && status.pending > 0);
    bob.kill();

    Stored::unpack(SECOND, "board-witness", &lab.path("kept"));
    let _host = Host::keep(&lab.path("kept"), &at(&lab, stored.link()));
    let bob = lab.open("bob");
    shows(&bob, &stored);
    has_pictures(&bob, &stored);
}

#[test]
fn a_witness_of_the_second_release_has_the_board_and_its_picture() {
    let lab = Lab::new();
    let stored = Stored::unpack(SECOND, "board-witness", &lab.path("kept"));
    let folder = fs::read_dir(lab.path("kept")).unwrap().next().unwrap().unwrap().path();
    fs::rename(folder, lab.path("ada")).unwrap();
    let ada = lab.open("ada");
    shows(&ada, &stored);
    has_pictures(&ada, &stored);
}

#[test]
fn a_host_continues_a_board_of_the_first_release_under_a_new_link() {
    let lab = Lab::new();
    let stored = Stored::unpack(FIRST, "board-witness", &lab.path("kept"));
    let folder = fs::read_dir(lab.path("kept")).unwrap().next().unwrap().unwrap().path();
    let saved_link = || {
        let _host = Host::keep(&lab.path("kept"), stored.link());
        fs::read_to_string(folder.join("link")).unwrap()
    };
    let link = saved_link();
    assert_eq!(saved_link(), link);

    let link = at(&lab, &link);
    let _host = Host::keep(&lab.path("kept"), &link);
    shows(&lab.whiteboard("ada", &[&link]), &stored);
}

/// The digest leaves out the background and the pictures' files, but a saved drawing has them.
#[test]
fn a_board_with_every_kind_of_element_is_saved_as_its_release_saved_it() {
    assert_eq!(Stored::expected(THIRD, "board").get::<BTreeMap<String, usize>>("elements").len(), 10);
    assert_saved_as_by(THIRD);
}

#[test]
fn a_board_with_a_pdf_is_saved_as_its_release_saved_it() {
    assert_saved_as_by(FOURTH);
}

#[test]
fn a_board_with_a_note_and_a_cropped_picture_is_saved_as_its_release_saved_it() {
    assert_saved_as_by(SIXTH);
}

#[test]
fn stored_boards_take_new_pages_while_their_other_members_are_away() {
    for (release, name) in [(THIRD, "board"), (FOURTH, "board"), (FOURTH, "branch-ada")] {
        let lab = Lab::new();
        let stored = Stored::unpack(release, name, &lab.path("ada"));
        let frames = shows(&lab.open("ada"), &stored).elements.get("frame").copied().unwrap_or(0);
        let homework = crate::support::term("homework.pdf");
        let ada = lab.whiteboard("ada", &["--signal", lab.url(), "--open", homework.to_str().unwrap()]);
        ada.wait("two more pages", |status| status.elements.get("frame") == Some(&(frames + 2)));
    }
}

fn assert_saved_as_by(release: &str) {
    let lab = Lab::new();
    Stored::unpack(release, "board", &lab.path("ada"));
    let file = lab.path("board.excalidraw");
    let (code, errors) = lab.whiteboard("ada", &["--signal", lab.url(), "--export", file.to_str().unwrap()]).end();
    assert_eq!(code, Some(0), "{errors}");
    let read = |file| {
        let mut drawing: serde_json::Value = serde_json::from_slice(&fs::read(file).unwrap()).unwrap();
        // A page is no element of the board. Each export makes a locked picture of it, with a random id.
        for element in drawing["elements"].as_array_mut().unwrap() {
            if element["type"] == "image" && element["locked"] == true && element["frameId"].is_string() {
                element.as_object_mut().unwrap().retain(|field, _| field != "id" && field != "seed");
            }
        }
        drawing
    };
    assert_eq!(read(file), read(folder_of(release).join("board.excalidraw")));
}

#[test]
fn two_stored_branches_open_alone_and_then_meet_with_all_strokes() {
    let lab = Lab::new();
    let names = ["branch-ada", "branch-bob"];
    let branches = names.map(|name| {
        let stored = Stored::unpack(FOURTH, name, &lab.path(name));
        shows(&lab.open(name), &stored).branch
    });
    assert_ne!(branches[0], branches[1]);

    let [ada, bob] = names.map(|name| lab.open(name));
    for whiteboard in [&ada, &bob] {
        whiteboard.wait("the common strokes, Ada's and Bob's", |status| status.strokes == 2 + 3 + 5);
    }
    assert_eq!(wait_for_agreement(&[&ada, &bob]).strokes, 2 + 3 + 5);
}

#[test]
fn a_stored_twin_keeps_its_new_identity_and_draws_with_its_original() {
    let lab = Lab::new();
    let names = ["twin-original", "twin"];
    let stores = names.map(|name| Stored::unpack(FOURTH, name, &lab.path(name)));
    let twins = names.map(|name| lab.open(name));
    for (twin, stored) in twins.iter().zip(&stores) {
        shows(twin, stored);
    }

    let file = StrokeFile::write(lab.path("more.json"), &strokes(7, 1));
    let draw = ["--signal", lab.url(), "--draw", file.as_ref()];
    let twins = lab.restart(twins, [&draw, &draw]);
    for (twin, stored) in twins.iter().zip(&stores) {
        let status = twin.wait("a stroke of each", |status| status.strokes == stored.get::<usize>("strokes") + 2);
        assert_eq!(status.node, stored.get::<String>("node"));
    }
}
