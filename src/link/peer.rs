//! An authenticated node and the connections to it.

use super::{
    LinkId, Plane,
    budget::Budget,
    timing::{FAST_PING_INTERVAL, PATIENCE},
};
use crate::{raft::Moment, wire::BlobMessage};
use bevy_ecs::prelude::{Component, ReflectComponent};
use bevy_reflect::Reflect;
use std::{collections::VecDeque, time::Duration};

/// The maximum number of connections to one node on one plane. The oldest is closed to make room.
pub const NODE_LINKS_MAX: usize = 12;
/// What one connection carries in samples without stalling, even if it loses every twentieth packet.
const FEW_SAMPLES: Budget = Budget::new(10_000, Duration::from_secs(2));
/// The maximum number of requests for blobs whose connections are remembered.
const REQUESTS_MAX: usize = 512;

/// The statistics of the connection to a peer. This component is on the peer's entity while the peer is connected, and
/// is updated up to five times a second.
///
/// A *frame* here is one network message, not an update of the app.
#[derive(Component, Clone, Copy, Debug, Default, PartialEq, Eq, Reflect)]
#[reflect(Component)]
pub struct LinkStats {
    /// The smoothed round-trip time, once it has been measured.
    pub round_trip: Option<Duration>,
    /// Whether the room's commands travel to this peer through a relay or another member, once that is known. The
    /// component [`Route`](super::Route) says which.
    pub relayed: Option<bool>,
    /// When the last consensus frame arrived, by the local node's clock.
    #[doc(hidden)]
    #[reflect(ignore)]
    pub heard_at: Moment,
    /// The number of frames received.
    pub frames_in: u64,
    /// The number of frames sent.
    pub frames_out: u64,
    /// The number of bytes received.
    pub bytes_in: u64,
    /// The number of bytes sent.
    pub bytes_out: u64,
    /// The number of frames from this peer that were refused.
    pub refused: u64,
}

/// A node and its connections, in the order they were proven.
pub(super) struct Peer {
    pub(super) linked: bool,
    pub(super) stats: LinkStats,
    links: [Vec<LinkId>; 2],
    /// The connection to send on, by plane.
    preferred: [Option<LinkId>; 2],
    /// How often in a row WebRTC has stalled, and when it last did.
    pub(super) stalls: (u32, Moment),
    /// Until when its line counts as lossy, and its samples as many.
    pub(super) lossy_until: Moment,
    pub(super) streams_until: Moment,
    /// When each plane may ask for a further connection.
    pub(super) adds_at: [Moment; 2],
    samples: Budget,
    requests: VecDeque<(Option<u32>, LinkId)>,
}

impl Peer {
    pub(super) fn new(now: Moment) -> Self {
        let stats = LinkStats { heard_at: now, ..LinkStats::default() };
        let (linked, links, preferred, stalls, lossy_until, streams_until, adds_at, requests) = Default::default();
        Self {
            linked,
            stats,
            links,
            preferred,
            stalls,
            lossy_until,
            streams_until,
            adds_at,
            samples: FEW_SAMPLES,
            requests,
        }
    }

    /// Returns whether samples are spread over several connections.
    pub(super) fn spreads(&self, now: Moment) -> bool {
        now < self.lossy_until.min(self.streams_until) && self.links_of(Plane::Consensus).len() > 1
    }

    pub(super) fn overdue_after(&self) -> Duration {
        self.stats.round_trip.map_or(PATIENCE, |time| time + FAST_PING_INTERVAL * 3 / 2)
    }

    pub(super) fn record_sample(&mut self, now: Moment, bytes: usize) {
        if !self.samples.take(now, bytes) {
            self.streams_until = now + PATIENCE;
        }
    }

    pub(super) fn record_request(&mut self, message: &BlobMessage, link: LinkId) {
        self.requests.truncate(REQUESTS_MAX - 1);
        match message {
            BlobMessage::GetPieces { request, .. } => self.requests.push_front((Some(*request), link)),
            BlobMessage::GetHashes { .. } => self.requests.push_front((None, link)),
            _ => {}
        }
    }

    /// Returns the connection on which the request for this answer arrived.
    pub(super) fn asked_on(&self, answer: &BlobMessage) -> Option<LinkId> {
        let request = match answer {
            BlobMessage::Piece { request, .. } => Some(*request),
            BlobMessage::Hashes { .. } => None,
            _ => return None,
        };
        self.requests.iter().find(|(number, _)| *number == request).map(|(_, link)| *link)
    }

    /// Returns the connection to send on.
    pub(super) fn preferred(&self, plane: Plane) -> Option<LinkId> {
        self.preferred[plane as usize]
    }

    pub(super) fn prefer(&mut self, plane: Plane, link: Option<LinkId>) {
        self.preferred[plane as usize] = link;
    }

    /// Adds a newly proven connection.
    pub(super) fn add(&mut self, plane: Plane, link: LinkId) {
        self.links[plane as usize].push(link);
    }

    /// Returns the oldest connection that isn't in use, if there are too many.
    pub(super) fn surplus(&self, plane: Plane) -> Option<LinkId> {
        let links = self.links_of(plane);
        links.iter().copied().find(|link| links.len() > NODE_LINKS_MAX && self.preferred(plane) != Some(*link))
    }

    pub(super) fn remove(&mut self, plane: Plane, link: LinkId) {
        self.links[plane as usize].retain(|other| *other != link);
    }

    /// Returns the connections on both planes.
    pub(super) fn links(&self) -> Vec<LinkId> {
        self.links.concat()
    }

    /// Counts a received frame. Only consensus frames show that the node is reachable.
    pub(super) fn record_frame(&mut self, now: Moment, plane: Plane, bytes: usize) {
        if plane == Plane::Consensus {
            self.stats.heard_at = now;
        }
        self.stats.frames_in += 1;
        self.stats.bytes_in += bytes as u64;
    }

    /// Updates the round-trip time with a ping sent at `sent`, smoothed as in TCP (RFC 6298).
    pub(super) fn record_round_trip(&mut self, now: Moment, sent: Moment) {
        /// A pong older than this can't answer any of our pings.
        const ROUND_TRIP_MAX: Duration = Duration::from_secs(60);
        let sample = now - sent;
        if sent > now || sample > ROUND_TRIP_MAX {
            return;
        }
        self.stats.round_trip = Some(self.stats.round_trip.map_or(sample, |old| (old * 7 + sample) / 8));
    }

    /// Returns the connections on one plane, oldest first.
    pub(super) fn links_of(&self, plane: Plane) -> &[LinkId] {
        &self.links[plane as usize]
    }
}
