//! The text field for Arabic, Hebrew, Devanagari and Thai, and for letters that are too large for egui.
//!
//! egui puts words from left to right, and its caret assumes one glyph for each letter. So egui only edits the text here,
//! and this module draws the letters, the caret and the selection with the board's layout.

use crate::{
    board::{Align, STEPS_PER_PX},
    drawing::letters::{Font, Layout, is_right_to_left},
    editor::{Draft, Field},
};
use bevy::math::{FloatOrd, Rect, Vec2};
use bevy_egui::egui::{
    self, Color32, Event, FontId, Key, Mesh, Pos2, Response, Stroke, TextBuffer, TextEdit, Ui,
    text::{CCursor, CCursorRange},
};

/// How exactly letters are drawn, in pixels on screen.
const TOLERANCE_PX: f32 = 0.05;
/// The largest font that egui gets, in physical pixels. egui panics if a letter doesn't fit into its texture, which may be
/// only 2,048 pixels wide. Some letters are three times as wide as their font size.
const EGUI_FONT_MAX_PX: f32 = 512.0;

/// Returns the largest font size that egui can draw on this screen.
pub fn egui_font_max(ui: &Ui) -> f32 {
    EGUI_FONT_MAX_PX / ui.pixels_per_point()
}

pub struct ShapedField {
    font: Font,
    /// On screen, like all lengths here.
    font_px: f32,
    /// The width of the lines inside a shape.
    width: Option<f32>,
    align: Option<Align>,
    color: Color32,
}

impl ShapedField {
    pub fn new(draft: &Draft, font_px: f32, color: Color32) -> Self {
        // Other people can set the font size to zero, and make a shape narrower than its padding.
        let font_size = draft.font_size.max(STEPS_PER_PX.recip());
        let Field { width, align, .. } = draft.field();
        let width = width.map(|width| width.max(0.0) / font_size * font_px);
        Self { font: Font::of(&draft.look), font_px, width, align, color }
    }

    /// Shows the field that `build` returns.
    pub fn show(&self, ui: &mut Ui, text: &mut String, build: impl FnOnce(&mut String) -> TextEdit) -> Response {
        if is_right_to_left(text) {
            ui.input_mut(|input| input.events.iter_mut().for_each(swap_arrow_keys));
        }
        let mut stand_in = |ui: &Ui, text: &dyn TextBuffer, width: f32| {
            let letters = text.as_str().chars().map(|letter| if letter.is_ascii() { letter } else { 'x' });
            let font_px = self.font_px.min(egui_font_max(ui));
            let width = self.width.map_or(f32::INFINITY, |_| width * (font_px / self.font_px));
            ui.painter().layout(letters.collect(), FontId::proportional(font_px), self.color, width)
        };
        let (painter, size) = (ui.painter().clone(), self.size(text));
        ui.set_opacity(0.0);
        let mut output = build(text).layouter(&mut stand_in).min_size(size.to_array().into()).show(ui);
        let response = output.response.response;
        let layout = self.layout(text, Vec2::new(response.rect.left(), response.rect.top()));
        let offsets: Vec<_> = text.char_indices().map(|(at, _)| at).chain([text.len()]).collect();
        let to = response.interact_pointer_pos();
        // A quick click is over within a frame, and leaves no origin.
        let from = ui.input(|input| input.pointer.press_origin().or(to.filter(|_| input.pointer.any_pressed())));
        if let Some((from, to)) = from.zip(to) {
            let [from, to] = [from, to].map(|at| self.nearest(&layout, &offsets, at));
            output.state.cursor.set_char_range(Some(CCursorRange::two(from, to)));
            output.state.clone().store(ui.ctx(), response.id);
        }
        let cursors = output.state.cursor.char_range().unwrap_or_default();
        let [caret, anchor] = [cursors.primary, cursors.secondary].map(|at| offsets[at.index.0.min(offsets.len() - 1)]);
        for area in layout.selection(&(caret.min(anchor)..caret.max(anchor))) {
            let area = egui::Rect::from_min_max(area.min.to_array().into(), area.max.to_array().into());
            painter.rect_filled(area, 0.0, ui.visuals().selection.bg_fill);
        }
        painter.add(self.mesh(&layout));
        let top = layout.caret(caret);
        painter.vline(top.x, top.y..=top.y + self.font.line_height() * self.font_px, Stroke::new(1.5, self.color));
        response
    }

    fn size(&self, text: &str) -> Vec2 {
        let Some(width) = self.width else { return self.font.measure(text) * self.font_px };
        Vec2::new(
            width,
            self.font.wrapped(text, width / self.font_px).len() as f32 * self.font.line_height() * self.font_px,
        )
    }

    fn layout<'a>(&self, text: &'a str, corner: Vec2) -> Layout<'a> {
        let area = Rect::from_corners(corner, corner + self.size(text));
        let lines = match self.width {
            Some(width) => self.font.centered(text, self.font_px, area.center(), width),
            None => self.font.inside(text, area),
        };
        lines.aligned(self.align, area.min.x, area.max.x)
    }

    /// Returns the place in the text that the pointer is on.
    fn nearest(&self, layout: &Layout, offsets: &[usize], pointer: Pos2) -> CCursor {
        let top = Vec2::new(pointer.x, pointer.y - self.font.line_height() * self.font_px / 2.0);
        let distance = |index: &usize| {
            let distance = (layout.caret(offsets[*index]) - top).abs();
            (FloatOrd(distance.y), FloatOrd(distance.x))
        };
        // Backwards, so that the caret lands after a letter's marks.
        CCursor::new((0..offsets.len()).rev().min_by_key(distance).unwrap_or(0))
    }

    fn mesh(&self, layout: &Layout) -> Mesh {
        let triangles = layout.letters(TOLERANCE_PX);
        let mut mesh = Mesh { indices: triangles.indices, ..Mesh::default() };
        triangles.vertices.iter().for_each(|at| mesh.colored_vertex(at.into(), self.color));
        mesh
    }
}

fn swap_arrow_keys(event: &mut Event) {
    match event {
        Event::Key { key: key @ Key::ArrowLeft, .. } => *key = Key::ArrowRight,
        Event::Key { key: key @ Key::ArrowRight, .. } => *key = Key::ArrowLeft,
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use bevy_egui::egui::{Context, Modifiers, PointerButton, RawInput, pos2};

    #[test]
    fn clicks_and_arrow_keys_follow_a_text_from_right_to_left() {
        let field = ShapedField { font: Font::Plain, font_px: 20.0, width: None, align: None, color: Color32::BLACK };
        let (context, mut text, modifiers) = (Context::default(), "אבג דה".to_owned(), Modifiers::NONE);
        context.set_fonts(crate::panels::fonts::fonts());
        let pos = pos2(field.size(&text).x - 1.0, 10.0);
        let button = |pressed| Event::PointerButton { pos, button: PointerButton::Primary, pressed, modifiers };
        let key = |key| Event::Key { key, physical_key: None, pressed: true, repeat: false, modifiers };
        let click = [Event::PointerMoved(pos), Event::PointerMoved(pos), button(true), button(false)];
        let keys = [key(Key::ArrowLeft), Event::Text("ש".into()), key(Key::End), key(Key::Backspace)];
        for event in click.into_iter().chain(keys) {
            let mut output = context.run_ui(RawInput { events: vec![event], ..RawInput::default() }, |ui| {
                field.show(ui, &mut text, |text| TextEdit::multiline(text));
            });
            output.textures_delta.clear();
        }
        assert_eq!(text, "אשבג ד");
    }
}
