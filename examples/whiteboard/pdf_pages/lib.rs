//! Reads, draws and combines PDF documents for the whiteboard.
//!
//! A small document can take any amount of time and memory. The whiteboard therefore runs this in a process or a worker
//! that it can stop.

mod annotations;
mod appearances;
mod copier;
mod draw;
mod fields;
mod links;
#[allow(missing_docs, reason = "the whiteboard is the only user")]
pub mod messages;
mod open;
mod output;
mod text;

use hayro::hayro_syntax::{Pdf, page::Page};
use messages::{Answer, Request};
use open::Refusal;

/// Answers requests, and keeps one document open between them.
#[derive(Default)]
pub struct Reader {
    document: Option<Pdf>,
}

impl Reader {
    /// Carries out a request, or says why it can't.
    pub fn answer(&mut self, request: Request) -> Answer {
        self.try_answer(request).unwrap_or_else(|reason| Answer::Refused(reason.to_string()))
    }

    fn try_answer(&mut self, request: Request) -> Result<Answer, Refusal> {
        match request {
            Request::Open(file) => {
                self.document = None;
                let document = self.document.insert(open::open(file)?);
                Ok(Answer::Sizes(document.pages().iter().map(open::size_in_points).collect()))
            }
            Request::Extract(pages) => output::extract(self.document()?, &pages).map(Answer::File),
            Request::Draw(drawing) => draw::draw(page(self.document()?, drawing.page)?, &drawing),
            Request::Read(index) => Ok(Answer::Text(text::read(page(self.document()?, index)?).text)),
            Request::Underlay { documents, originals } => {
                let documents = documents.into_iter().map(open::open).collect::<Result<Vec<_>, _>>()?;
                output::underlay(self.document()?, &documents, &originals).map(Answer::File)
            }
        }
    }

    fn document(&self) -> Result<&Pdf, Refusal> {
        self.document.as_ref().ok_or(Refusal::Damaged)
    }
}

fn page(document: &Pdf, index: u16) -> Result<&Page<'_>, Refusal> {
    document.pages().get(usize::from(index)).ok_or(Refusal::damaged_page(index))
}
