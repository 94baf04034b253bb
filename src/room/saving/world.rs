//! A saved world is a copy of a leader's store: its snapshot, its log up to the last patch, and the patches.

use crate::{
    raft::{Entry, Kept, KeptIds, LogPosition, NodeId, Payload, Replica, Snapshot, Stretch},
    room::Patch,
    saved::{Contents, Rank, Section, WorldLabel},
    wire::{self, Worth},
};
use bytes::Bytes;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use std::sync::Arc;

/// How much of its journal a leader saves, in bytes. An older fork ends in a copy, until its author returns.
const JOURNAL_BYTES_MAX: usize = 4 * 1024 * 1024;
/// Begins a log whose configurations list only what has changed. No entry begins with this byte.
const ONLY_CHANGES: u8 = 0xff;
/// The maximum number of members in all of those configurations together. A section has no space for more in whole ones.
const LISTED_MEMBERS_MAX: usize = 3 * 1024 * 1024;

pub(super) struct SavedWorld {
    /// Invariant: the entries continue the snapshot, and are committed.
    pub stretch: Stretch,
    pub patches: Vec<Patch>,
}

impl SavedWorld {
    pub fn label(&self) -> WorldLabel {
        let end = self.end();
        WorldLabel { rank: Rank::of(&end.membership, end.ledger()), time: end.time, last: self.last() }
    }

    pub fn last(&self) -> LogPosition {
        self.stretch.entries.last().map_or(self.stretch.base(), Entry::position)
    }

    pub fn positions(&self) -> impl Iterator<Item = LogPosition> {
        [self.stretch.base()].into_iter().chain(self.stretch.entries.iter().map(Entry::position))
    }

    /// Returns the room's own state after the last entry.
    pub fn end(&self) -> Replica {
        let mut replica = self.stretch.start();
        self.stretch.entries.iter().for_each(|entry| _ = replica.apply(entry.clone()));
        replica
    }

    pub fn encode(&self) -> Contents {
        let mut contents =
            Contents::from([(Section::Log, encode_log(&self.stretch)), (Section::Patches, encode_each(&self.patches))]);
        if let Some(snapshot) = &self.stretch.snapshot {
            contents.extend([(Section::Room, snapshot.room()), (Section::State, snapshot.state.clone())]);
        }
        contents
    }

    /// Returns `None` unless a node could have saved these contents with this label.
    pub fn decode(contents: &Contents, label: WorldLabel) -> Option<Self> {
        let snapshot = match contents.get(&Section::Room) {
            Some(room) => Some(Arc::new(Snapshot::from_parts(room, contents.get(&Section::State)?.clone())?)),
            None => None,
        };
        let entries = decode_log(contents.get(&Section::Log)?, snapshot.as_deref())?;
        let stretch = Stretch { snapshot, entries };
        let world = Self { stretch, patches: decode_each(contents.get(&Section::Patches)?)? };
        let is_valid =
            label.last.term.is_branching() && world.stretch.is_valid_in(label.last.term) && world.label() == label;
        is_valid.then_some(world)
    }
}

/// The latest commands that a snapshot has replaced.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct SavedJournal {
    commands: Vec<Bytes>,
    /// Those that it has, or has dropped.
    pub ids: KeptIds,
}

impl SavedJournal {
    /// Every leader puts the commands into the same order, so that most parts stay the same.
    pub fn encode<'a>(journal: impl Iterator<Item = &'a Kept>, ids: KeptIds) -> Bytes {
        let mut latest_first = Vec::from_iter(journal.filter(|kept| ids.contains(kept.id())));
        latest_first.sort_by_key(|kept| std::cmp::Reverse(kept.past.map(|past| past.order())));
        let mut bytes = 0;
        latest_first.retain(|kept| {
            bytes += kept.bytes();
            bytes <= JOURNAL_BYTES_MAX
        });
        encode_each(&[Self { commands: latest_first.into_iter().rev().map(Kept::seal).collect(), ids }])
    }

    pub fn decode(contents: &Contents) -> Self {
        contents
            .get(&Section::Journal)
            .and_then(|bytes| wire::decode(bytes, 2 * JOURNAL_BYTES_MAX).ok())
            .unwrap_or_default()
    }

    pub fn commands(&self, wanted: &KeptIds) -> Vec<Kept> {
        let is_wanted = |kept: &Kept| wanted.contains(kept.id()) && Worth::of(&kept.body) != Worth::Local;
        self.commands.iter().filter_map(Kept::open).filter(is_wanted).collect()
    }
}

/// Each visitor adds a configuration, so whole ones would grow with the square of the visitors. Here, an entry has only the
/// members that are new or have changed, and the ids of the removed ones follow it.
fn encode_log(stretch: &Stretch) -> Bytes {
    let mut previous = &stretch.start().membership;
    let mut listed = 0;
    let mut bytes = vec![ONLY_CHANGES];
    for entry in &stretch.entries {
        let Payload::Membership(next) = &entry.payload else {
            append(entry, &mut bytes);
            continue;
        };
        let mut changed = next.clone();
        changed.members.retain(|id, member| previous.members.get(id) != Some(member));
        let removed = Vec::from_iter(previous.members.keys().filter(|id| !next.members.contains_key(id)));
        append(&(Entry { payload: Payload::Membership(changed), ..*entry }, removed), &mut bytes);
        listed += next.members.len();
        previous = next;
    }
    // The save then fails because of its size, instead of leaving a world that nobody can open.
    if listed > LISTED_MEMBERS_MAX { encode_each(&stretch.entries) } else { bytes.into() }
}

fn decode_log(bytes: &[u8], snapshot: Option<&Snapshot>) -> Option<Vec<Entry>> {
    let Some(mut rest) = bytes.strip_prefix(&[ONLY_CHANGES]) else { return decode_each(bytes) };
    let mut members = snapshot.map(|it| it.membership.members.clone()).unwrap_or_default();
    let mut listed = 0;
    let mut entries = Vec::new();
    while !rest.is_empty() {
        let mut entry: Entry = take(&mut rest)?;
        if let Payload::Membership(changed) = &mut entry.payload {
            take::<Vec<NodeId>>(&mut rest)?.iter().for_each(|removed| _ = members.remove(removed));
            members.append(&mut changed.members);
            listed += members.len();
            if listed > LISTED_MEMBERS_MAX {
                return None;
            }
            changed.members = members.clone();
        }
        entries.push(entry);
    }
    Some(entries)
}

/// A length in front would change the first part with every save.
fn encode_each<T: Serialize>(items: &[T]) -> Bytes {
    let mut bytes = Vec::new();
    items.iter().for_each(|item| append(item, &mut bytes));
    bytes.into()
}

fn decode_each<T: DeserializeOwned>(mut rest: &[u8]) -> Option<Vec<T>> {
    let mut items = Vec::new();
    while !rest.is_empty() {
        items.push(take(&mut rest)?);
    }
    Some(items)
}

fn append(item: &impl Serialize, bytes: &mut Vec<u8>) {
    wire::encode_onto(item, bytes).expect("numbers and bytes always encode");
}

fn take<T: DeserializeOwned>(rest: &mut &[u8]) -> Option<T> {
    let (item, after) = wire::decode_front(rest)?;
    *rest = after;
    Some(item)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raft::{LogIndex, LogTime, MEMBERS_MAX, Member, Membership, Permission, Standing, Term};

    fn members(ids: impl IntoIterator<Item = u64>, permission: Permission) -> Membership {
        let member = Member { standing: Standing::Voter, permission, key: [7; 32], session: LogIndex(1) };
        Membership { members: ids.into_iter().map(|id| (NodeId(id), member)).collect(), ..Membership::default() }
    }

    fn entry(payload: Payload) -> Entry {
        Entry { term: Term(u64::MAX), index: LogIndex(2), time: LogTime(3), payload }
    }

    #[test]
    fn a_log_comes_back_from_its_changes_and_from_whole_entries() {
        let snapshot = Arc::new(Snapshot {
            position: LogPosition::default(),
            time: LogTime(0),
            membership: members([1, 2], Permission::Editor),
            membership_index: LogIndex(0),
            sessions: Default::default(),
            state: Bytes::new(),
        });
        let payloads = [
            Payload::Membership(members([1, 2, 3], Permission::Editor).into()),
            Payload::Mark,
            Payload::Membership(members([2, 4], Permission::Editor).into()),
            Payload::Membership(members([1, 2, 4], Permission::Owner).into()),
        ];
        for snapshot in [None, Some(snapshot)] {
            let stretch = Stretch { snapshot, entries: payloads.clone().map(entry).into() };
            for bytes in [encode_log(&stretch), encode_each(&stretch.entries)] {
                assert_eq!(decode_log(&bytes, stretch.snapshot.as_deref()).as_ref(), Some(&stretch.entries));
                assert_eq!(decode_log(&bytes[..bytes.len() - 1], stretch.snapshot.as_deref()), None);
            }
        }
    }

    #[test]
    fn a_short_log_cannot_unpack_into_any_number_of_members() {
        let mut bytes = vec![ONLY_CHANGES];
        let mut add =
            |membership: Membership| append(&(entry(Payload::Membership(membership.into())), 0_u8), &mut bytes);
        add(members(0..MEMBERS_MAX as u64, Permission::Editor));
        (0..LISTED_MEMBERS_MAX / MEMBERS_MAX).for_each(|_| add(Membership::default()));
        assert_eq!(decode_log(&bytes, None), None);
    }
}
