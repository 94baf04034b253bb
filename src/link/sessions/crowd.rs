//! Keeps idle connections cheap in a crowd, where most pairs of nodes have nothing to say to each other.
//!
//! A direct connection that carries payloads, or has an unanswered ping, is pinged as in a small room.

use super::{PING_INTERVAL, PeerSessions};
use crate::{
    link::{CROWD_PEERS, Plane, connection::Connection},
    raft::Moment,
};
use std::time::Duration;

/// How long an idle peer may be silent before it is pinged. A second ping still fits in before it counts as absent.
const QUIET_MAX: Duration = Duration::from_millis(1_300);
/// The longest time between two pings on an idle connection.
const IDLE_PING_INTERVAL: Duration = Duration::from_secs(30);
/// A relay that answers late is overloaded, and more pings or new tunnels would make that worse. So pings through it are
/// at least this far apart, and a silent tunnel is kept this long.
pub(super) const RELAY_PING_INTERVAL: Duration = Duration::from_millis(1_500);
pub(super) const RELAY_PATIENCE: Duration = Duration::from_secs(20);

impl PeerSessions {
    pub(super) fn is_crowd(&self) -> bool {
        self.linked().nth(CROWD_PEERS).is_some()
    }

    /// Returns whether a connection's silence may only mean that nobody has pinged it.
    pub(super) fn may_be_quiet(&self, connection: &Connection) -> bool {
        !connection.is_stalled && self.is_crowd()
    }
}

/// Returns whether a connection can do without the ping that is due. The peer's own pings show that it is alive.
pub(super) fn can_skip_ping(connection: &Connection, now: Moment) -> bool {
    let is_idle = connection.idle_since.is_some_and(|since| now < since + IDLE_PING_INTERVAL);
    let is_heard = connection.plane == Plane::Bulk || now < connection.heard_at + QUIET_MAX;
    is_idle && is_heard && connection.unanswered_since.is_none()
}

/// Rounds a time down to a grid, so that one wake-up serves all connections.
pub(super) fn aligned(due: Moment) -> Moment {
    Moment(due.0 - due.0 % PING_INTERVAL.as_nanos() as u64)
}
