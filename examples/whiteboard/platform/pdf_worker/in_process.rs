//! The reader on the caller's thread, for unit tests.

use super::{
    PdfError,
    messages::{Answer, Request},
};
use bevy_quorum_pdf_pages::Reader;
use bytes::Bytes;

/// A reader can't move between threads, so each request gets a new one, which opens the document again.
#[derive(Debug, Default)]
pub struct Worker(Option<(Bytes, String)>);

impl Worker {
    pub fn start() -> Result<Self, PdfError> {
        Ok(Self::default())
    }

    pub async fn ask(&mut self, request: &Request) -> Result<Answer, PdfError> {
        let mut reader = Reader::default();
        match request {
            Request::Open { file, password } => self.0 = Some((file.clone(), password.clone())),
            _ => _ = self.0.clone().map(|(file, password)| reader.answer(Request::Open { file, password })),
        }
        Ok(reader.answer(request.clone()))
    }
}
