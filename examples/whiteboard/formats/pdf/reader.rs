//! Asks the reader in `examples/whiteboard/pdf_pages` about documents. Each request can take seconds.

use super::fallback_font;
use crate::platform::pdf_worker::{
    PdfError, Worker,
    messages::{Answer, Drawing, Gap, Note, Original, PageText, Request, Written},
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
    password: String,
}

/// What a document says about its pages.
pub struct Opened {
    /// In points.
    pub sizes: Vec<Vec2>,
    /// The numbers that are printed on them, if it says.
    pub labels: Vec<String>,
}

/// What a [`Drawing`] has asked for.
pub struct PagePicture {
    pub bytes: Bytes,
    pub gaps: BTreeSet<Gap>,
    pub notes: Vec<Note>,
}

impl Reader {
    pub fn with_password(password: &str) -> Self {
        Self { password: password.to_owned(), ..Self::default() }
    }

    pub async fn open(&mut self, document: &Bytes) -> Result<Opened, PdfError> {
        self.open = None;
        let request = Request::Open { file: document.clone(), password: self.password.clone() };
        let Answer::Opened { sizes, labels } = self.ask(&request).await? else { return Err(PdfError::Stopped) };
        self.open = Some(document.clone());
        Ok(Opened { sizes: sizes.into_iter().map(Vec2::from).collect(), labels })
    }

    pub async fn extract(&mut self, document: &Bytes, pages: Vec<u16>) -> Result<Written, PdfError> {
        self.ask_for_file(document, pages.len(), &Request::Extract(pages)).await
    }

    pub async fn underlay(
        &mut self,
        writing: &Bytes,
        documents: Vec<Bytes>,
        originals: Vec<Option<Original>>,
    ) -> Result<Written, PdfError> {
        self.ask_for_file(writing, originals.len(), &Request::Underlay { documents, originals }).await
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
            Answer::Picture { bytes, mut gaps, notes } if drawing.is_packed || bytes.len() == pixel_bytes => {
                gaps.extend(lacks_letters.then_some(Gap::Letters));
                Ok(PagePicture { bytes, gaps, notes })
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

    async fn ask_for_file(&mut self, document: &Bytes, pages: usize, request: &Request) -> Result<Written, PdfError> {
        match self.ask_about(document, request).await? {
            Answer::Written(written) if written.pages.len() == pages => Ok(written),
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
        match worker.ask(request).await.inspect_err(|_| *self = Self::with_password(&self.password))? {
            Answer::Refused(reason) => Err(PdfError::Refused(reason)),
            Answer::NeedsPassword => Err(PdfError::NeedsPassword),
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
