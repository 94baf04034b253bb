//! Covers everything but the slide, for the person who presents and for those who follow. The next page may have the solutions.

use crate::{
    drawing::theme::Theme,
    editor::{View, slides::Curtain},
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{LayerId, Rect},
};

pub fn show(mut contexts: EguiContexts, theme: Res<Theme>, view: Res<View>, curtain: Res<Curtain>) -> Result {
    let Some(slide) = curtain.0.map(|slide| view.area_on_screen(slide)) else { return Ok(()) };
    let context = contexts.ctx_mut()?;
    let painter = context.layer_painter(LayerId::background());
    for side in [
        Rect::everything_left_of(slide.left()),
        Rect::everything_right_of(slide.right()),
        Rect::everything_above(slide.top()),
        Rect::everything_below(slide.bottom()),
    ] {
        let side = side.intersect(context.content_rect());
        if side.is_positive() {
            painter.rect_filled(side, 0.0, theme.tokens().hover);
        }
    }
    Ok(())
}
