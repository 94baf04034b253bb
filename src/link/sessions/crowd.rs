//! Keeps connections cheap in a crowd, where most pairs of nodes have nothing to say to each other.
//!
//! A direct connection that carries payloads, or has an unanswered ping, is pinged as in a small room. A tunnel through
//! the relay gets far more time: the server reports who has left, and if it answers late, it is overloaded. More pings
//! and new tunnels would only make that worse.

use super::{ABANDONED_AFTER, PING_INTERVAL, PeerSessions, SILENCE_MAX, STALLED_AFTER};
use crate::{
    link::{
        CROWD_PATIENCE, CROWD_PEERS, HANDSHAKE_TIMEOUT, HELLO_INTERVAL, Plane, Route, connection::Connection,
        peer::Peer,
    },
    raft::{Moment, NodeId},
};
use std::time::Duration;

/// How long an idle peer may be silent before it is pinged. A second ping still fits in before it counts as absent.
const QUIET_MAX: Duration = Duration::from_millis(1_300);
/// The longest time between two pings on an idle connection.
const IDLE_PING_INTERVAL: Duration = Duration::from_secs(30);
/// The bounds for the time between two pings through the relay.
const RELAY_PAUSE_MIN: Duration = Duration::from_millis(1_500);
const RELAY_PAUSE_MAX: Duration = Duration::from_secs(10);

/// How much time a connection gets.
pub(super) struct Pace {
    pub(super) hello_interval: Duration,
    pub(super) handshake_timeout: Duration,
    /// How long pings may go unanswered before another route takes over.
    pub(super) stalled_after: Duration,
    /// How long it may be silent before it is replaced.
    pub(super) abandoned_after: Duration,
    quiet_max: Duration,
}

impl Pace {
    const SHARED_RELAY: Self = Self {
        hello_interval: RELAY_PAUSE_MAX,
        handshake_timeout: CROWD_PATIENCE,
        stalled_after: CROWD_PATIENCE.saturating_sub(RELAY_PAUSE_MAX),
        abandoned_after: CROWD_PATIENCE,
        quiet_max: RELAY_PAUSE_MAX,
    };

    pub(super) fn of(connection: &Connection) -> Self {
        if connection.shares_relay {
            return Self::SHARED_RELAY;
        }
        Self {
            hello_interval: HELLO_INTERVAL,
            handshake_timeout: HANDSHAKE_TIMEOUT,
            stalled_after: if connection.plane == Plane::Bulk { SILENCE_MAX } else { STALLED_AFTER },
            // A tunnel is cheap to replace, and its other end may have forgotten it.
            abandoned_after: if connection.route.is_tunnel() { SILENCE_MAX } else { ABANDONED_AFTER },
            quiet_max: QUIET_MAX,
        }
    }
}

impl PeerSessions {
    /// Returns whether a node was heard within `timeout`, or within the longer time that it has on a crowd's relay.
    pub(crate) fn hears(&self, now: Moment, node: NodeId, timeout: Duration) -> bool {
        self.peers.get(&node).is_some_and(|peer| now <= self.silent_at(peer, timeout))
    }

    /// Returns when a peer counts as silent, unless it is heard again.
    pub(super) fn silent_at(&self, peer: &Peer, timeout: Duration) -> Moment {
        let has_only_relay = match peer.links_of(Plane::Consensus) {
            [link] => self.connections.get(link).is_some_and(|connection| connection.shares_relay),
            _ => false,
        };
        peer.stats.heard_at + if has_only_relay { CROWD_PATIENCE } else { timeout }
    }

    /// Also counts nodes that aren't linked, because few are while a crowd arrives or is overloaded.
    pub(super) fn count_crowd(&mut self) {
        let found = self.report().map_or(0, |report| report.nodes_found);
        self.is_crowd = self.peers.len().max(found) > CROWD_PEERS;
        if self.is_crowd {
            self.connections.values_mut().for_each(|it| it.shares_relay = it.route == Route::Relay);
        }
    }

    /// Returns whether a connection's silence may only mean that nobody has pinged it.
    pub(super) fn may_be_quiet(&self, connection: &Connection) -> bool {
        !connection.is_stalled && self.is_crowd
    }
}

/// Returns whether a connection can do without the ping that is due. The peer's own pings show that it is alive.
pub(super) fn can_skip_ping(connection: &Connection, now: Moment) -> bool {
    let is_idle = connection.idle_since.is_some_and(|since| now < since + IDLE_PING_INTERVAL);
    let is_heard = connection.plane == Plane::Bulk || now < connection.heard_at + Pace::of(connection).quiet_max;
    is_idle && is_heard && connection.unanswered_since.is_none()
}

/// Returns when a connection is due after `interval`. That is on a grid, so that one wake-up serves all connections.
pub(super) fn next_ping(connection: &Connection, now: Moment, interval: Duration) -> Moment {
    let relay_pause = (RELAY_PAUSE_MIN + connection.unanswered_for(now)).min(RELAY_PAUSE_MAX);
    let due = now + if connection.shares_relay { interval.max(relay_pause) } else { interval };
    Moment(due.0 - due.0 % PING_INTERVAL.as_nanos() as u64)
}
