//! Draws an element's lines and areas.

use super::file::File;
use crate::{
    board::{Drawn, Rgb, Stroke, path::Segment},
    drawing::{
        brush,
        marks::{Mark, Pen, marks},
    },
};
use bevy::math::Vec2;
use pdf_writer::{
    Content,
    types::{LineCapStyle, LineJoinStyle},
};

/// How far a stroke with pen pressure may be from the exact one, in board pixels.
const TOLERANCE_PX: f32 = 0.1;

pub fn draw(file: &mut File, content: &mut Content, drawn: &Drawn) {
    content.set_line_cap(LineCapStyle::RoundCap).set_line_join(LineJoinStyle::RoundJoin);
    for Mark { path, color, opacity, pen } in marks(drawn).into_iter().filter(|mark| !mark.path.is_empty()) {
        set_color(content.save_state(), color);
        if opacity < 1.0 {
            file.set_opacity(content, opacity);
        }
        if let Some(Pen { width, dashes }) = pen {
            content.set_line_width(width).set_dash_pattern(dashes.into_iter().flat_map(<[f32; 2]>::from), 0.0);
        }
        trace(content, &path);
        if pen.is_some() { content.stroke() } else { content.fill_even_odd() }.restore_state();
    }
    if !drawn.line.pressures().is_empty() {
        set_color(content, drawn.look.color);
        draw_pressed(content, &drawn.line);
    }
}

pub fn set_color(content: &mut Content, color: Rgb) {
    let [red, green, blue] = color.map(|part| f32::from(part) / 255.0);
    content.set_fill_rgb(red, green, blue).set_stroke_rgb(red, green, blue);
}

fn trace(content: &mut Content, path: &[Segment]) {
    let mut from = Vec2::ZERO;
    for (index, segment) in path.iter().enumerate() {
        let (Segment::Start((x, y)) | Segment::Line((x, y)) | Segment::Curve(_, (x, y))) = *segment;
        match *segment {
            // A line of no length shows a dot.
            Segment::Start(_) if matches!(path.get(index + 1), None | Some(Segment::Start(_))) => {
                content.move_to(x, y).line_to(x, y)
            }
            Segment::Start(_) => content.move_to(x, y),
            Segment::Line(_) => content.line_to(x, y),
            Segment::Curve(control, to) => {
                let [first, second] = [from, to.into()].map(|end| end.lerp(control.into(), 2.0 / 3.0));
                content.cubic_to(first.x, first.y, second.x, second.y, x, y)
            }
        };
        from = Vec2::new(x, y);
    }
}

/// Draws short lines, each with its own width.
fn draw_pressed(content: &mut Content, stroke: &Stroke) {
    let dabs = stroke.dabs(|curve| brush::pieces(curve, TOLERANCE_PX));
    for (from, to) in dabs.iter().take(1).chain(&dabs).zip(&dabs) {
        content.set_line_width(from.radius + to.radius).move_to(from.center.0, from.center.1);
        content.line_to(to.center.0, to.center.1).stroke();
    }
}
