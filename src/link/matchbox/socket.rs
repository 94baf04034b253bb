//! Runs a matchbox socket for a single connection.
//!
//! A matchbox socket can serve any number of peers. But it panics if one of them fails during the handshake, for
//! example because its certificate doesn't match, and that ends all its connections. So each connection gets a socket
//! of its own.

use super::{
    exchange::Exchanges,
    handshake::Handshake,
    notice::Notice,
    remote::{CALL_AGAIN_MAX, CALL_TIMEOUT},
    shared::{Channels, Shared},
};
use crate::link::{IceServer, Lane, LinkId, Plane};
use async_trait::async_trait;
use bytes::Bytes;
use futures::{
    FutureExt, StreamExt,
    channel::{
        mpsc::{UnboundedReceiver, UnboundedSender},
        oneshot,
    },
    future::{CatchUnwind, Fuse},
    select,
};
use futures_timer::Delay;
use matchbox_socket::{
    ChannelConfig, MessageLoopFuture, Packet, PeerEvent, PeerId, PeerRequest, PeerState, RtcIceServerConfig,
    SignalingError, Signaller, SignallerBuilder, WebRtcSocket, WebRtcSocketBuilder,
};
use std::{
    any::Any,
    future::{pending, poll_fn},
    panic::AssertUnwindSafe,
    sync::{Arc, Mutex, PoisonError},
    task::Poll,
    time::Duration,
};

/// How long an attempt to connect may take. Pages that were asleep answer late.
const ATTEMPT_TIMEOUT: Duration = CALL_AGAIN_MAX;
/// How long a closed connection lingers, so that the last frames arrive.
const LINGER: Duration = Duration::from_secs(2);
/// How long a handshake that was given up stays open. Closing it would make the peer's matchbox panic unless the peer has
/// given up too, and a caller begins later by the time that the answer took.
const GIVEN_UP_LINGER: Duration = CALL_TIMEOUT.saturating_add(LINGER);
/// The interval at which the socket is asked whether the connection runs through a relay.
const RELAYED_INTERVAL: Duration = Duration::from_secs(1);
/// The same once that is known.
const RELAYED_AGAIN_INTERVAL: Duration = Duration::from_secs(10);
/// The maximum number of frames received from one lane at a time.
const BURST_MAX: usize = 256;
/// The maximum number of frames kept that arrive before the connection is announced.
const EARLY_FRAMES_MAX: usize = 16;

/// An attempt to connect to a peer, and the connection that it leads to.
pub(super) struct Connection {
    plane: Plane,
    /// matchbox's id for the peer.
    id: PeerId,
    exchanges: Exchanges,
    shared: Shared,
    /// The link's id, once the connection is open.
    link: Option<LinkId>,
    /// Frames that arrived before that.
    early: Vec<(Lane, Bytes)>,
    /// Whether the connection runs through a relay, once known.
    relayed: Option<bool>,
}

/// The signaller that matchbox uses.
pub(super) struct MatchboxSignaller {
    pub(super) requests: UnboundedSender<PeerRequest>,
    pub(super) events: UnboundedReceiver<PeerEvent>,
    pub(super) handshake: Handshake,
}

impl Connection {
    pub(super) fn new(plane: Plane, id: PeerId, exchanges: Exchanges, shared: Shared) -> Self {
        Self { plane, id, exchanges, shared, link: None, early: Vec::new(), relayed: None }
    }

    /// Runs the socket until the connection ends. Returns matchbox's id for the peer.
    pub(super) async fn run(mut self, ice: IceServer, signaller: MatchboxSignaller) -> PeerId {
        let end = self.serve(ice, signaller).await;
        match (self.link, end) {
            (Some(link), _) => self.shared.update(|state| state.lose(link)),
            (None, Err(reason)) => self.fail(reason),
            (None, Ok(())) => {}
        }
        self.id
    }

    fn fail(&self, reason: String) {
        self.shared.lock().notify(self.plane, Notice::Failed { id: self.id, reason });
    }

    /// Runs the socket. Returns an error with the reason if the socket or the peer ends the connection.
    async fn serve(&mut self, ice: IceServer, signaller: MatchboxSignaller) -> Result<(), String> {
        let handshake = signaller.handshake.clone();
        let mut too_slow = Box::pin(handshake.timeout()).fuse();
        let (mut socket, message_loop) = self.build(ice, signaller);
        let mut split = |channel| socket.take_channel(channel).expect("both channels were added above").split();
        let ((unreliable, mut unreliable_in), (reliable, mut reliable_in)) = (split(0), split(1));
        let channels = [unreliable, reliable];
        let mut message_loop: Guarded = AssertUnwindSafe(message_loop).catch_unwind();
        let mut relay_check = Delay::new(RELAYED_INTERVAL).fuse();
        let (mut expired, mut closed) = (Delay::new(ATTEMPT_TIMEOUT).fuse(), Fuse::terminated());
        loop {
            let unfinished = self.link.is_none().then_some(&handshake);
            select! {
                () = too_slow => {
                    self.fail("the handshake took too long".to_owned());
                    Delay::new(GIVEN_UP_LINGER).await;
                    return Ok(());
                }
                states = run_until_state_changes(&mut message_loop, &mut socket, unfinished).fuse() => {
                    for state in states? {
                        match state {
                            PeerState::Connected => {
                                let Some(closing) = self.open(&channels) else { return Ok(()) };
                                (closed, expired, too_slow) = (closing.fuse(), Fuse::terminated(), Fuse::terminated());
                            }
                            PeerState::Disconnected => return Err("the peer disconnected".to_owned()),
                        }
                    }
                }
                (_, frame) = unreliable_in.select_next_some() => {
                    self.receive(Lane::unreliable(self.plane), frame, &mut unreliable_in);
                }
                (_, frame) = reliable_in.select_next_some() => {
                    self.receive(Lane::reliable(self.plane), frame, &mut reliable_in);
                }
                _ = relay_check => {
                    self.check_relay(&socket);
                    relay_check = Delay::new(self.relayed.map_or(RELAYED_INTERVAL, |_| RELAYED_AGAIN_INTERVAL)).fuse();
                }
                _ = closed => expired = Delay::new(LINGER).fuse(),
                _ = expired => return Ok(()),
            }
        }
    }

    fn build(&self, ice: IceServer, signaller: MatchboxSignaller) -> (WebRtcSocket, MessageLoopFuture) {
        #[cfg(target_arch = "wasm32")]
        let requests = signaller.requests.clone();
        let (socket, message_loop) = WebRtcSocketBuilder::new("")
            .ice_server(RtcIceServerConfig { urls: ice.urls, username: ice.username, credential: ice.credential })
            .signaling_keep_alive_interval(None)
            .add_channel(ChannelConfig { ordered: false, max_retransmits: Some(0) })
            .add_channel(ChannelConfig { ordered: false, max_retransmits: None })
            .signaller_builder(Arc::new(SignallerOnce(Mutex::new(Some(signaller)))))
            .build();
        #[cfg(target_arch = "wasm32")]
        let message_loop = super::page_connection::manage(message_loop, self.id, requests);
        (socket, message_loop)
    }

    /// Announces the connection. Returns a future that resolves when the link closes it, or `None` if the certificates
    /// aren't known.
    fn open(&mut self, channels: &Channels) -> Option<oneshot::Receiver<()>> {
        let binding = self.exchanges.binding(self.id)?;
        let mut closed = None;
        self.shared.update(|state| {
            let (link, closing) = state.open(self.plane, self.id, binding, channels.clone());
            for (lane, frame) in self.early.drain(..) {
                state.receive(link, lane, frame);
            }
            (self.link, closed) = (Some(link), Some(closing));
        });
        closed
    }

    /// Receives `first` and the frames queued behind it on its lane.
    fn receive(&mut self, lane: Lane, first: Packet, more: &mut UnboundedReceiver<(PeerId, Packet)>) {
        let rest = std::iter::from_fn(|| more.try_recv().ok()).map(|(_, frame)| frame);
        let frames = std::iter::once(first).chain(rest).take(BURST_MAX);
        match self.link {
            Some(link) => self.shared.update(|state| frames.for_each(|frame| state.receive(link, lane, frame))),
            None => {
                let free = EARLY_FRAMES_MAX.saturating_sub(self.early.len());
                self.early.extend(frames.map(|frame| (lane, frame)).take(free));
            }
        }
    }

    /// Reports whether the connection runs through a relay, whenever that changes.
    fn check_relay(&mut self, socket: &WebRtcSocket) {
        let Some((link, relayed)) = self.link.zip(socket.is_relayed(self.id)) else { return };
        if self.relayed.replace(relayed) != Some(relayed) {
            self.shared.update(|state| state.set_relayed(link, relayed));
        }
    }
}

type Guarded = CatchUnwind<AssertUnwindSafe<MessageLoopFuture>>;

/// Runs matchbox until the peer connects or disconnects. Returns an error with the reason if the socket ends.
async fn run_until_state_changes(
    message_loop: &mut Guarded,
    socket: &mut WebRtcSocket,
    unfinished: Option<&Handshake>,
) -> Result<Vec<PeerState>, String> {
    poll_fn(|context| {
        // On a busy machine, the timer may fire too late.
        if unfinished.is_some_and(Handshake::is_overdue) {
            return Poll::Pending;
        }
        if let Poll::Ready(end) = message_loop.poll_unpin(context) {
            return Poll::Ready(Err(match end {
                Ok(Ok(())) => "it was closed".to_owned(),
                Ok(Err(error)) => error.to_string(),
                Err(panic) => panic_message(&*panic).to_owned(),
            }));
        }
        // The state changes only while the loop is polled, so no change is missed.
        match socket.try_update_peers() {
            Ok(changes) if changes.is_empty() => Poll::Pending,
            Ok(changes) => Poll::Ready(Ok(changes.into_iter().map(|(_, state)| state).collect())),
            Err(_) => Poll::Ready(Err("it was closed".to_owned())),
        }
    })
    .await
}

fn panic_message(panic: &(dyn Any + Send)) -> &str {
    let text = panic.downcast_ref::<String>().map(String::as_str);
    text.or_else(|| panic.downcast_ref::<&str>().copied()).unwrap_or("unknown panic")
}

/// Hands a [`MatchboxSignaller`] to matchbox, once.
struct SignallerOnce(Mutex<Option<MatchboxSignaller>>);

impl std::fmt::Debug for SignallerOnce {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("SignallerOnce")
    }
}

#[cfg_attr(not(target_arch = "wasm32"), async_trait)]
#[cfg_attr(target_arch = "wasm32", async_trait(?Send))]
impl SignallerBuilder for SignallerOnce {
    async fn new_signaller(&self, _: Option<u16>, _: String) -> Result<Box<dyn Signaller>, SignalingError> {
        let signaller = self.0.lock().unwrap_or_else(PoisonError::into_inner).take();
        signaller.map(|signaller| Box::new(signaller) as Box<dyn Signaller>).ok_or(SignalingError::StreamExhausted)
    }
}

#[cfg_attr(not(target_arch = "wasm32"), async_trait)]
#[cfg_attr(target_arch = "wasm32", async_trait(?Send))]
impl Signaller for MatchboxSignaller {
    async fn send(&mut self, request: PeerRequest) -> Result<(), SignalingError> {
        self.handshake.send(&request);
        // Sending fails only during shutdown.
        let _ = self.requests.unbounded_send(request);
        Ok(())
    }

    async fn next_message(&mut self) -> Result<PeerEvent, SignalingError> {
        let Some(event) = self.events.next().await else { return pending().await };
        self.handshake.receive(&event);
        Ok(event)
    }
}
