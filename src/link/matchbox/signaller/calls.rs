//! How the signaling client passes the steps of attempts between matchbox and peers.

use super::{Effect, SignalingClient};
use crate::link::{
    LinkError, LinkEvent,
    matchbox::{
        Routing, nostr,
        remote::SignalPath,
        seal::Route,
        signal::{Request, Signal, Step},
    },
};
use matchbox_socket::{PeerEvent, PeerId, PeerRequest};
use serde_json::Value;

/// Returns why WebRTC can't work here, if that is known beforehand.
pub(super) fn webrtc_failure(routing: Routing) -> Option<LinkError> {
    (routing.has_webrtc && !platform_allows_connection()).then_some(LinkError::WebRtcBlocked)
}

/// Returns whether matchbox may create another connection.
fn platform_allows_connection() -> bool {
    #[cfg(target_arch = "wasm32")]
    return crate::link::matchbox::webrtc_probe::allows_connections();
    #[cfg(not(target_arch = "wasm32"))]
    true
}

impl SignalingClient {
    /// Sends a step for matchbox, unless it belongs to an abandoned attempt.
    pub(super) fn handle_request(&mut self, request: PeerRequest) -> Effect {
        let PeerRequest::Signal { receiver: id, data } = request else { return Effect::Data };
        self.webrtc_failure.take_if(|failure| matches!(failure, LinkError::NoWebRtc { .. }));
        let step = Step::from_matchbox(&data);
        self.public_address = step.as_ref().and_then(Step::public_address).or(self.public_address);
        if let Some(step) = step.and_then(|step| self.filter(step)) {
            self.exchanges.record_sent(id, &step);
            if let Some((path, signal)) = self.roster.address(id, step) {
                self.send_signal(path, signal);
            }
        }
        Effect::Change
    }

    /// Has matchbox begin an attempt.
    pub(super) fn call(&mut self, id: PeerId) {
        if self.allows_connection() {
            self.notify_matchbox(id, PeerEvent::NewPeer(id));
        }
    }

    /// Passes a peer's step to matchbox, unless matchbox has no use for it.
    pub(super) fn receive_step(&mut self, id: PeerId, step: Step) {
        let Some(step) = self.filter(step) else { return };
        let is_allowed = !matches!(step, Step::Offer(_)) || self.allows_connection();
        if is_allowed && self.exchanges.accept(id, &step) {
            self.notify_matchbox(id, PeerEvent::Signal { sender: id, data: step.to_matchbox() });
        }
    }

    pub(super) fn send_signal(&mut self, path: SignalPath, signal: Signal) {
        let now = self.now();
        match path {
            SignalPath::Server { server: nostr::SERVER, peer } => {
                if let Some(nostr) = &mut self.nostr {
                    nostr.send(now, peer, signal);
                }
            }
            SignalPath::Server { server, peer } => {
                let Some((server, from)) = self.servers.get(server).and_then(|it| Some((it, it.own?))) else { return };
                if let Some(sealed) = self.seal.seal(Route::Server { from, to: peer }, &signal) {
                    server.request(&Request::Signal { receiver: peer, data: Value::String(sealed) });
                }
            }
            SignalPath::Members(to) => {
                let (from, plane) = (self.own, self.plane);
                if let Some(sealed) = self.seal.seal(Route::Member { from, to }, &signal) {
                    self.shared.update(|state| state.push(LinkEvent::Signal { plane, to, sealed }));
                }
            }
        }
    }

    fn notify_matchbox(&self, id: PeerId, event: PeerEvent) {
        // Sending fails only during shutdown.
        let _ = self.events.unbounded_send((id, event));
    }

    /// Returns whether an attempt may begin. A node that hides its address needs a TURN server for that.
    fn allows_connection(&mut self) -> bool {
        if !self.routing.has_webrtc || (self.relay_only && !self.ice.borrow().relays_here()) {
            return false;
        }
        let is_allowed = platform_allows_connection();
        if is_allowed {
            self.webrtc_failure.take_if(|failure| *failure == LinkError::Exhausted);
        } else {
            self.webrtc_failure.get_or_insert(LinkError::Exhausted);
        }
        is_allowed
    }

    /// Removes disallowed addresses from a step.
    fn filter(&self, step: Step) -> Option<Step> {
        if self.relay_only { step.only_relays() } else { Some(step) }
    }
}
