//! Applies committed entries in log order.

use crate::raft::{Batch, BranchMutant, Decision, Effect, Founding, LogIndex, Node, Payload, Permission, Rejection};

impl Node {
    /// Returns the bodies of the committed commands after `index` that the log still has.
    pub(crate) fn committed_commands_after(&self, index: LogIndex) -> impl Iterator<Item = &[u8]> {
        let entries = self.log.entries_between(index.max(self.log.base().index).next(), self.commit);
        entries.filter_map(
            |entry| if let Payload::Command(command) = &entry.payload { Some(&*command.body) } else { None },
        )
    }

    /// Returns the next effect for the state machine: a committed entry, or a read between two of them.
    pub(in crate::raft) fn next_applied(&mut self) -> Option<Effect> {
        loop {
            if let Some(read) = self.next_read() {
                return Some(read);
            }
            if self.applied == self.commit {
                return None;
            }
            if let Some(effect) = self.apply_next() {
                return Some(effect);
            }
        }
    }

    /// Applies the next committed entry, or several commands together. Returns `None` if the state machine has nothing
    /// to do.
    fn apply_next(&mut self) -> Option<Effect> {
        let entry = self.log.get(self.applied.next()).expect("committed entries are in the log");
        let (position, time) = (entry.position(), entry.time);
        if let Payload::Command(_) = &entry.payload {
            let batch = if position.term.is_branching() { self.apply_on_branch() } else { self.apply_commands() };
            return batch.map(Effect::Apply);
        }
        self.applied = position.index;
        match &entry.payload {
            Payload::Membership(membership) => {
                self.sessions.configure(membership, time);
                self.enter_session();
                // The outbox may have waited for this entry.
                self.dirty |= position.term.is_branching();
                None
            }
            Payload::Mark => self.apply_mark(position, time),
            Payload::Agreed { mark, digest } => {
                let (mark, digest) = (*mark, *digest);
                self.apply_agreement(mark, digest);
                None
            }
            Payload::Empty | Payload::Command(_) => None,
        }
    }

    /// Applies the next commands of a branching term, up to and including the first one that doesn't count.
    fn apply_on_branch(&mut self) -> Option<Batch> {
        let [counts_twice, forgets] = [BranchMutant::CountTwice, BranchMutant::ForgetLedger].map(|it| self.errs(it));
        let (first, mut last, mut own) = (self.applied.next(), None, None);
        let membership = self.log.membership_at(first);
        for entry in self.log.entries_between(first, self.commit) {
            let Payload::Command(command) = &entry.payload else { break };
            self.applied = entry.index;
            own = own.max((command.author == self.id).then_some(command.serial));
            if let Some(ledger) =
                self.sessions.ledger.as_mut().filter(|_| forgets && command.author == Founding::AUTHOR)
            {
                ledger.forget_runs();
            }
            if !self.sessions.decide_on_branch(entry, command, membership) && !counts_twice {
                break;
            }
            last = Some(entry.index);
        }
        if let Some(own) = own {
            self.settle_up_to(own);
        }
        let last = last.filter(|_| !self.config.witness)?;
        Some(Batch { entries: self.log.share_between(first, last), rejection: None })
    }

    /// Applies the next command, together with the following ones that also count and have the same rejection. Returns
    /// `None` if the command is a duplicate.
    fn apply_commands(&mut self) -> Option<Batch> {
        let first = self.applied.next();
        let Self { log, sessions, config, .. } = self;
        // The same configuration applies to all of them, because the batch ends before any other kind of entry.
        let members = &log.membership_at(first).members;
        let (mut author, mut session, mut rejection) = (None, None, None);
        let (mut last, mut own, mut shared) = (self.applied, None, None);
        for entry in log.entries_between(first, self.commit) {
            let Payload::Command(command) = &entry.payload else { break };
            if author != Some(command.author) {
                author = Some(command.author);
                session = sessions.of_mut(command.author);
                let permission = members.get(&command.author).map(|member| member.permission);
                rejection = (permission <= Some(Permission::Viewer)).then_some(Rejection::NotPermitted);
            }
            if shared.is_some_and(|shared| shared != rejection) {
                break;
            }
            let decision = Decision { index: entry.index, rejection };
            let counts = session.as_mut().is_some_and(|session| session.decide(command.serial, entry.time, decision));
            if !counts && !config.applies_duplicates() {
                break;
            }
            (last, shared) = (entry.index, Some(rejection));
            own = own.max((command.author == self.id).then_some(command.serial));
        }
        self.applied = last.max(first);
        if let Some(own) = own {
            self.settle_up_to(own);
        }
        // A witness tracks which commands count, but has no state machine.
        let rejection = shared.filter(|_| !self.config.witness)?;
        Some(Batch { entries: self.log.share_between(first, last), rejection })
    }
}
