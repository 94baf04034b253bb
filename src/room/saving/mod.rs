//! Saves the room at its host, and takes up the worlds that others have saved there. `docs/design/saved-rooms.md` explains how.

mod blobs;
mod heads;
mod names;
mod opening;
mod setting;
mod status;
mod uploading;
mod world;

pub(crate) use setting::{SavingOptions, SavingRequest};

use super::branches::{Branches, Branching, BranchingItem};
use crate::{
    raft::{Moment, Node, Role, Term},
    room::systems::Clock,
    saved::{Answer, Client, Job, SavingError, Section, Task},
    wire::Invitation,
};
use bevy_ecs::prelude::*;
use std::time::Duration;

/// The pause after a failure. It doubles with each further one.
const RETRY_PAUSE_MIN: Duration = Duration::from_millis(500);
const RETRY_PAUSE_MAX: Duration = Duration::from_secs(30);
/// The same for servers that have never answered. A page can't tell those that don't save from those that are down.
const UNKNOWN_PAUSE_MAX: Duration = Duration::from_secs(3_600);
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
    failure: Option<Failure>,
    /// The term in which this node leads.
    led: Option<Term>,
    next_review: Moment,
}

/// Why the present name can't be listed, loaded or saved.
#[derive(Clone, Copy)]
struct Failure {
    error: SavingError,
    pause: Duration,
    retry_at: Moment,
}

impl Failure {
    /// Returns whether the host only refuses to store more. It can still be read then.
    fn is_refusal(self) -> bool {
        use SavingError::{DailyLimit, HostFull, NeedsToken, RoomFull};
        matches!(self.error, DailyLimit | HostFull | NeedsToken | RoomFull)
    }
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
            led: None,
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
        self.saver.failure.iter().filter(|it| it.retry_at > self.now).for_each(|it| clock.wake_at(it.retry_at));
    }

    fn review(&mut self, clock: &Clock) {
        self.follow_invitation();
        self.follow_forward();
        self.judge_heads();
        self.use_loaded();
        if self.room.branches.replacement.is_some() {
            return;
        }
        let has_opened = self.follow_opening();
        let is_free = self.saver.client.running().is_none();
        if let Some(job) = is_free.then(|| self.next_job()).flatten() {
            self.saver.client.begin(job, &clock.waker);
        }
        if self.store_notes() || has_opened {
            clock.waker.wake_by_ref();
        }
        self.tell_peers();
        self.report_status();
    }

    /// Returns the most urgent job.
    fn next_job(&mut self) -> Option<Job> {
        if let Some(failure) = self.saver.failure.filter(|it| self.now < it.retry_at) {
            return self.load_blob().filter(|_| failure.is_refusal());
        }
        if let Some(job) = self.list_or_lock() {
            return Some(job);
        }
        if self.is_shut_out() {
            return None;
        }
        if let Some(head) = self.better_head() {
            return self.load(&self.saver.names.present, &head, Section::OF_WORLD);
        }
        self.load_journal()
            .or_else(|| self.save())
            .or_else(|| self.load_worse_head())
            .or_else(|| self.load_blob())
            .or_else(|| self.delete())
            .or_else(|| self.clear_former_name())
    }

    fn receive(&mut self, job: &Job, answer: Answer) {
        // Listing also works at a host that refuses to save.
        let is_passing = |it: &Failure| matches!(it.error, SavingError::Unreachable | SavingError::Certificate);
        let is_only_reading = !self.is_saver();
        self.saver.failure.take_if(|it| is_passing(it) || is_only_reading || matches!(answer, Answer::Saved { .. }));
        match answer {
            Answer::Listed(listing) => self.receive_listing(&job.keys, listing),
            Answer::Loaded(contents) => self.receive_contents(job, &contents),
            Answer::Blob(content) => self.receive_blob(&job.keys, &content),
            Answer::Saved { head, heads, missing_blobs } => self.receive_receipt(head, &heads, missing_blobs),
            Answer::Done => self.saver.names.finish(job),
        }
    }

    fn fail(&mut self, job: &Job, error: SavingError) {
        use SavingError::{DailyLimit, Damaged, HostFull, NeedsToken, NotOffered, Outdated, Renewed, RoomFull};
        let is_former = job.keys.name != self.saver.names.present.keys.name;
        match (&job.task, error) {
            (Task::Load { head, sections, .. }, Damaged) => return self.give_up_on(head, sections),
            (Task::LoadBlob(blob), Damaged) => return self.saver.blobs.give_up_on(&job.keys, *blob),
            (Task::Save(save), DailyLimit | HostFull | RoomFull) if !save.uploads.is_empty() => {
                return self.saver.uploads.postpone_blobs(self.now, error);
            }
            // A removed member can make a former name refuse everything. That mustn't stop saving.
            (_, DailyLimit | Damaged | HostFull | NeedsToken | Outdated | Renewed | RoomFull) if is_former => {
                tracing::debug!("a request for a former link's files has failed: {error}");
                return self.saver.names.finish(job);
            }
            (_, Renewed) => self.saver.names.present.is_stale = true,
            (_, NeedsToken) => self.saver.setting.pass = None,
            _ => {}
        }
        let was_offered = &mut self.saver.setting.notes.was_offered;
        *was_offered |= error == Outdated;
        if *was_offered && self.saver.failure.is_none_or(|it| it.error != error) {
            tracing::warn!("the room isn't saved at its host: {error}");
        }
        let pause_max = if *was_offered { RETRY_PAUSE_MAX } else { UNKNOWN_PAUSE_MAX };
        let pause = self.saver.failure.map_or(RETRY_PAUSE_MIN, |it| (2 * it.pause).min(pause_max));
        let is_final = error == NotOffered && !*was_offered;
        self.saver.failure =
            Some(Failure { error, pause, retry_at: if is_final { Moment::NEVER } else { self.now + pause } });
        if !*was_offered {
            self.saver.client.stop();
        }
        if is_final {
            self.saver.setting.note_no_offer();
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
