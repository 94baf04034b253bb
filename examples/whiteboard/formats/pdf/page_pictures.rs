//! Turns sheets into frames with locked pictures, for the formats that have no documents.

use super::{BYTES_MAX, Reader};
use crate::{
    board::{Area, Drawn, Look, Ties},
    formats::Item,
    platform::pdf_worker::messages::Drawing,
};
use bevy::math::{Rect, UVec2, Vec2};

/// A page's pixels for each of the board's, and the least that its longer side gets.
const USUAL_SCALE: f32 = 1.5;
const SIDE_MIN_PX: f32 = 1_600.0;
/// Boards show no larger pictures, so a long page becomes several.
const PICTURE_SIDE_MAX_PX: u32 = 4_096;
const PAGE_SIDE_MAX_PX: f32 = 32_000.0;

#[derive(Clone, Copy, Default)]
pub struct PagePictures {
    /// The pixels for each of the board's. Without a choice, small print can be read.
    pub scale: Option<f32>,
}

impl PagePictures {
    /// Returns the same elements without sheets. The pages come first, because they lie beneath everything else.
    pub async fn replace_sheets(self, items: &[Item]) -> Result<Vec<Item>, String> {
        let mut reader = Reader::default();
        let mut converted = Vec::new();
        let mut bytes = 0;
        let sheets = items.iter().filter(|item| item.drawn.sheet.is_some());
        for (sheet, Rect { min, max }) in
            crate::drawing::in_reading_order(sheets.map(|it| (it, it.drawn.area.bounds())))
        {
            let pictures = self.draw(sheet, &mut reader).await?;
            bytes += pictures.iter().flat_map(|item| &item.picture).map(|file| file.len()).sum::<usize>();
            if bytes > BYTES_MAX {
                return Err(format!("as pictures, these pages have more than {} MB; choose fewer", BYTES_MAX >> 20));
            }
            converted.extend(pictures);
            // Other frames can't be turned.
            let frame = Area::between(min, max).and_then(|area| sheet.drawn.placed(area).ok());
            converted.extend(frame.map(|frame| Item {
                drawn: Drawn { sheet: None, ..frame },
                document: None,
                ..sheet.clone()
            }));
        }
        converted.extend(items.iter().filter(|item| item.drawn.sheet.is_none()).cloned());
        Ok(converted)
    }

    pub(super) async fn draw(self, item: &Item, reader: &mut Reader) -> Result<Vec<Item>, String> {
        let Some((document, sheet)) = item.document.as_ref().zip(item.drawn.sheet) else { return Ok(Vec::new()) };
        let page = item.drawn.area.px().size().max(Vec2::ONE);
        let scale = self.scale.unwrap_or(USUAL_SCALE.max(SIDE_MIN_PX / page.max_element()));
        let scale =
            scale.min(PICTURE_SIDE_MAX_PX as f32 / page.min_element()).min(PAGE_SIDE_MAX_PX / page.max_element());
        let page_size = (page * scale).round().as_uvec2().max(UVec2::ONE);
        let along = if page_size.x > page_size.y { UVec2::X } else { UVec2::Y };

        let mut pictures = Vec::new();
        for start in (0..page_size.max_element()).step_by(PICTURE_SIDE_MAX_PX as usize) {
            let corner = along * start;
            let size = (page_size - corner).min(UVec2::splat(PICTURE_SIDE_MAX_PX));
            let drawing = Drawing {
                page: sheet.page,
                page_size: page_size.into(),
                corner: corner.into(),
                size: size.as_u16vec2().into(),
                is_packed: true,
                fallback_font: None,
            };
            let name = item.drawn.name();
            let picture =
                reader.draw(document, drawing).await.map_err(|error| format!("“{name}” can't be drawn: {error}"))?;
            let shares = Rect {
                min: corner.as_vec2() / page_size.as_vec2(),
                max: (corner + size).as_vec2() / page_size.as_vec2(),
            };
            let drawn = item.drawn.area.part(shares).and_then(|area| Drawn::picture(area, Look::PICTURE).ok());
            pictures.extend(drawn.map(|drawn| Item {
                ties: Ties { group: None, is_locked: true },
                picture: Some(picture.bytes),
                ..Drawn { lies_on: Some(item.id), ..drawn }.into()
            }));
        }
        Ok(pictures)
    }
}
