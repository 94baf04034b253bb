//! The schemas that a world keeps of its types, and the command that adds some.

use super::{Agreement, Schema};
use crate::{
    raft::{COMMAND_BYTES_MAX, LogIndex, NodeId},
    state::{OrReject, Portable, Reject},
    wire,
};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The maximum size of all descriptions in a world, and their maximum number. Every version of a type counts. An update of
/// the game can neither check nor convert a type whose description didn't fit.
pub(crate) const DESCRIPTIONS_BYTES_MAX: usize = 1024 * 1024;
const DESCRIPTIONS_MAX: usize = 4_096;
const PART_BYTES: usize = 4_000;

/// One version of a component, a resource or a command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Description {
    pub name: String,
    pub is_command: bool,
    pub version: u16,
    pub schema: Schema,
    /// For a synced type: the [edition](crate::sync::SyncAppExt::set_edition) of the build that has described it.
    pub edition: u32,
    /// For a synced type: the versions of the former types from which that build migrates it or one of its parts.
    pub migrations: Vec<u16>,
}

/// All descriptions in a world. A clone shares them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Descriptions {
    /// In the order in which the world has first seen each version.
    all: Arc<Vec<Description>>,
    /// The last entry that has changed anything here.
    pub changed_at: LogIndex,
    arriving: Option<Arriving>,
}

/// The first parts of a member's list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Arriving {
    author: NodeId,
    parts: Vec<Bytes>,
}

/// One part of an encoded list of descriptions, which are added to the world's or replace them.
#[derive(Serialize, Deserialize)]
pub(crate) struct Describe {
    part: u32,
    is_last: bool,
    bytes: Bytes,
}

impl Portable for Describe {
    const NAME: &'static str = "room:describe";
}

impl Describe {
    pub fn parts(descriptions: &[&Description]) -> Vec<Self> {
        let bytes = Bytes::from(wire::encode(descriptions).expect("names and numbers can always be encoded"));
        let count = bytes.len().div_ceil(PART_BYTES);
        let part = |(chunk, part): (&[u8], u32)| Self {
            part,
            is_last: part as usize + 1 == count,
            bytes: bytes.slice_ref(chunk),
        };
        bytes.chunks(PART_BYTES).zip(0..).map(part).collect()
    }
}

impl Arriving {
    fn fits(&self) -> bool {
        self.parts.len() <= DESCRIPTIONS_BYTES_MAX / PART_BYTES
            && self.parts.iter().all(|part| part.len() <= COMMAND_BYTES_MAX)
    }
}

impl Description {
    /// Returns whether the bytes of a value mean the same in both.
    pub fn has_layout_of(&self, other: &Self) -> bool {
        self.schema.root().disagreement(other.schema.root(), Agreement::Positional).is_none()
    }

    fn is_for(&self, name: &str, is_command: bool, version: u16) -> bool {
        self.version == version && self.is_command == is_command && self.name == name
    }
}

impl Descriptions {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub fn iter(&self) -> impl Iterator<Item = &Description> {
        self.all.iter()
    }

    /// Returns how early the world has seen a version.
    pub fn position(&self, name: &str, is_command: bool, version: u16) -> Option<usize> {
        self.all.iter().position(|known| known.is_for(name, is_command, version))
    }

    pub fn get(&self, name: &str, is_command: bool, version: u16) -> Option<&Description> {
        self.all.get(self.position(name, is_command, version)?)
    }

    /// Returns the world's description of the same version of a type.
    pub fn counterpart(&self, of: &Description) -> Option<&Description> {
        self.get(&of.name, of.is_command, of.version)
    }

    /// Returns whether the bytes of one version of a command mean the same in another.
    pub fn have_same_layout(&self, command: &str, one: u16, other: u16) -> bool {
        let both = self.get(command, true, one).zip(self.get(command, true, other));
        both.is_some_and(|(one, other)| one.has_layout_of(other))
    }

    /// Takes a part of a member's list. Of two members that send theirs at once, the later one counts.
    pub fn take_part(&mut self, describe: Describe, author: NodeId, index: LogIndex) -> Result<(), Reject> {
        self.changed_at = index;
        if describe.part == 0 {
            self.arriving = Some(Arriving { author, parts: Vec::new() });
        }
        let is_next =
            |arriving: &mut Arriving| arriving.author == author && arriving.parts.len() == describe.part as usize;
        let Some(mut arriving) = self.arriving.take_if(is_next) else { return Ok(()) };
        arriving.parts.push(describe.bytes);
        arriving.fits().then_some(()).or_reject("the descriptions of the types are too large")?;
        if !describe.is_last {
            self.arriving = Some(arriving);
            return Ok(());
        }
        let list: Vec<Description> =
            wire::decode(&arriving.parts.concat(), usize::MAX).or_reject("the command can't be decoded")?;
        self.add(&list).or_reject("the room has too many descriptions of types")
    }

    /// Adds those of the room into which this world is loaded. If they don't fit, its members describe their types again.
    pub fn join(&mut self, rooms: &Self, index: LogIndex) {
        _ = self.add(&rooms.all);
        self.arriving.clone_from(&rooms.arriving);
        self.changed_at = index;
    }

    /// Returns `None`, and changes nothing, if they would exceed a limit.
    fn add(&mut self, list: &[Description]) -> Option<()> {
        if list.len() > DESCRIPTIONS_MAX {
            return None;
        }
        let mut all = Vec::clone(&self.all);
        for new in list {
            match all.iter_mut().find(|known| known.is_for(&new.name, new.is_command, new.version)) {
                Some(known) => known.clone_from(new),
                None => all.push(new.clone()),
            }
        }
        fits(&all).then(|| self.all = Arc::new(all))
    }

    pub fn is_valid(&self) -> bool {
        fits(&self.all) && self.arriving.as_ref().is_none_or(Arriving::fits)
    }
}

fn fits(all: &[Description]) -> bool {
    all.len() <= DESCRIPTIONS_MAX && wire::encode(all).is_ok_and(|bytes| bytes.len() <= DESCRIPTIONS_BYTES_MAX)
}
