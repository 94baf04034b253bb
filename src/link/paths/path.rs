//! One way to a peer, and its state.

use crate::link::meet::Address;
use crate::{
    link::Plane,
    raft::{Moment, NodeId},
};

/// The state of WebRTC or of a tunnel. `docs/design/links.md` has the table of transitions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    Idle,
    Connecting,
    Open,
    /// Pings go unanswered.
    Stalled,
    /// The next attempt waits for its backoff.
    Failed,
    /// The sessions closed it on purpose.
    Closed,
}

pub struct Path {
    /// What the log calls it. WebRTC has no address.
    name: (NodeId, Plane, Option<Address>),
    pub state: State,
    pub since: Moment,
    /// The number of failed attempts in a row.
    pub failures: u32,
}

impl Path {
    pub fn new(now: Moment, node: NodeId, plane: Plane, address: Option<Address>) -> Self {
        Self { name: (node, plane, address), state: State::Idle, since: now, failures: 0 }
    }

    pub fn set(&mut self, now: Moment, state: State, reason: &str) {
        let ((peer, plane, address), before) = (self.name, self.state);
        match address {
            Some(address) => tracing::debug!(%peer, ?plane, "tunnel at {address}: {before:?} -> {state:?}: {reason}"),
            None => tracing::debug!(%peer, ?plane, "WebRTC: {before:?} -> {state:?}: {reason}"),
        }
        self.failures += u32::from(state == State::Failed);
        (self.state, self.since) = (state, now);
    }

    pub fn has_connection(&self) -> bool {
        matches!(self.state, State::Open | State::Stalled)
    }
}
