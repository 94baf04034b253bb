//! Lays out lines in the scripts whose letters join, stack or run from right to left.

use super::{
    Font,
    cache::{Cache, lock},
    line::{Letter, Line},
};
use crate::drawing::fonts::Face;
use bevy::math::Vec2;
use harfrust::{Direction, Script, ShapeOptions, ShapePlan, ShaperData, UnicodeBuffer, script};
use std::{
    collections::BTreeMap,
    ops::Range,
    sync::{Arc, Mutex},
};
use unicode_bidi::{BidiClass, Level, ParagraphBidiInfo, bidi_class, get_base_direction};

/// The lines that have been shaped, by their font, direction and text.
static LINES: Mutex<Cache<(Font, bool, String), Arc<Line>>> = Mutex::new(Cache::new(LINES_BYTES_MAX));
const LINES_BYTES_MAX: usize = 8 << 20;
/// The approximate size of an empty line in that cache.
const LINE_BYTES: usize = 256;
/// What the shaper has prepared for each font and direction.
static PLANS: Mutex<BTreeMap<(Face, bool), (ShaperData, ShapePlan)>> = Mutex::new(BTreeMap::new());
/// Further marks on one letter are left out. They would pile up across the board, and take quadratic time.
const MARKS_MAX: usize = 4;
/// Pairs of signs that swap places in text that runs from right to left.
const MIRRORED: [char; 12] = ['(', ')', '[', ']', '{', '}', '<', '>', '«', '»', '‹', '›'];

/// Returns whether a text has Hebrew, Arabic, Devanagari or Thai letters.
pub fn needs_shaping(text: &str) -> bool {
    let is_shaped = |letter| matches!(letter, '\u{590}'..='\u{6ff}' | '\u{900}'..='\u{97f}' | '\u{e00}'..='\u{e7f}');
    !text.is_ascii() && text.chars().any(is_shaped)
}

pub fn is_right_to_left(paragraph: &str) -> bool {
    needs_shaping(paragraph) && get_base_direction(&*without_overrides(paragraph)) == unicode_bidi::Direction::Rtl
}

/// Returns whether a control character embeds, isolates or reverses text. The board ignores these, so that nobody can
/// disguise what a text says.
pub fn is_override(letter: char) -> bool {
    matches!(letter, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// The replacement has the same length, so all letters keep their offsets.
fn without_overrides(text: &str) -> String {
    text.replace(is_override, "\u{200b}")
}

pub fn shape(font: Font, text: &str, is_right_to_left: bool) -> Arc<Line> {
    let create = || {
        let (text, mut line) = (without_overrides(text), Line::default());
        if !text.is_empty() {
            let level = if is_right_to_left { Level::rtl() } else { Level::ltr() };
            let (levels, runs) = ParagraphBidiInfo::new(&text, Some(level)).visual_runs(0..text.len());
            for run in runs {
                add_run(&mut line, font, &letters(font, &text, run.clone()), levels[run.start].is_rtl());
            }
        }
        line.glyphs.shrink_to_fit();
        let bytes = LINE_BYTES + text.len() + size_of_val(&*line.glyphs);
        (Arc::new(line), bytes)
    };
    lock(&LINES).get((font, is_right_to_left, text.to_owned()), create).clone()
}

/// A letter with its offset in the text, and the font that has it.
type Sourced = (usize, char, Face);

/// Returns the letters in a part of a text, without surplus marks.
fn letters(font: Font, text: &str, part: Range<usize>) -> Vec<Sourced> {
    let (mut letters, mut marks) = (Vec::<Sourced>::new(), 0);
    for (at, letter) in text[part.clone()].char_indices() {
        marks = if matches!(bidi_class(letter), BidiClass::NSM | BidiClass::BN) { marks + 1 } else { 0 };
        let face = match (letter, letters.last()) {
            // Joiners are shaped with the letter before them.
            ('\u{200c}' | '\u{200d}', Some(&(.., face))) => face,
            _ => font.letter(letter).0.face,
        };
        if marks <= MARKS_MAX {
            letters.push((part.start + at, letter, face));
        }
    }
    letters
}

/// Adds letters that all run in one direction.
fn add_run(line: &mut Line, font: Font, letters: &[Sourced], is_right_to_left: bool) {
    let mut parts: Vec<_> = letters.chunk_by(|(.., a), (.., b)| a == b && script_of(*a).is_some()).collect();
    if is_right_to_left {
        parts.reverse();
    }
    for part in parts {
        let (source, letter, face) = part[0];
        if let Some(script) = script_of(face) {
            add_shaped(line, (face, script), part, is_right_to_left);
        } else {
            let mirrored = MIRRORED.iter().position(|sign| is_right_to_left && *sign == letter);
            let letter = mirrored.map_or(letter, |index| MIRRORED[index ^ 1]);
            line.push(font.letter(letter), source, Vec2::ZERO, is_right_to_left);
        }
    }
}

fn add_shaped(line: &mut Line, (face, script): (Face, Script), letters: &[Sourced], is_right_to_left: bool) {
    let direction = if is_right_to_left { Direction::RightToLeft } else { Direction::LeftToRight };
    let mut plans = lock(&PLANS);
    let (data, plan) = plans.entry((face, is_right_to_left)).or_insert_with(|| {
        let data = ShaperData::new(face.metrics());
        let plan = ShapePlan::new(&data.shaper(face.metrics()).build(), direction, Some(script), None, &[]);
        (data, plan)
    });
    let mut buffer = UnicodeBuffer::new();
    letters.iter().for_each(|&(source, letter, _)| buffer.add(letter, source as u32));
    buffer.set_direction(direction);
    buffer.set_script(script);
    let shaper = data.shaper(face.metrics()).build();
    let shaped = shaper.shape(buffer, ShapeOptions::new().plan(Some(plan)));
    let share = |units: i32| units as f32 / shaper.units_per_em() as f32;
    for (info, place) in shaped.glyph_infos().iter().zip(shaped.glyph_positions()) {
        let letter = Letter { face, glyph: info.glyph_id.into() };
        let offset = Vec2::new(share(place.x_offset), -share(place.y_offset));
        line.push((letter, share(place.x_advance)), info.cluster as usize, offset, is_right_to_left);
    }
}

/// Returns `None` if the font's letters need no shaping.
fn script_of(face: Face) -> Option<Script> {
    match face {
        Face::Arabic => Some(script::ARABIC),
        Face::Hebrew => Some(script::HEBREW),
        Face::Devanagari => Some(script::DEVANAGARI),
        Face::Thai => Some(script::THAI),
        _ => None,
    }
}
