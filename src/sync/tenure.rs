//! An unbroken series of one director's deltas, each of which builds on the previous one.

use super::{
    Synced,
    watch::{self, Noticed},
};
use crate::{
    raft::NodeId,
    replicate::{Room, app_state::replicas, commands::prediction},
    room::Request,
    state::{
        self, Change, Delta, DeltaBody, DeltaHead, DeltaOutcome, EncodedEvent, Owner, Portable, SharedChildOf,
        SharedId, Stamp, StateRegistry, Store, ValueType,
    },
    wire,
};
use bevy_ecs::prelude::*;
use bytes::Bytes;
use std::collections::{BTreeSet, VecDeque};

/// While this many deltas or bytes are undecided, further changes wait and are coalesced.
const UNDECIDED_MAX: usize = 16;
const UNDECIDED_BYTES_MAX: usize = 512 * 1024;

/// Invariant: unless it `is_broken`, the app shows `expected`, apart from what its systems have done since the last capture.
pub(super) struct Tenure {
    pub room: Entity,
    pub node: NodeId,
    /// The entity with the component `Director`.
    pub director: Entity,
    /// The state once all deltas that this app has sent are accepted.
    pub expected: Store,
    pub next_id: SharedId,
    /// The types whose encoding has failed and has been logged.
    pub unencodable: BTreeSet<usize>,
    pub is_broken: bool,
    /// The type whose change by a handler has broken it.
    pub contested: Option<&'static str>,
    next: DeltaHead,
    /// The stamp in the room's state, as far as this app's own deltas explain it.
    confirmed: Stamp,
    undecided: VecDeque<Sent>,
}

struct Sent {
    stamp: Stamp,
    bytes: usize,
    /// Ordered by entity.
    changes: Vec<Change>,
}

impl Tenure {
    /// `number` counts this app's tenures.
    pub fn begin(world: &World, room: Entity, director: Entity, number: u64) -> Option<Self> {
        let component = world.get::<Room>(room)?;
        let status = component.status();
        let node = status.node?;
        let next_id = SharedId::of_tenure([node.0, status.term.0, status.applied.0, component.run().into(), number]);
        let confirmed = *world.resource::<Stamp>();
        let stamp = Stamp { tenure: next_id.0 as u32, number: 1 };
        Some(Self {
            room,
            node,
            director,
            expected: prediction::with_shown(world, room, Store::clone)?,
            next_id,
            unencodable: BTreeSet::new(),
            is_broken: false,
            contested: None,
            next: DeltaHead { director: *world.get(director)?, stamp, after: confirmed },
            confirmed,
            undecided: VecDeque::new(),
        })
    }

    pub fn may_send(&self) -> bool {
        let bytes: usize = self.undecided.iter().map(|sent| sent.bytes).sum();
        self.undecided.len() < UNDECIDED_MAX && bytes < UNDECIDED_BYTES_MAX
    }

    pub fn last_undecided(&self) -> Option<Stamp> {
        self.undecided.back().map(|sent| sent.stamp)
    }

    /// Proposes the [captured](Self::capture) changes.
    pub fn send(&mut self, world: &World, mut changes: Vec<Change>, events: Vec<EncodedEvent>) {
        let registry = world.resource::<StateRegistry>();
        let body = DeltaBody::new(&changes, self.expected.guards_for(&changes, registry), events, registry);
        let body = Bytes::from(wire::encode(&body).expect("it contains only numbers and bytes"));
        if body.len() > Delta::BYTES_MAX {
            tracing::error!(
                "the director's changes are taken back, because they have {} bytes and the limit is {}; spread them over \
                 more time",
                body.len(),
                Delta::BYTES_MAX
            );
            self.is_broken = true;
        } else if let Some(room) = world.get::<Room>(self.room) {
            for part in Delta::parts(self.next, &body) {
                room.request(Request::Announce(state::seal(&part).expect("it contains only numbers and bytes")));
            }
        }
        changes.iter().for_each(|change| self.expected.apply(change, registry));
        changes.sort_by_key(Change::id);
        self.undecided.push_back(Sent { stamp: self.next.stamp, bytes: body.len(), changes });
        self.next.after = self.next.stamp;
        self.next.stamp.number = self.next.stamp.number.wrapping_add(1);
    }

    /// Returns whether the room has accepted this app's oldest undecided delta, so that the app needn't show it.
    pub fn confirm(&mut self, outcome: &DeltaOutcome) -> bool {
        if self.is_broken || outcome.stamp.tenure != self.next.stamp.tenure {
            return false;
        }
        if let Some(reason) = outcome.result.as_ref().err().filter(|reason| **reason != state::overtaken()) {
            tracing::error!("the director's changes are taken back: {reason}");
        }
        let sent = self.undecided.pop_front_if(|sent| sent.stamp == outcome.stamp && outcome.result.is_ok());
        self.is_broken = sent.is_none();
        self.confirmed = outcome.stamp;
        !self.is_broken
    }

    /// Takes changes that the app is about to show, and that its own systems haven't made.
    pub fn follow(&mut self, world: &World, changes: &[Change]) {
        let registry = world.resource::<StateRegistry>();
        if let Some(change) = changes.iter().find(|change| !self.is_broken && self.collides(world, change)) {
            let of = change.kind().map(|kind| registry.get(kind)).filter(|of| of.is_contested());
            self.contested = of.map(|of| of.layout.type_name);
            self.is_broken = true;
        }
        for change in changes {
            let id = change.id();
            if id == SharedId::ROOM || self.expected.contains(id) != matches!(change, Change::Spawn(_)) {
                self.expected.apply(change, registry);
            }
        }
    }

    /// Returns the changes that the room may lack.
    pub fn end(self) -> Vec<Change> {
        self.undecided.into_iter().flat_map(|sent| sent.changes).collect()
    }

    /// Returns whether an entity's owner writes a value, instead of the deltas.
    pub fn is_streamed(&self, id: SharedId, of: &ValueType) -> bool {
        of.stream.is_some() && self.expected.has_any(id, Owner::NAME)
    }

    pub fn expects(&self, id: SharedId, of: &ValueType, value: Option<&[u8]>) -> bool {
        self.expected.get_ref(id, of.name).map(|expected| expected.bytes) == value
    }

    /// Returns whether a change overtakes one of this app's.
    fn collides(&self, world: &World, change: &Change) -> bool {
        let registry = world.resource::<StateRegistry>();
        match *change {
            Change::Spawn(_) => false,
            Change::Despawn(id) => {
                let mut contested = registry.types().filter(|(_, of)| of.is_contested() && !of.is_resource);
                self.has_despawned(world, id) || contested.any(|(kind, _)| self.has_written(world, id, kind))
            }
            Change::Set { kind, ref value, .. } if registry.get(kind).name == Stamp::NAME => {
                wire::decode_prefix(&value.bytes) != Some(self.confirmed)
            }
            Change::Set { id, kind, .. } | Change::Remove { id, kind } => {
                let of = registry.get(kind);
                let is_written = (of.is_synced || of.name == SharedChildOf::NAME) && !self.is_streamed(id, of);
                of.name == Stamp::NAME
                    || (of.is_contested() && self.has_despawned(world, id))
                    || (is_written && self.has_written(world, id, kind))
            }
        }
    }

    fn has_despawned(&self, world: &World, id: SharedId) -> bool {
        world.resource::<Noticed>().despawned.contains(&id) || self.sent_for(id).any(|it| *it == Change::Despawn(id))
    }

    /// Returns whether this app has given a value a change that the room hasn't decided.
    fn has_written(&self, world: &World, id: SharedId, kind: usize) -> bool {
        let of = world.resource::<StateRegistry>().get(kind);
        let entity = match id {
            SharedId::ROOM => Some(self.room),
            _ => replicas::find(world, self.room, id).filter(|_| self.expected.has_any(id, Synced::NAME)),
        };
        let is_unsent = |entity| {
            let mut bytes = Vec::new();
            let exists = watch::read(world, entity, of, &mut bytes);
            exists.is_ok_and(|exists| !self.expects(id, of, exists.then_some(&bytes)))
        };
        self.sent_for(id).any(|change| change.kind() == Some(kind)) || entity.is_some_and(is_unsent)
    }

    fn sent_for(&self, id: SharedId) -> impl Iterator<Item = &Change> {
        self.undecided.iter().flat_map(move |Sent { changes, .. }| {
            let first = changes.partition_point(|change| change.id() < id);
            changes[first..].iter().take_while(move |change| change.id() == id)
        })
    }
}
