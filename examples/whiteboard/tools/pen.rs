//! The pen trails behind the pointer, which smooths out a trembling hand, and leaves a stroke.

use crate::editor::{Drawing, Notice, PenTip};
use crate::{
    board::{Drafts, Drawn, Pressure},
    editor::{Motion, Pointer, Tool, Toolbox, View},
};
use bevy::prelude::*;
use bevy_quorum::prelude::*;

/// Points closer together than this on the screen are merged.
const POINT_DISTANCE_MIN_PX: f32 = 0.75;
/// A longer stroke continues as a new one.
const POINTS_MAX: usize = 3000;

/// Draws while the pen is pressed and proposes the stroke when the pen is lifted.
pub fn draw(
    mut tip: ResMut<PenTip>,
    (mut drafts, mut notice): (ResMut<Drafts>, ResMut<Notice>),
    rooms: Query<&Room>,
    (pointer, toolbox, view): (Res<Pointer>, Res<Toolbox>, Res<View>),
) {
    let distance_min = POINT_DISTANCE_MIN_PX / view.zoom;
    let highlights = pointer.motions_of(Tool::Highlighter).map(|motion| (motion, Pressure::EVEN));
    for (motion, pressure) in pointer.pressed_motions_of(Tool::Pen).chain(highlights) {
        match (motion, &mut tip.0) {
            (Motion::Press(at), _) => tip.0 = Some(Drawing::begin(&toolbox, view.to_board(at), pressure)),
            (Motion::Drag(to), Some(drawing)) => {
                drawing.follow(view.to_board(to), pressure, distance_min);
                if drawing.presses.len() >= POINTS_MAX {
                    let next = Drawing::begin(&toolbox, drawing.tip, Pressure::of_share(drawing.tip_pressure));
                    let full = std::mem::replace(drawing, next);
                    propose(full, distance_min, &mut drafts, &mut notice, &rooms);
                }
            }
            (Motion::Release(_), Some(_)) => {
                if let Some(drawing) = tip.0.take() {
                    propose(drawing, distance_min, &mut drafts, &mut notice, &rooms);
                }
            }
            (Motion::Cancel, _) => tip.0 = None,
            (_, None) => {}
        }
    }
}

fn propose(drawing: Drawing, distance_min: f32, drafts: &mut Drafts, notice: &mut Notice, rooms: &Query<&Room>) {
    let Some(room) = rooms.iter().next() else { return };
    let opacity = drawing.look.opacity;
    let (id, stroke) = drawing.finish(distance_min);
    let proposed = stroke.map_err(|error| error.to_string()).and_then(|stroke| {
        drafts.add(room, id, &Drawn::stroke(stroke).with_opacity(opacity), false).map_err(|error| error.to_string())
    });
    if let Err(error) = proposed {
        notice.show(format!("Can't draw this stroke: {error}."));
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn begin(at: Vec2, pressure: Pressure) -> Drawing {
        Drawing::begin(&Toolbox::default(), at, pressure)
    }

    #[test]
    fn a_stroke_starts_and_ends_where_the_pointer_did() {
        let mut drawing = begin(Vec2::new(10.0, 10.0), Pressure::EVEN);
        (1..=60).for_each(|i| drawing.follow(Vec2::new(10.0 + i as f32 * 3.0, 10.0), Pressure::EVEN, 0.75));
        let stroke = drawing.finish(0.75).1.unwrap();
        let points: Vec<_> = stroke.points().collect();
        assert_eq!((points[0], points[points.len() - 1]), ((10.0, 10.0), (190.0, 10.0)));
        assert!(stroke.pressures().is_empty(), "a mouse has no pressure");
    }

    #[test]
    fn a_stroke_keeps_the_pressure_of_the_pen() {
        let mut drawing = begin(Vec2::ZERO, Pressure(10));
        (1..=80).for_each(|i| drawing.follow(Vec2::new(i as f32 * 3.0, 0.0), Pressure(10 + 3 * i as u8), 0.75));
        let stroke = drawing.finish(0.75).1.unwrap();
        let pressures = stroke.pressures();
        assert!(pressures.is_sorted() && pressures.len() > 20, "{pressures:?}");
        assert_eq!((pressures[0], pressures[pressures.len() - 1]), (Pressure(10), Pressure(250)));
    }

    #[test]
    fn a_dot_keeps_the_highest_pressure() {
        let mut drawing = begin(Vec2::ZERO, Pressure(10));
        for pressure in [90, 200, 200, 200, 200, 30] {
            drawing.follow(Vec2::ZERO, Pressure(pressure), 0.75);
        }
        let stroke = drawing.finish(0.75).1.unwrap();
        assert!(stroke.grid().len() == 1 && stroke.pressures()[0].0 > 180, "{stroke:?}");
    }

    #[test]
    fn trembling_is_smoothed() {
        let mut drawing = begin(Vec2::ZERO, Pressure::EVEN);
        let tremble = |i: i32| if i % 2 == 0 { 1.0 } else { -1.0 };
        (1..100).for_each(|i| drawing.follow(Vec2::new(i as f32 * 2.0, tremble(i)), Pressure::EVEN, 0.75));
        let farthest = drawing.presses().iter().skip(10).map(|((_, y), _)| y.abs()).fold(0.0, f32::max);
        assert!(farthest < 0.5, "{farthest} px off the line");
    }

    #[test]
    fn a_tap_draws_a_dot() {
        let drawing = begin(Vec2::new(5.0, 6.0), Pressure::EVEN);
        assert_eq!(drawing.finish(0.75).1.unwrap().grid().len(), 1);
    }
}
