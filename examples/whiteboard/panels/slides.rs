//! The list of pages and slides, under the names of their documents. People jump to them here, and rearrange them.

use super::{
    controls,
    icons::{self, Icon},
    search::beside,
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
    transfer::document_files::SourcePage,
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{FontId, Response, Sense, StrokeKind, Ui, text::LayoutJob, vec2},
};
use std::collections::BTreeSet;

/// The list takes this share of the window's height.
const HEIGHT_SHARE: f32 = 0.55;
const PHONE_HEIGHT_SHARE: f32 = 0.25;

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
}

pub fn show(
    mut contexts: EguiContexts,
    (theme, toolbox, sheets): (Res<Theme>, Res<Toolbox>, Res<Sheets>),
    (board, shown): (SeenBoard, Res<Shown>),
    (mut open, mut view, mut selection): (ResMut<Open>, ResMut<View>, ResMut<Selection>),
    mut edits: MessageWriter<SlideEdit>,
    mut followed: Local<Option<ElementId>>,
) -> Result {
    if *open != Open::Slides {
        *followed = None;
        return Ok(());
    }
    let context = contexts.ctx_mut()?;
    let tokens = theme.tokens();
    let window = Vec2::new(context.content_rect().width(), context.content_rect().height());
    let slides = slides(&board, &shown);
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
        let row_px = widgets::button_px(ui.ctx());
        let height = window.y * if widgets::is_phone(ui.ctx()) { PHONE_HEIGHT_SHARE } else { HEIGHT_SHARE };
        let mut list = widgets::scroll_area(height);
        let first = chosen.first().map(|slide| slide.frame);
        if ui.is_enabled() && std::mem::replace(&mut *followed, first) != first {
            let index = rows.iter().position(|row| Some(row.slides[0].frame) == first).unwrap_or(0);
            list = list.vertical_scroll_offset((index as f32 * row_px - height / 2.0).max(0.0));
        }
        let mut clicked = None;
        list.show_rows(ui, row_px, rows.len(), |ui, range| {
            for row in &rows[range] {
                let response = show_row(ui, tokens, row, row.ids().is_subset(&chosen_ids));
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
    let delete = (!chosen.is_empty()).then(|| SlideEdit::Delete(chosen.iter().map(|slide| slide.frame).collect()));
    let buttons = [
        (Icon::Up, "Move earlier", step(-1)),
        (Icon::Down, "Move later", step(1)),
        (Icon::Redo, "Turn the page", only.map(|slide| SlideEdit::Turn(slide.frame))),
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

fn show_row(ui: &mut Ui, tokens: &Tokens, row: &Row, is_chosen: bool) -> Response {
    // A finger scrolls the list instead of dragging a row.
    let sense = if ui.input(|input| input.has_touch_screen()) { Sense::click() } else { Sense::click_and_drag() };
    let (_, rect) = ui.allocate_space(vec2(ui.available_width(), widgets::button_px(ui.ctx())));
    let response = ui.interact(rect, ui.id().with((row.slides[0].frame, row.is_heading)), sense);
    if is_chosen || response.hovered() {
        ui.painter().rect_filled(rect, 7.0, if is_chosen { tokens.selected } else { tokens.hover });
    }
    let indent = if row.is_heading { 10.0 } else { 26.0 };
    let color = if row.is_heading { tokens.accent } else { tokens.text };
    let text = LayoutJob::simple_singleline(row.text.to_owned(), FontId::proportional(widgets::TEXT_PX), color);
    let text = widgets::shortened(ui, text, rect.width() - indent - rect.height());
    ui.painter().galley(rect.left_center() + vec2(indent, -text.size().y / 2.0), text, color);
    controls::name(&response, row.name);
    let Some(warning) = row.warning else { return response };
    icons::paint(ui.painter(), rect.right_center() - vec2(rect.height() / 2.0, 0.0), Icon::Alert, tokens.warning);
    response.on_hover_text(warning)
}

fn drag_and_drop(ui: &Ui, tokens: &Tokens, row: &Response, slide: ElementId) -> Option<SlideEdit> {
    row.dnd_set_drag_payload(slide);
    row.dnd_hover_payload::<ElementId>().filter(|dragged| **dragged != slide)?;
    ui.painter().rect_stroke(row.rect, 7.0, (2.0, tokens.accent), StrokeKind::Inside);
    Some(SlideEdit::Move { slide: *row.dnd_release_payload::<ElementId>()?, to: slide })
}
