//! Reads PDF documents in the background, asks this person what the board has to know about them, and finds space for their pages.

use crate::{
    board::{Drawn, Record, sheets::SHEETS_MAX},
    editor::{Notice, slides::readable_part},
    formats::{
        Item, OpenError, Scene,
        pdf::{Document, DocumentFile, Reader, Shareable},
    },
    platform::{job::Job, pdf_worker::PdfError},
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
    /// Nothing goes on until this has an answer.
    question: Option<DocumentQuestion>,
    /// Whether the job tries a password that this person has typed.
    is_trying_password: bool,
    /// What was pasted from another board, and can now be added.
    pub pasted: Vec<Scene>,
    /// The number of documents that couldn't be added.
    pub refused: usize,
}

#[derive(Debug)]
pub enum DocumentQuestion {
    /// The file's password is missing or wrong.
    Password(DocumentFile),
    Pages(Document),
}

pub enum DocumentAnswer {
    Password(String),
    Pages(Vec<u16>),
    Cancel,
}

#[derive(Debug)]
enum Step {
    Open(DocumentFile),
    Take { document: Document, pages: Vec<u16> },
    Paste(Vec<Item>),
}

#[derive(Debug)]
enum Progress {
    Asks(DocumentQuestion),
    Ready(Shareable),
}

impl DocumentQueue {
    pub fn push(&mut self, file: DocumentFile) {
        self.waiting.push_back(Step::Open(file));
    }

    /// Takes elements from another board, whose sheets have that board's whole documents.
    pub fn push_pasted(&mut self, items: Vec<Item>) {
        self.waiting.push_back(Step::Paste(items));
    }

    pub fn question(&self) -> Option<&DocumentQuestion> {
        self.question.as_ref()
    }

    pub fn is_trying_password(&self) -> bool {
        self.is_trying_password
    }

    #[cfg(not(target_arch = "wasm32"))]
    pub fn ask(&mut self, question: DocumentQuestion) {
        self.question = Some(question);
    }

    pub fn answer(&mut self, answer: DocumentAnswer) {
        use {DocumentAnswer as Answer, DocumentQuestion as Question};
        let step = match (self.question.take(), answer) {
            (Some(Question::Password(file)), Answer::Password(password)) => {
                self.is_trying_password = true;
                Step::Open(DocumentFile { password, ..file })
            }
            (Some(Question::Pages(document)), Answer::Pages(pages)) => Step::Take { document, pages },
            _ => return,
        };
        self.waiting.push_front(step);
    }

    pub(super) fn len(&self) -> usize {
        self.waiting.len() + usize::from(!self.job.is_idle()) + usize::from(self.question.is_some())
    }

    /// Returns the next pages from a file. Keeps the person informed.
    pub(super) fn pop(&mut self, notice: &mut ResMut<Notice>, waker: Option<&AppWaker>) -> Option<Scene> {
        let mut ready = None;
        if let Some(result) = self.job.take() {
            notice.text.take_if(|(text, _)| text == READING);
            self.is_trying_password = false;
            match result {
                Ok(Progress::Asks(question)) => self.question = Some(question),
                Ok(Progress::Ready(pages)) => {
                    let remark = pages.remark().map(|remark| remark + ".");
                    let scene = pages.into_scene();
                    if let Some(text) =
                        scene.warning().into_iter().chain(remark).reduce(|all, one| format!("{all} {one}"))
                    {
                        notice.show(text);
                    }
                    if scene.is_document {
                        ready = Some(scene)
                    } else {
                        self.pasted.push(scene)
                    }
                    waker.inspect(|waker| waker.wake());
                }
                Err(error) => {
                    self.refused += 1;
                    notice.show(format!("This file can't be opened: {error}."));
                }
            }
        }
        if self.job.is_idle()
            && self.question.is_none()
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
        let pages = match self {
            Self::Open(file) => match Document::open(file.clone()).await {
                Err(OpenError::Pdf(PdfError::NeedsPassword)) => {
                    return Ok(Progress::Asks(DocumentQuestion::Password(file)));
                }
                Ok(document) if document.sizes.len() > 1 && file.pages.is_none() => {
                    return Ok(Progress::Asks(DocumentQuestion::Pages(document)));
                }
                document => document?.take_listed(file.pages.as_deref()).await?,
            },
            Self::Take { document, pages } => document.take(&pages).await?,
            Self::Paste(items) => Shareable::new(Scene { items, ..default() }, &mut Reader::default()).await?,
        };
        Ok(Progress::Ready(pages))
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
