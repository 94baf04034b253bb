//! Keeps asking the host what it has, so that an idle room learns of others' work, of lost files and of restored backups.

use super::{Saving, heads::Fate, names::Name};
use crate::{
    raft::Moment,
    saved::{Job, Keys, Listing, SavingError, Switch, Task},
};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// How often a leader asks, or a node without one. The host answers from memory unless something has changed.
pub(super) const WATCH_INTERVAL: Duration = Duration::from_secs(3);
/// The same for each former name, whose lock only a restored backup can undo.
const FORMER_WATCH_INTERVAL: Duration = Duration::from_secs(60);
/// For how long the host's answer, or the leader's word, counts as current.
pub(super) const CURRENT_FOR: Duration = Duration::from_secs(8);

/// Whether a node has all work that the host has.
#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(super) enum Outlook {
    Current,
    Checking,
    Unknown(SavingError),
}

impl Saving<'_, '_, '_> {
    pub(super) fn list(&self) -> Option<Job> {
        let stale = self.saver.names.all().find(|name| name.is_stale);
        let name = stale.or_else(|| self.next_watch().filter(|(at, _)| *at <= self.now).map(|(_, name)| name))?;
        Some(name.job(Task::List { known: name.listing.summary }))
    }

    /// Returns when this node asks next, and about which name.
    pub(super) fn next_watch(&self) -> Option<(Moment, &Name)> {
        let names = &self.saver.names;
        let was_saved = self.switch() != Switch::default();
        let watches_present = self.is_opening() || self.is_shut_out() || (self.leads() && was_saved);
        let present = watches_present.then_some((names.present.checked_at + WATCH_INTERVAL, &names.present));
        let former =
            names.former.iter().filter(|_| was_saved).map(|name| (name.checked_at + FORMER_WATCH_INTERVAL, name));
        let next = present.into_iter().chain(former).min_by_key(|(at, _)| *at);
        next.filter(|_| self.saver.setting.notes.was_offered && self.room.shutdown.asked_at.is_none())
    }

    /// `listing` is `None` if nothing has changed.
    pub(super) fn receive_listing(&mut self, keys: &Keys, listing: Option<Listing>) {
        let saver = &mut *self.saver;
        saver.setting.notes.was_offered = true;
        let Some(name) = saver.names.find(keys) else { return };
        name.is_stale = false;
        name.checked_at = saver.job_began;
        let Some(listing) = listing else { return };
        saver.blobs.try_again_except(&[]);
        for head in listing.heads.iter().filter(|head| head.has_world_in(&listing.parts)) {
            // Its parts have been restored or uploaded again.
            if !head.has_world_in(&name.listing.parts) && saver.heads.fates.get(&head.id) == Some(&Fate::Damaged) {
                saver.heads.fates.remove(&head.id);
            }
        }
        name.listing = listing;
        if keys.name == saver.names.present.keys.name {
            self.review_present_listing();
        } else {
            self.review_former_listing(keys);
        }
    }

    fn review_present_listing(&mut self) {
        let saver = &mut *self.saver;
        let Name { keys, listing, .. } = &saver.names.present;
        // A removed member can't turn saving off from a former name.
        for head in listing.heads.iter().filter(|_| !listing.is_locked) {
            saver.setting.learn(head.label.switch, head.label.pass);
        }
        if saver.uploads.compare_with(keys, listing) {
            // A restored backup may have taken their locks too.
            saver.names.doubt_former_names();
        }
    }

    /// Saves again if the host has lost this leader's world. Another head may turn out to have all of it, so that is judged first.
    pub(super) fn repair_loss(&mut self) {
        if self.saver.uploads.is_lost && !self.has_unjudged_heads() {
            self.saver.uploads.forget_saved();
        }
    }

    pub(super) fn outlook(&self) -> Outlook {
        let names = &self.saver.names;
        let is_current = names.all().all(|name| !name.is_stale) && self.now < names.present.checked_at + CURRENT_FOR;
        // A viewer can't replace heads, so it never gets to the worst ones.
        let has_more_heads = self.leads() && names.present.listing.has_more_heads;
        match self.read_error() {
            Some(error) => Outlook::Unknown(error),
            None if self.has_unjudged_heads() || has_more_heads || self.saver.uploads.is_lost => Outlook::Checking,
            None if is_current => Outlook::Current,
            None => Outlook::Checking,
        }
    }

    /// Returns whether a head may have work that this node has yet to get.
    fn has_unjudged_heads(&self) -> bool {
        let is_open = |head: &_| matches!(self.fate(head), None | Some(Fate::Merging(_))) && !self.includes(head);
        self.saver.names.trusted().flat_map(|name| &name.listing.heads).any(|head| is_open(head))
    }
}
