//! Turns elements into coloured triangles.

use super::{
    Triangles, clip,
    detail::Detail,
    fit::Label,
    hatching::Hatching,
    letters::{Font, Layout, Stems},
    line_style::Outline,
    tessellation::{self, TOLERANCE_PX},
};
use crate::board::{Drawn, FillStyle, Kind, Look, Rgb, ShapeKind};
use bevy::math::{Rect, Vec2};

/// What some triangles belong to, with their colour in the light theme.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Layer {
    /// The inside of a shape, with its opacity.
    Fill(Rgb, f32),
    /// A line, or letters.
    Ink(Rgb),
    /// Ink that is spread over a larger area, because it is too fine to be seen. The number is the share of ink.
    Faint(Rgb, f32),
}

impl Layer {
    pub fn color(self) -> Rgb {
        let (Self::Fill(color, _) | Self::Ink(color) | Self::Faint(color, _)) = self;
        color
    }

    /// Returns how opaque the layer is in an opaque element.
    pub fn opacity(self) -> f32 {
        if let Self::Fill(_, opacity) = self { opacity } else { 1.0 }
    }
}

/// Triangles of one colour.
pub struct Painted {
    pub triangles: Triangles,
    pub layer: Layer,
    /// Only letters have them.
    pub stems: Option<Stems>,
}

/// The space between the label of an arrow and its line, in board pixels.
const GAP_PX: f32 = 5.0;
/// How much of a word's height is ink.
const WORD_OPACITY: f32 = 0.4;
/// A line could fall between the pixels if it is thinner than this many times the tolerance.
const HAIRLINE: f32 = 10.0;
/// Such lines are widened to at most this many board pixels: a pixel on screen at the smallest zoom.
const HAIRLINE_PX_MAX: f32 = 10.0;

/// Returns an element's triangles, from bottom to top.
pub fn triangles(drawn: &Drawn) -> Vec<(Triangles, Layer)> {
    layers(drawn, TOLERANCE_PX).into_iter().map(|painted| (painted.triangles, painted.layer)).collect()
}

/// Returns triangles that stray from the true outlines by at most `tolerance` board pixels.
pub fn layers(drawn: &Drawn, tolerance: f32) -> Vec<Painted> {
    let layers = inside(drawn, tolerance).into_iter().chain(line(drawn, tolerance));
    let layers = layers.map(|(triangles, layer)| Painted { triangles, layer, stems: None });
    let mut layers: Vec<_> = layers.collect();
    let label = drawn.is_line().then_some(layers.len());
    layers.extend(text(drawn, tolerance));
    for (index, Painted { triangles, stems, .. }) in layers.iter_mut().enumerate() {
        if drawn.area.turn != 0 && label == Some(index) {
            let by = drawn.label_center() - drawn.area.turn_back(drawn.label_center());
            triangles.vertices.iter_mut().for_each(|at| *at = (Vec2::from(*at) + by).to_array());
        } else if drawn.area.turn != 0 {
            triangles.vertices.iter_mut().for_each(|at| *at = drawn.area.turn_point(Vec2::from(*at)).to_array());
            stems.iter_mut().for_each(|stems| stems.turn(drawn.area.angle()));
        }
        if let Some(cut) = drawn.clip.and_then(|frame| clip::cut(triangles, frame)) {
            (*triangles, *stems) = (cut, None);
        }
    }
    layers
}

fn inside(drawn: &Drawn, tolerance: f32) -> Option<(Triangles, Layer)> {
    let color = drawn.look.fill.filter(|_| matches!(drawn.kind, Kind::Shape(_)))?;
    let triangles = match Hatching::of(drawn, tolerance) {
        Some(hatching) => hatching.triangles(),
        None => tessellation::inside(&drawn.line.points().collect::<Vec<_>>(), tolerance),
    };
    Some((triangles, Layer::Fill(color, fill_opacity(drawn))))
}

fn line(drawn: &Drawn, tolerance: f32) -> Option<(Triangles, Layer)> {
    let (line, color) = (&drawn.line, drawn.look.color);
    let width = visible_width(line.width(), tolerance);
    let triangles = match drawn.kind {
        Kind::Stroke => tessellation::line(&line.points().collect::<Vec<_>>(), line.pressures(), width, tolerance),
        Kind::Shape(ShapeKind::Text) | Kind::Picture => return None,
        Kind::Shape(_) => Outline::of(drawn).triangles(&drawn.look, width, tolerance),
    };
    let is_widened = width > line.width();
    Some((triangles, if is_widened { Layer::Faint(color, (line.width() / width).sqrt()) } else { Layer::Ink(color) }))
}

fn text(drawn: &Drawn, tolerance: f32) -> Option<Painted> {
    let text = layout(drawn)?;
    if !text.is_legible(tolerance) {
        return Some(Painted {
            triangles: text.bars(),
            layer: Layer::Faint(text_color(drawn), WORD_OPACITY),
            stems: None,
        });
    }
    let (triangles, stems) = text.letters_with_stems(tolerance);
    Some(Painted { triangles, layer: text_layer(drawn.kind, &drawn.look), stems: Some(stems) })
}

/// Returns the layer of the letters in an element. A label that has its own colour changes with the fill behind it in the
/// dark theme, so that white letters stay readable on a fill that has become light.
pub fn text_layer(kind: Kind, look: &Look) -> Layer {
    match look.label_color.filter(|_| kind != Kind::Shape(ShapeKind::Text)) {
        Some(color) if look.fill.is_some() && look.fill_style == FillStyle::Solid => Layer::Fill(color, 1.0),
        color => Layer::Ink(color.unwrap_or(look.color)),
    }
}

pub fn text_color(drawn: &Drawn) -> Rgb {
    text_layer(drawn.kind, &drawn.look).color()
}

/// Returns how opaque the fill is in an opaque element, from zero to one.
pub fn fill_opacity(drawn: &Drawn) -> f32 {
    drawn.look.fill.map_or(1.0, |_| f32::from(drawn.look.fill_opacity.min(100)) / 100.0)
}

/// Returns how wide to draw a line, so that it stays visible from afar.
fn visible_width(width: f32, tolerance: f32) -> f32 {
    let is_hairline = tolerance > Detail::of(1.0).tolerance() && width < HAIRLINE * tolerance;
    if is_hairline { width.max((1.25 * HAIRLINE * tolerance).min(HAIRLINE_PX_MAX)) } else { width }
}

/// Lays out what an element says, before its area is turned. A line's label then moves along, but stays upright.
pub fn layout(drawn: &Drawn) -> Option<Layout<'_>> {
    let (Drawn { look, .. }, Kind::Shape(kind)) = (drawn, drawn.kind) else { return None };
    let (text, font, size, area) = (drawn.text.as_ref()?.as_str(), Font::of(look), look.text_px(), drawn.area.px());
    Some(match kind {
        ShapeKind::Text => font.inside(text, area).aligned(look.text_align, area.min.x, area.max.x),
        ShapeKind::Frame => font.above(text, size, area),
        _ if kind.is_line() => {
            let lines = font.centered(text, size, drawn.area.turn_back(drawn.label_center()), drawn.label_width_max());
            let Rect { min, max } = lines.bounds();
            lines.aligned(look.text_align, min.x, max.x)
        }
        _ => {
            let (width, middle) = (font.label_width(text, size, kind, area), area.center());
            let lines = font.centered(text, size, middle, width);
            let top = Label { kind, text, look: *look }.top(area, lines.bounds().height());
            lines.with_top(top).aligned(look.text_align, middle.x - width / 2.0, middle.x + width / 2.0)
        }
    })
}

/// Returns the part of an arrow or a line that its label keeps free, before its area is turned.
pub(super) fn label_gap(drawn: &Drawn) -> Option<Rect> {
    Some(label_area(drawn)?.inflate(GAP_PX + drawn.line.width() / 2.0))
}

/// Returns the rectangle around the label of a line, before the line is turned.
pub(super) fn label_area(drawn: &Drawn) -> Option<Rect> {
    let label = drawn.is_line().then(|| layout(drawn))??.bounds();
    let (size, turn) = (label.size(), Vec2::from_angle(drawn.area.angle()).abs());
    Some(Rect::from_center_size(label.center(), size * turn.x + Vec2::new(size.y, size.x) * turn.y))
}

/// Returns a rectangle around what an element's frame leaves visible of it.
pub fn bounds(drawn: &Drawn) -> Rect {
    drawn.clip.map_or(drawn.bounds(), |frame| drawn.bounds().intersect(frame.bounds()))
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
