//! What stays on the device, and who can read it there.

use crate::support::{Lab, Whiteboard, first_hour, homework, pdf_files::unpacked_blobs};
use serde_json::json;
use std::{fs, os::unix::fs::PermissionsExt, path::Path};

fn write_text(lab: &Lab, text: &str) -> String {
    let element = json!({ "type": "text", "x": 0, "y": 0, "width": 120, "height": 25, "fontSize": 20, "text": text });
    fs::write(lab.path(text), json!({ "type": "excalidraw", "elements": [element] }).to_string()).unwrap();
    lab.path(text).display().to_string()
}

/// Returns the files with something in them that other users can reach and read.
fn readable_by_others(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let open = entries.filter(|path| path.metadata().unwrap().permissions().mode() & 0o077 != 0);
    let inside = |path: std::path::PathBuf| match path.is_dir() {
        true => readable_by_others(&path),
        false => Vec::from_iter((path.metadata().unwrap().len() > 0).then(|| path.display().to_string())),
    };
    open.flat_map(inside).collect()
}

#[test]
fn converting_a_file_neither_reads_nor_changes_the_last_board() {
    let lab = Lab::new();
    let home = lab.path("home").display().to_string();
    let start = |arguments: &[&str]| {
        let usual = ["--headless", "--status-json", "--signal", lab.url()];
        Whiteboard::start_in([("HOME", &*home), ("XDG_DATA_HOME", &*home)], &[&usual, arguments].concat())
    };
    let mine = start(&["--open", &write_text(&lab, "Diary")]);
    mine.wait("the diary", |status| status.elements.contains_key("text") && status.pending == 0);
    mine.leave();

    let [image, board] = ["plan.svg", "mine.excalidraw"].map(|name| lab.path(name).display().to_string());
    assert_eq!(start(&["--open", &write_text(&lab, "Plan"), "--export", &image]).end(), (Some(0), String::new()));
    assert_eq!(start(&["--export", &board]).end().0, Some(0));
    let words = |file: &str| ["Diary", "Plan"].map(|word| fs::read_to_string(file).unwrap().contains(word));
    assert_eq!([words(&image), words(&board)], [[false, true], [true, false]]);
}

#[test]
fn another_user_can_read_nothing_of_a_board() {
    let lab = Lab::new();
    for folder in ["board", "board/blobs"] {
        fs::create_dir(lab.path(folder)).unwrap();
        fs::set_permissions(lab.path(folder), PermissionsExt::from_mode(0o755)).unwrap();
    }
    fs::write(lab.path("board/blobs/earlier"), "a part that an earlier release has stored").unwrap();
    let board =
        lab.whiteboard("board", &["--listen", "127.0.0.1:0", "--open", first_hour("worksheet.pdf").to_str().unwrap()]);
    board.wait("the pages", |status| status.elements.contains_key("picture") && status.pending == 0);
    board.leave();
    assert!(unpacked_blobs(&lab.path("board")).contains("%PDF"));
    assert_eq!(readable_by_others(&lab.path("board")), [""; 0]);
}

#[test]
fn a_picture_that_the_disk_does_not_take_is_a_failure_and_leaves_no_gap() {
    let lab = Lab::new();
    fs::create_dir(lab.path("board")).unwrap();
    fs::write(lab.path("board/blobs"), "").unwrap();
    let (code, message) =
        lab.whiteboard("board", &["--signal", lab.url(), "--paste", homework("photo.png").to_str().unwrap()]).end();
    assert!(code == Some(1) && message.contains("blobs cannot be read or written"), "{message}");
    fs::remove_file(lab.path("board/blobs")).unwrap();
    let export = lab.path("board.png");
    assert_eq!(lab.whiteboard("board", &["--export", export.to_str().unwrap()]).end(), (Some(0), String::new()));
}

#[test]
fn an_svg_picture_loses_its_metadata_and_hidden_layers() {
    let lab = Lab::new();
    let logo = "<svg xmlns='http://www.w3.org/2000/svg' width='90' height='90'><metadata>/home/ada/offer.svg</metadata>\
        <g style='display:none'><text y='20'>rejected draft</text></g><circle cx='45' cy='45' r='40'/></svg>";
    fs::write(lab.path("logo.svg"), logo).unwrap();
    let board = lab.whiteboard("board", &["--signal", lab.url(), "--paste", lab.path("logo.svg").to_str().unwrap()]);
    board.wait("the picture", |status| status.elements.contains_key("picture") && status.pending == 0);
    board.leave();
    let stored = unpacked_blobs(&lab.path("board"));
    assert!(stored.contains("<circle") && !stored.contains("offer") && !stored.contains("draft"), "{stored}");
}
