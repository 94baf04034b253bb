//! Cuts off what sticks out of a frame.

use super::Triangles;
use crate::board::{Area, Drawn};
use bevy::math::{Rect, Vec2};

/// Returns whether an element's frame hides everything within a radius around a point.
pub fn hides(drawn: &Drawn, at: Vec2, radius: f32) -> bool {
    drawn.clip.is_some_and(|frame| !frame.px().inflate(radius).contains(frame.turn_back(at)))
}

/// Returns the smallest part of an element's area that contains all that is visible of it, before the area is turned.
pub fn visible_area(Drawn { area, clip, .. }: &Drawn) -> Rect {
    let (Some(frame), Rect { min, max }) = (clip, area.px()) else { return area.px() };
    let corners = [min, min.with_x(max.x), max, max.with_x(min.x)].map(|at| frame.turn_back(area.turn_point(at)));
    let visible = inside(&corners, frame.px()).into_iter().map(|at| area.turn_back(frame.turn_point(at)));
    visible.map(|at| Rect::from_corners(at, at)).reduce(|all, at| all.union(at)).unwrap_or(Rect { min, max: min })
}

/// Returns what lies inside a frame. Returns `None` if everything does.
pub fn cut(triangles: &Triangles, frame: Area) -> Option<Triangles> {
    let upright: Vec<_> = triangles.vertices.iter().map(|&at| frame.turn_back(at.into())).collect();
    let (rect, mut visible) = (frame.px(), Triangles::new());
    if upright.iter().all(|at| rect.contains(*at)) {
        return None;
    }
    // The new number of each corner that stays.
    let mut kept = vec![None; upright.len()];
    for triangle in triangles.indices.as_chunks::<3>().0 {
        let corners = triangle.map(|corner| upright[corner as usize]);
        if corners.iter().all(|at| rect.contains(*at)) {
            for corner in triangle.map(|corner| corner as usize) {
                visible.indices.push(*kept[corner].get_or_insert_with(|| {
                    visible.vertices.push(triangles.vertices[corner]);
                    visible.vertices.len() as u32 - 1
                }));
            }
        } else if let polygon @ [_, _, _, ..] = &inside(&corners, rect)[..] {
            let first = visible.vertices.len() as u32;
            visible.vertices.extend(polygon.iter().map(|at| frame.turn_point(*at).to_array()));
            visible.indices.extend((2..polygon.len() as u32).flat_map(|next| [first, first + next - 1, first + next]));
        }
    }
    Some(visible)
}

/// Returns the part of a convex polygon that lies inside a rectangle.
fn inside(polygon: &[Vec2], rect: Rect) -> Vec<Vec2> {
    let sides = [(Vec2::X, rect.min), (Vec2::Y, rect.min), (Vec2::NEG_X, rect.max), (Vec2::NEG_Y, rect.max)];
    sides.into_iter().fold(polygon.to_vec(), |polygon, (inward, corner)| {
        let edges = polygon.iter().zip(polygon.iter().cycle().skip(1));
        let corners = edges.flat_map(|(&from, &to)| {
            let [start, end] = [from, to].map(|at| inward.dot(at - corner));
            let crossing = ((start < 0.0) != (end < 0.0)).then(|| from.lerp(to, start / (start - end)));
            (start >= 0.0).then_some(from).into_iter().chain(crossing)
        });
        corners.collect()
    })
}
