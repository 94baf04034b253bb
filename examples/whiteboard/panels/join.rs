//! The dialog that joins another board, with a link or a code.

use super::{
    line_field::{LineField, Purpose},
    notice::capitalised,
    widgets,
};
use crate::{
    drawing::theme::Theme,
    editor::{
        Open,
        joining::{Attempt, Joining, invitation_in},
    },
};
use bevy::prelude::*;
use bevy_egui::{EguiContexts, egui::Key};
use bevy_quorum::prelude::AppWaker;

const PURPOSE: Purpose = Purpose { label: "Link or code", length_max: 8_192, holds_focus: true };
const PASTED: &str = "That is an invitation. It wasn't put on this board, because everybody here would get its key.";

pub fn show(
    mut contexts: EguiContexts,
    theme: Res<Theme>,
    waker: Option<Res<AppWaker>>,
    mut open: ResMut<Open>,
    mut joining: ResMut<Joining>,
    mut field: Local<LineField>,
    mut is_online: Local<bool>,
) -> Result {
    if *open != Open::Join {
        field.hide();
        *joining = Joining::default();
        return Ok(());
    }
    #[cfg(target_arch = "wasm32")]
    if joining.pasted.is_none() {
        *open = Open::Nothing;
        bevy_quorum::page::ask_for_link();
        return Ok(());
    }
    let tokens = theme.tokens();
    let mut typed = joining.pasted.clone().unwrap_or_default();
    let mut answer = None;
    field.key = None;
    let stays = widgets::dialog(contexts.ctx_mut()?, tokens, "Join another board", 430.0, |ui| {
        ui.spacing_mut().item_spacing.y = 8.0;
        if joining.pasted.is_some() {
            ui.label(PASTED);
        } else {
            ui.label("Paste its link, or type its code:");
            typed = field.show(ui, tokens, PURPOSE, "", waker.as_deref());
            ui.checkbox(&mut is_online, "The code is from another network: use public servers");
        }
        match &joining.attempt {
            Attempt::None => _ = ui.small("This board stays under Your boards."),
            Attempt::Wanted { .. } | Attempt::Searching => _ = ui.small("Looking for the board…"),
            Attempt::Failed(reason) => widgets::warning(ui, tokens, &capitalised(reason)),
        }
        answer = widgets::confirmation(ui, tokens, "Join");
    });
    if !stays || answer == Some(false) || field.key == Some(Key::Escape) {
        *open = Open::Nothing;
    } else if (answer == Some(true) || field.key == Some(Key::Enter)) && joining.attempt != Attempt::Searching {
        let link_or_code = invitation_in(&typed).unwrap_or(typed.trim()).to_owned();
        joining.attempt = Attempt::Wanted { link_or_code, is_online: *is_online };
    }
    Ok(())
}
