//! What the roster knows about another node: how to reach it, and the attempt to connect to it.

use super::backoff::backoff;
use crate::raft::{Moment, NodeId};
use matchbox_socket::PeerId;
use std::{collections::BTreeSet, time::Duration};
use uuid::Uuid;

/// How long an attempt to connect may take before it is replaced by a new one.
pub(super) const CALL_TIMEOUT: Duration = Duration::from_secs(15);
/// The delay before the next attempt after a failure. It doubles with each consecutive failure.
pub(super) const CALL_AGAIN_MIN: Duration = Duration::from_secs(1);
/// The longest delay between two attempts.
pub(super) const CALL_AGAIN_MAX: Duration = Duration::from_secs(300);
/// The shortest interval at which calls from one node are accepted.
pub(super) const CALLED_INTERVAL_MIN: Duration = Duration::from_millis(500);
/// How long a connection stalls before its node is greeted, in case only that connection is broken.
const GREET_STALLED_AFTER: Duration = Duration::from_millis(3_500);
/// How long a greeting counts as a sign that a connection is broken, if that stalls only afterwards.
const GREETING_LIFETIME: Duration = Duration::from_secs(5);
/// How long a call waits for a tunnel that could make it unnecessary. Nodes of a release without tunnels open none.
pub(super) const TUNNEL_PATIENCE: Duration = crate::link::CROWD_PATIENCE;
/// How long an attempt keeps further ones waiting. After that, its node is probably out of reach.
pub(super) const CALL_TURN: Duration = Duration::from_secs(2);
/// How long a newcomer takes to learn who is in the room.
const GREETINGS: Duration = Duration::from_secs(1);

/// How soon a node needs a WebRTC connection.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Need {
    #[default]
    Now,
    Soon,
    UnlessTunnelOpens,
    NotYet,
}

/// A path by which signals reach a node. Better paths sort first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum SignalPath {
    /// Through a signaling server.
    Server {
        /// The server's index in the configuration.
        server: usize,
        /// The server's id for the node.
        peer: PeerId,
    },
    /// Through members that are linked to both nodes.
    Members(NodeId),
}

impl SignalPath {
    /// Returns the server that the path goes through, if any.
    pub(super) fn server(self) -> Option<usize> {
        match self {
            Self::Server { server, .. } => Some(server),
            Self::Members(_) => None,
        }
    }
}

/// Generates the ids that matchbox uses for attempts to connect. They are unique within one socket.
#[derive(Default)]
pub(super) struct AttemptIds(u64);

impl AttemptIds {
    pub(super) fn fresh(&mut self) -> PeerId {
        self.0 += 1;
        PeerId(Uuid::from_u128(self.0.into()))
    }
}

/// The last attempt to connect to a node.
#[derive(Clone, Copy, Debug)]
pub(super) struct Attempt {
    /// The caller's number for the attempt.
    pub(super) number: u64,
    /// matchbox's id for the attempt.
    pub(super) id: PeerId,
    /// The path over which both nodes exchange its signals.
    pub(super) path: SignalPath,
    began_at: Moment,
}

/// Another node.
#[derive(Default)]
pub(super) struct Remote {
    /// The incarnation that sent the last signal.
    pub(super) incarnation: Option<u64>,
    /// At most one path through each server, and one through members.
    pub(super) paths: BTreeSet<SignalPath>,
    pub(super) attempt: Option<Attempt>,
    /// Whether no call is needed: the node is connected, or its connection isn't wanted.
    pub(super) settled: bool,
    /// Whether the last attempt led to a connection that is still open.
    is_open: bool,
    /// Whether pings on that connection go unanswered.
    is_stalled: bool,
    /// When to greet the node because of that.
    pub(super) greet_at: Option<Moment>,
    /// When the node last greeted although it was connected.
    greeted_at: Option<Moment>,
    /// The highest number among its accepted calls.
    last_call: u64,
    failures: u32,
    call_at: Option<Moment>,
    /// No call is made before this.
    needed_at: Option<Moment>,
    need: Need,
}

impl Remote {
    /// Adds a path, replacing an older one through the same server.
    pub(super) fn add_path(&mut self, path: SignalPath) {
        self.paths.retain(|other| other.server() != path.server());
        self.paths.insert(path);
    }

    /// Schedules a call, unless the node is connected or being called.
    pub(super) fn schedule_call(&mut self, now: Moment) {
        if !self.settled && self.attempt.is_none() && self.call_at.is_none() {
            self.call_at = Some(now);
        }
    }

    /// Handles a greeting from a node that this one has to call. The node is awake, so a stalled connection is broken.
    pub(super) fn greeted(&mut self, now: Moment) {
        self.greeted_at = self.is_open.then_some(now);
        if self.is_stalled && self.is_open {
            (self.settled, self.call_at) = (false, Some(now));
        }
        self.schedule_call(now);
    }

    pub(super) fn stalled(&mut self, now: Moment) {
        (self.is_stalled, self.greet_at) = (true, Some(now + GREET_STALLED_AFTER));
        if self.greeted_at.is_some_and(|greeted_at| now < greeted_at + GREETING_LIFETIME) {
            self.greeted(now);
        }
    }

    /// Returns whether the node has a connection that works.
    pub(super) fn is_connected(&self) -> bool {
        self.is_open && !self.is_stalled
    }

    /// Returns whether the node is connected, or could be called.
    pub(super) fn is_present(&self) -> bool {
        !self.paths.is_empty() || self.is_connected()
    }

    /// Returns whether an attempt is under way.
    pub(super) fn is_connecting(&self, now: Moment) -> bool {
        !self.settled && !self.is_open && self.attempt.is_some_and(|attempt| now < attempt.began_at + CALL_TIMEOUT)
    }

    /// Returns whether the node's connection was closed on purpose.
    pub(super) fn is_unwanted(&self) -> bool {
        self.settled && !self.is_open
    }

    /// Schedules a call even if the node seems to be connected, because that connection doesn't work.
    pub(super) fn schedule_replacement(&mut self, now: Moment) {
        if self.settled {
            self.settled = false;
            let timeout = backoff(CALL_TIMEOUT, self.failures, CALL_AGAIN_MAX);
            let earliest = self.attempt.map_or(now, |attempt| attempt.began_at + timeout);
            self.call_at = Some(now.max(earliest));
        }
        self.schedule_call(now);
    }

    /// Returns when to call the node.
    pub(super) fn deadline(&self) -> Option<Moment> {
        if self.settled || self.paths.is_empty() {
            return None;
        }
        let timeout = backoff(CALL_TIMEOUT, self.failures, CALL_AGAIN_MAX);
        let due = self.call_at.or(self.attempt.map(|attempt| attempt.began_at + timeout))?;
        Some(due.max(self.needed_at.unwrap_or_default())).filter(|due| *due != Moment::NEVER)
    }

    pub(super) fn set_need(&mut self, now: Moment, need: Need) {
        if std::mem::replace(&mut self.need, need) == need {
            return;
        }
        self.needed_at = match need {
            Need::Now => None,
            Need::Soon => Some(now + GREETINGS),
            Need::UnlessTunnelOpens => Some(now + TUNNEL_PATIENCE),
            Need::NotYet => Some(Moment::NEVER),
        };
    }

    /// Returns until when an unfinished attempt keeps further ones waiting.
    pub(super) fn turn_ends_at(&self) -> Option<Moment> {
        self.attempt.filter(|_| !self.settled && !self.is_open).map(|attempt| attempt.began_at + CALL_TURN)
    }

    /// Returns the path for the next call: a different one after each failure.
    pub(super) fn next_path(&mut self) -> Option<SignalPath> {
        if self.attempt.is_some() && self.call_at.is_none() {
            self.failures += 1;
        }
        let turn = self.failures as usize % self.paths.len().max(1);
        self.paths.iter().nth(turn).copied()
    }

    /// Begins an attempt. Returns the id of the attempt it replaces.
    pub(super) fn begin(&mut self, now: Moment, number: u64, id: PeerId, path: SignalPath) -> Option<PeerId> {
        (self.settled, self.call_at) = (false, None);
        self.set_open(false);
        self.attempt.replace(Attempt { number, id, path, began_at: now }).map(|old| old.id)
    }

    /// Returns whether to accept the node's call with this number. Each call is accepted once.
    pub(super) fn accepts_call(&mut self, now: Moment, number: u64) -> bool {
        let too_soon = self.attempt.is_some_and(|attempt| now < attempt.began_at + CALLED_INTERVAL_MIN);
        let accepted = number > self.last_call && !too_soon;
        if accepted {
            self.last_call = number;
        }
        accepted
    }

    pub(super) fn connected(&mut self) {
        (self.settled, self.failures, self.call_at) = (true, 0, None);
        self.set_open(true);
    }

    pub(super) fn broken(&mut self, now: Moment) {
        let delay = backoff(CALL_AGAIN_MIN, self.failures, CALL_AGAIN_MAX);
        self.failures += 1;
        (self.settled, self.attempt, self.call_at) = (false, None, Some(now + delay));
        self.set_open(false);
    }

    pub(super) fn closed(&mut self) {
        (self.settled, self.call_at) = (true, None);
        self.set_open(false);
    }

    fn set_open(&mut self, is_open: bool) {
        (self.is_open, self.is_stalled, self.greet_at, self.greeted_at) = (is_open, false, None, None);
    }
}
