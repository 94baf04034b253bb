//! This process's unfinished proposals and reads.

use super::withheld::Withheld;
use crate::{
    raft::Serial,
    replicate::{Proposal, Read},
    room::Renumbering,
};
use bytes::Bytes;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The distance between a room's numbers and those of the room that continues it. No room ever issues that many.
const ROOM_DISTANCE: u64 = 1 << 32;

/// Matches the proposals of this process with the serials under which the log knows them.
///
/// The matching is done here and not in the consensus world, because a command can be delivered twice when a snapshot
/// is restored, and only the app knows whether it has applied the command.
#[derive(Default)]
pub(in crate::replicate) struct Pending {
    last: u64,
    proposals: BTreeMap<Proposal, Proposed>,
    by_serial: BTreeMap<Serial, Proposal>,
    reads: BTreeSet<Read>,
    closed: bool,
    /// Whether new proposals wait behind the director's next delta.
    pub is_holding: bool,
    pub withheld: VecDeque<Withheld>,
}

/// An unsettled command.
struct Proposed {
    /// What a room that continues this one proposes in its place.
    body: Bytes,
    /// The command, if the app has proposed it in this room and this process.
    made: Option<Bytes>,
}

impl Pending {
    /// Creates the state for a room that continues another one. Its numbers differ from the old room's.
    pub fn continuing(former: &Self) -> Self {
        Self { last: former.last + ROOM_DISTANCE, ..Self::default() }
    }

    /// Issues the next number. Returns `None` if the room is closed.
    pub fn issue_proposal(&mut self, body: Bytes) -> Option<Proposal> {
        self.issue(body, None)
    }

    /// The same for a command that the app has just made.
    pub fn issue_new_proposal(&mut self, body: Bytes, command: Bytes) -> Option<Proposal> {
        self.issue(body, Some(command))
    }

    fn issue(&mut self, body: Bytes, made: Option<Bytes>) -> Option<Proposal> {
        let proposal = Proposal(self.next()?);
        self.proposals.insert(proposal, Proposed { body, made });
        Some(proposal)
    }

    pub fn contains(&self, proposal: Proposal) -> bool {
        self.proposals.contains_key(&proposal)
    }

    /// Returns the unsettled commands that the app has made after this one, oldest first.
    pub fn made_after(&self, last: Proposal) -> impl Iterator<Item = (Proposal, &Bytes)> {
        self.proposals.range(Proposal(last.0 + 1)..).filter_map(|(proposal, it)| Some((*proposal, it.made.as_ref()?)))
    }

    /// Returns all unsettled commands, oldest first.
    pub fn commands(&self) -> impl Iterator<Item = &Bytes> {
        self.proposals.values().map(|proposed| proposed.made.as_ref().unwrap_or(&proposed.body))
    }

    /// Issues the next number. Returns `None` if the room is closed.
    pub fn issue_read(&mut self) -> Option<Read> {
        let read = Read(self.next()?);
        self.reads.insert(read);
        Some(read)
    }

    fn next(&mut self) -> Option<u64> {
        if self.closed {
            return None;
        }
        self.last += 1;
        Some(self.last)
    }

    pub fn close(&mut self) {
        self.closed = true;
    }

    pub fn is_closed(&self) -> bool {
        self.closed
    }

    /// Takes over the unsettled proposals of the room that this one continues, and returns them oldest first.
    pub fn inherit(&mut self, former: &mut Self) -> Vec<(Proposal, Bytes)> {
        former.withheld.clear();
        let inherited = std::mem::take(&mut former.proposals).into_iter().map(|(proposal, it)| (proposal, it.body));
        let inherited: Vec<_> = inherited.collect();
        self.proposals.extend(inherited.iter().map(|(it, body)| (*it, Proposed { body: body.clone(), made: None })));
        inherited
    }

    /// Returns `false` if the read has finished before.
    pub fn finish_read(&mut self, read: Read) -> bool {
        self.reads.remove(&read)
    }

    /// Returns the unfinished reads, oldest first.
    pub fn reads(&self) -> Vec<Read> {
        self.reads.iter().copied().collect()
    }

    /// Records that the proposal is in the outbox, under this serial.
    pub fn accept(&mut self, proposal: Proposal, serial: Serial) {
        self.by_serial.insert(serial, proposal);
    }

    pub fn renumber(&mut self, changes: &[Renumbering]) {
        for change in changes {
            if let Some(proposal) = self.by_serial.remove(&change.former) {
                self.accept(proposal, change.serial);
            }
        }
    }

    pub fn serial_of(&self, proposal: Proposal) -> Option<Serial> {
        self.by_serial.iter().find_map(|(serial, it)| (*it == proposal).then_some(*serial))
    }

    /// Settles the proposal with this serial, and returns it if this process made it.
    pub fn take(&mut self, serial: Serial) -> Option<Proposal> {
        self.by_serial.remove(&serial).filter(|proposal| self.proposals.remove(proposal).is_some())
    }

    /// Settles a proposal that has no serial.
    pub fn settle(&mut self, proposal: Proposal) {
        self.proposals.remove(&proposal);
    }

    /// Returns the unsettled proposals, oldest first.
    pub fn proposals(&self) -> Vec<Proposal> {
        self.proposals.keys().copied().collect()
    }

    pub fn proposal_count(&self) -> usize {
        self.proposals.len()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_proposal_is_found_by_its_serial_until_it_is_settled() {
        let mut pending = Pending::default();
        let [first, second] = [(); 2].map(|()| pending.issue_proposal(Bytes::new()).unwrap());
        pending.accept(first, Serial(9));
        assert_eq!((pending.take(Serial(9)), pending.proposal_count()), (Some(first), 1));
        pending.settle(second);
        assert_eq!((pending.take(Serial(9)), pending.proposal_count()), (None, 0));
    }

    #[test]
    fn a_closed_room_issues_nothing_and_remembers_what_is_unsettled() {
        let mut pending = Pending::default();
        let unsettled = pending.issue_proposal(Bytes::new()).unwrap();
        pending.close();
        assert_eq!((pending.issue_proposal(Bytes::new()), pending.issue_read()), (None, None));
        assert_eq!(pending.proposals(), [unsettled]);
    }

    #[test]
    fn a_continued_room_inherits_unsettled_proposals() {
        let mut former = Pending::default();
        let [settled, unsettled] = [b"a", b"b"].map(|body| former.issue_proposal(Bytes::from_static(body)).unwrap());
        former.settle(settled);
        let mut pending = Pending::continuing(&former);
        let new = pending.issue_proposal(Bytes::new()).unwrap();
        let later = former.issue_proposal(Bytes::from_static(b"c")).unwrap();
        let inherited = pending.inherit(&mut former);
        assert_eq!(inherited, [(unsettled, Bytes::from_static(b"b")), (later, Bytes::from_static(b"c"))]);
        assert_eq!((pending.proposals(), former.proposal_count()), (vec![unsettled, later, new], 0));
    }
}
