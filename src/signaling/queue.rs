//! Events waiting for a peer to read them.
//!
//! Signals are limited in number and in bytes, and a signal that doesn't fit is lost. Arrivals and departures always
//! fit. Their number is limited by the size of the room, because a peer that leaves before its arrival was sent isn't
//! mentioned at all. So nobody is disconnected because others come and go too fast.

use axum::{
    body::Bytes,
    extract::ws::{Message, Utf8Bytes},
};
use matchbox_protocol::PeerId;
use std::{
    collections::VecDeque,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore};

/// The maximum number of signals waiting for a peer.
pub(super) const QUEUE_SIGNALS_MAX: usize = 256;
/// The maximum number of bytes in relayed packets that wait for a peer. Unreliable ones may take half.
const QUEUE_PACKET_BYTES_MAX: usize = 512 * 1024;
/// The maximum number of events that are written together, and the maximum size of each but the first.
const BATCH_MAX: usize = 32;
const SMALL_BYTES_MAX: usize = 1_024;

/// A peer's queue. Clones share it.
#[derive(Clone)]
pub(super) struct Queue(Arc<Shared>);

struct Shared {
    events: Mutex<VecDeque<QueuedEvent>>,
    pushed: Notify,
    signals_free: Arc<Semaphore>,
    bytes_free: Arc<Semaphore>,
    packet_bytes_free: Arc<Semaphore>,
}

/// A queued event. A signal counts towards the queue's limits until it is dropped.
pub(super) struct QueuedEvent {
    pub(super) message: Message,
    kind: Kind,
    _permits: [Option<OwnedSemaphorePermit>; 2],
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Arrival(PeerId),
    Departure,
    SignalFrom(PeerId),
    Packet,
}

impl Queue {
    pub(super) fn new(bytes_max: usize) -> Self {
        Self(Arc::new(Shared {
            events: Mutex::default(),
            pushed: Notify::new(),
            signals_free: Arc::new(Semaphore::new(QUEUE_SIGNALS_MAX)),
            bytes_free: Arc::new(Semaphore::new(bytes_max.min(Semaphore::MAX_PERMITS))),
            packet_bytes_free: Arc::new(Semaphore::new(QUEUE_PACKET_BYTES_MAX)),
        }))
    }

    pub(super) fn push_arrival(&self, peer: PeerId, text: Utf8Bytes) {
        self.push(QueuedEvent { message: Message::Text(text), kind: Kind::Arrival(peer), _permits: [None, None] });
    }

    pub(super) fn push_departure(&self, peer: PeerId, text: Utf8Bytes) {
        let mut events = self.lock();
        if events.iter().any(|event| event.kind == Kind::Arrival(peer)) {
            return events.retain(|event| ![Kind::Arrival(peer), Kind::SignalFrom(peer)].contains(&event.kind));
        }
        drop(events);
        self.push(QueuedEvent { message: Message::Text(text), kind: Kind::Departure, _permits: [None, None] });
    }

    /// Queues a signal. Returns false if it doesn't fit.
    pub(super) fn push_signal(&self, sender: PeerId, text: Utf8Bytes) -> bool {
        let Ok(length) = u32::try_from(text.len()) else { return false };
        let Ok(signal) = self.0.signals_free.clone().try_acquire_owned() else { return false };
        let Ok(bytes) = self.0.bytes_free.clone().try_acquire_many_owned(length) else { return false };
        self.push(QueuedEvent {
            message: Message::Text(text),
            kind: Kind::SignalFrom(sender),
            _permits: [Some(signal), Some(bytes)],
        });
        true
    }

    /// Queues a relayed packet, unless it doesn't fit.
    pub(super) fn push_packet(&self, packet: Bytes, is_droppable: bool) {
        let (free, bytes) = (&self.0.packet_bytes_free, packet.len().max(super::relay::PACKET_BYTES_MIN));
        if is_droppable && free.available_permits() < QUEUE_PACKET_BYTES_MAX / 2 {
            return;
        }
        if let Ok(permit) = free.clone().try_acquire_many_owned(bytes as u32) {
            self.push(QueuedEvent {
                message: Message::Binary(packet),
                kind: Kind::Packet,
                _permits: [Some(permit), None],
            });
        }
    }

    /// Waits for the next event, and adds those behind it while they are small packets. This is cancel safe.
    pub(super) async fn next_batch(&self) -> Vec<QueuedEvent> {
        let first = self.next().await;
        let is_small =
            |event: &&QueuedEvent| matches!(&event.message, Message::Binary(it) if it.len() <= SMALL_BYTES_MAX);
        let mut events = self.lock();
        let count = events.iter().take(BATCH_MAX - 1).take_while(is_small).count();
        std::iter::once(first).chain(events.drain(..count)).collect()
    }

    async fn next(&self) -> QueuedEvent {
        loop {
            if let Some(event) = self.pop() {
                return event;
            }
            self.0.pushed.notified().await;
        }
    }

    pub(super) fn pop(&self) -> Option<QueuedEvent> {
        self.lock().pop_front()
    }

    fn push(&self, event: QueuedEvent) {
        self.lock().push_back(event);
        self.0.pushed.notify_one();
    }

    fn lock(&self) -> MutexGuard<'_, VecDeque<QueuedEvent>> {
        self.0.events.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use uuid::Uuid;

    fn peer(number: u128) -> PeerId {
        PeerId(Uuid::from_u128(number))
    }

    #[test]
    fn signals_are_limited_in_bytes_and_in_number() {
        let queue = Queue::new(1_000);
        let push = |length| queue.push_signal(peer(1), "x".repeat(length).into());
        assert!(push(600));
        assert!(!push(600));
        let event = queue.pop().unwrap();
        assert!(!push(600), "a signal counts while it is written");
        drop(event);
        assert!(push(600));
        assert_eq!((0..QUEUE_SIGNALS_MAX).filter(|_| push(1)).count(), QUEUE_SIGNALS_MAX - 1);
    }

    #[test]
    fn packets_are_limited_and_unreliable_ones_leave_room_for_the_others() {
        let queue = Queue::new(1_000);
        for (is_droppable, queued) in [(true, 257), (false, 512)] {
            (0..1_000).for_each(|_| queue.push_packet(vec![0; 1_024].into(), is_droppable));
            assert_eq!(queue.lock().len(), queued);
        }
        assert!(queue.push_signal(peer(1), "hello".into()));
    }

    #[test]
    fn a_peer_that_leaves_before_its_arrival_is_sent_is_not_mentioned() {
        let queue = Queue::new(1_000);
        queue.push_arrival(peer(1), "1 arrives".into());
        assert_eq!(queue.pop().unwrap().message, Message::text("1 arrives"));
        for number in 2..1_000 {
            queue.push_arrival(peer(number), "another arrives".into());
            assert!(queue.push_signal(peer(number), "hello".into()));
            queue.push_departure(peer(number), "another leaves".into());
        }
        queue.push_departure(peer(1), "1 leaves".into());
        assert_eq!(queue.pop().unwrap().message, Message::text("1 leaves"));
        assert!(queue.pop().is_none());
    }
}
