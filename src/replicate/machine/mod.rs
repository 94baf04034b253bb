//! A room's state machine: it carries out the log and takes snapshots, without the app's world.
//!
//! Usually, the app's frames step it, and show each result before the next step. If they stop, a runner steps it
//! instead, and the results wait for the app.

mod background_task;
mod builds;
mod differences;
mod patches;
mod queue;
mod report;
mod runner;
mod saves;
mod schemas;
mod snapshots;
mod taps;
mod withholding;

#[cfg(feature = "playtest")]
use super::RecentCommands;
use super::{
    Archive, ArchivedCommand, Outcome, Parent, RoomHandle, app_state::direction,
    persistence::rejected_commands::Rejections, recording::Event,
};
use crate::{
    raft::{Applied, Decision, LogIndex, LogTime, NodeId, Past, Serial},
    room::{Horizon, LogUpdate, Request, StateError},
    state::{CommandInfo, Envelope, Load, Reject, StateRegistry, StateWorld, Store, fingerprint},
    wire::is_from_room,
};
pub(super) use background_task::Task;
use bevy_ecs::prelude::*;
use queue::Queue;
pub(crate) use report::{ArchiveChange, Executed, Report, Restoration};
pub(super) use runner::MachineRunner;
use snapshots::Snapshots;
use taps::Taps;

/// The state machine of one room.
pub(crate) struct Machine {
    state: StateWorld,
    parent: Option<Parent>,
    rejections: Rejections,
    archive: Option<Archive>,
    /// The last entry that has been carried out, and the time of the last command.
    applied: LogIndex,
    time: LogTime,
    /// Commands up to here have been carried out before, until a snapshot replaced the state.
    repeated: LogIndex,
    /// `None` until the room has started, and in rehearsals.
    handle: Option<RoomHandle>,
    horizon: Horizon,
    /// An update that was taken, but has to wait for one step.
    next: Option<LogUpdate>,
    /// Whether that update is one of the director's frames, whose moment the app hasn't reached.
    is_early: bool,
    snapshots: Snapshots,
    patching: patches::Patching,
    acquaintances: builds::Acquaintances,
    describing: schemas::Describing,
    exposure: withholding::Exposure,
    /// The hash of what has changed in the time before the next command.
    fingerprint: u64,
    /// Whether the log has started over on another branch.
    has_moved: bool,
    queue: Queue,
    comparing: Option<Task<differences::Differences>>,
    entrance: Entrance,
    /// Whether the state stays as it is, because the room has ended or another one is about to continue it.
    pub is_paused: bool,
    has_failed: bool,
    pub(super) taps: Taps,
    /// Whether a test wants the state to be restored from its bytes after every command.
    #[cfg(feature = "playtest")]
    pub restores_always: bool,
    #[cfg(feature = "playtest")]
    pub recent: RecentCommands,
}

/// How far this node has come in entering its room.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Entrance {
    CatchingUp,
    Joining,
    Inside,
}

/// What a step has done.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    /// Something that may have taken a while.
    Worked,
    /// Only bookkeeping.
    Noted,
    /// Nothing, until a task has finished. That wakes the app.
    Waiting,
    /// Nothing, until there are more updates.
    Idle,
}

impl Machine {
    /// Creates the state that every room starts with.
    ///
    /// # Errors
    /// Returns an error if the app's handlers use types that aren't registered.
    pub fn new(registry: StateRegistry) -> Result<Self, StateError> {
        Ok(Self {
            archive: Archive::for_game(&registry),
            state: StateWorld::restored(registry, Store::default())?,
            parent: None,
            rejections: Rejections::default(),
            applied: LogIndex(0),
            time: LogTime(0),
            repeated: LogIndex(0),
            handle: None,
            horizon: Horizon::default(),
            next: None,
            is_early: false,
            snapshots: Snapshots::default(),
            patching: patches::Patching::default(),
            acquaintances: builds::Acquaintances::default(),
            describing: schemas::Describing::default(),
            exposure: withholding::Exposure::default(),
            fingerprint: 0,
            has_moved: false,
            queue: Queue::default(),
            comparing: None,
            entrance: Entrance::CatchingUp,
            is_paused: false,
            has_failed: false,
            taps: Taps::default(),
            #[cfg(feature = "playtest")]
            restores_always: false,
            #[cfg(feature = "playtest")]
            recent: RecentCommands::default(),
        })
    }

    /// Connects the machine to its room's driver.
    pub fn connect(&mut self, handle: RoomHandle) {
        self.handle = Some(handle);
    }

    /// Tracks what changes from now on, because the store outlasts the process.
    pub fn track_changes(&mut self) {
        self.patching.switch_on();
    }

    /// Notes that the app will show `store` by itself, which is the state at `index` of the room that this one continues.
    pub fn continue_from(&mut self, store: Store, index: LogIndex) {
        self.queue.skip(|| store, index);
    }

    /// Returns whether the app can be given only the net result of many commands. A game without shared state has only
    /// its commands.
    pub fn can_skip(&self) -> bool {
        self.state.registry().has_types()
    }

    pub fn state(&self) -> &StateWorld {
        &self.state
    }

    /// Returns the state that the app shows once it has made the changes that it has taken.
    pub fn shown(&self) -> &Store {
        self.queue.shown().unwrap_or(self.state.store())
    }

    /// Returns the last entry that has been carried out, and the time of the last command.
    pub fn position(&self) -> (LogIndex, LogTime) {
        (self.applied, self.time)
    }

    /// Returns the next report for the app, after one step if there is none yet.
    ///
    /// # Errors
    /// Returns what the step has done if there still is none.
    pub fn next_report(&mut self, app: &World) -> Result<Report, Step> {
        if let Some(report) = self.take_report() {
            return Ok(report);
        }
        self.queue.stop_skipping_at(self.applied);
        let step = self.step(Some(app));
        self.take_report().ok_or(step)
    }

    fn take_report(&mut self) -> Option<Report> {
        self.queue.pop(self.state.registry())
    }

    /// Processes one update. `app` is `None` outside of its frames.
    fn step(&mut self, app: Option<&World>) -> Step {
        if self.is_paused || self.has_failed {
            return Step::Idle;
        }
        self.try_step(app).unwrap_or_else(|error| {
            self.has_failed = true;
            self.stop_skipping();
            self.queue.push(Report::Failed(error));
            Step::Worked
        })
    }

    fn try_step(&mut self, app: Option<&World>) -> Result<Step, StateError> {
        if let Some(step) = self.work_on_comparing() {
            return Ok(step);
        }
        if let Some(step) = self.work_on_restoring()? {
            return Ok(step);
        }
        let update = self.next.take().or_else(|| {
            let update;
            (update, self.horizon) = self.handle.as_ref()?.shared().next_from_log();
            update
        });
        let waits = |app: &World| match &update {
            Some(LogUpdate::Command(applied)) if self.queue.skips_until().is_none() => {
                self.handle.as_ref().is_some_and(|handle| direction::is_early(app, handle.shared(), applied))
            }
            _ => false,
        };
        self.is_early = app.is_some_and(waits);
        if self.is_early {
            self.next = update;
            return Ok(Step::Idle);
        }
        match &update {
            Some(LogUpdate::Command(applied)) => self.resume_at(LogIndex(applied.index.0.saturating_sub(1)), false)?,
            Some(LogUpdate::Snapshot(mark)) => self.resume_at(LogIndex(mark.index.0.saturating_sub(1)), false)?,
            _ => {}
        }
        let index = update.as_ref().map_or(Some(self.applied.next()), LogUpdate::index);
        if self.queue.skips_until().zip(index).is_some_and(|(end, index)| index > end.max(self.horizon.catch_up))
            && self.may_show()?
        {
            self.next = update;
            self.begin_comparing();
            return Ok(Step::Worked);
        }
        let Some(update) = update else { return Ok(if self.follow_entrance()? { Step::Noted } else { Step::Idle }) };
        if self.can_skip() && index.is_some_and(|index| index <= self.horizon.catch_up) {
            self.queue.skip(|| self.state.store().clone(), LogIndex(0));
        }
        let step = if matches!(update, LogUpdate::Delivered(_)) { Step::Noted } else { Step::Worked };
        self.process(update)?;
        self.resume_at(self.applied, false)?;
        self.publish_time();
        self.follow_entrance()?;
        Ok(step)
    }

    fn process(&mut self, update: LogUpdate) -> Result<(), StateError> {
        match update {
            LogUpdate::Command(applied) if self.pass_pause(&applied) => self.next = Some(LogUpdate::Command(applied)),
            LogUpdate::Command(applied) => self.apply_command(&applied)?,
            LogUpdate::Settled { author, serial, decision } => self.settle_unapplied(author, serial, decision),
            LogUpdate::Read { ticket, outcome } => self.queue.push(Report::Read { ticket, outcome }),
            LogUpdate::Snapshot(position) => self.take_snapshot(position.index)?,
            LogUpdate::Restore(snapshot) => self.begin_restoring(snapshot),
            LogUpdate::StartOver => self.start_over()?,
            LogUpdate::Rejoined(rejoin) => self.queue.push(Report::Rejoined(rejoin)),
            LogUpdate::Repeated(commands) => self.queue.push(Report::Repeated(commands)),
            LogUpdate::Lost { author, serial } => {
                self.queue
                    .push(Report::Settled { serial, outcome: self.rejections.rejection(author, serial, self.applied) });
            }
            LogUpdate::CopyKept(number) => self.queue.push(Report::CopyKept(number)),
            LogUpdate::Echo(ticket) => self.request(Request::Echo(ticket)),
            LogUpdate::Resume(patches) => self.begin_resuming(patches),
            LogUpdate::Patch { ticket, after, snapshot } => self.send_patch(ticket, after, snapshot),
            LogUpdate::Delivered(index) => {
                self.applied = index;
                self.retire_builds();
                self.forget_old_builds();
                self.describe_types();
                self.queue.push(Report::Applied(index));
            }
        }
        Ok(())
    }

    fn publish_time(&self) {
        let work = &self.state.store().work;
        if let Some(handle) = self.handle.as_ref().filter(|_| work.is_carried || work.ahead_ms > 0) {
            handle.shared().clock().set_ahead(work.ahead_ms, work.is_carried);
        }
    }

    /// Runs some of the ticks that a carried command brings along. Returns `false` if there are no more.
    fn pass_pause(&mut self, applied: &Applied) -> bool {
        let info =
            CommandInfo::new(applied.term, applied.index, applied.command.author, applied.command.serial, applied.time);
        let Some(ticks) = self.state.pass_pause(&applied.command.body, info) else { return false };
        let executed = Executed { replayed: self.is_replayed(applied.index), ..Executed::new(ticks, Ok(())) };
        self.note_changes(&executed, applied.index);
        self.queue.push(Report::Executed(executed));
        true
    }

    fn apply_command(&mut self, applied: &Applied) -> Result<(), StateError> {
        let &Applied { index, term, time, ref command, rejection } = applied;
        let (author, serial) = (command.author, command.serial);
        let info = CommandInfo::new(term, index, author, serial, time);
        let was_carried = self.state.store().work.is_carried;
        let before_load = Load::is_finish(&command.body).then(|| (self.state.store().clone(), self.save_own_world()));
        let before_withholding = self.note_exposure(&command.body);
        let mut executed = match rejection {
            Some(rejection) => Executed::new(Vec::new(), Err(Reject::because(rejection.to_string()))),
            None => match self.execute(&command.body, info) {
                // The stored state has what this command did.
                Err(_) if self.patching.is_resuming() => Executed::new(Vec::new(), Ok(())),
                executed => executed?,
            },
        };
        self.check_values(&executed)?;
        if self.state.store().work.is_carried && !was_carried {
            self.state.recall_refusals(self.rejections.ids());
        }
        (executed.replayed, executed.command) = (self.is_replayed(index), Some(info));
        executed.is_own = self.horizon.node == Some(author) && !is_from_room(Past::split(&command.body).1);
        if let Some(archive) = self.archive.as_mut().filter(|_| rejection.is_none()) {
            let archived = ArchivedCommand { index, time, term, command: command.clone() };
            archive.add(archived.clone());
            executed.archive = ArchiveChange::Add(archived);
        }
        if let Some(before) = before_withholding {
            self.finish_withholding(&before, applied, &mut executed);
        }
        self.rejections.record(author, serial, index, &executed.result);
        // The recorded reason is part of snapshots, so it can't depend on this build. Its own app learns more.
        if executed.is_own
            && rejection.is_none()
            && let Some(Envelope { name, .. }) = self.state.unhandled(&command.body)
        {
            if !executed.replayed {
                tracing::error!("this app has no handler for the command `{name}`; register one with `add_command`");
            }
            executed.result = Err(Reject::because("no handler is registered for this command"));
        }
        (self.applied, self.time) = (index, time);
        if let Some((before, copy)) = before_load.filter(|_| executed.result.is_ok() && self.can_skip()) {
            self.finish_loading(before, copy);
        }
        self.tap_command(applied, info, &executed.result);
        self.report_executed(executed);
        self.answer_digest(applied);
        Ok(())
    }

    /// Carries out a command, and returns what the app has to show. Nothing else is recorded.
    ///
    /// # Errors
    /// Returns an error if this build can't carry out a command that all others can.
    pub fn execute(&mut self, body: &[u8], info: CommandInfo) -> Result<Executed, StateError> {
        let effects = self.state.carry_out(body, info)?;
        #[cfg(feature = "playtest")]
        {
            self.recent.record(body, info, &effects.result);
            if self.restores_always {
                self.state = self.state.twin();
            }
        }
        Ok(Executed::new(effects.accepted, effects.result))
    }

    fn report_executed(&mut self, executed: Executed) {
        self.note_changes(&executed, self.applied);
        if let Some(handle) = &self.handle {
            handle.shared().fingerprints().record(self.applied, std::mem::take(&mut self.fingerprint));
        }
        self.queue.push(Report::Executed(executed));
    }

    fn note_changes(&mut self, executed: &Executed, index: LogIndex) {
        for accepted in &executed.accepted {
            self.fingerprint = fingerprint(self.fingerprint, &accepted.changes, self.state.registry());
            self.patching.note(accepted.changes.iter(), index);
        }
    }

    fn is_replayed(&self, index: LogIndex) -> bool {
        index <= self.horizon.history.max(self.repeated)
    }

    /// Settles one of this node's commands that was never applied here because a snapshot already included it.
    fn settle_unapplied(&mut self, author: NodeId, serial: Serial, decision: Option<Decision>) {
        let outcome = match decision {
            Some(Decision { index, rejection: None }) => self.rejections.outcome(author, serial, index),
            Some(Decision { index, rejection: Some(rejection) }) => {
                Outcome::of(index, Err(Reject::because(rejection.to_string())))
            }
            _ => Outcome::Unknown,
        };
        self.queue.push(Report::Settled { serial, outcome });
    }

    /// Forgets the state, because the log starts over on another branch. The app gets new copies of all
    /// entities if ids mean other entities there, or if they have streams, which count on the log's indexes.
    fn start_over(&mut self) -> Result<(), StateError> {
        let fresh = Self::new(self.state.registry().clone())?;
        self.leave_exposure();
        self.queue.skip(|| self.state.store().clone(), LogIndex(0));
        self.queue.forget_branch();
        self.queue.replace_world(!self.state.store().work.is_carried || self.state.registry().has_streams());
        self.patching.start_over();
        self.acquaintances = fresh.acquaintances;
        self.describing = fresh.describing;
        self.has_moved = true;
        self.queue.push(Report::StartedOver);
        (self.state, self.rejections, self.archive) = (fresh.state, fresh.rejections, fresh.archive);
        (self.snapshots, self.entrance) = (fresh.snapshots, fresh.entrance);
        (self.applied, self.repeated, self.time) = (fresh.applied, fresh.repeated, fresh.time);
        self.record_state(true);
        if !self.can_skip() {
            self.stop_skipping();
        }
        Ok(())
    }

    /// Reports when the history has been carried out, and when this node has joined after that. Returns whether either has
    /// just happened.
    fn follow_entrance(&mut self) -> Result<bool, StateError> {
        let (Horizon { node, history, is_known, .. }, store) = (self.horizon, self.state.store());
        let has_joined = |node| store.builds.get(&node).is_some_and(|build| build.since > history);
        let report;
        (self.entrance, report) = match self.entrance {
            Entrance::CatchingUp if is_known && self.applied >= history => {
                self.check_build_for_strangers()?;
                self.state.check_types()?;
                // The descriptions precede this node's build, and so all values that it writes.
                self.entrance = Entrance::Joining;
                self.describe_types();
                self.request(Request::CaughtUp);
                node.into_iter().for_each(|node| self.record(|| Event::CaughtUp(node)));
                (Entrance::Joining, Report::CaughtUp)
            }
            Entrance::Joining if node.is_some_and(has_joined) => (Entrance::Inside, Report::Joined),
            _ => return Ok(false),
        };
        self.queue.push(report);
        Ok(true)
    }

    /// The driver still takes these requests after the app has left.
    fn request(&self, request: Request) {
        self.handle.iter().zip([request]).for_each(|(handle, request)| _ = handle.send(request));
    }
}
