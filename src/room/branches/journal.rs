//! The journal: the kept commands that snapshots have replaced or that this node has taken from a branch, in case another branch lacks them.

use super::shelf::{Item, Shelf};
use crate::{
    raft::{Entry, Kept, KeptId, KeptIds, Ledger, LogIndex, NodeId, Past, Payload, Stretch, Verdict},
    wire::{Expiring, Tally, is_checkpoint, is_kept},
};
use bytes::Bytes;
use std::collections::{BTreeMap, BTreeSet};

/// The size beyond which the oldest commands are dropped.
const JOURNAL_BYTES_MAX: usize = 32 * 1024 * 1024;
/// The same for commands that every editor has. A backup of a store may still lack them.
const SHARED_BYTES_MAX: usize = 128 * 1024;
/// The number of commands that are stored together.
const PAGE_COMMANDS_MAX: usize = 512;

/// Commands in the order in which they were added. They are carried in the [order](Past::order) of their pasts.
#[derive(Default)]
pub struct Journal {
    pages: BTreeMap<u32, Vec<Kept>>,
    bytes: usize,
}

impl Journal {
    /// Returns `None` if a command can't be decoded.
    pub fn load(&mut self, number: u32, page: &[Bytes]) -> Option<()> {
        self.insert(number, page.iter().map(Kept::open).collect::<Option<_>>()?);
        Some(())
    }

    pub fn commands(&self) -> impl Iterator<Item = &Kept> {
        self.pages.values().flatten()
    }

    /// Adds commands that the journal can't have yet.
    pub fn add_new(&mut self, commands: &[Kept], shelf: &mut Shelf) {
        for page in commands.chunks(PAGE_COMMANDS_MAX) {
            let page: Vec<_> = page.iter().map(without_time_limit).collect();
            self.insert(shelf.add(&sealed(&page)), page);
        }
    }

    /// Adds those of these commands that the journal lacks, or of which it knows less.
    pub fn add(&mut self, mut commands: Vec<Kept>, shelf: &mut Shelf) {
        if commands.is_empty() {
            return;
        }
        let mut new = BTreeSet::new();
        commands.retain(|kept| new.insert(kept.id()));
        let decided: BTreeSet<_> = commands.iter().filter(|kept| kept.past.is_some()).map(Kept::id).collect();
        let late: BTreeSet<_> = commands.iter().filter(|kept| is_late(kept)).map(Kept::id).collect();
        let is_replaced = |kept: &Kept| match kept.past {
            None => decided.contains(&kept.id()),
            Some(_) => !is_late(kept) && late.contains(&kept.id()),
        };
        self.commands().filter(|kept| !is_replaced(kept)).for_each(|kept| _ = new.remove(&kept.id()));
        commands.retain(|kept| new.contains(&kept.id()));
        // The new pages are stored first, so that a crash loses nothing.
        self.add_new(&commands, shelf);
        self.remove(is_replaced, shelf);
    }

    /// Adds the commands that count in a part of the log, after `shared`.
    pub fn add_stretch(&mut self, stretch: &Stretch, shared: LogIndex, commit: LogIndex, shelf: &mut Shelf) {
        let (commands, decided) = with_pasts(stretch, shared, commit);
        self.add(commands, shelf);
        if shared == LogIndex(0) {
            shelf.note(|notes| notes.journaled.add(&decided));
        }
    }

    /// Records what a world that this node leaves has made of the commands.
    pub fn record_verdicts(&mut self, tally: &Tally, shelf: &mut Shelf) {
        let rejected = tally.rejected();
        let record = |kept: &mut Kept| {
            let verdict = match kept.id() {
                // The director of that world has read it all the same.
                _ if is_late(kept) => return false,
                id if tally.lost.contains(id) => Verdict::Lost,
                id if rejected.contains(id) => Verdict::Refused,
                id if tally.decided.contains(id) => Verdict::Accepted,
                _ => return false,
            };
            kept.past.as_mut().is_some_and(|past| std::mem::replace(&mut past.verdict, verdict) != verdict)
        };
        self.edit(|page| page.iter_mut().map(record).filter(|has_changed| *has_changed).count() > 0, shelf);
    }

    /// Makes the commands that release 4 has stored precede all others. Nothing else is known of their past.
    pub fn adopt(&mut self, shelf: &mut Shelf) {
        let add_past = |page: &mut Vec<Kept>| {
            page.iter_mut().for_each(|kept| _ = kept.past.get_or_insert_default());
            true
        };
        self.edit(add_past, shelf);
    }

    pub fn remove(&mut self, is_removed: impl Fn(&Kept) -> bool, shelf: &mut Shelf) {
        self.edit(|page| page.extract_if(.., |kept| is_removed(kept)).count() > 0, shelf);
    }

    /// Drops the oldest commands beyond the limit, or all of them. None of them may be needed on this branch.
    pub fn trim(&mut self, drops_all: bool, shelf: &mut Shelf) {
        // Old positions go before any work.
        self.shrink_to(JOURNAL_BYTES_MAX, |kept| is_checkpoint(&kept.body), shelf);
        self.shrink_to(if drops_all { 0 } else { JOURNAL_BYTES_MAX }, |_| true, shelf);
    }

    /// Drops most of the commands that every editor has.
    pub fn drop_shared(&mut self, shared: &Ledger, shelf: &mut Shelf) {
        self.shrink_to(SHARED_BYTES_MAX, |kept| shared.covers(kept), shelf);
    }

    fn shrink_to(&mut self, bytes_max: usize, may_go: impl Fn(&Kept) -> bool, shelf: &mut Shelf) {
        let mut bytes = self.bytes;
        if bytes <= bytes_max {
            return;
        }
        let shrink = |page: &mut Vec<Kept>| {
            let before = bytes;
            if bytes > bytes_max {
                bytes -= page.extract_if(.., |kept| may_go(kept)).map(|kept| kept.bytes()).sum::<usize>();
            }
            bytes < before
        };
        self.edit(shrink, shelf);
    }

    /// Stores the pages for which `change` returns `true`. It gets the oldest first.
    fn edit(&mut self, mut change: impl FnMut(&mut Vec<Kept>) -> bool, shelf: &mut Shelf) {
        for (number, mut page) in std::mem::take(self).pages {
            let has_changed = change(&mut page);
            if page.is_empty() {
                shelf.remove(number);
                continue;
            }
            if has_changed {
                shelf.set(number, &sealed(&page));
            }
            self.insert(number, page);
        }
    }

    fn insert(&mut self, number: u32, page: Vec<Kept>) {
        self.bytes += page.iter().map(Kept::bytes).sum::<usize>();
        self.pages.insert(number, page);
    }
}

fn is_late(kept: &Kept) -> bool {
    kept.past.is_some_and(|past| past.verdict == Verdict::Late)
}

fn sealed(page: &[Kept]) -> Item {
    Item::Page(page.iter().map(Kept::seal).collect())
}

/// A command that is still waiting would be too late when it leaves the journal.
fn without_time_limit(kept: &Kept) -> Kept {
    let expires = kept.past.is_none() && Expiring::open(&kept.body).is_some();
    Kept { body: if expires { Expiring::expired() } else { kept.body.clone() }, ..kept.clone() }
}

/// Returns the commands that count in a part of the log, each with its past.
#[cfg(feature = "webrtc")]
pub fn commands_in(stretch: &Stretch, commit: LogIndex) -> Vec<Kept> {
    with_pasts(stretch, LogIndex(0), commit).0
}

/// Returns the commands that count after `shared`, each with its past. Also returns what the stretch adds to the ledger.
fn with_pasts(stretch: &Stretch, shared: LogIndex, commit: LogIndex) -> (Vec<Kept>, KeptIds) {
    let mut replica = stretch.start();
    let before = replica.ledger().map(Ledger::ids).unwrap_or_default();
    let mut commands = Vec::new();
    let mut previous = BTreeMap::new();
    // Without a chronicle, only the entries tell the time.
    let mut worked_at = stretch.entries.first().map_or(replica.time, |entry| entry.time);
    for entry in &stretch.entries {
        let chronicle = replica.ledger().and_then(|ledger| ledger.chronicle.as_ref());
        let pause_ms = entry.time.0.saturating_sub(chronicle.map_or(worked_at, |it| it.worked_at).0);
        let mut past = Past {
            depth: chronicle.map_or(0, |it| it.depth),
            position: entry.position(),
            time: entry.time,
            has_lasting_dice: chronicle.is_some_and(|it| it.carries_work),
            ..Past::default()
        };
        let has_chronicle = chronicle.is_some();
        let counts = entry.index <= replica.index || replica.apply(entry.clone()).is_some();
        let invitations = replica.membership.invitations.fingerprint();
        let Some(mut kept) = kept_of(entry, commit, invitations, &mut previous).filter(|_| counts) else { continue };
        if kept.serial.is_lasting() || !has_chronicle {
            past.pause_ms = u32::try_from(pause_ms).unwrap_or(u32::MAX);
            worked_at = entry.time;
        }
        kept.past.get_or_insert(past);
        commands.extend((entry.index > shared).then_some(kept));
    }
    (commands, replica.ledger().map(Ledger::ids).unwrap_or_default().without(&before))
}

/// Returns the kept commands in a log.
pub fn kept_in<'a>(entries: impl IntoIterator<Item = &'a Entry>, commit: LogIndex, invitations: u32) -> Vec<Kept> {
    let mut previous = BTreeMap::new();
    entries.into_iter().filter_map(|entry| kept_of(entry, commit, invitations, &mut previous)).collect()
}

/// A command from before the rule gets its header here. `previous` has the last such command of each author.
fn kept_of(entry: &Entry, commit: LogIndex, invitations: u32, previous: &mut BTreeMap<NodeId, KeptId>) -> Option<Kept> {
    match &entry.payload {
        Payload::Command(command) if !entry.term.is_branching() && is_kept(&command.body) => Some(Kept {
            author: command.author,
            serial: command.serial,
            after: previous.insert(command.author, (command.author, command.serial)),
            invitations,
            origin: (entry.index <= commit).then(|| entry.position()),
            past: None,
            is_carried: false,
            body: command.body.clone(),
        }),
        _ => Kept::in_entry(entry),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raft::Serial;

    fn commands(serials: impl IntoIterator<Item = u64>) -> Vec<Kept> {
        let (author, body) = (NodeId(1), Bytes::from(vec![0; 4_000]));
        let first = Kept {
            author,
            serial: Serial(0),
            after: None,
            invitations: 0,
            origin: None,
            past: None,
            is_carried: false,
            body,
        };
        serials.into_iter().map(|serial| Kept { serial: Serial(serial), ..first.clone() }).collect()
    }

    #[test]
    fn a_command_that_is_added_again_only_replaces_one_without_a_past() {
        let (mut journal, mut shelf) = Default::default();
        Journal::add(&mut journal, commands([1, 2, 3]), &mut shelf);
        journal.add(commands([4, 2, 4]), &mut shelf);
        assert!(journal.commands().map(|kept| kept.serial.0).eq([1, 2, 3, 4]));
        let decided = commands([2]).into_iter().map(|kept| Kept { past: Some(Past::default()), ..kept });
        journal.add(decided.collect(), &mut shelf);
        journal.add(commands([2]), &mut shelf);
        let pasts = journal.commands().map(|kept| (kept.serial.0, kept.past.is_some()));
        assert!(pasts.eq([(1, false), (3, false), (4, false), (2, true)]));
    }

    #[test]
    fn a_full_journal_drops_its_oldest_commands() {
        let (mut journal, mut shelf) = Default::default();
        Journal::add(&mut journal, commands(0..9_000), &mut shelf);
        journal.trim(false, &mut shelf);
        assert!(journal.commands().map(|kept| kept.serial.0).eq(1_024..9_000));
    }
}
