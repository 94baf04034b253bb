//! Asks the reader in `examples/whiteboard/pdf_pages` about documents. Each request can take seconds.

use super::fallback_font;
use crate::platform::pdf_worker::{
    PdfError, Worker,
    messages::{Answer, Drawing, Gap, Original, PageText, Request},
};
use bevy::math::Vec2;
use bytes::Bytes;
use std::collections::BTreeSet;

/// Starts its worker when that is first needed, and again after a document has stopped it.
#[derive(Debug, Default)]
pub struct Reader {
    worker: Option<Worker>,
    /// The document that the worker has.
    open: Option<Bytes>,
}

/// What a [`Drawing`] has asked for.
pub struct PagePicture {
    pub bytes: Bytes,
    pub gaps: BTreeSet<Gap>,
}

impl Reader {
    /// Returns the size of each page, in points.
    pub async fn open(&mut self, document: &Bytes) -> Result<Vec<Vec2>, PdfError> {
        self.open = None;
        let Answer::Sizes(sizes) = self.ask(&Request::Open(document.clone())).await? else {
            return Err(PdfError::Stopped);
        };
        self.open = Some(document.clone());
        Ok(sizes.into_iter().map(Vec2::from).collect())
    }

    pub async fn extract(&mut self, document: &Bytes, pages: Vec<u16>) -> Result<Bytes, PdfError> {
        self.ask_for_file(document, &Request::Extract(pages)).await
    }

    pub async fn underlay(
        &mut self,
        writing: &Bytes,
        documents: Vec<Bytes>,
        originals: Vec<Option<Original>>,
    ) -> Result<Bytes, PdfError> {
        self.ask_for_file(writing, &Request::Underlay { documents, originals }).await
    }

    pub async fn draw(&mut self, document: &Bytes, mut drawing: Drawing) -> Result<PagePicture, PdfError> {
        let mut answer = self.ask_about(document, &Request::Draw(drawing.clone())).await?;
        let mut lacks_letters = false;
        if let Answer::NeedsFont(letters) = answer {
            lacks_letters = !letters.iter().all(|letter| fallback_font::has(*letter));
            drawing.fallback_font = Some(fallback_font::with_letters(&letters).await?.into());
            answer = self.ask(&Request::Draw(drawing.clone())).await?;
        }
        let pixel_bytes = 4 * usize::from(drawing.size[0]) * usize::from(drawing.size[1]);
        match answer {
            Answer::Picture { bytes, mut gaps } if drawing.is_packed || bytes.len() == pixel_bytes => {
                gaps.extend(lacks_letters.then_some(Gap::Letters));
                Ok(PagePicture { bytes, gaps })
            }
            _ => Err(PdfError::Stopped),
        }
    }

    pub async fn text(&mut self, document: &Bytes, page: u16) -> Result<PageText, PdfError> {
        match self.ask_about(document, &Request::Read(page)).await? {
            Answer::Text(text) => Ok(text),
            _ => Err(PdfError::Stopped),
        }
    }

    async fn ask_for_file(&mut self, document: &Bytes, request: &Request) -> Result<Bytes, PdfError> {
        match self.ask_about(document, request).await? {
            Answer::File(file) => Ok(file),
            _ => Err(PdfError::Stopped),
        }
    }

    async fn ask_about(&mut self, document: &Bytes, request: &Request) -> Result<Answer, PdfError> {
        if self.open.as_ref().is_none_or(|open| open.as_ptr() != document.as_ptr()) {
            self.open(document).await?;
        }
        self.ask(request).await
    }

    async fn ask(&mut self, request: &Request) -> Result<Answer, PdfError> {
        let worker = match &mut self.worker {
            Some(worker) => worker,
            none => none.insert(Worker::start()?),
        };
        match worker.ask(request).await.inspect_err(|_| *self = Self::default())? {
            Answer::Refused(reason) => Err(PdfError::Refused(reason)),
            answer => Ok(answer),
        }
    }
}

/// Says what is wrong with a drawn page, without a full stop. Returns `None` if it is complete.
pub fn page_warning(name: &str, drawn: &Result<PagePicture, PdfError>) -> Option<String> {
    let gaps = match drawn {
        Ok(picture) => &picture.gaps,
        Err(error) => return Some(format!("“{name}” can't be shown: {error}")),
    };
    let names = gaps.iter().map(|gap| match gap {
        Gap::Letters => "some letters",
        Gap::Picture => "a picture",
        Gap::Mark => "a mark or an attachment",
    });
    (!gaps.is_empty()).then(|| format!("The board can't show {} on “{name}”", names.collect::<Vec<_>>().join(", and ")))
}
