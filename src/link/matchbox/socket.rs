//! Runs a matchbox socket for a single connection, so that a panic in one handshake ends no other connection.

use super::{
    driver::{Guard, Shared},
    panics,
};
use crate::{
    link::{IceServer, Lane, LinkId, Plane, meet::Step, router::Input, timing::CALL_TIMEOUT},
    mutex::lock,
};
use async_trait::async_trait;
use futures::{
    FutureExt, StreamExt,
    channel::{
        mpsc::{UnboundedReceiver, UnboundedSender, unbounded},
        oneshot,
    },
    future::Fuse,
    select, stream,
};
use futures_timer::Delay;
use matchbox_socket::{
    ChannelConfig, MessageLoopFuture, Packet, PeerEvent, PeerId, PeerRequest, PeerState, RtcIceServerConfig,
    SignalingError, Signaller, SignallerBuilder, WebRtcSocket, WebRtcSocketBuilder,
};
use std::{
    future::{pending, poll_fn},
    sync::{Arc, Mutex, OnceLock},
    task::Poll,
    time::Duration,
};
use web_time::Instant;

/// matchbox's id for a socket's only peer.
const PEER: PeerId = PeerId(uuid::Uuid::max());
/// When a native handshake is given up. After eight seconds, DTLS would fail and matchbox would panic.
const HANDSHAKE_MAX: Duration = Duration::from_secs(7);
/// How long a closed connection lingers, so that the last frames arrive.
const LINGER: Duration = Duration::from_secs(2);
/// The interval at which the socket is asked whether it runs through a relay, until that is known and afterwards.
const CHECK_INTERVALS: [Duration; 2] = [Duration::from_secs(1), Duration::from_secs(10)];
/// The maximum number of frames received at a time.
const BURST_MAX: usize = 256;

/// The driver's end of a connection. Dropping it hangs up.
pub struct Call {
    events: UnboundedSender<PeerEvent>,
    /// The unreliable channel, then the reliable one.
    channels: Option<[UnboundedSender<(PeerId, Packet)>; 2]>,
    /// From when on DTLS may be running.
    began: Arc<OnceLock<Instant>>,
    _guard: Guard,
}

pub struct Socket {
    link: LinkId,
    plane: Plane,
    events: UnboundedReceiver<PeerEvent>,
    began: Arc<OnceLock<Instant>>,
    hung_up: oneshot::Receiver<()>,
}

/// Prepares to call, or to answer an offer. With slow signals, the answer may take longer than a handshake to arrive.
pub fn call(link: LinkId, plane: Plane, offer: Option<Step>, has_slow_signals: bool) -> (Call, Socket) {
    let ((event, events), (guard, hung_up)) = (unbounded(), oneshot::channel());
    let began = Arc::new(if offer.is_some() && !has_slow_signals { Instant::now().into() } else { OnceLock::new() });
    let _ = event.unbounded_send(offer.map_or(PeerEvent::NewPeer(PEER), event_for));
    let call = Call { events: event, channels: None, began: began.clone(), _guard: guard };
    (call, Socket { link, plane, events, began, hung_up })
}

fn event_for(step: Step) -> PeerEvent {
    let step = if cfg!(target_arch = "wasm32") { step } else { step.hastened() };
    PeerEvent::Signal { sender: PEER, data: step.to_matchbox() }
}

/// Sending fails if the connection has just ended.
impl Call {
    pub fn receive(&self, step: Step) {
        // A caller sends its candidates once it has the answer.
        self.began.get_or_init(Instant::now);
        let _ = self.events.unbounded_send(event_for(step));
    }

    pub fn send(&self, lane: Lane, frame: Packet) {
        if let Some(channels) = &self.channels {
            let _ = channels[usize::from(lane == Lane::reliable(lane.plane()))].unbounded_send((PEER, frame));
        }
    }
}

impl Socket {
    /// Runs until the connection has ended.
    pub async fn run(self, ice: IceServer, shared: &Shared) {
        let Self { link, plane, events, began, hung_up } = self;
        if let Err(error) = panics::probe() {
            return shared.handle([Input::Ended(link, error.to_string()), Input::NoWebRtc(error)]);
        }
        let ((request, mut requests), mut hung_up) = (unbounded(), hung_up.fuse());
        let (mut socket, mut message_loop) = build(ice, Signals { requests: request, events });
        let (mut check, mut closed) = (Delay::new(CHECK_INTERVALS[0]).fuse(), Fuse::<Delay>::terminated());
        let (mut frames, mut relayed, mut is_open) = (stream::SelectAll::new(), None, false);
        // matchbox closes the connection as soon as a channel has no sender, so these outlast the call's.
        let mut senders = Vec::new();
        let reason = loop {
            let is_overdue = || {
                cfg!(not(target_arch = "wasm32"))
                    && !is_open
                    && began.get().is_some_and(|it| it.elapsed() >= HANDSHAKE_MAX)
            };
            select! {
                result = connects(&mut message_loop, &mut socket, is_overdue).fuse() => {
                    let Ok(()) = result else { break result.err() };
                    let channels = [(0, Lane::unreliable(plane)), (1, Lane::reliable(plane))].map(|(channel, lane)| {
                        let (sender, receiver) = socket.take_channel(channel).expect("a peer connects once").split();
                        frames.push(receiver.map(move |(_, frame)| Input::Frame(link, lane, frame)).ready_chunks(BURST_MAX));
                        sender
                    });
                    senders.extend(channels.clone());
                    shared.lock().calls.entry(link).and_modify(|call| call.channels = Some(channels));
                    shared.handle([Input::Connected(link)]);
                    is_open = true;
                }
                request = requests.select_next_some() => if let PeerRequest::Signal { data, .. } = request {
                    shared.handle(Step::from_matchbox(&data).map(|step| Input::Step(link, step)));
                },
                frames = frames.select_next_some() => shared.handle(frames),
                () = check => {
                    let change = socket.is_relayed(PEER).filter(|now| is_open && relayed.replace(*now) != Some(*now));
                    shared.handle(change.map(|relayed| Input::Relayed(link, relayed)));
                    check = Delay::new(CHECK_INTERVALS[usize::from(relayed.is_some())]).fuse();
                }
                _ = hung_up => if is_open { closed = Delay::new(LINGER).fuse() } else { break None },
                () = closed => return,
            }
        };
        let last_frames = std::iter::from_fn(|| frames.next().now_or_never()?).flatten();
        shared.handle(last_frames.chain(reason.map(|reason| Input::Ended(link, reason))));
        // Closing a handshake would make the peer's matchbox panic, unless the peer has given up too.
        if !is_open {
            Delay::new(CALL_TIMEOUT.0 + LINGER).await;
        }
    }
}

fn build(ice: IceServer, signals: Signals) -> (WebRtcSocket, MessageLoopFuture) {
    #[cfg(target_arch = "wasm32")]
    let requests = signals.requests.clone();
    let (socket, message_loop) = WebRtcSocketBuilder::new("")
        .ice_server(RtcIceServerConfig { urls: ice.urls, username: ice.username, credential: ice.credential })
        .signaling_keep_alive_interval(None)
        .add_channel(ChannelConfig { ordered: false, max_retransmits: Some(0) })
        .add_channel(ChannelConfig { ordered: false, max_retransmits: None })
        .signaller_builder(Arc::new(SignalsOnce(Mutex::new(Some(signals)))))
        .build();
    #[cfg(target_arch = "wasm32")]
    let message_loop = super::page_connection::manage(message_loop, PEER, requests);
    (socket, message_loop)
}

/// Runs matchbox until the peer connects. Returns an error with the reason if the connection ends.
async fn connects(
    message_loop: &mut MessageLoopFuture,
    socket: &mut WebRtcSocket,
    is_overdue: impl Fn() -> bool,
) -> Result<(), String> {
    poll_fn(|context| {
        if is_overdue() {
            return Poll::Ready(Err("the handshake took too long".to_owned()));
        }
        if let Poll::Ready(end) = panics::catch(|| message_loop.poll_unpin(context))? {
            return Poll::Ready(Err(end.map_or_else(|error| error.to_string(), |()| "it was closed".to_owned())));
        }
        // The state changes only while the loop is polled, so no change is missed.
        match socket.try_update_peers().as_deref() {
            Ok([]) => Poll::Pending,
            Ok([(_, PeerState::Connected)]) => Poll::Ready(Ok(())),
            _ => Poll::Ready(Err("the peer disconnected".to_owned())),
        }
    })
    .await
}

/// The signaller that matchbox uses. Unlike its own, it never fails.
#[derive(Debug)]
struct Signals {
    requests: UnboundedSender<PeerRequest>,
    events: UnboundedReceiver<PeerEvent>,
}

#[derive(Debug)]
struct SignalsOnce(Mutex<Option<Signals>>);

#[cfg_attr(not(target_arch = "wasm32"), async_trait)]
#[cfg_attr(target_arch = "wasm32", async_trait(?Send))]
impl SignallerBuilder for SignalsOnce {
    async fn new_signaller(&self, _: Option<u16>, _: String) -> Result<Box<dyn Signaller>, SignalingError> {
        Ok(Box::new(lock(&self.0).take().ok_or(SignalingError::StreamExhausted)?))
    }
}

#[cfg_attr(not(target_arch = "wasm32"), async_trait)]
#[cfg_attr(target_arch = "wasm32", async_trait(?Send))]
impl Signaller for Signals {
    async fn send(&mut self, request: PeerRequest) -> Result<(), SignalingError> {
        let _ = self.requests.unbounded_send(request);
        Ok(())
    }

    async fn next_message(&mut self) -> Result<PeerEvent, SignalingError> {
        let Some(event) = self.events.next().await else { return pending().await };
        Ok(event)
    }
}
