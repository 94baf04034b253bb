//! Finds the places of a text's letters, for the native text field. Positions in the text are byte offsets.

use super::Layout;

use bevy::math::{Rect, Vec2};
use std::ops::Range;

impl Layout<'_> {
    /// Returns the top of the caret. It stands where the letter before it ends.
    pub fn caret(&self, at: usize) -> Vec2 {
        let Some(row) = self.rows.iter().rfind(|row| row.start <= at) else { return Vec2::ZERO };
        let before = row.line.glyphs.iter().filter(|glyph| row.start + glyph.source < at).enumerate();
        // A cluster may have several glyphs.
        let last = before.max_by_key(|&(index, glyph)| {
            (glyph.source, if glyph.is_right_to_left { usize::MAX - index } else { index })
        });
        let x = match last {
            Some((_, glyph)) if glyph.is_right_to_left => glyph.left,
            Some((_, glyph)) => glyph.left + glyph.width,
            None if row.is_right_to_left => row.line.width,
            None => 0.0,
        };
        row.corner + Vec2::new(x, 0.0) * self.scale
    }

    /// Returns the rectangles that cover a part of the text.
    pub fn selection(&self, part: &Range<usize>) -> impl Iterator<Item = Rect> {
        self.rows.iter().flat_map(move |row| {
            row.line.glyphs.iter().filter(|glyph| part.contains(&(row.start + glyph.source))).map(|glyph| {
                let corner = row.corner + Vec2::new(glyph.left, 0.0) * self.scale;
                Rect::from_corners(corner, corner + Vec2::new(glyph.width, self.font.line_height()) * self.scale)
            })
        })
    }
}
