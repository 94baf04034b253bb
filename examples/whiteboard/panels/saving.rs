//! Whether the board is saved at its server: the switch in the Share dialog, and the words for the status line.

use super::{
    controls,
    icons::Icon,
    line_field::{LineField, Purpose},
    member_action,
    status_text::Mood,
    widgets::{self, fact},
};
use crate::{board::may_draw, drawing::theme::Tokens, editor::Notice};
use bevy_egui::egui::{Checkbox, Key, RichText, Ui};
use bevy_quorum::{
    prelude::*,
    saved::{SaveStatus, SavingError},
};

const TOKEN: Purpose = Purpose { label: "The server's token", length_max: 256, holds_focus: true };

/// Returns whether the server has the board, or is meant to get it.
pub fn is_on(status: SaveStatus) -> bool {
    !matches!(status, SaveStatus::Unavailable | SaveStatus::Off | SaveStatus::Deleting)
}

/// Adds saving to the status line. Other trouble comes first, unless this person is still waiting for the board.
pub fn in_status_line(line: (Mood, String), room: &Room, status: SaveStatus) -> (Mood, String) {
    match status {
        SaveStatus::Loading { percent, .. } => (Mood::Busy, format!("Loading the board… {percent} %")),
        SaveStatus::Saved if room.status().leader.is_none() && !may_draw(room) => {
            (Mood::Good, "Nobody is drawing right now".into())
        }
        _ if line.0 != Mood::Good => line,
        SaveStatus::Saved => (Mood::Good, status.to_string()),
        SaveStatus::Saving | SaveStatus::Deleting => (Mood::Busy, status.to_string()),
        SaveStatus::Failed(_) if room.is_caught_up() => {
            (Mood::Waiting, "Not saved online. Open Share to see why".into())
        }
        _ => line,
    }
}

/// The switch, and the field for a server's token.
#[derive(Default)]
pub struct SavingSwitch {
    token: LineField,
    /// A page has only one text field, so this one appears on request.
    pub asks_for_token: bool,
}

impl SavingSwitch {
    pub fn show(&mut self, ui: &mut Ui, tokens: &Tokens, room: &Room, status: SaveStatus, notice: &mut Notice) {
        let is_owner = room.status().permission == Some(Permission::Owner);
        let mut is_on = is_on(status);
        let switch = ui.add_enabled(is_owner, Checkbox::new(&mut is_on, "Save online, so that the links always work"));
        controls::name(&switch, "Save online");
        if switch.changed() {
            member_action::report(room.set_saved(is_on), room, notice);
        }
        let hint =
            if is_owner { "Turning this off deletes the server's copy." } else { "The board's owner decides this." };
        ui.label(RichText::new(hint).size(12.0).color(tokens.weak_text));
        if let SaveStatus::Failed(error) = status {
            fact(ui, tokens, Icon::Alert, &format!("{status}."));
            if error == SavingError::NeedsToken && !self.asks_for_token {
                self.asks_for_token = widgets::secondary_button(ui, tokens, "Enter the token…").clicked();
            }
        }
        ui.add_space(6.0);
    }

    pub fn show_token_field(&mut self, ui: &mut Ui, tokens: &Tokens, room: &Room, waker: Option<&AppWaker>) {
        let token = self.token.show(ui, tokens, TOKEN, "", waker);
        let answer = widgets::confirmation(ui, tokens, "Use this token");
        if answer == Some(true) || self.token.key == Some(Key::Enter) {
            // This fails only if the board has stopped, which another dialog says.
            let _ = room.set_saving_token(token);
            self.hide();
        } else if answer.is_some() || self.token.key == Some(Key::Escape) {
            self.hide();
        }
    }

    /// Call this while the dialog is closed.
    pub fn hide(&mut self) {
        self.asks_for_token = false;
        self.token.hide();
    }
}
