//! The rows of colours.

use super::{Panel, buttons};
use crate::{
    board::{LookChange, Rgb},
    drawing::{
        paper::Paper,
        theme::{BACKGROUNDS, FILLS, PALETTE, QUICK_FILLS, to_egui},
    },
    editor::{Command, Open},
};
use bevy_egui::egui::{Color32, Ui};

/// The colours of labels, after the one that follows the line.
const LABEL_COLORS: [(Rgb, &str); 5] = [PALETTE[0], ([0xff; 3], "White"), PALETTE[1], PALETTE[2], PALETTE[3]];

impl Panel {
    /// Shows the first colours of the palette, in rows of this length.
    pub(super) fn colors(&mut self, ui: &mut Ui, columns: usize, count: usize) {
        ui.vertical(|ui| {
            for row in PALETTE[..count].chunks(columns) {
                ui.horizontal(|ui| {
                    for &(color, name) in row {
                        self.swatch(ui, LookChange::Color(color), self.theme.swatch(color), name);
                    }
                });
            }
        });
    }

    /// Shows the button for further choices, beside this many colours.
    pub(super) fn more(&mut self, ui: &mut Ui, colors: usize) {
        let is_hidden = |color: &Rgb| PALETTE[..colors].iter().all(|(quick, _)| quick != color);
        let hidden = self.choices.color().filter(is_hidden).map(|color| self.theme.swatch(color));
        if buttons::more(ui, self.theme.tokens(), self.shows_all, hidden) {
            self.command = Some(Command::Toggle(Open::Palette));
        }
    }

    pub(super) fn fills(&mut self, ui: &mut Ui) {
        let fills = or_none("No fill", &FILLS[..if self.shows_all { FILLS.len() } else { QUICK_FILLS }]);
        for row in fills.chunks(QUICK_FILLS + 1) {
            ui.horizontal(|ui| {
                for &(fill, name) in row {
                    let color = fill.map_or(self.theme.tokens().panel, |color| self.theme.fill_swatch(color));
                    self.swatch(ui, LookChange::Fill(fill), color, name);
                }
            });
        }
    }

    pub(super) fn label_colors(&mut self, ui: &mut Ui) {
        ui.horizontal(|ui| {
            for (label, name) in or_none("As the line", &LABEL_COLORS) {
                let color = match label {
                    Some(color) => self.theme.swatch(color),
                    None => self.theme.swatch(self.choices.color().unwrap_or_default()).gamma_multiply(0.3),
                };
                self.swatch(ui, LookChange::LabelColor(label), color, name);
            }
        });
    }

    pub(super) fn backgrounds(&mut self, ui: &mut Ui) {
        ui.horizontal(|ui| {
            for (background, name) in or_none("No colour", &BACKGROUNDS) {
                let color = to_egui(Paper { theme: self.theme, background }.color());
                if buttons::swatch(ui, self.theme.tokens(), color, self.background == background, name) {
                    self.command = Some(Command::Background(background));
                }
            }
        });
    }

    fn swatch(&mut self, ui: &mut Ui, change: LookChange, color: Color32, name: &str) {
        if buttons::swatch(ui, self.theme.tokens(), color, self.choices.is_chosen(change), name) {
            self.command = Some(Command::Look(change));
        }
    }
}

fn or_none(name: &'static str, colors: &[(Rgb, &'static str)]) -> Vec<(Option<Rgb>, &'static str)> {
    [(None, name)].into_iter().chain(colors.iter().map(|&(color, name)| (Some(color), name))).collect()
}
