//! The state shared between the link and the task that serves it.

use super::notice::Notice;
use crate::link::{
    ChannelBinding, Lane, LinkEvent, LinkId, NetworkReport, Plane, Rendezvous, Route, STALLED_AFTER, tunnel::TunnelId,
};
use bytes::Bytes;
use futures::channel::{mpsc::UnboundedSender, oneshot};
use matchbox_socket::{Packet, PeerId};
use std::{
    collections::{BTreeMap, VecDeque},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    task::Waker,
};
use web_time::Instant;

/// The maximum total size of each plane's queued incoming frames, in bytes. Any more frames are lost.
pub const INBOX_BYTES_MAX: usize = 8 * 1024 * 1024;
/// The maximum number of each plane's queued incoming frames. Any more are lost.
pub const INBOX_FRAMES_MAX: usize = 65_536;

/// A handle to the shared [`State`].
#[derive(Clone, Default)]
pub(super) struct Shared(Arc<Mutex<State>>);

#[derive(Default)]
pub(super) struct State {
    /// Everything except the frames on the bulk plane, which have to wait.
    events: VecDeque<LinkEvent>,
    bulk: VecDeque<LinkEvent>,
    /// The frames in each queue.
    queued: [Queued; 2],
    waker: Option<Waker>,
    links: BTreeMap<LinkId, Connected>,
    last_link: u64,
    rendezvous: [Option<Rendezvous>; 2],
    pub(super) report: Arc<NetworkReport>,
    /// Lead to the signaling client of each plane.
    pub(super) notices: [Option<UnboundedSender<Notice>>; 2],
}

#[derive(Clone, Copy, Default)]
struct Queued {
    frames: usize,
    bytes: usize,
}

/// The unreliable channel to a peer, then the reliable one.
pub(super) type Channels = [UnboundedSender<(PeerId, Packet)>; 2];

struct Connected {
    plane: Plane,
    way: Way,
    heard_at: Instant,
}

enum Way {
    WebRtc {
        id: PeerId,
        channels: Channels,
        /// Dropping this closes the connection.
        _open: oneshot::Sender<()>,
    },
    Tunnel(TunnelId, Route),
}

impl Shared {
    pub(super) fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Changes the state and wakes the link's owner if there are events.
    pub(super) fn update(&self, change: impl FnOnce(&mut State)) {
        let mut state = self.lock();
        change(&mut state);
        let waker = state.waker.clone().filter(|_| !state.events.is_empty() || !state.bulk.is_empty());
        drop(state);
        if let Some(waker) = waker {
            waker.wake();
        }
    }

    /// Replaces the report, and wakes the link's owner if it differs.
    pub(super) fn set_report(&self, report: NetworkReport) {
        let mut state = self.lock();
        if *state.report != report {
            state.report = Arc::new(report);
            let waker = state.waker.clone();
            drop(state);
            waker.into_iter().for_each(Waker::wake);
        }
    }
}

impl State {
    pub(super) fn set_waker(&mut self, waker: Waker) {
        self.waker = Some(waker);
    }

    pub(super) fn pop(&mut self) -> Option<LinkEvent> {
        let event = self.events.pop_front().or_else(|| self.bulk.pop_front())?;
        if let LinkEvent::Received { lane, frame, .. } = &event {
            let queued = &mut self.queued[lane.plane() as usize];
            queued.frames -= 1;
            queued.bytes -= frame.len();
        }
        Some(event)
    }

    /// Announces a connection. Returns its id for the link's owner, and a future that resolves when it is closed.
    pub(super) fn open(
        &mut self,
        plane: Plane,
        id: PeerId,
        binding: ChannelBinding,
        channels: Channels,
    ) -> (LinkId, oneshot::Receiver<()>) {
        let (open, closed) = oneshot::channel();
        let link = self.add(plane, binding, Way::WebRtc { id, channels, _open: open });
        self.notify(plane, Notice::Connected(id));
        (link, closed)
    }

    /// Announces a tunnel. Returns its id for the link's owner.
    pub(super) fn open_tunnel(&mut self, plane: Plane, id: TunnelId, binding: ChannelBinding, route: Route) -> LinkId {
        self.add(plane, binding, Way::Tunnel(id, route))
    }

    fn add(&mut self, plane: Plane, binding: ChannelBinding, way: Way) -> LinkId {
        self.last_link += 1;
        let link = LinkId(self.last_link);
        self.links.insert(link, Connected { plane, way, heard_at: Instant::now() });
        self.events.push_back(LinkEvent::Opened { link, plane, binding });
        link
    }

    /// Returns a connection's route. A tunnel that has just closed counts as the worst one.
    pub(super) fn route(&self, link: LinkId) -> Route {
        match self.links.get(&link).map(|connected| &connected.way) {
            Some(Way::WebRtc { .. }) => Route::Direct,
            Some(Way::Tunnel(_, route)) => *route,
            None => Route::Forwarded,
        }
    }

    /// Queues a frame, unless its link is closed or the queue is full.
    pub(super) fn receive(&mut self, link: LinkId, lane: Lane, frame: Bytes) {
        let queued = &mut self.queued[lane.plane() as usize];
        let full = queued.frames >= INBOX_FRAMES_MAX || queued.bytes + frame.len() > INBOX_BYTES_MAX;
        let Some(connected) = self.links.get_mut(&link).filter(|_| !full) else { return };
        connected.heard_at = Instant::now();
        queued.frames += 1;
        queued.bytes += frame.len();
        let queue = if lane.plane() == Plane::Bulk { &mut self.bulk } else { &mut self.events };
        queue.push_back(LinkEvent::Received { link, lane, frame });
    }

    pub(super) fn send(&mut self, link: LinkId, lane: Lane, frame: Bytes) {
        let Some(Connected { plane, way, .. }) = self.links.get(&link) else { return };
        match way {
            // Sending fails if the connection has just ended.
            Way::WebRtc { id, channels, .. } => {
                _ = channels[usize::from(lane == Lane::reliable(*plane))].unbounded_send((*id, frame));
            }
            Way::Tunnel(id, _) => self.notify(*plane, Notice::Frame(*id, lane, frame)),
        }
    }

    /// Tells the signaling clients that a connection has stalled or recovered.
    pub(super) fn set_stalled(&self, link: LinkId, is_stalled: bool) {
        let Some(Connected { plane, way, heard_at }) = self.links.get(&link) else { return };
        if let Way::WebRtc { id, .. } = way {
            self.notify(*plane, if is_stalled { Notice::Stalled(*id) } else { Notice::Connected(*id) });
        }
        // If other frames still arrive, this machine has the same address as before.
        if is_stalled && *plane == Plane::Consensus && heard_at.elapsed() >= STALLED_AFTER / 2 {
            self.notify_both(|| Notice::CheckServers);
        }
    }

    pub(super) fn set_relayed(&mut self, link: LinkId, relayed: bool) {
        if self.links.contains_key(&link) {
            self.events.push_back(LinkEvent::Relayed { link, relayed });
        }
    }

    /// Closes a link and notifies the signaling client.
    pub(super) fn close(&mut self, link: LinkId, notice: fn(PeerId) -> Notice) {
        let Some(Connected { plane, way, .. }) = self.links.remove(&link) else { return };
        match way {
            Way::WebRtc { id, .. } => self.notify(plane, notice(id)),
            Way::Tunnel(id, _) => self.notify(plane, Notice::CloseTunnel(id)),
        }
    }

    /// Removes a link whose connection has ended, unless it was closed before.
    pub(super) fn lose(&mut self, link: LinkId) {
        if self.links.contains_key(&link) {
            self.events.push_back(LinkEvent::Closed(link));
            self.close(link, Notice::Broken);
        }
    }

    pub(super) fn notify_both(&self, notice: impl Fn() -> Notice) {
        [Plane::Consensus, Plane::Bulk].into_iter().for_each(|plane| self.notify(plane, notice()));
    }

    /// Notifies a plane's signaling client, if it runs.
    pub(super) fn notify(&self, plane: Plane, notice: Notice) {
        if let Some(notices) = &self.notices[plane as usize] {
            let _ = notices.unbounded_send(notice);
        }
    }

    pub(super) fn push(&mut self, event: LinkEvent) {
        self.events.push_back(event);
    }

    /// Sets the rendezvous state of one plane. Reports the combined state of both planes if it changes.
    pub(super) fn set_rendezvous(&mut self, plane: Plane, rendezvous: Rendezvous) {
        let before = self.combined_rendezvous();
        self.rendezvous[plane as usize] = Some(rendezvous);
        let after = self.combined_rendezvous();
        if after != before {
            self.events.extend(after.map(LinkEvent::Rendezvous));
        }
    }

    fn combined_rendezvous(&self) -> Option<Rendezvous> {
        let [consensus, bulk] = &self.rendezvous;
        let lost = [consensus, bulk].into_iter().find(|rendezvous| matches!(rendezvous, Some(Rendezvous::Lost(_))));
        let connecting = || Some(Rendezvous::Connecting);
        match (consensus, bulk) {
            (None, None) => None,
            (Some(Rendezvous::Connected), Some(Rendezvous::Connected)) => Some(Rendezvous::Connected),
            _ => lost.cloned().unwrap_or_else(connecting),
        }
    }
}
