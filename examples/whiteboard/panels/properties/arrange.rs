//! The buttons that arrange the selected elements.

use super::Panel;
use crate::{
    editor::{Alignment, Command, Direction},
    panels::{
        icons::Icon,
        widgets::{self, ButtonState, Face},
    },
};
use bevy_egui::egui::Ui;

/// The buttons for selected elements.
pub const ACTIONS: [(Command, Face); 6] = [
    (Command::Restack(Direction::Bottom), Face { icon: Icon::Bottom, label: "Send to back", keys: "Ctrl Shift [" }),
    (Command::Restack(Direction::Down), Face { icon: Icon::Down, label: "Send backward", keys: "Ctrl [" }),
    (Command::Restack(Direction::Up), Face { icon: Icon::Up, label: "Bring forward", keys: "Ctrl ]" }),
    (Command::Restack(Direction::Top), Face { icon: Icon::Top, label: "Bring to front", keys: "Ctrl Shift ]" }),
    (Command::Duplicate, Face { icon: Icon::Copy, label: "Duplicate", keys: "Ctrl D" }),
    (Command::Delete, Face { icon: Icon::Bin, label: "Delete", keys: "Delete" }),
];
/// The buttons for several selected elements.
const ALIGNMENTS: [(Alignment, &str, &str); 8] = [
    (Alignment::Left, "Align left", "Ctrl Shift ←"),
    (Alignment::Center, "Center horizontally", ""),
    (Alignment::Right, "Align right", "Ctrl Shift →"),
    (Alignment::SpreadAcross, "Distribute horizontally", ""),
    (Alignment::Top, "Align top", "Ctrl Shift ↑"),
    (Alignment::Middle, "Center vertically", ""),
    (Alignment::Bottom, "Align bottom", "Ctrl Shift ↓"),
    (Alignment::SpreadDown, "Distribute vertically", ""),
];

impl Panel {
    pub(super) fn alignments(&mut self, ui: &mut Ui) {
        for row in ALIGNMENTS.chunks(4) {
            ui.horizontal(|ui| {
                for &(alignment, label, keys) in row {
                    let face = Face { icon: Icon::Align(alignment), label, keys };
                    if widgets::icon_button(ui, self.theme.tokens(), face, ButtonState::Enabled) {
                        self.command = Some(Command::Align(alignment));
                    }
                }
            });
        }
    }

    pub(super) fn actions(&mut self, ui: &mut Ui, actions: &[(Command, Face)]) {
        for (command, face) in actions {
            if widgets::icon_button(ui, self.theme.tokens(), *face, ButtonState::Enabled) {
                self.command = Some(*command);
            }
        }
    }
}
