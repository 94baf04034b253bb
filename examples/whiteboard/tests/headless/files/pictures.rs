//! Exported pictures show what Excalidraw shows.

use super::*;
use image::RgbImage;
use std::ops::Range;

const WHITE: [u8; 3] = [255; 3];
const INK: [u8; 3] = [0x1e; 3];
/// Exported pictures have this many pixels for each of the board's, and this margin.
const SCALE: u32 = 2;
const MARGIN: u32 = 10;

/// A rectangle as left, top, right and bottom, in board pixels from the drawing's corner.
type Region = [u32; 4];

fn picture(name: &str) -> RgbImage {
    image::load_from_memory(&Export::of("--open", &case(name), "png").flawless(name)).unwrap().into_rgb8()
}

fn pixels(picture: &RgbImage, region: Region, color: [u8; 3]) -> Vec<bool> {
    let [left, top, right, bottom] = region.map(|side| (side + MARGIN) * SCALE);
    let is_near = |x, y| picture.get_pixel(x, y).0.iter().zip(color).all(|(one, other)| one.abs_diff(other) < 48);
    (top..bottom).flat_map(|y| (left..right).map(move |x| is_near(x, y))).collect()
}

/// Returns how much of a region has a colour, in percent.
fn share(picture: &RgbImage, region: Region, color: [u8; 3]) -> usize {
    let pixels = pixels(picture, region, color);
    100 * pixels.iter().filter(|is_near| **is_near).count() / pixels.len()
}

/// What a region shows if this much of it has this colour.
type Sight = (&'static str, Region, [u8; 3], Range<usize>);

#[rustfmt::skip]
const SIGHTS: [(&str, &[Sight]); 11] = [
    ("01-label-at-top", &[("the title", [150, 8, 250, 30], INK, 5..50)]),
    ("03-hatching-and-label-colour", &[
        ("gaps in the hatching", [10, 10, 60, 80], WHITE, 30..95),
        ("a white label", [315, 38, 405, 55], WHITE, 5..50),
    ]),
    ("04-arrow-label", &[("the gap behind the label", [150, 12, 250, 13], WHITE, 20..90)]),
    ("05-svg-picture", &[("the dot", [30, 30, 50, 50], WHITE, 0..1)]),
    ("06-filled-polygons", &[
        ("the triangle", [50, 80, 70, 110], [0xff, 0xd4, 0x3b], 95..101),
        ("the star", [220, 60, 240, 80], [0xfa, 0x52, 0x52], 95..101),
    ]),
    ("07-dark-background", &[("pale words", [0, 5, 200, 22], WHITE, 5..50)]),
    ("08-old-round-corners", &[("no sharp corner", [0, 0, 4, 4], WHITE, 100..101)]),
    ("09-thin-dots", &[("dots", [20, 0, 800, 40], WHITE, 90..100)]),
    ("11-colour-names", &[("the black box", [5, 5, 115, 25], [0; 3], 95..101), ("chalk", [38, 33, 80, 50], WHITE, 5..50)]),
    // A missing letter would cause a warning.
    ("12-symbols", &[("the gear", [89, 6, 105, 20], INK, 20..90)]),
    ("14-frame-does-not-clip", &[("the ellipse", [170, 130, 195, 160], [0xff, 0xc9, 0xc9], 95..101)]),
];

#[test]
fn drawings_look_as_their_authors_made_them() {
    for (name, sights) in SIGHTS {
        let picture = picture(name);
        for (what, region, color, expected) in sights {
            let share = share(&picture, *region, *color);
            assert!(expected.contains(&share), "{name}: {what}: {share} % of {region:?} is {color:?}");
        }
    }
}

#[test]
fn a_frame_hides_what_sticks_out() {
    let width = picture("14-frame-does-not-clip").width() / SCALE - 2 * MARGIN;
    assert!((200..250).contains(&width), "the frame has 200 pixels, and the ellipse reaches to 340: {width}");
}

#[test]
fn code_has_a_fixed_width() {
    let svg = Export::of("--open", &case("10-code-font"), "svg").flawless("the code");
    let svg = String::from_utf8(svg).unwrap();
    // Cascadia and Comic Shanns have different widths.
    let lines = ["117.2", "110.0"].map(|width| svg.matches(&format!(r#"textLength="{width}""#)).count());
    assert_eq!(lines, [3, 3], "every line has ten letters: {svg}");
}

#[test]
fn different_heads_look_different() {
    let picture = picture("13-arrowheads");
    let head = |row: u32| pixels(&picture, [170, 40 * row + 15, 205, 40 * row + 35], WHITE);
    for (one, other) in [(0, 1), (0, 2), (0, 3), (1, 2), (1, 3), (2, 3)] {
        let different = head(one).into_iter().zip(head(other)).filter(|(one, other)| one != other).count();
        assert!(different > 50, "heads {one} and {other} differ in {different} pixels");
    }
}
