//! A third layer for pages without a graphics card: a 2D canvas with the stroke under this person's pen.
//!
//! WebGL has to fill the whole window for every change, which takes a software renderer at least 40 ms.
//! With this layer, WebGL has nothing to do until the stroke ends.

use crate::{
    board::{Board, Stroke},
    drawing::{brush, detail::Detail, paper::Paper, theme::Theme},
    editor::{PenTip, Shown, View},
};
use bevy::{prelude::*, window::PrimaryWindow};
use bevy_egui::{EguiContexts, egui::Order};
use wasm_bindgen::prelude::*;

#[wasm_bindgen(module = "/canvas/layers/pen.js")]
extern "C" {
    fn show(discs: &[f32], color: &str, opacity: f32, panels: &[f32], scale: f32);
    fn hide();
}

/// Everything that determines the layer's picture, except for the panels.
#[derive(PartialEq)]
pub struct Painted {
    stroke: Stroke,
    opacity: f32,
    view: View,
    theme: Theme,
}

pub fn paint_pen(
    (tip, view, paper): (Res<PenTip>, Res<View>, Res<Paper>),
    (board, shown): (Res<Board>, Res<Shown>),
    window: Single<&Window, With<PrimaryWindow>>,
    mut contexts: EguiContexts,
    mut painted: Local<Option<Painted>>,
) -> Result {
    let theme = tip.0.as_ref().map_or(*paper, |drawing| shown.paper_at(&board, drawing.tip, *paper)).ink_theme();
    let stroke = tip.0.as_ref().and_then(|drawing| Some((drawing.to_pointer()?, drawing.look.opacity())));
    let next = stroke.map(|(stroke, opacity)| Painted { stroke, opacity, view: *view, theme });
    if *painted == next {
        return Ok(());
    }
    *painted = next;
    let Some(Painted { stroke, opacity, .. }) = &*painted else {
        hide();
        return Ok(());
    };
    let panels: Vec<_> = contexts.ctx_mut()?.memory(|memory| {
        let layers = memory.areas().visible_layer_ids().into_iter().filter(|layer| layer.order != Order::Background);
        let areas = layers.filter_map(|layer| memory.area_rect(layer.id));
        areas.flat_map(|area| [area.left(), area.top(), area.width(), area.height()]).collect()
    });
    let color = theme.ink(stroke.color()).to_srgba().to_hex();
    show(&discs(stroke, *view), &color, *opacity, &panels, window.scale_factor());
    Ok(())
}

/// Returns the centre and the radius of each disc along a stroke, in the window.
fn discs(stroke: &Stroke, view: View) -> Vec<f32> {
    let tolerance = Detail::of(view.zoom).tolerance();
    let dabs = stroke.dabs(|curve| brush::pieces(curve, tolerance));
    dabs.iter().flat_map(|dab| view.to_screen(dab.center.into()).extend(dab.radius * view.zoom).to_array()).collect()
}
