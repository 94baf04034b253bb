//! The whiteboard's command line: its arguments, its error messages and its exit codes.

use crate::support::{Lab, StrokeFile, run_and_fail, strokes, wait_for_agreement};
use bevy_quorum::{raft::Permission, wire::Invitation};
use std::{fs, net::TcpListener};

/// Returns the address of a server that doesn't exist.
fn unreachable_url() -> String {
    format!("ws://{}", TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap())
}

#[test]
fn a_wrong_argument_is_refused_by_name() {
    let (code, text) = run_and_fail(&["--colour"]);
    assert_eq!(code, Some(2));
    assert!(text.contains("'--colour'") && text.contains("--help"), "{text}");
}

#[test]
fn the_error_names_an_unreachable_server() {
    let (lab, url) = (Lab::new(), unreachable_url());
    let data = lab.path("new");
    let (_, text) = run_and_fail(&["--headless", "--data", data.to_str().unwrap(), "--signal", &url]);
    assert!(text.contains(&url), "{text}");
    let link = Invitation::new([url.clone()], Permission::Editor).unwrap().to_string();
    let (_, text) = run_and_fail(&["--headless", "--data", data.to_str().unwrap(), &link]);
    assert!(text.contains(&url), "{text}");
}

#[test]
fn a_malformed_link_is_refused() {
    let link = Invitation::new([unreachable_url()], Permission::Editor).unwrap().to_string();
    assert!(run_and_fail(&["--headless", "http://example.org/"]).1.contains("invitation"));
    assert!(run_and_fail(&["--headless", &link[..link.len() - 3]]).1.contains("copy the whole link"));
    let (_, text) = run_and_fail(&["--headless", &link.replace("#q6.", "#q999.")]);
    assert!(text.contains("999"), "{text}");
}

#[test]
fn a_link_that_does_not_match_the_stored_board_is_refused() {
    let lab = Lab::new();
    let (mine, other) = (lab.open("mine"), lab.open("other"));
    let link = other.invitation();
    mine.invitation();
    assert_eq!(mine.leave(), (Some(0), String::new()));
    let (_, text) = run_and_fail(&["--headless", "--data", lab.path("mine").to_str().unwrap(), &link]);
    assert!(text.contains("another folder"), "{text}");
}

#[test]
fn a_folder_in_use_is_refused_and_its_board_keeps_running() {
    let lab = Lab::new();
    let data = lab.path("own");
    let data = data.to_str().unwrap();
    let own = lab.whiteboard("own", &["--listen", "127.0.0.1:0"]);
    let link = own.invitation();
    assert!(run_and_fail(&["--headless", "--data", data]).1.contains("another program"));
    own.kill();
    assert_eq!(lab.whiteboard("own", &[]).invitation(), link);
}

#[test]
fn a_damaged_board_is_refused_and_left_unchanged() {
    let lab = Lab::new();
    let board = lab.open("damaged");
    board.invitation();
    board.leave();
    let file = lab.path("damaged").join("room.redb");
    let mut bytes = fs::read(&file).unwrap();
    bytes[..256].fill(0x55);
    fs::write(&file, &bytes).unwrap();
    let (_, text) = run_and_fail(&["--headless", "--data", lab.path("damaged").to_str().unwrap()]);
    assert!(text.contains("damaged"), "{text}");
    assert_eq!(fs::read(&file).unwrap(), bytes);
}

#[test]
fn the_error_names_the_faulty_line_of_a_stroke_file() {
    let lab = Lab::new();
    let file = StrokeFile::write(lab.path("strokes.json"), &[serde_json::json!({ "color": "reed" })]);
    let data = lab.path("new");
    let (_, text) = run_and_fail(&["--headless", "--data", data.to_str().unwrap(), "--draw", file.as_ref()]);
    assert!(text.contains("line 1") && text.contains("reed"), "{text}");
    assert!(!data.exists(), "no board was created");
}

#[test]
fn a_board_with_its_own_server_keeps_its_link() {
    let lab = Lab::new();
    let first = lab.whiteboard("host", &["--listen", "127.0.0.1:0"]);
    let link = first.invitation();
    assert!(link.starts_with("http://127.0.0.1:"), "{link}");
    let guest = lab.whiteboard("guest", &[&link]);
    guest.wait("two voters", |status| status.voters.len() == 2);
    first.kill();
    let again = lab.whiteboard("host", &[]);
    assert_eq!(again.invitation(), link);
    guest.wait("two voters and a leader", |status| status.voters.len() == 2 && status.leader.is_some());
}

#[test]
fn a_person_with_a_link_for_watching_sees_the_board_but_cannot_draw() {
    let lab = Lab::new();
    let [seen, refused] = ["seen", "refused"].map(|name| StrokeFile::write(lab.path(name), &strokes(0, 3)));
    let host = lab.whiteboard("host", &["--signal", lab.url(), "--draw", seen.as_ref()]);
    let link = host.invitation().parse::<Invitation>().unwrap().with_permission(Permission::Viewer).unwrap();
    let viewer = lab.whiteboard("viewer", &[&link.to_string(), "--draw", refused.as_ref()]);
    let status = viewer.wait("the strokes and its role", |status| status.strokes == 3 && status.permission.is_some());
    assert_eq!(status.permission.as_deref(), Some("viewer"));
    assert_eq!(viewer.invitation(), link.to_string(), "others who get its link can only watch, too");
    assert_eq!(wait_for_agreement(&[&host, &viewer]).strokes, 3);
    let (code, errors) = viewer.leave();
    assert!(code == Some(0) && errors.contains("you can only view"), "{errors}");
}
