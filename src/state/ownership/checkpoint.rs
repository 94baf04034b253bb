//! The commands with which owners commit their streamed values, and with which others adopt their entities.

use super::stride::Stride;
use crate::{
    raft::{LogIndex, LogTime, NodeId},
    state::{
        Accepted, Change, CommandInfo, Envelope, OrReject, Owner, Portable, Reject, SharedId, StateWorld, Value, panics,
    },
    wire::streams::{self, Section},
};
use bevy_ecs::prelude::*;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::{
    any::Any,
    sync::{Arc, Weak},
};

/// What the apps of a game with streams tell their room.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum StreamCommand {
    /// A packet of samples, and the layouts of its author's streams. A later build may have more streams.
    Checkpoint(Bytes, Vec<u32>),
    /// The author takes these entities, unless their [`Owner::since`] has changed.
    Adopt(Vec<(SharedId, LogIndex)>),
    /// A checkpoint that may be carried to another branch. It has a stride for each sample, in the packet's order.
    CheckpointWithStrides { packet: Bytes, layouts: Vec<u32>, strides: Vec<Stride> },
}

impl StreamCommand {
    /// Returns the samples of a checkpoint.
    pub fn packet(&self) -> Option<&Bytes> {
        match self {
            Self::Checkpoint(packet, _) | Self::CheckpointWithStrides { packet, .. } => Some(packet),
            Self::Adopt(_) => None,
        }
    }
}

impl Portable for StreamCommand {
    const NAME: &'static str = "room:streams";
}

/// What a room and its copies need to know about a streamed type.
pub(crate) trait Streamed: Send + Sync {
    /// Returns the size of each packed value, unless they differ.
    fn size(&self) -> Option<usize>;
    /// Returns a number that differs between ways of packing, as far as that can be told.
    fn layout(&self) -> u64;
    /// Returns the encoded value that an entity has after a sample, or `None` if the sample is invalid.
    fn unpack_into(&self, entity: EntityRef, packed: &[u8]) -> Option<Vec<u8>>;
    /// Returns how far a sample would move an entity, or `None` if the sample is invalid or the type isn't a place.
    fn stride_to(&self, entity: EntityRef, packed: &[u8]) -> Option<Stride>;
    /// Returns an encoded value as this build encodes it, or `None` if it can't be streamed.
    fn checked(&self, encoded: &[u8]) -> Option<Vec<u8>>;
    /// Passes a committed value, or its removal, to the stream of an app's copy. Returns `false` if the copy should show
    /// it instead.
    fn divert(&self, world: &mut World, copy: Entity, cause: Cause, decode: Option<&Decode>) -> bool;
    /// Returns whether a copy's value has changed in the parts that samples leave out, in a game that syncs those too.
    fn has_other_rest(&self, world: &World, copy: Entity) -> bool;
    /// Gives a copy those parts of a value. Returns `false` if no samples move the copy.
    #[cfg_attr(not(feature = "transform"), expect(dead_code))]
    fn show_rest(&self, world: &mut World, copy: Entity, value: &dyn Any) -> bool;
    /// Keeps a copy at a value that a rule has written, for as long as `hold` lives.
    fn impose(&self, world: &mut World, copy: Entity, encoded: &[u8], hold: Weak<()>);
    /// Returns how many seconds a copy needs to show the movement that has happened so far.
    fn lag(&self, copy: EntityRef) -> f64;
    /// Returns numbers that differ by at most one between copies that look alike.
    fn measure(&self, copy: EntityRef) -> Option<Vec<i32>>;
}

pub(crate) type Decode<'a> = dyn Fn() -> Option<Box<dyn Any>> + 'a;

/// What has changed a streamed value in the log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Cause {
    /// This includes predictions, and catching up.
    #[default]
    Handler,
    Owner,
    /// The owner has changed the parts that its samples leave out.
    Completion,
    Tick(LogTime),
}

impl Owner {
    /// Returns whether a command may write a stream, if its author had applied this much of the log.
    pub(in crate::state) fn lets_write(&self, info: CommandInfo, applied: LogIndex, stream: u32) -> bool {
        if info.occasion.is_carried {
            // Each group has adopted the other's things, and has a log of its own.
            return self.node() == info.author || self.is_adoptable();
        }
        self.node() == info.author && applied >= self.valid_from(stream)
    }
}

impl StateWorld {
    /// Carries out a [`StreamCommand`]. The parts that are outdated change nothing.
    pub(in crate::state) fn run_stream_command(
        &mut self,
        envelope: Envelope,
        info: CommandInfo,
    ) -> Result<Accepted, Reject> {
        let command = envelope.open().or_reject("the command can't be decoded")?;
        let changes = match &command {
            StreamCommand::Checkpoint(packet, layouts) => self.checkpoint(packet, layouts, &[], info),
            StreamCommand::CheckpointWithStrides { packet, layouts, strides } => {
                self.checkpoint(packet, layouts, strides, info)
            }
            StreamCommand::Adopt(entities) => self.adoptions(entities, info),
        };
        self.accept_own(command, changes, info)
    }

    /// Makes the changes of a command that has no handler.
    pub(in crate::state) fn accept_own<C: Portable>(
        &mut self,
        command: C,
        mut changes: Vec<Change>,
        info: CommandInfo,
    ) -> Result<Accepted, Reject> {
        if info.occasion.is_carried {
            // Its samples belong to another time, so the streams take its values as a handler's.
            self.stamp_owners(&mut changes, info.index);
        }
        self.store.fits(&changes, &self.registry).then_some(()).or_reject("the room is full")?;
        self.apply_all(&mut changes, 0).or_reject("a value can't be decoded after it is encoded")?;
        self.arrange_for_app(&mut changes);
        if info.occasion.is_carried {
            return Ok(Accepted::silent(info, changes));
        }
        Ok(Accepted { name: C::NAME, info, value: Some(Arc::new(command)), changes, triggers: Vec::new() })
    }

    fn checkpoint(&self, packet: &[u8], layouts: &[u32], strides: &[Stride], mut info: CommandInfo) -> Vec<Change> {
        let mut changes = Vec::new();
        let mut strides = if info.occasion.is_carried { strides } else { &[] }.iter();
        for section in streams::read(packet).into_iter().flat_map(|(_, sections)| sections) {
            let Section::Samples { batch, entries } = section else { continue };
            let Some((kind, stream)) = layouts.get(batch.stream).and_then(|layout| self.registry.stream(*layout))
            else {
                tracing::warn!(
                    "the checkpoint at index {} is from a build that packs a stream differently; its values are skipped",
                    info.index
                );
                // The skipped samples can't be counted, so the remaining strides can't be told from theirs.
                strides = [].iter();
                continue;
            };
            let of = self.registry.get(kind);
            changes.extend(streams::entries(entries, stream.size(), batch.has_notes).filter_map(|entry| {
                // A page remembers which run has panicked, and has to skip the same values as the others.
                info.handler += 1;
                let original = strides.next().copied().unwrap_or(Stride::ANY);
                let id = SharedId(entry.id);
                let entity = self.world.get_entity(*self.entities.get(&id)?).ok()?;
                entity.get().filter(|owner: &&Owner| owner.lets_write(info, batch.applied, of.key()))?;
                let unpack = || {
                    let is_in_reach =
                        original == Stride::ANY || original.allows(stream.stride_to(entity, entry.value)?);
                    is_in_reach.then(|| stream.unpack_into(entity, entry.value))?
                };
                let bytes = panics::catch(StreamCommand::NAME, info, unpack)??.into();
                Some(Change::Set { id, kind, value: Value { version: of.version, bytes } })
            }));
        }
        changes
    }

    fn adoptions(&self, entities: &[(SharedId, LogIndex)], info: CommandInfo) -> Vec<Change> {
        let unchanged = entities.iter().filter(|(id, since)| self.owner(*id).is_some_and(|it| it.since() == *since));
        self.hand_over(unchanged.map(|(id, _)| (*id, info.author)), info.index)
    }

    /// Returns the changes that give those entities new owners that are adoptable.
    pub(in crate::state) fn hand_over(
        &self,
        heirs: impl Iterator<Item = (SharedId, NodeId)>,
        index: LogIndex,
    ) -> Vec<Change> {
        let adoptable = heirs.filter(|(id, _)| self.owner(*id).is_some_and(Owner::is_adoptable));
        let mut changes = adoptable.filter_map(|(id, heir)| self.change(id, Some(&Owner::adoptable(heir)))).collect();
        self.stamp_owners(&mut changes, index);
        changes
    }
}
