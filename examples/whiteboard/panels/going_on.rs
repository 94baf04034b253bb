//! The dialogs about drawing apart: for an owner whose board waits for older builds, and for a copy that was kept.

use super::{
    icons::Icon,
    widgets::{self, fact},
};
use crate::{
    drawing::theme::Theme,
    editor::{
        Command, Open,
        arrivals::{Names, describe_loss},
        majority::ContinueAsNew,
    },
};
use bevy::prelude::*;
use bevy_egui::EguiContexts;
use bevy_quorum::{prelude::*, replicate::RoomCopy};

pub fn ask_owner(
    mut contexts: EguiContexts,
    (theme, open): (Res<Theme>, Res<Open>),
    (room, names): (Single<&Room>, Names),
    mut commands: MessageWriter<Command>,
) -> Result {
    if *open != Open::GoOn {
        return Ok(());
    }
    let Some(names) = names.list(room.spared_members()) else {
        commands.write(Command::Close);
        return Ok(());
    };
    let tokens = theme.tokens();
    let stays = widgets::dialog(contexts.ctx_mut()?, tokens, "Go on without them", 430.0, |ui| {
        ui.label("This board comes from an earlier version of the whiteboard, which waits for people who are away.");
        ui.add_space(8.0);
        fact(ui, tokens, Icon::Check, "From now on, whoever is there can draw and invite. The link stays the same.");
        let update = format!("To come back, {names} will need the latest version. So will a host, if any.");
        fact(ui, tokens, Icon::Alert, &update);
        fact(ui, tokens, Icon::Help, "What they draw until then arrives after their update.");
        ui.add_space(10.0);
        if widgets::primary_button(ui, tokens, Icon::Check, "Go on").clicked() {
            room.shut_out_older_builds();
        }
    });
    if !stays {
        commands.write(Command::Close);
    }
    Ok(())
}

pub fn offer_copy(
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
