//! Documents go onto the board and come back. Poppler judges the results.

use super::{
    pdf::{first_page, first_picture},
    *,
};
use crate::support::{
    pdf_files::{document, stream, unpacked, unpacked_blobs},
    poppler, term, wait_for_agreement,
};
use image::RgbImage;

/// Returns a book whose pages say "Text 1." and so on. They share their resources, and link to the web and to the last page.
pub fn book(pages: usize) -> Vec<u8> {
    let object = |page: usize| 3 * page + 1;
    let kids: String = (1..=pages).map(|page| format!("{} 0 R ", object(page))).collect();
    let forms: String = (1..=pages).map(|page| format!("/X{page} {} 0 R", object(page) + 2)).collect();
    let mut objects = vec![
        format!("<</Type/Catalog/Pages 2 0 R/Names<</Dests<</Names[(end)[{} 0 R/Fit]]>>>>>>", object(pages)),
        format!("<</Type/Pages/Kids[{kids}]/Count {pages}/MediaBox[0 0 300 200]/Resources 3 0 R>>"),
        format!("<</Font<</F<</Type/Font/Subtype/Type1/BaseFont/Helvetica>>>>/XObject<<{forms}>>>>"),
    ];
    let links = "<</Subtype/Link/Rect[0 0 9 9]/Dest(end)>><</Subtype/Link/Rect[9 9 19 19]/A<</S/URI/URI(https://example.org/)>>>>";
    for page in 1..=pages {
        objects.push(format!("<</Type/Page/Parent 2 0 R/Contents {} 0 R/Annots[{links}]>>", object(page) + 1));
        objects.push(stream("", &format!("/X{page} Do")));
        objects.push(stream(
            "/Subtype/Form/BBox[0 0 300 200]/Resources 3 0 R",
            &format!("BT /F 20 Tf 30 90 Td (Text {page}.) Tj ET"),
        ));
    }
    document(&objects)
}

/// Returns a document with one page. Further objects are numbered from 5.
fn page_with(entries: &str, content: &str, more: &[String]) -> Vec<u8> {
    let objects = [
        "<</Type/Catalog/Pages 2 0 R>>".to_owned(),
        "<</Type/Pages/Kids[3 0 R]/Count 1>>".to_owned(),
        format!("<</Type/Page/Parent 2 0 R/MediaBox[0 0 300 200]/Contents 4 0 R{entries}>>"),
        stream("", content),
    ];
    document(&[&objects, more].concat())
}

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

/// Counts the pixels that aren't white between these shares of the width and height.
pub fn ink(page: &RgbImage, [left, top, right, bottom]: [f32; 4]) -> usize {
    let is_inside = |x: u32, y: u32| {
        (left..right).contains(&(x as f32 / page.width() as f32))
            && (top..bottom).contains(&(y as f32 / page.height() as f32))
    };
    page.enumerate_pixels().filter(|(x, y, pixel)| pixel[2] < 128 && is_inside(*x, *y)).count()
}

#[test]
fn pages_come_back_with_their_sizes_and_words() {
    for name in ["worksheet.pdf", "sizes.pdf", "long-page.pdf", "cjk-not-embedded.pdf", "marked.pdf", "book.pdf"] {
        let original = fs::read(term(name)).unwrap();
        let saved = Export::of("--open", &term(name), "pdf").flawless_but_for_comments(name);
        assert_eq!(poppler::sizes(&saved), poppler::sizes(&original), "{name}");
        assert_eq!(poppler::texts(&saved), poppler::texts(&original), "{name}");
        assert!(saved.len() < original.len() + 2_000, "{name} has grown to {} bytes", saved.len());
    }
}

#[test]
fn pages_that_are_left_out_are_in_neither_the_store_nor_the_export() {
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

#[test]
fn links_are_kept() {
    let saved = Export::of_contents(&book(2), "pdf").flawless("the book");
    assert_eq!(
        String::from_utf8(poppler::run("pdfinfo -url FILE", &saved)).unwrap().matches("https://example.org/").count(),
        2
    );
    assert_eq!(unpacked(&saved).matches("/Fit").count(), 2);
}

#[test]
fn writing_lands_where_it_was_on_a_rotated_and_cropped_page() {
    let desk = Desk(Lab::new());
    // The content leaves a transform behind.
    desk.add("scan.pdf", &page_with("/Rotate 90/CropBox[50 20 250 180]", "2 0 0 2 0 0 cm q", &[]), &[])
        .flawless("the scan");
    let page = poppler::picture(&desk.draw(red_box(80, 24), &[]).flawless("the writing"));
    assert_eq!(page.dimensions(), (160, 200));
    assert_eq!([(60, 15), (72, 15), (60, 30)].map(|(x, y)| page.get_pixel(x, y).0), [[255, 0, 0], [255; 3], [255; 3]]);
}

#[test]
fn writing_over_the_edge_is_exported_with_its_page_and_a_warning() {
    let desk = Desk(Lab::new());
    desk.add("book.pdf", &book(2), &[]).flawless("the book");
    let answer = serde_json::json!({ "type": "text", "x": 280, "y": 20, "width": 220, "height": 25, "fontSize": 20, "text": "Five sixths of the cake" });
    let Export { messages, file, .. } = desk.draw(answer, &["--frame", "Page 1 · book"]);
    assert!(messages.contains("cut off at the edge of “Page 1 · book”"), "{messages}");
    assert!(poppler::texts(&file)[0].contains("Five"));
}

#[test]
fn only_a_flattened_export_hides_what_is_covered() {
    let desk = Desk(Lab::new());
    desk.add("book.pdf", &book(1), &[]).flawless("the book");
    assert_eq!(poppler::texts(&desk.draw(red_box(300, 200), &[]).flawless("the cover")), ["Text 1."]);
    let flat = desk.draw(red_box(9, 9), &["--flatten"]).flawless("the flat document");
    assert!(!unpacked(&flat).contains("Text 1."));
    assert_eq!(poppler::sizes(&flat), poppler::sizes(&book(1)));
    // At any lower resolution, Poppler would round the colours.
    let page = image::load_from_memory(&poppler::run("pdftoppm -png -r 192 FILE", &flat)).unwrap().into_rgb8();
    assert_eq!(page.get_pixel(96, 277).0, [255, 0, 0]);
}

#[test]
fn east_asian_text_is_drawn_without_its_fonts() {
    // Each letter is one stroke: across in Chinese, and downwards in Korean.
    for (encoding, ordering, letter, is_across) in [("UniGB", "GB1", "4e00", true), ("UniKS", "Korea1", "3163", false)]
    {
        let glyphs =
            format!("<</Subtype/CIDFontType0/CIDSystemInfo<</Registry(Adobe)/Ordering({ordering})/Supplement 0>>>>");
        let font = format!(
            "/Resources<</Font<</F<</Subtype/Type0/BaseFont/Song/Encoding/{encoding}-UCS2-H/DescendantFonts[{glyphs}]>>>>>>"
        );
        let page = first_page(&page_with(&font, &format!("BT /F 200 Tf 50 24 Td <{letter}> Tj ET"), &[]));
        let [left, top] = [[0.2, 0.3, 0.3, 0.7], [0.3, 0.1, 0.7, 0.2]].map(|part| ink(&page, part) > 0);
        assert_eq!([left, top], [is_across, !is_across], "{ordering}");
    }
}

#[test]
fn answers_and_marks_without_stored_appearances_are_drawn() {
    let page = first_page(&fs::read(term("marked.pdf")).unwrap());
    for (what, part) in [
        ("the highlight", [0.2, 0.14, 0.27, 0.15]),
        ("the tick", [0.48, 0.03, 0.62, 0.23]),
        ("the comment", [0.71, 0.08, 0.77, 0.17]),
        ("the answer", [0.22, 0.48, 0.7, 0.56]),
    ] {
        assert!(ink(&page, part) > 300, "{what}");
    }
}

#[test]
fn what_cannot_be_drawn_is_reported_with_its_page() {
    let photo =
        stream("/Subtype/Image/Width 9/Height 9/BitsPerComponent 8/ColorSpace/DeviceRGB/Filter/DCTDecode", "no photo");
    let entries = "/Resources<</XObject<</P 5 0 R>>>>/Annots[<</Subtype/Sound/Rect[0 0 9 9]>>]";
    let Export { messages, .. } = Export::of_contents(&page_with(entries, "90 0 0 90 0 0 cm /P Do", &[photo]), "pdf");
    assert!(messages.contains("can't show a picture, and a mark or an attachment on “Page 1 · file”"), "{messages}");
}

#[test]
fn a_long_page_becomes_pictures_that_can_be_read() {
    let picture = first_picture(&fs::read(term("long-page.pdf")).unwrap());
    assert!(imagesize::blob_size(&picture).unwrap().width > 1_000);
}

#[test]
fn books_that_were_added_apart_arrive_whole() {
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

#[test]
fn joined_and_stacked_letters_are_exported_as_typed() {
    let text = &poppler::texts(&Export::of("--open", &term("scripts.excalidraw"), "pdf").flawless("the words"))[0];
    for words in ["مرحبا بالعالم", "हिन्दी किताब", "สวัสดีน้ำ"] {
        assert!(text.contains(words), "{text:?} lacks {words}");
    }
}

#[test]
fn an_invalid_fill_is_black_and_is_saved_as_it_came() {
    let [picture, drawing] =
        ["png", "excalidraw"].map(|ending| Export::of("--open", &term("note-head.excalidraw"), ending).file);
    assert_eq!(image::load_from_memory(&picture).unwrap().into_rgb8().get_pixel(80, 60).0, [0; 3]);
    assert_eq!(elements(&drawing)[0]["backgroundColor"], "00000");
}
