//! The ids of orders. Each answer has a new one, and this process accepts it once for each room.

use crate::{feed::FeedName, mutex::lock, saved::FileId};
use std::{
    collections::BTreeSet,
    sync::{LazyLock, Mutex},
};

/// The number of used tickets that are remembered. All older ones count as used.
const USED_MAX: usize = 65_536;

static TICKETS: LazyLock<Mutex<Tickets>> = LazyLock::new(|| Mutex::new(Tickets::new()));

/// Invariant: `oldest <= next`.
struct Tickets {
    /// The oldest ticket that is still valid. The first is random, so those of an earlier run or of another host aren't.
    oldest: u128,
    next: u128,
    used: BTreeSet<(u128, FeedName)>,
}

pub(super) fn issue() -> FileId {
    FileId::from_number(lock(&TICKETS).issue())
}

/// Returns `false` if the ticket has been used, or isn't from this process.
pub(super) fn redeem(ticket: u128, room: FeedName) -> bool {
    lock(&TICKETS).redeem(ticket, room)
}

impl Tickets {
    fn new() -> Self {
        let random = getrandom::u64().expect("the operating system provides randomness");
        let first = u128::from(random) << 64;
        Self { oldest: first, next: first, used: BTreeSet::new() }
    }

    fn issue(&mut self) -> u128 {
        self.next += 1;
        self.next - 1
    }

    fn redeem(&mut self, ticket: u128, room: FeedName) -> bool {
        let is_valid = (self.oldest..self.next).contains(&ticket) && self.used.insert((ticket, room));
        if self.used.len() > USED_MAX
            && let Some((forgotten, _)) = self.used.pop_first()
        {
            self.oldest = self.oldest.max(forgotten + 1);
        }
        is_valid
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_ticket_counts_once_also_after_it_is_forgotten() {
        let room = FeedName([1; 32]);
        let mut tickets = Tickets::new();
        let all = Vec::from_iter((0..USED_MAX + 10).map(|_| tickets.issue()));
        assert!(!tickets.redeem(Tickets::new().issue(), room) && !tickets.redeem(tickets.next, room));
        assert!(all.iter().all(|ticket| tickets.redeem(*ticket, room)));
        assert!(all.iter().all(|ticket| !tickets.redeem(*ticket, room)));
        assert_eq!(tickets.used.len(), USED_MAX);
    }
}
