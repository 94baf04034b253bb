//! Texts that don't fit into one command.

use super::{
    Content, ElementId,
    edits::Edit,
    element::{Aspect, Elements, Property},
};
use bevy_quorum::{prelude::*, raft::LogIndex};
use serde::{Deserialize, Serialize};

/// The maximum length of a text's piece, in bytes.
pub const PIECE_BYTES: usize = 3_000;

/// Continues the text of the author's previous command, unless somebody has replaced it in between.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Portable)]
pub struct Append {
    pub id: ElementId,
    /// The hash of the text so far.
    pub after: [u8; 8],
    pub more: String,
}

impl Append {
    /// Shortens a text to at most `first_bytes`, and returns the commands that add the rest.
    pub fn split_off(id: ElementId, text: &mut Option<Content>, first_bytes: usize) -> Vec<Self> {
        let Some(content) = text.clone().filter(|text| text.as_str().len() > first_bytes) else { return Vec::new() };
        let whole = content.as_str();
        // A blank piece isn't a text.
        let first_letter = whole.ceil_char_boundary(whole.len() - whole.trim_start().len() + 1);
        let sent = whole.floor_char_boundary(first_bytes).max(first_letter);
        *text = Content::try_from(whole[..sent].to_owned()).ok();
        let rest = pieces(whole, sent, PIECE_BYTES);
        rest.map(|(offset, more)| Self { id, after: hash(&whole[..offset]), more: more.to_owned() }).collect()
    }
}

/// Cuts what follows the first `sent` bytes into pieces of at most `piece_bytes`. Returns each with its offset.
pub(super) fn pieces(whole: &str, mut sent: usize, piece_bytes: usize) -> impl Iterator<Item = (usize, &str)> {
    std::iter::from_fn(move || {
        let offset = sent;
        sent = whole.floor_char_boundary(offset + piece_bytes);
        (offset < sent).then(|| (offset, &whole[offset..sent]))
    })
}

pub(super) fn hash(text: &str) -> [u8; 8] {
    *blake3::hash(text.as_bytes()).as_bytes().first_chunk().expect("a hash has 32 bytes")
}

impl Edit for Append {
    fn changes(&self, elements: &dyn Elements, _: LogIndex) -> Vec<(ElementId, Property)> {
        let Some((Property::Text(Some(text)), _)) = elements.property(self.id, Aspect::Text) else { return Vec::new() };
        let longer = Content::try_from([text.as_str(), &self.more].concat()).ok();
        let longer = longer.filter(|_| hash(text.as_str()) == self.after);
        longer.map(|text| (self.id, Property::Text(Some(text)))).into_iter().collect()
    }

    fn is_continued(&self) -> bool {
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_that_begins_with_blanks_is_split_after_its_first_letter() {
        let whole = " ".repeat(1_500) + &"é".repeat(2_000);
        let mut first = Content::tidied(&whole);
        let rest = Append::split_off(ElementId(1), &mut first, 1_000);
        let pieces: Vec<_> = first.iter().map(Content::as_str).chain(rest.iter().map(|it| &it.more[..])).collect();
        assert_eq!(pieces.iter().map(|piece| piece.len()).collect::<Vec<_>>(), [1_502, 3_000, 998]);
        assert_eq!(pieces.concat(), whole);
    }
}
