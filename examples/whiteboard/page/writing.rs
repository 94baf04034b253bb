//! The browser's text field, in which this person writes exactly where the text will be on the board.

use super::text_field::{self, Lines};
use crate::{
    board::{Drafts, ElementId, TEXT_BYTES_MAX},
    canvas::{View, letters::Font},
    panels::Notice,
    theme::Theme,
    tools::{Tool, Toolbox, Writing, finish_writing},
};
use bevy::prelude::*;
use bevy_egui::egui::pos2;
use bevy_quorum::prelude::*;

/// The element whose text is in the field.
#[derive(Resource, Default)]
pub struct OpenField(Option<ElementId>);

/// Takes what was typed. This runs before the tools, because a click in the same frame ends the text.
pub fn read(open: Res<OpenField>, mut writing: ResMut<Writing>, mut notice: ResMut<Notice>) {
    if let Some(draft) = writing.bypass_change_detection().0.as_mut().filter(|draft| open.0 == Some(draft.id))
        && let Some(typed) = text_field::text()
        && !draft.set_typed(typed, &mut notice)
    {
        text_field::set_text(&draft.typed);
    }
}

pub fn show(
    (theme, view): (Res<Theme>, Res<View>),
    (mut writing, mut drafts, mut toolbox): (ResMut<Writing>, ResMut<Drafts>, ResMut<Toolbox>),
    rooms: Query<&Room>,
    waker: Option<Res<AppWaker>>,
    mut open: ResMut<OpenField>,
) {
    let open = &mut open.0;
    let id = writing.0.as_ref().map(|draft| draft.id);
    if *open != id && open.take().is_some() {
        text_field::close();
    }
    let Some(draft) = &mut writing.bypass_change_detection().0 else { return };
    if open.is_none() {
        // One more letter than fits, so that the draft notices and says so.
        if !text_field::open(Lines::Many, "Text", &draft.typed, TEXT_BYTES_MAX + 1, waker.as_deref()) {
            return;
        }
        *open = id;
        text_field::focus();
    }
    let (corner, width) = draft.field();
    let (corner, width) = (view.to_screen(corner), width.map(|width| width * view.zoom));
    let (font_px, color) = (draft.font_size * view.zoom, theme.swatch(draft.look.color));
    let font = Font::of(&draft.look);
    font.request(&draft.typed);
    let families: String = font.faces().iter().map(|face| format!("'{}', ", face.name())).collect();
    let font = format!("{font_px}px/1.25 {families}sans-serif");
    text_field::place_on_board(pos2(corner.x, corner.y), width, &font, color);
    if !text_field::has_focus() {
        finish_writing(&mut writing, &mut drafts, &rooms);
        toolbox.tool = Tool::Select;
    }
}
