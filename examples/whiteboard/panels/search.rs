//! Searches the board's texts, marks the matches, and moves the view from one to the next.

use super::{
    line_field::{LineField, Purpose},
    results, widgets,
};
use crate::{
    board::{Board, Drafts, ElementId, Version},
    drawing::{
        in_reading_order,
        theme::{Theme, Tokens},
    },
    editor::{
        Open, Screen, SeenBoard, Shown, View, free_area,
        search::{self, QUERY_BYTES_MAX},
    },
    tools::fit,
    transfer::{
        document_files::{DocumentFiles, SourcePage},
        page_texts::PageTexts,
    },
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{Key, LayerId, StrokeKind, Ui},
};
use bevy_quorum::prelude::{AppWaker, Room};

const PURPOSE: Purpose = Purpose { label: "Search the board", length_max: QUERY_BYTES_MAX, holds_focus: true };
/// The maximum number of marks in the window.
const MARKS_MAX: usize = 500;

#[derive(Default)]
pub struct Search {
    query: String,
    /// The versions of the board and the drafts that were searched, and the number of pages that were still unread.
    versions: (Version, u64, usize),
    found: Vec<(Match, Rect)>,
    current: usize,
}

enum Match {
    Element(ElementId),
    /// A line of a document.
    Line(String),
}

pub fn show(
    mut contexts: EguiContexts,
    (theme, mut open, mut view, waker): (Res<Theme>, ResMut<Open>, ResMut<View>, Option<Res<AppWaker>>),
    (board, shown, drafts): (SeenBoard, Res<Shown>, Res<Drafts>),
    (mut field, mut search): (Local<LineField>, Local<Search>),
    mut texts: Local<PageTexts>,
    mut files: ResMut<DocumentFiles>,
    rooms: Query<&Room>,
) -> Result {
    if *open != Open::Search {
        field.hide();
        return Ok(());
    }
    let tokens = theme.tokens();
    let pages = shown.sheets(&board).filter_map(|(_, sheet)| SourcePage::of(sheet)).collect();
    let unread = rooms.iter().next().map_or(0, |room| texts.read(&pages, &mut files, room, waker.as_deref()));
    let stays = widgets::side_panel(contexts.ctx_mut()?, tokens, PURPOSE.label, |ui| {
        let (query, versions) = (
            field.show(ui, tokens, PURPOSE, &search.query, waker.as_deref()),
            (board.version(), drafts.version(), unread),
        );
        let is_new = query != search.query;
        let had_matches = !search.found.is_empty();
        if is_new || versions != search.versions {
            *search = Search {
                found: find(&query, &board, &shown, &texts),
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
            count if unread > 0 => _ = ui.small(format!("{count} so far. Pages still to be read: {unread}")),
            0 => _ = ui.small("No text says that"),
            count => _ = ui.small(format!("{} of {count}. Enter shows the next", *current + 1)),
        }
        let text = |at: usize| match &found[at].0 {
            Match::Element(id) => shown.text(&board, *id).map_or("", |text| text.as_str()),
            Match::Line(line) => line,
        };
        let row = |at: usize| (search::excerpt(text(at), query), "");
        let clicked = results::show(ui, tokens, found.len(), *current, row);
        *current = clicked.unwrap_or(*current);
        mark(ui, tokens, *view, found, *current);
        if let Some((_, area)) =
            found.get(*current).filter(|_| is_new || !had_matches || clicked.is_some() || key.is_some())
        {
            *view = fit(&[*area], beside(ui));
            ui.ctx().request_repaint();
        }
    });
    if !stays || field.key == Some(Key::Escape) {
        *open = Open::Nothing;
    }
    Ok(())
}

/// Returns the board's own texts, and then the lines of documents, page by page.
fn find(query: &str, board: &Board, shown: &Shown, texts: &PageTexts) -> Vec<(Match, Rect)> {
    let elements = search::find(query, board, shown).into_iter().map(|(id, area)| (Match::Element(id), area));
    let query = search::folded(query);
    let sheets = in_reading_order(shown.sheets(board).map(|(_, sheet)| (sheet, sheet.drawn.area.bounds())));
    let lines = sheets.into_iter().flat_map(|(sheet, _)| texts.find(&query, sheet));
    elements.chain(lines.map(|(line, area)| (Match::Line(line.to_owned()), area))).collect()
}

/// Returns the part of the window that a side panel and the others leave free.
pub fn beside(ui: &Ui) -> Rect {
    let (window, panel) = (ui.ctx().content_rect(), ui.min_rect().expand(widgets::MARGIN_PX));
    let mut free = free_area(Vec2::new(window.width(), window.height()));
    match Screen::of(ui.ctx()) {
        Screen::Phone => free.min.y = panel.bottom(),
        _ => free.max.x = panel.left(),
    }
    free
}

fn mark(ui: &Ui, tokens: &Tokens, view: View, found: &[(Match, Rect)], current: usize) {
    let (painter, window) = (ui.ctx().layer_painter(LayerId::background()), ui.ctx().content_rect());
    let areas = found.iter().map(|(_, it)| view.area_on_screen(*it));
    for (index, area) in areas.enumerate().filter(|(_, area)| window.intersects(*area)).take(MARKS_MAX) {
        let width: f32 = if index == current { 3.0 } else { 1.0 };
        painter.rect_stroke(area.expand(3.0), 4.0, (width, tokens.warning), StrokeKind::Outside);
    }
}
