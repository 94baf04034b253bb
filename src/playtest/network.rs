//! A simulated network: messages are lost, delayed, duplicated, cut off or held back.

use crate::{
    link::in_process,
    raft::{Dice, Moment},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// The latency and the faults of a simulated connection, in one direction. Pass it to
/// [`Party::over`](super::Party::over). Needs the feature `playtest`.
#[derive(Clone, Debug, PartialEq)]
pub struct Conditions {
    /// The shortest time a message can take.
    pub delay: Duration,
    /// The largest random addition to the delay. Messages sent at shorter intervals can overtake each other.
    pub jitter: Duration,
    /// The number of messages per thousand that are lost. In a party, lost reliable messages are sent again.
    pub loss_permille: u64,
    /// The number of messages per thousand that arrive twice. In a party, this affects only unreliable messages.
    pub doubled_permille: u64,
}

impl Default for Conditions {
    /// Returns a delay of 10 ms without faults.
    fn default() -> Self {
        Self { delay: Duration::from_millis(10), jitter: Duration::ZERO, loss_permille: 0, doubled_permille: 0 }
    }
}

impl Conditions {
    /// Returns conditions without faults. The delay is half the round trip.
    pub fn round_trip(round_trip: Duration) -> Self {
        Self { delay: round_trip / 2, ..Self::default() }
    }

    /// Draws the delay of each copy of a message. A lost message has no copies.
    fn delays(&self, dice: &mut Dice) -> impl ExactSizeIterator<Item = Duration> + use<> {
        let copies = match (dice.roll() % 1_000 < self.loss_permille, dice.roll() % 1_000 < self.doubled_permille) {
            (true, _) => 0,
            (false, false) => 1,
            (false, true) => 2,
        };
        let mut delay = || self.delay + dice.between(Duration::ZERO, self.jitter);
        let delays = [delay(), if copies == 2 { delay() } else { Duration::ZERO }];
        delays.into_iter().take(copies)
    }
}

impl From<Conditions> for in_process::Conditions {
    fn from(conditions: Conditions) -> Self {
        let Conditions { delay, jitter, loss_permille, doubled_permille } = conditions;
        let [loss_permille, duplication_permille] = [loss_permille, doubled_permille].map(|it| it.min(1_000) as u16);
        Self { delay, jitter, loss_permille, duplication_permille, bytes_per_second: None }
    }
}

#[derive(Default)]
pub(super) struct Network {
    /// The conditions of all directions that don't have their own.
    pub everywhere: Conditions,
    pub between: BTreeMap<(u64, u64), Conditions>,
    pub cuts: BTreeSet<(u64, u64)>,
    /// For each clogged direction, the earliest time at which a message arrives.
    pub clogs: BTreeMap<(u64, u64), Moment>,
    /// Disconnected pairs, with the smaller number first.
    pub down: BTreeSet<(u64, u64)>,
    pub lost: u64,
    pub doubled: u64,
    /// The number of times each pair has lost its connection. Messages in transit are lost with it.
    losses: BTreeMap<(u64, u64), u64>,
}

impl Network {
    /// Returns the arrival times of all copies of a message sent at `now`.
    pub fn arrivals(
        &mut self,
        now: Moment,
        from: u64,
        to: u64,
        dice: &mut Dice,
    ) -> impl Iterator<Item = Moment> + use<> {
        let open = !self.cuts.contains(&(from, to)) && self.connects(from, to);
        let conditions = self.between.get(&(from, to)).unwrap_or(&self.everywhere);
        let clog = self.clogs.get(&(from, to)).copied().unwrap_or_default();
        let delays = open.then(|| conditions.delays(dice));
        match delays.as_ref().map_or(0, |delays| delays.len()) {
            0 => self.lost += 1,
            1 => {}
            _ => self.doubled += 1,
        }
        delays.into_iter().flatten().map(move |delay| (now + delay).max(clog))
    }

    pub fn connects(&self, a: u64, b: u64) -> bool {
        !self.down.contains(&pair(a, b))
    }

    /// Returns the number of a pair's current connection. It changes with every disconnect.
    pub fn connection(&self, a: u64, b: u64) -> u64 {
        self.losses.get(&pair(a, b)).copied().unwrap_or_default()
    }

    /// Disconnects a pair. Returns `false` if it was already disconnected.
    pub fn disconnect(&mut self, a: u64, b: u64) -> bool {
        *self.losses.entry(pair(a, b)).or_default() += 1;
        self.down.insert(pair(a, b))
    }

    /// Connects a pair. Returns `false` if it was already connected.
    pub fn connect(&mut self, a: u64, b: u64) -> bool {
        self.down.remove(&pair(a, b))
    }
}

fn pair(a: u64, b: u64) -> (u64, u64) {
    (a.min(b), a.max(b))
}
