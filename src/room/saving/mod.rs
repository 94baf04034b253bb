//! Saves the room at its host, and takes up the worlds that others have saved there. `docs/design/saved-rooms.md` explains how.

mod blobs;
mod failure;
mod heads;
mod names;
mod opening;
mod pace;
mod setting;
mod status;
mod uploading;
mod watching;
mod world;
mod yielding;

pub(crate) use setting::{SavingOptions, SavingRequest};

use super::branches::{Branches, Branching, BranchingItem};
use crate::{
    raft::{Moment, Node, Role, Term},
    room::systems::Clock,
    saved::{Answer, Client, Job, Section},
    wire::Invitation,
};
use bevy_ecs::prelude::*;
use std::time::Duration;

/// How often a node looks for something to do, unless a job ends.
const REVIEW_INTERVAL: Duration = Duration::from_millis(100);

/// This node's dealings with the host.
#[derive(Component)]
pub struct Saver {
    client: Client,
    has_durable_store: bool,
    setting: setting::Setting,
    names: names::Names,
    heads: heads::Heads,
    opening: opening::Opening,
    uploads: uploading::Uploads,
    blobs: blobs::Downloads,
    status: status::Status,
    failure: Option<failure::Failure>,
    /// When the running job has begun.
    job_began: Moment,
    /// The term in which this node leads.
    led: Option<Term>,
    reviewed_at: Moment,
    next_review: Moment,
}

impl Saver {
    /// Call this before [`Branches::start`]. Returns `None` if the shelf's notes can't be decoded.
    pub fn open(
        now: Moment,
        options: SavingOptions,
        node: &Node,
        invitation: &Invitation,
        branches: &mut Branches,
    ) -> Option<Self> {
        let setting = setting::Setting::open(&options, node, &branches.shelf)?;
        branches.waits_for_host = setting.notes.switch.is_on() && setting.notes.was_offered;
        Some(Self {
            client: Client::new(options.launcher),
            has_durable_store: options.has_durable_store,
            names: names::Names::new(invitation, &setting.notes.invitations),
            setting,
            heads: heads::Heads::default(),
            opening: opening::Opening::new(now),
            uploads: uploading::Uploads::default(),
            blobs: blobs::Downloads::default(),
            status: status::Status::default(),
            failure: None,
            job_began: now,
            led: None,
            reviewed_at: now,
            next_review: now,
        })
    }
}

/// A saver at work on its room.
struct Saving<'a, 'w, 's> {
    now: Moment,
    saver: &'a mut Saver,
    room: BranchingItem<'w, 's>,
}

/// Runs before commands are delivered, so that an app never shows a new command beside an old "saved".
pub fn report(clock: Res<Clock>, mut rooms: Query<(Branching, &mut Saver)>) {
    for (room, mut saver) in &mut rooms {
        let mut saving = Saving { now: clock.now, saver: &mut saver, room };
        saving.follow_role();
        saving.follow_log();
        saving.hear_peers();
        saving.report_status();
    }
}

/// Runs last in a step, because it may replace the node's store.
pub fn work(mut clock: ResMut<Clock>, mut rooms: Query<(Branching, &mut Saver)>) {
    for (room, mut saver) in &mut rooms {
        if room.branches.replacement.is_none() && room.shutdown.leaving_since.is_none() && !room.shutdown.done {
            Saving { now: clock.now, saver: &mut saver, room }.work(&mut clock);
        }
    }
}

impl Saving<'_, '_, '_> {
    fn work(&mut self, clock: &mut Clock) {
        self.follow_role();
        let ended = self.saver.client.poll();
        if ended.is_some() || self.now >= self.saver.next_review {
            self.saver.reviewed_at = self.now;
            self.saver.next_review = self.now + REVIEW_INTERVAL;
            // What has arrived may concern systems that have run already.
            if ended.is_some() {
                clock.waker.wake_by_ref();
            }
            match ended {
                Some((job, Ok(answer))) => self.receive(&job, answer),
                Some((job, Err(error))) => self.fail(&job, error),
                None => {}
            }
            self.review(clock);
        }
        if self.is_active() {
            clock.wake_at(self.saver.next_review);
        }
        let retry_at = self.saver.failure.map(|it| it.retry_at);
        let moments = [retry_at, self.next_watch().map(|(at, _)| at), self.next_notice(), self.status_expires_at()];
        for moment in moments.into_iter().flatten().filter(|moment| *moment > self.saver.reviewed_at) {
            clock.wake_at(moment.max(self.saver.next_review));
        }
    }

    fn review(&mut self, clock: &Clock) {
        self.follow_invitation();
        self.follow_forward();
        self.judge_heads();
        self.use_loaded();
        self.repair_loss();
        if self.room.branches.replacement.is_some() {
            return;
        }
        let has_opened = self.follow_opening();
        let is_free = self.saver.client.running().is_none();
        if let Some(job) = is_free.then(|| self.next_job()).flatten() {
            self.saver.client.begin(job, &clock.waker);
            self.saver.job_began = self.now;
        }
        if self.store_notes() || has_opened {
            clock.waker.wake_by_ref();
        }
        self.tell_peers();
        self.report_status();
    }

    /// Returns the most urgent job.
    fn next_job(&mut self) -> Option<Job> {
        let pause = self.saver.failure.filter(|it| self.now < it.retry_at);
        if pause.is_some_and(|it| !it.is_of_write) {
            return None;
        }
        let may_write = pause.is_none();
        // Until the lock, a removed member can still write.
        let urgent = self.lock_former_name().filter(|_| may_write).or_else(|| self.list());
        if urgent.is_some() || self.is_shut_out() {
            return urgent;
        }
        if let Some(head) = self.better_head() {
            return self.load(&self.saver.names.present, &head, Section::OF_WORLD);
        }
        if !may_write {
            return self.load_worse_head().or_else(|| self.load_blob());
        }
        self.load_journal()
            .or_else(|| self.save())
            .or_else(|| self.load_worse_head())
            .or_else(|| self.load_blob())
            .or_else(|| self.delete())
            .or_else(|| self.clear_former_name())
    }

    fn receive(&mut self, job: &Job, answer: Answer) {
        self.succeed(job);
        match answer {
            Answer::Listed(listing) => self.receive_listing(&job.keys, Some(listing)),
            Answer::Unchanged => self.receive_listing(&job.keys, None),
            Answer::Loaded(contents) => self.receive_contents(job, &contents),
            Answer::Blob(content) => self.receive_blob(&job.keys, &content),
            Answer::Saved { head, heads, missing_blobs, summary } => {
                self.receive_receipt(head, &heads, missing_blobs, summary);
            }
            Answer::Done => self.saver.names.finish(job, self.now),
        }
    }

    /// A new leader doesn't know what the last one has saved, so it looks, and saves once.
    fn follow_role(&mut self) {
        let led = self.leads().then(|| self.node().term());
        if std::mem::replace(&mut self.saver.led, led) != led {
            self.saver.uploads.start_over();
            self.saver.heads.start_over();
            self.saver.names.present.is_stale = true;
        }
    }

    fn node(&self) -> &Node {
        &self.room.node.0
    }

    fn is_owner(&self) -> bool {
        self.node().membership().is_owner(self.node().id())
    }

    fn leads(&self) -> bool {
        self.node().role() == Role::Leader
    }

    /// Returns whether this leader can't carry its former world by itself. It may have left a saved world before it had that
    /// world's journal, and another head has those commands.
    fn needs_other_heads(&self) -> bool {
        self.leads() && self.room.branches.arrival.is_blocked()
    }

    /// Returns whether this node leads, and its game has shown that it can read the world.
    fn is_saver(&self) -> bool {
        self.leads() && self.room.branches.arrival.has_arrived && self.room.reporter.has_caught_up
    }
}
