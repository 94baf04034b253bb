//! Opens and saves PDF documents.

use super::*;
use crate::support::{Status, export::first_page, first_hour, pdf_files::book};
use base64::{Engine, engine::general_purpose::STANDARD};
use image::imageops;

fn with_frames(count: usize) -> Export {
    let frames: Vec<_> =
        (0..count).map(|at| serde_json::json!({ "type": "frame", "x": 20 * at, "width": 9, "height": 9 })).collect();
    Export::of_contents(serde_json::json!({ "elements": frames }).to_string().as_bytes(), "pdf")
}

#[test]
fn pages_lie_below_the_drawing_and_are_saved_as_locked_pictures_in_frames() {
    let lab = Lab::new();
    fs::write(lab.path("strokes"), r##"[{"color":"#000000","width":2,"points":[[40,0],[90,40]]}]"##).unwrap();
    let options = ["--draw", &lab.path("strokes").display().to_string()];
    let saved =
        elements(&Export::with(&options, "--open", &first_hour("worksheet.pdf"), "excalidraw").flawless("the pages"));
    let line = |it: &Value| ["type", "x", "y", "width", "locked"].map(|name| it[name].to_string()).join(" ");
    let page =
        |left| [format!("\"image\" {left}.0 220.0 1122.625 true"), format!("\"frame\" {left}.0 220.0 1122.625 false")];
    assert_eq!(saved[..6].iter().map(line).collect::<Vec<_>>(), [40, 1343, 2646].map(page).concat());
}

#[test]
fn a_document_that_cannot_be_opened_says_why() {
    let whole = fs::read(first_hour("worksheet.pdf")).unwrap();
    let mut without_contents = whole.clone();
    let at = whole.windows(10).rposition(|it| it == b"/Contents ").unwrap();
    without_contents[at + 9..at + 11].copy_from_slice(b" 0");
    let mut flipped = with_frames(1).flawless("a frame");
    let at = flipped.windows(7).position(|it| it == b"stream\n").unwrap();
    flipped[at + 30] ^= 1;
    for (file, reason) in [
        (flipped, "is damaged"),
        (fs::read(first_hour("encrypted.pdf")).unwrap(), "needs a password"),
        (whole[..whole.len() / 2].to_vec(), "is incomplete"),
        (b"%PDF-1.7\nnothing\n%%EOF".to_vec(), "is damaged"),
        (without_contents, "page 3 of the PDF document is damaged"),
        (book(1_001), "that is 1001 pages, but the limit is 1000"),
        ([whole, vec![0; 64 << 20]].concat(), "the limit is 64 MB"),
    ] {
        let Export { code, messages, file } = Export::of_contents(&file, "excalidraw");
        assert!(code == Some(1) && file.is_empty() && messages.contains(reason), "{reason}: {messages}");
    }
}

#[test]
fn a_page_looks_like_the_picture_of_its_drawing() {
    let cases = ["03-hatching-and-label-colour", "05-svg-picture", "13-arrowheads"].map(case);
    for file in cases.into_iter().chain(["mirror-label", "school-letters"].map(first_hour)) {
        let [document, picture] = ["pdf", "png"].map(|ending| Export::of("--open", &file, ending).flawless(ending));
        let both = [first_page(&document), image::load_from_memory(&picture).unwrap().into_rgb8()];
        let [page, picture] = both.map(|it| imageops::resize(&it, 24, 24, imageops::Triangle));
        let wrong: u32 = page.iter().zip(picture.iter()).map(|(one, other)| u32::from(one.abs_diff(*other))).sum();
        let ink: u32 = picture.iter().map(|it| u32::from(255 - it)).sum();
        assert!(wrong * 8 < ink, "{}: {wrong} of {ink}", file.display());
    }
}

#[test]
fn saving_says_what_is_on_no_page() {
    let Export { code, messages, .. } = Export::of("--open", &first_hour("rounded-and-unnamed"), "pdf");
    assert!(code == Some(0) && messages.contains("lacks 2 elements outside"), "{messages}");
}

#[test]
fn too_many_frames_are_refused() {
    let Export { code, messages, file } = with_frames(1_001);
    assert!(code == Some(1) && file.is_empty() && messages.contains("at most 1000 frames"), "{messages}");
}

#[test]
fn a_page_has_opacity_and_only_harmless_links() {
    for (link, is_kept) in [("https://example.com/a", true), ("javascript:alert", false)] {
        let drawing = serde_json::json!({ "elements": [{
            "type": "rectangle", "width": 200, "height": 200, "link": link,
            "backgroundColor": "#000000", "fillStyle": "solid", "opacity": 50,
        }] });
        let document = Export::of_contents(drawing.to_string().as_bytes(), "pdf").flawless(link);
        assert_eq!(String::from_utf8_lossy(&document).contains(link), is_kept, "{link}");
        assert!(first_page(&document).get_pixel(800, 800)[0].abs_diff(128) < 3);
    }
}

/// Returns a drawing with a different picture for each number.
fn with_pictures(numbers: std::ops::Range<u32>) -> String {
    let file = |at: u32| {
        let picture =
            STANDARD.encode(format!(r#"<svg xmlns="http://www.w3.org/2000/svg" width="9" height="{}"/>"#, at + 1));
        (at.to_string(), serde_json::json!({ "dataURL": format!("data:image/svg+xml;base64,{picture}") }))
    };
    let element = |at: u32| serde_json::json!({ "type": "image", "x": 20 * at, "width": 9, "height": 9, "fileId": at.to_string(), "locked": true });
    let files: serde_json::Map<_, _> = numbers.clone().map(file).collect();
    serde_json::json!({ "elements": Vec::from_iter(numbers.map(element)), "files": files }).to_string()
}

#[test]
fn pictures_that_do_not_fit_at_a_meeting_stay_in_a_copy_and_their_author_learns_why() {
    let lab = Lab::new();
    let names = ["ada", "bob"];
    lab.party(names).into_iter().for_each(|one| _ = one.leave());
    let has_pictures = |count| move |it: &Status| it.elements.get("picture") == Some(&count) && it.pending == 0;
    for (name, numbers) in [("ada", 0..511), ("bob", 511..1_021)] {
        let file = lab.path("pictures");
        fs::write(&file, with_pictures(numbers.clone())).unwrap();
        let alone = lab.whiteboard(name, &["--open", file.to_str().unwrap()]);
        alone.wait("the own pictures", has_pictures(numbers.len()));
        alone.leave();
    }

    let [ada, bob] = names.map(|name| lab.whiteboard(name, &[]));
    bob.wait_for_error("couldn't be added: a board can show at most 1000 different pictures");
    ada.wait("a full board", has_pictures(1_000));
    let (_, errors) = bob.leave();
    assert!(!errors.contains("erased"), "{errors}");
}
