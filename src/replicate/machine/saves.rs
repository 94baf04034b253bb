//! Turns the state into a save, and keeps it as a copy before a load or a snapshot replaces a player's work.

use super::{Entrance, Machine, Report};
use crate::{
    raft::{KeptIds, Stretch},
    replicate::persistence::game_state::GameState,
    room::{Request, RoomSave, StateError},
    state::{StateRegistry, Store},
};

impl Machine {
    pub(super) fn game_state(&self) -> GameState {
        GameState { parent: self.parent, rejections: self.rejections.clone(), shared: self.state.store().clone() }
    }

    /// Returns the present state without its blobs.
    ///
    /// # Errors
    /// Returns an error if the state is too large.
    pub fn save(&self) -> Result<RoomSave, StateError> {
        let archive = self.archive.clone().and_then(|archive| archive.finished(self.applied));
        Ok(RoomSave {
            index: self.applied,
            time: self.time,
            state: self.game_state().seal()?,
            archive: archive.map(|(_, content)| content.bytes().clone()).unwrap_or_default(),
            blobs: Vec::new(),
        })
    }

    /// Computes the state at the end of a log.
    ///
    /// # Errors
    /// Returns an error if this build can't follow that log.
    pub fn save_of(registry: StateRegistry, stretch: &Stretch) -> Result<RoomSave, StateError> {
        let mut machine = Self::new(registry)?;
        // Nobody takes the reports.
        machine.queue.skip(Store::default, machine.applied);
        stretch.snapshot.iter().try_for_each(|snapshot| machine.restore_at_once(snapshot))?;
        stretch.commands().try_for_each(|applied| machine.apply_command(&applied))?;
        machine.save()
    }

    /// Returns the present state for a copy, unless this player has never had it, or has kept it before.
    pub(super) fn save_own_world(&self) -> Option<RoomSave> {
        let has_played = self.horizon.node.is_some_and(|node| self.state.store().builds.contains_key(&node));
        let is_moving = self.has_moved && self.entrance == Entrance::CatchingUp;
        (self.can_skip() && has_played && !is_moving && !self.patching.is_resuming()).then(|| self.save().ok())?
    }

    /// Keeps the state before a snapshot replaces it, if this player would lose work. That happens if it has missed a load,
    /// or if the others have run commands again after an update whose first results only this player had.
    pub(super) fn keep_before_restoring(&self, next: &Store, has_diverged: bool) {
        let lost = lost_between(self.state.store(), next);
        let is_needed = if has_diverged { self.patching.was_updated } else { !lost.is_empty() };
        if let Some(save) = is_needed.then(|| self.save_own_world()).flatten() {
            self.request(Request::KeepCopy(save, lost));
        }
    }

    /// Gives the app the loaded world in one piece. Call this before the load's own report.
    pub(super) fn finish_loading(&mut self, before: Store, copy: Option<RoomSave>) {
        if let Some(save) = copy {
            self.request(Request::KeepCopy(save, lost_between(&before, self.state.store())));
        }
        self.queue.skip(|| before, self.applied);
        self.queue.replace_world(self.state.registry().has_streams());
        self.queue.push(Report::Loaded { is_replayed: self.is_replayed(self.applied) });
    }
}

fn lost_between(before: &Store, after: &Store) -> KeptIds {
    before.work.tally.accepted().intersection(&after.work.tally.rejected())
}
