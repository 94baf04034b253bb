//! Text on the board.

use bevy::prelude::{Component, Vec2};
use bevy_quorum::{prelude::Portable, raft::LogIndex};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The maximum length of a text, in bytes.
pub const TEXT_BYTES_MAX: usize = 16_000;
/// The distance between two lines, as a share of the font size.
pub const LINE_HEIGHT: f32 = 1.25;
/// The approximate number of vertices that a letter takes.
const LETTER_COST: u64 = 60;
/// The same for an Arabic letter or a Korean syllable.
const CURVED_COST: u64 = 85;
/// The same for a Chinese or Japanese letter.
const HAN_COST: u64 = 130;
/// The same for an emoji.
const EMOJI_COST: u64 = 400;
/// What replaces a tab.
pub const TAB: &str = "    ";

/// What an element says, and which command last changed that. A text fills its area, which its author has measured.
/// Inside a shape, each app breaks the text into lines itself, with the same result.
#[derive(Component, Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Portable)]
pub struct Text {
    pub content: Option<Content>,
    pub writer: LogIndex,
}

/// One or more lines of text: not empty, no control characters, at most [`TEXT_BYTES_MAX`] bytes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String")]
pub struct Content(Arc<str>);

impl Content {
    /// Turns typed text into valid content. Returns `None` if nothing is left.
    pub fn tidied(typed: &str) -> Option<Self> {
        let mut text = String::new();
        for letter in typed.trim_end().replace('\t', TAB).chars().filter(|letter| is_allowed(*letter)) {
            if text.len() + letter.len_utf8() > TEXT_BYTES_MAX {
                break;
            }
            text.push(letter);
        }
        Self::try_from(text).ok()
    }

    /// Shortens what was just inserted into `before` until the whole text fits. Returns `None` if it fits as it is.
    pub fn shortened(before: &str, typed: &str) -> Option<String> {
        let [before, typed] = [before, typed].map(|text| text.replace('\t', TAB));
        if typed.len() <= TEXT_BYTES_MAX {
            return None;
        }
        let same = before.chars().rev().zip(typed.chars().rev()).take_while(|(old, new)| old == new);
        let end: usize = same.map(|(letter, _)| letter.len_utf8()).sum();
        let start = typed.floor_char_boundary(TEXT_BYTES_MAX.saturating_sub(end));
        Some([&typed[..start], &typed[typed.len() - end..]].concat())
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns about the largest size that the unbroken lines have in any font, as a multiple of the font size.
    pub fn size_at_most(&self) -> Vec2 {
        let width = |letter| match letter {
            'm' | 'w' | 'M' | 'W' | '@' | '%' => 1.05,
            'A'..='Z' | '&' => 0.8,
            ' '..='~' => 0.66,
            _ => 1.3,
        };
        let widths = || self.0.split('\n').map(|line| line.chars().map(width).sum());
        Vec2::new(widths().fold(0.0, f32::max), widths().count() as f32 * LINE_HEIGHT)
    }

    /// Returns the approximate number of vertices that the text takes.
    pub fn cost(&self) -> u64 {
        let cost = |letter| match letter {
            '\u{600}'..='\u{6ff}' | '\u{ac00}'..='\u{d7a3}' => CURVED_COST,
            '\u{3000}'..='\u{9fff}' | '\u{f900}'..='\u{faff}' | '\u{ff00}'..='\u{ffef}' => HAN_COST,
            '\u{2600}'..='\u{2bff}' | '\u{1f300}'..='\u{1faff}' => EMOJI_COST,
            _ => LETTER_COST,
        };
        self.0.chars().map(cost).sum()
    }
}

fn is_allowed(letter: char) -> bool {
    letter == '\n' || !letter.is_control()
}

impl TryFrom<String> for Content {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        let is_valid = text.len() <= TEXT_BYTES_MAX && !text.trim().is_empty() && text.chars().all(is_allowed);
        if is_valid { Ok(Self(text.into())) } else { Err("not a text for the board") }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_full_text_loses_only_what_was_just_inserted() {
        let rest = "é".repeat(TEXT_BYTES_MAX / 2 - 2);
        assert_eq!(Content::shortened(&rest, &format!("a{rest}")), None);
        assert_eq!(Content::shortened(&format!("a{rest}"), &format!("aöü{rest}")), Some(format!("aö{rest}")));
    }

    #[test]
    fn typed_text_is_tidied_or_refused() {
        assert_eq!(Content::tidied("a\r\n\tb\u{7}  \n").unwrap().as_str(), "a\n    b");
        assert_eq!(Content::tidied(" \n"), None);
        assert_eq!(Content::tidied(&"é".repeat(TEXT_BYTES_MAX)).unwrap().as_str().len(), TEXT_BYTES_MAX);
        assert!(Content::try_from("a\u{7}".to_owned()).is_err());
    }
}
