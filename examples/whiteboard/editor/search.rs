//! Finds texts on the board. Case, accents, kinds of quotes and line breaks don't matter.

use super::Shown;
use crate::{
    board::{Board, ElementId},
    drawing::in_reading_order,
};
use bevy::math::Rect;
use unicode_normalization::UnicodeNormalization;

/// The maximum length of what people search for.
pub const QUERY_BYTES_MAX: usize = 200;
/// An excerpt has this many words before the match, and at most this many letters.
const WORDS_BEFORE: usize = 2;
const EXCERPT_LETTERS_MAX: usize = 80;

/// Returns the elements that say something, with their areas, in reading order.
pub fn find(query: &str, board: &Board, shown: &Shown) -> Vec<(ElementId, Rect)> {
    let query = folded(query);
    let says = |text: &str| !query.is_empty() && folded(text).contains(&query);
    let found = shown.unsorted(board).filter(|(_, it)| it.drawn.text.as_ref().is_some_and(|text| says(text.as_str())));
    in_reading_order(found.map(|(id, record)| (id, record.drawn.bounds())))
}

/// Returns the words around the first match, in one line.
pub fn excerpt(text: &str, query: &str) -> String {
    let before = folded(text).split_once(&folded(query)).map_or(0, |(before, _)| before.matches(' ').count());
    let words = (before > WORDS_BEFORE)
        .then_some("…")
        .into_iter()
        .chain(text.split_whitespace().skip(before.saturating_sub(WORDS_BEFORE)));
    words.flat_map(|word| [" ", word]).skip(1).flat_map(str::chars).take(EXCERPT_LETTERS_MAX).collect()
}

/// Returns whether a text contains all words of a query, in any order.
pub fn has_words(text: &str, query: &str) -> bool {
    let text = folded(text);
    folded(query).split(' ').all(|word| text.contains(word))
}

/// In upper case, ß is the same as ss, and Greek has only one sigma.
pub fn folded(text: &str) -> String {
    let text = if text.is_ascii() {
        text.trim().to_uppercase()
    } else {
        text.chars().filter_map(plain).nfkd().filter_map(plain).nfc().collect::<String>().trim().to_uppercase()
    };
    let is_plain = text.is_ascii() && !text.contains('\n') && !text.contains("  ");
    if is_plain { text } else { text.split_whitespace().collect::<Vec<_>>().join(" ") }
}

/// Returns what people type for a letter, or `None` if they leave it out.
fn plain(letter: char) -> Option<char> {
    Some(match letter {
        // Accents, and the vowel signs of Hebrew and Arabic. In other scripts, marks make different letters.
        '\u{300}'..='\u{36f}' | '\u{591}'..='\u{5bd}' | '\u{64b}'..='\u{655}' => return None,
        // The soft hyphen, joiners and direction marks.
        '\u{ad}' | '\u{200b}'..='\u{200f}' => return None,
        '‘' | '’' | '‚' | '‹' | '›' | 'ʼ' | '´' | '′' => '\'',
        '“' | '”' | '„' | '«' | '»' | '″' => '"',
        '‐'..='―' | '−' => '-',
        'ø' | 'Ø' => 'O',
        'ł' | 'Ł' => 'L',
        'đ' | 'Đ' => 'D',
        other => other,
    })
}
