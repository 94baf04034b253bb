//! Feeds arbitrary signaling server messages to the parsers and the roster, for tests.

use super::{
    remote::{AttemptIds, SignalPath},
    roster::{Action, Roster},
    seal::{Route, Seal},
    signal::{Event, Signal, SignalBody, Step},
};
use crate::{
    link::Plane,
    raft::{Moment, NodeId},
    wire::Secret,
};
use matchbox_socket::PeerId;

pub use super::roster::REMOTES_MAX;

/// A node at a rendezvous, without a server and without matchbox.
pub struct Rendezvous {
    roster: Roster,
    /// The server's id for the node.
    own: PeerId,
    /// matchbox's id for the last attempt to connect.
    attempt: Option<PeerId>,
}

impl Default for Rendezvous {
    fn default() -> Self {
        Self { roster: Roster::new(NodeId(5), 7), own: AttemptIds::default().fresh(), attempt: None }
    }
}

impl Rendezvous {
    /// Handles a text from the server. Returns `false` if it isn't a valid message. Signals may be unencrypted, like
    /// those from a malicious peer that has the key.
    pub fn receive(&mut self, now: Moment, text: &str) -> bool {
        let Ok(event) = serde_json::from_str::<Event>(text) else { return false };
        let path = |peer| SignalPath::Server { server: 0, peer };
        match event {
            Event::IdAssigned(_) | Event::Services(_) => {}
            Event::NewPeer(peer) => self.roster.peer_joined(now, path(peer)),
            Event::PeerLeft(peer) => self.roster.peer_left(path(peer)),
            Event::Signal { sender, data } => {
                let route = Route::Server { from: sender, to: self.own };
                let sealed = data.as_str().and_then(|text| seal().open(route, text));
                if let Some(signal) = sealed.or_else(|| serde_json::from_value(data).ok()) {
                    self.roster.receive(now, path(sender), signal);
                }
            }
        }
        self.record_attempts();
        true
    }

    /// Advances the time.
    pub fn tick(&mut self, now: Moment) {
        self.roster.tick(now);
        self.record_attempts();
    }

    /// Reports that the last attempt led to a connection, or that this connection broke.
    pub fn connect(&mut self, now: Moment, is_broken: bool) {
        let Some(id) = self.attempt else { return };
        if is_broken { self.roster.broken(now, id) } else { self.roster.connected(id) }
    }

    /// Returns when the next [`tick`](Self::tick) is due.
    pub fn deadline(&self) -> Option<Moment> {
        self.roster.deadline()
    }

    /// Returns the number of known peers.
    pub fn known(&self) -> usize {
        self.roster.known()
    }

    fn record_attempts(&mut self) {
        while let Some(action) = self.roster.poll() {
            if let Action::Call(id) | Action::Receive(id, _) = action {
                self.attempt = Some(id);
            }
        }
    }
}

/// Seals and opens a signal, then returns it as the receiver reads it. Returns `None` if `text` isn't a signal.
///
/// # Panics
/// Panics if the receiver's matchbox would get anything else than what was sent.
pub fn signal(text: &str) -> Option<String> {
    let mut ids = AttemptIds::default();
    let route = Route::Server { from: ids.fresh(), to: ids.fresh() };
    let signal: Signal = serde_json::from_str(text).ok()?;
    let sealed = seal().seal(route, &signal)?;
    let received = seal().open(route, &sealed)?;
    if let SignalBody::Attempt { step, .. } = &received.body {
        assert_eq!(Step::from_matchbox(&step.to_matchbox()).as_ref(), Some(step));
    }
    serde_json::to_string(&received).ok()
}

/// Encrypts any text as a signal, like a malicious peer that has the room's key. `from` and `to` are the ids that the
/// signaling server assigned. Returns `None` if they aren't valid.
pub fn forge_signal(key: &Secret, plane: Plane, from: &str, to: &str, text: &str) -> Option<String> {
    Seal::new(key, plane).seal_text(route(from, to)?, text.as_bytes())
}

/// Decrypts a signal, like a malicious peer that has the room's key. Returns `None` if it is invalid.
pub fn read_signal(key: &Secret, plane: Plane, from: &str, to: &str, sealed: &str) -> Option<String> {
    serde_json::to_string(&Seal::new(key, plane).open(route(from, to)?, sealed)?).ok()
}

fn route(from: &str, to: &str) -> Option<Route> {
    let id = |text: &str| text.parse().ok().map(PeerId);
    Some(Route::Server { from: id(from)?, to: id(to)? })
}

fn seal() -> Seal {
    Seal::new(&Secret::from_bytes([7; 32]), Plane::Consensus)
}
