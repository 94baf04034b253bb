//! The browser's text field, in which this person writes exactly where the text will be on the board.

use super::{
    screen_keyboard::visible_rows,
    text_field::{self, Lines},
};
use crate::{
    board::{ElementId, TEXT_BYTES_MAX},
    drawing::{letters::Font, paper::Paper, theme::to_egui},
    editor::{Field, Notice, View, Writer, Writing},
    panels::{free_bottom, properties_area},
};
use bevy::{prelude::*, window::PrimaryWindow};
use bevy_egui::EguiContexts;
use bevy_quorum::prelude::*;

/// The space that remains above and below a text while a keyboard is on the screen.
const MARGIN_PX: f32 = 16.0;
const LABEL: &str = "Text";

/// The element whose text is in the field.
#[derive(Resource, Default)]
pub struct OpenField(Option<ElementId>);

/// Takes what was typed. This runs before the tools, because a click in the same frame ends the text.
pub fn read(open: Res<OpenField>, mut writing: ResMut<Writing>, mut notice: ResMut<Notice>) {
    if let Some(draft) = writing.bypass_change_detection().0.as_mut().filter(|draft| open.0 == Some(draft.id))
        && text_field::is_open(LABEL)
        && let Some(typed) = text_field::text()
        && !draft.set_typed(typed, &mut notice)
    {
        text_field::set_text(&draft.typed);
    }
}

/// Moves the board up while a keyboard on the screen would cover the text. Most browsers lay the keyboard over the page.
/// Others shrink the page, and then the panels move up, too.
pub fn keep_in_sight(
    (writing, window): (Res<Writing>, Single<&Window, With<PrimaryWindow>>),
    mut view: ResMut<View>,
    mut contexts: EguiContexts,
    mut full_height: Local<f32>,
) {
    *full_height = if writing.0.is_some() { full_height.max(window.height()) } else { window.height() };
    let (Some(draft), Ok(context)) = (&writing.0, contexts.ctx_mut()) else { return };
    let Some(rows) = visible_rows().filter(|rows| rows.end - rows.start < *full_height - MARGIN_PX) else { return };
    let (top, limit) = (view.to_screen(draft.field().corner).y, free_bottom(context).min(rows.end - MARGIN_PX));
    // A text that is too tall scrolls in its field.
    let distance = (top + text_field::text_height() - limit).min(top - rows.start - MARGIN_PX);
    if distance >= 1.0 {
        view.pan(Vec2::new(0.0, -distance));
    }
}

pub fn show(
    (paper, view): (Res<Paper>, Res<View>),
    mut writer: Writer,
    mut contexts: EguiContexts,
    waker: Option<Res<AppWaker>>,
    mut open: ResMut<OpenField>,
) {
    let open = &mut open.0;
    // A panel may have replaced the field with its own.
    if open.take_if(|_| !text_field::is_open(LABEL)).is_some() {
        writer.finish();
    }
    let id = writer.draft().map(|draft| draft.id);
    if *open != id && open.take().is_some() {
        text_field::close();
    }
    let corner = writer.draft().map(|draft| draft.field().corner);
    let paper = corner.map_or(*paper, |corner| writer.shown.paper_at(&writer.board, corner, *paper));
    let Some(draft) = writer.draft() else { return };
    // One more letter than fits, so that the draft notices and says so.
    if open.is_none() && !text_field::open(Lines::Many, LABEL, &draft.typed, TEXT_BYTES_MAX + 1, waker.as_deref()) {
        return;
    }
    text_field::keep_focus_over(contexts.ctx_mut().ok().and_then(|context| properties_area(context)));
    let field = draft.field();
    let field = Field { corner: view.to_screen(field.corner), width: field.width.map(|it| it * view.zoom), ..field };
    let (font_px, color) = (draft.font_size * view.zoom, to_egui(paper.color_of(draft.layer())));
    let font = Font::of(&draft.look);
    font.request(&draft.typed);
    let families: String = font.faces().iter().map(|face| format!("'{}', ", face.name())).collect();
    let style = format!("{font_px}px/{} {families}sans-serif", font.line_height());
    let height_max = visible_rows().map_or(f32::MAX, |rows| (rows.end - field.corner.y).max(font_px));
    text_field::place_on_board(
        field,
        height_max,
        (&style, matches!(font, Font::Excalidraw(_))),
        [color, to_egui(paper.color())],
    );
    // Phones scroll to a field when it gets the focus, so it has to be in its place.
    if open.replace(draft.id).is_none() {
        text_field::focus();
    }
    if std::mem::take(&mut draft.selects_all) {
        text_field::select_all();
    }
    if !text_field::has_focus() {
        writer.finish();
    }
}
