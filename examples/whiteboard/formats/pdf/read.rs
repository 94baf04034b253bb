//! Turns the chosen pages of a document into sheets.

use super::{POINTS_PER_PX, PageNumbers, Reader, Shareable};
use crate::{
    board::{
        Area, Drawn, STEPS_PER_PX, ShapeKind,
        sheets::{DOCUMENT_BYTES_MAX, GAP, ROW_LENGTH, SHEETS_MAX, Sheet},
    },
    formats::{Item, OpenError, Scene},
};
use bevy::math::Vec2;
use bytes::Bytes;

/// Mail programs and servers put other things before a document.
const PREFIX_BYTES_MAX: usize = 1_024;
/// Larger pages are shown smaller. An export still has their own size.
const SIDE_MAX_PX: f32 = 16_000.0;

pub fn is_pdf(file: &[u8]) -> bool {
    let start = file.strip_prefix("\u{feff}".as_bytes()).unwrap_or(file);
    // A drawing may only mention the mark.
    let is_drawing = matches!(start.trim_ascii_start(), [b'{' | b'[' | b'<' | b'-', ..]);
    !is_drawing && start.windows(5).take(PREFIX_BYTES_MAX).any(|bytes| bytes == b"%PDF-")
}

/// A file that this person wants to add.
#[derive(Clone, Debug, Default)]
pub struct DocumentFile {
    pub name: String,
    pub contents: Bytes,
    pub password: String,
    /// The pages that the command line has listed.
    pub pages: Option<String>,
}

/// A whole document, which only this device has.
#[derive(Clone, Debug, Default)]
pub struct Document {
    pub name: String,
    pub file: Bytes,
    pub password: String,
    /// The size of each page, in board pixels.
    pub sizes: Vec<Vec2>,
    pub numbers: PageNumbers,
}

impl Document {
    pub async fn open(DocumentFile { name, contents, password, pages }: DocumentFile) -> Result<Self, OpenError> {
        check_document_size(&contents)?;
        let in_pixels =
            |points: Vec2| (points * POINTS_PER_PX.recip().min(SIDE_MAX_PX / points.max_element())).max(Vec2::ONE);
        let opened = Reader::with_password(&password).open(&contents).await?;
        let sizes: Vec<Vec2> = opened.sizes.into_iter().map(in_pixels).collect();
        // Scripts count pages from 1, whatever is printed on them.
        let labels = if pages.is_some() { Vec::new() } else { opened.labels };
        let numbers = PageNumbers::printed(labels, sizes.len());
        let name = name.strip_suffix(".pdf").or(name.strip_suffix(".PDF")).unwrap_or(&name).to_owned();
        Ok(Self { name, file: contents, password, sizes, numbers })
    }

    /// Returns a reader that can open this document.
    pub fn reader(&self) -> Reader {
        Reader::with_password(&self.password)
    }

    /// Takes the pages in a list such as `1-3,7`, or all of them.
    pub async fn take_listed(self, list: Option<&str>) -> Result<Shareable, OpenError> {
        let pages = self.numbers.parse(list.unwrap_or("-")).map_err(OpenError::Pages)?;
        self.take(&Vec::from_iter(pages)).await
    }

    /// Returns sheets for these pages.
    pub async fn take(self, pages: &[u16]) -> Result<Shareable, OpenError> {
        if pages.len() > SHEETS_MAX {
            let reason = format!("that is {} pages, but the limit is {SHEETS_MAX}; choose fewer", pages.len());
            return Err(OpenError::Pages(reason));
        }
        let scene = Scene { items: self.lay_out(pages)?, is_document: true, ..Scene::default() };
        Shareable::new(scene, &mut self.reader()).await
    }

    /// Puts sheets in rows. They have the whole document.
    pub(super) fn lay_out(&self, pages: &[u16]) -> Result<Vec<Item>, OpenError> {
        let gap = GAP as f32 / STEPS_PER_PX;
        let mut items = Vec::new();
        let mut next_top = 0.0;
        for row in pages.chunks(ROW_LENGTH) {
            let mut corner = Vec2::new(0.0, next_top);
            for page in row {
                let size = self.sizes[usize::from(*page)];
                let name = Sheet::name(&format!("Page {}", self.numbers.get(*page)), &self.name);
                let frame = Area::between(corner, corner + size)
                    .and_then(|area| Drawn::shape(ShapeKind::Frame, area, Sheet::LOOK, name).ok())
                    .ok_or_else(|| {
                        OpenError::Pages("these pages are too large for one board; choose fewer".to_owned())
                    })?;
                let sheet = Drawn { sheet: Some(Sheet { page: *page }), ..frame };
                items.push(Item { document: Some(self.file.clone()), ..sheet.into() });
                corner.x += size.x.round() + gap;
                next_top = next_top.max(corner.y + size.y.round() + gap);
            }
        }
        Ok(items)
    }
}

pub(super) fn check_document_size(file: &[u8]) -> Result<(), OpenError> {
    if file.len() > DOCUMENT_BYTES_MAX {
        return Err(OpenError::TooLarge { bytes: file.len() as u64, limit: DOCUMENT_BYTES_MAX as u64 });
    }
    Ok(())
}
