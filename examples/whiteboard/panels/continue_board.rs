//! The dialog that asks whether to continue without the people who are missing.

use super::{
    icons::Icon,
    widgets::{self, fact},
};
use crate::{
    drawing::theme::Theme,
    editor::{Command, Open, majority::ContinueAsNew},
};
use bevy::prelude::*;
use bevy_egui::EguiContexts;

pub fn show(
    mut contexts: EguiContexts,
    (theme, open): (Res<Theme>, Res<Open>),
    mut commands: MessageWriter<Command>,
    mut requests: MessageWriter<ContinueAsNew>,
) -> Result {
    if *open != Open::Continue {
        return Ok(());
    }
    let tokens = theme.tokens();
    let mut confirmed = false;
    let stays = widgets::dialog(contexts.ctx_mut()?, tokens, "Continue without them", 430.0, |ui| {
        ui.label("If the others don't come back, you can continue on a new board, where you decide who takes part.");
        ui.add_space(8.0);
        fact(ui, tokens, Icon::Check, "The new board starts with everything you see here.");
        fact(ui, tokens, Icon::Help, "It has a new link. Send it to everybody who should join.");
        fact(
            ui,
            tokens,
            Icon::Alert,
            "The old board stays as it is. What other people draw there won't be on the new one.",
        );
        ui.add_space(10.0);
        confirmed = widgets::primary_button(ui, tokens, Icon::Check, "Continue on a new board").clicked();
    });
    if confirmed {
        requests.write(ContinueAsNew::default());
    }
    if confirmed || !stays {
        commands.write(Command::Close);
    }
    Ok(())
}
