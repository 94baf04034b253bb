//! Opens and saves PDF documents.

use super::*;
use crate::support::{Status, first_hour};
use base64::{Engine, engine::general_purpose::STANDARD};
use image::{RgbImage, imageops};

fn with_frames(count: usize) -> Export {
    let frames: Vec<_> =
        (0..count).map(|at| serde_json::json!({ "type": "frame", "x": 20 * at, "width": 9, "height": 9 })).collect();
    Export::of_contents(serde_json::json!({ "elements": frames }).to_string().as_bytes(), "pdf")
}

fn first_page(document: &[u8]) -> RgbImage {
    let drawing = json(&Export::of_contents(document, "excalidraw").flawless("the document"));
    let url = drawing["files"][drawing["elements"][0]["fileId"].as_str().unwrap()]["dataURL"].as_str().unwrap();
    image::load_from_memory(&STANDARD.decode(url.split_once(',').unwrap().1).unwrap()).unwrap().into_rgb8()
}

#[test]
fn pages_become_locked_pictures_in_frames_below_the_drawing() {
    let lab = Lab::new();
    fs::write(lab.path("strokes"), r##"[{"color":"#000000","width":2,"points":[[40,0],[90,40]]}]"##).unwrap();
    let options = ["--draw", &lab.path("strokes").display().to_string()];
    let saved =
        elements(&Export::with(&options, "--open", &first_hour("worksheet.pdf"), "excalidraw").flawless("the pages"));
    let line = |it: &Value| ["type", "x", "y", "width", "locked"].map(|name| it[name].to_string()).join(" ");
    let page = |top| [format!("\"image\" 40.0 {top}.0 1123.0 true"), format!("\"frame\" 40.0 {top}.0 1123.0 false")];
    assert_eq!(saved[1..].iter().map(line).collect::<Vec<_>>(), [200, 1174, 2148].map(page).concat());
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
        (fs::read(first_hour("encrypted.pdf")).unwrap(), "is encrypted"),
        (whole[..whole.len() / 2].to_vec(), "is incomplete"),
        (b"%PDF-1.7\nnothing\n%%EOF".to_vec(), "is damaged"),
        (without_contents, "page 3 of the PDF document is damaged"),
        (with_frames(101).flawless("frames"), "has 101 pages, but the limit is 100"),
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

/// Returns a document whose pages have these numbers as their colours.
fn with_colours(colours: std::ops::Range<u32>) -> Vec<u8> {
    let page = |at: u32| {
        let colour = format!("#{:06x}", at * 0x02_0713);
        [
            serde_json::json!({ "type": "frame", "x": 400 * at, "width": 300, "height": 9 }),
            serde_json::json!({ "type": "rectangle", "x": 400 * at, "width": 9 + at, "height": 9, "strokeColor": colour }),
        ]
    };
    let drawing = serde_json::json!({ "elements": Vec::from_iter(colours.flat_map(page)) });
    Export::of_contents(drawing.to_string().as_bytes(), "pdf").flawless("the pages")
}

#[test]
fn pages_that_do_not_fit_at_a_meeting_stay_in_a_copy_and_their_author_learns_why() {
    let lab = Lab::new();
    let names = ["ada", "bob"];
    lab.party(names).into_iter().for_each(|one| _ = one.leave());
    let has_pages = |count| move |it: &Status| it.elements.get("picture") == Some(&count) && it.pending == 0;
    for (name, colours) in [("ada", 0..61), ("bob", 61..121)] {
        let file = lab.path("pages.pdf");
        fs::write(&file, with_colours(colours.clone())).unwrap();
        let alone = lab.whiteboard(name, &["--open", file.to_str().unwrap()]);
        alone.wait("the own pages", |it| {
            has_pages(colours.len())(it) && it.elements.get("frame") == Some(&colours.len())
        });
        alone.leave();
    }

    let [ada, bob] = names.map(|name| lab.whiteboard(name, &[]));
    bob.wait_for_error("couldn't be added: a board can show at most 100 different pictures");
    ada.wait("a full board", has_pages(100));
    let (_, errors) = bob.leave();
    assert!(!errors.contains("erased"), "{errors}");
}
