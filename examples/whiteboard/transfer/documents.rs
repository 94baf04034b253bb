//! Reads PDF documents in the background, lets this person choose their pages, and finds space for those.

use crate::{
    board::{Drawn, Record, sheets::SHEETS_MAX},
    editor::{Notice, slides::readable_part},
    formats::{Item, OpenError, Scene, pdf::Document},
    platform::job::Job,
};
use bevy::prelude::*;
use bevy_quorum::prelude::*;
use std::collections::VecDeque;

/// The space between a drawing and new pages, in board pixels.
const GAP_PX: f32 = 180.0;
const READING: &str = "Reading the PDF document…";

#[derive(Debug, Default)]
pub struct DocumentQueue {
    waiting: VecDeque<Step>,
    job: Job<Result<Progress, OpenError>>,
    /// The document whose pages this person is asked to choose.
    offered: Option<Document>,
    /// The number of documents that couldn't be added.
    pub refused: usize,
}

#[derive(Debug)]
enum Step {
    Open { name: String, file: Vec<u8> },
    Take { document: Document, pages: Vec<u16> },
}

#[derive(Debug)]
enum Progress {
    Opened(Document),
    Ready(Scene),
}

impl DocumentQueue {
    pub fn push(&mut self, name: String, file: Vec<u8>) {
        self.waiting.push_back(Step::Open { name, file });
    }

    pub fn offered(&self) -> Option<&Document> {
        self.offered.as_ref()
    }

    /// Adds these pages of the offered document, or drops it if there are none.
    pub fn choose(&mut self, pages: Vec<u16>) {
        if let Some(document) = self.offered.take().filter(|_| !pages.is_empty()) {
            self.waiting.push_front(Step::Take { document, pages });
        }
    }

    pub(super) fn len(&self) -> usize {
        self.waiting.len() + usize::from(!self.job.is_idle()) + usize::from(self.offered.is_some())
    }

    /// Returns the next pages for the board. Keeps the person informed.
    pub(super) fn pop(&mut self, notice: &mut ResMut<Notice>, waker: Option<&AppWaker>) -> Option<Scene> {
        let mut ready = None;
        if let Some(result) = self.job.take() {
            notice.text.take_if(|(text, _)| text == READING);
            match result {
                Ok(Progress::Opened(document)) => self.offered = Some(document),
                Ok(Progress::Ready(scene)) => ready = Some(scene),
                Err(error) => {
                    self.refused += 1;
                    notice.show(format!("This file can't be opened: {error}."));
                }
            }
        }
        if self.offered.as_ref().is_some_and(|document| document.sizes.len() == 1) {
            self.choose(vec![0]);
        }
        if self.job.is_idle()
            && self.offered.is_none()
            && let Some(step) = self.waiting.pop_front()
        {
            self.job.start(waker, step.carry_out());
        }
        if !self.job.is_idle() && notice.text.is_none() {
            notice.show(READING);
        }
        ready
    }
}

impl Step {
    async fn carry_out(self) -> Result<Progress, OpenError> {
        match self {
            Self::Open { name, file } => Document::open(&name, file).await.map(Progress::Opened),
            Self::Take { document, pages } => document.take(pages).await.map(Progress::Ready),
        }
    }
}

/// Moves pages below what is on the board or waits to be added, so that they become the last slides. Returns the area to
/// show first, or why they don't all fit.
pub(super) fn find_space(pages: &mut [Item], present: &[&Record], waiting: &[&Item]) -> Result<Rect, String> {
    let drawn = present.iter().map(|record| &record.drawn).chain(waiting.iter().map(|item| &item.drawn));
    let sheets = drawn.clone().filter(|drawn| drawn.sheet.is_some()).count();
    if sheets + pages.iter().filter(|item| item.drawn.sheet.is_some()).count() > SHEETS_MAX {
        return Err(format!("a board can show at most {SHEETS_MAX} pages, and this one has {sheets}"));
    }
    let by = free_corner(drawn);
    pages.iter_mut().try_for_each(|item| item.shift(by)).ok_or("there is no space below the drawing")?;
    Ok(pages.first().map(|item| readable_part(item.drawn.area.px())).unwrap_or_default())
}

/// Returns where a new page begins on a board with these elements.
pub fn free_corner<'a>(elements: impl Iterator<Item = &'a Drawn>) -> Vec2 {
    let taken = elements.map(Drawn::extent).reduce(|all, area| all.union(area));
    taken.map_or(Vec2::ZERO, |taken| Vec2::new(taken.min.x, taken.max.y + GAP_PX).round())
}
