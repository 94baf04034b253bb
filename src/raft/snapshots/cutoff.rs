//! Keeps the entries up to a *cutoff* from the members who have come after them. Those get a later snapshot instead.

use crate::raft::{Command, Entry, Founding, LogIndex, Membership, Node, NodeId, Payload, Serial};

/// The command with which a leader tells later leaders about a cutoff. No game sees it.
pub(crate) struct CutoffNote(LogIndex);

impl CutoffNote {
    const ENVELOPE: &[u8] = b"\x0broom:cutoff\0\0";

    fn command(&self) -> Command {
        let body = [Self::ENVELOPE, &self.0.0.to_le_bytes()].concat().into();
        Command { author: Founding::AUTHOR, serial: Serial(0), body }
    }

    pub fn in_entry(entry: &Entry) -> Option<Self> {
        let Payload::Command(Command { author: Founding::AUTHOR, body, .. }) = &entry.payload else { return None };
        let index = LogIndex(u64::from_le_bytes(body.strip_prefix(Self::ENVELOPE)?.try_into().ok()?));
        (index < entry.index).then_some(Self(index))
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::raft) struct Cutoffs {
    pub latest: LogIndex,
    /// The latest one that this leader's log has a note about.
    noted: LogIndex,
    /// Whether this leader passes on nothing at all.
    is_secluded: bool,
}

impl Cutoffs {
    /// Returns the last entry that a peer mustn't get, nor a snapshot from before it.
    pub fn withheld_from(&self, peer: NodeId, membership: &Membership) -> LogIndex {
        match self.latest {
            _ if self.is_secluded => LogIndex::MAX,
            LogIndex(0) => LogIndex(0),
            latest => membership.members.get(&peer).map_or(latest, |member| latest.min(member.session)),
        }
    }
}

impl Node {
    /// Makes a committed `index` a cutoff. A leader then takes a snapshot.
    pub(crate) fn withhold_entries(&mut self, index: LogIndex) {
        if index <= self.commit && index > self.snapshots.cutoffs.latest {
            self.snapshots.cutoffs.latest = index;
            self.dirty = true;
        }
    }

    pub(crate) fn cutoff(&self) -> LogIndex {
        self.snapshots.cutoffs.latest
    }

    /// Stops or resumes sending entries and snapshots. Only a sole voter can commit in between.
    pub(crate) fn seclude(&mut self, is_secluded: bool) {
        self.dirty |= std::mem::replace(&mut self.snapshots.cutoffs.is_secluded, is_secluded) != is_secluded;
    }

    /// Makes this witness admit only the newcomers that its driver has cleared.
    pub(crate) fn hold_newcomers(&mut self) {
        self.config.holds_newcomers = true;
    }

    /// A new leader can't wait for its game to tell it about the latest cutoff, and a witness has no game.
    pub(in crate::raft) fn find_cutoff(&mut self) {
        let noted = self.entries().filter_map(CutoffNote::in_entry).last().map_or(LogIndex(0), |note| note.0);
        let cutoffs = &mut self.snapshots.cutoffs;
        *cutoffs = Cutoffs { latest: cutoffs.latest.max(noted), noted, ..*cutoffs };
    }

    pub(in crate::raft) fn append_cutoff_note(&mut self) {
        let Cutoffs { latest, noted, .. } = self.snapshots.cutoffs;
        let is_free = self.role.leadership().is_some_and(|leadership| leadership.transfer.is_none());
        if is_free && latest > noted.max(self.log.base().index) {
            self.snapshots.cutoffs.noted = latest;
            self.append(Payload::Command(CutoffNote(latest).command()));
        }
    }
}
