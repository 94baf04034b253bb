//! A room's name at the host changes with its invitations. This locks former names, and follows the owners to new ones.

use super::Saving;
use crate::{
    room::Update,
    saved::{Forward, Job, Keys, Listing, Switch, Task},
    wire::Invitation,
};
use std::sync::Arc;

/// The number of former names that a node looks after.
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
    /// Whether this process has sent its forward.
    has_forwarded: bool,
}

impl Name {
    fn new(invitation: &Invitation) -> Self {
        Self {
            keys: Arc::new(Keys::new(invitation)),
            listing: Listing::default(),
            is_stale: true,
            has_forwarded: false,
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

    /// Notes that a job under a former name is done, or was refused.
    pub fn finish(&mut self, job: &Job) {
        let Some(position) = self.former.iter().position(|name| name.keys.name == job.keys.name) else { return };
        let name = &mut self.former[position];
        match job.task {
            Task::Forward { .. } => {
                name.has_forwarded = true;
                name.is_stale = true;
            }
            Task::Clear { .. } => _ = self.former.remove(position),
            _ => name.is_stale = false,
        }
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

    pub(super) fn receive_listing(&mut self, keys: &Keys, listing: Listing) {
        let saver = &mut *self.saver;
        saver.setting.notes.was_offered = true;
        saver.blobs.try_again_except(&[]);
        let name = if keys.name == saver.names.present.keys.name {
            // A removed member can't turn saving off from a former name.
            for head in listing.heads.iter().filter(|_| !listing.is_locked) {
                saver.setting.learn(head.label.switch, head.label.pass);
            }
            Some(&mut saver.names.present)
        } else {
            saver.names.former.iter_mut().find(|name| name.keys.name == keys.name)
        };
        if let Some(name) = name {
            name.listing = listing;
            name.is_stale = false;
        }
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

    pub(super) fn list_or_lock(&self) -> Option<Job> {
        let names = &self.saver.names;
        // Until the lock, a removed member can still write.
        let Some(name) = names.former.iter().find(|name| self.owes_forward(name)) else {
            return Some(names.all().find(|name| name.is_stale)?.job(Task::List));
        };
        let (_, membership) = self.node().committed_membership();
        let forward = Forward::new(&self.room.branches.key, &name.keys, &names.present.keys.invitation, membership);
        Some(name.job(Task::Forward { forward, key: names.present.keys.key_to(&name.keys) }))
    }

    /// Members believe only an owner's forward. A leader's still locks the name if the owner has vanished.
    pub(super) fn owes_forward(&self, name: &Name) -> bool {
        let is_open = !name.is_stale && !name.listing.is_locked;
        let is_needed = self.is_owner() || (self.leads() && is_open);
        is_needed && !name.has_forwarded && self.switch() != Switch::default() && self.has_present_members()
    }

    /// Deletes the world under a former name, once the present one has all of it.
    pub(super) fn clear_former_name(&self) -> Option<Job> {
        let names = &self.saver.names;
        // The oldest goes first, because any later invitation may have its key.
        let name = names.former.iter().rfind(|name| name.listing.is_locked)?;
        let is_needless = name.listing.heads.iter().all(|head| self.is_replaceable(head, self.node().commit()));
        let keys = || names.all().map(|later| later.keys.key_to(&name.keys)).collect();
        (is_needless && self.is_saver() && self.has_uploaded_all()).then(|| name.job(Task::Clear { keys: keys() }))
    }
}
