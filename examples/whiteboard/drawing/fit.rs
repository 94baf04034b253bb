//! Fits areas to the texts in them. Handlers can't do that, because they don't measure text.

use super::letters::{Font, label_share, share_before};
use crate::board::{Area, Drawn, Kind, Look, STEPS_PER_PX, ShapeKind};
use bevy::math::{Rect, Vec2};

/// The font size of a new frame's name, in board pixels.
pub const FRAME_TEXT_PX: f32 = 14.0;
/// The name and the colour of a frame unless somebody chooses others.
pub const FRAME_NAME: &str = "Frame";
pub const FRAME_COLOR: crate::board::Rgb = [0xbb; 3];

/// The text inside a shape.
#[derive(Clone, Copy)]
pub struct Label<'a> {
    pub kind: ShapeKind,
    pub text: &'a str,
    pub look: Look,
}

impl<'a> Label<'a> {
    pub fn of(drawn: &'a Drawn) -> Option<Self> {
        let Kind::Shape(kind) = drawn.kind else { return None };
        Some(Self { kind, text: drawn.text.as_ref().filter(|_| kind.is_closed())?.as_str(), look: drawn.look })
    }

    /// Returns how wide the lines may be in a shape with this area, and how tall they are then, in board pixels.
    pub fn size(self, area: Area) -> Vec2 {
        let (font, font_size) = (Font::of(&self.look), self.look.text_px());
        let width = font.label_width(self.text, font_size, self.kind, area.px());
        Vec2::new(width, font.wrapped(self.text, width / font_size).len() as f32 * font.line_height() * font_size)
    }

    /// Returns the top of the lines, if they are this tall.
    pub fn top(self, area: Rect, height: f32) -> f32 {
        let free = area.height() * label_share(self.kind) - 2.0 * Font::of(&self.look).padding() - height;
        area.center().y - height / 2.0 + free.max(0.0) * (share_before(self.look.vertical_align) - 0.5)
    }
}

/// The side at which a shape grows.
#[derive(Clone, Copy, PartialEq)]
pub enum Growth {
    Up,
    Down,
}

/// Returns the font size of an element's text in board pixels, even if it has no text yet.
pub fn font_size(drawn: &Drawn) -> Option<f32> {
    match (drawn.kind, &drawn.text) {
        (Kind::Shape(ShapeKind::Text), Some(text)) => {
            Some(drawn.area.px().height() / Font::of(&drawn.look).measure(text.as_str()).y)
        }
        _ if drawn.can_have_text() => Some(drawn.look.text_px()),
        _ => None,
    }
}

/// Returns the area of a text that replaces the one in `area`. Its top stays in place, and so does the side that it is
/// aligned to. Returns `None` if it isn't on the board.
pub fn around_text(area: Area, text: &str, look: &Look, font_size: f32) -> Option<Area> {
    let (size, share) = (Font::of(look).measure(text) * font_size, look.text_align.map_or(0.0, share_before));
    let anchor = area.px().min + Vec2::X * area.px().width() * share;
    let corner = anchor - Vec2::X * size.x * share;
    pinned(area, Area { turn: area.turn, ..Area::between(corner, corner + size)? }, anchor)
}

/// Returns the area of a shape that is tall enough for the text inside it, as far as the board reaches.
pub fn around_label(area: Area, label: Label, growth: Growth) -> Area {
    let missing_px =
        (label.size(area).y + 2.0 * Font::of(&label.look).padding()) / label_share(label.kind) - area.px().height();
    let missing = (missing_px * STEPS_PER_PX).round().max(0.0) as i32;
    let (by, fixed) = if growth == Growth::Up { (-missing, area.px().max) } else { (missing, area.px().min) };
    let grown = match (area.height < 0) == (growth == Growth::Up) {
        true => Area { height: area.height + by, ..area },
        false => Area { y: area.y + by, height: area.height - by, ..area },
    };
    pinned(area, grown, fixed).unwrap_or(area)
}

/// Moves a resized area so that a point stays in place. A turned area would drift, because it turns about its middle.
fn pinned(before: Area, after: Area, point: Vec2) -> Option<Area> {
    after.moved_to(after.corners().0 + (before.turn_point(point) - after.turn_point(point)))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::{board::LINE_HEIGHT, drawing::letters::PADDING_PX};

    #[test]
    fn a_shape_grows_at_one_side_and_stays_mirrored() {
        let label = Label { kind: ShapeKind::Rectangle, text: "one\ntwo\nthree", look: Look::plain([0; 3], 16) };
        for (from, to) in [(100.0, 110.0), (110.0, 100.0)] {
            let area = Area::between(Vec2::new(0.0, from), Vec2::new(200.0, to)).unwrap();
            let [up, down] = [Growth::Up, Growth::Down].map(|growth| around_label(area, label, growth));
            assert_eq!((up.px().max.y, down.px().min.y), (110.0, 100.0));
            assert_eq!(up.px().height(), label.size(area).y + 2.0 * PADDING_PX);
            assert!(up.height == down.height && up.height.signum() == area.height.signum());
            assert_eq!(around_label(up, label, Growth::Down), up);
        }
    }

    #[test]
    fn a_sentence_stays_inside_a_diamond_and_an_ellipse_and_a_word_stays_whole() {
        let (area, look) = (Area::between(Vec2::ZERO, Vec2::new(300.0, 50.0)).unwrap(), Look::plain([0; 3], 16));
        for (kind, power) in [(ShapeKind::Diamond, 1.0), (ShapeKind::Ellipse, 2.0)] {
            let label = Label { kind, text: "Is this a sentence that needs a few lines?", look };
            let grown = around_label(area, label, Growth::Down);
            assert!((label.size(grown) / grown.px().size()).powf(power).element_sum() < 1.0, "{kind:?}");
            assert_eq!(Label { text: "Incomprehensibilities", ..label }.size(area).y, LINE_HEIGHT * look.text_px());
        }
    }
}
