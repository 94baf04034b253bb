//! The field in which this person writes a text, exactly where the text will be on the board.

use super::{
    fonts::family,
    shaped_field::{ShapedField, egui_font_max},
};
use crate::{
    board::{self, TEXT_BYTES_MAX},
    drawing::{
        letters::{Font, needs_shaping},
        paper::Paper,
        theme::to_egui,
    },
    editor::{Field, View, Writer},
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{
        Align, Area, EventFilter, FontId, Frame, Id, Key, Modifiers, Order, TextEdit, Ui, pos2,
        text::{CCursor, CCursorRange},
    },
};

/// The smallest font on the screen, so that people can see what they write when the board is far away.
const FONT_MIN_PX: f32 = 9.0;

pub fn show(mut contexts: EguiContexts, (paper, view): (Res<Paper>, Res<View>), mut writer: Writer) -> Result {
    let Some(draft) = writer.writing.bypass_change_detection().0.as_mut() else { return Ok(()) };
    let context = contexts.ctx_mut()?;
    let Field { corner, width, align, is_opaque } = draft.field();
    let paper = writer.shown.paper_at(&writer.board, corner, *paper);
    let corner = view.to_screen(corner);
    let font = FontId::new((draft.font_size * view.zoom).max(FONT_MIN_PX), family(Font::of(&draft.look)));
    let id = Id::new(("writing", draft.id.0));
    let mut typed = draft.typed.clone();
    let area = Area::new(id).order(Order::Middle).fixed_pos(pos2(corner.x, corner.y)).constrain(false);
    let (color, width) = (to_egui(paper.color_of(draft.layer())), width.map(|width| width * view.zoom));
    let sheet = if is_opaque { Frame::NONE.fill(to_egui(paper.color())) } else { Frame::NONE };
    let show_field = |ui: &mut Ui| {
        if needs_shaping(&typed) || font.size > egui_font_max(ui) {
            ShapedField::new(draft, font.size, color).show(ui, &mut typed, |typed| text_edit(typed, id, width, align))
        } else {
            ui.add(text_edit(&mut typed, id, width, align).font(font).text_color(color))
        }
    };
    let field = area.show(context, |ui| sheet.show(ui, show_field).inner);
    draft.set_typed(typed, &mut writer.notice);
    field.inner.request_focus();
    if std::mem::take(&mut draft.selects_all) {
        let mut state = TextEdit::load_state(context, field.inner.id).unwrap_or_default();
        state
            .cursor
            .set_char_range(Some(CCursorRange::two(CCursor::new(0), CCursor::new(draft.typed.chars().count()))));
        state.store(context, field.inner.id);
    }
    // Otherwise, these keys would take the focus away.
    let keys = EventFilter { escape: true, horizontal_arrows: true, vertical_arrows: true, tab: true };
    context.memory_mut(|memory| memory.set_focus_lock_filter(field.inner.id, keys));
    let is_done =
        context.input_mut(|input| input.key_pressed(Key::Escape) || input.consume_key(Modifiers::COMMAND, Key::Enter));
    if is_done {
        // The next frame may already bring a shortcut.
        field.inner.surrender_focus();
        writer.finish();
    }
    Ok(())
}

fn text_edit(typed: &mut String, id: Id, width: Option<f32>, align: Option<board::Align>) -> TextEdit<'_> {
    let align = match align {
        None | Some(board::Align::Start) => Align::Min,
        Some(board::Align::Middle) => Align::Center,
        Some(board::Align::End) => Align::Max,
    };
    TextEdit::multiline(typed)
        .id(id.with("field"))
        .desired_width(width.unwrap_or(f32::INFINITY))
        .horizontal_align(align)
        .desired_rows(1)
        .lock_focus(true)
        // One more than fits, so that the draft notices and says so.
        .char_limit(TEXT_BYTES_MAX + 1)
        .frame(Frame::NONE)
}
