//! The state that all streams of a room share.

use super::{
    checkpoints::Checkpoints,
    director_clock::DirectorClock,
    line::{Line, PeerClock},
    outgoing::Outgoing,
    ownership::Owners,
    show::Incoming,
    succession::Succession,
    timeline::Source,
};
use crate::{
    raft::{Moment, NodeId},
    replicate::{Room, app_state::moments::Moments},
    wire::streams::{Batch, StreamHeader},
};
use bevy_ecs::prelude::*;
use bytes::Bytes;
use std::{collections::BTreeMap, time::Duration};

/// A resource that limits how much this app streams to each other player, in bytes per second. The default is 32,000,
/// which is enough for 150 moving 2D transforms at the full rate.
///
/// If another player's app reports that packets are being delayed, this app halves what it sends to that player, and
/// then slowly raises it again. When the budget is too small for all entities, they take turns according to their
/// [priority](super::Stream::priority).
#[derive(Resource, Clone, Copy, Debug, PartialEq, Eq)]
pub struct StreamBudget(pub u32);

impl Default for StreamBudget {
    fn default() -> Self {
        Self(32_000)
    }
}

/// The component in which the library keeps the state of a room's [streams](super::Stream), on the room's entity. A
/// game doesn't have to use it.
#[derive(Component, Default)]
pub struct Streams {
    pub(super) header: StreamHeader,
    pub(super) layouts: Vec<u32>,
    /// The beginning of this frame and the length of the last one, in seconds. In a replay, this is the recorded time.
    pub(super) now: f64,
    pub(super) delta: f64,
    /// The same moment by the driver's clock.
    pub(super) moment: Moment,
    pub(super) is_replay: bool,
    pub(super) budget_max: f64,
    pub(super) lines: BTreeMap<NodeId, Line>,
    /// The checkpoints that have been committed in this frame, and all samples that have arrived for it.
    pub(super) committed: Vec<(NodeId, Bytes)>,
    pub(super) inbox: Vec<Inbound>,
    pub(super) incoming: Vec<Incoming>,
    /// The log's clock, as ticks show it.
    pub(super) ticks: PeerClock,
    /// This app's samples, and those for its recording, by the stream's number.
    pub(super) outgoing: Vec<Outgoing>,
    pub(super) recorded: Vec<Outgoing>,
    pub(super) report_due: f64,
    pub(super) direction_due: f64,
    pub(super) checkpoints: Checkpoints,
    pub(super) owners: Owners,
    pub(super) director: DirectorClock,
    pub(super) succession: Succession,
}

/// Samples that have arrived.
pub(super) struct Inbound {
    /// `None` in a replay.
    pub source: Option<Source>,
    pub batch: Batch,
    pub entries: Bytes,
    pub is_checkpoint: bool,
}

/// How streams fare between this app and one peer.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct StreamStats {
    /// How much longer the peer's entities are held back because its packets arrive unevenly.
    pub jitter: Duration,
    /// What this app may stream to the peer at the moment, in bytes per second.
    pub budget: u32,
}

impl Streams {
    /// Returns the figures for a peer, or `None` if its app hasn't been heard from.
    #[doc(hidden)]
    pub fn stats(&self, peer: NodeId) -> Option<StreamStats> {
        let Line { clock, budget, .. } = self.lines.get(&peer)?;
        Some(StreamStats {
            jitter: Duration::from_secs_f64(clock.jitter),
            budget: budget.per_second(self.budget_max) as u32,
        })
    }

    /// Returns the number of samples that [wait](super::WAITING_SAMPLES_MAX) for the log.
    #[doc(hidden)]
    pub fn waiting_samples(&self) -> usize {
        self.incoming.iter().map(|incoming| incoming.waiting.len()).sum()
    }

    /// Returns this node if it can own entities.
    pub(crate) fn own(&self) -> Option<NodeId> {
        self.owners.own
    }

    pub(crate) fn is_loading(&self) -> bool {
        self.owners.is_loading
    }

    /// Returns the beginning of this frame and the length of the last one, in seconds.
    pub(crate) fn time(&self) -> (f64, f64) {
        (self.now, self.delta)
    }

    /// Returns the time by a source's clock up to which its packets have usually arrived.
    pub(super) fn horizon(&self, source: Source) -> Option<f64> {
        self.lines.get(&source.node).filter(|line| line.run == source.run).map(|line| line.clock.horizon(self.now))
    }
}

/// Returns a stream's item, which may be new.
pub(super) fn of_stream<T: Default>(all: &mut Vec<T>, stream: usize) -> &mut T {
    all.resize_with(all.len().max(stream + 1), T::default);
    &mut all[stream]
}

/// Gives each room new streams, even if it replaces another one on the same entity. A witness has none.
pub(super) fn begin(inserted: On<Insert<Room>>, rooms: Query<&Room>, mut commands: Commands) {
    let mut room = commands.entity(inserted.entity);
    if rooms.get(inserted.entity).is_ok_and(Room::is_witness) {
        room.try_remove::<(Streams, Moments)>();
    } else {
        room.try_insert((Streams::default(), Moments::default()));
    }
}

pub(super) fn end(removed: On<Remove<Room>>, mut commands: Commands) {
    commands.entity(removed.entity).try_remove::<(Streams, Moments)>();
}

pub(super) fn despawn_departing(ended: On<Discard<Moments>>, rooms: Query<&Moments>, mut commands: Commands) {
    rooms
        .get(ended.entity)
        .into_iter()
        .flat_map(Moments::departing)
        .for_each(|copy| commands.entity(copy).try_despawn());
}
