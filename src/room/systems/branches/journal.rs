//! The journal: the kept commands that have left this node's log, in case another branch lacks them.

use super::shelf::{Item, Shelf};
use crate::{
    raft::{Entry, Kept, LogIndex, Payload},
    wire::is_kept,
};
use bytes::Bytes;
use std::collections::{BTreeMap, BTreeSet};

/// The size beyond which the oldest commands are dropped.
const JOURNAL_BYTES_MAX: usize = 32 * 1024 * 1024;
/// The number of commands that are stored together.
const PAGE_COMMANDS_MAX: usize = 512;

/// Commands in the order in which this node saw them last, so that each follows those that its author had seen.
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
            self.insert(shelf.add(&sealed(page)), page.to_vec());
        }
    }

    /// Adds commands, or moves them to the end.
    pub fn add(&mut self, mut commands: Vec<Kept>, shelf: &mut Shelf) {
        if commands.is_empty() {
            return;
        }
        let (mut ids, earlier) = (BTreeSet::new(), std::mem::take(self).pages);
        commands.retain(|kept| ids.insert(kept.id()));
        // The new pages are stored first, so that a crash loses nothing.
        self.add_new(&commands, shelf);
        for (number, mut page) in earlier {
            let before = page.len();
            page.retain(|kept| !ids.contains(&kept.id()));
            if page.is_empty() {
                shelf.remove(number);
                continue;
            }
            if page.len() < before {
                shelf.set(number, &sealed(&page));
            }
            self.insert(number, page);
        }
    }

    /// Drops the oldest commands beyond the limit, or all of them. None of them may be needed on this branch.
    pub fn trim(&mut self, drops_all: bool, shelf: &mut Shelf) {
        while (drops_all || self.bytes > JOURNAL_BYTES_MAX)
            && let Some((number, page)) = self.pages.pop_first()
        {
            self.bytes -= page.iter().map(Kept::bytes).sum::<usize>();
            shelf.remove(number);
        }
    }

    fn insert(&mut self, number: u32, page: Vec<Kept>) {
        self.bytes += page.iter().map(Kept::bytes).sum::<usize>();
        self.pages.insert(number, page);
    }
}

fn sealed(page: &[Kept]) -> Item {
    Item::Page(page.iter().map(Kept::seal).collect())
}

/// Returns the kept commands in a log. Those from before the rule get their headers here.
pub fn kept_in<'a>(entries: impl IntoIterator<Item = &'a Entry>, commit: LogIndex, invitations: u32) -> Vec<Kept> {
    let mut previous = BTreeMap::new();
    let kept = |entry: &Entry| match &entry.payload {
        Payload::Command(command) if !entry.term.is_branching() && is_kept(&command.body) => Some(Kept {
            author: command.author,
            serial: command.serial,
            after: previous.insert(command.author, (command.author, command.serial)),
            invitations,
            origin: (entry.index <= commit).then(|| entry.position()),
            is_carried: false,
            body: command.body.clone(),
        }),
        _ => Kept::in_entry(entry),
    };
    entries.into_iter().filter_map(kept).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raft::{NodeId, Serial};

    fn commands(serials: impl IntoIterator<Item = u64>) -> Vec<Kept> {
        let (author, body) = (NodeId(1), Bytes::from(vec![0; 4_000]));
        let first =
            Kept { author, serial: Serial(0), after: None, invitations: 0, origin: None, is_carried: false, body };
        serials.into_iter().map(|serial| Kept { serial: Serial(serial), ..first.clone() }).collect()
    }

    #[test]
    fn a_command_that_is_added_again_moves_to_the_end() {
        let (mut journal, mut shelf) = Default::default();
        Journal::add(&mut journal, commands([1, 2, 3]), &mut shelf);
        journal.add(commands([4, 2, 4]), &mut shelf);
        assert!(journal.commands().map(|kept| kept.serial.0).eq([1, 3, 4, 2]));
    }

    #[test]
    fn a_full_journal_drops_its_oldest_commands() {
        let (mut journal, mut shelf) = Default::default();
        Journal::add(&mut journal, commands(0..9_000), &mut shelf);
        journal.trim(false, &mut shelf);
        assert!(journal.commands().map(|kept| kept.serial.0).eq(1_024..9_000));
    }
}
