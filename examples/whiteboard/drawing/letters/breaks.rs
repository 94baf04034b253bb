//! Breaks paragraphs into lines, at the same places on every device.
//!
//! The widths come from tables inside the program. They are only added and compared, in a fixed order, and IEEE 754
//! defines those results exactly. Nothing here may depend on the zoom, the system's fonts, or a fetched file.

use super::line::Line;
use std::ops::Range;

/// Signs that stay with the Chinese or Japanese letter before them.
const CLOSING: &str = " ,.!?:;)]’”…、。，．！？：；）］｝〉》」』】〕・ー々ぁぃぅぇぉっゃゅょァィゥェォッャュョ";
/// Signs that stay with the letter after them.
const OPENING: &str = "([‘“（［｛〈《「『【〔";

/// Returns the bytes of each line, without trailing spaces. `whole` is the paragraph as a single line.
pub fn lines(paragraph: &str, whole: &Line, width_max: f32) -> Vec<Range<usize>> {
    let widths = widths(paragraph, whole);
    let trimmed = |part| trimmed(paragraph, part);
    let (mut lines, mut start, mut filled) = (Vec::new(), 0, 0.0);
    for word in words(paragraph) {
        let visible = trimmed(word.clone());
        for at in word {
            let needed = if at == visible.start { widths[visible.clone()].iter().sum() } else { widths[at] };
            if at < visible.end && needed > 0.0 && filled > 0.0 && filled + needed > width_max {
                lines.push(trimmed(start..at));
                (start, filled) = (at, 0.0);
            }
            filled += widths[at];
        }
    }
    lines.push(trimmed(start..paragraph.len()));
    lines
}

/// Returns the width that the lines need, so that no word is broken.
pub fn widest_word(paragraph: &str, whole: &Line) -> f32 {
    let widths = widths(paragraph, whole);
    words(paragraph).map(|word| widths[trimmed(paragraph, word)].iter().sum()).fold(0.0, f32::max)
}

/// Returns a width for each byte. The first letter of a cluster gets its whole width, so no line begins with the others.
fn widths(paragraph: &str, whole: &Line) -> Vec<f32> {
    let mut widths = vec![0.0; paragraph.len()];
    whole.glyphs.iter().for_each(|glyph| widths[glyph.source] += glyph.width);
    widths
}

pub fn trimmed(paragraph: &str, part: Range<usize>) -> Range<usize> {
    part.start..part.start + paragraph[part].trim_end().len()
}

/// Returns the parts that stay together if they fit into a line.
fn words(paragraph: &str) -> impl Iterator<Item = Range<usize>> {
    let pairs = paragraph.chars().zip(paragraph.char_indices().skip(1));
    let ends = pairs.filter_map(|(before, (at, after))| may_break(before, after).then_some(at));
    ends.chain([paragraph.len()]).scan(0, |start, end| Some(std::mem::replace(start, end)..end))
}

fn may_break(before: char, after: char) -> bool {
    let is_wide = |letter| matches!(letter, '\u{3000}'..='\u{9fff}' | '\u{ff00}'..='\u{ff9f}');
    let is_mark = matches!(after, '\u{3099}' | '\u{309a}' | '\u{fe00}'..='\u{fe0f}');
    matches!(before, ' ' | '\u{200b}')
        || (is_wide(before) || is_wide(after)) && !is_mark && !OPENING.contains(before) && !CLOSING.contains(after)
}
