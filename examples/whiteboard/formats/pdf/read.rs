//! Reads a document's pages, with the converter in `examples/whiteboard/pdf_pages`.

use crate::{
    board::FileFields,
    drawing::{paper::Paper, theme::Theme},
    formats::{self, Difference, OpenError, Scene},
    platform::pdf_worker,
};

const FILE_BYTES_MAX: u64 = 64 << 20;
/// Mail programs and servers put other things before a document.
const PREFIX_BYTES_MAX: usize = 1_024;

/// What the kept fields of a page's picture say.
const PAGE_MARK: &str = r#""isPdfPage":true"#;

/// Returns how bright to show a picture, in percent. Light ink would vanish on a white page, so that becomes grey.
pub fn brightness(fields: Option<&FileFields>, paper: Paper) -> u8 {
    if paper.ink_theme() == Theme::Dark && fields.is_some_and(|fields| fields.as_str().contains(PAGE_MARK)) {
        45
    } else {
        100
    }
}

pub fn is_pdf(file: &[u8]) -> bool {
    let start = file.strip_prefix("\u{feff}".as_bytes()).unwrap_or(file);
    // A drawing may only mention the mark.
    let is_drawing = matches!(start.trim_ascii_start(), [b'{' | b'[' | b'<' | b'-', ..]);
    !is_drawing && start.windows(5).take(PREFIX_BYTES_MAX).any(|bytes| bytes == b"%PDF-")
}

/// Returns a frame and a locked picture for each page. This takes seconds.
pub async fn read_pdf(file: Vec<u8>) -> Result<Scene, OpenError> {
    if file.len() as u64 > FILE_BYTES_MAX {
        return Err(OpenError::TooLarge { bytes: file.len() as u64, limit: FILE_BYTES_MAX });
    }
    let answer = pdf_worker::ask(file).await.map_err(OpenError::Pdf)?;
    let (word, result) = answer.split_once(' ').unwrap_or_default();
    if word == "refused" {
        return Err(OpenError::Pdf(result.to_owned()));
    }
    let mut scene = Scene { is_document: true, ..formats::read(result.as_bytes())? };
    let mark = FileFields::try_from(format!(r#"{{"v":{{"customData":{{{PAGE_MARK}}}}}}}"#)).ok();
    scene.items.iter_mut().for_each(|item| item.fields = item.picture.as_ref().and(mark.clone()));
    scene.differences.extend((word == "partial").then_some(Difference::PartOfPdf));
    Ok(scene)
}
