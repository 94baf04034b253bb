//! The dialog that lists the keyboard shortcuts.

use super::widgets;
use crate::{
    drawing::theme::{Theme, Tokens},
    editor::{Command, Open, actions},
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{Align, Layout, RichText, Ui},
};

const COLUMN_PX: f32 = 330.0;
const GAP_PX: f32 = 28.0;
/// The space for the scroll bar.
const BAR_PX: f32 = 10.0;

pub fn show(
    mut contexts: EguiContexts,
    (theme, open): (Res<Theme>, Res<Open>),
    mut commands: MessageWriter<Command>,
) -> Result {
    if *open != Open::Help {
        return Ok(());
    }
    let tokens = theme.tokens();
    let context = contexts.ctx_mut()?;
    let columns = ((context.content_rect().width() / COLUMN_PX) as usize).clamp(1, 3);
    let stays = widgets::dialog(context, tokens, "Keyboard shortcuts", columns as f32 * COLUMN_PX, |ui| {
        ui.horizontal_top(|ui| {
            ui.spacing_mut().item_spacing.x = GAP_PX;
            let width = (ui.available_width() - BAR_PX + GAP_PX) / columns as f32 - GAP_PX;
            let all = actions::help();
            for shortcuts in all.chunks(all.len().div_ceil(columns)) {
                ui.vertical(|ui| {
                    ui.set_width(width);
                    list(ui, tokens, shortcuts);
                });
            }
        });
    });
    if !stays {
        commands.write(Command::Close);
    }
    Ok(())
}

fn list(ui: &mut Ui, tokens: &Tokens, shortcuts: &[(&str, String)]) {
    for (row, (action, keys)) in shortcuts.iter().enumerate() {
        if row > 0 {
            let rect = ui.available_rect_before_wrap();
            ui.painter().hline(rect.x_range(), rect.top(), (1.0, tokens.border));
        }
        ui.horizontal(|ui| {
            ui.set_min_height(26.0);
            ui.label(*action);
            ui.with_layout(Layout::right_to_left(Align::Center), |ui| {
                ui.label(RichText::new(keys).color(tokens.weak_text));
            });
        });
    }
}
