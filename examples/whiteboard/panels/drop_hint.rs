//! A frame around the board while a file is dragged over it by somebody who may draw.

use crate::{drawing::theme::Theme, editor::Toolbox, transfer::dropped_files::FileOverBoard};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{Align2, FontId, Id, LayerId, Order, Stroke, StrokeKind, vec2},
};

pub fn show(mut contexts: EguiContexts, theme: Res<Theme>, file: Res<FileOverBoard>, toolbox: Res<Toolbox>) -> Result {
    if !file.0 || toolbox.only_watches {
        return Ok(());
    }
    let context = contexts.ctx_mut()?;
    let tokens = theme.tokens();
    let window = context.content_rect().shrink(6.0);
    let painter = context.layer_painter(LayerId::new(Order::Tooltip, Id::new("drop")));
    let outline = Stroke::new(2.0, tokens.accent);
    painter.rect(window, 12.0, tokens.accent.gamma_multiply(0.08), outline, StrokeKind::Inside);
    let font = FontId::proportional(17.0);
    let text = "Drop a picture or a drawing here";
    painter.text(window.center() - vec2(0.0, 80.0), Align2::CENTER_CENTER, text, font, tokens.accent);
    Ok(())
}
