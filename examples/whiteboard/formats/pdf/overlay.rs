//! Changes the pages of a document in ways that need the board's fonts: writes the values of form fields, and replaces pages with
//! their pictures.

use super::{Document, POINTS_PER_PX, PagePictures, Reader, fallback_font, writer::Writer};
use crate::{
    board::{Align, Area, Content, Drawn, Look, ShapeKind, Typeface},
    drawing::letters::Font,
    formats::{Difference, Item},
    platform::pdf_worker::messages::{FieldValue, Original},
};
use bevy::math::{Rect, Vec2};
use bytes::Bytes;

/// The pixels of a page's picture for each of the board's. That makes 192 to an inch.
const PICTURE_SCALE: f32 = 2.0;
/// A value that doesn't fit into its field is wrapped again at this many smaller sizes.
const SHRINKING_STEPS: usize = 20;

pub enum Overlay<'a> {
    /// The original page, with these texts on it.
    Values(&'a [FieldValue]),
    /// Only a picture of the page.
    Picture,
}

pub async fn apply<'a>(file: &Bytes, overlay_of: impl Fn(usize) -> Overlay<'a>) -> Result<Bytes, String> {
    let mut reader = Reader::default();
    let sizes: Vec<Vec2> = reader.open(file).await?.sizes.into_iter().map(|points| points / POINTS_PER_PX).collect();
    let document = Document { file: file.clone(), sizes, ..Document::default() };
    let all: Vec<u16> = (0..document.sizes.len() as u16).collect();
    let sheets = document.lay_out(&all).map_err(|error| error.to_string())?;
    let mut writer = Writer::default();
    let mut originals = Vec::new();
    for ((page, mut sheet), size) in all.into_iter().zip(sheets).zip(&document.sizes) {
        let items = match overlay_of(page.into()) {
            Overlay::Values(values) => {
                originals.push(Some(Original { document: 0, page, quarter_turns: 0 }));
                for value in values {
                    fallback_font::wait_for(&value.text).await?;
                }
                values.iter().filter_map(|value| text_of(value, *size)).map(Item::from).collect()
            }
            Overlay::Picture => {
                originals.push(None);
                // Far from the origin, the page's size would be rounded.
                sheet.shift(-sheet.drawn.area.px().min);
                PagePictures { scale: Some(PICTURE_SCALE) }.draw(&sheet, &mut reader).await?
            }
        };
        writer.add_page(Rect { min: Vec2::ZERO, max: *size }, 0.0, &Vec::from_iter(&items), None, 1.0).await?;
    }
    let writing = Bytes::from(writer.finish()?);
    if originals.iter().all(Option::is_none) {
        return Ok(writing);
    }
    Ok(reader.underlay(&writing, vec![file.clone()], originals).await?.file)
}

/// Returns what the board can't show of a value.
pub fn differences(value: &FieldValue) -> impl Iterator<Item = Difference> + use<> {
    Difference::of_text(&value.text, &look_of(value))
}

fn look_of(value: &FieldValue) -> Look {
    let text_align = (value.alignment > 0.0).then_some(if value.alignment < 1.0 { Align::Middle } else { Align::End });
    Look { typeface: Some(Typeface::Sans), text_align, ..Look::plain(value.color, 1) }
}

/// Fits a value into its field, on a page of this size.
fn text_of(value: &FieldValue, page: Vec2) -> Option<Drawn> {
    let [left, top, right, bottom] = value.area;
    let field = Rect::from_corners(Vec2::new(left, top) * page, Vec2::new(right, bottom) * page);
    let whole = Content::tidied(&value.text)?;
    let lines_at = |size: f32| match value.wraps {
        true => Font::Plain.wrapped(whole.as_str(), field.width() / size).join("\n"),
        false => whole.as_str().to_owned(),
    };
    let mut sizes =
        std::iter::successors(Some(value.size.abs() * page.y), |size| Some(size * 0.9)).take(SHRINKING_STEPS);
    let fits = |size: &f32| (Font::Plain.measure(&lines_at(*size)) * *size).cmple(field.size()).all();
    let size = sizes.clone().find(fits).or_else(|| sizes.nth(SHRINKING_STEPS - 1))?;
    let text = Content::tidied(&lines_at(size))?;
    let extent = (Font::Plain.measure(text.as_str()) * size).min(field.size());
    let corner = field.min + (field.size() - extent) * Vec2::new(value.alignment, if value.wraps { 0.0 } else { 0.5 });
    Drawn::shape(ShapeKind::Text, Area::between(corner, corner + extent)?, look_of(value), Some(text)).ok()
}
