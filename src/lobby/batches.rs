//! Puts the letters about a code into Nostr events. Relays allow only a few, so a keeper answers many guests in each.

use super::exchange::Letter;
use crate::{
    link::{
        budget::Budget,
        meet::nostr::relays::{BATCH_BYTES_MAX, EVENTS},
        timing::Clock,
    },
    raft::Moment,
};
use matchbox_socket::PeerId;
use serde::Deserialize;
use serde_json::{Value, json};
use std::time::Duration;

/// How long a letter waits for others, and the same once the last minute has had more than one exchange.
const GATHERING: Duration = Duration::from_millis(300);
const BUSY_GATHERING: Duration = Duration::from_secs(2);
/// The number of events that are left during the first exchange.
const PLENTY: usize = 7;
const WAITING_MAX: usize = 64;

/// A letter with its receiver. `None` stands for everybody.
pub type Addressed = (Option<PeerId>, Letter);

/// Returns the letters in an event.
pub fn read(event: &Value) -> Vec<Addressed> {
    let single = Addressed::deserialize(event).map(|letter| vec![letter]);
    single.or_else(|_| Vec::deserialize(event)).unwrap_or_default()
}

/// The letters that wait for an event.
pub struct Batches {
    waiting: Vec<(PeerId, Letter)>,
    budget: Budget,
    due: Moment,
}

impl Batches {
    pub fn new() -> Self {
        Self { waiting: Vec::new(), budget: EVENTS, due: Moment::ZERO }
    }

    pub fn push(&mut self, now: Moment, guest: PeerId, letter: Letter) {
        if self.waiting.is_empty() {
            self.due = now + if self.budget.available_at(PLENTY) <= now { GATHERING } else { BUSY_GATHERING };
        }
        match self.waiting.iter_mut().find(|(other, _)| *other == guest) {
            // A guest knocks until it has its verdict, which the next offer mustn't replace.
            Some((_, earlier)) if is_offer(&letter) && !is_offer(earlier) => {}
            Some((_, earlier)) => *earlier = letter,
            None => self.waiting.push((guest, letter)),
        }
        // Exchanges that have begun come first, so knocking can't hold them up.
        self.waiting.sort_by_key(|(_, letter)| is_offer(letter));
        self.waiting.truncate(WAITING_MAX);
    }

    /// Returns the next event, if one is due.
    pub fn pop(&mut self, clock: &mut Clock) -> Option<Value> {
        if self.waiting.is_empty() || !clock.is_due(self.due.max(self.budget.available_at(1))) {
            return None;
        }
        self.budget.take(clock.now, 1);
        let mut bytes = 0;
        let batch = self.waiting.extract_if(.., |addressed| {
            let is_first = bytes == 0;
            bytes += json!(addressed).to_string().len();
            is_first || bytes <= BATCH_BYTES_MAX
        });
        Some(json!(batch.collect::<Vec<_>>()))
    }
}

fn is_offer(letter: &Letter) -> bool {
    matches!(letter, Letter::Offer(..))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn another_knock_does_not_replace_a_waiting_verdict() {
        let guest = PeerId(uuid::Uuid::nil());
        let mut batches = Batches::new();
        for letter in [Letter::Offer(1, Vec::new()), Letter::Wrong, Letter::Offer(1, Vec::new())] {
            batches.push(Moment::ZERO, guest, letter);
        }
        let event = batches.pop(&mut Clock::new(Moment::ZERO + GATHERING));
        assert_eq!(event.as_ref().map(read), Some(vec![(Some(guest), Letter::Wrong)]));
    }

    #[test]
    fn guests_share_an_event() {
        let guest = |number| PeerId(uuid::Uuid::from_u128(number));
        let mut batches = Batches::new();
        for number in (0..8).chain(0..8) {
            batches.push(Moment::ZERO, guest(number), Letter::Offer(u32::MAX, vec![255; 33]));
        }
        let events = Vec::from_iter(std::iter::from_fn(|| batches.pop(&mut Clock::new(Moment::ZERO + GATHERING))));
        assert_eq!(Vec::from_iter(events.iter().map(|event| read(event).len())), [8]);
    }
}
