//! Labels the pages and pictures whose files aren't on this device, so that nobody takes them for empty.

use super::{controls, widgets};
use crate::{
    board::{Board, Record},
    drawing::theme::{Theme, Tokens},
    editor::{Shown, View},
};
use bevy::prelude::*;
use bevy_egui::{
    EguiContexts,
    egui::{self, Align, FontId, LayerId, Painter, Stroke, StrokeKind, text::LayoutJob, vec2},
};
use bevy_quorum::{
    blobs::{BlobId, BlobProgress},
    prelude::*,
    saved::{SaveStatus, SavingError},
};
use std::{collections::BTreeMap, time::Duration};
use web_time::Instant;

/// Most files arrive within this time, and their labels would only flash.
const PATIENCE: Duration = Duration::from_secs(1);
const PADDING_PX: f32 = 8.0;
/// A narrower page or picture gets only an ellipsis.
const WIDTH_MIN_PX: f32 = 90.0;

pub fn show(
    mut contexts: EguiContexts,
    (theme, view, board, shown): (Res<Theme>, Res<View>, Res<Board>, Res<Shown>),
    rooms: Query<(&Room, Option<&SaveStatus>)>,
    mut missing_since: Local<BTreeMap<BlobId, Instant>>,
) -> Result {
    let Some((room, saving)) = rooms.iter().next() else { return Ok(()) };
    let context = &*contexts.ctx_mut()?;
    let painter = context.layer_painter(LayerId::background());
    let earlier = std::mem::take(&mut *missing_since);
    let mut downloads = None;
    for (_, record) in shown.sheets(&board).chain(shown.pictures(&board)) {
        let area = view.area_on_screen(record.drawn.area.bounds());
        let is_missing = |file: &&Blob| context.content_rect().intersects(area) && !room.has_blob(file);
        let Some(file) = record.file.as_ref().filter(is_missing).map(Blob::id) else { continue };
        let since = earlier.get(&file).copied().unwrap_or_else(Instant::now);
        missing_since.insert(file, since);
        // Nothing else wakes the window while a download advances.
        context.request_repaint_after(PATIENCE);
        if since.elapsed() >= PATIENCE {
            let download = downloads.get_or_insert_with(|| room.downloads()).get(&file);
            let text = describe(record, download, saving);
            controls::text(context, &text);
            paint(&painter, theme.tokens(), area, record.is_picture(), text);
        }
    }
    Ok(())
}

fn describe(record: &Record, download: Option<&BlobProgress>, saving: Option<&SaveStatus>) -> String {
    let kind = if record.is_picture() { "picture" } else { "page" };
    let percent = download.and_then(|it| (100 * it.received as u64).checked_div(it.length as u64));
    if saving == Some(&SaveStatus::Failed(SavingError::MissingBlobs)) {
        format!("This {kind} is missing. It appears when the person who added it opens the board again.")
    } else if let Some(percent @ 1..) = percent {
        format!("This {kind} is loading… {percent} %")
    } else {
        format!("This {kind} hasn't arrived yet.")
    }
}

/// Puts the text into the middle of what is in sight. A page has its own paper, but a picture needs an outline.
fn paint(painter: &Painter, tokens: &Tokens, area: egui::Rect, needs_outline: bool, text: String) {
    if needs_outline {
        painter.rect_stroke(area, 0.0, Stroke::new(1.0, tokens.weak_text), StrokeKind::Inside);
    }
    let in_sight = area.intersect(painter.ctx().content_rect());
    let text = if in_sight.width() < WIDTH_MIN_PX { "…".to_owned() } else { text };
    let width = in_sight.width().clamp(WIDTH_MIN_PX, 340.0) - 3.0 * PADDING_PX;
    let job = LayoutJob::simple(text, FontId::proportional(widgets::TEXT_PX), tokens.text, width);
    let text = painter.layout_job(LayoutJob { halign: Align::Center, ..job });
    let label = egui::Rect::from_center_size(in_sight.center(), text.size());
    let painter = painter.with_clip_rect(in_sight);
    painter.rect(label.expand(PADDING_PX), 8.0, tokens.panel, Stroke::new(1.0, tokens.border), StrokeKind::Inside);
    painter.galley(label.min + vec2(label.width() / 2.0, 0.0), text, tokens.text);
}
