//! Branches by hand, for the scope. Rooms decide these things in their driver, which a [`Party`](super::Party) runs.
//!
//! The referee watches only the first branch.

use super::{Cluster, disk::Disk, referee::Referee};
use crate::raft::{Ballot, Command, Durable, Entry, Founding, LogIndex, NodeId, Payload, Rule, Serial, Term};

#[doc(hidden)]
impl Cluster {
    /// Lets the nodes found branches. Call it before any time passes.
    pub fn allow_branches(&mut self) {
        let (term, index) = (Term(1).branch_off(0).expect("a new room has branches left"), LogIndex(2));
        let founding = Command { author: Founding::AUTHOR, serial: Serial(1), body: Founding::default().seal() };
        for machine in self.machines.values_mut() {
            let first = Entry { term, ..machine.disk.image.log[0].clone() };
            let log = vec![first.clone(), Entry { index, payload: Payload::Command(founding.clone()), ..first }];
            let ballot = Ballot { term, vote: None };
            machine.disk = Disk::new(Durable { ballot, log, commit: index, ..Durable::default() });
        }
        self.referee = Referee::of_branch(term.branch());
        *self = std::mem::replace(self, Self::of(1)).restart_all();
    }

    /// Lets a running member of the first branch found another one. Returns `None` if it can't.
    pub fn found_branch(&mut self, at: u64) -> Option<()> {
        let (now, machine) = (self.now, self.machines.get_mut(&at).filter(|it| self.referee.watches(it))?);
        let node = machine.node.as_mut().filter(|node| node.term().is_branching() && node.can_found())?;
        let term = node.term().branch_off(at - 1)?;
        node.found(machine.clock.read(now), term, node.membership().clone(), Rule::default(), true);
        self.settle(at);
        Some(())
    }

    /// Lets the leader of the first branch welcome a node of another one. Returns `None` if it can't.
    pub fn welcome(&mut self, leader: u64, guest: u64) -> Option<()> {
        self.machines.get(&guest).filter(|guest| !self.referee.watches(guest))?;
        let (now, machine) = (self.now, self.machines.get_mut(&leader).filter(|it| self.referee.watches(it))?);
        machine.node.as_mut()?.welcome(machine.clock.read(now), NodeId(guest))?;
        self.settle(leader);
        Some(())
    }

    /// Moves a node back to the first branch, with the commands that its log has from its own branch. Returns `None`
    /// unless its welcome is committed.
    pub fn move_back(&mut self, at: u64) -> Option<()> {
        let node = self.machines.get(&at).filter(|it| !self.referee.watches(it))?.node.as_ref()?;
        let Durable { session, last_serial, log, .. } = node.contents();
        let welcome = self.referee.membership()?.1.members.get(&NodeId(at))?.session;
        let term = self.committed().iter().find(|it| it.index == welcome && Some(welcome) > session)?.term;
        self.kill(at);
        let (ballot, session) = (Ballot { term, vote: None }, Some(welcome));
        self.machine_mut(at).disk = Disk::new(Durable { ballot, session, last_serial, ..Durable::default() });
        self.restart(at);
        for entry in log.into_iter().filter(|entry| entry.term.branch() != term.branch()) {
            if let Payload::Command(command) = entry.payload
                && command.author == NodeId(at)
            {
                self.propose_at(at, command.body).ok()?;
            }
        }
        Some(())
    }
}
