//! How a node handles the messages of Nostr relays.

use super::{
    ANNOUNCEMENT_GAPS, Answer, Nostr, Output, Seen,
    event::{Envelope, Opened},
    heal_interval, needs_answer,
    relays::{AGE_MAX_SECONDS, Received},
};
use crate::{
    link::{
        meet::{Signal, SignalBody},
        paths::Paths,
    },
    raft::{Moment, NodeId},
};
use matchbox_socket::PeerId;
use std::time::Duration;

/// The maximum number of events that are remembered. Further ones are ignored until the oldest have expired.
const SEEN_MAX: usize = 4_096;
/// The maximum number of announcements that wait for an answer, and of peers that have answered.
const PEERS_MAX: usize = 64;
/// How much each connected member adds to the longest delay before an answer.
const STAGGER: Duration = Duration::from_millis(750);
const STAGGER_MAX: Duration = Duration::from_secs(4);
/// How long a member waits after another one has answered, in case that one can't connect. It waits up to twice as
/// long.
const POSTPONEMENT: Duration = Duration::from_secs(6);
/// How long an announcement shows that its node is there.
const FRESHNESS: Duration = Duration::from_secs(20);

impl Nostr {
    /// Handles a relay's message.
    pub fn receive(&mut self, now: Moment, unix_time: u64, index: usize, text: &str, paths: &Paths) {
        match self.relays.receive(now, index, text) {
            // Others may have announced themselves in the meantime.
            Some(Received::Ready) => {
                self.announce_at = now;
                self.announcements = 0;
            }
            Some(Received::Event(opened)) => self.receive_event(now, self.relays.corrected(unix_time), opened, paths),
            None => {}
        }
    }

    fn receive_event(&mut self, now: Moment, unix_time: u64, opened: Opened<Envelope>, paths: &Paths) {
        let Opened { from, created_at, envelope: Envelope { number, to, signals, stun } } = opened;
        let Some(first) = signals.first() else { return };
        if !self.is_news(unix_time, (from, number), first.node, created_at) {
            return;
        }
        // Others are there, so the next events are needed for calls.
        if self.is_alone && self.announcements == 1 {
            self.announce_at = now + ANNOUNCEMENT_GAPS[1];
            self.announcements = 2;
        }
        match to {
            None => {
                let age = Duration::from_secs(unix_time.abs_diff(created_at));
                if age < FRESHNESS && paths.would_call_first(first.node) {
                    self.outputs.push_back(Output::Stun(stun));
                }
                self.receive_announcement(now, from, first.clone(), age, paths);
            }
            Some(to) if to != self.relays.events.own => {
                if let Some(answer) = self.answers.get_mut(&to).filter(|answer| !answer.is_postponed) {
                    (answer.due, answer.is_postponed) = (now + self.dice.between(POSTPONEMENT, POSTPONEMENT * 2), true);
                }
            }
            Some(_) if self.answered.len() >= PEERS_MAX && !self.answered.contains_key(&from) => {}
            Some(_) => {
                self.outputs.push_back(Output::Stun(stun));
                let is_new = signals.len() == 1 && first.body == SignalBody::Here && needs_answer(now, paths, first);
                if is_new && !self.answered.contains_key(&from) && self.answers.len() < PEERS_MAX {
                    self.answers.insert(
                        from,
                        Answer {
                            announcement: first.clone(),
                            due: now,
                            is_postponed: true,
                            is_greeting: true,
                            fresh_until: now,
                        },
                    );
                } else {
                    self.deliver(now, from, signals);
                }
            }
        }
    }

    /// Records an event. Returns `false` if it is old, was seen before, or is from an earlier run of its node.
    fn is_news(&mut self, unix_time: u64, id: (PeerId, u64), node: NodeId, created_at: u64) -> bool {
        self.seen.retain(|_, seen| unix_time.saturating_sub(seen.created_at) <= AGE_MAX_SECONDS);
        let mut other_runs = self.seen.iter().filter(|((sender, _), seen)| seen.node == node && *sender != id.0);
        let is_news = unix_time.abs_diff(created_at) <= AGE_MAX_SECONDS
            && node != self.greeting.node
            && self.seen.len() < SEEN_MAX
            && !self.seen.contains_key(&id)
            && other_runs.all(|(_, seen)| seen.created_at <= created_at);
        if is_news {
            self.seen.insert(id, Seen { node, created_at });
        }
        is_news
    }

    fn receive_announcement(&mut self, now: Moment, from: PeerId, announcement: Signal, age: Duration, paths: &Paths) {
        let connected = paths.peers().values().filter(|peer| peer.is_connected()).count();
        if !self.is_alone && !needs_answer(now, paths, &announcement) {
            // It speaks for the room.
            self.announce_at = now + heal_interval(&mut self.dice);
        }
        if self.answers.len() < PEERS_MAX {
            let due = now + self.dice.between(Duration::ZERO, (STAGGER * connected as u32).min(STAGGER_MAX));
            let fresh_until = now + FRESHNESS.saturating_sub(age);
            let answer = Answer { announcement, due, is_postponed: false, is_greeting: false, fresh_until };
            self.answers.entry(from).or_insert(answer);
        }
    }
}
