//! What a file says about its elements beyond what the board shows. The board only keeps it, so that a file that is
//! opened and saved loses nothing.

use super::{ElementId, append::pieces};
use bevy::prelude::*;
use bevy_quorum::prelude::*;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The maximum size of an element's [`FileFields`], in bytes.
pub const FIELDS_BYTES_MAX: usize = 64 * 1024;
/// The maximum size of the piece that one command holds.
const PIECE_BYTES: usize = 2 * 1024;
/// How much of a command the fields take at most.
const COMMAND_BYTES: usize = 3 * 1024;
/// What an element's id and the length of its fields take.
const ENTRY_BYTES: usize = 12;

/// The fields of an element that only its file needs, as the module `formats` writes them.
#[derive(Component, Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Portable)]
#[component(immutable)]
#[portable(name = "file_fields")]
#[serde(try_from = "String", into = "String")]
pub struct FileFields(Arc<str>);

impl FileFields {
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl TryFrom<String> for FileFields {
    type Error = &'static str;

    fn try_from(fields: String) -> Result<Self, Self::Error> {
        if fields.len() <= FIELDS_BYTES_MAX { Ok(Self(fields.into())) } else { Err("too many fields") }
    }
}

impl From<FileFields> for String {
    fn from(fields: FileFields) -> Self {
        fields.as_str().to_owned()
    }
}

/// Keeps the fields of elements that the author has added. The elements are sorted by their ids, without duplicates.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Portable)]
#[portable(name = "keep_fields")]
#[serde(try_from = "Vec<(ElementId, FileFields)>")]
pub struct KeepFields(Vec<(ElementId, FileFields)>);

impl KeepFields {
    /// Returns the commands that keep the fields of any number of elements, and those that continue long ones.
    pub fn all(mut fields: Vec<(ElementId, FileFields)>) -> (Vec<Self>, Vec<MoreFields>) {
        let rest = fields.iter_mut().flat_map(|(id, fields)| MoreFields::split_off(*id, fields)).collect();
        fields.sort_unstable_by_key(|(id, _)| *id);
        let mut commands: Vec<Self> = Vec::new();
        let mut bytes = usize::MAX;
        for entry in fields {
            let added = entry.1.0.len() + ENTRY_BYTES;
            match commands.last_mut().filter(|_| bytes.saturating_add(added) <= COMMAND_BYTES) {
                Some(command) => command.0.push(entry),
                None => {
                    bytes = 0;
                    commands.push(Self(vec![entry]));
                }
            }
            bytes += added;
        }
        (commands, rest)
    }

    pub fn entries(&self) -> &[(ElementId, FileFields)] {
        &self.0
    }
}

impl TryFrom<Vec<(ElementId, FileFields)>> for KeepFields {
    type Error = &'static str;

    fn try_from(fields: Vec<(ElementId, FileFields)>) -> Result<Self, Self::Error> {
        if fields.is_sorted_by(|a, b| a.0 < b.0) { Ok(Self(fields)) } else { Err("not a sorted list of elements") }
    }
}

/// Continues fields that don't fit into one command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, Portable)]
pub struct MoreFields {
    pub id: ElementId,
    /// The number of bytes before this piece.
    pub offset: u32,
    pub more: String,
}

impl MoreFields {
    fn split_off(id: ElementId, fields: &mut FileFields) -> Vec<Self> {
        let whole = fields.0.clone();
        let sent = whole.floor_char_boundary(PIECE_BYTES);
        fields.0 = whole[..sent].into();
        let rest = pieces(&whole, sent, PIECE_BYTES);
        rest.map(|(offset, more)| Self { id, offset: offset as u32, more: more.to_owned() }).collect()
    }

    /// Returns the fields with this piece, unless it belongs elsewhere or makes them too long.
    pub fn after(&self, kept: &FileFields) -> Option<FileFields> {
        [kept.as_str(), &self.more].concat().try_into().ok().filter(|_| kept.0.len() == self.offset as usize)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn many_fields_are_split_into_commands() {
        let fields = |id, length| (ElementId(id), FileFields::try_from("x".repeat(length)).unwrap());
        let all = (0..100).rev().map(|id| fields(id, 100)).chain([fields(100, 9_000)]);
        let (commands, rest) = KeepFields::all(all.collect());
        let first = &commands.last().unwrap().0.last().unwrap().1;
        assert_eq!(rest.iter().try_fold(first.clone(), |kept, more| more.after(&kept)), Some(fields(100, 9_000).1));
        assert_eq!(commands.iter().map(|command| command.0.len()).sum::<usize>(), 101);
        assert!(commands.len() <= 6, "{}", commands.len());
        for command in commands {
            assert!(serde_json::to_vec(&command).unwrap().len() <= 4_000);
            assert!(KeepFields::try_from(command.0).is_ok());
        }
        assert!(FileFields::try_from("x".repeat(FIELDS_BYTES_MAX + 1)).is_err());
    }
}
