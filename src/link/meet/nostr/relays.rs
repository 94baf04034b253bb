//! A client of Nostr relays, without I/O. It subscribes to one tag, publishes there, and does what the relays ask for.

use super::{
    event::{Events, Opened},
    relay::{CONFIRMATION_TIMEOUT, Relay, Verdict},
};
use crate::{
    link::{
        budget::Budget,
        meet::ServerId,
        net::websocket::printable,
        timing::{PATIENCE, SERVER_TIMEOUT},
    },
    raft::Moment,
};
use serde::{Serialize, de::DeserializeOwned};
use serde_json::Value;
use std::{
    collections::{BTreeMap, VecDeque},
    time::Duration,
};

/// Eight events a minute, which is what the strictest relays allow.
pub const EVENTS: Budget = Budget::new(8, Duration::from_secs(60));
/// How much an event carries before the rest waits for the next one. With Base64, it stays below 4 KiB.
pub const BATCH_BYTES_MAX: usize = 2_400;
/// How far an event's time may be from this machine's, in seconds.
pub const AGE_MAX_SECONDS: u64 = 300;
/// How long an event is kept for relays that are still connecting.
const RECENT: Duration = Duration::from_secs(5);

/// What has to happen to a relay's connection.
#[derive(Debug, PartialEq)]
pub enum RelayOutput {
    /// Send a message, and reconnect unless the relay sends one within `timeout`.
    Send {
        text: String,
        timeout: Duration,
    },
    Usable,
    Refused {
        reason: String,
        is_final: bool,
    },
}

pub enum Received<E> {
    /// Events reach others from now on, and the earlier ones may not have.
    Ready,
    Event(Opened<E>),
}

pub struct Relays {
    pub events: Events,
    pub outputs: VecDeque<(ServerId, RelayOutput)>,
    all: BTreeMap<ServerId, Relay>,
    /// Since when this machine's clock counts as slow.
    slow_since: Option<Moment>,
    recent: VecDeque<(Moment, String)>,
    check_at: Moment,
}

impl Relays {
    pub fn new(events: Events) -> Self {
        Self {
            events,
            outputs: VecDeque::new(),
            all: BTreeMap::new(),
            slow_since: None,
            recent: VecDeque::new(),
            check_at: Moment::ZERO,
        }
    }

    /// Subscribes at a relay whose socket has opened.
    pub fn add(&mut self, now: Moment, id: ServerId) {
        let relay = self.all.entry(id).or_default();
        relay.is_connected = true;
        relay.paused_until.take_if(|until| *until <= now);
        if relay.paused_until.is_none() {
            self.subscribe(id, SERVER_TIMEOUT);
        }
    }

    pub fn lose(&mut self, now: Moment, id: ServerId) {
        if let Some(relay) = self.all.get_mut(&id) {
            relay.lose(now);
        }
    }

    /// Makes the relays answer within `timeout`, by repeating the subscription.
    pub fn check(&mut self, now: Moment, timeout: Duration) {
        if now >= self.check_at {
            self.check_at = now + SERVER_TIMEOUT;
            self.usable().into_iter().for_each(|id| self.subscribe(id, timeout));
        }
    }

    /// Does the same now and then, for a page, which can't ping.
    pub fn check_idle(&mut self, now: Moment) {
        if now >= self.check_at + PATIENCE {
            self.check(now, SERVER_TIMEOUT);
        }
    }

    /// Ends pauses, and gives up on confirmations.
    pub fn tick(&mut self, now: Moment) {
        let due = self.all.iter().filter(|(_, relay)| relay.deadline().is_some_and(|due| due <= now));
        for id in due.map(|(id, _)| *id).collect::<Vec<_>>() {
            let Some(relay) = self.all.get_mut(&id) else { continue };
            if relay.paused_until.take().is_none() {
                self.refuse(now, id, "it doesn't confirm them");
            } else if relay.is_connected {
                relay.is_subscribed = false;
                self.subscribe(id, SERVER_TIMEOUT);
            }
        }
    }

    pub fn deadline(&self) -> Moment {
        self.all.values().filter_map(Relay::deadline).min().unwrap_or(Moment::NEVER)
    }

    pub fn usable(&self) -> Vec<ServerId> {
        self.all.iter().filter(|(_, relay)| relay.is_usable()).map(|(id, _)| *id).collect()
    }

    /// Some relays refuse events that are a minute old, while all nodes and most relays accept early ones.
    pub fn corrected(&self, unix_time: u64) -> u64 {
        unix_time + if self.slow_since.is_some() { AGE_MAX_SECONDS - 60 } else { 0 }
    }

    pub fn publish(&mut self, now: Moment, unix_time: u64, envelope: &impl Serialize) {
        let Some(text) = self.events.publish(self.corrected(unix_time), envelope) else { return };
        self.usable().into_iter().for_each(|id| self.send_event(now, id, text.clone()));
        self.recent.retain(|(sent_at, _)| now < *sent_at + RECENT);
        self.recent.push_back((now, text));
    }

    /// Handles a relay's message.
    pub fn receive<E: DeserializeOwned>(&mut self, now: Moment, id: ServerId, text: &str) -> Option<Received<E>> {
        let message: Vec<Value> = serde_json::from_str(text).ok()?;
        let relay = self.all.get_mut(&id)?;
        match (message.first()?.as_str()?, message.get(2..).unwrap_or_default()) {
            ("EOSE", _) => return self.subscribed(now, id),
            ("OK", [Value::Bool(true), ..]) => relay.confirmed(),
            ("OK", [_, Value::String(reason), ..]) => match (Verdict::of(reason), self.slow_since) {
                (Verdict::CarryOn, _) => relay.confirmed(),
                (Verdict::TooOld, Some(since)) if now < since + RECENT => relay.confirmed(),
                (Verdict::TooOld, None) => {
                    relay.confirmed();
                    self.slow_since = Some(now);
                    self.recent.clear();
                    return Some(Received::Ready);
                }
                _ => self.refuse(now, id, reason),
            },
            ("CLOSED", [Value::String(reason), ..]) if message[1].as_str() == Some(&relay.subscription.to_string()) => {
                self.refuse(now, id, reason)
            }
            ("EVENT", [event, ..]) => match self.events.open(event)? {
                // Some relays pass ephemeral events on without confirming them.
                opened if opened.from == self.events.own => relay.confirmed(),
                opened => return Some(Received::Event(opened)),
            },
            _ => {}
        }
        None
    }

    /// Leaves a relay alone for a while, or for good.
    fn refuse(&mut self, now: Moment, id: ServerId, reason: &str) {
        let is_final = Verdict::of(reason) == Verdict::Leave;
        if is_final {
            self.all.remove(&id);
        } else if let Some(relay) = self.all.get_mut(&id) {
            relay.pause(now);
        }
        let advice = if reason.starts_with("invalid") { "; check this machine's clock" } else { "" };
        self.outputs.push_back((id, RelayOutput::Refused { reason: printable(reason) + advice, is_final }));
    }

    /// Each subscription has a new id, because some relays ignore a repeated one.
    fn subscribe(&mut self, id: ServerId, timeout: Duration) {
        let Some(Relay { subscription, .. }) = self.all.get_mut(&id) else { return };
        *subscription += 1;
        let close = (*subscription > 1).then(|| format!(r#"["CLOSE","{}"]"#, *subscription - 1));
        let texts = [self.events.subscription(*subscription)].into_iter().chain(close);
        self.outputs.extend(texts.map(|text| (id, RelayOutput::Send { text, timeout })));
    }

    fn subscribed<E>(&mut self, now: Moment, id: ServerId) -> Option<Received<E>> {
        let is_first = self.usable().is_empty();
        let relay = self.all.get_mut(&id).filter(|it| !it.is_subscribed && it.paused_until.is_none())?;
        relay.is_subscribed = true;
        self.outputs.push_back((id, RelayOutput::Usable));
        self.recent.retain(|(sent_at, _)| !is_first && now < *sent_at + RECENT);
        for (_, text) in self.recent.clone() {
            self.send_event(now, id, text);
        }
        is_first.then_some(Received::Ready)
    }

    fn send_event(&mut self, now: Moment, id: ServerId, text: String) {
        if let Some(relay) = self.all.get_mut(&id) {
            relay.confirm_by.get_or_insert(now + CONFIRMATION_TIMEOUT);
            self.outputs.push_back((id, RelayOutput::Send { text, timeout: SERVER_TIMEOUT }));
        }
    }
}
