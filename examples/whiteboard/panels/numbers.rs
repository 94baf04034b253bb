//! Right, below the avatars: how large the board and the selected elements are, and where they lie.

use super::widgets;
use crate::{
    board::Board,
    drawing::theme::{Theme, Tokens},
    editor::{Command, Selection, Shown},
    tools::everything,
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{Align, Align2, Layout, RichText, Ui, vec2},
};

const WIDTH_PX: f32 = 150.0;

pub fn show(
    mut contexts: EguiContexts,
    (theme, selection): (Res<Theme>, Res<Selection>),
    (board, shown): (Res<Board>, Res<Shown>),
    mut commands: MessageReader<Command>,
    mut is_shown: Local<bool>,
) -> Result {
    let switches = commands.read().filter(|command| **command == Command::SwitchNumbers).count();
    *is_shown ^= switches % 2 == 1;
    if !*is_shown {
        return Ok(());
    }
    let (context, tokens) = (contexts.ctx_mut()?, theme.tokens());
    let all: Vec<Rect> = everything(&board, &shown).collect();
    let offset = vec2(-widgets::MARGIN_PX, widgets::MARGIN_PX + widgets::row_px(context));
    widgets::area("numbers", Align2::RIGHT_TOP, offset).show(context, |ui| {
        widgets::frame(tokens).inner_margin(10).show(ui, |ui| {
            ui.set_width(WIDTH_PX);
            ui.strong("Board");
            row(ui, tokens, "Elements", &all.len().to_string());
            if let Some(bounds) = all.into_iter().reduce(|all, one| all.union(one)) {
                size(ui, tokens, bounds);
            }
            let Some(bounds) = selection.bounds(&board, &shown) else { return };
            ui.add_space(6.0);
            ui.strong("Selected");
            row(ui, tokens, "Elements", &selection.ids().len().to_string());
            row(ui, tokens, "X", &px(bounds.min.x));
            row(ui, tokens, "Y", &px(bounds.min.y));
            size(ui, tokens, bounds);
            let one = selection.ids().first().filter(|_| selection.ids().len() == 1);
            if let Some(record) = one.and_then(|id| shown.get(&board, *id)) {
                row(ui, tokens, "Angle", &format!("{:.0}°", record.drawn.area.angle().to_degrees()));
            }
        });
    });
    Ok(())
}

fn size(ui: &mut Ui, tokens: &Tokens, bounds: Rect) {
    row(ui, tokens, "Width", &px(bounds.width()));
    row(ui, tokens, "Height", &px(bounds.height()));
}

fn px(length: f32) -> String {
    format!("{length:.0}")
}

fn row(ui: &mut Ui, tokens: &Tokens, name: &str, value: &str) {
    ui.horizontal(|ui| {
        ui.label(RichText::new(name).color(tokens.weak_text));
        ui.with_layout(Layout::right_to_left(Align::Center), |ui| ui.label(value));
    });
}
