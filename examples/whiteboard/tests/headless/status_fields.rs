//! `--status-json` keeps its documented fields, with their order and their types.
//!
//! People's scripts read them. Add fields at the end, but don't change these.

use crate::support::{
    Lab, StrokeFile,
    scripted::{Host, start_whiteboard, wait_until_saved},
    strokes,
};
use image::RgbImage;
use serde_json::{Value, json};

const FIELDS: &str = "node role leader term commit applied voters learners peers pending strokes digest relayed rendezvous \
    permission blobs elements routes branch";
/// The end of the line, with the fields that need a broadcast or a host that saves.
const LAST_FIELDS: &str = "routes audience branch saving";

fn is_hexadecimal(value: &Value) -> bool {
    value.as_str().is_some_and(|text| !text.is_empty() && text.chars().all(|digit| digit.is_ascii_hexdigit()))
}

fn assert_has_in_order<'a>(line: &str, fields: impl Iterator<Item = &'a str>) {
    let position = |field| line.find(&format!("\"{field}\":")).unwrap_or_else(|| panic!("no {field} in {line}"));
    assert!(fields.map(position).is_sorted(), "{line}");
}

#[test]
fn the_status_has_the_documented_fields() {
    let lab = Lab::new();
    let file = StrokeFile::write(lab.path("strokes.json"), &strokes(0, 3));
    let ada = lab.whiteboard("ada", &["--signal", lab.url(), "--draw", file.as_ref()]);
    let bob = lab.whiteboard("bob", &[&ada.invitation()]);
    let line = bob.wait_for_line("a follower with the strokes", |status| {
        let counts = (status.strokes, status.pending, status.voters.len(), status.peers.len());
        counts == (3, 0, 2, 1)
            && status.role == "follower"
            && status.rendezvous == "connected"
            && status.routes.values().eq(["direct"])
    });

    assert_has_in_order(&line, FIELDS.split(' '));

    let status: Value = serde_json::from_str(&line).unwrap();
    assert!(["node", "leader", "digest"].iter().all(|field| is_hexadecimal(&status[field])), "{line}");
    assert!(["term", "commit", "applied"].iter().all(|field| status[field].as_u64() > Some(0)), "{line}");
    assert!(status["branch"].is_u64(), "{line}");
    let voters = status["voters"].as_array().unwrap();
    assert!(voters.contains(&status["node"]) && voters.contains(&status["leader"]), "{line}");
    for (field, value) in [
        ("/role", json!("follower")),
        ("/learners", json!([])),
        ("/peers", json!([status["leader"]])),
        ("/pending", json!(0)),
        ("/strokes", json!(3)),
        ("/relayed", json!([])),
        ("/rendezvous", json!("connected")),
        ("/permission", json!("editor")),
        ("/blobs/held", json!(0)),
        ("/blobs/wanted", json!(0)),
        ("/elements", json!({ "stroke": 3 })),
        ("/routes", json!({ status["leader"].as_str().unwrap(): "direct" })),
    ] {
        assert_eq!(status.pointer(field), Some(&value), "{field} in {line}");
    }
}

#[test]
fn a_saved_board_with_a_picture_and_a_broadcast_has_the_optional_fields() {
    let lab = Lab::new();
    let host = Host::start(&lab.path("saves"));
    let picture = lab.path("red.png");
    RgbImage::from_pixel(8, 8, [255, 0, 0].into()).save(&picture).unwrap();
    let flags = ["--signal", &host.url, "--paste", picture.to_str().unwrap(), "--broadcast"];
    let ada = start_whiteboard(&lab.path("ada"), &flags);
    let _watcher = lab.whiteboard("watcher", &[&ada.after("audience: ")]);
    let line = wait_until_saved(&ada, "a picture and a watcher", |status| {
        status["blobs"]["held"] == 1 && status["audience"] == json!({ "watchers": 1, "problem": null })
    });

    assert_has_in_order(&line, LAST_FIELDS.split(' '));
}
