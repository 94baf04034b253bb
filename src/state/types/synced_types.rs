//! Which of a game's entities and types the director's ordinary systems may write.

use crate::state::{Portable, RunDelta, StateRegistry, StateWorld, ValueType, mix_bytes};
use bevy_ecs::prelude::*;
use std::sync::Arc;

/// The versions from here on are hashes of the fields of [opaque](ValueType::is_opaque) types.
pub(crate) const HASHED_VERSIONS: u16 = 0x8000;

/// Marks an entity that the [director](crate::sync) shares with the other apps.
///
/// When the director spawns or despawns an entity with this marker, every app does. Only the components that you have
/// registered with [`sync`](crate::sync::SyncAppExt::sync), or that have a [stream](crate::realtime::Stream), are
/// shared, together with the marker itself. A child entity needs its own marker.
#[derive(Component, Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Synced;

impl Portable for Synced {
    const NAME: &'static str = "quorum:synced";
}

/// Exists in a game that syncs anything.
#[derive(Clone, Copy)]
pub(in crate::state) struct SyncedTypes {
    /// Through this pointer, other games' pages do without that code.
    pub run: RunDelta,
    /// The sum of the keys of its events and messages.
    events: u64,
}

impl ValueType {
    /// Returns whether both handlers and the director can write this type, apart from streams.
    pub fn is_contested(&self) -> bool {
        self.is_synced && !self.is_opaque && self.stream.is_none()
    }

    /// Returns whether this build may be able to decode a version. A conversion decides about those with other fields.
    pub(in crate::state) fn reads(&self, version: u16) -> bool {
        self.is_opaque
            || (self.oldest..=self.version).contains(&version)
            || (version >= HASHED_VERSIONS && self.oldest < self.version)
    }
}

impl StateRegistry {
    pub fn allow_deltas(&mut self) {
        self.synced = Some(SyncedTypes { run: StateWorld::run_delta, events: 0 });
        self.summaries = Arc::default();
    }

    pub fn has_deltas(&self) -> bool {
        self.synced.is_some()
    }

    /// Lets the director write a type, which stays as it is if handlers have it already. Returns its number, or `None` if
    /// it has been synced before.
    pub fn add_synced(&mut self, opaque: ValueType) -> Option<usize> {
        let type_id = opaque.type_id;
        if self.by_type(type_id).is_none() {
            self.add_type(opaque);
        }
        self.by_type(type_id).filter(|kind| self.mark_synced(*kind))
    }

    /// Returns `false` if the type has been synced before.
    pub fn mark_synced(&mut self, kind: usize) -> bool {
        self.summaries = Arc::default();
        let of = Arc::make_mut(&mut Arc::make_mut(&mut self.types)[kind]);
        !std::mem::replace(&mut of.is_synced, true)
    }

    pub fn add_synced_event(&mut self, key: u32) {
        if let Some(synced) = &mut self.synced {
            synced.events += u64::from(key);
        }
        self.summaries = Arc::default();
    }

    /// Returns a hash of all that a delta can contain. Any player may become the director, so all builds need the same.
    pub(in crate::state) fn delta_layout(&self) -> Option<u16> {
        let types = self.types().map(|(_, of)| mix_bytes(of.name_hash, &[of.is_synced.into(), of.is_opaque.into()]));
        Some(types.fold(self.synced?.events, u64::wrapping_add) as u16)
    }

    pub fn by_key(&self, key: u32) -> Option<usize> {
        self.types.iter().position(|of| of.key() == key)
    }

    pub(in crate::state) fn has_retired(&self, key: u32) -> bool {
        self.retired.iter().any(|name| mix_bytes(0, name.as_bytes()) as u32 == key && self.ignores(name))
    }
}
