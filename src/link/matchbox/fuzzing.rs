//! Feeds arbitrary signaling server messages to the parsers and the paths, for tests.

use crate::{
    link::{
        LinkId, Plane,
        meet::{
            Address, Event, Signal, SignalBody, Step,
            seal::{Route, Seal},
        },
        paths::{Action, Paths, State, Surroundings},
        timing::Clock,
    },
    raft::{Moment, NodeId},
    wire::Secret,
};
use matchbox_socket::PeerId;

pub use crate::link::paths::REMOTES_MAX;

/// A node at a rendezvous, without a server and without matchbox.
pub struct Rendezvous {
    paths: Paths,
    due: Moment,
    /// The last attempt to connect.
    call: Option<(NodeId, LinkId)>,
}

/// The server's id for the node.
const OWN: PeerId = PeerId(uuid::Uuid::from_u128(1));

impl Default for Rendezvous {
    fn default() -> Self {
        Self { paths: Paths::new(NodeId(5), Plane::Consensus, 7), due: Moment::NEVER, call: None }
    }
}

impl Rendezvous {
    /// Handles a text from the server. Returns `false` if it isn't a valid message. Signals may be unencrypted, like
    /// those from a malicious peer that has the key.
    pub fn receive(&mut self, now: Moment, text: &str) -> bool {
        let Ok(event) = serde_json::from_str::<Event>(text) else { return false };
        let path = |peer| Address::Server(0, peer);
        match event {
            Event::IdAssigned(_) | Event::Services(_) => {}
            Event::NewPeer(peer) => self.paths.meet(now, path(peer)),
            Event::PeerLeft(peer) => self.paths.lose(now, |it| it == path(peer), "it left"),
            Event::Signal { sender, data } => {
                let route = Route::Server { from: sender, to: OWN };
                let sealed = data.as_str().and_then(|text| seal().open(route, text));
                if let Some(signal) = sealed.or_else(|| serde_json::from_value(data).ok()) {
                    self.paths.receive(now, path(sender), signal);
                }
            }
        }
        self.tick(now);
        true
    }

    /// Advances the time.
    pub fn tick(&mut self, now: Moment) {
        let (mut clock, present) = (Clock::new(now), self.paths.present());
        self.paths.review(
            &mut clock,
            &Surroundings { present, is_arriving: false, has_webrtc: true, has_tunnels: true, relays: &|_| true },
        );
        self.due = clock.next;
        while let Some(action) = self.paths.poll() {
            if let Action::Call(node, link, _) = action {
                self.call = Some((node, link));
            }
        }
    }

    /// Reports that the last attempt led to a connection, or that this connection broke.
    pub fn connect(&mut self, now: Moment, is_broken: bool) {
        let Some((node, link)) = self.call else { return };
        self.paths.set_call(now, node, link, if is_broken { State::Failed } else { State::Open }, "a test says so");
        self.tick(now);
    }

    /// Returns when the next [`tick`](Self::tick) is due.
    pub fn deadline(&self) -> Option<Moment> {
        (self.due != Moment::NEVER).then_some(self.due)
    }

    /// Returns the number of known peers.
    pub fn known(&self) -> usize {
        self.paths.known()
    }
}

/// Seals and opens a signal, then returns it as the receiver reads it. Returns `None` if `text` isn't a signal.
///
/// # Panics
/// Panics if the receiver's matchbox would get anything else than what was sent.
pub fn signal(text: &str) -> Option<String> {
    let route = Route::Server { from: OWN, to: OWN };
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
