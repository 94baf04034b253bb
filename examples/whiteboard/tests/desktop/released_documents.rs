//! The whiteboard opens the board of `b3dbea96` with its PDF documents: from a member's store, and from a host alone.
//!
//! A meeting has moved the pages of one document, so their writing is in its place only if it is still pinned to them.

use crate::support::{
    Lab, StrokeFile, poppler,
    scripted::{Host, start_whiteboard, wait_for_status, wait_until_saved},
    strokes, term,
};
use bevy_quorum::wire::Invitation;
use bevy_quorum_test_support::stores::{FIFTH, Stored, folder_of};
use serde_json::Value;
use std::fs;

/// Returns the board's link with another server.
fn link_at(stored: &Stored, server: &str) -> String {
    stored.link().parse::<Invitation>().unwrap().with_rendezvous([server]).unwrap().to_string()
}

fn is_stored_board(status: &Value, stored: &Stored) -> bool {
    ["digest", "elements"].iter().all(|field| status[field] == stored.get::<Value>(field))
        && status["blobs"]["held"] == stored.get::<Value>("documents")
}

/// Exports a board, and compares the document with the one that the release exported.
fn assert_exports_the_same(lab: &Lab, name: &str, more: &[&str]) {
    let file = lab.path("board.pdf");
    let (code, errors) = lab.whiteboard(name, &[more, &["--export", file.to_str().unwrap()]].concat()).end();
    assert_eq!(code, Some(0), "{errors}");
    let exported = fs::read(file).unwrap();
    let released = fs::read(folder_of(FIFTH).join("board.pdf")).unwrap();
    assert_eq!(poppler::sizes(&exported), poppler::sizes(&released));
    // A tick on the first page covers two letters, which that release still exported as text.
    let mut shown = poppler::texts(&released);
    shown[0] = shown[0].replace("and 1/5.", "and /5.").replace("fractions 1/5", "fractio s 1/5");
    assert_eq!(poppler::texts(&exported), shown);

    // This allows for other smoothing, but not for writing that has moved.
    const TOLERANCE: u8 = 64;
    let pages = poppler::pictures(&exported, 36).into_iter().zip(poppler::pictures(&released, 36));
    for (page, (exported, released)) in pages.enumerate() {
        // What shows of those two letters is a picture now. The document lacks their font, and Poppler picks another.
        let covered_letters = [(105..=109, 124..=131), (74..=80, 155..=161)];
        let is_covered = |x, y| page == 0 && covered_letters.iter().any(|(xs, ys)| xs.contains(&x) && ys.contains(&y));
        for (x, y, color) in exported.enumerate_pixels().filter(|(x, y, _)| !is_covered(*x, *y)) {
            let is_alike = color.0.iter().zip(released[(x, y)].0).all(|(one, other)| one.abs_diff(other) <= TOLERANCE);
            assert!(is_alike, "page {page} differs at ({x}, {y})");
        }
    }
}

pub fn a_stored_board_has_its_pages_with_their_writing_and_takes_more() {
    let lab = Lab::new();
    let stored = Stored::unpack(FIFTH, "board", &lab.path("ada"));
    assert_exports_the_same(&lab, "ada", &["--signal", lab.url()]);
    let ada = start_whiteboard(&lab.path("ada"), &["--signal", lab.url()]);
    wait_for_status(&ada, "the stored board", |status| {
        is_stored_board(status, &stored) && status["node"] == stored.get::<Value>("node")
    });

    let link = link_at(&stored, lab.url());
    let file = StrokeFile::write(lab.path("more.json"), &strokes(0, 2));
    let cleo = start_whiteboard(&lab.path("cleo"), &[&link, "--draw", file.as_ref()]);
    for whiteboard in [&ada, &cleo] {
        wait_for_status(whiteboard, "the documents and the guest's strokes", |status| {
            status["strokes"] == stored.get::<usize>("strokes") + 2
                && status["blobs"]["held"] == stored.get::<Value>("documents")
        });
    }
}

pub fn a_newcomer_gets_a_saved_board_from_the_host_alone_and_its_owner_gets_the_newcomers_strokes() {
    let lab = Lab::new();
    Stored::unpack(FIFTH, "saves", &lab.path("saves"));
    let host = Host::start(&lab.path("saves"));
    let stored = Stored::unpack(FIFTH, "board", &lab.path("ada"));
    let link = link_at(&stored, &host.url);
    assert_exports_the_same(&lab, "cleo", &[&link]);

    let dan = start_whiteboard(&lab.path("dan"), &[&link]);
    wait_until_saved(&dan, "the saved board", |status| is_stored_board(status, &stored));
    drop(dan);

    let file = StrokeFile::write(lab.path("more.json"), &strokes(0, 2));
    let has_more = |status: &Value| status["strokes"] == stored.get::<usize>("strokes") + 2;
    let dan = start_whiteboard(&lab.path("dan"), &["--draw", file.as_ref()]);
    wait_until_saved(&dan, "the new strokes", has_more);
    drop(dan);
    wait_until_saved(&start_whiteboard(&lab.path("ada"), &[&link]), "the newcomer's strokes", has_more);
}

/// People's scripts contain these flags, so don't change them.
pub fn a_script_adds_one_page_and_flattens_it() {
    let lab = Lab::new();
    let worksheet = term("worksheet.pdf");
    let file = lab.path("flat.pdf");
    let add = ["--signal", lab.url(), "--open", worksheet.to_str().unwrap(), "--pages", "3"];
    let export = ["--export", file.to_str().unwrap(), "--frame", "Page 3", "--flatten"];
    let (code, errors) = lab.whiteboard("board", &[&add[..], &export].concat()).end();
    assert_eq!(code, Some(0), "{errors}");
    assert_eq!(poppler::texts(&fs::read(file).unwrap()), [""], "one page without text");
}
