#![allow(clippy::unwrap_used)]

use super::*;
use crate::{
    board::{Pressure, Stroke},
    formats::{png, read},
};
use resvg::usvg;
use serde_json::json;
use tiny_skia::{Pixmap, Transform};

/// Draws an image with nothing but the fonts that it contains.
fn rendered(svg: &str, width: u32, height: u32) -> Pixmap {
    let mut fonts = usvg::fontdb::Database::new();
    for font in svg.split("data:font/ttf;base64,").skip(1) {
        fonts.load_font_data(STANDARD.decode(font.split(')').next().unwrap()).unwrap());
    }
    let fonts = usvg::FontdbResolver::new(|| fonts);
    let resolvers = usvg::Resolvers { font: &fonts, ..usvg::Resolvers::default() };
    let tree = usvg::Tree::from_str(svg, &usvg::Options::default(), &resolvers).unwrap();
    let mut canvas = Pixmap::new(width, height).unwrap();
    resvg::render(&tree, Transform::from_scale(2.0, 2.0), &mut canvas.as_mut());
    canvas
}

/// Asserts that at most this percentage of the pixels with ink differs clearly from the PNG picture.
fn assert_like_png(items: &[Item], percent: usize) {
    let png = Pixmap::decode_png(
        &bevy::tasks::block_on(png::write(items, Some([255; 3]), png::SCALE, png::SIDE_MAX_PX)).unwrap(),
    )
    .unwrap();
    let svg =
        rendered(&write(items, crate::formats::frame(items), Some([255; 3]), 1.0, None), png.width(), png.height());
    let pairs = || png.pixels().iter().zip(svg.pixels()).filter(|(_, pixel)| pixel.is_opaque());
    let inked = pairs().filter(|(png, _)| png.green() < 200).count();
    let differing = pairs().filter(|(png, svg)| png.green().abs_diff(svg.green()) > 128).count();
    assert!(inked > 200 && differing * 100 <= inked * percent, "{differing} of {inked} pixels differ");
}

fn items(elements: serde_json::Value) -> Vec<Item> {
    read(json!({ "type": "excalidraw", "elements": elements }).to_string().as_bytes()).unwrap().items
}

#[test]
fn shapes_look_as_in_a_png_picture() {
    let points = [[0, 0], [90, 70], [200, 0]];
    let elements = json!([
        { "type": "ellipse", "width": 90, "height": 50, "angle": 1, "backgroundColor": "red", "fillStyle": "hachure" },
        { "type": "diamond", "x": 99, "width": 90, "height": 50, "strokeStyle": "dashed", "opacity": 80 },
        { "type": "arrow", "y": 99, "points": points, "roundness": { "type": 2 }, "startArrowhead": "diamond" },
    ]);
    assert_like_png(&items(elements), 2);
}

#[test]
fn strokes_with_pressure_look_as_in_a_png_picture() {
    let spiral = (0..60_u8).map(|at| (Vec2::from_angle(f32::from(at) * 0.5) * f32::from(at) * 2.0, Pressure(at * 4)));
    let zigzag = (0..9_u8).map(|at| (Vec2::new(f32::from(at) * 9.0, f32::from(at % 2) * 80.0), Pressure(at * 30)));
    for presses in [spiral.collect(), zigzag.collect(), vec![(Vec2::ZERO, Pressure(250))]] {
        let stroke = Stroke::pressed([0; 3], 12.0, presses.into_iter().map(|(at, pressure)| (at.into(), pressure)));
        assert_like_png(&[stroke.unwrap().into()], 1);
    }
}

#[test]
fn texts_stay_text_and_bring_their_letters() {
    let items = items(json!([{ "type": "text", "text": "</text><script>\nÄ & é", "fontSize": 40, "fontFamily": 5 }]));
    let svg = String::from_utf8(bevy::tasks::block_on(crate::formats::Format::Svg.write(&items)).unwrap()).unwrap();
    assert!(svg.contains(">&lt;/text&gt;&lt;script&gt;</text>") && !svg.contains("<script"));
    assert!(svg.len() < 15_000, "{} bytes", svg.len());
    assert_like_png(&items, 10);
}
