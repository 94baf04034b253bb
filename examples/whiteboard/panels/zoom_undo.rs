//! Bottom left: zoom, undo and redo. On phones, the panel is at the top and has no zoom buttons, because two fingers
//! zoom.

use super::{
    icons::Icon,
    widgets::{self, ButtonState, Face},
};
use crate::{
    drawing::theme::{Theme, Tokens},
    editor::{Command, Shown, Toolbox, View, ZOOM_RANGE},
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{Align2, FontId, Sense, Ui, vec2},
};

pub fn show(
    mut contexts: EguiContexts,
    (theme, view, shown, toolbox): (Res<Theme>, Res<View>, Res<Shown>, Res<Toolbox>),
    mut commands: MessageWriter<Command>,
) -> Result {
    let tokens = theme.tokens();
    let context = contexts.ctx_mut()?;
    let is_phone = widgets::is_phone(context);
    let edge = if is_phone { Align2::LEFT_TOP } else { Align2::LEFT_BOTTOM };
    widgets::panel(context, tokens, "zoom", edge, |ui| {
        ui.horizontal(|ui| {
            ui.spacing_mut().item_spacing.x = 0.0;
            if !is_phone {
                zoom_buttons(ui, tokens, *view, &mut commands);
            }
            let fit = Face::of(Command::ZoomToFit, Icon::Fit);
            if widgets::icon_button(ui, tokens, fit, ButtonState::Enabled) {
                commands.write(Command::ZoomToFit);
            }
            if !is_phone {
                divider(ui, tokens);
            }
            let enabled_if = |possible| ButtonState::enabled_if(possible && !toolbox.only_watches);
            let undo = Face::of(Command::Undo, Icon::Undo);
            if widgets::icon_button(ui, tokens, undo, enabled_if(shown.preview.can_undo)) {
                commands.write(Command::Undo);
            }
            let redo = Face::of(Command::Redo, Icon::Redo);
            if widgets::icon_button(ui, tokens, redo, enabled_if(shown.preview.can_redo)) {
                commands.write(Command::Redo);
            }
        });
    });
    Ok(())
}

fn zoom_buttons(ui: &mut Ui, tokens: &Tokens, view: View, commands: &mut MessageWriter<Command>) {
    let zoom_out = Face::of(Command::ZoomOut, Icon::Minus);
    if widgets::icon_button(ui, tokens, zoom_out, ButtonState::enabled_if(view.zoom > ZOOM_RANGE.0)) {
        commands.write(Command::ZoomOut);
    }
    let (rect, response) = ui.allocate_exact_size(vec2(50.0, widgets::BUTTON_PX), Sense::click());
    let color = if response.hovered() { tokens.accent } else { tokens.text };
    let percent = format!("{:.0} %", view.zoom * 100.0);
    ui.painter().text(rect.center(), Align2::CENTER_CENTER, percent, FontId::proportional(12.5), color);
    widgets::tooltip(tokens, &response, Command::ZoomReset.label(), Command::ZoomReset.keys());
    if response.clicked() {
        commands.write(Command::ZoomReset);
    }
    let zoom_in = Face::of(Command::ZoomIn, Icon::Plus);
    if widgets::icon_button(ui, tokens, zoom_in, ButtonState::enabled_if(view.zoom < ZOOM_RANGE.1)) {
        commands.write(Command::ZoomIn);
    }
}

fn divider(ui: &mut Ui, tokens: &Tokens) {
    let (gap, _) = ui.allocate_exact_size(vec2(11.0, widgets::BUTTON_PX), Sense::hover());
    ui.painter().vline(gap.center().x, gap.shrink(7.0).y_range(), (1.0, tokens.border));
}
