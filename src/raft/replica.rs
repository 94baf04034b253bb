//! Follows a committed log without taking part in consensus.

use super::{Applied, ClientSessions, Decision, Entry, LogIndex, LogTime, Membership, Payload, Rejection, Snapshot};

/// The room's own part of the state, which decides what each command counts for.
#[derive(Debug, Default)]
pub(crate) struct Replica {
    pub index: LogIndex,
    pub time: LogTime,
    pub membership: Membership,
    sessions: ClientSessions,
}

impl Replica {
    pub fn at(snapshot: &Snapshot) -> Self {
        let (membership, sessions) = (snapshot.membership.clone(), snapshot.sessions.clone());
        Self { index: snapshot.position.index, time: snapshot.time, membership, sessions }
    }

    /// Applies the next entry as a node does. Returns its command, unless that is a duplicate.
    pub fn apply(&mut self, entry: Entry) -> Option<Applied> {
        let Entry { term, index, time, .. } = entry;
        (self.index, self.time) = (index, time);
        match entry.payload {
            Payload::Command(ref command) if term.is_branching() => {
                let counts = self.sessions.decide_on_branch(&entry, command, &self.membership);
                counts.then(|| Applied { index, term, time, command: command.as_given(term), rejection: None })
            }
            Payload::Membership(membership) => {
                self.sessions.configure(&membership, time);
                self.membership = *membership;
                None
            }
            Payload::Command(command) => {
                let rejection = (!self.membership.may_edit(command.author)).then_some(Rejection::NotPermitted);
                let counts =
                    self.sessions.of_mut(command.author)?.decide(command.serial, time, Decision { index, rejection });
                counts.then_some(Applied { index, term, time, command, rejection })
            }
            Payload::Empty | Payload::Mark | Payload::Agreed { .. } => None,
        }
    }
}
