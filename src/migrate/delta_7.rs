//! Reads the deltas in the logs of store version 7, which have one step and no timing.

use crate::{
    state::{
        SharedId,
        delta::{Column, Delta, DeltaBody, EncodedEvent, Guard, Happening, Step},
    },
    wire,
};
use serde::Deserialize;

/// Each id is written as the distance from the previous one.
#[derive(Deserialize)]
struct Body {
    spawns: Vec<u64>,
    despawns: Vec<u64>,
    columns: Vec<Column>,
    guards: Vec<Guard>,
    events: Vec<EncodedEvent>,
}

pub(crate) fn part(bytes: &[u8]) -> Option<Delta> {
    let (head, part, is_last, bytes) = wire::decode(bytes, bytes.len()).ok()?;
    Some(Delta { head, part, is_last, bytes, timing: None })
}

pub(crate) fn body(bytes: &[u8]) -> Option<DeltaBody> {
    let Body { spawns, despawns, columns, guards, events } = wire::decode_prefix(bytes)?;
    let mut happenings = Vec::from_iter(ids(&spawns)?.into_iter().map(|first| Happening::Spawn { first, count: 1 }));
    happenings.push(Happening::Transition);
    happenings.push(Happening::Despawn(ids(&despawns)?));
    happenings.extend(events.into_iter().map(Happening::Event));
    Some(DeltaBody { steps: vec![Step { columns, happenings }], guards, ..DeltaBody::default() })
}

/// Returns `None` unless each id is higher than the previous one, and than the room's own.
fn ids(distances: &[u64]) -> Option<Vec<SharedId>> {
    let mut id = SharedId::ROOM.0;
    let next = |&distance: &u64| {
        id = id.checked_add(distance).filter(|_| distance > 0)?;
        Some(SharedId(id))
    };
    distances.iter().map(next).collect()
}
