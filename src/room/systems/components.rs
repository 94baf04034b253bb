//! The components of the node's entity and of its peers' entities.

use crate::{
    link::{LinkStats, PeerSessions},
    mutex::lock,
    raft::{LogIndex, Message, Moment, Node, NodeId, Permission, Write, WriteId},
    room::{LogUpdate, RendezvousState, RoomError, RoomSide, connection::who_has_to_update},
    storage::Storage,
    wire::{Notice, PROTOCOL_VERSION},
};
use bevy_ecs::prelude::*;
use std::{
    sync::{Mutex, MutexGuard},
    task::Waker,
    time::Duration,
};

/// How long a version mismatch is shown. A refused node retries within this time, even at its longest interval.
const OTHER_VERSION_SHOWN: Duration = Duration::from_secs(10 * 60);

/// How long a leaving node may take to hand over leadership and flush its store. Before that, it waits just as long for
/// others to download its blobs.
///
/// This allows for a slow peer, such as a page with long frames or a distant machine: of two members, the one that
/// stays is stuck unless it learns that the other has left.
pub const LEAVE_TIMEOUT: Duration = Duration::from_secs(6);

/// A peer counts as present until it has been silent for this long.
const PRESENCE_TIMEOUT: Duration = Duration::from_millis(2_500);

/// The time of the current step, and the driver's waker, which requests another step immediately.
#[derive(Resource)]
pub struct Clock {
    pub now: Moment,
    pub waker: Waker,
    /// The earliest time that a system has asked for in this step.
    pub next: Moment,
}

impl Clock {
    pub fn wake_at(&mut self, at: Moment) {
        self.next = self.next.min(at);
    }
}

#[derive(Component)]
pub struct ConsensusNode(pub Node);

/// The node's durable store. The lock only makes it `Sync` and is never contended.
#[derive(Component)]
pub struct Store(Mutex<Box<dyn Storage>>);

impl Store {
    pub fn new(storage: Box<dyn Storage>) -> Self {
        Self(Mutex::new(storage))
    }

    pub fn lock(&self) -> MutexGuard<'_, Box<dyn Storage>> {
        lock(&self.0)
    }
}

/// The authenticated sessions with peers. The lock only makes it `Sync` and is never contended.
#[derive(Component)]
pub struct Sessions(Mutex<PeerSessions>);

impl Sessions {
    pub fn new(sessions: PeerSessions) -> Self {
        Self(Mutex::new(sessions))
    }

    pub fn lock(&self) -> MutexGuard<'_, PeerSessions> {
        lock(&self.0)
    }
}

/// Returns whether a peer has been heard from recently.
pub fn is_present(sessions: &PeerSessions, peer: NodeId, now: Moment) -> bool {
    sessions.hears(now, peer, PRESENCE_TIMEOUT)
}

/// The core's effects, sorted by destination. Every step empties the buffers, and the next one reuses them.
#[derive(Component, Default)]
pub struct Effects {
    pub writes: Vec<(WriteId, Write)>,
    pub messages: Vec<(NodeId, Message)>,
    /// Nodes whose links have to be closed.
    pub unlinked: Vec<NodeId>,
    pub updates: Vec<LogUpdate>,
    /// The commit index that the main world knows.
    pub delivered: LogIndex,
}

#[derive(Component)]
pub struct Bridge(pub RoomSide);

/// What the app sees of the room, apart from the node's own state, and when the next update is due.
#[derive(Component, Default)]
pub struct ViewState {
    pub rendezvous: RendezvousState,
    #[cfg(feature = "webrtc")]
    pub audience: Option<crate::feed::Audience>,
    /// The last peer that was refused because of its protocol version.
    refused: Option<VersionRefusal>,
    /// When the last view was published.
    pub published: Option<Moment>,
    /// When the statistics of links are due.
    pub stats_due: Moment,
    /// When a postponed view is due.
    pub due: Option<Moment>,
    /// When the oldest status change that the app has not seen was noticed.
    pub unseen_since: Option<Moment>,
    /// When to wake a sleeping app for that change.
    pub wake_app_at: Option<Moment>,
}

#[derive(Clone, Copy)]
struct VersionRefusal {
    version: u16,
    /// The node that the peer claimed to be.
    node: Option<NodeId>,
    at: Moment,
}

impl ViewState {
    /// Remembers that a peer has another protocol version. Logs that once, although the peer keeps calling.
    pub fn note_other_version(&mut self, now: Moment, version: u16, node: Option<NodeId>) {
        if self.other_version(now) != Some(version) {
            let advice = who_has_to_update(version);
            tracing::warn!("{advice} (protocol version {PROTOCOL_VERSION} here, {version} there)");
        }
        self.refused = Some(VersionRefusal { version, node, at: now });
    }

    /// Forgets the other version of a node that has been linked since, and therefore has updated.
    pub fn note_same_version(&mut self, node: NodeId) {
        self.refused.take_if(|refusal| refusal.node == Some(node));
    }

    /// Returns the protocol version of a peer that was refused recently because of it.
    pub fn other_version(&self, now: Moment) -> Option<u16> {
        let refusal = self.refused?;
        (now - refusal.at <= OTHER_VERSION_SHOWN).then_some(refusal.version)
    }

    pub fn deadline(&self) -> Moment {
        self.due.into_iter().chain(self.wake_app_at).min().unwrap_or(Moment::NEVER)
    }
}

/// Whether the node is shutting down, and why.
#[derive(Component, Default)]
pub struct Shutdown {
    /// When the app asked the node to leave.
    pub asked_at: Option<Moment>,
    /// Whether the node has the snapshot that it needs before it leaves.
    pub has_snapshot: bool,
    /// Whether the game's last state is still on its way to the store.
    pub is_saving: bool,
    /// Whether the host is about to get work that it lacks.
    pub is_uploading: bool,
    /// When the node began to leave.
    pub leaving_since: Option<Moment>,
    /// The error that the app gets once a banned node has left.
    pub reason_to_leave: Option<RoomError>,
    /// The error that stopped the node.
    pub failure: Option<RoomError>,
    /// The room has ended and needs no further steps.
    pub done: bool,
}

impl Shutdown {
    /// Returns when the node begins to leave. Until `needed_until`, others may download its blobs.
    pub fn leaves_at(&self, needed_until: Moment) -> Moment {
        let Some(asked) = self.asked_at else { return Moment::NEVER };
        let earliest = if self.has_snapshot { asked } else { asked + LEAVE_TIMEOUT / 2 };
        let earliest = if self.is_uploading { asked + LEAVE_TIMEOUT } else { earliest };
        needed_until.clamp(earliest, asked + LEAVE_TIMEOUT)
    }

    /// Returns when the node begins to leave, and then when it stops even if it has not handed over.
    pub fn deadline(&self, needed_until: Moment) -> Moment {
        self.leaving_since.map_or_else(|| self.leaves_at(needed_until), |since| since + LEAVE_TIMEOUT)
    }
}

/// The notices that have arrived in this step, with their senders.
#[derive(Component, Default)]
pub struct Notices(pub Vec<(NodeId, Permission, Notice)>);

/// A linked node.
#[derive(Component)]
pub struct RemoteNode {
    pub node: NodeId,
    /// The statistics that the app sees.
    pub stats: Option<LinkStats>,
}
