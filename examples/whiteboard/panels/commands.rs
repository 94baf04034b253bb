//! The command palette, which finds any action by its name.

use super::{
    line_field::{LineField, Purpose},
    results, widgets,
};
use crate::{
    drawing::theme::Theme,
    editor::{Command, Open, Toolbox, actions, search::QUERY_BYTES_MAX},
};
use bevy::prelude::*;
use bevy_egui::{EguiContexts, egui::Key};
use bevy_quorum::prelude::AppWaker;

const PURPOSE: Purpose = Purpose { label: "Find a command", length_max: QUERY_BYTES_MAX, holds_focus: true };

pub fn show(
    mut contexts: EguiContexts,
    (theme, toolbox, mut open, waker): (Res<Theme>, Res<Toolbox>, ResMut<Open>, Option<Res<AppWaker>>),
    (mut field, mut query, mut current): (Local<LineField>, Local<String>, Local<usize>),
    mut commands: MessageWriter<Command>,
) -> Result {
    if *open != Open::Commands {
        field.hide();
        *current = 0;
        return Ok(());
    }
    let (tokens, mut chosen) = (theme.tokens(), None);
    let stays = widgets::side_panel(contexts.ctx_mut()?, tokens, PURPOSE.label, |ui| {
        let typed = field.show(ui, tokens, PURPOSE, "", waker.as_deref());
        let mut found = actions::matching(&typed);
        found.retain(|command| !toolbox.only_watches || !command.is_for_drawing());
        *current = results::moved(if typed == *query { *current } else { 0 }, found.len(), field.key);
        *query = typed;
        if found.is_empty() {
            ui.small("No command has these words");
        }
        let clicked =
            results::show(ui, tokens, found.len(), *current, |at| (found[at].label().to_owned(), found[at].keys()));
        chosen = clicked.or((field.key == Some(Key::Enter)).then_some(*current)).and_then(|at| found.get(at).copied());
    });
    if !stays || chosen.is_some() || field.key == Some(Key::Escape) {
        *open = Open::Nothing;
        commands.write_batch(chosen);
    }
    Ok(())
}
