//! Client sessions: the table that makes each command count exactly once (§6.3).
//!
//! A session begins with the entry that admits a node and ends with the one that removes it. It also ends, and a new
//! one begins, when the node gains or loses the permission to edit. Serials never start over, so a command of an
//! earlier session can't be mistaken for one of the current session.

use crate::raft::{Ledger, LogIndex, LogTime, Membership, NodeId, Serial};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};

/// The number of outcomes remembered for each author.
pub const RECENT_MAX: usize = 32;

/// The table of client sessions. It is part of the room's state, and identical on every replica.
///
/// A command counts if its serial follows its author's last one, or if it is the first of its session. Leaders don't
/// append any other commands. A lower serial means a duplicate. A greater one means that an earlier command is missing,
/// and both will be sent again. Commands that don't count have no effect, so each command counts once and in its
/// author's order.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ClientSessions {
    members: BTreeMap<NodeId, Session>,
    /// Only rooms in which any group goes on have one. Their snapshots encode it after everything else.
    #[serde(skip)]
    pub(in crate::raft) ledger: Option<Box<Ledger>>,
}

/// The session of one member.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(in crate::raft) struct Session {
    /// The entry that admitted the member.
    pub opened: LogIndex,
    /// The last command that counted.
    pub last: Option<Serial>,
    /// The log time of the last command, or of the start of the session.
    pub used: LogTime,
    /// The latest outcomes, oldest first.
    recent: VecDeque<(Serial, Decision)>,
}

/// The outcome of a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Decision {
    /// The index of the command's entry.
    pub index: LogIndex,
    /// Why the command has no effect, or `None` if it has one.
    pub rejection: Option<Rejection>,
}

/// Why a committed command has no effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, thiserror::Error)]
#[non_exhaustive]
pub enum Rejection {
    /// The author is a viewer.
    #[error("you can only view this room; ask its owner for permission to edit")]
    NotPermitted,
}

impl ClientSessions {
    pub(in crate::raft) fn of(&self, member: NodeId) -> Option<&Session> {
        self.members.get(&member)
    }

    /// Opens and closes sessions according to a committed configuration.
    pub(crate) fn configure(&mut self, membership: &Membership, time: LogTime) {
        let opened = |node: &NodeId| membership.members.get(node).map(|member| member.session);
        self.members.retain(|node, session| opened(node) == Some(session.opened));
        for (node, member) in &membership.members {
            self.members.entry(*node).or_insert_with(|| Session {
                opened: member.session,
                last: None,
                used: time,
                recent: VecDeque::new(),
            });
        }
    }

    pub(in crate::raft) fn of_mut(&mut self, member: NodeId) -> Option<&mut Session> {
        self.members.get_mut(&member)
    }

    /// Returns the last command of a member's session.
    #[cfg(feature = "disk")]
    pub(crate) fn last_of(&self, member: NodeId) -> Option<Serial> {
        self.of(member)?.last
    }

    /// Decides whether a command counts, as [`Session::decide`] does. A stranger's command doesn't.
    #[cfg(feature = "disk")]
    pub(crate) fn decide(&mut self, author: NodeId, serial: Serial, time: LogTime, decision: Decision) -> bool {
        self.of_mut(author).is_some_and(|session| session.decide(serial, time, decision))
    }

    /// Returns the last command of each session that has any.
    pub(in crate::raft) fn last_serials(&self) -> impl Iterator<Item = (NodeId, Serial)> {
        self.members.iter().filter_map(|(member, session)| Some((*member, session.last?)))
    }

    /// Returns the largest number of outcomes remembered for any member.
    pub(in crate::raft) fn recent(&self) -> usize {
        self.members.values().map(|session| session.recent.len()).max().unwrap_or_default()
    }

    /// Returns whether this table is valid for a room with the given configuration.
    pub(in crate::raft) fn is_valid(&self, membership: &Membership) -> bool {
        let is_valid = |session: &Session| {
            let serials = session.recent.iter().map(|(serial, _)| *serial);
            session.recent.len() <= RECENT_MAX
                && session.last.is_none_or(|last| last <= Serial::MAX)
                && serials.clone().next_back() == session.last
                && serials.clone().zip(serials.skip(1)).all(|(one, next)| one.0.checked_add(1) == Some(next.0))
        };
        let opened = self.members.iter().map(|(node, session)| (*node, session.opened));
        opened.eq(membership.members.iter().map(|(node, member)| (*node, member.session)))
            && self.members.values().all(is_valid)
            && self.ledger.as_deref().is_none_or(Ledger::is_valid)
    }
}

impl Session {
    /// Decides whether a command counts. If so, remembers the command and its outcome.
    pub fn decide(&mut self, serial: Serial, time: LogTime, decision: Decision) -> bool {
        if self.last.is_some_and(|last| last.0.checked_add(1) != Some(serial.0)) {
            return false;
        }
        self.last = Some(serial);
        self.used = time;
        if self.recent.len() == RECENT_MAX {
            self.recent.pop_front();
        }
        self.recent.push_back((serial, decision));
        true
    }

    /// Returns the outcome of a command, or `None` if it isn't remembered.
    pub fn decision(&self, serial: Serial) -> Option<Decision> {
        self.recent.iter().find(|(recent, _)| *recent == serial).map(|(_, decision)| *decision)
    }
}

/// Each member's last command in a leader's log, committed or not.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::raft) struct Appended {
    members: BTreeMap<NodeId, (LogIndex, Option<Serial>)>,
}

impl Appended {
    pub fn new(sessions: &ClientSessions) -> Self {
        Self { members: sessions.members.iter().map(|(node, it)| (*node, (it.opened, it.last))).collect() }
    }

    /// Opens and closes sessions according to a new configuration.
    pub fn configure(&mut self, membership: &Membership) {
        let opened = |node: &NodeId| membership.members.get(node).map(|member| member.session);
        self.members.retain(|node, (session, _)| opened(node) == Some(*session));
        for (node, member) in &membership.members {
            self.members.entry(*node).or_insert((member.session, None));
        }
    }

    /// Returns the last command in a member's session, or `None` if the session is over or has no command.
    pub fn last(&self, member: NodeId, session: LogIndex) -> Option<Serial> {
        self.members.get(&member).filter(|(opened, _)| *opened == session).and_then(|(_, last)| *last)
    }

    /// Returns whether this is the member's current session.
    pub fn holds(&self, member: NodeId, session: LogIndex) -> bool {
        self.members.get(&member).is_some_and(|(opened, _)| *opened == session)
    }

    /// Records that a command has been appended.
    pub fn append(&mut self, author: NodeId, serial: Serial) {
        if let Some((_, last)) = self.members.get_mut(&author) {
            *last = (*last).max(Some(serial));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raft::{Member, Permission, Standing};

    const A: NodeId = NodeId(7);

    fn membership(members: &[(NodeId, u64)]) -> Membership {
        let member = |session| Member {
            standing: Standing::Voter,
            permission: Permission::Editor,
            key: [0; 32],
            session: LogIndex(session),
        };
        let members = members.iter().map(|(node, session)| (*node, member(*session))).collect();
        Membership { members, ..Membership::default() }
    }

    fn decide(sessions: &mut ClientSessions, author: NodeId, serial: u64) -> bool {
        let decision = Decision { index: LogIndex(serial * 10), rejection: None };
        sessions.of_mut(author).is_some_and(|it| it.decide(Serial(serial), LogTime(serial), decision))
    }

    #[test]
    fn the_first_command_of_a_session_counts_and_then_only_the_next() {
        let mut sessions = ClientSessions::default();
        sessions.configure(&membership(&[(A, 1)]), LogTime(0));
        let counted = [5, 4, 5, 7, 6, 7].map(|serial| decide(&mut sessions, A, serial));
        assert_eq!(counted, [true, false, false, false, true, true]);
        assert_eq!(sessions.of(A).and_then(|session| session.last), Some(Serial(7)));
    }

    #[test]
    fn each_member_counts_separately_and_strangers_do_not_count() {
        let mut sessions = ClientSessions::default();
        sessions.configure(&membership(&[(A, 1), (NodeId(8), 4)]), LogTime(0));
        assert!(decide(&mut sessions, A, 1) && decide(&mut sessions, NodeId(8), 1));
        assert!(!decide(&mut sessions, NodeId(9), 1));
    }

    #[test]
    fn a_session_ends_with_the_membership() {
        let mut sessions = ClientSessions::default();
        sessions.configure(&membership(&[(A, 1)]), LogTime(0));
        decide(&mut sessions, A, 1);
        sessions.configure(&membership(&[(A, 1)]), LogTime(5));
        assert_eq!(sessions.of(A).map(|session| session.last), Some(Some(Serial(1))));
        sessions.configure(&membership(&[(A, 9)]), LogTime(5));
        assert_eq!(sessions.of(A).map(|session| (session.last, session.used)), Some((None, LogTime(5))));
        sessions.configure(&membership(&[]), LogTime(6));
        assert_eq!(sessions, ClientSessions::default());
    }

    #[test]
    fn the_latest_outcomes_are_remembered() {
        let mut sessions = ClientSessions::default();
        sessions.configure(&membership(&[(A, 1)]), LogTime(0));
        (1..=100).for_each(|serial| assert!(decide(&mut sessions, A, serial)));
        let decision = |serial| sessions.of(A).and_then(|session| session.decision(Serial(serial)));
        assert_eq!(decision(100), Some(Decision { index: LogIndex(1_000), rejection: None }));
        assert_eq!((decision(69).is_some(), decision(68)), (true, None));
        assert!(sessions.is_valid(&membership(&[(A, 1)])) && !sessions.is_valid(&membership(&[(A, 2)])));
    }
}
