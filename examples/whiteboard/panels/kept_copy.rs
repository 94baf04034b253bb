//! The dialog for a copy that was kept after people drew apart.

use super::{
    icons::Icon,
    widgets::{self, fact},
};
use crate::{
    drawing::theme::Theme,
    editor::{Command, Open, arrivals::describe_loss, majority::ContinueAsNew},
};
use bevy::prelude::*;
use bevy_egui::EguiContexts;
use bevy_quorum::{prelude::*, replicate::RoomCopy};

pub fn show(
    mut contexts: EguiContexts,
    (theme, open): (Res<Theme>, Res<Open>),
    room: Single<&Room>,
    (mut commands, mut requests): (MessageWriter<Command>, MessageWriter<ContinueAsNew>),
) -> Result {
    let Some(copy) = room.copies().last().filter(|_| *open == Open::Copy) else { return Ok(()) };
    let (tokens, mut opens, mut deletes) = (theme.tokens(), false, false);
    let stays = widgets::dialog(contexts.ctx_mut()?, tokens, "A copy was kept", 430.0, |ui| {
        ui.label(format!("{} to this board.", describe_loss(copy.missing())));
        ui.add_space(8.0);
        fact(ui, tokens, Icon::Check, "The copy shows the board as your group had it. Only this device has it.");
        fact(ui, tokens, Icon::Help, "It opens as a new board. Copy from there what you miss, and paste it here.");
        if room.copies().len() >= RoomCopy::COUNT_MAX {
            fact(ui, tokens, Icon::Alert, "There is no space for more copies. The next one replaces the oldest.");
        }
        ui.add_space(10.0);
        opens = widgets::primary_button(ui, tokens, Icon::Check, "Open the copy").clicked();
        deletes = widgets::quiet_button(ui, tokens, "Delete the copy…").clicked();
    });
    if opens {
        requests.write(ContinueAsNew::Copy(copy.clone()));
    } else if deletes {
        commands.write(Command::Toggle(Open::DeleteCopy(copy.number())));
    }
    if opens || !stays {
        commands.write(Command::Close);
    }
    Ok(())
}
