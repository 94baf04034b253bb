//! Groups, locks, and the frames that clip elements.

use super::{
    ElementId,
    element::{Aspect, Property},
    stored,
};
use bevy::prelude::Component;
use bevy_quorum::{prelude::Portable, raft::LogIndex};
use serde::{Deserialize, Serialize};

/// How deep groups nest at most.
pub const GROUPS_MAX: usize = 8;

/// The groups that an element is in, from the outermost inwards. Their numbers are chosen at random.
///
/// Groups don't name each other, so no command can create a cycle.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "Vec<u64>", into = "Vec<u64>")]
pub struct Groups {
    ids: [u64; GROUPS_MAX],
    length: u8,
}

impl Groups {
    pub fn as_slice(&self) -> &[u64] {
        &self.ids[..usize::from(self.length)]
    }

    pub fn outermost(&self) -> Option<u64> {
        self.at(0)
    }

    /// Returns the group inside the first `depth` ones.
    pub fn at(&self, depth: usize) -> Option<u64> {
        self.as_slice().get(depth).copied()
    }

    /// Adds a group inside the first `depth` ones.
    pub fn with(self, group: u64, depth: usize) -> Self {
        let (outer, inner) = self.as_slice().split_at(depth.min(self.length.into()));
        outer.iter().chain([&group]).chain(inner).copied().collect()
    }

    pub fn without(self, group: u64) -> Self {
        self.as_slice().iter().copied().filter(|other| *other != group).collect()
    }
}

/// Groups beyond [`GROUPS_MAX`] are merged into those around them.
impl FromIterator<u64> for Groups {
    fn from_iter<T: IntoIterator<Item = u64>>(ids: T) -> Self {
        let mut groups = Self::default();
        for (place, id) in groups.ids.iter_mut().zip(ids) {
            (*place, groups.length) = (id, groups.length + 1);
        }
        groups
    }
}

impl TryFrom<Vec<u64>> for Groups {
    type Error = &'static str;

    fn try_from(ids: Vec<u64>) -> Result<Self, Self::Error> {
        if ids.len() <= GROUPS_MAX { Ok(ids.into_iter().collect()) } else { Err("too many groups") }
    }
}

impl From<Groups> for Vec<u64> {
    fn from(groups: Groups) -> Self {
        groups.as_slice().to_vec()
    }
}

/// What a click needs to know about an element.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ties {
    /// The outermost group. Its elements are selected together.
    pub group: Option<u64>,
    /// Whether the element stays where it is.
    pub is_locked: bool,
}

/// What an element is tied to, and which commands last changed that. Elements have this once somebody groups, locks or
/// clips them.
#[derive(Component, Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, Portable)]
#[portable(version = 2, migrate = stored::binding)]
pub struct Binding {
    pub groups: Groups,
    pub is_locked: bool,
    /// The frame that hides what sticks out of it.
    pub frame: Option<ElementId>,
    /// The writers of the groups, the lock and the frame, or zero if nobody has changed them.
    pub writers: [LogIndex; 3],
}

impl Binding {
    pub fn ties(&self) -> Ties {
        Ties { group: self.groups.outermost(), is_locked: self.is_locked }
    }

    /// Returns a property, and the command that last changed it.
    pub fn property(&self, aspect: Aspect) -> (Property, LogIndex) {
        let [grouped, locked, framed] = self.writers;
        match aspect {
            Aspect::Group => (Property::Group(self.groups.outermost()), grouped),
            Aspect::Groups => (Property::Groups(self.groups), grouped),
            Aspect::Locked => (Property::Locked(self.is_locked), locked),
            Aspect::Frame => (Property::Frame(self.frame), framed),
            _ => (Property::Ties(self.ties()), grouped.max(locked)),
        }
    }

    /// Returns the binding after a command has changed a property.
    pub fn with(mut self, property: &Property, writer: LogIndex) -> Self {
        let [grouped, locked, framed] = &mut self.writers;
        match *property {
            Property::Ties(Ties { group, is_locked }) => {
                return self.with(&Property::Group(group), writer).with(&Property::Locked(is_locked), writer);
            }
            Property::Group(group) => (self.groups, *grouped) = (group.into_iter().collect(), writer),
            Property::Groups(groups) => (self.groups, *grouped) = (groups, writer),
            Property::Locked(is_locked) => (self.is_locked, *locked) = (is_locked, writer),
            Property::Frame(frame) => (self.frame, *framed) = (frame, writer),
            _ => {}
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_ninth_group_merges_the_innermost_one_and_no_peer_can_send_nine() {
        let full: Groups = (1..=8).collect();
        assert_eq!(full.with(9, 0).as_slice(), [9, 1, 2, 3, 4, 5, 6, 7]);
        assert!(Groups::try_from(Vec::from_iter(1..=9)).is_err());
    }
}
