//! The times by which a node chooses its paths.
#![cfg_attr(not(feature = "webrtc"), allow(dead_code))]

use super::{Plane, Route};
use crate::raft::Moment;
use std::time::Duration;

/// How long a handshake may take. On a crowd's relay, the time is longer.
pub const HANDSHAKE_TIMEOUT: Duration = ms(10_000);
/// The interval at which a hello is repeated until the peer's proof arrives. A full buffer loses frames even on
/// reliable lanes. On a crowd's relay, the time is longer.
pub const HELLO_INTERVAL: Duration = ms(1_000);
/// The interval between pings to a peer, which measure its round trip and show that it is alive.
pub const PING_INTERVAL: Duration = ms(500);
/// The interval between pings to a silent peer or on a bulk connection.
pub const SLOW_PING_INTERVAL: Duration = ms(2_000);
/// How long pings on a consensus connection may go unanswered before another route takes over. A bulk connection has
/// until [`SILENCE_MAX`], because its pings queue behind data.
pub const STALLED_AFTER: Duration = ms(1_400);
/// How long a peer may stay silent before it is unlinked. On a crowd's relay, the time is longer.
pub const SILENCE_MAX: Duration = ms(5_000);
/// How long a connection may stay silent before it is abandoned and a new one may be tried.
pub const ABANDONED_AFTER: Duration = ms(120_000);
/// The interval at which a node looks for missing links and announces changes to its own links.
pub const REVIEW_INTERVAL: Duration = ms(500);
/// The interval at which a node repeats an unchanged announcement, in case a neighbour missed it.
pub const ANNOUNCE_INTERVAL: Duration = ms(30_000);
/// How long a link must be missing before it is repaired. Neighbours still list a node that has just left.
/// On a crowd's relay, the time is longer.
pub const MISSING_GRACE: Duration = ms(2_000);
/// The interval at which the link is asked again to connect to a node that is still missing.
pub const SEEK_INTERVAL: Duration = ms(5_000);

/// The longest wait for a busy relay or member. An overloaded room wouldn't recover if all its pairs tried other routes.
pub const PATIENCE: Duration = ms(30_000);
/// How long a connection's stalls and losses count against it.
pub const MEMORY: Duration = ms(60_000);
/// How long WebRTC is avoided once it keeps stalling.
pub const HOLD_DOWN: Backoff = Backoff(ms(15_000), MEMORY);
/// The interval between pings while streams are spread over several connections.
pub const FAST_PING_INTERVAL: Duration = ms(100);
/// How long a WebRTC call may take. Pages that were asleep answer late.
pub const CALL_TIMEOUT: Backoff = Backoff(ms(15_000), ms(300_000));
/// The delay after a failed call or an unanswered greeting.
pub const CALL_AGAIN: Backoff = Backoff(ms(1_000), ms(300_000));
/// The shortest interval at which one node's calls are accepted.
pub const CALL_GAP: Duration = ms(500);
/// How long a call keeps further ones waiting. After that, its node is probably out of reach.
pub const CALL_TURN: Duration = ms(2_000);
/// How long a tunnel's call waits for the answer, usually and on a crowd's relay.
pub const DIAL_TIMEOUT: [Backoff; 2] = [Backoff(ms(1_000), PATIENCE), Backoff(ms(10_000), PATIENCE)];
/// The delay after a tunnel has closed. Tunnels to a refused node keep closing.
pub const DIAL_AGAIN: Backoff = Backoff(ms(250), MEMORY);
/// How long a tunnel has to last to count as a success, and a stall before the peer is greeted.
pub const SETTLED_AFTER: Duration = ms(3_500);
/// How long a newcomer takes to learn who is in the room.
pub const GREETINGS: Duration = ms(1_000);
/// How long a crowd's new tunnel makes do without WebRTC. Handshakes would take the time that newcomers need to catch up.
pub const CATCHING_UP: Duration = ms(8_000);
/// How long a node finds nobody before it also looks at spare relays.
pub const LONELY_AFTER: Duration = ms(10_000);
/// How long a node tries to connect to the first one that it finds, before its report blames the networks.
pub const FIRST_CONTACT: Duration = ms(5_000);
/// The timeout for connecting to a server and for writing to it, and the interval between pings to it.
pub const SERVER_TIMEOUT: Duration = ms(10_000);
/// How long a server may take to answer a regular ping, and one after a stall.
pub const SERVER_PING_TIMEOUT: Duration = ms(20_000);
pub const SERVER_CHECK_TIMEOUT: Duration = ms(1_500);
/// How long an overdue answer is still awaited. A busy page may have it in its queue.
pub const LAST_CHANCE: Duration = ms(100);
/// The delay before a reconnection while a server is needed, and while it can wait.
pub const RECONNECT: [Backoff; 2] = [Backoff(ms(500), ms(8_000)), Backoff(ms(500), PATIENCE)];
/// Others run Nostr relays for the public, so they are bothered less.
pub const NOSTR_RECONNECT: [Backoff; 2] = [Backoff(ms(500), ms(16_000)), Backoff(ms(500), ms(900_000))];
pub const NOSTR_PING_INTERVAL: Duration = ms(45_000);

/// Returns whether a node with this many present peers is in a crowd, where most pairs have nothing to say to each other.
pub fn is_crowd(present: usize) -> bool {
    present > 8
}

/// The times of one connection.
pub struct Timing {
    pub hello_interval: Duration,
    pub handshake_timeout: Duration,
    pub ping_interval: Duration,
    /// How long an idle peer may be silent before it is pinged.
    pub quiet_max: Duration,
    pub stalled_after: Duration,
    pub abandoned_after: Duration,
}

impl Timing {
    pub fn of(route: Route, plane: Plane, is_crowd: bool) -> Self {
        let small = Self {
            hello_interval: HELLO_INTERVAL,
            handshake_timeout: HANDSHAKE_TIMEOUT,
            ping_interval: PING_INTERVAL,
            quiet_max: Duration::ZERO,
            stalled_after: if plane == Plane::Bulk { SILENCE_MAX } else { STALLED_AFTER },
            // A tunnel is cheap to replace, and its other end may have forgotten it.
            abandoned_after: if route.is_tunnel() { SILENCE_MAX } else { ABANDONED_AFTER },
        };
        match route {
            _ if !is_crowd => small,
            // The server reports who has left. If it answers late, more pings and new tunnels make that worse.
            Route::Relay => Self {
                hello_interval: ms(10_000),
                handshake_timeout: PATIENCE,
                ping_interval: ms(1_500),
                quiet_max: ms(10_000),
                stalled_after: ms(20_000),
                abandoned_after: PATIENCE,
            },
            // A second ping still fits in before the peer counts as absent.
            _ => Self { quiet_max: ms(1_300), ..small },
        }
    }
}

/// A delay that doubles with each failure, from the first value up to the second.
#[derive(Clone, Copy)]
pub struct Backoff(pub Duration, pub Duration);

impl Backoff {
    pub fn after(self, failures: u32) -> Duration {
        self.0.saturating_mul(1 << failures.min(16)).min(self.1)
    }
}

const fn ms(milliseconds: u64) -> Duration {
    Duration::from_millis(milliseconds)
}

/// The time of a review. It keeps the earliest later time that a rule has asked about, so that no timer is forgotten.
pub struct Clock {
    pub now: Moment,
    pub next: Moment,
}

impl Clock {
    pub fn new(now: Moment) -> Self {
        Self { now, next: Moment::NEVER }
    }

    pub fn is_due(&mut self, at: Moment) -> bool {
        if at > self.now {
            self.wake_at(at);
        }
        at <= self.now
    }

    pub fn wake_at(&mut self, at: Moment) {
        self.next = self.next.min(at);
    }
}
