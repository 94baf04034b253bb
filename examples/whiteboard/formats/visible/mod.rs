//! Reduces elements to what can be seen of them, for the formats that keep elements apart. A PNG picture has nothing else.
//!
//! An element stays only as far as painting it changes the finished picture. So it doesn't matter what covers it.

mod letters;
mod lines;
mod neighbours;
mod pictures;
mod sight;

use super::{
    Item,
    painter::{Canvas, Fill, PicturePainter},
    picture_file::PictureError,
    visible_part,
};
use crate::{
    board::{Drawn, Rgb},
    drawing::{
        self, hit,
        paint::{layout, text_color},
    },
};
use bevy::math::Rect;
use neighbours::Neighbours;
use sight::Sight;
use std::cell::OnceCell;
use tiny_skia::Color;

/// A letter is judged with at least this many pixels for its font size, and anything else at the board's own resolution.
const FONT_SIZE_PX: f32 = 40.0;
/// The limits of the picture in which one element is judged.
const SIDE_MAX_PX: f32 = 8_000.0;
const PIXELS_MAX: f32 = 4e6;
/// Two colours are clearly different if one of their channels differs by this much.
const CONTRAST: u8 = 32;

/// Returns what can be seen of elements within a `view`. They are ordered from bottom to top. Without paper, anything may
/// lie beneath them.
pub async fn visible(items: &[&Item], view: Rect, paper: Option<Rgb>) -> Result<Vec<Item>, String> {
    let mut judge = Judge {
        items,
        view,
        paper,
        neighbours: Neighbours::new(items.iter().map(|item| drawing::bounds(&item.drawn).intersect(view))),
        fills: items.iter().map(|_| OnceCell::new()).collect(),
        pictures: PicturePainter::default(),
        are_gone: vec![false; items.len()],
    };
    let mut shown = Vec::new();
    for number in 0..items.len() {
        let parts = judge.parts_of(number).await.map_err(|error| error.to_string())?;
        // A hidden element mustn't take the contrast from its copy above it.
        judge.are_gone[number] = parts.is_empty();
        shown.extend(parts);
    }
    Ok(shown)
}

struct Judge<'a> {
    items: &'a [&'a Item],
    view: Rect,
    paper: Option<Rgb>,
    neighbours: Neighbours,
    fills: Vec<OnceCell<Vec<Fill>>>,
    pictures: PicturePainter,
    are_gone: Vec<bool>,
}

impl Judge<'_> {
    /// Returns the element without its hidden parts, followed by a picture of what couldn't be cut out exactly.
    async fn parts_of(&mut self, number: usize) -> Result<Vec<Item>, PictureError> {
        let item = self.items[number];
        let neighbours = self.neighbours.of(number);
        if self.is_plainly_shown(number, &neighbours) {
            return Ok(vec![item.clone()]);
        }
        let Some(blank) = self.blank_canvas(item) else { return Ok(Vec::new()) };
        let mut below = blank.clone();
        if let Some([red, green, blue]) = self.paper {
            below.pixels.fill(Color::from_rgba8(red, green, blue, u8::MAX));
        }
        let mut above = blank.clone();
        for other in neighbours {
            if !self.are_gone[other] {
                self.paint(if other < number { &mut below } else { &mut above }, other).await?;
            }
        }
        let sight = Sight::new(&above, self.view, item.drawn.clip);

        let mut painted = below.clone();
        self.paint(&mut painted, number).await?;
        match &item.picture {
            _ if !sight.changes(&below, &painted).values.contains(&true) => Ok(Vec::new()),
            Some(file) => Ok(Vec::from_iter(pictures::cut(item, file, &sight).await?)),
            None if layout(&item.drawn).is_some() => Ok(letters::cut(item, &sight, below, blank)),
            None => Ok(Vec::from_iter(lines::cut(item, &sight, blank))),
        }
    }

    /// Returns whether nothing touches the element that could hide a part of it.
    fn is_plainly_shown(&self, number: usize, neighbours: &[usize]) -> bool {
        let Item { drawn, picture, fields, .. } = self.items[number];
        let is_whole = drawn.clip.is_none() && drawn.look.opacity() >= 0.3 && hit::encloses(self.view, drawn.bounds());
        if picture.is_some() {
            let is_cropped = fields.as_ref().and_then(visible_part).is_some();
            return is_whole && !is_cropped && neighbours.iter().all(|other| *other < number);
        }
        let differ = |one: Rgb, other: Rgb| one.iter().zip(other).any(|(one, other)| one.abs_diff(other) >= CONTRAST);
        let has_clear_ink = self.paper.is_none_or(|paper| differ(drawn.look.color, paper));
        let behind_text = self.paper.into_iter().chain(drawn.look.fill);
        let has_clear_text = drawn.text.is_none() || { behind_text }.all(|behind| differ(text_color(drawn), behind));
        is_whole && neighbours.is_empty() && has_clear_ink && has_clear_text
    }

    /// Returns `None` if the element is out of sight.
    fn blank_canvas(&self, Item { drawn, .. }: &Item) -> Option<Canvas> {
        // A letter on the edge is measured as a whole.
        let font_size = layout(drawn).map(|layout| layout.font_size().abs().max_element());
        let shown = Some(drawing::bounds(drawn).intersect(self.view)).filter(|area| !area.is_empty())?;
        let area = shown.inflate(font_size.unwrap_or(1.0));
        let wanted = font_size.map_or(1.0, |size| (FONT_SIZE_PX / size).max(1.0));
        let limit = (SIDE_MAX_PX / area.size().max_element()).min((PIXELS_MAX / area.size().element_product()).sqrt());
        Canvas::new(area.min, area.size() * wanted.min(limit), wanted.min(limit))
    }

    async fn paint(&mut self, canvas: &mut Canvas, number: usize) -> Result<(), PictureError> {
        let item = self.items[number];
        match &item.picture {
            Some(file) => self.pictures.paint(canvas, item, file).await?,
            None => canvas.paint(self.fills[number].get_or_init(|| Fill::all_of(&item.drawn)), &item.drawn),
        }
        Ok(())
    }
}

/// Returns an element as it would be without its frame.
fn unclipped(drawn: &Drawn) -> Drawn {
    Drawn { clip: None, ..drawn.clone() }
}
