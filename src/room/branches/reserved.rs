//! Ids for the commands that a node holds back before it knows whether its room goes on.
//!
//! Such a command enters the outbox without a header. If the room turns out to have the rule, the command needs an id. Its
//! serial in the outbox won't do, because a duplicate of the store gives the same serial to another command.

use super::{Branches, is_before_rule};
use crate::{
    raft::{Dice, KeptId, Moment, Node, NodeId, NotAccepted, Serial},
    wire::Worth,
};
use bytes::Bytes;
use serde::{Deserialize, Serialize};

/// Invariant: the reservations are in the order of the outbox, and don't overlap. So the outbox limits their number.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct ReservedIds(Vec<Reservation>);

/// Consecutive commands of the outbox, which get consecutive serials of a run.
#[derive(Clone, Copy, Serialize, Deserialize)]
struct Reservation {
    author: NodeId,
    first_in_outbox: Serial,
    first_in_run: Serial,
    /// At least one.
    count: u64,
    usage: Usage,
}

/// Which ids the commands of a reservation get here, and which they may have in a duplicate of the store.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
enum Usage {
    /// They get the reserved ids.
    Certain,
    /// They get the reserved ids, but a duplicate may have sent them before the room had the rule.
    Doubtful,
    /// They keep their serials from the outbox, because they may have been sent. A duplicate may use the reserved ids.
    Abandoned,
}

impl Branches {
    /// Gives up the stored ids that no longer hold after a restart.
    pub(super) fn resume_reserved_ids(&mut self, node: &Node) {
        if is_before_rule(node) && !self.shelf.reserved_ids.is_empty() {
            // The commands may get sent without their ids. After a crash during a move, the journal has them too.
            let stored = self.shelf.reserved_ids.clone();
            self.carrier.journal.remove(|kept| stored.contains(kept.id()), &mut self.shelf);
            let (last_settled, _) = node.waiting_commands();
            self.shelf.reserved_ids.forget_up_to(last_settled);
            self.shelf.reserved_ids.mark_up_to(node.last_sent(), Usage::Abandoned);
            self.shelf.store_reserved_ids();
        }
        // An id is stored before its command, which a crash may have lost.
        if self.shelf.reserved_ids.forget_after(node.last_sent()) {
            self.shelf.store_reserved_ids();
        }
    }

    /// Returns the command's serial in the outbox.
    pub(super) fn propose_with_reserved_id(
        &mut self,
        now: Moment,
        node: &mut Node,
        body: Bytes,
    ) -> Result<Serial, NotAccepted> {
        let is_lasting = Worth::of(&body) == Worth::Work;
        let serial = node.propose(now, body)?;
        self.shelf.reserved_ids.reserve(node, serial, is_lasting, &mut self.dice);
        // A member that doesn't expect the rule saves itself the write.
        if !is_before_rule(node) || self.wanted.is_some() {
            self.shelf.store_reserved_ids();
        }
        Ok(serial)
    }

    /// Decides for good which commands get their reserved ids, now that the room has the rule.
    pub(super) fn confirm_reserved_ids(&mut self, node: &Node) {
        if self.shelf.reserved_ids.is_empty() {
            return;
        }
        // Only a node that has never met its room knows that it hasn't sent the commands of an earlier process.
        let usage = if is_before_rule(node) { Usage::Abandoned } else { Usage::Doubtful };
        self.shelf.reserved_ids.mark_up_to(node.last_sent(), usage);
        self.shelf.store_reserved_ids();
    }
}

impl ReservedIds {
    /// Reserves an id for the command that the node has just put into its outbox.
    fn reserve(&mut self, node: &Node, in_outbox: Serial, is_lasting: bool, dice: &mut Dice) {
        // A duplicate of the store could continue the runs of an earlier process too.
        let mut unsent = self.0.iter_mut().rev().take_while(|it| it.first_in_outbox > node.last_sent());
        let previous = unsent.find(|it| it.first_in_run.is_lasting() == is_lasting);
        let first_in_run = match previous.filter(|it| it.last_in_run().next().number() > 0) {
            Some(previous) if previous.last_in_outbox().next() == in_outbox => {
                previous.count += 1;
                return;
            }
            Some(previous) => previous.last_in_run().next(),
            None => Serial::first_of_run(dice.roll(), is_lasting),
        };
        let author = node.id();
        self.0.push(Reservation { author, first_in_outbox: in_outbox, first_in_run, count: 1, usage: Usage::Certain });
    }

    fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the id of the command with this serial in the outbox.
    pub fn id_of(&self, in_outbox: Serial) -> Option<KeptId> {
        let (id, usage) = self.find(in_outbox)?;
        (usage != Usage::Abandoned).then_some(id)
    }

    fn find(&self, in_outbox: Serial) -> Option<(KeptId, Usage)> {
        let reservation = self.0.get(self.0.partition_point(|it| it.last_in_outbox() < in_outbox))?;
        let offset = in_outbox.0.checked_sub(reservation.first_in_outbox.0)?;
        let id = (reservation.author, Serial(reservation.first_in_run.0 + offset));
        Some((id, reservation.usage))
    }

    /// Returns the id of the player's last work before a command that begins a run.
    pub fn work_before(&self, in_outbox: Serial) -> Option<KeptId> {
        let mut used = self.0.iter().filter(|it| it.usage != Usage::Abandoned);
        let previous = used.rfind(|it| it.last_in_outbox() < in_outbox && it.first_in_run.is_lasting())?;
        Some((previous.author, previous.last_in_run()))
    }

    fn contains(&self, id: KeptId) -> bool {
        self.0.iter().any(|it| it.serial_in_outbox(id).is_some())
    }

    /// Returns the other id under which a duplicate of the store may have sent one of this node's commands.
    pub fn id_in_duplicate(&self, id: KeptId) -> Option<KeptId> {
        let (author, serial) = id;
        if serial.run() == 0 {
            let (reserved, usage) = self.find(serial)?;
            return (usage == Usage::Abandoned).then_some(reserved);
        }
        let mut doubtful = self.0.iter().filter(|it| it.usage == Usage::Doubtful);
        Some((author, doubtful.find_map(|it| it.serial_in_outbox(id))?))
    }

    /// Sets the usage for the commands up to the [last sent](Node::last_sent) one. No run goes on after that one.
    fn mark_up_to(&mut self, last_sent: Serial, usage: Usage) {
        for reservation in self.0.iter_mut().take_while(|it| it.first_in_outbox <= last_sent) {
            reservation.usage = usage;
        }
    }

    /// Forgets the reservations that have no command after `last`.
    fn forget_up_to(&mut self, last: Serial) {
        self.0.retain(|it| it.last_in_outbox() > last);
    }

    /// Forgets the ids of the commands after `last`. Returns whether there were any.
    fn forget_after(&mut self, last: Serial) -> bool {
        let has_later = self.0.last().is_some_and(|it| it.last_in_outbox() > last);
        self.0.retain(|it| it.first_in_outbox <= last);
        if let Some(reservation) = self.0.last_mut() {
            reservation.count = reservation.count.min(last.0 - reservation.first_in_outbox.0 + 1);
        }
        has_later
    }
}

impl Reservation {
    fn last_in_outbox(&self) -> Serial {
        Serial(self.first_in_outbox.0 + self.count - 1)
    }

    fn last_in_run(&self) -> Serial {
        Serial(self.first_in_run.0 + self.count - 1)
    }

    fn serial_in_outbox(&self, (author, in_run): KeptId) -> Option<Serial> {
        let offset = in_run.0.checked_sub(self.first_in_run.0)?;
        (author == self.author && offset < self.count).then(|| Serial(self.first_in_outbox.0 + offset))
    }
}
