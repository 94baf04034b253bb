//! Writes a board as a PDF document with a page for each frame, and reads the pages of documents.

mod fallback_font;
mod file;
mod fonts;
mod overlay;
mod page_pictures;
mod page_ranges;
mod paths;
mod pictures;
mod read;
mod reader;
mod shareable;
mod writer;

pub use page_pictures::PagePictures;
pub use page_ranges::PageNumbers;
pub use read::{Document, DocumentFile, is_pdf};
pub use reader::{PagePicture, Reader, page_warning};
pub use shareable::Shareable;

use super::{Item, counted, frame, visible::visible};
use crate::{
    board::{ElementId, Rgb, sheets::QUARTER_TURN},
    drawing::{self, hit, in_reading_order},
    platform::pdf_worker::messages::Original,
};
use bevy::math::Rect;
use bytes::Bytes;
use read::check_document_size;
use writer::Writer;

const POINTS_PER_PX: f32 = 0.75;
const PAGES_MAX: usize = 1_000;
/// Frames that overlap repeat what is inside them.
const BYTES_MAX: usize = 256 << 20;

/// Returns a document with these elements, which are ordered from bottom to top. Without frames, it has one page.
pub async fn write(items: &[Item], paper: Option<Rgb>, scale: f32) -> Result<Vec<u8>, String> {
    let pages = pages(items);
    if pages.len() > PAGES_MAX {
        return Err(format!("a PDF document can have at most {PAGES_MAX} frames; export a selection"));
    }
    let mut reader = Reader::default();
    // A frame can show a detail of a sheet, or several sheets.
    let mut backdrops = Vec::new();
    for sheet in items {
        let is_framed = |page: &Page| page.sheet().is_none() && hit::overlap(page.bounds, sheet.drawn.area.bounds());
        if sheet.document.is_some() && pages.iter().any(is_framed) {
            backdrops.extend(PagePictures::default().draw(sheet, &mut reader).await?);
        }
    }
    let measured: Vec<_> = backdrops.iter().chain(items).map(|item| (item, drawing::bounds(&item.drawn))).collect();

    let mut writer = Writer::default();
    let mut documents = Vec::new();
    let mut originals = Vec::new();
    for page in &pages {
        let candidates = if page.sheet().is_some() { &measured[backdrops.len()..] } else { &measured };
        let shown: Vec<_> =
            candidates.iter().filter(|(item, bounds)| page.shows(item, *bounds)).map(|(item, _)| *item).collect();
        let original = page.original(&mut documents);
        // The reader removes from the original what the writing covers.
        let paper = paper.filter(|_| original.is_none());
        let shown = visible(&shown, page.bounds, paper).await?;
        let shown = Vec::from_iter(&shown);
        match page.frame.filter(|_| original.is_some()) {
            Some(sheet) => {
                writer.add_page(sheet.drawn.area.px(), sheet.drawn.area.angle(), &shown, None, scale).await?
            }
            None => writer.add_page(page.bounds, 0.0, &shown, paper, scale).await?,
        }
        originals.push(original);
    }
    let writing = writer.finish()?;
    if documents.is_empty() {
        return Ok(writing);
    }
    check_size(writing.len() + documents.iter().map(Bytes::len).sum::<usize>())?;
    Ok(reader.underlay(&writing.into(), documents, originals).await?.file.into())
}

/// Replaces each page of a document with its picture.
pub async fn flatten(file: Vec<u8>) -> Result<Vec<u8>, String> {
    Ok(overlay::apply(&file.into(), |_| overlay::Overlay::Picture).await?.into())
}

/// Returns a warning without a full stop if some elements are on no page, or run over a sheet's edge.
pub fn omissions(items: &[Item]) -> Option<String> {
    let mut pages = pages(items);
    pages.truncate(PAGES_MAX);
    let is_outside = |bounds: &Rect| !pages.iter().any(|page| hit::overlap(page.bounds, *bounds));
    let count = items.iter().map(|item| drawing::bounds(&item.drawn)).filter(is_outside).count();
    let outside =
        (count > 0).then(|| format!("Each frame is a page, so the document lacks {} outside them", counted(count)));

    let writing: Vec<_> = items
        .iter()
        .filter(|item| !item.drawn.is_frame() && item.drawn.clip.is_none())
        .map(|item| (item, item.drawn.extent()))
        .collect();
    let is_cutting = |page: &&Page| {
        writing
            .iter()
            .any(|(item, extent)| page.shows(item, *extent) && !hit::encloses(page.bounds.inflate(1.0), *extent))
    };
    let cutting = pages.iter().filter(|page| page.sheet().is_some()).filter(is_cutting).filter_map(|page| page.frame);
    let names = shareable::names(cutting.map(|sheet| &sheet.drawn));
    let cut = (!names.is_empty()).then(|| format!("Writing is cut off at the edge of {names}"));
    outside.into_iter().chain(cut).reduce(|first, second| format!("{first}. {second}"))
}

fn check_size(bytes: usize) -> Result<(), String> {
    if bytes > BYTES_MAX {
        return Err(format!("a PDF document can have at most {} MB; export a selection", BYTES_MAX >> 20));
    }
    Ok(())
}

/// The part of the board that becomes a page.
struct Page<'a> {
    frame: Option<&'a Item>,
    bounds: Rect,
}

fn pages(items: &[Item]) -> Vec<Page<'_>> {
    let frames = items.iter().filter(|item| item.drawn.is_frame()).map(|item| (Some(item), item.drawn.area.bounds()));
    let pages = in_reading_order(frames).into_iter().map(|(frame, bounds)| Page { frame, bounds });
    let pages: Vec<_> = pages.filter(|page| !page.bounds.is_empty()).collect();
    if pages.is_empty() { vec![Page { frame: None, bounds: frame(items) }] } else { pages }
}

impl Page<'_> {
    fn sheet(&self) -> Option<ElementId> {
        self.frame.filter(|frame| frame.drawn.sheet.is_some()).map(|frame| frame.id)
    }

    fn shows(&self, item: &Item, bounds: Rect) -> bool {
        match self.sheet().zip(item.drawn.lies_on) {
            Some((own, other)) if own != other => false,
            // A page doesn't show its own frame, or a piece of its neighbour's.
            _ if item.drawn.is_frame() => hit::encloses(self.bounds, bounds),
            _ => hit::overlap(self.bounds, bounds),
        }
    }

    /// Returns the page that belongs beneath the writing, and adds its document to the list.
    fn original(&self, documents: &mut Vec<Bytes>) -> Option<Original> {
        let Item { drawn, document, .. } = self.frame?;
        let file = document.as_ref()?;
        let document = documents.iter().position(|known| known.as_ptr() == file.as_ptr()).unwrap_or_else(|| {
            documents.push(file.clone());
            documents.len() - 1
        });
        let quarter_turns = drawn.area.turn.wrapping_add(QUARTER_TURN / 2) / QUARTER_TURN;
        Some(Original { document, page: drawn.sheet?.page, quarter_turns })
    }
}
