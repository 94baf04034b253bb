//! How a node handles the messages of Nostr relays.

use super::{
    Answer, Nostr, Output, RECENT, Seen,
    event::{Envelope, Opened},
    heal_interval, needs_answer,
    relay::Verdict,
};
use crate::{
    link::{
        meet::{Signal, SignalBody},
        net::websocket::printable,
        paths::Paths,
    },
    raft::{Moment, NodeId},
};
use matchbox_socket::PeerId;
use serde_json::Value;
use std::time::Duration;

/// How far an event's time may be from this machine's, in seconds.
pub const AGE_MAX_SECONDS: u64 = 300;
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

impl Nostr {
    /// Handles a relay's message.
    pub fn receive(&mut self, now: Moment, unix_time: u64, index: usize, text: &str, paths: &Paths) {
        let Ok(Value::Array(message)) = serde_json::from_str(text) else { return };
        let Some(relay) = self.relays.get_mut(&index) else { return };
        match (message.first().and_then(Value::as_str), message.get(2..).unwrap_or_default()) {
            (Some("EOSE"), _) => self.subscribed(now, index),
            (Some("OK"), [Value::Bool(true), ..]) => relay.confirmed(),
            (Some("OK"), [_, Value::String(reason), ..]) if Verdict::of(reason) == Verdict::CarryOn => {
                relay.confirmed()
            }
            (Some("OK"), [_, Value::String(reason), ..])
                if Verdict::of(reason) == Verdict::TooOld
                    && self.slow_since.is_none_or(|since| now < since + RECENT) =>
            {
                relay.confirmed();
                if self.slow_since.is_none() {
                    (self.slow_since, self.announce_at, self.announcements) = (Some(now), now, 0);
                    self.recent.clear();
                }
            }
            (Some("CLOSED"), [_, ..]) if message[1].as_str() != Some(&relay.subscription.to_string()) => {}
            (Some("OK"), [_, Value::String(reason), ..]) | (Some("CLOSED"), [Value::String(reason), ..]) => {
                self.refuse(now, index, reason);
            }
            (Some("EVENT"), [event, ..]) => match self.events.open(event) {
                // Some relays pass ephemeral events on without confirming them.
                Some(opened) if opened.from == self.events.own => relay.confirmed(),
                Some(opened) => self.receive_event(now, self.corrected(unix_time), opened, paths),
                None => {}
            },
            _ => {}
        }
    }

    /// Leaves a relay alone for a while, or for good.
    pub fn refuse(&mut self, now: Moment, index: usize, reason: &str) {
        let is_final = Verdict::of(reason) == Verdict::Leave;
        if is_final {
            self.relays.remove(&index);
        }
        self.relays.get_mut(&index).into_iter().for_each(|relay| relay.pause(now));
        let advice = if reason.starts_with("invalid") { "; check this machine's clock" } else { "" };
        self.outputs.push_back(Output::Refused { relay: index, reason: printable(reason) + advice, is_final });
    }

    fn subscribed(&mut self, now: Moment, index: usize) {
        let is_first = self.usable().is_empty();
        let Some(relay) = self.relays.get_mut(&index).filter(|it| !it.is_subscribed && it.paused_until.is_none())
        else {
            return;
        };
        relay.is_subscribed = true;
        self.outputs.push_back(Output::Usable(index));
        if is_first {
            // Others may have announced themselves in the meantime.
            (self.announce_at, self.announcements) = (now, 0);
            return self.recent.clear();
        }
        let recent = self.recent.iter().filter(|(sent_at, _)| now < *sent_at + RECENT).map(|(_, text)| text.clone());
        recent.collect::<Vec<_>>().into_iter().for_each(|text| self.send_event(now, index, text));
    }

    fn receive_event(&mut self, now: Moment, unix_time: u64, opened: Opened<Envelope>, paths: &Paths) {
        let Opened { from, created_at, envelope: Envelope { number, to, signals, stun } } = opened;
        let Some(first) = signals.first() else { return };
        if !self.is_news(unix_time, (from, number), first.node, created_at) {
            return;
        }
        match to {
            None => self.receive_announcement(now, from, first.clone(), paths),
            Some(to) if to != self.events.own => {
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
                        Answer { announcement: first.clone(), due: now, is_postponed: true, is_greeting: true },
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

    fn receive_announcement(&mut self, now: Moment, from: PeerId, announcement: Signal, paths: &Paths) {
        let connected = paths.peers().values().filter(|peer| peer.is_connected()).count();
        if !self.is_alone && !needs_answer(now, paths, &announcement) {
            // It speaks for the room.
            self.announce_at = now + heal_interval(&mut self.dice);
        }
        if self.answers.len() < PEERS_MAX {
            let due = now + self.dice.between(Duration::ZERO, (STAGGER * connected as u32).min(STAGGER_MAX));
            self.answers.entry(from).or_insert(Answer { announcement, due, is_postponed: false, is_greeting: false });
        }
    }
}
