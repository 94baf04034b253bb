//! Searches the board's texts, marks the matches, and moves the view from one to the next.

use super::{
    line_field::{LineField, Purpose},
    results, widgets,
};
use crate::{
    board::{Drafts, ElementId, Version},
    drawing::theme::{Theme, Tokens},
    editor::{
        Open, Screen, SeenBoard, Shown, View, free_area,
        search::{self, QUERY_BYTES_MAX},
    },
    tools::fit,
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{Key, LayerId, StrokeKind, Ui},
};
use bevy_quorum::prelude::AppWaker;

const PURPOSE: Purpose = Purpose { label: "Search the board", length_max: QUERY_BYTES_MAX, holds_focus: true };
/// The maximum number of marks in the window.
const MARKS_MAX: usize = 500;

#[derive(Default)]
pub struct Search {
    query: String,
    /// The versions of the board and the drafts that were searched.
    versions: (Version, u64),
    found: Vec<(ElementId, Rect)>,
    current: usize,
}

pub fn show(
    mut contexts: EguiContexts,
    (theme, mut open, mut view, waker): (Res<Theme>, ResMut<Open>, ResMut<View>, Option<Res<AppWaker>>),
    (board, shown, drafts): (SeenBoard, Res<Shown>, Res<Drafts>),
    (mut field, mut search): (Local<LineField>, Local<Search>),
) -> Result {
    if *open != Open::Search {
        field.hide();
        return Ok(());
    }
    let tokens = theme.tokens();
    let stays = widgets::side_panel(contexts.ctx_mut()?, tokens, PURPOSE.label, |ui| {
        let (query, versions) =
            (field.show(ui, tokens, PURPOSE, &search.query, waker.as_deref()), (board.version(), drafts.version()));
        let is_new = query != search.query;
        if is_new || versions != search.versions {
            *search = Search {
                found: search::find(&query, &board, &shown),
                query,
                versions,
                current: if is_new { 0 } else { search.current },
            };
        }
        let Search { query, found, current, .. } = &mut *search;
        let key = field.key.map(|key| if key == Key::Enter { Key::ArrowDown } else { key });
        *current = results::moved(*current, found.len(), key);
        match found.len() {
            0 if query.trim().is_empty() => {}
            0 => _ = ui.small("No text says that"),
            count => _ = ui.small(format!("{} of {count}. Enter shows the next", *current + 1)),
        }
        let row =
            |at: usize| (search::excerpt(shown.text(&board, found[at].0).map_or("", |text| text.as_str()), query), "");
        let clicked = results::show(ui, tokens, found.len(), *current, row);
        *current = clicked.unwrap_or(*current);
        mark(ui, tokens, *view, found, *current);
        if let Some((_, area)) = found.get(*current).filter(|_| is_new || clicked.is_some() || key.is_some()) {
            *view = fit(&[*area], beside(ui));
            ui.ctx().request_repaint();
        }
    });
    if !stays || field.key == Some(Key::Escape) {
        *open = Open::Nothing;
    }
    Ok(())
}

/// Returns the part of the window that this panel and the others leave free.
fn beside(ui: &Ui) -> Rect {
    let (window, panel) = (ui.ctx().content_rect(), ui.min_rect().expand(widgets::MARGIN_PX));
    let mut free = free_area(Vec2::new(window.width(), window.height()));
    match Screen::of(ui.ctx()) {
        Screen::Phone => free.min.y = panel.bottom(),
        _ => free.max.x = panel.left(),
    }
    free
}

fn mark(ui: &Ui, tokens: &Tokens, view: View, found: &[(ElementId, Rect)], current: usize) {
    let (painter, window) = (ui.ctx().layer_painter(LayerId::background()), ui.ctx().content_rect());
    let areas = found.iter().map(|(_, it)| view.area_on_screen(*it));
    for (index, area) in areas.enumerate().filter(|(_, area)| window.intersects(*area)).take(MARKS_MAX) {
        let width: f32 = if index == current { 3.0 } else { 1.0 };
        painter.rect_stroke(area.expand(3.0), 4.0, (width, tokens.warning), StrokeKind::Outside);
    }
}
