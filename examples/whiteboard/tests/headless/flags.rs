//! The documented flags and environment variables keep working.
//!
//! People's scripts contain these lines. Add to them, but don't change them. `desktop/` tests what the flags for
//! windows, relays and PDF documents do.

use crate::support::{Lab, Whiteboard, eventually, program, run_and_fail};
use bevy_quorum::wire::Invitation;
use image::RgbImage;
use std::{fs, process::Command};

/// Together, these have every flag and every form of its value, except for `--check-connection`, which acts at once.
const LINES: &[&str] = &[
    "http://127.0.0.1:9/#link --name Ada --data board --headless --status-json",
    "--name=Ada --data=board --continue-as-new newer",
    "--listen 0.0.0.0:3536 --signal ws://127.0.0.1:9 --signal wss://localhost/board/",
    "--listen [::1]:0",
    "--ice-server stun:127.0.0.1:9 --ice-server turn:127.0.0.1:9 --ice-username ada --ice-credential x --relay-only",
    "--screenshot window.png --after 20 --board-only",
    "--screenshot window.png --after 1.5",
    "--open drawing.excalidraw --paste one.png --paste two.jpg",
    "--export board.excalidraw",
    "--export board.png --headless",
    "--export BOARD.SVG",
    "--measure --board-only",
    "--online --nostr-relay ws://127.0.0.1:9 --nostr-relay wss://localhost --ice-server stun:127.0.0.1:9",
    "--broadcast --no-webrtc --page https://localhost/board/",
    "--code draw --open worksheet.pdf",
    "--code watch",
    "--export board.pdf --frame Homework --transparent --dark --scale 0.5 --without-drawing",
    "--open worksheet.pdf --pages 1-3,7",
    "--open worksheet.pdf --pages 2",
    "--export board.pdf --flatten",
    "--export board.png --with-drawing",
    "--open worksheet.pdf --page-pictures",
];

/// The program reads the file of `--draw` right after its arguments, so a missing one ends it before it acts on them.
#[test]
fn every_documented_command_line_is_accepted() {
    for line in LINES {
        let arguments: Vec<&str> = line.split(' ').chain(["--draw", "missing-strokes.json"]).collect();
        let (code, text) = run_and_fail(&arguments);
        assert!(code == Some(1) && text.contains("missing-strokes.json"), "`{line}` ends with {code:?}: {text}");
    }
}

#[test]
fn a_script_checks_a_connection() {
    let lab = Lab::new();
    let ada = lab.open("ada");
    let (code, errors) = Whiteboard::start(&["--check-connection", &ada.invitation()]).end();
    assert_eq!(code, Some(0), "{errors}");
}

#[test]
fn help_and_version_have_short_forms() {
    let version = "whiteboard 0.";
    for (flag, part) in [("-h", "--headless"), ("--help", "--headless"), ("-V", version), ("--version", version)] {
        let output = Command::new(program("whiteboard")).arg(flag).output().unwrap();
        assert!(output.status.success() && String::from_utf8_lossy(&output.stdout).contains(part), "{flag}");
    }
}

#[test]
fn a_script_draws_shares_and_continues_a_board() {
    let lab = Lab::new();
    let [strokes, newer] = ["strokes.json", "newer"].map(|name| lab.path(name).display().to_string());
    let plain = r##"{"color":"#1971c2","width":2,"points":[[0,0],[10.5,-20]]}"##;
    let pressed = r##"{"color":"#E03131","width":2.5,"points":[[0,0],[9,9]],"pressures":[0,1]}"##;
    fs::write(&strokes, format!("[{plain},{pressed}]")).unwrap();
    let ada = lab.whiteboard("ada", &["--signal", lab.url(), "--listen", "127.0.0.1:0", "--draw", &strokes]);
    let link = ada.invitation();
    assert_eq!(link.parse::<Invitation>().unwrap().rendezvous().len(), 2);
    let bob = lab.whiteboard("bob", &[&link, "--name", "Bob"]);
    bob.wait("Ada's strokes", |status| status.strokes == 2);
    assert_eq!(bob.leave().0, Some(0));
    ada.kill();
    let continued = lab.whiteboard("ada", &["--continue-as-new", &newer]);
    continued.wait("a board of its own", |status| status.leads() && status.strokes == 2 && status.voters.len() == 1);
    // The old board can print its link before it is continued.
    assert!(
        eventually(|| Some(continued.invitation()).filter(|new| *new != link)).is_some(),
        "the link is the old one"
    );
}

#[test]
fn a_script_adds_files_and_exports_them() {
    let lab = Lab::new();
    let [picture, drawing] = ["red.png", "box.excalidraw"].map(|name| lab.path(name).display().to_string());
    RgbImage::from_pixel(8, 8, [255, 0, 0].into()).save(&picture).unwrap();
    let shape = r#"{"type":"rectangle","x":0,"y":0,"width":90,"height":60}"#;
    fs::write(&drawing, format!(r#"{{"type":"excalidraw","elements":[{shape}]}}"#)).unwrap();
    let board = lab.whiteboard("board", &["--listen", "127.0.0.1:0", "--open", &drawing, "--paste", &picture]);
    board.wait("both elements", |status| status.elements.keys().eq(["picture", "rectangle"]) && status.pending == 0);
    assert_eq!(board.leave().0, Some(0));
    for (name, part) in [("board.excalidraw", "\"rectangle\""), ("board.png", "PNG"), ("board.svg", "<svg")] {
        let file = lab.path(name);
        let (code, errors) = lab.whiteboard("board", &["--export", file.to_str().unwrap()]).end();
        assert_eq!(code, Some(0), "{errors}");
        assert!(String::from_utf8_lossy(&fs::read(file).unwrap()).contains(part), "{name}");
    }
}

#[cfg(target_os = "linux")]
#[test]
fn without_data_the_board_is_in_the_users_data_folder() {
    let lab = Lab::new();
    let [home, data] = ["home", "data"].map(|name| lab.path(name).display().to_string());
    for (xdg_data_home, folder) in [("", "home/.local/share"), (data.as_str(), "data")] {
        let variables = [("HOME", home.as_str()), ("XDG_DATA_HOME", xdg_data_home)];
        Whiteboard::start_in(variables, &["--headless", "--listen", "127.0.0.1:0"]).invitation();
        assert!(lab.path(folder).join("bevy_quorumwhiteboard/mine/room.redb").is_file(), "{folder}");
    }
}
