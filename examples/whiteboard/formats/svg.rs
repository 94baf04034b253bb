//! Writes a board as an SVG image.

use super::{Item, embedded, excalidraw, frame, oriented, picture_file::media_type, visible_part};
use crate::{
    board::{Area, Drawn, Kind, Rgb, ShapeKind, path::Segment},
    drawing::{
        marks::{Mark, Pen, marks},
        triangles,
    },
};
use base64::{Engine, engine::general_purpose::STANDARD};
use bevy::math::Rect;
use std::fmt::Write;

/// Returns an SVG image of these elements, which are ordered from bottom to top.
pub fn write(items: &[Item]) -> String {
    let frame = frame(items);
    let (size, corner) = (frame.size(), frame.min);
    let mut svg = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{:.2}\" height=\"{:.2}\" viewBox=\"{:.2} {:.2} {:.2} {:.2}\">\n\
         <rect x=\"{:.2}\" y=\"{:.2}\" width=\"100%\" height=\"100%\" fill=\"#fff\"/>\n",
        size.x, size.y, corner.x, corner.y, size.x, size.y, corner.x, corner.y,
    );
    svg += &embedded::svg_metadata(&excalidraw::write(items));
    items.iter().for_each(|item| element(&mut svg, item));
    svg + "</svg>\n"
}

fn element(svg: &mut String, Item { drawn, picture, fields, .. }: &Item) {
    let Drawn { kind, area, look, line, text, .. } = drawn;
    let middle = area.px().center();
    let _ = match area.turn {
        0 => write!(svg, "<g"),
        _ => write!(svg, "<g transform=\"rotate({:.3} {:.3} {:.3})\"", area.angle().to_degrees(), middle.x, middle.y),
    };
    let _ = match look.opacity() {
        1.0 => writeln!(svg, ">"),
        opacity => writeln!(svg, " opacity=\"{opacity}\">"),
    };
    if let Some(file) = picture {
        image(svg, *area, file, fields.as_ref().and_then(visible_part));
    }
    if *kind == Kind::Stroke && line.pressures().is_empty()
        || matches!(kind, Kind::Shape(kind) if *kind != ShapeKind::Text)
    {
        outline(svg, drawn);
    }
    // Letters, and lines with pen pressure, are areas.
    if text.is_some() || !line.pressures().is_empty() {
        let _ = writeln!(svg, "<path fill=\"{}\" d=\"{}\"/>", hex(look.color), letters_or_ink(drawn));
    }
    svg.push_str("</g>\n");
}

/// Writes the visible part of a picture, which is mirrored if its area has negative lengths.
fn image(svg: &mut String, area: Area, file: &[u8], part: Option<Rect>) {
    let (from, to) = area.corners();
    let (size, mirrored) = ((to - from).abs(), (to - from).signum());
    let part = part.unwrap_or(Rect::new(0.0, 0.0, 1.0, 1.0));
    let _ = writeln!(
        svg,
        "<g transform=\"translate({:.2} {:.2}) scale({} {})\"><svg width=\"{:.2}\" height=\"{:.2}\" \
         viewBox=\"{} {} {} {}\" preserveAspectRatio=\"none\"><image width=\"1\" height=\"1\" \
         preserveAspectRatio=\"none\" href=\"data:{};base64,{}\"/></svg></g>",
        from.x,
        from.y,
        mirrored.x,
        mirrored.y,
        size.x,
        size.y,
        part.min.x,
        part.min.y,
        part.width(),
        part.height(),
        media_type(file),
        STANDARD.encode(file),
    );
}

/// Writes a line of constant width, and what is inside it.
fn outline(svg: &mut String, drawn: &Drawn) {
    for Mark { path: segments, color, opacity, pen } in marks(drawn) {
        let (color, path) = (hex(color), path(&segments));
        let opacity = if opacity < 1.0 { format!(" opacity=\"{opacity}\"") } else { String::new() };
        let Some(Pen { width, dashes }) = pen else {
            let _ = writeln!(svg, "<path fill=\"{color}\"{opacity} d=\"{path}\"/>");
            continue;
        };
        let dashes = dashes.map(|(dash, gap)| format!(" stroke-dasharray=\"{dash:.3} {gap:.3}\"")).unwrap_or_default();
        let _ = writeln!(
            svg,
            "<path fill=\"none\" stroke=\"{color}\" stroke-width=\"{width}\" stroke-linecap=\"round\" \
             stroke-linejoin=\"round\"{dashes}{opacity} d=\"{path}\"/>",
        );
    }
}

/// Returns the path through the points of a line.
fn path(segments: &[Segment]) -> String {
    let mut path = String::new();
    for segment in segments {
        let _ = match segment {
            // A line of no length shows a dot.
            Segment::Start((x, y)) if segments.len() == 1 => write!(path, "M{x:.3} {y:.3}l0 0"),
            Segment::Start((x, y)) => write!(path, "M{x:.3} {y:.3}"),
            Segment::Line((x, y)) => write!(path, "L{x:.3} {y:.3}"),
            Segment::Curve((cx, cy), (x, y)) => write!(path, "Q{cx:.3} {cy:.3} {x:.3} {y:.3}"),
        };
    }
    path
}

/// Returns the path around an element's letters, or around a line with pen pressure.
fn letters_or_ink(drawn: &Drawn) -> String {
    let mut path = String::new();
    let upright = Drawn { area: Area { turn: 0, ..drawn.area }, ..drawn.clone() };
    let top = triangles(&upright).pop();
    for [[ax, ay], [bx, by], [cx, cy]] in top.iter().flat_map(|(triangles, _)| oriented(triangles)) {
        let _ = write!(path, "M{ax:.2} {ay:.2}L{bx:.2} {by:.2}L{cx:.2} {cy:.2}Z");
    }
    path
}

pub fn hex([red, green, blue]: Rgb) -> String {
    format!("#{red:02x}{green:02x}{blue:02x}")
}
