//! Links over WebRTC data channels, using matchbox. The link of a room also has tunnels where WebRTC can't connect, and
//! finds peers through Nostr relays.
//!
//! Each plane has its own connections: the channels of a WebRTC connection share a congestion window, and bulk data
//! must not slow down consensus. Peers find each other through signaling servers. When a server fails, existing
//! connections continue, the link reconnects to the server in the background, and members forward signals for each
//! other.
//!
//! matchbox 0.15 doesn't apply backpressure: frames queue up without limit, so senders must wait for answers.

mod config;
mod driver;
#[cfg(feature = "playtest")]
#[doc(hidden)]
pub mod fuzzing;
#[cfg(target_arch = "wasm32")]
mod gathering;
#[cfg(target_arch = "wasm32")]
mod page_connection;
mod panics;
mod socket;

pub use super::router::{INBOX_BYTES_MAX, INBOX_FRAMES_MAX};
pub use config::MatchboxConfig;
pub(crate) use config::Routing;

use super::{
    FRAMES_PER_POLL, Lane, Link, LinkEvent, LinkId, NetworkReport, Plane, Route, SharedTransport,
    router::{Input, Router},
};
use crate::{raft::NodeId, wire::Secret};
use bytes::Bytes;
use driver::{Guard, Shared};
use std::{sync::Arc, task::Waker};

/// A [`Link`] over WebRTC.
///
/// Dropping it closes all connections after a short delay, during which the last frames are sent.
pub struct MatchboxLink {
    shared: Shared,
    _threads: [Guard; 2],
}

impl MatchboxLink {
    /// Starts connecting to peers.
    ///
    /// # Errors
    /// Returns an error if the link's threads can't be started.
    ///
    /// # Panics
    /// Panics if `config` has no rendezvous.
    pub fn new(config: MatchboxConfig) -> std::io::Result<Self> {
        Self::with_routing(config, Routing { has_services: false, has_webrtc: true })
    }

    pub(crate) fn with_routing(config: MatchboxConfig, routing: Routing) -> std::io::Result<Self> {
        assert!(!config.rendezvous.is_empty(), "peers need a rendezvous to meet");
        let (shared, threads) = Shared::start(Router::new(config, routing, Secret::random()))?;
        let is_probed = cfg!(target_arch = "wasm32") && routing.has_webrtc;
        shared.handle(is_probed.then(panics::probe).and_then(Result::err).map(Input::NoWebRtc));
        Ok(Self { shared, _threads: threads })
    }

    /// Also reaches peers through the game's transport.
    pub(crate) fn use_transport(&self, transport: SharedTransport) {
        self.shared.lock().transport = Some(transport.clone());
        self.shared.handle(transport.peers());
    }

    /// Also looks for peers on the local network. `start` returns the function that begins the search.
    #[cfg(all(feature = "signaling", not(target_arch = "wasm32")))]
    pub(crate) fn use_discovery<F: FnMut() + Send + 'static>(
        &self,
        start: impl FnOnce(super::LocalServersSink) -> Option<F>,
    ) {
        let shared = self.shared.clone();
        if let Some(search) = start(Box::new(move |found| shared.handle([Input::LocalServers(found)]))) {
            self.shared.lock().search = Some(Box::new(search));
            self.shared.handle([]);
        }
    }
}

impl Drop for MatchboxLink {
    fn drop(&mut self) {
        // The discovery refers to the driver.
        let _discovery = self.shared.lock().search.take();
    }
}

impl Link for MatchboxLink {
    fn poll(&mut self) -> Option<LinkEvent> {
        let mut driver = self.shared.lock();
        if let Some(event) = driver.router.inbox.pop() {
            return Some(event);
        }
        let (transport, waker) = (driver.transport.clone()?, driver.waker.clone());
        drop(driver);
        let inputs: Vec<_> = std::iter::from_fn(|| transport.poll(&waker)).take(FRAMES_PER_POLL).collect();
        if inputs.len() == FRAMES_PER_POLL {
            waker.wake();
        }
        self.shared.handle(inputs);
        self.shared.lock().router.inbox.pop()
    }

    fn send(&mut self, link: LinkId, lane: Lane, frame: Bytes) {
        // matchbox drops empty frames and drops oversized ones only after queueing them.
        if !frame.is_empty() && frame.len() <= lane.bytes_max() {
            self.shared.handle([Input::Send(link, lane, frame)]);
        }
    }

    fn close(&mut self, link: LinkId) {
        self.shared.handle([Input::Close(link)]);
    }

    fn redial(&mut self, link: LinkId) {
        self.shared.handle([Input::Redial(link)]);
    }

    fn seek(&mut self, plane: Plane, node: NodeId) {
        self.shared.handle([Input::Seek(plane, node)]);
    }

    fn stop_seeking(&mut self, plane: Plane, node: NodeId) {
        self.shared.handle([Input::StopSeeking(plane, node)]);
    }

    fn receive_signal(&mut self, plane: Plane, from: NodeId, sealed: String) {
        self.shared.handle([Input::Forwarded(plane, from, sealed)]);
    }

    fn set_stalled(&mut self, link: LinkId, is_stalled: bool) {
        self.shared.handle([Input::Stalled(link, is_stalled)]);
    }

    fn add_connection(&mut self, link: LinkId) {
        self.shared.handle([Input::AddConnection(link)]);
    }

    fn set_rendezvous(&mut self, addresses: &[String]) {
        self.shared.handle([Input::Rendezvous(addresses.to_vec())]);
    }

    fn route(&self, link: LinkId) -> Route {
        self.shared.lock().router.route(link)
    }

    fn report(&self) -> Option<Arc<NetworkReport>> {
        Some(self.shared.lock().router.report.clone())
    }

    fn wake(&mut self, waker: Waker) {
        self.shared.lock().waker = waker;
    }
}
