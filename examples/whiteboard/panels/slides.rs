//! The list of pages and slides, under the names of their documents. People jump to them here, and rearrange them.

use super::{
    controls,
    icons::{self, Icon},
    search::beside,
    slide_thumbnails::SlideThumbnails,
    widgets::{self, ButtonState, Face},
};
use crate::{
    board::{ElementId, sheets::Sheet},
    canvas::Sheets,
    drawing::theme::{Theme, Tokens},
    editor::{
        Command, Open, SeenBoard, Selection, Shown, Toolbox, View,
        slides::{Slide, in_sight, slides},
    },
    tools::{SlideEdit, fit_page},
    transfer::document_files::{DocumentFiles, SourcePage},
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{self, FontId, Response, Sense, StrokeKind, Ui, text::LayoutJob, vec2},
};
use bevy_quorum::prelude::{AppWaker, Room};
use std::collections::BTreeSet;

/// The list takes this share of the window's height.
const HEIGHT_SHARE: f32 = 0.55;
const PHONE_HEIGHT_SHARE: f32 = 0.25;
/// The space for a thumbnail, and its distance from the edges of its row.
const THUMBNAIL_PX: egui::Vec2 = vec2(64.0, 56.0);
const PADDING_PX: f32 = 4.0;
const INDENT_PX: f32 = 10.0;

/// A slide, or the heading of a document's pages.
struct Row<'a> {
    slides: &'a [Slide],
    /// What the row says, and the whole name of its slide.
    text: &'a str,
    name: &'a str,
    is_heading: bool,
    warning: Option<&'a str>,
}

impl Row<'_> {
    fn ids(&self) -> BTreeSet<ElementId> {
        self.slides.iter().map(|slide| slide.frame).collect()
    }

    fn height(&self, ui: &Ui) -> f32 {
        if self.is_heading { widgets::button_px(ui.ctx()) } else { THUMBNAIL_PX.y + 2.0 * PADDING_PX }
    }
}

pub fn show(
    mut contexts: EguiContexts,
    (theme, toolbox, sheets): (Res<Theme>, Res<Toolbox>, Res<Sheets>),
    (board, shown): (SeenBoard, Res<Shown>),
    (mut open, mut view, mut selection): (ResMut<Open>, ResMut<View>, ResMut<Selection>),
    mut edits: MessageWriter<SlideEdit>,
    mut followed: Local<Option<ElementId>>,
    mut thumbnails: Local<Option<SlideThumbnails>>,
    (mut files, rooms, waker): (ResMut<DocumentFiles>, Query<&Room>, Option<Res<AppWaker>>),
) -> Result {
    if *open != Open::Slides {
        *followed = None;
        *thumbnails = None;
        return Ok(());
    }
    let context = contexts.ctx_mut()?;
    let tokens = theme.tokens();
    let window = Vec2::new(context.content_rect().width(), context.content_rect().height());
    let slides = slides(&board, &shown);
    let thumbnails = thumbnails.get_or_insert_default();
    let elements: Vec<_> = shown.unsorted(&board).map(|(_, record)| record).collect();
    let rows = rows(&slides, &board, &shown, &sheets);
    // The buttons apply to the selected slides, or else to the one in sight.
    let mut chosen: Vec<_> = slides.iter().filter(|slide| selection.ids().contains(&slide.frame)).collect();
    if chosen.is_empty() {
        chosen.extend(in_sight(&slides, view.sight(window)));
    }
    let chosen_ids: BTreeSet<_> = chosen.iter().map(|slide| slide.frame).collect();

    let stays = widgets::side_panel(context, tokens, Command::Toggle(Open::Slides).label(), |ui| {
        if !toolbox.only_watches
            && let Some(edit) = ui.horizontal(|ui| buttons(ui, tokens, &slides, &chosen)).inner
        {
            // The next click applies to the same slide, wherever that has gone.
            selection.replace(chosen_ids.iter().copied().filter(|_| !matches!(edit, SlideEdit::InsertAfter(_))));
            edits.write(edit);
        }
        if rows.is_empty() {
            ui.small("Add a PDF document, or draw a frame (F).");
        }
        ui.spacing_mut().item_spacing.y = 0.0;
        let height = window.y * if widgets::is_phone(ui.ctx()) { PHONE_HEIGHT_SHARE } else { HEIGHT_SHARE };
        let mut list = widgets::scroll_area(height);
        let first = chosen.first().map(|slide| slide.frame);
        if ui.is_enabled() && std::mem::replace(&mut *followed, first) != first {
            let index = rows.iter().position(|row| Some(row.slides[0].frame) == first).unwrap_or(0);
            let top: f32 = rows[..index].iter().map(|row| row.height(ui)).sum();
            list = list.vertical_scroll_offset((top + THUMBNAIL_PX.y - height / 2.0).max(0.0));
        }
        let mut clicked = None;
        list.show(ui, |ui| {
            for row in &rows {
                let (_, rect) = ui.allocate_space(vec2(ui.available_width(), row.height(ui)));
                if !ui.is_rect_visible(rect) {
                    continue;
                }
                let response = show_row(ui, tokens, row, rect, row.ids().is_subset(&chosen_ids));
                if let Some(slide) = shown.get(&board, row.slides[0].frame).filter(|_| !row.is_heading) {
                    let space = egui::Rect::from_min_size(rect.min + vec2(INDENT_PX, PADDING_PX), THUMBNAIL_PX);
                    thumbnails.paint(ui, *theme, space, slide, &elements);
                }
                clicked = clicked.or(response.clicked().then_some(row));
                if !row.is_heading && !toolbox.only_watches {
                    edits.write_batch(drag_and_drop(ui, tokens, &response, row.slides[0].frame));
                }
            }
        });
        if let Some(row) = clicked {
            *view = fit_page(row.slides[0].area, beside(ui));
            *followed = Some(row.slides[0].frame);
            selection.replace(row.ids());
        }
    });
    rooms.iter().take(1).for_each(|room| thumbnails.update(context, &mut files, room, waker.as_deref()));
    if !stays {
        *open = Open::Nothing;
    }
    Ok(())
}

fn rows<'a>(slides: &'a [Slide], board: &'a SeenBoard, shown: &'a Shown, sheets: &'a Sheets) -> Vec<Row<'a>> {
    let name = |slide: &Slide| shown.get(board, slide.frame).map_or("", |record| record.drawn.name());
    let document = |slide: &Slide| Sheet::split_name(name(slide)).1;
    let mut rows = Vec::new();
    for run in slides.chunk_by(|one, next| document(one) == document(next)) {
        let heading = Some(document(&run[0])).filter(|name| !name.is_empty()).unwrap_or("Slides");
        rows.push(Row { slides: run, text: heading, name: heading, is_heading: true, warning: None });
        rows.extend(run.iter().map(|slide| Row {
            slides: std::slice::from_ref(slide),
            text: Sheet::split_name(name(slide)).0,
            name: name(slide),
            is_heading: false,
            warning: shown.get(board, slide.frame).and_then(SourcePage::of).and_then(|page| sheets.warning(page)),
        }));
    }
    rows
}

fn buttons(ui: &mut Ui, tokens: &Tokens, slides: &[Slide], chosen: &[&Slide]) -> Option<SlideEdit> {
    let only = chosen.first().filter(|_| chosen.len() == 1);
    let step =
        |by| Some(SlideEdit::Move { slide: only?.frame, to: slides.get(only?.index.checked_add_signed(by)?)?.frame });
    let turn = (!chosen.is_empty()).then(|| SlideEdit::Turn(chosen.iter().map(|slide| slide.frame).collect()));
    let delete = (!chosen.is_empty()).then(|| SlideEdit::Delete(chosen.iter().map(|slide| slide.frame).collect()));
    let buttons = [
        (Icon::Up, "Move earlier", step(-1)),
        (Icon::Down, "Move later", step(1)),
        (Icon::Redo, if chosen.len() > 1 { "Turn the pages" } else { "Turn the page" }, turn),
        (Icon::Plus, "Insert an empty page", Some(SlideEdit::InsertAfter(chosen.last().map(|slide| slide.frame)))),
        (Icon::Bin, "Delete with the writing", delete),
    ];
    let mut clicked = None;
    for (icon, label, edit) in buttons {
        if widgets::icon_button(ui, tokens, Face { icon, label, keys: "" }, ButtonState::enabled_if(edit.is_some())) {
            clicked = edit;
        }
    }
    clicked
}

fn show_row(ui: &mut Ui, tokens: &Tokens, row: &Row, rect: egui::Rect, is_chosen: bool) -> Response {
    // A finger scrolls the list instead of dragging a row.
    let sense = if ui.input(|input| input.has_touch_screen()) { Sense::click() } else { Sense::click_and_drag() };
    let response = ui.interact(rect, ui.id().with((row.slides[0].frame, row.is_heading)), sense);
    if is_chosen || response.hovered() {
        ui.painter().rect_filled(rect, 7.0, if is_chosen { tokens.selected } else { tokens.hover });
    }
    let indent = if row.is_heading { INDENT_PX } else { 2.0 * INDENT_PX + THUMBNAIL_PX.x };
    let color = if row.is_heading { tokens.accent } else { tokens.text };
    let text = LayoutJob::simple_singleline(row.text.to_owned(), FontId::proportional(widgets::TEXT_PX), color);
    let text = widgets::shortened(ui, text, rect.width() - indent - widgets::BUTTON_PX);
    ui.painter().galley(rect.left_center() + vec2(indent, -text.size().y / 2.0), text, color);
    controls::name(&response, row.name);
    let Some(warning) = row.warning else { return response };
    icons::paint(ui.painter(), rect.right_center() - vec2(widgets::BUTTON_PX / 2.0, 0.0), Icon::Alert, tokens.warning);
    response.on_hover_text(warning)
}

fn drag_and_drop(ui: &Ui, tokens: &Tokens, row: &Response, slide: ElementId) -> Option<SlideEdit> {
    row.dnd_set_drag_payload(slide);
    row.dnd_hover_payload::<ElementId>().filter(|dragged| **dragged != slide)?;
    ui.painter().rect_stroke(row.rect, 7.0, (2.0, tokens.accent), StrokeKind::Inside);
    Some(SlideEdit::Move { slide: *row.dnd_release_payload::<ElementId>()?, to: slide })
}
