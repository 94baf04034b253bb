//! Signaling through Nostr relays, with as few events as possible. This is a state machine without I/O.
//!
//! Relays don't say who comes and goes. A node announces itself a few times while it is alone, and a room does so once
//! every five minutes, which heals splits. Members answer after a random delay, and wait longer if another one was
//! first. Only the first connection is made this way. Mesh repair makes the others.
//!
//! Strangers can repeat any event. So an announcement changes nothing but is answered, and everything else is addressed
//! to a key that its receiver has only for this run.

pub mod event;
mod outbox;
mod receive;
pub mod relay;
#[cfg(test)]
mod tests;

use super::{Address, Signal};
use crate::{
    link::{
        paths::{Paths, Peer, State},
        timing::*,
    },
    raft::{Dice, Moment, NodeId},
    wire::Secret,
};
use event::{Envelope, Events};
use matchbox_socket::PeerId;
use outbox::Outbox;
use relay::{CONFIRMATION_TIMEOUT, Relay};
use std::{
    collections::{BTreeMap, VecDeque},
    time::Duration,
};

/// The gaps between the announcements of a node that is alone.
const ANNOUNCEMENT_GAPS: [Duration; 2] = [Duration::from_secs(5), Duration::from_secs(20)];
/// The interval between a room's announcements after that. Each node adds up to a fifth.
const HEAL_INTERVAL: Duration = Duration::from_secs(300);
/// How long a node is called through the relays after it has answered.
const PATH_LIFETIME: Duration = Duration::from_secs(50);
/// How long an event is kept for relays that are still connecting.
const RECENT: Duration = Duration::from_secs(5);

/// What the router has to do.
#[derive(Debug, PartialEq)]
pub enum Output {
    /// Send a message, and reconnect unless the relay sends one within `timeout`.
    Send {
        relay: usize,
        text: String,
        timeout: Duration,
    },
    Usable(usize),
    Refused {
        relay: usize,
        reason: String,
        is_final: bool,
    },
    /// A member uses these STUN servers.
    Stun(Vec<String>),
    Signal(PeerId, Signal),
    /// A peer is no longer called through the relays.
    Left(PeerId),
}

pub struct Nostr {
    events: Events,
    dice: Dice,
    /// Since when this node's clock counts as slow.
    slow_since: Option<Moment>,
    greeting: Signal,
    relays: BTreeMap<usize, Relay>,
    outbox: Outbox,
    sent: u64,
    recent: VecDeque<(Moment, String)>,
    /// The events that were received, by sender and number.
    seen: BTreeMap<(PeerId, u64), Seen>,
    /// The announcements and greetings to answer, and when the next one may have its turn.
    answers: BTreeMap<PeerId, Answer>,
    turn_at: Moment,
    /// When the path to each peer that has answered ends.
    answered: BTreeMap<PeerId, Moment>,
    /// Until when a peer that answered but couldn't be reached is assumed to be there.
    unreached_until: Moment,
    is_alone: bool,
    has_met: bool,
    announce_at: Moment,
    /// The number of announcements since the node has been alone.
    announcements: usize,
    check_at: Moment,
    outputs: VecDeque<Output>,
}

struct Seen {
    node: NodeId,
    created_at: u64,
}

struct Answer {
    announcement: Signal,
    due: Moment,
    is_postponed: bool,
    /// Whether the peer has greeted this node, and so is worth a call.
    is_greeting: bool,
}

impl Nostr {
    pub fn new(signal_key: &Secret, seed: &Secret, greeting: Signal) -> Self {
        Self {
            events: Events::new(signal_key, seed),
            dice: Dice::new(greeting.incarnation),
            slow_since: None,
            greeting,
            relays: BTreeMap::new(),
            outbox: Outbox::new(),
            sent: 0,
            recent: VecDeque::new(),
            seen: BTreeMap::new(),
            answers: BTreeMap::new(),
            turn_at: Moment::ZERO,
            answered: BTreeMap::new(),
            unreached_until: Moment::ZERO,
            is_alone: true,
            has_met: false,
            announce_at: Moment::ZERO + HEAL_INTERVAL,
            announcements: 0,
            check_at: Moment::ZERO,
            outputs: VecDeque::new(),
        }
    }

    pub fn poll(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    /// Subscribes at a relay whose socket has opened.
    pub fn add_relay(&mut self, now: Moment, index: usize) {
        let relay = self.relays.entry(index).or_default();
        relay.is_connected = true;
        relay.paused_until.take_if(|until| *until <= now);
        if relay.paused_until.is_none() {
            self.subscribe(index, SERVER_TIMEOUT);
        }
    }

    pub fn lose_relay(&mut self, now: Moment, index: usize) {
        self.relays.get_mut(&index).into_iter().for_each(|relay| relay.lose(now));
    }

    /// Makes the relays answer within `timeout`, by repeating the subscription.
    pub fn check_relays(&mut self, now: Moment, timeout: Duration) {
        if now >= self.check_at {
            self.check_at = now + SERVER_TIMEOUT;
            self.usable().into_iter().for_each(|relay| self.subscribe(relay, timeout));
        }
    }

    /// Does the same now and then while no peer's silence would reveal a change of address.
    pub fn check_idle_relays(&mut self, now: Moment) {
        if self.is_alone && now >= self.check_at + PATIENCE {
            self.check_relays(now, SERVER_TIMEOUT);
        }
    }

    /// Learns whether this node lacks any connection that works.
    pub fn set_alone(&mut self, now: Moment, is_alone: bool) {
        if std::mem::replace(&mut self.is_alone, is_alone) != is_alone {
            self.announcements = 0;
            // The first peer may be another newcomer, so the node looks for the room once more.
            let gap = if std::mem::replace(&mut self.has_met, true) { heal_interval(&mut self.dice) } else { PATIENCE };
            self.announce_at = now + if is_alone { MISSING_GRACE } else { gap };
        }
    }

    pub fn send(&mut self, now: Moment, to: PeerId, signal: Signal) {
        self.outbox.push(now, Some(to), signal);
    }

    /// Returns whether a peer has answered lately, but no connection came of it.
    pub fn has_unreached(&self, now: Moment) -> bool {
        now < self.unreached_until
    }

    /// Sends the events that are due. They name the STUN servers in `stun`.
    pub fn tick(&mut self, now: Moment, unix_time: u64, paths: &Paths, stun: &[String]) {
        self.tick_relays(now);
        if now >= self.announce_at {
            let gap = ANNOUNCEMENT_GAPS.get(self.announcements).copied();
            // Those who answered in vain may be within reach later.
            let retry =
                self.has_unreached(now).then(|| Backoff(PATIENCE / 2, HEAL_INTERVAL).after(self.announcements as u32));
            let gap = gap.or(retry).filter(|_| self.is_alone);
            (self.announce_at, self.announcements) =
                (now + gap.unwrap_or_else(|| heal_interval(&mut self.dice)), self.announcements + 1);
            self.outbox.push(now, None, self.greeting.clone());
        }
        self.answer(now, paths);
        for peer in self.answered.keys().filter(|peer| peer_at(paths, **peer).is_some_and(Peer::is_connected)) {
            self.outbox.drop_candidates(*peer);
        }
        // A second call to the same peer is less likely to succeed than a first one to another.
        let is_short = !self.answers.is_empty() || now < self.outbox.has_reserve_at();
        let gives_up = |id: PeerId| is_short && peer_at(paths, id).is_some_and(|it| it.webrtc.state == State::Failed);
        for (peer, _) in self.answered.extract_if(.., |id, end| *end <= now || gives_up(*id)) {
            if peer_at(paths, peer).is_some_and(|it| !it.webrtc.has_connection() && it.webrtc.state != State::Closed) {
                self.unreached_until = now + HEAL_INTERVAL;
            }
            self.outputs.push_back(Output::Left(peer));
        }
        while let Some((to, signals)) = self.outbox.pop(now) {
            self.sent += 1;
            self.publish(now, unix_time, &Envelope { number: self.sent, to, signals, stun: stun.to_vec() });
        }
    }

    /// Returns when [`tick`](Self::tick) is next due.
    pub fn deadline(&self) -> Moment {
        let answers = self.answers.values().map(|answer| answer.due.max(self.next_turn()));
        let others = self.relays.values().filter_map(Relay::deadline).chain(self.outbox.deadline());
        answers.chain(others).chain(self.answered.values().copied()).fold(self.announce_at, Moment::min)
    }

    /// Takes up one peer at a time, and only with enough events left to finish. If many arrive at once, answering all
    /// would leave none for their calls.
    fn answer(&mut self, now: Moment, paths: &Paths) {
        self.answers.retain(|_, it| {
            now < it.due || (now < it.due + HEAL_INTERVAL && needs_answer(now, paths, &it.announcement))
        });
        let due = self.answers.iter().filter(|(_, answer)| answer.due.max(self.next_turn()) <= now);
        // Each node has its own order, so that they don't all answer the same peer.
        let next = due
            .max_by_key(|(peer, it)| (it.is_greeting, peer.0.as_u128() ^ self.events.own.0.as_u128()))
            .map(|it| *it.0);
        let Some((peer, answer)) = next.and_then(|peer| self.answers.remove_entry(&peer)) else { return };
        self.turn_at = now + if self.answers.is_empty() { Duration::ZERO } else { CALL_TURN };
        if answer.is_greeting {
            self.deliver(now, peer, vec![answer.announcement]);
        } else {
            self.outbox.push(now, Some(peer), self.greeting.clone());
        }
    }

    fn next_turn(&self) -> Moment {
        self.turn_at.max(self.outbox.has_reserve_at())
    }

    fn deliver(&mut self, now: Moment, from: PeerId, signals: Vec<Signal>) {
        self.answers.remove(&from);
        self.answered.entry(from).or_insert(now + PATH_LIFETIME);
        self.outputs.extend(signals.into_iter().map(|signal| Output::Signal(from, signal)));
    }

    fn tick_relays(&mut self, now: Moment) {
        let due = self.relays.iter().filter(|(_, relay)| relay.deadline().is_some_and(|due| due <= now));
        for index in due.map(|(index, _)| *index).collect::<Vec<_>>() {
            let Some(relay) = self.relays.get_mut(&index) else { continue };
            if relay.paused_until.take().is_none() {
                self.refuse(now, index, "it doesn't confirm them");
            } else if relay.is_connected {
                relay.is_subscribed = false;
                self.subscribe(index, SERVER_TIMEOUT);
            }
        }
    }

    fn usable(&self) -> Vec<usize> {
        self.relays.iter().filter(|(_, relay)| relay.is_usable()).map(|(index, _)| *index).collect()
    }

    /// Each subscription has a new id, because some relays ignore a repeated one.
    fn subscribe(&mut self, relay: usize, timeout: Duration) {
        let Some(Relay { subscription, .. }) = self.relays.get_mut(&relay) else { return };
        *subscription += 1;
        let close = (*subscription > 1).then(|| format!(r#"["CLOSE","{}"]"#, *subscription - 1));
        let texts = [self.events.subscription(*subscription)].into_iter().chain(close);
        self.outputs.extend(texts.map(|text| Output::Send { relay, text, timeout }));
    }

    /// Some relays refuse events that are a minute old, while all nodes and most relays accept early ones.
    fn corrected(&self, unix_time: u64) -> u64 {
        unix_time + if self.slow_since.is_some() { receive::AGE_MAX_SECONDS - 60 } else { 0 }
    }

    fn publish(&mut self, now: Moment, unix_time: u64, envelope: &Envelope) {
        let Some(text) = self.events.publish(self.corrected(unix_time), envelope) else { return };
        self.usable().into_iter().for_each(|relay| self.send_event(now, relay, text.clone()));
        self.recent.retain(|(sent_at, _)| now < *sent_at + RECENT);
        self.recent.push_back((now, text));
    }

    fn send_event(&mut self, now: Moment, index: usize, text: String) {
        if let Some(relay) = self.relays.get_mut(&index) {
            relay.confirm_by.get_or_insert(now + CONFIRMATION_TIMEOUT);
            self.outputs.push_back(Output::Send { relay: index, text, timeout: SERVER_TIMEOUT });
        }
    }
}

/// Returns whether the node that announced itself is neither connected nor about to be.
fn needs_answer(now: Moment, paths: &Paths, announcement: &Signal) -> bool {
    let known = paths.peers().get(&announcement.node).filter(|it| it.incarnation == Some(announcement.incarnation));
    !known.is_some_and(|peer| {
        peer.is_connected() || peer.is_connecting(now) || peer.addresses.values().any(|it| it.state == State::Open)
    })
}

fn peer_at(paths: &Paths, id: PeerId) -> Option<&Peer> {
    paths.peers().values().find(|peer| peer.addresses.contains_key(&Address::Nostr(id)))
}

fn heal_interval(dice: &mut Dice) -> Duration {
    dice.between(HEAL_INTERVAL, HEAL_INTERVAL * 6 / 5)
}
