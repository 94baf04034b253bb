//! Turns elements into coloured triangles.

use super::{
    Triangles,
    detail::Detail,
    letters::{Font, Layout},
    line_style,
    tessellation::{self, TOLERANCE_PX},
};
use crate::board::{Drawn, Kind, Rgb, ShapeKind};
use bevy::math::Vec2;

/// What some triangles belong to, with their colour in the light theme.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Layer {
    /// The inside of a shape.
    Fill(Rgb),
    /// A line, or letters.
    Ink(Rgb),
    /// Ink that is spread over a larger area, because it is too fine to be seen. The number is its opacity.
    Faint(Rgb, f32),
}

/// How much of a word's height is ink.
const WORD_OPACITY: f32 = 0.4;
/// A line could fall between the pixels if it is thinner than this many times the tolerance.
const HAIRLINE: f32 = 10.0;
/// Such lines are widened to at most this many board pixels: a pixel on screen at the smallest zoom.
const HAIRLINE_PX_MAX: f32 = 10.0;

/// Returns an element's triangles, from bottom to top.
pub fn triangles(drawn: &Drawn) -> Vec<(Triangles, Layer)> {
    triangles_within(drawn, TOLERANCE_PX)
}

/// Returns triangles that stray from the true outlines by at most `tolerance` board pixels.
pub fn triangles_within(drawn: &Drawn, tolerance: f32) -> Vec<(Triangles, Layer)> {
    let Drawn { kind, area, look, line, .. } = drawn;
    let (mut layers, ink) = (Vec::new(), Layer::Ink(look.color));
    let points: Vec<_> = line.points().collect();
    let width = visible_width(line.width(), tolerance);
    let line_ink = if width > line.width() { Layer::Faint(look.color, (line.width() / width).sqrt()) } else { ink };
    match kind {
        Kind::Stroke => {
            layers.push((tessellation::line(&points, line.pressures(), width, tolerance), line_ink));
        }
        Kind::Shape(ShapeKind::Text) | Kind::Picture => {}
        Kind::Shape(shape) => {
            layers.extend(look.fill.map(|color| (tessellation::inside(&points, tolerance), Layer::Fill(color))));
            layers.push((line_style::line(*shape, line, look, width, tolerance), line_ink));
        }
    }
    if let Some(text) = layout(drawn) {
        layers.push(if text.is_legible(tolerance) {
            (text.letters(tolerance), ink)
        } else {
            (text.bars(), Layer::Faint(look.color, WORD_OPACITY))
        });
    }
    if area.turn != 0 {
        let vertices = layers.iter_mut().flat_map(|(triangles, _)| &mut triangles.vertices);
        vertices.for_each(|at| *at = area.turn_point(Vec2::from(*at)).to_array());
    }
    layers
}

/// Returns how wide to draw a line, so that it stays visible from afar.
fn visible_width(width: f32, tolerance: f32) -> f32 {
    let is_hairline = tolerance > Detail::of(1.0).tolerance() && width < HAIRLINE * tolerance;
    if is_hairline { width.max((1.25 * HAIRLINE * tolerance).min(HAIRLINE_PX_MAX)) } else { width }
}

/// Lays out what an element says, before its area is turned.
pub fn layout(Drawn { kind, area, look, text, .. }: &Drawn) -> Option<Layout<'_>> {
    let (text, font, size, area) = (text.as_ref()?.as_str(), Font::of(look), look.text_px(), area.px());
    Some(match *kind {
        Kind::Shape(ShapeKind::Text) => font.inside(text, area),
        Kind::Shape(ShapeKind::Frame) => font.above(text, size, area),
        Kind::Shape(kind) => font.centered(text, size, area.center(), font.label_width(text, size, kind, area)),
        Kind::Stroke | Kind::Picture => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn thin_lines_are_widened_only_from_afar() {
        let width = |width, zoom| visible_width(width, Detail::of(zoom).tolerance());
        assert_eq!([width(0.5, 1.0), width(2.0, 0.5), width(30.0, 0.1)], [0.5, 2.0, 30.0]);
        assert_eq!([width(2.0, 0.2), width(2.0, 0.1), width(2.0, 0.001)], [5.0, 10.0, 10.0]);
    }
}
