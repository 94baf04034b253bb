//! A room's name at the host changes with its invitations. This locks former names, and follows the owners to new ones.

use super::Saving;
use crate::{
    raft::Moment,
    room::Update,
    saved::{Forward, Job, Keys, Listing, Switch, Task},
    wire::Invitation,
};
use std::sync::Arc;

/// The number of former names that a node looks after. It never forgets a younger one, because a restored backup can undo its lock.
const FORMER_MAX: usize = 16;

pub(super) struct Names {
    pub present: Name,
    /// The latest first.
    pub former: Vec<Name>,
}

/// One name, and what the host had under it when this node last looked.
pub(super) struct Name {
    pub keys: Arc<Keys>,
    pub listing: Listing,
    pub is_stale: bool,
    /// When the request began that has last confirmed the listing.
    pub checked_at: Moment,
    /// Whether the listing has an owner's forward that leads to one of this node's names.
    has_owners_forward: bool,
    /// Whether this node has asked for these since the listing last changed. The host may have refused.
    has_tried_lock: bool,
    has_tried_clear: bool,
}

impl Name {
    fn new(invitation: &Invitation) -> Self {
        Self {
            keys: Arc::new(Keys::new(invitation)),
            listing: Listing::default(),
            is_stale: true,
            checked_at: Moment::ZERO,
            has_owners_forward: false,
            has_tried_lock: false,
            has_tried_clear: false,
        }
    }

    pub fn job(&self, task: Task) -> Job {
        Job { keys: self.keys.clone(), task }
    }
}

impl Names {
    pub fn new(present: &Invitation, known: &[Invitation]) -> Self {
        let is_former = |it: &&Invitation| it.epoch < present.epoch && it.permission().may_edit();
        let former = known.iter().filter(is_former).take(FORMER_MAX);
        let moved = former.filter_map(|it| it.clone().with_rendezvous(present.rendezvous()).ok());
        Self { present: Name::new(present), former: moved.map(|it| Name::new(&it)).collect() }
    }

    pub fn all(&self) -> impl Iterator<Item = &Name> {
        [&self.present].into_iter().chain(&self.former)
    }

    /// Returns the names whose heads count. Until a former name is locked, a removed member can write under it.
    pub fn trusted(&self) -> impl Iterator<Item = &Name> {
        [&self.present].into_iter().chain(self.former.iter().filter(|name| name.listing.is_locked))
    }

    pub fn find(&mut self, keys: &Keys) -> Option<&mut Name> {
        [&mut self.present].into_iter().chain(&mut self.former).find(|name| name.keys.name == keys.name)
    }

    pub fn doubt_former_names(&mut self) {
        self.former.iter_mut().for_each(|name| name.is_stale = true);
    }

    /// Notes that a job under a former name is done, or was refused.
    pub fn finish(&mut self, job: &Job, now: Moment) {
        let Some(name) = self.find(&job.keys) else { return };
        name.has_tried_lock |= matches!(job.task, Task::Lock { .. });
        name.has_tried_clear |= matches!(job.task, Task::Clear { .. });
        if matches!(job.task, Task::List { .. }) {
            // A removed member can make a listing fail, but that mustn't prevent the lock.
            name.listing = Listing::default();
        }
        name.is_stale = job.task.is_write();
        name.checked_at = now;
    }
}

impl Saving<'_, '_, '_> {
    pub(super) fn follow_invitation(&mut self) {
        let sessions = self.room.sessions.lock();
        let saver = &mut *self.saver;
        if *sessions.invitation() != saver.names.present.keys.invitation {
            let known = Vec::from_iter(saver.names.all().map(|name| name.keys.invitation.clone()));
            saver.names = Names::new(sessions.invitation(), &known);
            saver.client.stop();
            saver.uploads.start_over();
            saver.heads.start_over();
            saver.setting.pass = None;
            saver.failure = None;
        }
    }

    /// Keeps an owner's forward, so that any member can put it back after a restored backup has lost it.
    pub(super) fn review_former_listing(&mut self, keys: &Keys) {
        let names = &self.saver.names;
        let leads_here = |forward: &&Forward| {
            let next = forward.open(&self.room.branches.key, keys, self.node().membership());
            next.is_some_and(|next| names.all().any(|name| name.keys.invitation.keys() == next.keys()))
        };
        let listed = names.former.iter().filter(|name| name.keys.name == keys.name);
        let forward = listed.flat_map(|name| &name.listing.forwards).find(leads_here).cloned();
        let saver = &mut *self.saver;
        let Some(name) = saver.names.find(keys) else { return };
        name.has_owners_forward = forward.is_some();
        name.has_tried_lock = false;
        name.has_tried_clear = false;
        saver.setting.notes.forwards.extend(forward.map(|forward| (keys.name.0, forward)));
    }

    /// Takes the new invitation that an owner has left for this member.
    pub(super) fn follow_forward(&mut self) {
        let Name { keys, listing, .. } = &self.saver.names.present;
        let invitations =
            listing.forwards.iter().filter_map(|it| it.open(&self.room.branches.key, keys, self.node().membership()));
        let Some(next) = invitations.max_by_key(|it| it.epoch) else { return };
        tracing::debug!(epoch = next.epoch, "an owner has left a new invitation at the host");
        self.room.sessions.lock().set_invitation(&next);
        self.room.store.lock().set_invitation(&next);
        self.room.bridge.0.shared.notify(Update::Invited(next));
        self.follow_invitation();
    }

    /// Returns whether the invitations were renewed without this node.
    pub(super) fn is_shut_out(&self) -> bool {
        self.saver.names.present.listing.is_locked
    }

    /// Returns whether this node's world has the invitations of the present name. Any other may have a removed member.
    pub(super) fn has_present_members(&self) -> bool {
        self.node().committed_membership().1.invitations.editor == self.saver.names.present.keys.name.0
    }

    /// Every editor who knows of a renewal locks the former name, because the owner may be away.
    pub(super) fn lock_former_name(&self) -> Option<Job> {
        let names = &self.saver.names;
        let name = names.former.iter().find(|name| self.owes_lock(name) && !name.is_stale)?;
        let forward = if self.may_write_forward() {
            let (_, membership) = self.node().committed_membership();
            Some(Forward::new(&self.room.branches.key, &name.keys, &names.present.keys.invitation, membership))
        } else {
            self.lost_forward(name).cloned()
        };
        Some(name.job(Task::Lock { forward, key: names.present.keys.key_to(&name.keys) }))
    }

    /// A removal isn't saved until the former name is locked.
    pub(super) fn owes_any_lock(&self) -> bool {
        self.saver.names.former.iter().any(|name| self.owes_lock(name))
    }

    fn owes_lock(&self, name: &Name) -> bool {
        let has_forward_to_give = self.may_write_forward() || self.lost_forward(name).is_some();
        let is_needed = !name.listing.is_locked || (has_forward_to_give && !name.has_owners_forward);
        is_needed && !name.has_tried_lock && self.switch() != Switch::default() && !self.is_viewer()
    }

    /// Members believe only an owner's forward.
    fn may_write_forward(&self) -> bool {
        self.is_owner() && self.has_present_members()
    }

    /// Returns an owner's forward that this node has kept, and that the host lacks.
    fn lost_forward(&self, name: &Name) -> Option<&Forward> {
        self.saver.setting.notes.forwards.get(&name.keys.name.0).filter(|kept| !name.listing.forwards.contains(kept))
    }

    /// Deletes the world under a former name, once the present one has all of it.
    pub(super) fn clear_former_name(&self) -> Option<Job> {
        let names = &self.saver.names;
        let has_world =
            |name: &&Name| name.listing.is_locked && !name.listing.heads.is_empty() && !name.has_tried_clear;
        let name = names.former.iter().rfind(has_world)?;
        let is_needless = name.listing.heads.iter().all(|head| self.is_replaceable(head, self.node().commit()));
        // Any later invitation may have the lock's key.
        let keys = || names.all().map(|later| later.keys.key_to(&name.keys)).collect();
        (is_needless && self.is_saver() && self.has_uploaded_all()).then(|| name.job(Task::Clear { keys: keys() }))
    }
}
