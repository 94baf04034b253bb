//! Collects signals into few events, and limits how many are sent.

use super::relays::{BATCH_BYTES_MAX, EVENTS};
use crate::{
    link::{
        budget::Budget,
        meet::signal::{Signal, SignalBody, Step},
    },
    raft::Moment,
};
use matchbox_socket::PeerId;
use std::{collections::BTreeMap, time::Duration};

/// How long a description waits for a public address to go with it.
const GATHERING: Duration = Duration::from_secs(1);
/// How long a public address waits for further ones while they are being gathered, and for those that are known already.
const LINGER: Duration = Duration::from_millis(100);
const BURST: Duration = Duration::from_millis(10);
/// How long signals are worth sending.
const LIFETIME: Duration = Duration::from_secs(15);
/// The maximum number of receivers with waiting signals.
const RECEIVERS_MAX: usize = 32;

/// The signals that wait, by receiver. `None` stands for everybody.
pub(super) struct Outbox {
    batches: BTreeMap<Option<PeerId>, Batch>,
    budget: Budget,
}

struct Batch {
    signals: Vec<Signal>,
    due: Moment,
    expiry: Moment,
}

impl Outbox {
    pub(super) fn new() -> Self {
        Self { batches: BTreeMap::new(), budget: EVENTS }
    }

    pub(super) fn push(&mut self, now: Moment, to: Option<PeerId>, signal: Signal) {
        if self.batches.len() >= RECEIVERS_MAX && !self.batches.contains_key(&to) {
            return;
        }
        let is_gathering = self.batches.get(&to).is_some_and(|batch| !batch.signals.iter().all(is_candidate));
        let delay = match &signal.body {
            SignalBody::Here | SignalBody::Lossy | SignalBody::Stun(_) => Duration::ZERO,
            // Natively, matchbox holds a caller's addresses back until the answer has arrived.
            SignalBody::Attempt { step: Step::Offer(offer), .. } if !offer.has_candidates() => Duration::ZERO,
            SignalBody::Attempt { step, .. } if step.public_address().is_none() => GATHERING,
            SignalBody::Attempt { .. } if is_gathering => LINGER,
            SignalBody::Attempt { .. } => BURST,
        };
        let batch = Batch { signals: Vec::new(), due: now + delay, expiry: now + LIFETIME };
        let batch = self.batches.entry(to).or_insert(batch);
        batch.due = batch.due.min(now + delay);
        if !batch.signals.contains(&signal) {
            batch.signals.push(signal);
        }
    }

    /// Drops the addresses that were found too late to matter.
    pub(super) fn drop_candidates(&mut self, to: PeerId) {
        self.batches.retain(|other, batch| *other != Some(to) || !batch.signals.iter().all(is_candidate));
    }

    /// Returns the receiver and the signals of the next event, if one is due.
    pub(super) fn pop(&mut self, now: Moment) -> Option<(Option<PeerId>, Vec<Signal>)> {
        self.batches.retain(|_, batch| now < batch.expiry);
        let (to, batch) = self.batches.iter_mut().min_by_key(|(_, batch)| batch.due)?;
        if batch.due > now || !self.budget.take(now, 1) {
            return None;
        }
        let mut bytes = 0;
        let fitting = batch.signals.iter().take_while(|signal| {
            bytes += serde_json::to_vec(signal).map_or(0, |json| json.len());
            bytes <= BATCH_BYTES_MAX
        });
        let count = fitting.count().max(1);
        let (to, signals) = (*to, batch.signals.drain(..count).collect());
        self.batches.retain(|_, batch| !batch.signals.is_empty());
        Some((to, signals))
    }

    /// Returns when there are enough events for a greeting, a call, and another node's call.
    pub(super) fn has_reserve_at(&self) -> Moment {
        self.budget.available_at(3)
    }

    pub(super) fn deadline(&self) -> Option<Moment> {
        let due = self.batches.values().map(|batch| batch.due).min()?;
        Some(due.max(self.budget.available_at(1)))
    }
}

fn is_candidate(signal: &Signal) -> bool {
    matches!(signal.body, SignalBody::Attempt { step: Step::Candidate(_), .. })
}
