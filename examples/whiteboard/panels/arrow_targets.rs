//! Lights up the shapes to which an arrow will be bound, while this person draws it or drags its end.

use crate::{
    board::Board,
    drawing::{hit, theme::Theme},
    editor::{NewShape, Shown, View},
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{Id, LayerId, Order, Pos2, Shape},
};

const LINE_PX: f32 = 3.0;
const TINT_OPACITY: f32 = 0.12;

pub fn show(
    mut contexts: EguiContexts,
    (theme, view): (Res<Theme>, Res<View>),
    (board, shown): (Res<Board>, Res<Shown>),
    shape: Res<NewShape>,
) -> Result {
    let drawn = shape.0.as_ref().map(|shape| &shape.drawn).or(shown.reshaping.as_ref().map(|(_, line)| line));
    let Some(line) = drawn.filter(|drawn| drawn.is_line()) else { return Ok(()) };
    let painter = contexts.ctx_mut()?.layer_painter(LayerId::new(Order::Background, Id::new("arrow targets")));
    for target in line.holds.iter().flatten().filter_map(|hold| shown.get(&board, hold.shape)) {
        let outline = hit::outline(&target.drawn).into_iter().map(|at| view.to_screen(at).to_array().into());
        let mut outline: Vec<Pos2> = outline.collect();
        // egui draws spikes between points that are too close together.
        outline.pop();
        outline.dedup_by(|one, other| one.distance(*other) < 1.0);
        let accent = theme.tokens().accent;
        painter.add(Shape::convex_polygon(outline, accent.gamma_multiply(TINT_OPACITY), (LINE_PX, accent)));
    }
    Ok(())
}
