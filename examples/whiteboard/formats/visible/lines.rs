//! Removes the hidden stretches of a line, such as half of a signature.

use super::{Canvas, Fill, Item, Sight, pictures::picture_of};
use crate::board::{Drawn, Kind, Stroke};
use bevy::math::{Rect, Vec2};
use std::{ops::Range, sync::Arc};

/// This many points stay at each end of a hidden stretch, because the curve before and after it depends on them.
const END_POINTS: usize = 2;
/// A stretch with fewer points has no shape to speak of.
const POINTS_MIN: usize = 8;

/// `blank` is a transparent canvas around the element.
pub fn cut(item: &Item, sight: &Sight, mut blank: Canvas) -> Option<Item> {
    let drawn = &item.drawn;
    if drawn.kind == Kind::Stroke {
        let stretches = hidden_stretches(&Vec::from_iter(drawn.points()), drawn.line.reach(), sight);
        let is_kept = |index: &usize| !stretches.iter().any(|stretch| stretch.contains(index));
        let line = &drawn.line;
        let points = (0..line.grid().len()).filter(is_kept).map(|index| line.grid()[index]).collect();
        let pressures = (0..line.pressures().len()).filter(is_kept).map(|index| line.pressures()[index]).collect();
        if let Ok(line) = Stroke::from_grid(line.color(), line.width_steps(), points, pressures) {
            return Some(Item { drawn: Drawn { line: Arc::new(line), ..drawn.clone() }, ..item.clone() });
        }
    } else if drawn.route.is_none() || hidden_stretches(&drawn.corners(), drawn.line.reach(), sight).is_empty() {
        return Some(item.clone());
    }
    // The dashes, the hatching and the wobble of a line with many bends depend on all of those.
    blank.paint(&Fill::all_of(drawn), drawn);
    picture_of(&blank, |index| sight.is_open(index))
}

/// Returns the points that a straight line can replace. The box around each stretch is hidden, so that line is too.
fn hidden_stretches(points: &[Vec2], reach: f32, sight: &Sight) -> Vec<Range<usize>> {
    let mut stretches = Vec::new();
    let mut start = 0;
    while start < points.len() {
        let boxes = points[start..].iter().scan(Rect::EMPTY, |area, point| {
            let has_grown = !area.contains(*point);
            *area = area.union_point(*point);
            Some((*area, has_grown))
        });
        let count = boxes.take_while(|(area, has_grown)| !has_grown || sight.hides(area.inflate(reach + 1.0))).count();
        if count >= POINTS_MIN {
            stretches.push(start + END_POINTS..start + count - END_POINTS);
        }
        start += count.max(1);
    }
    stretches
}
