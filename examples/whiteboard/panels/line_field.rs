//! A text field with one line. A page places the browser's own over the panel, because egui's supports neither input
//! methods nor phone keyboards there (bevy_egui#447).

use crate::drawing::theme::Tokens;
use bevy_egui::egui::{self, Key, Ui};
use bevy_quorum::prelude::AppWaker;

/// The keys that the panel around a field handles.
pub const KEYS: [Key; 4] = [Key::Enter, Key::Escape, Key::ArrowUp, Key::ArrowDown];

#[derive(Clone, Copy)]
pub struct Purpose {
    pub label: &'static str,
    pub length_max: usize,
    /// Whether people can type at once and at any time. Typing then replaces the first text.
    pub holds_focus: bool,
}

/// Keeps the typed text between frames.
#[derive(Default)]
pub struct LineField {
    /// The label of the field that is shown.
    label: Option<&'static str>,
    #[cfg(not(target_arch = "wasm32"))]
    typed: String,
    /// Which of the [`KEYS`] this person has just pressed.
    pub key: Option<Key>,
    /// Shows dots instead of letters.
    pub is_secret: bool,
}

#[cfg(not(target_arch = "wasm32"))]
impl LineField {
    /// Returns what is in the field, which begins with `first`.
    pub fn show(
        &mut self,
        ui: &mut Ui,
        tokens: &Tokens,
        purpose: Purpose,
        first: &str,
        _: Option<&AppWaker>,
    ) -> String {
        use egui::{
            TextEdit,
            text::{CCursor, CCursorRange},
        };
        let id = egui::Id::new(("field", purpose.label));
        let has_focus = purpose.holds_focus || ui.memory(|memory| memory.has_focus(id));
        // A panel takes no input in its first frame.
        if self.label != Some(purpose.label) {
            (self.typed, self.label) = (first.to_owned(), ui.is_enabled().then_some(purpose.label));
            let mut state = egui::text_edit::TextEditState::default();
            state.cursor.set_char_range(Some(CCursorRange::two(CCursor::new(0), CCursor::new(first.chars().count()))));
            state.store(ui.ctx(), id);
        }
        if purpose.holds_focus && !ui.memory(|memory| memory.has_focus(id)) {
            ui.memory_mut(|memory| memory.request_focus(id));
        }
        self.key = KEYS
            .into_iter()
            .find(|key| has_focus && ui.input_mut(|input| input.consume_key(egui::Modifiers::NONE, *key)));
        let field =
            TextEdit::singleline(&mut self.typed).id(id).char_limit(purpose.length_max).desired_width(f32::INFINITY);
        let response = ui
            .add(field.password(self.is_secret).margin(egui::Margin::symmetric(10, 8)).background_color(tokens.hover));
        super::controls::name(&response, purpose.label);
        if self.key == Some(Key::Enter) && !purpose.holds_focus {
            response.surrender_focus();
        }
        self.typed.clone()
    }

    /// Call this while the panel around the field is closed.
    pub fn hide(&mut self) {
        self.label = None;
    }
}

#[cfg(target_arch = "wasm32")]
impl LineField {
    /// Returns what is in the field, which begins with `first`.
    pub fn show(
        &mut self,
        ui: &mut Ui,
        tokens: &Tokens,
        purpose: Purpose,
        first: &str,
        waker: Option<&AppWaker>,
    ) -> String {
        use super::browser::text_field::{self, Lines};
        let size = egui::vec2(ui.available_width(), super::widgets::button_px(ui.ctx()));
        let (rect, _) = ui.allocate_exact_size(size, egui::Sense::hover());
        let is_new = self.label.replace(purpose.label).is_none() || !text_field::is_open(purpose.label);
        if is_new {
            text_field::open(Lines::One, purpose.label, first, purpose.length_max, waker);
            if self.is_secret {
                text_field::hide_letters();
            }
        }
        if text_field::has_focus() && !ui.clip_rect().contains_rect(rect) {
            ui.scroll_to_rect(rect, None);
        }
        text_field::place(rect, ui.clip_rect(), tokens);
        if purpose.holds_focus && !text_field::has_focus() {
            text_field::focus();
            if is_new {
                text_field::select_all();
            }
        }
        self.key = text_field::take_key().inspect(|_| ui.ctx().request_repaint());
        text_field::text().unwrap_or_default()
    }

    /// Call this while the panel around the field is closed.
    pub fn hide(&mut self) {
        if self.label.take().is_some_and(super::browser::text_field::is_open) {
            super::browser::text_field::close();
        }
    }
}
