//! Reads, draws and combines PDF documents for the whiteboard.
//!
//! A small document can take any amount of time and memory. The whiteboard therefore runs this in a process or a worker
//! that it can stop.

mod annotations;
mod appearances;
mod copier;
mod draw;
mod fields;
mod labels;
mod layers;
mod links;
#[allow(missing_docs, reason = "the whiteboard is the only user")]
pub mod messages;
mod notes;
mod open;
mod outline;
mod output;
mod picture;
mod reading_order;
mod shown;
mod text;
mod trim;

use hayro::{
    hayro_syntax::{Pdf, page::Page},
    kurbo::Rect,
};
use messages::{Answer, PageText, Request};
use open::Refusal;

/// The limit on the memory of the process or the worker that a [`Reader`] runs in.
pub const MEMORY_BYTES_MAX: usize = 1 << 30;

/// Answers requests, and keeps one document open between them.
#[derive(Default)]
pub struct Reader {
    document: Option<Pdf>,
}

impl Reader {
    /// Carries out a request, or says why it can't.
    pub fn answer(&mut self, request: Request) -> Answer {
        match self.try_answer(request) {
            Ok(answer) => answer,
            Err(Refusal::NeedsPassword) => Answer::NeedsPassword,
            Err(reason) => Answer::Refused(reason.to_string()),
        }
    }

    fn try_answer(&mut self, request: Request) -> Result<Answer, Refusal> {
        match request {
            Request::Open { file, password } => {
                self.document = None;
                let document = self.document.insert(open::open(file, &password)?);
                let sizes = document.pages().iter().map(open::size_in_points).collect();
                Ok(Answer::Opened { sizes, labels: labels::read(document) })
            }
            Request::Extract(pages) => output::extract(self.document()?, &pages).map(Answer::Written),
            Request::Draw(drawing) => draw::draw(self.document()?, &drawing),
            Request::Read(index) => {
                let document = self.document()?;
                let page = page(document, index)?;
                Ok(Answer::Text(PageText { lines: text::read(page).lines, notes: notes::read(document, page) }))
            }
            Request::Underlay { documents, originals } => {
                let documents =
                    documents.into_iter().map(|file| open::open(file, "")).collect::<Result<Vec<_>, _>>()?;
                output::underlay(self.document()?, &documents, &originals).map(Answer::Written)
            }
        }
    }

    fn document(&self) -> Result<&Pdf, Refusal> {
        self.document.as_ref().ok_or(Refusal::Damaged)
    }
}

/// Returns the part of a page that is shown. A page whose boxes are empty has the size of A4.
fn shown_area(page: &Page) -> Rect {
    let crop_box = page.intersected_crop_box();
    let (width, height) = page.base_dimensions();
    Rect::from_origin_size((crop_box.x0, crop_box.y0), (f64::from(width), f64::from(height)))
}

fn page(document: &Pdf, index: u16) -> Result<&Page<'_>, Refusal> {
    document.pages().get(usize::from(index)).ok_or(Refusal::damaged_page(index))
}
