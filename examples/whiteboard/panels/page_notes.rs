//! The comments and links on the pages of documents. They have badges, so that the pen can still write anywhere.

use super::{
    badges::{self, BADGE_PX, Badges},
    controls,
    icons::Icon,
    widgets,
};
use crate::{
    board::{Board, ElementId, Record},
    canvas::Sheets,
    editor::{Notice, Shown, Tool, Toolbox, View},
    formats::Link,
    platform::pdf_worker::messages::NoteKind,
    transfer::document_files::SourcePage,
};
use bevy::{ecs::system::SystemParam, prelude::*};
use bevy_egui::egui::{self, Area, Id, Order, vec2};

/// A page that is narrower on the screen has no badges.
const PAGE_WIDTH_MIN_PX: f32 = 8.0 * BADGE_PX;
const COMMENT_WIDTH_PX: f32 = 280.0;

#[derive(SystemParam)]
pub struct PageNotes<'w, 's> {
    sheets: Res<'w, Sheets>,
    toolbox: Res<'w, Toolbox>,
    /// The sheet and the number of the comment whose badge was clicked last.
    opened: Local<'s, Option<(ElementId, usize)>>,
}

impl PageNotes<'_, '_> {
    /// Returns the page that a clicked link leads to, in board pixels.
    pub fn show(
        &mut self,
        badges: &mut Badges,
        view: View,
        board: &Board,
        shown: &Shown,
        notice: &mut Notice,
    ) -> Option<Rect> {
        let context = badges.context;
        let pointer = context.pointer_latest_pos().filter(|at| badges.sight.contains(*at));
        let is_on_board = !context.is_pointer_over_egui();
        let has_clicked_board = is_on_board && context.input(|input| input.pointer.primary_clicked());
        self.opened.take_if(|_| has_clicked_board);
        let mut destination = None;
        for (id, sheet) in shown.sheets(board) {
            let Some(source) = SourcePage::of(sheet) else { continue };
            let is_large = sheet.drawn.area.px().width() * view.zoom >= PAGE_WIDTH_MIN_PX;
            for (number, note) in self.sheets.notes(source).iter().enumerate().filter(|_| is_large) {
                let [left, top, right, bottom] = note.area;
                let Some(area) = sheet.drawn.area.part(Rect::new(left, top, right, bottom)) else { continue };
                let area = view.area_on_screen(area.bounds());
                let place =
                    egui::Rect::from_min_size(area.right_top() - vec2(0.0, BADGE_PX / 2.0), vec2(BADGE_PX, BADGE_PX));
                let is_pointed_at = is_on_board && pointer.is_some_and(|at| area.contains(at));
                let is_near = pointer.is_some_and(|at| area.union(place).contains(at));
                let (icon, label) = match note.kind {
                    _ if !badges.sight.intersects(area) => continue,
                    // A table of contents would be covered with badges.
                    NoteKind::Page(_) if !is_near => continue,
                    NoteKind::Page(_) => (Icon::Next, "Go to the page"),
                    NoteKind::Address(_) => (Icon::Link, "Open the link"),
                    NoteKind::Comment(_) => (Icon::Note, "Read the comment"),
                };
                let Some(badge) = badges.show(place, icon, label) else { continue };
                let only_points = matches!(self.toolbox.active(), Tool::Hand | Tool::Select);
                let is_clicked = badge.clicked() || (only_points && is_pointed_at && has_clicked_board);
                match &note.kind {
                    NoteKind::Comment(text) => {
                        if is_clicked {
                            *self.opened = Some((id, number)).filter(|clicked| *self.opened != Some(*clicked));
                        }
                        let is_hovered =
                            badge.hovered() || (is_pointed_at && !context.input(|input| input.pointer.any_down()));
                        if is_hovered || *self.opened == Some((id, number)) {
                            show_comment(badges, Id::new((id, number)), area, text);
                        }
                    }
                    NoteKind::Address(address) => {
                        badge.on_hover_text(address);
                        if is_clicked {
                            badges::open(&Link { address: address.clone(), is_embedded: false }, notice);
                        }
                    }
                    NoteKind::Page(page) if is_clicked => {
                        destination = nearest_copy(SourcePage { page: *page, ..source }, sheet, board, shown);
                        if destination.is_none() {
                            notice.show("The page that this link leads to has been deleted");
                        }
                    }
                    NoteKind::Page(_) => {}
                }
            }
        }
        destination
    }
}

fn show_comment(badges: &Badges, id: Id, area: egui::Rect, text: &str) {
    controls::text(badges.context, text);
    let below = area.left_bottom() + vec2(0.0, BADGE_PX / 2.0);
    Area::new(id).order(Order::Tooltip).fixed_pos(below).interactable(false).fade_in(false).show(
        badges.context,
        |ui| {
            widgets::frame(badges.tokens).inner_margin(10).show(ui, |ui| {
                ui.set_max_width(COMMENT_WIDTH_PX);
                ui.label(text);
            });
        },
    );
}

/// Returns the area of the sheet that shows a page. People may have duplicated it.
fn nearest_copy(page: SourcePage, from: &Record, board: &Board, shown: &Shown) -> Option<Rect> {
    let copies = shown.sheets(board).filter(|(_, sheet)| SourcePage::of(sheet) == Some(page));
    let distance = |area: &Rect| area.center().distance(from.drawn.area.px().center());
    copies.map(|(_, sheet)| sheet.drawn.area.bounds()).min_by(|one, other| distance(one).total_cmp(&distance(other)))
}
