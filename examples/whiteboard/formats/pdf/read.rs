//! Turns the chosen pages of a document into sheets.

use super::{POINTS_PER_PX, Reader};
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

/// A whole document, which only this device has.
#[derive(Clone, Debug)]
pub struct Document {
    pub name: String,
    pub file: Bytes,
    /// The size of each page, in board pixels.
    pub sizes: Vec<Vec2>,
}

impl Document {
    pub async fn open(file_name: &str, file: Vec<u8>) -> Result<Self, OpenError> {
        check_size(&file)?;
        let file = Bytes::from(file);
        let in_pixels =
            |points: Vec2| (points * POINTS_PER_PX.recip().min(SIDE_MAX_PX / points.max_element())).max(Vec2::ONE);
        let sizes = Reader::default().open(&file).await?.into_iter().map(in_pixels).collect();
        let name = file_name.strip_suffix(".pdf").or(file_name.strip_suffix(".PDF")).unwrap_or(file_name);
        Ok(Self { name: name.to_owned(), file, sizes })
    }

    /// Returns sheets for these pages. Their file has nothing of the others.
    pub async fn take(self, pages: Vec<u16>) -> Result<Scene, OpenError> {
        if pages.len() > SHEETS_MAX {
            let reason = format!("that is {} pages, but the limit is {SHEETS_MAX}; choose fewer", pages.len());
            return Err(OpenError::Pages(reason));
        }
        let file = Reader::default().extract(&self.file, pages.clone()).await?;
        check_size(&file)?;
        Ok(Scene { items: self.lay_out(&pages, &file)?, is_document: true, ..Scene::default() })
    }

    /// Puts sheets in rows. `file` has these pages, in this order.
    pub(super) fn lay_out(&self, pages: &[u16], file: &Bytes) -> Result<Vec<Item>, OpenError> {
        let gap = GAP as f32 / STEPS_PER_PX;
        let mut items = Vec::new();
        let mut next_top = 0.0;
        for row in pages.chunks(ROW_LENGTH) {
            let mut corner = Vec2::new(0.0, next_top);
            for page in row {
                let size = self.sizes[usize::from(*page)];
                let name = Sheet::name(&format!("Page {}", page + 1), &self.name);
                let frame = Area::between(corner, corner + size)
                    .and_then(|area| Drawn::shape(ShapeKind::Frame, area, Sheet::LOOK, name).ok())
                    .ok_or_else(|| {
                        OpenError::Pages("these pages are too large for one board; choose fewer".to_owned())
                    })?;
                let sheet = Drawn { sheet: Some(Sheet { page: items.len() as u16 }), ..frame };
                items.push(Item { document: Some(file.clone()), ..sheet.into() });
                corner.x += size.x.round() + gap;
                next_top = next_top.max(corner.y + size.y.round() + gap);
            }
        }
        Ok(items)
    }
}

fn check_size(file: &[u8]) -> Result<(), OpenError> {
    if file.len() > DOCUMENT_BYTES_MAX {
        return Err(OpenError::TooLarge { bytes: file.len() as u64, limit: DOCUMENT_BYTES_MAX as u64 });
    }
    Ok(())
}
