//! Signaling through Nostr relays, with as few events as possible. This is a state machine without I/O.
//!
//! Relays don't say who comes and goes. A node announces itself a few times while it is alone, and a room does so once
//! every five minutes, which heals splits. Members answer after a random delay, and wait longer if another one was
//! first. Only the first connection is made this way. Mesh repair makes the others.
//!
//! Strangers can repeat any event. So an announcement changes nothing about a node that is known, and an old one only gets
//! a greeting. Everything else is addressed to a key that its receiver has only for this run.

pub mod event;
mod outbox;
mod receive;
mod relay;
pub mod relays;
#[cfg(test)]
mod tests;

use super::{Address, ServerId, Signal};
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
use relays::{RelayOutput, Relays};
use std::{
    cmp::Reverse,
    collections::{BTreeMap, VecDeque},
    time::Duration,
};

/// The gaps between the announcements of a node that is alone.
const ANNOUNCEMENT_GAPS: [Duration; 2] = [Duration::from_secs(5), Duration::from_secs(20)];
/// The interval between a room's announcements after that. Each node adds up to a fifth.
const HEAL_INTERVAL: Duration = Duration::from_secs(300);
/// How long a node is called through the relays after it has answered.
const PATH_LIFETIME: Duration = Duration::from_secs(50);
/// The number of failed calls that are remembered.
const FAILURES_MAX: usize = 256;

/// What the router has to do.
#[derive(Debug, PartialEq)]
pub enum Output {
    Relay(ServerId, RelayOutput),
    /// A member uses these STUN servers.
    Stun(Vec<String>),
    Signal(PeerId, Signal),
    /// A peer is no longer called through the relays.
    Left(PeerId),
}

pub struct Nostr {
    pub relays: Relays,
    dice: Dice,
    greeting: Signal,
    outbox: Outbox,
    sent: u64,
    /// The events that were received, by sender and number.
    seen: BTreeMap<(PeerId, u64), Seen>,
    /// The announcements and greetings to answer, and when the next one may have its turn.
    answers: BTreeMap<PeerId, Answer>,
    turn_at: Moment,
    /// When the path to each peer that has answered ends.
    answered: BTreeMap<PeerId, Moment>,
    /// Until when a peer that answered but couldn't be reached is assumed to be there.
    unreached_until: Moment,
    /// The peers that were last called in vain, once for each time. The paths forget a peer together with its failures.
    failures: VecDeque<PeerId>,
    is_alone: bool,
    has_met: bool,
    announce_at: Moment,
    /// The number of announcements since the node has been alone.
    announcements: usize,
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
    /// Until when its announcement is worth a call too. That saves two greetings.
    fresh_until: Moment,
}

impl Nostr {
    pub fn new(signal_key: &Secret, seed: &Secret, greeting: Signal) -> Self {
        Self {
            relays: Relays::new(Events::new(signal_key, seed)),
            dice: Dice::new(greeting.incarnation),
            greeting,
            outbox: Outbox::new(),
            sent: 0,
            seen: BTreeMap::new(),
            answers: BTreeMap::new(),
            turn_at: Moment::ZERO,
            answered: BTreeMap::new(),
            unreached_until: Moment::ZERO,
            failures: VecDeque::new(),
            is_alone: true,
            has_met: false,
            announce_at: Moment::ZERO + HEAL_INTERVAL,
            announcements: 0,
            outputs: VecDeque::new(),
        }
    }

    pub fn poll(&mut self) -> Option<Output> {
        let for_relay = self.relays.outputs.pop_front();
        for_relay.map(|(id, output)| Output::Relay(id, output)).or_else(|| self.outputs.pop_front())
    }

    /// Returns the relays while no peer's silence would reveal a change of address.
    pub fn idle_relays(&mut self) -> Option<&mut Relays> {
        self.is_alone.then_some(&mut self.relays)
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
        self.relays.tick(now);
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
                self.failures.push_front(peer);
                self.failures.truncate(FAILURES_MAX);
            }
            self.outputs.push_back(Output::Left(peer));
        }
        while let Some((to, signals)) = self.outbox.pop(now) {
            self.sent += 1;
            self.relays.publish(now, unix_time, &Envelope { number: self.sent, to, signals, stun: stun.to_vec() });
        }
    }

    /// Returns when [`tick`](Self::tick) is next due.
    pub fn deadline(&self) -> Moment {
        let answers = self.answers.values().map(|answer| answer.due.max(self.next_turn()));
        let others = self.outbox.deadline().into_iter().chain([self.relays.deadline()]);
        answers.chain(others).chain(self.answered.values().copied()).fold(self.announce_at, Moment::min)
    }

    /// Takes up one peer at a time, and only with enough events left to finish. If many arrive at once, answering all
    /// would leave none for their calls.
    fn answer(&mut self, now: Moment, paths: &Paths) {
        self.answers.retain(|_, it| {
            now < it.due || (now < it.due + HEAL_INTERVAL && needs_answer(now, paths, &it.announcement))
        });
        let due = self.answers.iter().filter(|(_, answer)| answer.due.max(self.next_turn()) <= now);
        let next = due.max_by_key(|(peer, answer)| self.priority(**peer, answer)).map(|(peer, _)| *peer);
        let Some((peer, answer)) = next.and_then(|peer| self.answers.remove_entry(&peer)) else { return };
        self.turn_at = now + CALL_TURN;
        let is_fresh = now < answer.fresh_until && paths.would_call_first(answer.announcement.node);
        // After a failure, the peer chooses on whom it spends its events.
        if answer.is_greeting || (is_fresh && !self.failures.contains(&peer)) {
            self.deliver(now, peer, vec![answer.announcement]);
        } else {
            self.outbox.push(now, Some(peer), self.greeting.clone());
        }
    }

    /// Behind a strict router, only a few peers can be reached, so each gets a try before another gets a second one.
    fn priority(&self, peer: PeerId, answer: &Answer) -> impl Ord + use<> {
        let failures = self.failures.iter().filter(|failed| **failed == peer).count();
        // Each node has its own order, so that they don't all answer the same peer.
        let own_order = peer.0.as_u128() ^ self.relays.events.own.0.as_u128();
        (Reverse(failures), answer.is_greeting, own_order)
    }

    fn next_turn(&self) -> Moment {
        self.turn_at.max(self.outbox.has_reserve_at())
    }

    fn deliver(&mut self, now: Moment, from: PeerId, signals: Vec<Signal>) {
        self.answers.remove(&from);
        self.answered.entry(from).or_insert(now + PATH_LIFETIME);
        self.outputs.extend(signals.into_iter().map(|signal| Output::Signal(from, signal)));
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
