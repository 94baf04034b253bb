//! Chooses and places the glyphs of a line. In most scripts, each letter is one glyph, and they stand side by side.

use super::{
    Font,
    cache::{Cache, lock},
    excalidraw, shaping,
};
use crate::drawing::fonts::Face;
use bevy::math::Vec2;
use skrifa::{
    GlyphId, MetadataProvider,
    instance::{LocationRef, Size},
};
use std::sync::{Arc, Mutex};

/// The letters that have been looked up, with their widths, because reading the fonts' tables is slow.
static KNOWN: Mutex<Cache<(Font, char), (Letter, f32)>> = Mutex::new(Cache::new(KNOWN_MAX));
const KNOWN_MAX: usize = 50_000;
/// What stands for a letter that the fonts lack. Their own sign for that is blank.
pub const BOX: char = '□';

/// A letter in the font that has it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Letter {
    pub face: Face,
    pub glyph: GlyphId,
}

/// A letter in a line. Lengths are shares of the font size.
pub struct Glyph {
    pub letter: Letter,
    /// The byte in the line's text at which the glyph's cluster begins.
    pub source: usize,
    pub left: f32,
    pub width: f32,
    /// How much of the width is due to the letter before.
    pub kerning: f32,
    /// How far the outline is moved, for example to put a mark above its letter.
    pub offset: Vec2,
    #[cfg_attr(target_arch = "wasm32", expect(dead_code, reason = "browsers draw the caret"))]
    pub is_right_to_left: bool,
}

/// Glyphs from left to right.
#[derive(Default)]
pub struct Line {
    pub glyphs: Vec<Glyph>,
    pub width: f32,
}

impl Line {
    /// `is_right_to_left` is the direction of the paragraph that the line belongs to.
    pub fn new(font: Font, text: &str, is_right_to_left: bool) -> Arc<Self> {
        if is_right_to_left || shaping::needs_shaping(text) {
            return shaping::shape(font, text, is_right_to_left);
        }
        let mut line = Self { glyphs: Vec::with_capacity(text.len()), width: 0.0 };
        let mut before = None;
        let mut letters = text.char_indices().peekable();
        while let Some((source, mut letter)) = letters.next() {
            // Some systems write an accent after its letter.
            while let Some(joined) = letters.peek().and_then(|(_, accent)| font.joined(letter, *accent)) {
                letter = joined;
                letters.next();
            }
            let (found, width) = font.letter(letter);
            let is_kerned = font == Font::Excalidraw(found.face) && width > 0.0;
            let pair = std::mem::replace(&mut before, is_kerned.then_some(letter)).filter(|_| is_kerned);
            let kerning = pair.map_or(0.0, |before| excalidraw::kerning(found.face, [before, letter]));
            line.push((found, width + kerning), source, Vec2::X * kerning, false);
            line.glyphs.last_mut().into_iter().for_each(|glyph| glyph.kerning = kerning);
        }
        Arc::new(line)
    }

    pub fn push(&mut self, (letter, width): (Letter, f32), source: usize, offset: Vec2, is_right_to_left: bool) {
        self.glyphs.push(Glyph { letter, source, left: self.width, width, kerning: 0.0, offset, is_right_to_left });
        self.width += width;
    }
}

impl Font {
    fn joined(self, letter: char, accent: char) -> Option<char> {
        if accent.is_ascii() {
            return None;
        }
        unicode_normalization::char::compose(letter, accent)
            .filter(|joined| self.letter(*joined).0 != self.letter(BOX).0)
    }

    /// Returns a letter, and its width as a share of the font size. Unknown letters are boxes.
    pub(super) fn letter(self, letter: char) -> (Letter, f32) {
        if is_invisible(letter) {
            return (self.letter(' ').0, 0.0);
        }
        *lock(&KNOWN).get((self, letter), || {
            let found = self.faces().iter().find_map(|&face| Some(Letter { face, glyph: face.glyph(letter)? }));
            let unknown = || Letter { face: Face::Inter, glyph: Face::Inter.glyph(BOX).unwrap_or(GlyphId::NOTDEF) };
            let found = found.unwrap_or_else(unknown);
            if self == Self::Excalidraw(found.face) {
                return ((found, excalidraw::width(found.face, &[letter])), 1);
            }
            let metrics = found.face.metrics().glyph_metrics(Size::new(1.0), LocationRef::default());
            ((found, metrics.advance_width(found.glyph).unwrap_or(0.5)), 1)
        })
    }
}

/// Joiners, direction marks, variation selectors and skin tones only modify their neighbours.
fn is_invisible(letter: char) -> bool {
    matches!(letter, '\u{61c}' | '\u{200b}'..='\u{200f}' | '\u{fe00}'..='\u{fe0f}' | '\u{1f3fb}'..='\u{1f3ff}')
        || shaping::is_override(letter)
}
