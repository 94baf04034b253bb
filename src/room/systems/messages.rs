//! Reliable messages from one member's app to another's. They arrive once and in order, and no other member sees them.

use super::components::*;
use crate::{
    raft::{Moment, NodeId},
    room::{ReceivedWhisper, Shared, Update},
    wire::{Notice, NumberedMessage},
};
use bevy_ecs::prelude::*;
use bytes::Bytes;
use std::{
    collections::{BTreeMap, VecDeque},
    time::Duration,
};

/// How long a message waits for its receiver.
const DELIVERY_TIMEOUT: Duration = Duration::from_secs(30);
/// The maximum number of unconfirmed messages to one node.
const WAITING_MAX: usize = 1_024;
/// The maximum number of these that are in flight.
const WINDOW: usize = 32;
/// The maximum number of senders to remember. Beyond that, one without a link is forgotten.
const SENDERS_MAX: usize = 1_024;
/// The time until messages are sent again, in addition to two round trips.
const RETRY_DELAY: Duration = Duration::from_millis(50);
const ROUND_TRIP_DEFAULT: Duration = Duration::from_millis(100);

/// A message that the app wants to send.
pub(crate) struct OutgoingMessage {
    pub to: NodeId,
    pub name: &'static str,
    pub kind: u64,
    pub body: Bytes,
}

/// The messages in both directions.
#[derive(Component)]
pub struct Messages {
    run: u64,
    outgoing: BTreeMap<NodeId, Outgoing>,
    incoming: BTreeMap<NodeId, Incoming>,
}

#[derive(Default)]
struct Outgoing {
    /// The number of the first waiting message.
    oldest: u64,
    /// Each with the time at which it is given up.
    waiting: VecDeque<(OutgoingMessage, Moment)>,
    /// How many of them are in flight.
    sent: usize,
    retry_at: Moment,
}

#[derive(Default)]
struct Incoming {
    run: u64,
    next: u64,
    /// Those that have overtaken the next one, at most [`WINDOW`].
    early: BTreeMap<u64, ReceivedWhisper>,
}

impl Messages {
    /// `run` must differ from this node's earlier ones.
    pub fn new(run: u64) -> Self {
        Self { run, outgoing: BTreeMap::new(), incoming: BTreeMap::new() }
    }

    pub fn send(&mut self, now: Moment, message: OutgoingMessage, app: &Shared) {
        let outgoing = self.outgoing.entry(message.to).or_default();
        if outgoing.waiting.len() < WAITING_MAX {
            outgoing.waiting.push_back((message, now + DELIVERY_TIMEOUT));
        } else {
            app.notify(Update::Undelivered { to: message.to, name: message.name });
        }
    }

    pub fn deadline(&self) -> Moment {
        let due = |outgoing: &Outgoing| outgoing.waiting.front().map(|(_, timeout)| outgoing.retry_at.min(*timeout));
        self.outgoing.values().filter_map(due).min().unwrap_or(Moment::NEVER)
    }
}

impl Outgoing {
    fn pop(&mut self) -> Option<OutgoingMessage> {
        let (message, _) = self.waiting.pop_front()?;
        (self.oldest, self.sent) = (self.oldest + 1, self.sent.saturating_sub(1));
        Some(message)
    }
}

impl Incoming {
    /// Passes a message to the app once it is next. If the app has too many, the sender repeats it later.
    fn receive(&mut self, message: &NumberedMessage, received: ReceivedWhisper, app: &Shared) {
        if self.run != message.run {
            *self = Self { run: message.run, ..Self::default() };
        }
        self.next = self.next.max(message.oldest);
        self.early.insert(message.number, received);
        self.early.retain(|number, _| number.checked_sub(self.next).is_some_and(|ahead| ahead < WINDOW as u64));
        while self.early.remove(&self.next).is_some_and(|next| app.pass_message(next)) {
            self.next = self.next.saturating_add(1);
        }
    }
}

/// Receives messages and acknowledgements, and sends what is due.
pub fn exchange(clock: Res<Clock>, mut nodes: Query<(&mut Messages, &Notices, &Sessions, &Bridge)>) {
    for (messages, notices, sessions, bridge) in &mut nodes {
        let (Messages { run, outgoing, incoming }, app) = (messages.into_inner(), &*bridge.0.shared);
        let mut sessions = sessions.lock();
        for &(from, permission, ref notice) in &notices.0 {
            match notice {
                Notice::Message(message) => {
                    if incoming.len() >= SENDERS_MAX {
                        incoming.retain(|sender, _| sessions.stats(*sender).is_some());
                    }
                    let received = ReceivedWhisper { from, permission, kind: message.kind, body: message.body.clone() };
                    let incoming = incoming.entry(from).or_default();
                    incoming.receive(message, received, app);
                    let _ =
                        sessions.send(from, Notice::Acknowledged { run: incoming.run, next: incoming.next }.payload());
                }
                Notice::Acknowledged { run: acknowledged, next } if acknowledged == run => {
                    let Some(outgoing) = outgoing.get_mut(&from) else { continue };
                    while outgoing.oldest < *next && outgoing.pop().is_some() {}
                }
                _ => {}
            }
        }
        for (to, outgoing) in outgoing.iter_mut().filter(|(_, outgoing)| !outgoing.waiting.is_empty()) {
            while outgoing.waiting.front().is_some_and(|(_, timeout)| *timeout <= clock.now) {
                outgoing
                    .pop()
                    .into_iter()
                    .for_each(|lost| app.notify(Update::Undelivered { to: *to, name: lost.name }));
            }
            if outgoing.sent == 0 || clock.now >= outgoing.retry_at {
                let round_trip = sessions.stats(*to).and_then(|stats| stats.round_trip).unwrap_or(ROUND_TRIP_DEFAULT);
                (outgoing.sent, outgoing.retry_at) = (0, clock.now + 2 * round_trip + RETRY_DELAY);
            }
            for (position, (message, _)) in outgoing.waiting.iter().enumerate().take(WINDOW).skip(outgoing.sent) {
                let (oldest, kind, body) = (outgoing.oldest, message.kind, message.body.clone());
                let message = NumberedMessage { run: *run, oldest, number: oldest + position as u64, kind, body };
                // What is lost is sent again.
                let _ = sessions.send(*to, Notice::Message(message).payload());
            }
            outgoing.sent = outgoing.waiting.len().min(WINDOW);
        }
    }
}
