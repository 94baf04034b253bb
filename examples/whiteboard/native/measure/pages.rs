//! Goes through the pages of the document that `--open` adds, and stays at each until it has been drawn.

use super::{Output, megabytes_in_status, percentiles_ms, time_worked, work_on_main_thread};
use crate::{
    board::{Board, ElementId},
    canvas::Sheets,
    drawing::in_reading_order,
    editor::View,
};
use bevy::{prelude::*, window::RequestRedraw};
use bevy_quorum::prelude::*;
use serde_json::json;
use std::{
    fs,
    time::{Duration, Instant},
};

#[derive(Resource)]
struct Tour {
    started: Instant,
    /// Empty until the first page has been drawn.
    pages: Vec<(ElementId, Rect)>,
    visited: usize,
    /// The main thread's work in each frame.
    frames: Vec<Duration>,
}

/// `started` is a moment before the document was read.
pub fn add_to(app: &mut App, started: Instant) {
    app.insert_resource(Tour { started, pages: Vec::new(), visited: 0, frames: Vec::new() });
    app.add_systems(First, (end_at_failure, begin, turn_page).chain());
    work_on_main_thread(app);
}

fn end_at_failure(sheets: Res<Sheets>, mut exit: MessageWriter<AppExit>) {
    if let Some(failure) = sheets.failure() {
        error!("the measurement has ended: {failure}");
        exit.write(AppExit::error());
    }
}

fn begin(mut tour: ResMut<Tour>, board: Res<Board>, sheets: Res<Sheets>, room: Single<&Room>, output: Res<Output>) {
    if tour.pages.is_empty() && room.status().pending == 0 && board.sheets().any(|(id, _)| sheets.shows(id)) {
        tour.pages = in_reading_order(board.sheets().map(|(id, sheet)| (id, sheet.drawn.area.bounds())));
        let report = json!({ "pages": tour.pages.len(), "first_page_ms": tour.started.elapsed().as_millis() });
        output.line(report.to_string());
    }
}

fn turn_page(
    mut tour: ResMut<Tour>,
    sheets: Res<Sheets>,
    output: Res<Output>,
    mut view: ResMut<View>,
    mut worked: Local<Duration>,
    mut redraw: MessageWriter<RequestRedraw>,
    mut exit: MessageWriter<AppExit>,
) {
    let before = std::mem::replace(&mut *worked, time_worked());
    let Some(&(id, bounds)) = tour.pages.get(tour.visited) else { return };
    tour.frames.push(worked.saturating_sub(before));
    view.set_if_neq(View { corner: bounds.min, zoom: 1.0 });
    redraw.write(RequestRedraw);
    if sheets.shows(id) {
        tour.visited += 1;
    }
    if tour.visited == tour.pages.len() {
        let report = json!({
            "seconds": tour.started.elapsed().as_secs(),
            "main_thread_ms": percentiles_ms(tour.frames.clone()),
            "peak_memory_mb": peak_memory_mb("self"),
            "readers_peak_memory_mb": readers_peak_memory_mb(),
        });
        output.line(report.to_string());
        exit.write(AppExit::Success);
    }
}

fn peak_memory_mb(process: &str) -> Option<u64> {
    megabytes_in_status(process, "VmHWM:")
}

/// Linux lists child processes by the thread that has started them.
fn readers_peak_memory_mb() -> Option<u64> {
    let threads = fs::read_dir("/proc/self/task").ok()?.flatten();
    let children: String = threads.flat_map(|thread| fs::read_to_string(thread.path().join("children"))).collect();
    children.split_whitespace().filter_map(peak_memory_mb).reduce(u64::saturating_add)
}
