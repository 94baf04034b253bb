//! What pages have besides their print: marks, form values, comments, an outline, and text that runs from right to left.

use super::*;
use crate::support::{
    export::first_page,
    homework,
    pdf_files::{document, stream, unpacked},
    term,
};
use bevy_quorum_pdf_pages::{
    Reader,
    messages::{Answer, NoteKind, PageText, Request},
};

fn read(file: Vec<u8>) -> PageText {
    let mut reader = Reader::default();
    reader.answer(Request::Open { file: file.into(), password: String::new() });
    let Answer::Text(text) = reader.answer(Request::Read(0)) else { panic!("the page can't be read") };
    text
}

fn lines(file: Vec<u8>) -> Vec<String> {
    read(file).lines.into_iter().map(|line| line.text).collect()
}

/// Returns the shared copy of a page with the word "Answer" beneath a form.
fn word_beneath(media_box: &str, before_form: &str, form: &str) -> Vec<u8> {
    word_beneath_group(media_box, before_form, "", form)
}

/// The same, with further entries for the form's transparency group.
fn word_beneath_group(media_box: &str, before_form: &str, group: &str, form: &str) -> Vec<u8> {
    let states = "/ExtGState<</Multiply<</BM/Multiply>>/Almost<</ca 0.999>>>>";
    let font = "/Font<</F<</Type/Font/Subtype/Type1/BaseFont/Helvetica>>>>";
    let file = document(&[
        "<</Type/Catalog/Pages 2 0 R>>".into(),
        "<</Type/Pages/Count 1/Kids[3 0 R]>>".into(),
        format!(
            "<</Type/Page/Parent 2 0 R/MediaBox[{media_box}]/Contents 4 0 R/Resources<<{font}{states}/XObject<</X 5 0 R>>>>>>"
        ),
        stream("", &format!("BT /F 30 Tf 20 40 Td (Answer) Tj ET {before_form} /X Do")),
        stream(&format!("/Subtype/Form/BBox[0 0 200 100]/Group<</S/Transparency{group}>>/Resources<<{states}>>"), form),
    ]);
    let mut reader = Reader::default();
    reader.answer(Request::Open { file: file.into(), password: String::new() });
    let Answer::Written(copy) = reader.answer(Request::Extract(vec![0])) else { panic!("the page can't be copied") };
    copy.file.into()
}

#[test]
fn a_highlight_keeps_its_words_and_a_black_marker_does_not() {
    const PAGE: &str = "0 0 200 100";
    let marker = |color: &str| format!("/Multiply gs {color} rg 10 30 150 40 re f");
    let highlighted = word_beneath(PAGE, "", &marker("1 1 0"));
    assert_eq!(lines(highlighted.clone()), ["Answer"]);
    assert!(first_page(&highlighted).pixels().any(|pixel| pixel[0] < 50), "the board shows the word");

    assert!(!unpacked(&word_beneath(PAGE, "", &marker("0 0 0"))).contains("Answer"));
    assert!(unpacked(&word_beneath(PAGE, "/Almost gs", &marker("1 1 0"))).contains("Answer"));
}

#[test]
fn words_beneath_any_kind_of_group_are_removed() {
    for group in ["", "/I true", "/K true"] {
        let copy = word_beneath_group("0 0 200 100", "", group, "1 1 1 rg 10 30 150 40 re f");
        assert!(!unpacked(&copy).contains("Answer"), "{group}");
    }
}

#[test]
fn a_layer_that_is_only_for_printing_is_removed() {
    let file = document(&[
        "<</Type/Catalog/Pages 2 0 R/OCProperties<</OCGs[5 0 R]/D<</AS[<</Event/View/OCGs[5 0 R]/Category[/View]>>]>>>>>>".into(),
        "<</Type/Pages/Count 1/Kids[3 0 R]>>".into(),
        "<</Type/Page/Parent 2 0 R/MediaBox[0 0 200 100]/Contents 4 0 R\
         /Resources<</Font<</F<</Type/Font/Subtype/Type1/BaseFont/Helvetica>>>>/Properties<</L 5 0 R>>>>>>"
            .into(),
        stream("", "BT /F 20 Tf 20 70 Td (Question) Tj ET /OC /L BDC BT /F 20 Tf 20 20 Td (Solution) Tj ET EMC"),
        "<</Type/OCG/Name(Print)/Usage<</View<</ViewState/OFF>>>>>>".into(),
    ]);
    let saved = unpacked(&Export::of_contents(&file, "pdf").flawless("the page"));
    assert!(saved.contains("Question") && !saved.contains("Solution"));
}

#[test]
fn a_damaged_stream_is_refused_in_any_chain_of_filters() {
    let mut packed = miniz_oxide::deflate::compress_to_vec_zlib(b"0 0 50 50 re f", 0);
    let page = |packed: &[u8]| {
        let digits: String = packed.iter().map(|byte| format!("{byte:02x}")).collect();
        document(&[
            "<</Type/Catalog/Pages 2 0 R>>".into(),
            "<</Type/Pages/Count 1/Kids[3 0 R]>>".into(),
            "<</Type/Page/Parent 2 0 R/MediaBox[0 0 200 100]/Contents 4 0 R>>".into(),
            stream("/Filter[/ASCIIHexDecode/FlateDecode]", &(digits + ">")),
        ])
    };
    Export::of_contents(&page(&packed), "pdf").flawless("the intact page");
    packed[11] = b'9';
    let Export { code, messages, .. } = Export::of_contents(&page(&packed), "pdf");
    assert!(code == Some(1) && messages.contains("damaged"), "{messages}");
}

#[test]
fn a_page_without_a_size_keeps_its_words() {
    assert!(unpacked(&word_beneath("0 0 0 0", "", "")).contains("Answer"));
}

#[test]
fn hebrew_and_arabic_are_read_as_people_type_them() {
    assert_eq!(lines(fs::read(homework("hebrew.pdf")).unwrap()), ["Homework", "שיעורי בית"]);
    let arabic = lines(Export::of("--open", &term("scripts.excalidraw"), "pdf").flawless("the words"));
    assert!(arabic.iter().any(|line| line.replace('\u{200b}', "").contains("مرحبا بالعالم")), "{arabic:?}");
}

#[test]
fn a_page_that_an_earlier_version_has_stored_whole_is_searched_only_where_it_is_shown() {
    for name in ["split-spread.pdf", "hidden-layer.pdf"] {
        assert_eq!(lines(fs::read(homework(name)).unwrap()), ["Exercise: 6 x 7 ="], "{name}");
    }
}

#[test]
fn comments_and_links_survive_an_export() {
    let Export { messages, file, .. } = Export::of("--open", &homework("comments.pdf"), "pdf");
    assert!(messages.contains("There are comments on “Page 1 · comments”"), "{messages}");
    let notes = read(file).notes.into_iter().map(|note| match note.kind {
        NoteKind::Comment(text) | NoteKind::Address(text) => text,
        NoteKind::Page(page) => page.to_string(),
    });
    assert_eq!(Vec::from_iter(notes), ["Check this sum again", "Spelling: the", "https://example.org/video"]);
    let pictured = Export::with(&["--page-pictures"], "--open", &homework("comments.pdf"), "pdf").flawless("pictures");
    assert!(!unpacked(&pictured).contains("Spelling"));
}

#[test]
fn a_dark_image_leaves_a_page_and_its_writing_in_their_colours() {
    let lab = Lab::new();
    let strokes = lab.path("strokes").display().to_string();
    fs::write(&strokes, r##"[{"color":"#000000","width":8,"points":[[20,20],[90,20]]}]"##).unwrap();
    let board = |more: &[&str]| lab.whiteboard("board", &[&["--signal", lab.url()], more].concat()).end();
    let [light, dark] = ["light.png", "dark.png"].map(|name| lab.path(name).display().to_string());
    board(&["--open", homework("moon.pdf").to_str().unwrap(), "--export", &light]);
    board(&["--draw", &strokes, "--export", &light]);
    board(&["--dark", "--export", &dark]);
    let [light, dark] = [light, dark].map(|file| image::open(file).unwrap().into_rgb8());
    let page = |image: &image::RgbImage| image::imageops::crop_imm(image, 70, 70, 1_090, 660).to_image();
    assert!(page(&light) == page(&dark) && dark.get_pixel(0, 0).0 == [0x12; 3]);
    assert_eq!(dark.get_pixel(120, 98).0, [0; 3]);
}
