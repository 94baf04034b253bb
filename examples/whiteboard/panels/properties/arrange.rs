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
pub const ACTIONS: [(Command, Icon); 6] = [
    (Command::Restack(Direction::Bottom), Icon::Bottom),
    (Command::Restack(Direction::Down), Icon::Down),
    (Command::Restack(Direction::Up), Icon::Up),
    (Command::Restack(Direction::Top), Icon::Top),
    (Command::Duplicate, Icon::Copy),
    (Command::Delete, Icon::Bin),
];
/// The buttons for several selected elements.
const ALIGNMENTS: [Alignment; 8] = [
    Alignment::Left,
    Alignment::Center,
    Alignment::Right,
    Alignment::SpreadAcross,
    Alignment::Top,
    Alignment::Middle,
    Alignment::Bottom,
    Alignment::SpreadDown,
];

impl Panel {
    pub(super) fn alignments(&mut self, ui: &mut Ui) {
        for row in ALIGNMENTS.chunks(4) {
            ui.horizontal(|ui| {
                for &alignment in row {
                    let face = Face::of(Command::Align(alignment), Icon::Align(alignment));
                    if widgets::icon_button(ui, self.theme.tokens(), face, ButtonState::Enabled) {
                        self.command = Some(Command::Align(alignment));
                    }
                }
            });
        }
    }

    pub(super) fn actions(&mut self, ui: &mut Ui, actions: &[(Command, Icon)]) {
        for (command, icon) in actions {
            if widgets::icon_button(ui, self.theme.tokens(), Face::of(*command, *icon), ButtonState::Enabled) {
                self.command = Some(*command);
            }
        }
    }
}
