//! Measures and breaks text as Excalidraw 0.18 does in a browser, so that a label has the same lines in both programs.

use super::{
    Font, breaks,
    cache::{Cache, lock},
    line::Line,
};
use crate::drawing::fonts::Face;
use harfrust::{ShapeOptions, ShaperData, UnicodeBuffer};
use std::{collections::BTreeMap, ops::Range, sync::Mutex};

/// The space between a shape's line and the text inside it, in board pixels.
pub const PADDING_PX: f32 = 5.0;
/// Lets a line fit that is exactly as wide as it may be, despite rounding.
const SLACK: f32 = 1.000_01;
const PAIRS_MAX: usize = 50_000;

pub fn line_height(face: Face) -> f32 {
    match face {
        Face::Nunito => 1.35,
        Face::Cascadia => 1.2,
        Face::Helvetica | Face::LilitaOne => 1.15,
        _ => 1.25,
    }
}

/// Returns the baseline's distance from the top of its line, as a share of the font size.
pub fn baseline(face: Face) -> f32 {
    let ascent_minus_descent = match face {
        Face::Nunito => 0.658,
        Face::Cascadia => 0.693,
        Face::Helvetica => 0.54,
        Face::LilitaOne => 0.703,
        Face::ComicShanns => 0.5,
        _ => 0.512,
    };
    (line_height(face) + ascent_minus_descent) / 2.0
}

/// Returns how much wider two letters are together than apart. That includes ligatures, although they aren't drawn.
pub fn kerning(face: Face, pair: [char; 2]) -> f32 {
    static PAIRS: Mutex<Cache<(Face, [char; 2]), f32>> = Mutex::new(Cache::new(PAIRS_MAX));
    let apart = || pair.map(|letter| Font::Excalidraw(face).letter(letter).1).iter().sum::<f32>();
    *lock(&PAIRS).get((face, pair), || (width(face, &pair) - apart(), 1))
}

/// Returns the width of some letters, as a share of the font size.
pub fn width(face: Face, letters: &[char]) -> f32 {
    static PREPARED: Mutex<BTreeMap<Face, ShaperData>> = Mutex::new(BTreeMap::new());
    let (mut prepared, mut buffer) = (lock(&PREPARED), UnicodeBuffer::new());
    let shaper = prepared.entry(face).or_insert_with(|| ShaperData::new(face.metrics())).shaper(face.metrics()).build();
    letters.iter().for_each(|letter| buffer.add(*letter, 0));
    buffer.guess_segment_properties();
    let units: i32 = shaper.shape(buffer, ShapeOptions::new()).glyph_positions().iter().map(|it| it.x_advance).sum();
    units as f32 / shaper.units_per_em() as f32
}

/// Returns the bytes of each line, without trailing spaces. `whole` is the paragraph as a single line.
pub fn lines(paragraph: &str, whole: &Line, width_max: f32) -> Vec<Range<usize>> {
    let (mut widths, mut kernings) = (vec![0.0; paragraph.len()], vec![0.0; paragraph.len()]);
    for glyph in &whole.glyphs {
        widths[glyph.source] += glyph.width - glyph.kerning;
        kernings[glyph.source] += glyph.kerning;
    }
    let trimmed = |part| breaks::trimmed(paragraph, part);
    let added = |part: Range<usize>| part.map(|at| widths[at] + kernings[at]).sum::<f32>();
    let (width_max, mut lines, mut start) = (width_max * SLACK, Vec::new(), 0);
    // Excalidraw measures a word together with its line, but adds a single letter without its kerning.
    let (mut measured, mut assumed) = (0.0, 0.0);
    for word in words(paragraph, &widths).filter(|_| whole.width > width_max) {
        let text = &paragraph[word.clone()];
        measured += added(word.clone());
        assumed = if text.chars().nth(1).is_none() { assumed + widths[word.start] } else { measured };
        if assumed <= width_max || text.starts_with(char::is_whitespace) {
            continue;
        }
        lines.extend((start < word.start).then(|| trimmed(start..word.start)));
        start = word.start;
        let (is_too_long, mut filled) = (added(word.clone()) - kernings[start] > width_max, 0.0);
        for at in word.clone().filter(|at| is_too_long && widths[*at] > 0.0) {
            if filled > 0.0 && filled + widths[at] > width_max {
                lines.push(start..at);
                (start, filled) = (at, 0.0);
            }
            filled += widths[at];
        }
        measured = added(start..word.end) - kernings[start];
        assumed = measured;
    }
    lines.push(trimmed(start..paragraph.len()));
    lines
}

/// Returns the parts that stay together if they fit into a line. Marks have no width, and stay with their letter.
fn words(paragraph: &str, widths: &[f32]) -> impl Iterator<Item = Range<usize>> {
    let mut letters = paragraph.char_indices().filter(|(at, _)| widths[*at] > 0.0).peekable();
    let pairs = std::iter::from_fn(move || Some((letters.next()?.1, *letters.peek()?)));
    let ends = pairs.filter_map(|(before, (at, after))| may_break(Class::of(before), Class::of(after)).then_some(at));
    let words = ends.chain([paragraph.len()]).scan(0, |start, end| Some(std::mem::replace(start, end)..end));
    words.filter(|word| !word.is_empty())
}

/// What a letter means for breaks. Wide letters are Chinese, Japanese or Korean.
#[derive(Clone, Copy, PartialEq)]
enum Class {
    SpaceOrEmoji,
    Hyphen,
    Opening,
    Closing,
    Wide,
    WideCurrency,
    WideOpening,
    WideClosing,
    Other,
}

impl Class {
    fn of(letter: char) -> Self {
        match letter {
            _ if letter.is_whitespace() => Self::SpaceOrEmoji,
            '-' => Self::Hyphen,
            '(' | '[' | '{' | '<' => Self::Opening,
            ')' | ']' | '}' | '>' | '.' | ',' | ':' | ';' | '!' | '?' | '/' | '…' => Self::Closing,
            ..='\u{2024}' => Self::Other,
            '\u{2600}'..='\u{27bf}' | '\u{1f300}'..='\u{1faff}' => Self::SpaceOrEmoji,
            _ if "〈《「『【〔〖〘〚〝（＜［｛｟｢".contains(letter) => Self::WideOpening,
            _ if "‥、。〉》」』】〕〗〙〛〜〞〟・！），．：；＞？］｝｠｣".contains(letter) => {
                Self::WideClosing
            }
            '＄' | '￠' | '￡' | '￥' | '￦' => Self::WideCurrency,
            '\u{3000}'..='\u{9fff}' | '\u{ac00}'..='\u{d7a3}' | '\u{ff66}'..='\u{ff9d}' => Self::Wide,
            _ => Self::Other,
        }
    }
}

fn may_break(before: Class, after: Class) -> bool {
    use Class::*;
    match (before, after) {
        (SpaceOrEmoji | Hyphen, _) | (_, SpaceOrEmoji) | (Closing, Opening) => true,
        (Opening | WideOpening, _) | (_, Closing | WideClosing) | (Wide, Hyphen) => false,
        _ => matches!(before, Wide | WideClosing) || matches!(after, Wide | WideCurrency | WideOpening),
    }
}
