//! One peer's websocket.

use super::{
    Refusal, Signaling,
    offer::Offer,
    queue::Queue,
    relay::{PACKET_BYTES_MAX, Pass},
    rooms::Member,
    websocket::{self, WriteError},
};
use crate::{link::budget::Budget, raft::Moment};
use axum::{
    body::Bytes,
    extract::ws::{CloseFrame, Message, WebSocket, close_code},
};
use matchbox_protocol::JsonPeerRequest;
use std::{convert::Infallible, time::Duration};
use tokio::{
    sync::watch,
    time::{Instant, MissedTickBehavior, interval_at, sleep_until},
};

/// A silent connection is closed at the last of these ticks and pinged at those before. A client that doesn't read is
/// disconnected after the time between two ticks.
const IDLE_TICKS: u32 = 3;

/// Why a connection ends.
enum End {
    /// The client closed it or can't be reached.
    Gone,
    Refused(Refusal),
    ServerStops,
}

impl From<WriteError> for End {
    fn from(error: WriteError) -> Self {
        match error {
            WriteError::Gone => Self::Gone,
            WriteError::TimedOut => Self::Refused(Refusal::SlowReader),
        }
    }
}

impl Signaling {
    /// Serves a connection until it ends.
    pub(super) async fn serve_connection(
        &self,
        mut socket: WebSocket,
        member: Member,
        events: Queue,
        offer: Option<Offer>,
    ) {
        let Err(end) = self.exchange(&mut socket, &member, &events, offer).await;
        // The other members learn immediately that the peer left.
        drop(member);
        let frame = match end {
            End::Gone => return,
            End::Refused(refusal) => {
                self.count_refusal(refusal);
                refusal.close_frame()
            }
            End::ServerStops => CloseFrame { code: close_code::AWAY, reason: "the server is shutting down".into() },
        };
        websocket::close(&mut socket, frame).await;
    }

    /// Passes messages between the connection and its room.
    async fn exchange(
        &self,
        socket: &mut WebSocket,
        member: &Member,
        events: &Queue,
        mut offer: Option<Offer>,
    ) -> Result<Infallible, End> {
        let mut closing = self.closing.subscribe();
        // A peer that joins a room signals every member at the same time.
        let burst = Budget::new(self.limits.signals_per_second.max(1).saturating_mul(10), Duration::from_secs(10));
        let mut rate = (burst, Instant::now());
        let period = (self.limits.idle / IDLE_TICKS).max(Duration::from_millis(1));
        let mut ticks = interval_at(Instant::now() + period, period);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut silent_ticks = 0;
        let mut greeting = Some(member.greeting());
        loop {
            if let Some(news) = offer.as_mut().and_then(|offer| offer.news(self)) {
                member.set_uses_relay(pass(&mut offer).is_some_and(|pass| pass.is_valid()));
                websocket::write(socket, Message::text(news), period).await?;
            }
            if let Some(greeting) = greeting.take() {
                websocket::write(socket, Message::Text(greeting), period).await?;
            }
            let paused_until = pass(&mut offer).and_then(|pass| pass.paused_until());
            tokio::select! {
                message = socket.recv(), if paused_until.is_none() => {
                    let Some(Ok(message)) = message else { return Err(End::Gone) };
                    // An unfinished message doesn't count as a sign of life.
                    silent_ticks = 0;
                    if let Some(answer) = self.receive(message, member, &mut rate, &mut offer)? {
                        websocket::write(socket, answer, period).await?;
                    }
                }
                () = until(paused_until) => {}
                () = until(offer.as_ref().and_then(|offer| offer.renew_at)) => {
                    offer.iter_mut().for_each(|offer| offer.renew(self));
                }
                batch = events.next_batch() => {
                    let messages = batch.iter().map(|event| event.message.clone()).collect();
                    websocket::write_all(socket, messages, period).await?;
                }
                _ = ticks.tick() => {
                    pass(&mut offer).into_iter().for_each(Pass::apply);
                    silent_ticks += 1;
                    if silent_ticks == IDLE_TICKS {
                        return Err(End::Refused(Refusal::Idle));
                    }
                    websocket::write(socket, Message::Ping(Bytes::new()), period).await?;
                }
                () = stopped(&mut closing) => return Err(End::ServerStops),
            }
        }
    }

    /// Handles a client's message. Returns the answer, if it gets one.
    fn receive(
        &self,
        message: Message,
        member: &Member,
        (rate, origin): &mut (Budget, Instant),
        offer: &mut Option<Offer>,
    ) -> Result<Option<Message>, End> {
        match (message, offer.is_some(), pass(offer)) {
            (Message::Close(_), ..) => Err(End::Gone),
            (Message::Binary(packet), _, Some(pass)) if (1..=PACKET_BYTES_MAX).contains(&packet.len()) => {
                pass.admit(packet.len()).then(|| member.relay(&packet)).transpose().map(|_| None).map_err(End::Refused)
            }
            _ if !rate.take(Moment::ZERO + origin.elapsed(), 1) => Err(End::Refused(Refusal::TooManySignals)),
            (Message::Text(text), ..) => self.receive_text(&text, member).map(|()| None),
            (Message::Binary(ping), true, _) if ping.is_empty() => Ok(Some(Message::Binary(ping))),
            (Message::Binary(_), ..) => Err(End::Refused(Refusal::Malformed)),
            (Message::Ping(_) | Message::Pong(_), ..) => Ok(None),
        }
    }

    fn receive_text(&self, text: &str, member: &Member) -> Result<(), End> {
        if text.len() > self.limits.signal_bytes {
            return Err(End::Refused(Refusal::SignalTooLarge));
        }
        match text.parse() {
            Ok(JsonPeerRequest::Signal { receiver, data }) => {
                if member.signal(receiver, data).map_err(End::Refused)? {
                    self.count_signal();
                }
                Ok(())
            }
            Ok(JsonPeerRequest::KeepAlive) => Ok(()),
            Err(_) => Err(End::Refused(Refusal::Malformed)),
        }
    }
}

fn pass(offer: &mut Option<Offer>) -> Option<&mut Pass> {
    offer.as_mut()?.pass.as_mut()
}

/// Resolves at this time, or never.
async fn until(time: Option<Instant>) {
    match time {
        Some(time) => sleep_until(time).await,
        None => std::future::pending().await,
    }
}

/// Resolves when the connections have to close.
async fn stopped(closing: &mut watch::Receiver<bool>) {
    // The sender is gone only when the server is.
    let _ = closing.wait_for(|closing| *closing).await;
}
