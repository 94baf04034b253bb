//! The field for this person's name.

use super::{
    line_field::{LineField, Purpose},
    widgets,
};
use crate::{
    board::{Myself, NAME_BYTES_MAX, PersonName},
    drawing::theme::Tokens,
};
use bevy::prelude::*;
use bevy_egui::egui::{Key, RichText, Ui};
use bevy_quorum::prelude::AppWaker;

const PURPOSE: Purpose = Purpose { label: "Your name", length_max: NAME_BYTES_MAX, holds_focus: false };

/// Keeps the typed text between frames.
#[derive(Default)]
pub struct NameField(LineField);

impl NameField {
    /// Applies the typed text whenever it is a valid name.
    pub fn show(&mut self, ui: &mut Ui, tokens: &Tokens, myself: &mut ResMut<Myself>, waker: Option<&AppWaker>) {
        ui.horizontal(|ui| {
            ui.spacing_mut().item_spacing.x = 10.0;
            ui.set_min_height(widgets::button_px(ui.ctx()));
            ui.label(RichText::new("Your name").color(tokens.weak_text));
            let known = if myself.has_name() { myself.0.as_str() } else { "" };
            let typed = self.0.show(ui, tokens, PURPOSE, known, waker);
            if let Some(name) = PersonName::tidied(&typed).filter(|name| *name != myself.0) {
                myself.0 = name;
            }
        });
    }

    /// Returns whether this person has just pressed Enter in the field.
    pub fn is_confirmed(&self) -> bool {
        self.0.key == Some(Key::Enter)
    }

    /// Call this while the panel around the field is closed.
    pub fn hide(&mut self) {
        self.0.hide();
    }
}
