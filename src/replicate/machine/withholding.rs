//! Carries out a [`Withhold`], and keeps for this device what the state had before.

use super::{ArchiveChange, Entrance, Executed, Machine};
use crate::{
    raft::{Applied, LogIndex, Snapshot},
    replicate::{
        Archive,
        persistence::{archive, game_state::GameState},
    },
    room::{Request, Withheld, WithholdRequest, Withholding},
    state::{Portable, Store, Withhold, seal},
    wire::{Worth, bare, type_of},
};
use bytes::Bytes;
use std::collections::BTreeSet;

pub(super) struct Exposure {
    /// The names of the game's commands since the latest cutoff, unless a snapshot has replaced some of them.
    commands: Option<BTreeSet<String>>,
    /// What the branch had that this node has left, until it has caught up on the next one.
    former: Option<(Store, Option<Archive>)>,
}

impl Default for Exposure {
    fn default() -> Self {
        Self { commands: Some(BTreeSet::new()), former: None }
    }
}

impl Machine {
    fn withholds(&self) -> bool {
        self.state.registry().handles(Withhold::NAME)
    }

    pub(super) fn withhold_request(&self) -> Option<WithholdRequest> {
        // The names of very many commands don't fit into one.
        let command = seal(&Withhold { commands: self.exposure.commands.clone() })
            .or_else(|_| seal(&Withhold { commands: None }));
        (!self.is_busy()).then_some(WithholdRequest { command: command.ok()?, applied: self.applied })
    }

    /// Returns the present state if this command may withhold a part of it.
    pub(super) fn note_exposure(&mut self, command: &[u8]) -> Option<Store> {
        let (name, _) = self.withholds().then(|| type_of(command))??;
        if let Some(commands) = &mut self.exposure.commands
            && Worth::of(bare(command)) == Worth::Work
            && !commands.contains(name)
        {
            commands.insert(name.to_owned());
        }
        (name == Withhold::NAME).then(|| self.state.store().clone())
    }

    /// Call this once the archive has the command.
    pub(super) fn finish_withholding(&mut self, before: &Store, applied: &Applied, executed: &mut Executed) {
        if executed.result.is_ok() {
            let archive = self.archive.as_mut().map(std::mem::take);
            self.keep_withheld(before, archive, self.state.store(), None);
            self.exposure.commands = Some(BTreeSet::new());
            executed.archive = ArchiveChange::Clear;
        }
        if self.horizon.node == Some(applied.command.author) {
            let outcome = match &executed.result {
                Ok(_) => Withholding::Done,
                Err(reason) if *reason == Withhold::NEEDLESS => Withholding::Needless,
                Err(_) => Withholding::Refused,
            };
            self.request(Request::Withheld { serial: applied.command.serial, index: applied.index, outcome });
        }
    }

    /// Call this before a snapshot replaces the state with `next`.
    pub(super) fn withhold_before_restoring(&mut self, snapshot: &Snapshot, next: &Store) {
        if !self.withholds() {
            return;
        }
        let (before, archive) = match &self.exposure.former {
            Some((store, archive)) if self.entrance == Entrance::CatchingUp => (store, archive),
            _ => (self.state.store(), &self.archive),
        };
        self.keep_withheld(before, archive.clone(), next, Some((snapshot.position.index, snapshot.state.clone())));
        let has_nothing_new =
            next.work.is_carried && next.cutoff().is_some_and(|it| it.work == next.work.tally.decided);
        self.exposure.commands = has_nothing_new.then(BTreeSet::new);
    }

    /// Call this before the state starts over on another branch.
    pub(super) fn leave_exposure(&mut self) {
        let former = self.exposure.former.take().filter(|_| self.entrance == Entrance::CatchingUp);
        let own = || self.withholds().then(|| (self.state.store().clone(), self.archive.clone()));
        self.exposure = Exposure { former: former.or_else(own), ..Exposure::default() };
    }

    /// The driver doesn't keep a cutoff twice.
    fn keep_withheld(
        &self,
        before: &Store,
        archive: Option<Archive>,
        after: &Store,
        resumed: Option<(LogIndex, Bytes)>,
    ) {
        let Some(cutoff) = after.cutoff() else { return };
        let removed = before.replaced_in(after);
        let archives =
            removed.blobs_with_kinds().filter(|blob| blob.kind() == archive::KIND).map(|blob| blob.key()).collect();
        // A part of a state is never too large.
        let removed = GameState { shared: removed, ..GameState::default() }.seal().unwrap_or_default();
        let commands = archive.and_then(|it| it.finished(cutoff.index)).map(|(_, content)| content.bytes().clone());
        self.request(Request::KeepWithheld(Box::new(Withheld { cutoff, removed, commands, resumed, archives })));
    }
}
