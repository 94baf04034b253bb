//! Describes how to make letters bolder.
//!
//! Without a graphics card, a pixel has ink only if its centre lies inside a letter. So a stem that is thinner than a pixel
//! can vanish. The window's shader prevents that by moving the letter's corners outwards, as far as the zoom requires.

use crate::drawing::Triangles;
use bevy::math::Vec2;
use std::collections::BTreeMap;

/// The approximate width of a stem in all fonts, as a share of the font size.
const STEM: f32 = 0.08;
/// An edge moves along an axis if at least this share of its normal points that way.
const FACING_MIN: f32 = 0.5;

/// The direction in which a corner moves on each axis: -1, 0 or 1.
pub type Outward = [i8; 2];

/// The stems of a text.
pub struct Stems {
    /// In board pixels.
    pub width: f32,
    /// A direction for each corner of the text's triangles.
    pub outwards: Vec<Outward>,
}

impl Stems {
    pub fn new(font_size: f32) -> Self {
        Self { width: STEM * font_size, outwards: Vec::new() }
    }

    /// Follows a text that is turned by an angle in radians.
    pub fn turn(&mut self, angle: f32) {
        let by = Vec2::from_angle(angle);
        for outward in &mut self.outwards {
            let turned = by.rotate(Vec2::from(outward.map(f32::from)));
            *outward = turned.to_array().map(|share| share.round() as i8);
        }
    }
}

/// Returns a direction for each corner of a letter.
pub fn outwards(letter: &Triangles) -> Vec<Outward> {
    let at = |corner: u32| Vec2::from(letter.vertices[corner as usize]);
    // The edges that belong to a single triangle form the outline.
    let mut edges = BTreeMap::new();
    for &[a, b, c] in letter.indices.as_chunks().0 {
        for (from, to, opposite) in [(a, b, c), (b, c, a), (c, a, b)] {
            let ends = [from.min(to), from.max(to)];
            if edges.remove(&ends).is_none() {
                edges.insert(ends, opposite);
            }
        }
    }
    let mut sums = vec![Vec2::ZERO; letter.vertices.len()];
    for ([from, to], opposite) in edges {
        let normal = (at(to) - at(from)).perp().normalize_or_zero();
        let normal = if normal.dot(at(opposite) - at(from)) > 0.0 { -normal } else { normal };
        let facing = Vec2::select(normal.abs().cmpge(Vec2::splat(FACING_MIN)), normal.signum(), Vec2::ZERO);
        sums[from as usize] += facing;
        sums[to as usize] += facing;
    }
    sums.into_iter().map(|sum| sum.to_array().map(|steps| steps.clamp(-1.0, 1.0) as i8)).collect()
}

#[cfg(test)]
mod tests {
    use super::{super::Font, *};

    #[test]
    fn a_stem_grows_on_both_sides_and_is_at_least_as_wide_as_assumed() {
        for font in [Font::Plain, Font::Handwriting, Font::Mono] {
            let (letter, stems) = font.centered("l", 20.0, Vec2::ZERO, f32::INFINITY).letters_with_stems(0.2);
            assert_eq!(letter.vertices.len(), stems.outwards.len());
            let width_at_middle = |growth: f32| {
                let at = |corner: u32| {
                    let outward = Vec2::from(stems.outwards[corner as usize].map(f32::from));
                    Vec2::from(letter.vertices[corner as usize]) + outward * growth
                };
                let edges = letter.indices.as_chunks().0.iter().flat_map(|&[a, b, c]| [[a, b], [b, c], [c, a]]);
                let crossing = edges.map(|ends| ends.map(at)).filter(|[from, to]| (from.y > 0.0) != (to.y > 0.0));
                let xs: Vec<_> = crossing.map(|[from, to]| from.lerp(to, from.y / (from.y - to.y)).x).collect();
                xs.iter().copied().fold(f32::MIN, f32::max) - xs.iter().copied().fold(f32::MAX, f32::min)
            };
            assert!(width_at_middle(0.0) >= 0.9 * stems.width, "{font:?}: {}", width_at_middle(0.0));
            assert!(width_at_middle(0.5) > width_at_middle(0.0) + 0.9, "{font:?}");
        }
    }
}
