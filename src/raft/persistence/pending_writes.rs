//! Tracks which part of a node's state is durable, writes the rest, and holds back messages that depend on it.
//!
//! One write is in progress at a time. Later changes are staged for the next one, so a slow disk causes larger writes
//! instead of more of them, and completions can't be confused.

use super::log::Log;
use crate::raft::{
    Ballot, Entries, LogIndex, LogPosition, Message, NodeId, Serial, Snapshot, Term, Write, WriteId,
    clients::outbox::Outbox,
};
use std::{collections::VecDeque, sync::Arc};

/// The maximum number of messages that wait for the disk. Any more are dropped, since any message may be lost.
pub(in crate::raft) const HELD_MAX: usize = 1_024;

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(in crate::raft) struct Durability {
    staged: Staged,
    in_progress: Option<InProgress>,
    last: WriteId,
    /// The last durable index of the log.
    log: LogIndex,
    /// The durable term and vote.
    ballot: Ballot,
    /// The durable session of the outbox.
    session: Option<LogIndex>,
    /// Where the log ends once the write in progress is done. Later entries are staged.
    submitted: LogIndex,
    /// Where the log ends once the staged entries are written too.
    staged_log: LogIndex,
    /// This node's last command handed to the store, and its last one staged.
    submitted_command: Serial,
    staged_command: Serial,
    /// Entries after this index contain commands of this node that aren't durable yet, up to that serial.
    withheld: Option<(LogIndex, Serial)>,
    /// The last commit index handed to the store.
    commit: LogIndex,
    /// Messages, each with the write that must be durable first.
    held: VecDeque<(WriteId, NodeId, Message)>,
}

/// What the next write changes, apart from what it appends.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
struct Staged {
    ballot: Option<Ballot>,
    truncate_from: Option<LogIndex>,
    snapshot: Option<Arc<Snapshot>>,
    compact: Option<LogPosition>,
    session: Option<LogIndex>,
    outbox_settled: Option<Serial>,
}

/// What becomes durable with the write in progress.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct InProgress {
    id: WriteId,
    log: LogIndex,
    ballot: Ballot,
    session: Option<LogIndex>,
    outbox: Option<Serial>,
}

impl Durability {
    pub fn new(ballot: Ballot, session: Option<LogIndex>, log: LogIndex, commit: LogIndex, command: Serial) -> Self {
        Self {
            staged: Staged::default(),
            in_progress: None,
            last: WriteId(0),
            log,
            ballot,
            session,
            submitted: log,
            staged_log: log,
            submitted_command: command,
            staged_command: command,
            withheld: None,
            commit,
            held: VecDeque::new(),
        }
    }

    /// Returns the last durable index of the log. Entries that have been overwritten since don't count.
    pub fn log(&self) -> LogIndex {
        self.log
    }

    pub fn term(&self) -> Term {
        self.ballot.term
    }

    pub fn ballot(&self) -> Ballot {
        self.ballot
    }

    pub fn session(&self) -> Option<LogIndex> {
        self.session
    }

    pub fn is_idle(&self) -> bool {
        self.in_progress.is_none() && !self.is_urgent()
    }

    pub fn stage_ballot(&mut self, ballot: Ballot) {
        self.staged.ballot = Some(ballot);
    }

    /// Stages the entries up to `last`.
    pub fn stage_log(&mut self, last: LogIndex) {
        self.staged_log = last;
    }

    /// Returns where the log ends once everything staged is written.
    pub fn staged_log(&self) -> LogIndex {
        self.staged_log
    }

    /// Overwrites the log from `from` on.
    ///
    /// The write in progress may contain entries that are dropped now. Its completion must not count for the entries
    /// that replace them.
    pub fn stage_truncation(&mut self, from: LogIndex) {
        let kept = LogIndex(from.0 - 1);
        if from <= self.submitted {
            let earlier = self.staged.truncate_from.map_or(from, |earlier| earlier.min(from));
            self.staged.truncate_from = Some(earlier);
            self.submitted = kept;
        }
        self.staged_log = kept;
        self.log = self.log.min(kept);
        if let Some(in_progress) = &mut self.in_progress {
            in_progress.log = in_progress.log.min(kept);
        }
    }

    /// Returns the durable index, and the one that the write in progress will reach.
    pub fn indexes(&self) -> (LogIndex, Option<LogIndex>) {
        (self.log, self.in_progress.as_ref().map(|in_progress| in_progress.log))
    }

    /// Restores these indexes although the entries have been overwritten; see `Mutant::VouchForOverwritten`.
    pub fn restore_indexes(&mut self, (log, in_progress): (LogIndex, Option<LogIndex>)) {
        self.log = log;
        if let (Some(in_progress), Some(log)) = (&mut self.in_progress, in_progress) {
            in_progress.log = log;
        }
    }

    pub fn stage_snapshot(&mut self, snapshot: Arc<Snapshot>) {
        self.staged.snapshot = Some(snapshot);
    }

    /// Stages the removal of all entries up to `base`.
    pub fn stage_compaction(&mut self, base: LogPosition) {
        self.staged.compact = Some(base);
        self.staged_log = self.staged_log.max(base.index);
    }

    pub fn stage_session(&mut self, session: LogIndex) {
        self.staged.session = Some(session);
    }

    /// Stages this node's commands up to `serial`.
    pub fn stage_command(&mut self, serial: Serial) {
        self.staged_command = serial;
    }

    pub fn stage_settled(&mut self, serial: Serial) {
        self.staged.outbox_settled = Some(serial);
    }

    /// Holds `message` back until everything staged and in progress is durable. Returns it if there is nothing to wait
    /// for.
    pub fn hold(&mut self, to: NodeId, message: Message) -> Option<(NodeId, Message)> {
        let needed = match &self.in_progress {
            _ if self.is_urgent() => self.last.next(),
            Some(in_progress) => in_progress.id,
            None => return Some((to, message)),
        };
        let held = (needed, to, message);
        // A node that asks twice while the disk is busy gets only one answer.
        if self.held.len() < HELD_MAX && !self.held.contains(&held) {
            self.held.push_back(held);
        }
        None
    }

    /// Returns whether the commit index, or what it settled, still has to be written.
    pub fn is_behind(&self, commit: LogIndex) -> bool {
        commit > self.commit || self.staged.outbox_settled.is_some()
    }

    /// Records that entries after `index` contain commands of this node, up to `last`, that aren't durable yet. They
    /// must not be sent.
    pub fn withhold(&mut self, index: LogIndex, last: Serial) {
        let earliest = self.withheld.map_or(index, |(earlier, _)| earlier.min(index));
        self.withheld = Some((earliest, last));
    }

    /// Returns the last index that may be sent from a log that ends at `last`. Commands become durable together with
    /// their entries or earlier.
    pub fn sendable(&self, last: LogIndex) -> LogIndex {
        self.withheld.map_or(last, |(index, _)| index.max(self.log).min(last))
    }

    pub fn is_writing(&self) -> bool {
        self.in_progress.is_some()
    }

    /// Starts the next write if something is staged and no write is in progress. The write includes the commit index.
    /// With `even_idle`, a new commit index is enough to start one.
    pub fn begin(&mut self, log: &Log, outbox: &Outbox, commit: LogIndex, even_idle: bool) -> Option<(WriteId, Write)> {
        let cause = self.is_urgent() || (even_idle && self.is_behind(commit));
        if self.in_progress.is_some() || !cause {
            return None;
        }
        let has_entries = self.staged_log > self.submitted;
        let has_commands = self.staged_command > self.submitted_command;
        let new = outbox.between(self.submitted_command.next(), self.staged_command);
        let Staged { ballot, truncate_from, snapshot, compact, session, outbox_settled } = &mut self.staged;
        let write = Write {
            ballot: ballot.take(),
            truncate_from: truncate_from.take(),
            snapshot: snapshot.take(),
            compact: compact.take(),
            session: session.take(),
            outbox_settled: outbox_settled.take(),
            entries: match has_entries {
                true => log.entries_from(self.submitted.max(log.base().index).next()),
                false => Entries::default(),
            },
            commit: (commit > self.commit).then_some(commit),
            outbox_put: new.map(|(serial, body)| (serial, body.clone())).collect(),
        };
        self.commit = self.commit.max(commit);
        self.submitted_command = self.staged_command;
        self.last = self.last.next();
        self.submitted = log.last().index;
        self.staged_log = self.submitted;
        self.in_progress = Some(InProgress {
            id: self.last,
            log: self.submitted,
            ballot: write.ballot.unwrap_or(self.ballot),
            session: write.session.or(self.session),
            outbox: has_commands.then_some(self.submitted_command),
        });
        Some((self.last, write))
    }

    /// Handles the completion of a write. Returns this node's last command that became durable with it. Call
    /// [`release`](Self::release) for the waiting messages.
    pub fn finish(&mut self, id: WriteId) -> Option<Serial> {
        assert!(id <= self.last, "the store completed a write that it was never given");
        let done = self.in_progress.take_if(|in_progress| in_progress.id <= id)?;
        self.log = self.log.max(done.log);
        self.ballot = done.ballot;
        self.session = done.session;
        self.withheld.take_if(|(_, last)| Some(*last) <= done.outbox);
        done.outbox
    }

    /// Returns the number of waiting messages.
    pub fn held(&self) -> usize {
        self.held.len()
    }

    /// Returns the next message that no longer has to wait.
    pub fn release(&mut self) -> Option<(NodeId, Message)> {
        let done = self.in_progress.as_ref().map_or(self.last, |in_progress| WriteId(in_progress.id.0 - 1));
        let (_, to, message) = self.held.pop_front_if(|(needed, ..)| *needed <= done)?;
        Some((to, message))
    }

    /// Restarts the numbering of writes if nothing refers to them.
    #[cfg(feature = "playtest")]
    pub fn renumber(&mut self) {
        if self.in_progress.is_none() && self.held.is_empty() {
            self.last = WriteId(0);
        }
    }

    fn is_urgent(&self) -> bool {
        let staged = &self.staged;
        staged.ballot.is_some()
            || staged.truncate_from.is_some()
            || staged.snapshot.is_some()
            || staged.compact.is_some()
            || staged.session.is_some()
            || self.staged_log > self.submitted
            || self.staged_command > self.submitted_command
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::raft::{Config, Entry, LogTime, MessageBody, Payload};
    use bytes::Bytes;
    use std::collections::BTreeMap;

    fn entry(index: u64, term: u64) -> Entry {
        Entry { term: Term(term), index: LogIndex(index), time: LogTime(0), payload: Payload::Empty }
    }

    /// A log, and the state of its store.
    struct Lab {
        log: Log,
        durability: Durability,
    }

    impl Lab {
        fn new() -> Self {
            let durability = Durability::new(Ballot::default(), None, LogIndex(0), LogIndex(0), Serial(0));
            Self { log: Log::default(), durability }
        }

        fn append(&mut self, term: u64, indexes: std::ops::RangeInclusive<u64>) {
            for index in indexes {
                self.log.append(entry(index, term));
                self.durability.stage_log(LogIndex(index));
            }
        }

        fn truncate_from(&mut self, index: u64) {
            self.log.truncate_from(LogIndex(index));
            self.durability.stage_truncation(LogIndex(index));
        }

        fn begin(&mut self) -> (WriteId, Write) {
            self.durability.begin(&self.log, &outbox(), LogIndex(0), false).unwrap()
        }
    }

    fn outbox() -> Outbox {
        Outbox::new(BTreeMap::new(), Serial(0), None)
    }

    fn message() -> Message {
        Message { term: Term(1), body: MessageBody::Retire }
    }

    #[test]
    fn a_completion_does_not_count_for_overwritten_entries() {
        let mut lab = Lab::new();
        lab.append(1, 1..=3);
        let (first, _) = lab.begin();
        lab.truncate_from(2);
        lab.append(2, 2..=3);
        lab.durability.finish(first);
        assert_eq!(lab.durability.log(), LogIndex(1));
        let (second, write) = lab.begin();
        let entries = vec![entry(2, 2), entry(3, 2)];
        assert_eq!((write.truncate_from, write.entries), (Some(LogIndex(2)), entries.into()));
        lab.durability.finish(second);
        assert_eq!(lab.durability.log(), LogIndex(3));
    }

    #[test]
    fn entries_that_were_never_written_need_no_truncation() {
        let mut lab = Lab::new();
        lab.append(1, 1..=2);
        lab.truncate_from(2);
        let (_, write) = lab.begin();
        assert_eq!((write.truncate_from, write.entries), (None, vec![entry(1, 1)].into()));
    }

    #[test]
    fn a_command_is_withheld_until_it_is_durable() {
        let mut lab = Lab::new();
        lab.append(1, 1..=1);
        let (first, _) = lab.begin();
        lab.durability.finish(first);
        let mut outbox = outbox();
        lab.durability.stage_command(outbox.add(Bytes::new(), &Config::default()).unwrap());
        lab.durability.withhold(LogIndex(1), outbox.last());
        lab.append(1, 2..=3);
        assert_eq!(lab.durability.sendable(lab.log.last().index), LogIndex(1));
        let (second, write) = lab.durability.begin(&lab.log, &outbox, LogIndex(0), false).unwrap();
        assert_eq!((write.outbox_put.len(), write.entries.len()), (1, 2));
        lab.append(1, 4..=4);
        assert_eq!(lab.durability.sendable(lab.log.last().index), LogIndex(1));
        lab.durability.finish(second);
        assert_eq!(lab.durability.sendable(lab.log.last().index), LogIndex(4));
    }

    #[test]
    fn a_message_waits_for_its_own_write_not_for_the_one_before() {
        let mut lab = Lab::new();
        lab.append(1, 1..=1);
        let (first, _) = lab.begin();
        lab.durability.stage_ballot(Ballot { term: Term(2), vote: Some(NodeId(9)) });
        assert_eq!(lab.durability.hold(NodeId(9), message()), None);
        lab.durability.finish(first);
        assert_eq!(lab.durability.release(), None);
        let (second, _) = lab.begin();
        assert_eq!(lab.durability.release(), None);
        lab.durability.finish(second);
        assert!(lab.durability.release().is_some());
    }

    #[test]
    fn the_number_of_held_messages_is_limited() {
        let mut lab = Lab::new();
        lab.append(1, 1..=1);
        let (write, _) = lab.begin();
        (0..2 * HELD_MAX as u64).for_each(|node| assert_eq!(lab.durability.hold(NodeId(node), message()), None));
        lab.durability.finish(write);
        assert_eq!(std::iter::from_fn(|| lab.durability.release()).count(), HELD_MAX);
    }

    #[test]
    fn a_node_that_asks_twice_while_the_disk_is_busy_gets_one_answer() {
        let mut lab = Lab::new();
        lab.append(1, 1..=1);
        let (write, _) = lab.begin();
        (0..2).for_each(|_| assert_eq!(lab.durability.hold(NodeId(9), message()), None));
        lab.durability.finish(write);
        assert_eq!(std::iter::from_fn(|| lab.durability.release()).count(), 1);
    }

    #[test]
    fn the_commit_index_alone_is_written_only_on_request() {
        let mut lab = Lab::new();
        lab.append(1, 1..=4);
        let (first, _) = lab.begin();
        lab.durability.finish(first);
        assert_eq!(lab.durability.begin(&lab.log, &outbox(), LogIndex(4), false), None);
        let (_, write) = lab.durability.begin(&lab.log, &outbox(), LogIndex(4), true).unwrap();
        assert_eq!(write.commit, Some(LogIndex(4)));
    }
}
