//! Keeps another node's snapshot out of the store until the state machine has seen it.
//!
//! That snapshot may bring a load or an update that replaces this player's work. The copy of that work has to be stored
//! first, or a crash would lose it. To consensus, the wait looks like a slow disk.

use super::components::Effects;
use crate::{
    raft::{LogIndex, Write, WriteId},
    room::{LogUpdate, Ticket},
};

#[derive(Default)]
pub struct HeldWrites {
    /// The last mark at which this node's state machine has encoded its own state.
    pub own_snapshot: LogIndex,
    writes: Vec<(WriteId, Write)>,
    asked: Ticket,
    answered: Ticket,
}

impl HeldWrites {
    /// Begins to hold writes if this step has brought such a snapshot.
    pub fn look_for_snapshot(&mut self, effects: &mut Effects) {
        let restores = effects.updates.iter().any(|update| matches!(update, LogUpdate::Restore(_)));
        let mut snapshots = effects.writes.iter().filter_map(|(_, write)| write.snapshot.as_ref());
        if restores || snapshots.any(|snapshot| snapshot.position.index > self.own_snapshot) {
            self.asked += 1;
            effects.updates.push(LogUpdate::Echo(self.asked));
        }
    }

    pub fn answer(&mut self, ticket: Ticket) {
        self.answered = self.answered.max(ticket);
    }

    /// Takes this step's writes, or puts the held ones back before them.
    pub fn hold_or_release(&mut self, effects: &mut Effects, can_answer: impl FnOnce() -> bool) {
        if self.answered < self.asked && can_answer() {
            self.writes.append(&mut effects.writes);
        } else if !self.writes.is_empty() {
            effects.writes.splice(..0, self.writes.drain(..));
        }
    }

    /// Forgets the writes of a node whose store has been replaced.
    pub fn start_over(&mut self) {
        *self = Self { asked: self.asked, answered: self.asked, ..Self::default() };
    }
}
