//! The log in memory, with the configurations and snapshot marks that it contains.

use super::entries::EntryList;
use crate::raft::{
    Command, Entries, Entry, LogIndex, LogPosition, LogTime, Membership, NodeId, Payload, Serial, Snapshot, Term,
};
use bytes::Bytes;
use std::collections::VecDeque;

/// Consecutive entries after a base position. Entries up to the base are committed and have been replaced by a
/// snapshot.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::raft) struct Log {
    /// The position before the first entry.
    base: LogPosition,
    entries: EntryList,
    last: LogPosition,
    /// The log time of the last entry, and of the one at the base.
    time: LogTime,
    base_time: LogTime,
    /// The configurations in the log with their indexes, in order, and the last one up to the base. Before the first
    /// entry, the latter is empty.
    configurations: VecDeque<(LogIndex, Membership)>,
    base_configuration: (LogIndex, Membership),
    /// The indexes of the snapshot and of the marks after it, in order, each with the value of `appended` there.
    marks: VecDeque<(LogIndex, u64)>,
    /// The number of bytes appended so far, and the number of those that have been compacted.
    appended: u64,
    compacted: u64,
}

impl Log {
    /// Creates a log that continues after `base`. The snapshot ends at or after the base.
    pub fn new(base: LogPosition, snapshot: Option<&Snapshot>, entries: Vec<Entry>) -> Self {
        let mut log = Self { base, last: base, ..Self::default() };
        if let Some(snapshot) = snapshot {
            // This is correct from the snapshot on, and earlier configurations are never needed.
            log.base_configuration = (snapshot.membership_index.min(base.index), snapshot.membership.clone());
            (log.time, log.base_time) = (snapshot.time, snapshot.time);
        }
        let mark = snapshot.map(|snapshot| snapshot.position.index);
        log.marks.extend(mark.map(|mark| (mark, 0)));
        for entry in entries {
            let is_before = Some(entry.index) <= mark;
            log.append(entry);
            if is_before {
                log.marks = mark.map(|mark| (mark, log.appended)).into_iter().collect();
            }
        }
        log
    }

    /// Returns the position before the first entry.
    pub fn base(&self) -> LogPosition {
        self.base
    }

    pub fn last(&self) -> LogPosition {
        self.last
    }

    /// Returns the log time of the last entry.
    pub fn time(&self) -> LogTime {
        self.time
    }

    pub fn get(&self, index: LogIndex) -> Option<&Entry> {
        self.entries.get(index)
    }

    pub fn term_at(&self, index: LogIndex) -> Option<Term> {
        match index {
            // Most lookups are for the last entry.
            _ if index == self.last.index => Some(self.last.term),
            _ if index == self.base.index => Some(self.base.term),
            _ => self.get(index).map(|entry| entry.term),
        }
    }

    /// Returns whether the log has the entry at `position`. If so, it agrees up to there with every other log that has
    /// this entry (Log Matching, §3.5).
    pub fn holds(&self, position: LogPosition) -> bool {
        self.term_at(position.index) == Some(position.term)
    }

    pub fn position_at(&self, index: LogIndex) -> Option<LogPosition> {
        self.term_at(index).map(|term| LogPosition { term, index })
    }

    pub fn append(&mut self, entry: Entry) {
        self.track(&entry);
        self.entries.push(entry);
    }

    /// Appends one author's commands with consecutive serials, starting at `first`. Returns their size in bytes.
    pub fn append_commands(
        &mut self,
        term: Term,
        time: LogTime,
        author: NodeId,
        first: Serial,
        bodies: impl ExactSizeIterator<Item = Bytes>,
    ) -> usize {
        assert!(term >= self.last.term, "terms never decrease in a log");
        let (next, count, mut bytes) = (self.last.index.next(), bodies.len() as u64, 0);
        let entries = bodies.enumerate().map(|(offset, body)| {
            let (serial, index) = (Serial(first.0 + offset as u64), LogIndex(next.0 + offset as u64));
            let entry = Entry { term, index, time, payload: Payload::Command(Command { author, serial, body }) };
            bytes += entry.bytes();
            entry
        });
        self.entries.append(next, entries);
        self.appended += bytes as u64;
        (self.last, self.time) = (LogPosition { term, index: LogIndex(self.last.index.0 + count) }, time);
        bytes
    }

    /// Appends the entries that come after the last one. Long runs are shared instead of copied.
    pub fn extend(&mut self, entries: &Entries) {
        let last = self.last.index;
        entries.iter().filter(|entry| entry.index > last).for_each(|entry| self.track(entry));
        self.entries.extend(last.next(), entries);
    }

    /// Updates everything that depends on the appended entries.
    fn track(&mut self, entry: &Entry) {
        assert!(
            entry.index == self.last.index.next() && entry.term >= self.last.term,
            "entries must follow one another without gaps"
        );
        self.appended += entry.bytes() as u64;
        match &entry.payload {
            Payload::Membership(membership) => self.configurations.push_back((entry.index, (**membership).clone())),
            Payload::Mark => self.marks.push_back((entry.index, self.appended)),
            _ => {}
        }
        (self.last, self.time) = (entry.position(), entry.time);
    }

    /// Drops the entries from `index` on. Their configurations are no longer in force (§4.1).
    pub fn truncate_from(&mut self, index: LogIndex) {
        self.truncate_entries_from(index);
        while self.configurations.back().is_some_and(|(configuration, _)| *configuration >= index) {
            self.configurations.pop_back();
        }
    }

    /// Drops the configurations after `index`, but keeps their entries; see
    /// `Mutant::RestartWithCommittedConfiguration`.
    pub fn forget_configurations_after(&mut self, index: LogIndex) {
        self.configurations.truncate(self.configurations_until(index));
    }

    /// Drops the entries from `index` on, but keeps their configurations.
    pub fn truncate_entries_from(&mut self, index: LogIndex) {
        assert!(index > self.base.index, "entries that a snapshot covers can't be dropped");
        self.appended -= self.entries.iter_from(index).map(|entry| entry.bytes() as u64).sum::<u64>();
        self.entries.truncate_from(index);
        self.last = self.entries.last().map_or(self.base, Entry::position);
        self.time = self.entries.last().map_or(self.base_time, |entry| entry.time);
        while self.marks.back().is_some_and(|(mark, _)| *mark >= index) {
            self.marks.pop_back();
        }
    }

    /// Removes the entries up to `index`, which a snapshot covers.
    pub fn compact(&mut self, index: LogIndex) {
        let base = self.position_at(index).expect("only entries in the log can be compacted");
        while let Some(configuration) = self.configurations.pop_front_if(|(configuration, _)| *configuration <= index) {
            self.base_configuration = configuration;
        }
        let removed = self.entries.iter_from(LogIndex(0)).take_while(|entry| entry.index <= index);
        self.compacted += removed.map(|entry| entry.bytes() as u64).sum::<u64>();
        self.base_time = self.get(index).map_or(self.base_time, |entry| entry.time);
        self.entries.drop_to(index);
        self.base = base;
    }

    /// Replaces the log with an empty one that continues after a snapshot.
    pub fn reset(&mut self, snapshot: &Snapshot) {
        *self = Self::new(snapshot.position, Some(snapshot), Vec::new());
    }

    /// Returns the base for a log that keeps about `tail_bytes` of entries up to `index`.
    pub fn base_before(&self, index: LogIndex, tail_bytes: usize) -> LogIndex {
        let (mut base, mut bytes) = (index, 0);
        while let Some(entry) = self.get(base) {
            bytes += entry.bytes();
            if bytes > tail_bytes {
                break;
            }
            base = LogIndex(base.0 - 1);
        }
        base
    }

    /// Returns the newest mark, or the snapshot if there is none, and the number of bytes appended since.
    pub fn last_mark(&self) -> (LogIndex, u64) {
        let (mark, appended) = self.marks.back().copied().unwrap_or_default();
        (mark, self.appended - appended)
    }

    /// Returns the size of all entries in bytes.
    pub fn bytes(&self) -> u64 {
        self.appended - self.compacted
    }

    /// Returns the number of bytes appended since a mark.
    pub fn bytes_since(&self, mark: LogIndex) -> u64 {
        let found = self.marks.iter().find(|(other, _)| *other == mark);
        self.appended - found.map_or(0, |(_, appended)| *appended)
    }

    /// Forgets the marks before this one.
    pub fn forget_marks_before(&mut self, mark: LogIndex) {
        while self.marks.front().is_some_and(|(other, _)| *other < mark) {
            self.marks.pop_front();
        }
    }

    /// Returns the entries from `from` to `to` that fit in `bytes_max`, but at least one if there are any, and their
    /// size.
    pub fn batch(&self, from: LogIndex, to: LogIndex, bytes_max: usize) -> (Entries, usize) {
        let mut bytes = 0;
        let fits = |entry: &Entry| {
            let size = entry.bytes();
            let fits = entry.index <= to && (bytes == 0 || bytes + size <= bytes_max);
            bytes += if fits { size } else { 0 };
            fits
        };
        let entries = self.entries.share_while(from, fits);
        (entries, bytes)
    }

    /// Returns the size of the entries from `from` to `to` in bytes.
    pub fn bytes_between(&self, from: LogIndex, to: LogIndex) -> usize {
        self.entries_between(from, to).map(Entry::bytes).sum()
    }

    /// Returns the entries from `from` to `to`.
    pub fn entries_between(&self, from: LogIndex, to: LogIndex) -> impl Iterator<Item = &Entry> {
        self.entries.iter_from(from).take_while(move |entry| entry.index <= to)
    }

    /// Shares the entries from `from` to `to`.
    pub fn share_between(&self, from: LogIndex, to: LogIndex) -> Entries {
        self.entries.share_count(from, (to.0 + 1).saturating_sub(from.0))
    }

    /// Shares the entries from `from` on.
    pub fn entries_from(&self, from: LogIndex) -> Entries {
        self.entries.share_from(from)
    }

    /// Returns the last position that is neither after `index` nor from a later term than `term`. Two logs can agree up
    /// to there at most. Searching for it skips a whole term at a time (§3.5).
    pub fn agreement(&self, index: LogIndex, term: Term) -> LogPosition {
        let (mut low, mut high) = (self.base.index.0, index.min(self.last.index).0);
        if index < self.base.index || term < self.base.term {
            return LogPosition::default();
        }
        while low < high {
            let middle = LogIndex(high - (high - low) / 2);
            if self.term_at(middle) <= Some(term) { low = middle.0 } else { high = middle.0 - 1 }
        }
        self.position_at(LogIndex(low)).unwrap_or_default()
    }

    /// Returns the configuration in force: the last one in the log, committed or not (§4.1).
    pub fn membership(&self) -> &Membership {
        &self.configurations.back().unwrap_or(&self.base_configuration).1
    }

    /// Returns the index of the configuration in force.
    pub fn membership_index(&self) -> LogIndex {
        self.configurations.back().unwrap_or(&self.base_configuration).0
    }

    /// Returns the configuration that was in force at `index`, which must not be before the base.
    pub fn membership_at(&self, index: LogIndex) -> &Membership {
        &self.configuration_at(index).1
    }

    /// Returns the index of the configuration that was in force at `index`.
    pub fn membership_index_at(&self, index: LogIndex) -> LogIndex {
        self.configuration_at(index).0
    }

    /// Returns the configuration that was in force at `index`, and every later one.
    pub fn memberships_since(&self, index: LogIndex) -> impl Iterator<Item = &Membership> + Clone {
        let count = self.configurations_until(index);
        (count..=self.configurations.len()).map(|count| &self.configuration(count).1)
    }

    fn configuration_at(&self, index: LogIndex) -> &(LogIndex, Membership) {
        match self.configurations.back() {
            // Most lookups are for the last one.
            Some(last) if last.0 <= index => last,
            _ => self.configuration(self.configurations_until(index)),
        }
    }

    fn configurations_until(&self, index: LogIndex) -> usize {
        self.configurations.partition_point(|(configuration, _)| *configuration <= index)
    }

    fn configuration(&self, count: usize) -> &(LogIndex, Membership) {
        count.checked_sub(1).map_or(&self.base_configuration, |last| &self.configurations[last])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn log(terms: &[u64]) -> Log {
        let entry = |(offset, term): (usize, &u64)| Entry {
            term: Term(*term),
            index: LogIndex(offset as u64 + 1),
            time: LogTime(0),
            payload: Payload::Empty,
        };
        Log::new(LogPosition::default(), None, terms.iter().enumerate().map(entry).collect())
    }

    fn at(term: u64, index: u64) -> LogPosition {
        LogPosition { term: Term(term), index: LogIndex(index) }
    }

    #[test]
    fn an_empty_log_ends_before_the_first_entry() {
        assert_eq!(log(&[]).last(), LogPosition::default());
        assert!(log(&[]).holds(LogPosition::default()));
    }

    #[test]
    fn logs_can_only_agree_up_to_the_end_of_an_earlier_term() {
        let log = log(&[1, 1, 4, 4, 6]);
        assert_eq!(log.agreement(LogIndex(5), Term(5)), at(4, 4));
        assert_eq!(log.agreement(LogIndex(9), Term(9)), at(6, 5));
        assert_eq!(log.agreement(LogIndex(4), Term(3)), at(1, 2));
        assert_eq!(log.agreement(LogIndex(3), Term(0)), at(0, 0));
    }

    #[test]
    fn a_batch_holds_at_least_one_entry() {
        let log = log(&[1, 1, 1]);
        assert_eq!(log.batch(LogIndex(2), LogIndex(3), 1).0.len(), 1);
        assert_eq!(log.batch(LogIndex(2), LogIndex(3), 1_000).0.len(), 2);
        assert!(log.batch(LogIndex(4), LogIndex(3), 1_000).0.is_empty());
    }

    #[test]
    fn a_dropped_configuration_is_rolled_back() {
        let mut log = log(&[1]);
        let before = log.membership().clone();
        log.append(Entry {
            term: Term(1),
            index: LogIndex(2),
            time: LogTime(0),
            payload: Payload::Membership(Box::default()),
        });
        assert_eq!(log.membership_index(), LogIndex(2));
        log.truncate_from(LogIndex(2));
        assert_eq!((log.membership_index(), log.membership()), (LogIndex(0), &before));
    }
}
