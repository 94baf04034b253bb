//! Hides the letters of an element that can't be read. The others stay text.

use super::{Canvas, Fill, Item, Sight, pictures::picture_of, unclipped};
use crate::drawing::paint::layout;
use bevy::math::{Rect, Vec2};

/// A letter stays text if this share of its ink can be seen. The rest of one that doesn't becomes a picture.
const SHARE_MIN: f32 = 0.5;
/// How far ink reaches above and below the baseline, as shares of the font size.
const ASCENT: f32 = 0.9;
const DESCENT: f32 = 0.25;

/// `below` has what lies beneath the element, and `blank` is a transparent canvas in the same place.
pub fn cut(item: &Item, sight: &Sight, mut below: Canvas, blank: Canvas) -> Vec<Item> {
    let drawn = unclipped(&item.drawn);
    let fills = Fill::all_of(&drawn);
    let Some(layout) = layout(&drawn) else { return vec![item.clone()] };
    let (shape, letters) = fills.split_at(fills.len() - 1);
    below.paint(shape, &drawn);
    let mut painted = below.clone();
    painted.paint(letters, &drawn);
    let seen = sight.changes(&below, &painted);
    let mut ink = blank;
    ink.paint(letters, &drawn);

    // A line's label moves with the line, but stays upright.
    let shift = drawn.label_center() - drawn.area.turn_back(drawn.label_center());
    let to_board = |at: Vec2| if drawn.is_line() { at + shift } else { drawn.area.turn_point(at) };
    let from_board = |at: Vec2| if drawn.is_line() { at - shift } else { drawn.area.turn_back(at) };
    let mut shown = item.clone();
    let mut slivers = vec![false; seen.values.len()];
    let mut is_hidden = false;
    for (number, cluster) in layout.clusters().enumerate() {
        let size = layout.font_size().y;
        let cell = Rect::from_corners(
            cluster.start - Vec2::Y * ASCENT * size,
            cluster.start + Vec2::new(cluster.width, DESCENT * size),
        );
        let corners = [cell.min, cell.min.with_x(cell.max.x), cell.max, cell.max.with_x(cell.min.x)].map(to_board);
        let bounds = corners.into_iter().fold(Rect::EMPTY, |all, corner| all.union_point(corner));
        let opacity = |index: &usize| f32::from(ink.pixels.pixels()[*index].alpha());
        let is_ink = |index: &usize| opacity(index) > 0.0 && cell.contains(from_board(seen.place(*index)));
        let own: Vec<usize> = seen.indices_in(bounds).filter(is_ink).collect();
        // The spaces between hidden letters would tell the lengths of their words.
        if !cluster.text.trim().is_empty() {
            let seen_ink: f32 = own.iter().filter(|index| seen.values[**index]).map(opacity).sum();
            is_hidden = match own.is_empty() {
                // It is too fine for these pixels, or has no ink at all.
                true => sight.hides(bounds) || !seen.values.contains(&true),
                false => seen_ink < SHARE_MIN * own.iter().map(opacity).sum::<f32>(),
            };
        }
        if is_hidden {
            shown.hidden_letters.insert(number);
            for index in own {
                slivers[index] = seen.values[index];
            }
        }
    }
    [shown].into_iter().chain(picture_of(&ink, |index| slivers[index])).collect()
}
