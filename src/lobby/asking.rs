//! Asks for the invitation that belongs to a code.

use super::{
    Code, LobbyError, Place, batches,
    exchange::{Guest, Letter, unix_time},
    place::Role,
};
use crate::{
    link::{
        LinkError, Rendezvous, ServerKind,
        budget::Budget,
        meet::{ServerId, nostr::relays::EVENTS},
        router::topic::{Heard, Topic},
        timing::Backoff,
    },
    raft::Moment,
    wire::Invitation,
};
use matchbox_socket::PeerId;
use serde_json::{Value, json};
use std::{collections::VecDeque, io::ErrorKind, time::Duration};

/// A guest counts its wait in steps of at most this, so that a busy page doesn't give up early.
const STEP: Duration = Duration::from_millis(100);
/// How long a guest waits for any sign of a room. A keeper may need longer to return to a relay.
const PATIENCE: Duration = Duration::from_secs(15);
const RELAY_PATIENCE: Duration = Duration::from_secs(25);
/// How long it waits once a room has shown up. That outlasts a pause at the keeper's relays.
const BUSY_PATIENCE: Duration = Duration::from_secs(90);
/// How long it waits after a refusal, in case another room has the same place.
const GRACE: Duration = Duration::from_millis(800);
/// Relays don't say when a keeper arrives, and a busy keeper drops letters.
const KNOCK_AGAIN: Backoff = Backoff(Duration::from_secs(4), Duration::from_secs(16));
/// The number of possible keepers at signaling servers that a guest remembers.
const CONTACTS_MAX: usize = 8;

struct Asking {
    guest: Guest,
    /// The events that it may still send.
    budget: Budget,
    contacts: VecDeque<(ServerId, PeerId)>,
    knocks: u32,
    knock_at: Moment,
    /// Whether a keeper has made an offer to anybody.
    has_seen_room: bool,
    stepped_at: Moment,
    waited: Duration,
    /// How long it had waited when a keeper refused it.
    refused_after: Option<Duration>,
}

pub async fn ask(code: Code, place: Place) -> Result<Invitation, LobbyError> {
    let servers = place.open(&code.topic(), Role::Searches).await?;
    let mut asking = Asking::new(code);
    let run = code.meeting().run(|topic, clock, heard| {
        topic.set_addresses(&servers.all());
        if let Some(heard) = heard {
            asking.hear(clock.now, topic, heard);
        }
        if clock.now >= asking.knock_at {
            asking.knock(clock.now, topic);
        }
        clock.wake_at(clock.now + STEP);
        asking.outcome(clock.now, topic, !servers.named.is_empty())
    });
    run.await
}

impl Asking {
    fn new(code: Code) -> Self {
        Self {
            guest: Guest::new(code),
            budget: EVENTS,
            contacts: VecDeque::new(),
            knocks: 0,
            knock_at: Moment::ZERO + KNOCK_AGAIN.0,
            has_seen_room: false,
            stepped_at: Moment::ZERO,
            waited: Duration::ZERO,
            refused_after: None,
        }
    }

    fn hear(&mut self, now: Moment, topic: &mut Topic, heard: Heard) -> Option<()> {
        match heard {
            Heard::Arrival(server, peer) => topic.signal(server, peer, json!(Letter::Knock)),
            Heard::Signal(server, keeper, data) => {
                let proof = self.guest.answer(serde_json::from_value(data).ok()?)?;
                self.has_seen_room = true;
                if !self.contacts.contains(&(server, keeper)) {
                    self.contacts.push_front((server, keeper));
                    self.contacts.truncate(CONTACTS_MAX);
                }
                topic.signal(server, keeper, json!(proof));
            }
            Heard::RelaysReady => self.knock_at = now,
            Heard::Event(keeper, event) => {
                let letters = batches::read(&event);
                self.has_seen_room |=
                    letters.iter().any(|(_, letter)| matches!(letter, Letter::Offer(..) | Letter::Welcome(_)));
                let (_, letter) = letters.into_iter().find(|(to, _)| *to == Some(topic.relays.events.own))?;
                let proof = self.guest.answer(letter)?;
                self.publish(now, topic, &json!((keeper, proof)));
                self.knock_at = now + KNOCK_AGAIN.after(self.knocks);
            }
        }
        Some(())
    }

    fn knock(&mut self, now: Moment, topic: &mut Topic) {
        self.knock_at = now + KNOCK_AGAIN.after(self.knocks);
        self.knocks += 1;
        self.publish(now, topic, &json!([null, Letter::Knock]));
        for (server, keeper) in &self.contacts {
            topic.signal(*server, *keeper, json!(Letter::Knock));
        }
    }

    fn publish(&mut self, now: Moment, topic: &mut Topic, event: &Value) {
        if !topic.relays.usable().is_empty() && self.budget.take(now, 1) {
            topic.relays.publish(now, unix_time(), event);
        }
    }

    /// Returns `None` while it is worth waiting.
    fn outcome(&mut self, now: Moment, topic: &Topic, names_server: bool) -> Option<Result<Invitation, LobbyError>> {
        self.waited += STEP.min(now - self.stepped_at);
        self.stepped_at = now;
        let patience = match self.guest.outcome {
            Some(Ok(_)) => Duration::ZERO,
            Some(Err(_)) => *self.refused_after.get_or_insert(self.waited) + GRACE,
            None if self.has_seen_room => BUSY_PATIENCE,
            None if topic.servers().any(|server| server.kind == ServerKind::Nostr) => RELAY_PATIENCE,
            None => PATIENCE,
        };
        (self.waited >= patience)
            .then(|| self.guest.outcome.take().unwrap_or_else(|| Err(self.failure(topic, names_server))))
    }

    fn failure(&self, topic: &Topic, names_server: bool) -> LobbyError {
        let is_connected = topic.servers().any(|server| server.status == Rendezvous::Connected);
        match topic.servers().next().filter(|_| names_server && !is_connected) {
            Some(server) if let Rendezvous::Lost(error) = &server.status => error.clone().into(),
            Some(server) => LinkError::Unreachable { url: server.url.clone(), kind: ErrorKind::TimedOut }.into(),
            None if self.has_seen_room => LobbyError::Busy,
            None => LobbyError::UnknownCode,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_room_that_answers_only_others_is_busy_and_not_gone() {
        let other = PeerId(uuid::Uuid::max());
        for (letter, error, patience) in [
            (Letter::Knock, LobbyError::UnknownCode, PATIENCE),
            (Letter::Offer(1, Vec::new()), LobbyError::Busy, BUSY_PATIENCE),
        ] {
            let code = Code::random();
            let mut asking = Asking::new(code);
            let mut topic = code.meeting();
            asking.hear(Moment::ZERO, &mut topic, Heard::Event(other, json!([(other, letter)])));
            let outcome = (0..10_000).find_map(|step| asking.outcome(Moment::ZERO + STEP * step, &topic, false));
            assert_eq!((outcome, asking.waited), (Some(Err(error)), patience));
        }
    }

    #[test]
    fn a_code_can_be_redeemed_on_another_thread() {
        let _: Box<dyn Send> = Box::new(Code::random().redeem(Place::here()));
    }
}
