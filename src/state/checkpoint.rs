//! The commands with which owners commit their streamed values, and with which others adopt their entities.

use super::{
    Accepted, Change, CommandInfo, Envelope, OrReject, Owner, Portable, Reject, SharedId, StateWorld, Value, panics,
};
use crate::{
    raft::LogIndex,
    wire::streams::{self, Section},
};
use bevy_ecs::prelude::*;
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::{
    any::{Any, TypeId},
    sync::Arc,
};

/// What the apps of a game with streams tell their room.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum StreamCommand {
    /// A packet of samples, and the layouts of its author's streams. A later build may have more streams.
    Checkpoint(Bytes, Vec<u32>),
    /// The author takes these entities, unless their [`Owner::since`] has changed.
    Adopt(Vec<(SharedId, LogIndex)>),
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
    /// Passes a committed value to the stream of an app's copy. Returns `false` if the copy should show it instead.
    fn divert(&self, world: &mut World, copy: Entity, decode: &dyn Fn() -> Option<Box<dyn Any>>) -> bool;
}

impl StateWorld {
    /// Carries out a [`StreamCommand`]. The parts that are outdated change nothing.
    pub(super) fn run_stream_command(&mut self, envelope: Envelope, info: CommandInfo) -> Result<Accepted, Reject> {
        let command = envelope.open().or_reject("the command can't be decoded")?;
        let mut changes = match &command {
            StreamCommand::Checkpoint(packet, layouts) => self.checkpoint(packet, layouts, info),
            StreamCommand::Adopt(entities) => self.adoptions(entities, info),
        };
        self.store.fits(&changes, &self.registry).then_some(()).or_reject("the room is full")?;
        self.apply_all(&mut changes, 0).or_reject("a value can't be decoded after it is encoded")?;
        self.arrange_for_app(&mut changes);
        Ok(Accepted { name: StreamCommand::NAME, info, value: Some(Arc::new(command)), changes, triggers: Vec::new() })
    }

    fn checkpoint(&self, packet: &[u8], layouts: &[u32], mut info: CommandInfo) -> Vec<Change> {
        let mut changes = Vec::new();
        for section in streams::read(packet).into_iter().flat_map(|(_, sections)| sections) {
            let Section::Samples { batch, entries } = section else { continue };
            let Some((kind, stream)) = layouts.get(batch.stream).and_then(|layout| self.registry.stream(*layout))
            else {
                tracing::warn!(
                    "the checkpoint at index {} is from a build that packs a stream differently; its values are skipped",
                    info.index
                );
                continue;
            };
            let of = self.registry.get(kind);
            changes.extend(streams::entries(entries, stream.size()).filter_map(|entry| {
                // A page remembers which run has panicked, and has to skip the same values as the others.
                info.handler += 1;
                let id = SharedId(entry.id);
                let entity = self.world.get_entity(*self.entities.get(&id)?).ok()?;
                entity
                    .get()
                    .filter(|it: &&Owner| it.node() == info.author && batch.applied >= it.valid_from(of.key()))?;
                let bytes =
                    panics::catch(StreamCommand::NAME, info, || stream.unpack_into(entity, entry.value))??.into();
                Some(Change::Set { id, kind, value: Value { version: of.version, bytes } })
            }));
        }
        changes
    }

    fn adoptions(&self, entities: &[(SharedId, LogIndex)], info: CommandInfo) -> Vec<Change> {
        let Some(kind) = self.registry.by_type(TypeId::of::<Owner>()) else { return Vec::new() };
        let is_free = |(id, since): &&(SharedId, LogIndex)| {
            self.owner(*id).is_some_and(|owner| owner.is_adoptable() && owner.since() == *since)
        };
        let value = Owner::adoptable(info.author).encode();
        let adopted = entities.iter().filter(is_free);
        let mut changes = adopted.map(|&(id, _)| Change::Set { id, kind, value: value.clone() }).collect();
        self.stamp_owners(&mut changes, info.index);
        changes
    }
}
