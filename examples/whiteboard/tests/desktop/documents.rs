//! Documents go onto the board and come back, without a window. Poppler judges the results.

use crate::support::{
    Lab,
    export::{Export, first_page, ink},
    homework,
    pdf_files::{book, page_with, unpacked, unpacked_blobs},
    poppler, term, wait_for_agreement,
};
use serde_json::Value;
use std::fs;

/// A board that several runs of the program work on.
struct Desk(Lab);

impl Desk {
    /// Adds a file, and saves the board as a PDF document.
    fn add(&self, name: &str, contents: &[u8], options: &[&str]) -> Export {
        let [file, saved] = [name, "saved.pdf"].map(|name| self.0.path(name).display().to_string());
        fs::write(&file, contents).unwrap();
        let arguments = ["--signal", self.0.url(), "--open", &file, "--export", &saved];
        let (code, messages) = self.0.whiteboard("board", &[&arguments, options].concat()).end();
        Export { code, messages, file: fs::read(saved).unwrap_or_default() }
    }

    fn draw(&self, element: Value, options: &[&str]) -> Export {
        self.add("drawing", serde_json::json!({ "elements": [element] }).to_string().as_bytes(), options)
    }
}

fn red_box(width: u32, height: u32) -> Value {
    serde_json::json!({
        "type": "rectangle", "x": 8, "y": 8, "width": width, "height": height, "backgroundColor": "#ff0000", "fillStyle": "solid",
    })
}

pub fn pages_come_back_with_their_sizes_and_words() {
    for name in ["worksheet.pdf", "sizes.pdf", "long-page.pdf", "cjk-not-embedded.pdf", "marked.pdf", "book.pdf"] {
        let original = fs::read(term(name)).unwrap();
        let saved = Export::of("--open", &term(name), "pdf").flawless_but_for_comments(name);
        assert_eq!(poppler::sizes(&saved), poppler::sizes(&original), "{name}");
        assert_eq!(poppler::texts(&saved), poppler::texts(&original), "{name}");
        assert!(saved.len() < original.len() + 2_000, "{name} has grown to {} bytes", saved.len());
    }
}

pub fn pages_that_are_left_out_are_in_neither_the_store_nor_the_export() {
    let desk = Desk(Lab::new());
    let saved = desk.add("book.pdf", &book(5), &["--pages", "2,4"]).flawless("two pages");
    assert_eq!(poppler::texts(&saved), ["Text 2.", "Text 4."]);
    for text in [unpacked(&saved), unpacked_blobs(&desk.0.path("board"))] {
        assert_eq!(
            [1, 2, 3, 4, 5].map(|page| text.contains(&format!("Text {page}."))),
            [false, true, false, true, false]
        );
    }
    let one = desk.draw(red_box(9, 9), &["--frame", "Page 4"]).flawless("one page");
    assert!(unpacked(&one).contains("Text 4.") && !unpacked(&one).contains("Text 2."));
    assert!(desk.add("book.pdf", &book(5), &["--pages", "6"]).messages.contains("there is no page 6"));
}

pub fn links_are_kept() {
    let saved = Export::of_contents(&book(2), "pdf").flawless("the book");
    assert_eq!(
        String::from_utf8(poppler::run("pdfinfo -url FILE", &saved)).unwrap().matches("https://example.org/").count(),
        2
    );
    assert_eq!(unpacked(&saved).matches("/Fit").count(), 2);
}

pub fn writing_lands_where_it_was_on_a_rotated_and_cropped_page() {
    let desk = Desk(Lab::new());
    // The content leaves a transform behind.
    desk.add("scan.pdf", &page_with("/Rotate 90/CropBox[50 20 250 180]", "2 0 0 2 0 0 cm q", &[]), &[])
        .flawless("the scan");
    let page = poppler::picture(&desk.draw(red_box(80, 24), &[]).flawless("the writing"));
    assert_eq!(page.dimensions(), (160, 200));
    assert_eq!([(60, 15), (72, 15), (60, 30)].map(|(x, y)| page.get_pixel(x, y).0), [[255, 0, 0], [255; 3], [255; 3]]);
}

pub fn writing_over_the_edge_is_exported_with_its_page_and_a_warning() {
    let desk = Desk(Lab::new());
    desk.add("book.pdf", &book(2), &[]).flawless("the book");
    let answer = serde_json::json!({ "type": "text", "x": 280, "y": 20, "width": 220, "height": 25, "fontSize": 20, "text": "Five sixths of the cake" });
    let Export { messages, file, .. } = desk.draw(answer, &["--frame", "Page 1 · book"]);
    assert!(messages.contains("cut off at the edge of “Page 1 · book”"), "{messages}");
    assert!(poppler::texts(&file)[0].contains("Five"));
}

pub fn an_export_lacks_what_is_blacked_out_on_the_board() {
    let desk = Desk(Lab::new());
    desk.add("book.pdf", &book(2), &[]).flawless("the book");
    let saved = desk.draw(red_box(85, 200), &[]).flawless("the cover");
    assert_eq!(poppler::texts(&saved), ["1.", "Text 2."]);
    assert_eq!(unpacked(&saved).matches("(Text").count(), 1);
}

pub fn a_flattened_export_has_only_pictures() {
    let desk = Desk(Lab::new());
    desk.add("book.pdf", &book(1), &[]).flawless("the book");
    desk.draw(red_box(300, 200), &[]).flawless("the cover");
    let flat = desk.draw(red_box(9, 9), &["--flatten"]).flawless("the flat document");
    assert!(!unpacked(&flat).contains("Text 1."));
    assert_eq!(poppler::sizes(&flat), poppler::sizes(&book(1)));
    // At any lower resolution, Poppler would round the colours.
    let page = image::load_from_memory(&poppler::run("pdftoppm -png -r 192 FILE", &flat)).unwrap().into_rgb8();
    assert_eq!(page.get_pixel(96, 277).0, [255, 0, 0]);
}

pub fn books_that_were_added_apart_arrive_whole() {
    let lab = Lab::new();
    let names = ["ada", "bob"];
    lab.party(names).into_iter().for_each(|one| _ = one.leave());
    let [file, saved] = ["book.pdf", "saved.pdf"].map(|name| lab.path(name).display().to_string());
    fs::write(&file, book(120)).unwrap();
    for (name, pages) in names.into_iter().zip(["1-60", "61-"]) {
        let alone = lab.whiteboard(name, &["--open", &file, "--pages", pages]);
        alone.wait("the own pages", |status| status.elements.get("frame") == Some(&60) && status.pending == 0);
        alone.leave();
    }
    let [ada, bob] = names.map(|name| lab.whiteboard(name, &[]));
    ada.wait("all pages", |status| status.elements.get("frame") == Some(&120));
    wait_for_agreement(&[&ada, &bob]);

    assert_eq!(lab.whiteboard("newcomer", &[&ada.invitation(), "--export", &saved]).end().0, Some(0));
    let mut texts = poppler::texts(&fs::read(saved).unwrap());
    if texts[0] != "Text 1." {
        texts.rotate_left(60);
    }
    assert_eq!(texts, (1..=120).map(|page| format!("Text {page}.")).collect::<Vec<_>>());
}

pub fn joined_and_stacked_letters_are_exported_as_typed() {
    let text = &poppler::texts(&Export::of("--open", &term("scripts.excalidraw"), "pdf").flawless("the words"))[0];
    for words in ["مرحبا بالعالم", "हिन्दी किताब", "สวัสดีน้ำ"] {
        assert!(text.contains(words), "{text:?} lacks {words}");
    }
}

pub fn marks_outside_their_stated_area_are_shown_and_exported() {
    let saved = Export::of("--open", &homework("loose-marks.pdf"), "pdf").file;
    for page in [poppler::picture(&saved), first_page(&saved)] {
        let pixels_per_point = page.width() as f32 / 420.0;
        for (what, part, points) in [
            ("the highlight", [0.1, 0.11, 0.52, 0.18], 2_000.0),
            ("the tick", [0.1, 0.33, 0.34, 0.6], 50.0),
            ("the comment", [0.61, 0.15, 0.67, 0.23], 150.0),
        ] {
            assert!(ink(&page, part) as f32 > points * pixels_per_point.powi(2), "{what}");
        }
    }
}

pub fn form_values_keep_their_letters() {
    let saved = Export::of("--open", &homework("form-scripts.pdf"), "pdf").flawless("the form");
    let text = &poppler::texts(&saved)[0];
    for value in
        ["Łódź, Dvořák, ığş", "Ответ: пять", "Απάντηση", "الجواب خمسة", "תשובה", "उत्तर पाँच", "x² ≤ √2 − π", "Trả lời"]
    {
        assert!(text.contains(value), "{text:?} lacks {value}");
    }
    assert_eq!(poppler::sizes(&saved), poppler::sizes(&fs::read(homework("form-scripts.pdf")).unwrap()));
}

pub fn an_export_has_the_outline_of_its_pages() {
    let outline = |pages: &str| {
        let saved = Export::with(&["--pages", pages], "--open", &homework("book.pdf"), "pdf").flawless(pages);
        assert_eq!(unpacked(&saved).contains("Preface"), pages == "1-");
        let xml = String::from_utf8(poppler::run("pdftohtml -xml -stdout FILE", &saved)).unwrap();
        Vec::from_iter(xml.lines().filter(|line| line.starts_with("<item")).map(str::to_owned))
    };
    assert_eq!(outline("1-"), [r#"<item page="1">Preface</item>"#, r#"<item page="3">Chapter one</item>"#]);
    assert_eq!(outline("2-3"), [r#"<item page="2">Chapter one</item>"#]);
}
