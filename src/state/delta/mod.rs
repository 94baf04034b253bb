//! The command that commits what the director's ordinary systems have changed. `docs/design/syncing.md` explains it.

mod body;
mod changes;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;

pub(crate) use body::{Column, DeltaBody, EncodedEvent, Guard, Happening, Step};

use super::{
    Accepted, Change, CommandInfo, Envelope, OrReject, Portable, Reject, SharedId, StateWorld, mix_bytes,
    stored::store::STATE_BYTES_MAX,
};
use crate::{
    migrate::delta_7,
    raft::{LogIndex, NodeId},
    room::StateError,
    wire,
};
use bevy_ecs::prelude::*;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

const PART_BYTES: usize = 4_000;
/// The name of the component that marks the director's entity.
pub(crate) const DIRECTOR: &str = "room:director";
/// The name of the command with a player's messages to the director.
pub(crate) const POST: &str = wire::POST;
/// The name of the component that keeps them until a delta consumes them.
pub(crate) const UNREAD: &str = "room:unread";

/// Marks unread messages whose frame has been committed, but not yet the fixed step after it.
#[derive(Component, Serialize, Deserialize)]
pub(crate) struct Delivered;

impl Portable for Delivered {
    const NAME: &'static str = "room:delivered";
}

/// Names a delta. The shared state has that of the last accepted one, and the default before the first.
#[derive(Resource, Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Stamp {
    pub tenure: u32,
    pub number: u32,
}

impl Portable for Stamp {
    const NAME: &'static str = "room:stamp";
}

/// What all parts of a delta say about it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DeltaHead {
    pub director: SharedId,
    pub stamp: Stamp,
    /// It counts only directly after this one.
    pub after: Stamp,
}

/// When a delta's last frame was, for the apps that show it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DeltaTiming {
    /// The run of the director's streams, and the frame's beginning by their clock.
    pub run: u16,
    pub frame_us: u64,
    /// How long the frame had lasted when the delta was sent.
    pub length_ms: u32,
    /// Whether something moves, so that the delta has to wait until the others show that moment.
    pub is_moving: bool,
    /// How much of the log the director had applied.
    pub applied: LogIndex,
}

impl DeltaTiming {
    pub fn frame_seconds(&self) -> f64 {
        self.frame_us as f64 / 1e6
    }

    /// Makes it describe an earlier frame, which has waited until this one was sent.
    pub fn move_back_to(&mut self, frame_seconds: f64) {
        let earlier_us = self.frame_us.saturating_sub((frame_seconds * 1e6).round() as u64);
        self.frame_us -= earlier_us;
        self.length_ms = self.length_ms.saturating_add((earlier_us / 1_000).try_into().unwrap_or(u32::MAX));
    }

    pub fn sent_seconds(&self) -> f64 {
        self.frame_seconds() + f64::from(self.length_ms) / 1e3
    }
}

/// One part of an encoded [`DeltaBody`]. Until the last one arrives, each is the component of a shared entity, so
/// snapshots have them too.
#[derive(Component, Serialize, Deserialize)]
pub(crate) struct Delta {
    pub head: DeltaHead,
    pub part: u16,
    pub is_last: bool,
    pub bytes: Bytes,
    /// `None` in the logs of release 5, whose deltas have another body.
    pub timing: Option<DeltaTiming>,
}

impl Portable for Delta {
    const NAME: &'static str = "room:delta";
    const VERSION: u16 = 1;
    const OLDEST: u16 = 0;

    fn migrate(version: u16, bytes: &[u8]) -> Option<Self> {
        (version == 0).then(|| delta_7::part(bytes))?
    }
}

/// What apps learn about a whole delta.
pub(crate) struct DeltaOutcome {
    pub author: NodeId,
    pub index: LogIndex,
    pub head: DeltaHead,
    pub timing: Option<DeltaTiming>,
    /// The steps of an accepted delta.
    pub result: Result<Arc<[Step]>, Reject>,
    /// The changes that its steps lack.
    pub additions: Vec<Change>,
}

/// The signature of [`StateWorld::run_delta`].
pub(crate) type RunDelta = fn(&mut StateWorld, Envelope, CommandInfo) -> Result<Option<Accepted>, StateError>;

impl Delta {
    /// The maximum size of all parts together. They have to fit into an outbox.
    pub const BYTES_MAX: usize = 16 * 1024 * 1024;

    pub fn parts(head: DeltaHead, timing: DeltaTiming, body: &Bytes) -> impl Iterator<Item = Self> {
        let count = body.len().div_ceil(PART_BYTES);
        body.chunks(PART_BYTES).zip(0..).map(move |(bytes, part)| Self {
            head,
            part,
            is_last: usize::from(part) + 1 == count,
            bytes: body.slice_ref(bytes),
            timing: Some(timing),
        })
    }
}

/// The reason for rejecting a delta whose author hadn't seen an earlier entry. That is no mistake of the game's.
pub(crate) fn overtaken() -> Reject {
    Reject::because("the state has changed in the meantime")
}

impl StateWorld {
    /// Carries out a part of a delta. Returns `None` if it can't be decoded.
    ///
    /// # Errors
    /// Returns an error if its author has another build, with a type that this one doesn't know.
    pub fn run_delta(&mut self, command: Envelope, info: CommandInfo) -> Result<Option<Accepted>, StateError> {
        let Some(delta) = command.open::<Delta>() else { return Ok(None) };
        let mut changes = Vec::new();
        let body = self.add_part(&delta, info.author, &mut changes);
        let mut outcome = DeltaOutcome {
            author: info.author,
            index: info.index,
            head: delta.head,
            timing: delta.timing,
            result: Err(overtaken()),
            additions: changes.clone(),
        };
        match body {
            Ok(None) => return Ok(Some(Accepted::silent(info, changes))),
            Ok(Some(body)) => {
                self.check_columns(&body, info.author)?;
                match self.guard(command, info, |state| state.accept_delta(body, info, &mut outcome)) {
                    Ok(accepted) => changes.extend(accepted.changes),
                    Err(reason) => outcome.result = Err(reason),
                }
            }
            Err(reason) => outcome.result = Err(reason),
        }
        self.arrange_for_app(&mut changes);
        self.arrange_for_app(&mut outcome.additions);
        Ok(Some(Accepted { name: Delta::NAME, value: Some(Arc::new(outcome)), ..Accepted::silent(info, changes) }))
    }

    /// Stores a part. With the last one, removes them all and returns the body.
    fn add_part(
        &mut self,
        delta: &Delta,
        author: NodeId,
        changes: &mut Vec<Change>,
    ) -> Result<Option<DeltaBody>, Reject> {
        if !self.is_next(delta, author) {
            return Err(overtaken());
        }
        if delta.is_last {
            let mut bytes = Vec::new();
            (0..delta.part).filter_map(|part| self.part(part)).for_each(|part| bytes.extend_from_slice(&part.bytes));
            bytes.extend_from_slice(&delta.bytes);
            // A former director may have left more parts than this delta has.
            let stored = (0..u16::MAX).take_while(|part| self.part(*part).is_some());
            changes.extend(stored.map(|part| Change::Despawn(SharedId::of_delta_part(part))));
            self.adopt(changes.clone());
            let body = if delta.timing.is_some() { wire::decode_prefix(&bytes) } else { delta_7::body(&bytes) };
            return body.map(Some).or_reject("the changes can't be decoded");
        }
        if usize::from(delta.part) * PART_BYTES >= Delta::BYTES_MAX || self.store.bytes + PART_BYTES > STATE_BYTES_MAX {
            return Err(Reject::because("the room is full"));
        }
        let id = SharedId::of_delta_part(delta.part);
        changes.extend((!self.store.contains(id)).then_some(Change::Spawn(id)));
        changes.extend(self.change(id, Some(delta)));
        self.adopt(changes.clone());
        Ok(None)
    }

    /// Returns whether a part is the director's, and follows the previous part and the previous delta.
    fn is_next(&self, delta: &Delta, author: NodeId) -> bool {
        let head = delta.head;
        let follows = |previous| self.part(previous).is_some_and(|previous| previous.head == head);
        self.store.has_any(head.director, DIRECTOR)
            && self.owner(head.director).is_some_and(|owner| owner.node() == author)
            && self.world.get_resource() == Some(&head.after)
            && delta.part.checked_sub(1).is_none_or(follows)
    }

    fn part(&self, number: u16) -> Option<&Delta> {
        self.component(SharedId::of_delta_part(number))
    }

    /// The peers that know a type would accept its values, so a build without it can't follow the room.
    fn check_columns(&self, body: &DeltaBody, author: NodeId) -> Result<(), StateError> {
        let is_known = |column: &Column| match self.registry.by_key(column.key) {
            Some(kind) => self.registry.get(kind).reads(column.version),
            None => self.registry.has_retired(column.key),
        };
        let has_other_build = || self.store.builds.get(&author).is_some_and(|it| it.build != *self.registry.build());
        match body.steps.iter().flat_map(|step| &step.columns).find(|column| !is_known(column)) {
            Some(column) if has_other_build() => Err(self.error_for(column)),
            _ => Ok(()),
        }
    }

    fn error_for(&self, column: &Column) -> StateError {
        if let Some(kind) = self.registry.by_key(column.key) {
            return self.registry.get(kind).unreadable(column.version);
        }
        match self.store.descriptions.iter().find(|it| mix_bytes(0, it.name.as_bytes()) as u32 == column.key) {
            Some(described) => StateError::Unknown { name: described.name.as_str().into() },
            None => StateError::Outdated { command: "a synced type".into() },
        }
    }
}
