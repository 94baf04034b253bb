//! The bytes of a delta. Values are grouped by type, and each names its entity by the distance from the previous one.

use crate::{
    state::{Change, SharedId, StateRegistry, Value},
    wire,
};
use bytes::{Buf, Bytes};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// What the director's systems have changed in one or more frames.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct DeltaBody {
    spawns: Vec<u64>,
    despawns: Vec<u64>,
    pub(super) columns: Vec<Column>,
    pub(super) guards: Vec<Guard>,
    pub(super) events: Vec<EncodedEvent>,
}

/// An event or a message of the game. `key` is a hash of its type.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct EncodedEvent {
    pub key: u32,
    pub bytes: Bytes,
}

/// A hash of the values that the director expects to replace, for a type that handlers write too.
#[derive(Serialize, Deserialize)]
pub(crate) struct Guard {
    pub key: u32,
    pub version: u16,
    pub hash: u64,
}

/// The changes to one type.
#[derive(Serialize, Deserialize)]
pub(super) struct Column {
    pub key: u32,
    pub version: u16,
    /// For each: the distance of its id, its length plus one or zero for a removal, and its bytes.
    entries: Bytes,
}

#[derive(Default)]
struct ColumnWriter {
    last_id: u64,
    entries: Vec<u8>,
}

impl DeltaBody {
    /// The spawns, the despawns and the changes to each type must be ordered by entity.
    pub fn new(changes: &[Change], guards: Vec<Guard>, events: Vec<EncodedEvent>, registry: &StateRegistry) -> Self {
        let mut body = Self { guards, events, ..Self::default() };
        let mut writers = BTreeMap::<usize, ColumnWriter>::new();
        let mut last_spawn = 0;
        let mut last_despawn = 0;
        for change in changes {
            match change {
                Change::Spawn(id) => body.spawns.push(distance(&mut last_spawn, *id)),
                Change::Despawn(id) => body.despawns.push(distance(&mut last_despawn, *id)),
                Change::Set { id, kind, value } => writers.entry(*kind).or_default().add(*id, Some(&value.bytes)),
                Change::Remove { id, kind } => writers.entry(*kind).or_default().add(*id, None),
            }
        }
        for (kind, writer) in writers {
            let of = registry.get(kind);
            body.columns.push(Column { key: of.key(), version: of.version, entries: writer.entries.into() });
        }
        body
    }

    pub(super) fn spawns(&self) -> Option<Vec<SharedId>> {
        ascending(&self.spawns)
    }

    pub(super) fn despawns(&self) -> Option<Vec<SharedId>> {
        ascending(&self.despawns)
    }
}

impl ColumnWriter {
    fn add(&mut self, id: SharedId, value: Option<&[u8]>) {
        let head = (distance(&mut self.last_id, id), value.map_or(0, |bytes| bytes.len() as u64 + 1));
        wire::encode_onto(&head, &mut self.entries).expect("numbers can always be encoded");
        self.entries.extend_from_slice(value.unwrap_or_default());
    }
}

impl Column {
    /// Returns the changes in the order of their entities, or `None` if they are malformed.
    pub fn changes(&self, kind: usize) -> Option<Vec<Change>> {
        let mut entries = self.entries.clone();
        let mut changes = Vec::new();
        let mut id = 0_u64;
        while !entries.is_empty() {
            let ((distance, length), rest): ((u64, u32), _) = wire::decode_front(&entries)?;
            let length = (length as usize).checked_sub(1);
            if length > Some(rest.len()) || (distance == 0 && !changes.is_empty()) {
                return None;
            }
            entries.advance(entries.len() - rest.len());
            id = id.checked_add(distance)?;
            let value = length.map(|length| Value { version: self.version, bytes: entries.split_to(length) });
            changes.push(Change::to(SharedId(id), kind, value));
        }
        Some(changes)
    }
}

fn distance(last: &mut u64, id: SharedId) -> u64 {
    id.0 - std::mem::replace(last, id.0)
}

/// Returns `None` unless each id is higher than the previous one, and than the room's own.
fn ascending(distances: &[u64]) -> Option<Vec<SharedId>> {
    let mut id = SharedId::ROOM.0;
    let next = |&distance: &u64| {
        id = id.checked_add(distance).filter(|_| distance > 0)?;
        Some(SharedId(id))
    };
    distances.iter().map(next).collect()
}
