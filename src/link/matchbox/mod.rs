//! Links over WebRTC data channels, using matchbox. The link of a room also has tunnels where WebRTC can't connect, and
//! finds peers through Nostr relays.
//!
//! Each plane has its own connections: the channels of a WebRTC connection share a congestion window, and bulk data
//! must not slow down consensus. Peers find each other through signaling servers. When a server fails, existing
//! connections continue, the link reconnects to the server in the background, and members forward signals for each
//! other.
//!
//! matchbox 0.15 doesn't apply backpressure: frames queue up without limit, so senders must wait for answers.

mod backoff;
mod candidate;
mod carriers;
mod config;
mod description;
mod exchange;
#[cfg(feature = "playtest")]
#[doc(hidden)]
pub mod fuzzing;
#[cfg(target_arch = "wasm32")]
mod gathering;
mod handshake;
mod ice_choice;
mod ice_text;
mod nostr;
mod notice;
#[cfg(target_arch = "wasm32")]
mod page_connection;
mod pump;
mod remote;
mod roster;
#[cfg(test)]
mod samples;
mod seal;
mod server;
mod servers;
mod shared;
mod signal;
mod signaller;
mod socket;
#[cfg(not(target_arch = "wasm32"))]
pub(crate) mod tls;
#[cfg(target_arch = "wasm32")]
mod webrtc_probe;
mod websocket;

pub use config::MatchboxConfig;
pub(crate) use config::Routing;
pub use shared::{INBOX_BYTES_MAX, INBOX_FRAMES_MAX};

use super::{Lane, Link, LinkEvent, LinkId, NetworkReport, Plane, Route};
use crate::raft::NodeId;
use bytes::Bytes;
use futures::{
    FutureExt,
    channel::{mpsc::unbounded, oneshot},
};
use notice::Notice;
use shared::Shared;
use std::{any::Any, sync::Arc, task::Waker};

/// A [`Link`] over WebRTC.
///
/// Dropping it closes all connections after a short delay, during which the last frames are sent.
pub struct MatchboxLink {
    shared: Shared,
    /// Dropping these ends each plane's task.
    _leave: [oneshot::Sender<()>; 2],
    /// Looks for members on the local network until it is dropped.
    _discovery: Option<Box<dyn Any + Send + Sync>>,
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
        let shared = Shared::default();
        // Consensus doesn't wait for bulk data: each plane has its own thread.
        let start = |plane: Plane| {
            let ((leave, left), (notice, notices)) = (oneshot::channel(), unbounded());
            shared.lock().notices[plane as usize] = Some(notice);
            let start = pump::Start { config: config.clone(), routing, plane, shared: shared.clone(), notices };
            spawn(move || async move { pump::serve(start, left.fuse()).await })?;
            std::io::Result::Ok(leave)
        };
        let leave = [start(Plane::Consensus)?, start(Plane::Bulk)?];
        Ok(Self { shared, _leave: leave, _discovery: None })
    }

    /// Also looks for peers at the servers that `start` finds on the local network. The link keeps what it returns.
    #[cfg(all(feature = "signaling", not(target_arch = "wasm32")))]
    pub(crate) fn with_discovery<D: Any + Send + Sync>(self, start: impl FnOnce(super::LocalServersSink) -> D) -> Self {
        let shared = self.shared.clone();
        let discovery = start(Box::new(move |found| shared.lock().notify_both(|| Notice::LocalServers(found.clone()))));
        Self { _discovery: Some(Box::new(discovery)), ..self }
    }
}

impl Link for MatchboxLink {
    fn poll(&mut self) -> Option<LinkEvent> {
        self.shared.lock().pop()
    }

    fn send(&mut self, link: LinkId, lane: Lane, frame: Bytes) {
        // matchbox drops empty frames and drops oversized ones only after queueing them.
        if !frame.is_empty() && frame.len() <= lane.bytes_max() {
            self.shared.lock().send(link, lane, frame);
        }
    }

    fn close(&mut self, link: LinkId) {
        self.shared.lock().close(link, Notice::Closed);
    }

    fn redial(&mut self, link: LinkId) {
        self.shared.lock().close(link, Notice::Broken);
    }

    fn seek(&mut self, plane: Plane, node: NodeId) {
        self.shared.lock().notify(plane, Notice::Seek(node));
    }

    fn stop_seeking(&mut self, plane: Plane, node: NodeId) {
        self.shared.lock().notify(plane, Notice::StopSeeking(node));
    }

    fn receive_signal(&mut self, plane: Plane, from: NodeId, sealed: String) {
        self.shared.lock().notify(plane, Notice::Signal { from, sealed });
    }

    fn route(&self, link: LinkId) -> Route {
        self.shared.lock().route(link)
    }

    fn set_stalled(&mut self, link: LinkId, is_stalled: bool) {
        self.shared.lock().set_stalled(link, is_stalled);
    }

    fn set_rendezvous(&mut self, addresses: &[String]) {
        self.shared.lock().notify_both(|| Notice::Rendezvous(addresses.to_vec()));
    }

    fn report(&self) -> Option<Arc<NetworkReport>> {
        Some(self.shared.lock().report.clone())
    }

    fn wake(&mut self, waker: Waker) {
        self.shared.lock().set_waker(waker);
    }
}

/// Runs a future on its own thread.
#[cfg(not(target_arch = "wasm32"))]
pub(crate) fn spawn<F: Future<Output = ()>>(task: impl FnOnce() -> F + Send + 'static) -> std::io::Result<()> {
    let thread = std::thread::Builder::new().name("quorum links".into());
    thread.spawn(move || futures::executor::block_on(task())).map(drop)
}

/// Runs a future on the page's event loop.
#[cfg(target_arch = "wasm32")]
pub(crate) fn spawn<F: Future<Output = ()> + 'static>(task: impl FnOnce() -> F) -> std::io::Result<()> {
    wasm_bindgen_futures::spawn_local(task());
    Ok(())
}
