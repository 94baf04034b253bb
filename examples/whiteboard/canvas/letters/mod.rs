//! Draws text as the outlines of its letters, so that it is sharp at every zoom.

use super::tessellation::{self, Triangles};
use crate::{
    board::{LINE_HEIGHT, Look},
    panels::fonts,
};
use bevy::prelude::*;
use lyon_tessellation::{math::point, path::path::Builder};
use skrifa::{
    FontRef, GlyphId, MetadataProvider,
    instance::{LocationRef, Size},
    outline::{DrawSettings, OutlinePen},
};
use std::{
    collections::BTreeMap,
    sync::{LazyLock, Mutex, PoisonError},
};

static INTER: LazyLock<FontRef> = LazyLock::new(|| font(fonts::INTER));
static PATRICK_HAND: LazyLock<FontRef> = LazyLock::new(|| font(fonts::PATRICK_HAND));
static EMOJI: LazyLock<FontRef> = LazyLock::new(|| font(fonts::EMOJI));
/// The triangles of the letters that have been used, for a font size of [`SIZE`], and for each number of times that the
/// tolerance has been doubled.
static LETTERS: Mutex<BTreeMap<(Letter, u8), Triangles>> = Mutex::new(BTreeMap::new());
/// The letters that have been looked up, with their widths, because reading the font's tables is slow.
static KNOWN: Mutex<BTreeMap<(Font, char), (Letter, f32)>> = Mutex::new(BTreeMap::new());
/// The font size at which letters are tessellated.
const SIZE: f32 = 64.0;
/// The maximum distance between the triangles' edge and a letter of that size.
const TOLERANCE: f32 = 0.15;
/// How often the tolerance can be doubled. Beyond that, letters lose their shape.
const DOUBLINGS_MAX: f32 = 4.0;
/// Text is legible if its font size is at least this many times the tolerance: four pixels on screen.
const LEGIBLE: f32 = 40.0;
/// The height of small letters without ascenders, as a share of the font size.
const X_HEIGHT: f32 = 0.55;
/// The space between a shape's line and the text inside it, in board pixels.
pub const PADDING_PX: f32 = 8.0;
/// The baseline's distance from the top of its line, as a share of the font size.
const BASELINE: f32 = 0.95;
/// What stands for a letter that the fonts lack. Their own sign for that is blank.
const BOX: char = '□';

/// The font of a text.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Font {
    /// The font of the panels.
    Plain,
    Handwriting,
}

/// A letter in the font that has it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Letter {
    face: Face,
    glyph: GlyphId,
}

/// A font file.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Face {
    Inter,
    PatrickHand,
    Emoji,
}

impl Font {
    pub fn of(look: &Look) -> Self {
        if look.is_sketchy { Self::Handwriting } else { Self::Plain }
    }

    /// Returns the size of a text, as a multiple of the font size.
    pub fn measure(self, text: &str) -> Vec2 {
        let widths = text.lines().map(|line| self.width(line));
        let height = text.split('\n').count() as f32 * LINE_HEIGHT;
        Vec2::new(widths.fold(0.0, f32::max).max(0.2), height)
    }

    /// Lays out a text that fills an area, in board pixels.
    pub fn inside(self, text: &str, area: Rect) -> Layout {
        let scale = area.size() / self.measure(text);
        let lines = text.split('\n').enumerate();
        let corner = |number| area.min + Vec2::new(0.0, number as f32 * LINE_HEIGHT) * scale;
        let lines = lines.map(|(number, line)| (line.to_owned(), corner(number))).collect();
        Layout { font: self, lines, scale }
    }

    /// Lays out a text in the middle of an area, broken into lines that fit. All lengths are in board pixels.
    pub fn centered(self, text: &str, font_size: f32, area: Rect) -> Layout {
        let lines = self.wrapped(text, (area.width() - 2.0 * PADDING_PX) / font_size);
        let top = area.center().y - lines.len() as f32 * LINE_HEIGHT * font_size / 2.0;
        let lines = lines.into_iter().enumerate().map(|(number, line)| {
            let left = area.center().x - self.width(&line) * font_size / 2.0;
            (line, Vec2::new(left, top + number as f32 * LINE_HEIGHT * font_size))
        });
        Layout { font: self, lines: lines.collect(), scale: Vec2::splat(font_size) }
    }

    /// Lays out the beginning of a text above an area, as far as it fits into one line. All lengths are in board pixels.
    pub fn above(self, text: &str, font_size: f32, area: Rect) -> Layout {
        let mut lines = self.wrapped(text, area.width() / font_size);
        if lines.len() > 1 {
            lines.truncate(1);
            lines[0].push('…');
        }
        let corner = area.min - Vec2::new(0.0, LINE_HEIGHT * font_size);
        Layout {
            font: self,
            lines: lines.into_iter().map(|line| (line, corner)).collect(),
            scale: Vec2::splat(font_size),
        }
    }

    /// Breaks a text into lines that are at most this wide, as a multiple of the font size. Longer words are broken, too.
    pub fn wrapped(self, text: &str, width_max: f32) -> Vec<String> {
        let mut lines = Vec::new();
        for paragraph in text.split('\n') {
            let (mut line, mut line_width) = (String::new(), 0.0);
            for word in paragraph.split_inclusive(' ') {
                let word_width = self.width(word.trim_end());
                if line_width > 0.0 && line_width + word_width > width_max {
                    lines.push(std::mem::take(&mut line));
                    line_width = 0.0;
                }
                for letter in word.chars() {
                    let width = self.letter(letter).1;
                    if letter != ' ' && line_width > 0.0 && line_width + width > width_max {
                        lines.push(std::mem::take(&mut line));
                        line_width = 0.0;
                    }
                    line.push(letter);
                    line_width += width;
                }
            }
            lines.push(line);
        }
        lines.iter().map(|line| line.trim_end().to_owned()).collect()
    }

    /// Returns the first letter of a text that the fonts lack. It is drawn as a box.
    pub fn first_missing(self, text: &str) -> Option<char> {
        text.chars()
            .find(|letter| !letter.is_control() && *letter != BOX && self.letter(*letter).0 == self.letter(BOX).0)
    }

    fn width(self, line: &str) -> f32 {
        line.chars().map(|letter| self.letter(letter).1).sum()
    }

    /// Returns a letter, and its width as a share of the font size. Letters that the handwriting lacks have the plain
    /// font, and unknown ones are boxes.
    fn letter(self, letter: char) -> (Letter, f32) {
        // Joiners, variation selectors and skin tones only modify their neighbours.
        if matches!(letter, '\u{200b}'..='\u{200f}' | '\u{fe00}'..='\u{fe0f}' | '\u{1f3fb}'..='\u{1f3ff}') {
            return (self.letter(' ').0, 0.0);
        }
        let mut known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(found) = known.get(&(self, letter)) {
            return *found;
        }
        let faces: &[Face] = match self {
            Self::Plain => &[Face::Inter, Face::Emoji],
            Self::Handwriting => &[Face::PatrickHand, Face::Inter, Face::Emoji],
        };
        let found = faces.iter().find_map(|&face| Some(Letter { face, glyph: face.font().charmap().map(letter)? }));
        let unknown = || Letter { face: Face::Inter, glyph: INTER.charmap().map(BOX).unwrap_or(GlyphId::NOTDEF) };
        let (is_known, found) = (found.is_some(), found.unwrap_or_else(unknown));
        let metrics = found.face.font().glyph_metrics(Size::new(1.0), LocationRef::default());
        let found = (found, metrics.advance_width(found.glyph).unwrap_or(0.5));
        // What the fonts lack isn't remembered, so that people can't fill the memory with rare letters.
        if is_known {
            known.insert((self, letter), found);
        }
        found
    }
}

impl Face {
    fn font(self) -> &'static FontRef<'static> {
        match self {
            Self::Inter => &INTER,
            Self::PatrickHand => &PATRICK_HAND,
            Self::Emoji => &EMOJI,
        }
    }
}

fn font(file: &'static [u8]) -> FontRef<'static> {
    FontRef::new(file).expect("the file is a font")
}

/// A text on the board.
pub struct Layout {
    font: Font,
    /// The lines, each with its top left corner in board pixels.
    lines: Vec<(String, Vec2)>,
    /// The font size in both directions, in board pixels.
    scale: Vec2,
}

impl Layout {
    pub fn letters(&self, tolerance: f32) -> Triangles {
        let doublings = (tolerance * SIZE / self.scale.y / TOLERANCE).log2().clamp(0.0, DOUBLINGS_MAX) as u8;
        let mut triangles = Triangles::new();
        for (line, corner) in &self.lines {
            let mut pen = Vec2::new(0.0, BASELINE);
            for (letter, width) in line.chars().map(|letter| self.font.letter(letter)) {
                append(&mut triangles, (letter, doublings), |at| corner + (pen + at / SIZE) * self.scale);
                pen.x += width;
            }
        }
        triangles
    }

    /// Returns whether a point lies on one of the lines.
    pub fn contains(&self, at: Vec2) -> bool {
        let size = |line: &str| Vec2::new(self.font.width(line), LINE_HEIGHT) * self.scale;
        self.lines.iter().any(|(line, corner)| Rect::from_corners(*corner, corner + size(line)).contains(at))
    }

    /// Returns whether people can read the text with this tolerance.
    pub fn is_legible(&self, tolerance: f32) -> bool {
        self.scale.y >= LEGIBLE * tolerance
    }

    /// Returns a bar for each word, for a text that is too small to be read.
    pub fn bars(&self) -> Triangles {
        let mut triangles = Triangles::new();
        for (line, corner) in &self.lines {
            let mut x = 0.0;
            for word in line.split_inclusive(' ') {
                let right = x + self.font.width(word.trim_end());
                let (top, bottom) = (BASELINE - X_HEIGHT, BASELINE);
                let corners = [(x, top), (right, top), (right, bottom), (x, bottom)];
                let first = triangles.vertices.len() as u32;
                triangles.vertices.extend(corners.map(|at| (corner + Vec2::from(at) * self.scale).to_array()));
                triangles.indices.extend([0, 1, 2, 0, 2, 3].map(|corner| first + corner));
                x += self.font.width(word);
            }
        }
        triangles
    }
}

fn append(triangles: &mut Triangles, letter: (Letter, u8), place: impl Fn(Vec2) -> Vec2) {
    let mut letters = LETTERS.lock().unwrap_or_else(PoisonError::into_inner);
    let outline = letters.entry(letter).or_insert_with(|| tessellate(letter.0, TOLERANCE * f32::from(letter.1).exp2()));
    tessellation::append(triangles, outline, place);
}

fn tessellate(letter: Letter, tolerance: f32) -> Triangles {
    let mut outline = Outline { path: Builder::new(), is_open: false };
    let settings = DrawSettings::unhinted(Size::new(SIZE), LocationRef::default());
    if let Some(glyph) = letter.face.font().outline_glyphs().get(letter.glyph)
        && let Err(error) = glyph.draw(settings, &mut outline)
    {
        warn!("a letter could not be drawn: {error}");
    }
    outline.close();
    tessellation::fill(&outline.path.build(), tolerance)
}

/// Builds the path of a letter. In fonts, `y` grows upwards.
struct Outline {
    path: Builder,
    is_open: bool,
}

impl OutlinePen for Outline {
    fn move_to(&mut self, x: f32, y: f32) {
        self.close();
        self.path.begin(point(x, -y));
        self.is_open = true;
    }

    fn line_to(&mut self, x: f32, y: f32) {
        self.path.line_to(point(x, -y));
    }

    fn quad_to(&mut self, control_x: f32, control_y: f32, x: f32, y: f32) {
        self.path.quadratic_bezier_to(point(control_x, -control_y), point(x, -y));
    }

    fn curve_to(&mut self, from_x: f32, from_y: f32, to_x: f32, to_y: f32, x: f32, y: f32) {
        self.path.cubic_bezier_to(point(from_x, -from_y), point(to_x, -to_y), point(x, -y));
    }

    fn close(&mut self) {
        if std::mem::take(&mut self.is_open) {
            self.path.end(true);
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::board::Content;

    const EXACT: f32 = 0.025;

    #[test]
    fn letters_stay_in_their_area() {
        let area = Rect::new(100.0, 50.0, 300.0, 150.0);
        let triangles = Font::Plain.inside("Agenda\nfür Ödön", area).letters(EXACT);
        assert!(triangles.indices.len() > 300);
        let bounds = triangles.vertices.iter().map(|at| Vec2::from(*at));
        assert!(bounds.clone().all(|at| area.inflate(3.0).contains(at)), "{:?}", bounds.reduce(Vec2::max));
    }

    #[test]
    fn lines_break_between_words_or_inside_long_ones() {
        let font = Font::Handwriting;
        let width = font.measure("Two words").x + 0.01;
        assert_eq!(font.wrapped("Two words and\n\nmore", width), ["Two words", "and", "", "more"]);
        let broken = font.wrapped("Incomprehensibilities", width);
        assert!(broken.len() > 1 && broken.concat() == "Incomprehensibilities", "{broken:?}");
        assert!(broken.iter().all(|line| font.measure(line).x <= width));
        assert_eq!(font.wrapped("abc", 0.0), ["a", "b", "c"]);
    }

    #[test]
    fn a_longer_text_is_wider_and_another_line_makes_it_higher() {
        assert!(Font::Plain.measure("wide").x > Font::Plain.measure("i").x);
        assert_eq!(Font::Plain.measure("a\nb").y, 2.0 * Font::Plain.measure("a").y);
        assert_eq!(Font::Plain.measure("a\n").y, 2.0 * Font::Plain.measure("a").y);
    }

    #[test]
    fn text_becomes_simpler_with_distance() {
        let text = Font::Plain.inside("Notes for Monday", Rect::new(0.0, 0.0, 170.0, 25.0));
        let count = |tolerance| text.letters(tolerance).indices.len() / 3;
        assert!(count(1.0) < count(0.1) && count(0.1) <= count(EXACT));
        assert!(text.is_legible(0.4) && !text.is_legible(0.8));
        assert_eq!(text.bars().indices.len(), 3 * 6);
    }

    #[test]
    fn no_letter_is_more_expensive_than_estimated() {
        let letters = (' '..'\u{2400}').filter(|letter| INTER.charmap().map(*letter).is_some());
        let letters = letters.chain(EMOJI.charmap().mappings().filter_map(|(code, _)| char::from_u32(code)));
        let mut count = 0;
        for letter in letters.filter_map(|letter| Content::tidied(&letter.to_string())) {
            for font in [Font::Plain, Font::Handwriting] {
                let vertices =
                    font.inside(letter.as_str(), Rect::new(0.0, 0.0, 20.0, 20.0)).letters(EXACT).vertices.len() as u64;
                assert!(vertices <= 3 * letter.cost(), "{letter:?} has {vertices} vertices");
            }
            count += 1;
        }
        assert!(count > 500, "{count}");
    }

    #[test]
    fn emoji_are_drawn_and_missing_letters_are_found() {
        for font in [Font::Plain, Font::Handwriting] {
            assert_eq!(font.first_missing("Yes 👍🏽\n❤\u{fe0f}"), None);
            assert_eq!(font.measure("❤\u{fe0f}"), font.measure("❤"));
            assert_eq!(font.first_missing("In 東京"), Some('東'));
            assert!(!font.inside("東", Rect::new(0.0, 0.0, 20.0, 20.0)).letters(EXACT).indices.is_empty());
        }
    }
}
