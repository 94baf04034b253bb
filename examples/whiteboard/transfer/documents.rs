//! Reads PDF documents in the background, and finds space for their pages.

use crate::{
    board::{Picture, Record},
    editor::Notice,
    formats::{Item, OpenError, Scene, read_pdf},
    platform::job::Job,
};
use bevy::prelude::*;
use bevy_quorum::prelude::*;
use std::collections::{BTreeSet, VecDeque};

/// The space between a drawing and new pages, in board pixels.
const GAP_PX: f32 = 160.0;

#[derive(Debug, Default)]
pub struct DocumentQueue {
    waiting: VecDeque<Vec<u8>>,
    job: Job<Result<Scene, OpenError>>,
}

impl DocumentQueue {
    pub fn push(&mut self, file: Vec<u8>) {
        self.waiting.push_back(file);
    }

    pub fn len(&self) -> usize {
        self.waiting.len() + usize::from(!self.job.is_idle())
    }

    /// Returns the pages of the oldest document once they are drawn. Keeps the person informed.
    pub fn pop(&mut self, notice: &mut ResMut<Notice>, waker: Option<&AppWaker>) -> Option<Scene> {
        let result = self.job.take();
        if self.job.is_idle()
            && let Some(file) = self.waiting.pop_front()
        {
            self.job.start(waker, read_pdf(file));
        }
        if !self.job.is_idle() && notice.text.is_none() {
            notice.show("Reading the PDF document…");
        }
        let scene = result?.map_err(|error| notice.show(format!("This file can't be opened: {error}."))).ok()?;
        notice.show(scene.warning().unwrap_or_else(|| "The pages are locked, so you can write on them".to_owned()));
        Some(scene)
    }
}

/// Moves pages below what is on the board or waits to be added, so that they become the last slides. Returns the area of
/// the first page, or why they don't all fit.
pub fn find_space(pages: &mut [Item], present: &[&Record], waiting: &[&Item]) -> Result<Rect, String> {
    let files: BTreeSet<_> = present.iter().filter_map(|record| Some(record.file.as_ref()?.id())).collect();
    let new = pages.iter().chain(waiting.iter().copied()).filter(|item| item.picture.is_some()).count();
    if files.len() + new > Picture::FILES_MAX {
        return Err(format!("a board can show at most {} different pictures and pages", Picture::FILES_MAX));
    }
    let drawn = present.iter().map(|record| &record.drawn).chain(waiting.iter().map(|item| &item.drawn));
    let taken = drawn.map(|drawn| drawn.extent()).reduce(|all, area| all.union(area));
    let by = taken.map_or(Vec2::ZERO, |taken| Vec2::new(taken.min.x, taken.max.y + GAP_PX).round());
    pages.iter_mut().try_for_each(|item| item.shift(by)).ok_or("there is no space below the drawing")?;
    Ok(pages.first().map(|item| item.drawn.area.px()).unwrap_or_default())
}
