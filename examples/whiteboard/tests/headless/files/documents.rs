//! The whiteboard draws a document's pages, and reports what it can't draw. `desktop::documents` tests the export.

use super::*;
use crate::support::{
    export::{first_page, first_picture, ink},
    pdf_files::{page_with, stream},
    term,
};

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
fn an_invalid_fill_is_black_and_is_saved_as_it_came() {
    let [picture, drawing] =
        ["png", "excalidraw"].map(|ending| Export::of("--open", &term("note-head.excalidraw"), ending).file);
    assert_eq!(image::load_from_memory(&picture).unwrap().into_rgb8().get_pixel(80, 60).0, [0; 3]);
    assert_eq!(elements(&drawing)[0]["backgroundColor"], "00000");
}
