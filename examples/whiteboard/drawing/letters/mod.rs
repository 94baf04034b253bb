//! Draws text as the outlines of its letters, so that it is sharp at every zoom.

mod breaks;
mod cache;
#[cfg(not(target_arch = "wasm32"))]
mod caret;
mod excalidraw;
mod line;
mod outlines;
mod shaping;
mod stems;
#[cfg(test)]
pub mod tests;

#[cfg(not(target_arch = "wasm32"))]
pub use shaping::{is_right_to_left, needs_shaping};
pub use stems::Stems;

use super::{
    Triangles,
    fonts::{Face, File},
};
use crate::board::{Align, LINE_HEIGHT, Look, ShapeKind, Typeface};
use bevy::prelude::*;
pub use line::Letter;
use line::{BOX, Glyph, Line};
use std::{borrow::Cow, collections::BTreeSet, f32::consts::FRAC_1_SQRT_2, ops::Range, sync::Arc};

/// Text is legible if its font size is at least this many times the tolerance: four pixels on screen.
const LEGIBLE: f32 = 40.0;
/// The height of small letters without ascenders, as a share of the font size.
const X_HEIGHT: f32 = 0.55;
/// The space between a shape's line and the text inside it, in board pixels.
pub const PADDING_PX: f32 = 8.0;
/// The baseline's distance from the top of its line, as a share of the font size.
const BASELINE: f32 = 0.95;
/// The height of the line that stands for a letter until its font arrives, as a share of the font size.
const PLACEHOLDER_HEIGHT: f32 = 0.1;

/// The font of a text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Font {
    /// The font of the panels.
    Plain,
    Handwriting,
    /// All letters are equally wide.
    Mono,
    /// One of Excalidraw's fonts, with its kerning, its distances and its rules for breaking lines.
    Excalidraw(Face),
}

impl Font {
    pub fn of(look: &Look) -> Self {
        match look.shown_typeface() {
            Typeface::Mono => Self::Mono,
            Typeface::Hand => Self::Handwriting,
            Typeface::Sans => Self::Plain,
            Typeface::Nunito | Typeface::Matching => Self::Excalidraw(Face::Nunito),
            Typeface::Excalifont => Self::Excalidraw(Face::Excalifont),
            Typeface::Cascadia => Self::Excalidraw(Face::Cascadia),
            Typeface::Virgil => Self::Excalidraw(Face::Virgil),
            Typeface::Helvetica => Self::Excalidraw(Face::Helvetica),
            Typeface::ComicShanns => Self::Excalidraw(Face::ComicShanns),
            Typeface::LilitaOne => Self::Excalidraw(Face::LilitaOne),
        }
    }

    /// Returns every font.
    pub fn all() -> impl Iterator<Item = Self> {
        let others = Face::ALL.into_iter().filter(|face| *face < Face::Mono).map(Self::Excalidraw);
        [Self::Plain, Self::Handwriting, Self::Mono].into_iter().chain(others)
    }

    /// Returns the distance between two lines, as a share of the font size.
    pub fn line_height(self) -> f32 {
        if let Self::Excalidraw(face) = self { excalidraw::line_height(face) } else { LINE_HEIGHT }
    }

    fn baseline(self) -> f32 {
        if let Self::Excalidraw(face) = self { excalidraw::baseline(face) } else { BASELINE }
    }

    /// Returns the space between a shape's line and the text inside it, in board pixels.
    pub fn padding(self) -> f32 {
        if let Self::Excalidraw(_) = self { excalidraw::PADDING_PX } else { PADDING_PX }
    }

    /// Returns the font's own file.
    pub fn face(self) -> Face {
        match self {
            Self::Plain => Face::Inter,
            Self::Handwriting => Face::PatrickHand,
            Self::Mono => Face::Mono,
            Self::Excalidraw(face) => face,
        }
    }

    /// Returns the fonts that are searched for a letter. Letters that the font lacks are plain.
    pub fn faces(self) -> Vec<Face> {
        let own = Some(self.face()).filter(|face| *face != Face::Inter);
        own.into_iter().chain(Face::ALL.into_iter().filter(|face| *face >= Face::Inter)).collect()
    }

    /// Requests the font files for a text, and returns their states.
    pub fn request(self, text: &str) -> Vec<File> {
        let others = text.chars().filter(|letter| !letter.is_ascii()).map(|letter| self.letter(letter).0.face);
        others.chain([self.face()]).collect::<BTreeSet<_>>().into_iter().map(Face::request).collect()
    }

    /// Returns whether a page may have to fetch a file before it can draw a text.
    pub fn may_fetch(self, text: &str) -> bool {
        !matches!(self.face(), Face::Inter | Face::PatrickHand | Face::Nunito) || !text.is_ascii()
    }

    /// Returns the size of a text, as a multiple of the font size.
    pub fn measure(self, text: &str) -> Vec2 {
        size(self, &self.rows(text, None))
    }

    /// Lays out a text that fills an area, in board pixels.
    pub fn inside(self, text: &str, area: Rect) -> Layout<'_> {
        let rows = self.rows(text, None);
        let scale = area.size() / size(self, &rows);
        let left = |row: &Row| if row.is_right_to_left { area.max.x - row.line.width * scale.x } else { area.min.x };
        Layout::new(self, rows, scale, area.min.y, left)
    }

    /// Lays out a text around a point, broken into lines of this width. All lengths are in board pixels.
    pub fn centered(self, text: &str, font_size: f32, center: Vec2, width: f32) -> Layout<'_> {
        let rows = self.rows(text, Some(width / font_size));
        let top = center.y - size(self, &rows).y * font_size / 2.0;
        Layout::new(self, rows, Vec2::splat(font_size), top, |row| center.x - row.line.width * font_size / 2.0)
    }

    /// Returns how wide the lines inside a shape may be, in board pixels. A long word may reach beyond the part that is
    /// meant for text, so that it isn't broken.
    pub fn label_width(self, text: &str, font_size: f32, kind: ShapeKind, area: Rect) -> f32 {
        if let Self::Excalidraw(_) = self {
            let inner = area.width() * label_share(kind);
            return if inner < area.width() { inner.round() } else { inner } - 2.0 * self.padding();
        }
        let [usual, full] = [label_share(kind), 1.0].map(|share| area.width() * share - 2.0 * PADDING_PX);
        if usual == full {
            return full;
        }
        let line = |paragraph| Line::new(self, paragraph, shaping::is_right_to_left(paragraph));
        let words = text.split('\n').map(|paragraph| breaks::widest_word(paragraph, &line(paragraph)));
        (words.fold(0.0, f32::max) * font_size + 1.0).max(usual).min(full)
    }

    /// Lays out the beginning of a text above an area, as far as it fits into one line. All lengths are in board pixels.
    pub fn above(self, text: &str, font_size: f32, area: Rect) -> Layout<'_> {
        let mut rows = self.rows(text, Some(area.width() / font_size));
        if let [first, _, ..] = &mut rows[..] {
            first.line = Line::new(self, &format!("{}…", first.text), first.is_right_to_left);
            rows.truncate(1);
        }
        Layout::new(self, rows, Vec2::splat(font_size), area.min.y - LINE_HEIGHT * font_size, |_| area.min.x)
    }

    /// Breaks a text into lines that are at most this wide, as a multiple of the font size. Longer words are broken, too.
    pub fn wrapped(self, text: &str, width_max: f32) -> Vec<&str> {
        self.rows(text, Some(width_max)).iter().map(|row| row.text).collect()
    }

    /// Returns the first letter of a text that the fonts lack. It is drawn as a box.
    pub fn first_missing(self, text: &str) -> Option<char> {
        text.chars()
            .find(|letter| !letter.is_control() && *letter != BOX && self.letter(*letter).0 == self.letter(BOX).0)
    }

    fn rows(self, text: &str, width_max: Option<f32>) -> Vec<Row<'_>> {
        let (mut rows, mut start) = (Vec::new(), 0);
        for paragraph in text.split('\n') {
            let is_right_to_left = shaping::is_right_to_left(paragraph);
            let whole = Line::new(self, paragraph, is_right_to_left);
            let row = |part: Range<usize>| {
                let (start, text) = (start + part.start, &paragraph[part]);
                let line = if text == paragraph { whole.clone() } else { Line::new(self, text, is_right_to_left) };
                Row { text, start, line, is_right_to_left, corner: Vec2::ZERO }
            };
            match width_max {
                Some(width) if matches!(self, Self::Excalidraw(_)) => {
                    rows.extend(excalidraw::lines(paragraph, &whole, width).into_iter().map(row))
                }
                Some(width) => rows.extend(breaks::lines(paragraph, &whole, width).into_iter().map(row)),
                None => rows.push(row(0..paragraph.len())),
            }
            start += paragraph.len() + 1;
        }
        rows
    }
}

/// Returns the share of a shape's width and height that the largest rectangle inside it has.
pub fn label_share(kind: ShapeKind) -> f32 {
    match kind {
        ShapeKind::Ellipse => FRAC_1_SQRT_2,
        ShapeKind::Diamond => 0.5,
        _ => 1.0,
    }
}

/// A line with its place in a text and on the board.
struct Row<'a> {
    text: &'a str,
    /// The line's offset in the whole text, in bytes.
    #[cfg_attr(target_arch = "wasm32", expect(dead_code, reason = "browsers draw the caret"))]
    start: usize,
    line: Arc<Line>,
    is_right_to_left: bool,
    /// The top left corner, in board pixels.
    corner: Vec2,
}

fn size(font: Font, rows: &[Row]) -> Vec2 {
    Vec2::new(rows.iter().map(|row| row.line.width).fold(0.2, f32::max), rows.len() as f32 * font.line_height())
}

/// Returns the share of the free space that lies before an aligned text.
pub fn share_before(align: Align) -> f32 {
    match align {
        Align::Start => 0.0,
        Align::Middle => 0.5,
        Align::End => 1.0,
    }
}

/// A line of a [`Layout`], in board pixels.
#[derive(Clone, Debug, PartialEq)]
pub struct TextLine<'a> {
    pub text: Cow<'a, str>,
    pub left: f32,
    pub baseline: f32,
    pub width: f32,
    pub is_right_to_left: bool,
}

/// A text on the board.
pub struct Layout<'a> {
    font: Font,
    rows: Vec<Row<'a>>,
    /// The font size in both directions, in board pixels.
    scale: Vec2,
}

impl<'a> Layout<'a> {
    fn new(font: Font, mut rows: Vec<Row<'a>>, scale: Vec2, top: f32, left: impl Fn(&Row) -> f32) -> Self {
        for (number, row) in rows.iter_mut().enumerate() {
            row.corner = Vec2::new(left(row), top + number as f32 * font.line_height() * scale.y);
        }
        Self { font, rows, scale }
    }

    /// Aligns the lines between two places on the `x` axis. Without an alignment, they stay where they are.
    pub fn aligned(mut self, align: Option<Align>, left: f32, right: f32) -> Self {
        if let Some(share) = align.map(share_before) {
            for row in &mut self.rows {
                row.corner.x = left + (right - left - row.line.width * self.scale.x) * share;
            }
        }
        self
    }

    pub fn with_top(mut self, top: f32) -> Self {
        let by = top - self.rows[0].corner.y;
        self.rows.iter_mut().for_each(|row| row.corner.y += by);
        self
    }

    pub fn lines(&self) -> impl Iterator<Item = TextLine<'a>> {
        self.rows.iter().map(|row| TextLine {
            text: row.text.into(),
            left: row.corner.x,
            baseline: row.corner.y + self.font.baseline() * self.scale.y,
            width: row.line.width * self.scale.x,
            is_right_to_left: row.is_right_to_left,
        })
    }

    /// Returns the pieces of the lines that remain without these [clusters](Self::clusters).
    pub fn lines_without(&self, hidden: &BTreeSet<usize>) -> Vec<TextLine<'a>> {
        if hidden.is_empty() {
            return self.lines().collect();
        }
        let mut clusters = self.clusters().enumerate().peekable();
        let mut pieces = Vec::new();
        for line in self.lines() {
            let is_in_line =
                |(_, cluster): &(usize, Cluster)| (cluster.start.y - line.baseline).abs() < self.scale.y / 2.0;
            let mut own: Vec<_> = std::iter::from_fn(|| clusters.next_if(is_in_line)).collect();
            for run in own.split_mut(|(number, _)| hidden.contains(number)) {
                let Some(left) = run.first().map(|(_, cluster)| cluster.start.x) else { continue };
                // They are slices of the line's text, so this is the order in which they were typed.
                run.sort_by_key(|(_, cluster)| cluster.text.as_ptr());
                let text = run.iter().map(|(_, cluster)| cluster.text).collect();
                pieces.push(TextLine { text, left, width: run.iter().map(|(_, cluster)| cluster.width).sum(), ..line });
            }
        }
        pieces
    }

    pub fn clusters(&self) -> impl Iterator<Item = Cluster<'a>> {
        self.rows.iter().flat_map(move |row| {
            let starts: BTreeSet<_> = row.line.glyphs.iter().map(|glyph| glyph.source).collect();
            let place = move |left: f32, offset: Vec2| {
                row.corner + (Vec2::new(left, self.font.baseline()) + offset) * self.scale
            };
            row.line.glyphs.chunk_by(|one, next| one.source == next.source).map(move |glyphs| {
                let source = glyphs[0].source;
                let end = starts.range(source + 1..).next().copied().unwrap_or(row.text.len());
                Cluster {
                    text: row.text.get(source..end).unwrap_or_default(),
                    glyphs: glyphs.iter().map(|glyph| (glyph.letter, place(glyph.left, glyph.offset))).collect(),
                    start: place(glyphs[0].left, Vec2::ZERO),
                    width: glyphs.iter().map(|glyph| glyph.width).sum::<f32>() * self.scale.x,
                }
            })
        })
    }

    /// Returns the glyph of a space, and its width as a share of the font size.
    pub fn blank(&self) -> (Letter, f32) {
        self.font.letter(' ')
    }

    /// Returns the font size in both directions. They differ if the text is stretched.
    pub fn font_size(&self) -> Vec2 {
        self.scale
    }

    /// Returns the rectangle around all lines.
    pub fn bounds(&self) -> Rect {
        self.rows.iter().fold(Rect::EMPTY, |all, row| all.union(self.area_of(row)))
    }

    fn area_of(&self, row: &Row) -> Rect {
        Rect::from_corners(row.corner, row.corner + Vec2::new(row.line.width, self.font.line_height()) * self.scale)
    }

    /// Returns the letters' triangles. Requests the fonts that haven't arrived, and draws placeholders for their letters.
    #[cfg(not(target_arch = "wasm32"))]
    pub fn letters(&self, tolerance: f32) -> Triangles {
        self.letters_with_stems(tolerance).0
    }

    /// Also returns how to make them bolder.
    pub fn letters_with_stems(&self, tolerance: f32) -> (Triangles, Stems) {
        let doublings = outlines::doublings(tolerance / self.scale.y);
        let (mut triangles, mut stems) = (Triangles::new(), Stems::new(self.scale.min_element()));
        for row in &self.rows {
            for run in row.line.glyphs.chunk_by(|a, b| a.letter.face == b.letter.face) {
                let Some(file) = run[0].letter.face.request().bytes() else {
                    self.add_bar(&mut triangles, row, run, PLACEHOLDER_HEIGHT);
                    stems.outwards.resize(triangles.vertices.len(), [0; 2]);
                    continue;
                };
                for glyph in run {
                    let pen = Vec2::new(glyph.left, self.font.baseline()) + glyph.offset;
                    let place = |at| row.corner + (pen + at) * self.scale;
                    outlines::append((&mut triangles, &mut stems), file, glyph.letter, doublings, place);
                }
            }
        }
        (triangles, stems)
    }

    /// Returns whether a point lies on one of the lines.
    pub fn contains(&self, at: Vec2) -> bool {
        self.rows.iter().any(|row| self.area_of(row).contains(at))
    }

    /// Returns whether people can read the text with this tolerance.
    pub fn is_legible(&self, tolerance: f32) -> bool {
        self.scale.y >= LEGIBLE * tolerance
    }

    /// Returns a bar for each word, for a text that is too small to be read.
    pub fn bars(&self) -> Triangles {
        let mut triangles = Triangles::new();
        for row in &self.rows {
            for word in row.line.glyphs.split(|glyph| row.text.as_bytes().get(glyph.source) == Some(&b' ')) {
                self.add_bar(&mut triangles, row, word, X_HEIGHT);
            }
        }
        triangles
    }

    fn add_bar(&self, triangles: &mut Triangles, row: &Row, glyphs: &[Glyph], height: f32) {
        let Some((first, last)) = glyphs.first().zip(glyphs.last()) else { return };
        let (left, right, top) = (first.left, last.left + last.width, self.font.baseline() - height);
        let corners = [(left, top), (right, top), (right, self.font.baseline()), (left, self.font.baseline())];
        let index = triangles.vertices.len() as u32;
        triangles.vertices.extend(corners.map(|at| (row.corner + Vec2::from(at) * self.scale).to_array()));
        triangles.indices.extend([0, 1, 2, 0, 2, 3].map(|corner| index + corner));
    }
}

/// Letters that are drawn together, such as one with its marks. Positions are on the baseline, in board pixels.
pub struct Cluster<'a> {
    pub text: &'a str,
    pub glyphs: Vec<(Letter, Vec2)>,
    pub start: Vec2,
    pub width: f32,
}
