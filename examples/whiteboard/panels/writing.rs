//! The field in which this person writes a text, exactly where the text will be on the board.

use super::shaped_field::{ShapedField, egui_font_max};
use crate::{
    board::TEXT_BYTES_MAX,
    drawing::{
        fonts::HANDWRITING,
        letters::{Font, needs_shaping},
        theme::Theme,
    },
    editor::{Notice, View, Writer},
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{Align, Area, EventFilter, FontFamily, FontId, Frame, Id, Key, Modifiers, Order, TextEdit, pos2},
};

/// The smallest font on the screen, so that people can see what they write when the board is far away.
const FONT_MIN_PX: f32 = 9.0;

pub fn show(
    mut contexts: EguiContexts,
    (theme, view): (Res<Theme>, Res<View>),
    mut writer: Writer,
    mut notice: ResMut<Notice>,
) -> Result {
    let Some(draft) = writer.draft() else { return Ok(()) };
    let context = contexts.ctx_mut()?;
    let (corner, width) = draft.field();
    let corner = view.to_screen(corner);
    let family = match Font::of(&draft.look) {
        Font::Plain => FontFamily::Proportional,
        Font::Handwriting => FontFamily::Name(HANDWRITING.into()),
    };
    let font = FontId::new((draft.font_size * view.zoom).max(FONT_MIN_PX), family);
    let id = Id::new(("writing", draft.id.0));
    let mut typed = draft.typed.clone();
    let area = Area::new(id).order(Order::Middle).fixed_pos(pos2(corner.x, corner.y)).constrain(false);
    let (color, width) = (theme.swatch(draft.look.color), width.map(|width| width * view.zoom));
    let field = area.show(context, |ui| {
        if needs_shaping(&typed) || font.size > egui_font_max(ui) {
            ShapedField::new(draft, font.size, color).show(ui, &mut typed, |typed| text_edit(typed, id, width))
        } else {
            ui.add(text_edit(&mut typed, id, width).font(font).text_color(color))
        }
    });
    draft.set_typed(typed, &mut notice);
    field.inner.request_focus();
    // Otherwise, these keys would take the focus away.
    let keys = EventFilter { escape: true, horizontal_arrows: true, vertical_arrows: true, tab: false };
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

fn text_edit(typed: &mut String, id: Id, width: Option<f32>) -> TextEdit<'_> {
    TextEdit::multiline(typed)
        .id(id.with("field"))
        .desired_width(width.unwrap_or(f32::INFINITY))
        .horizontal_align(if width.is_some() { Align::Center } else { Align::Min })
        .desired_rows(1)
        // One more than fits, so that the draft notices and says so.
        .char_limit(TEXT_BYTES_MAX + 1)
        .frame(Frame::NONE)
}
