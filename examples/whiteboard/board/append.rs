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
        let mut sent = whole.floor_char_boundary(first_bytes);
        let Ok(first) = Content::try_from(whole[..sent].to_owned()) else { return Vec::new() };
        *text = Some(first);
        let mut rest = Vec::new();
        while sent < whole.len() {
            let end = whole.floor_char_boundary(sent + PIECE_BYTES);
            rest.push(Self { id, after: hash(&whole[..sent]), more: whole[sent..end].to_owned() });
            sent = end;
        }
        rest
    }
}

fn hash(text: &str) -> [u8; 8] {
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
