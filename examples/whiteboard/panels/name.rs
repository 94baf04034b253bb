//! The field for this person's name.

use super::widgets;
use crate::{
    board::{Myself, PersonName},
    drawing::theme::Tokens,
};
use bevy::prelude::*;
use bevy_egui::egui::{RichText, Ui};
use bevy_quorum::prelude::AppWaker;

/// Keeps the typed text between frames.
#[derive(Default)]
pub struct NameField(field::Field);

impl NameField {
    /// Applies the typed text whenever it is a valid name.
    pub fn show(&mut self, ui: &mut Ui, tokens: &Tokens, myself: &mut ResMut<Myself>, waker: Option<&AppWaker>) {
        ui.horizontal(|ui| {
            ui.spacing_mut().item_spacing.x = 10.0;
            ui.set_min_height(widgets::button_px(ui.ctx()));
            ui.label(RichText::new("Your name").color(tokens.weak_text));
            let known = if myself.has_name() { myself.0.as_str() } else { "" };
            let typed = self.0.show(ui, tokens, known, waker);
            if let Some(name) = typed.as_deref().and_then(PersonName::tidied).filter(|name| *name != myself.0) {
                myself.0 = name;
            }
        });
    }

    /// Returns whether this person has just pressed Enter in the field.
    pub fn is_confirmed(&self) -> bool {
        self.0.is_confirmed
    }

    /// Call this while the panel around the field is closed.
    pub fn hide(&mut self) {
        self.0.hide();
    }
}

#[cfg(not(target_arch = "wasm32"))]
mod field {
    use crate::{board::NAME_BYTES_MAX, drawing::theme::Tokens};
    use bevy_egui::egui::{Key, Margin, TextEdit, Ui};
    use bevy_quorum::prelude::AppWaker;

    #[derive(Default)]
    pub struct Field {
        typed: Option<String>,
        pub is_confirmed: bool,
    }

    impl Field {
        pub fn show(&mut self, ui: &mut Ui, tokens: &Tokens, name: &str, _: Option<&AppWaker>) -> Option<String> {
            let typed = self.typed.get_or_insert_with(|| name.to_owned());
            let field = TextEdit::singleline(typed)
                .char_limit(NAME_BYTES_MAX)
                .desired_width(f32::INFINITY)
                .margin(Margin::symmetric(10, 8))
                .background_color(tokens.hover);
            let response = ui.add(field);
            crate::panels::controls::name(&response, "Your name");
            let changed = response.changed().then(|| typed.clone());
            self.is_confirmed = response.lost_focus() && ui.input(|input| input.key_pressed(Key::Enter));
            if response.lost_focus() {
                // The next frame shows the applied name.
                self.typed = None;
            }
            changed
        }

        pub fn hide(&mut self) {
            self.typed = None;
        }
    }
}

/// A browser input element, placed over the panel. egui's own field supports neither input methods nor phone keyboards
/// there (bevy_egui#447).
#[cfg(target_arch = "wasm32")]
mod field {
    use crate::{
        board::NAME_BYTES_MAX,
        drawing::theme::Tokens,
        panels::{
            browser::text_field::{self, Lines},
            widgets,
        },
    };
    use bevy_egui::egui::{Sense, Ui, vec2};
    use bevy_quorum::prelude::AppWaker;

    #[derive(Default)]
    pub struct Field {
        shown: bool,
        pub is_confirmed: bool,
    }

    impl Field {
        pub fn show(&mut self, ui: &mut Ui, tokens: &Tokens, name: &str, waker: Option<&AppWaker>) -> Option<String> {
            let size = vec2(ui.available_width(), widgets::button_px(ui.ctx()));
            let (rect, _) = ui.allocate_exact_size(size, Sense::hover());
            if !self.shown {
                self.shown = text_field::open(Lines::One, "Your name", name, NAME_BYTES_MAX, waker);
            }
            if text_field::has_focus() && !ui.clip_rect().contains_rect(rect) {
                ui.scroll_to_rect(rect, None);
            }
            text_field::place(rect, ui.clip_rect(), tokens);
            self.is_confirmed = text_field::take_confirmation();
            text_field::text()
        }

        pub fn hide(&mut self) {
            if std::mem::take(&mut self.shown) {
                text_field::close();
            }
        }
    }
}
