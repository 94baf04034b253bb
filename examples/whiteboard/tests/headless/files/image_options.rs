//! What an exported image shows and contains.

use super::*;
use crate::support::first_hour;
use image::RgbaImage;

fn export(name: &str, ending: &str, options: &[&str]) -> Export {
    Export::with(options, "--open", &first_hour(name), ending)
}

fn png(name: &str, options: &[&str]) -> RgbaImage {
    image::load_from_memory(&export(name, "png", options).flawless(name)).unwrap().into_rgba8()
}

fn svg(name: &str, options: &[&str]) -> String {
    String::from_utf8(export(name, "svg", options).file).unwrap()
}

#[test]
fn a_transparent_background_stays_transparent() {
    let name = "white-on-transparent";
    let picture = png(name, &[]);
    assert!(picture[(0, 0)][3] == 0 && picture.pixels().filter(|it| it.0 == [255; 4]).count() > 200);
    assert!(!svg(name, &[]).contains("<rect") && svg("covered-answer", &[]).contains("<rect"));
    assert_eq!(json(&export(name, "excalidraw", &[]).flawless(name))["appState"]["viewBackgroundColor"], "transparent");
}

#[test]
fn an_image_contains_the_drawing_only_on_request() {
    for ending in ["png", "svg"] {
        let reopened =
            |options| Export::of_contents(&export("covered-answer", ending, options).flawless(ending), "excalidraw");
        assert_eq!(elements(&reopened(&["--with-drawing"]).file)[1]["text"], "42");
        assert_eq!(reopened(&[]).code, Some(1));
    }
    assert!(!svg("covered-answer", &[]).contains(">42<"));
}

#[test]
fn an_image_can_be_transparent_dark_or_scaled() {
    let [usual, clear, dark] =
        [&[][..], &["--transparent", "--scale", "4"], &["--dark"]].map(|it| png("mono-label", it));
    assert_eq!([&usual, &clear, &dark].map(|it| it[(0, 0)].0), [[255; 4], [0; 4], [0x12, 0x12, 0x12, 255]]);
    assert!(clear.width().abs_diff(2 * usual.width()) <= 1 && dark.pixels().any(|it| it[0] > 200));
    assert_eq!(export("mono-label", "png", &["--scale", "NaN"]).code, Some(2));
    assert_eq!(export("mono-label", "excalidraw", &["--with-drawing"]).code, Some(2));
}

#[test]
fn one_frame_can_be_exported() {
    let frame = |name| export("rounded-and-unnamed", "excalidraw", &["--frame", name]);
    assert_eq!(elements(&frame("Frame").flawless("the frame")).len(), 2);
    let Export { code, messages, file } = frame("Orders");
    assert!(code == Some(1) && file.is_empty() && messages.contains("no frame named \"Orders\""), "{messages}");
}

#[test]
fn the_dots_of_a_large_shape_lie_as_close_as_those_of_a_small_one() {
    let picture = png("large-dotted", &["--scale", "1"]);
    let inked: Vec<_> = (100..900).map(|x| (0..30).any(|y| picture[(x, y)][0] < 200)).collect();
    let dots = inked.windows(2).filter(|pair| *pair == [false, true]).count();
    assert!((95..120).contains(&dots), "{dots} dots in 800 pixels");
}

#[test]
fn the_signs_of_school_and_the_address_of_an_embedded_page_are_shown() {
    export("school-letters", "png", &[]).flawless("a missing letter would cause a warning");
    assert!(svg("link-and-embed", &[]).contains(">https://example.com/"));
}
