//! Lets the survivor of a pair go on alone, and brings its partner back afterwards.
//!
//! The survivor starts a branch of the log, which always wins. A node on an earlier branch empties its log and joins
//! again with the same identity. Its own commands that the survivor lacks go back into its outbox, in the same write.
//! Pairs have no ledger, and their own notices.

use super::{BranchingItem, Replacement};
use crate::{
    raft::{Ballot, Durable, LogIndex, Moment, Node, NodeId, Permission, Serial, Term},
    room::{
        Rejoin,
        systems::{RoomRules, is_present},
    },
    wire::{Branch, Expiring, Notice, is_from_room},
};
use std::{cell::LazyCell, collections::BTreeMap, time::Duration};

const ASK_INTERVAL: Duration = Duration::from_millis(200);

#[derive(Default)]
pub struct Pair {
    /// A node on a later branch, and when it may be asked about that again.
    ahead: Option<NodeId>,
    ask_at: Moment,
    answer: Option<Branch>,
    has_warned: bool,
}

impl Pair {
    /// Returns whether the node may see a message with this term.
    pub fn admit(&mut self, node: &Node, rules: &RoomRules, from: NodeId, permission: Permission, term: Term) -> bool {
        let (own, other) = (node.term().branch(), term.branch());
        if other <= own || !permission.may_edit() {
            return other >= own;
        }
        if may_leave_branch(node, rules) {
            self.ahead = Some(from);
        } else if !std::mem::replace(&mut self.has_warned, true) {
            tracing::warn!("{from} has gone on alone, which this room's rules don't allow; its game is ignored");
        }
        false
    }
}

/// A voter gives up its log only in a room with that rule. Other nodes may not have received the rule yet.
fn may_leave_branch(node: &Node, rules: &RoomRules) -> bool {
    rules.current.alone_after_ms.is_some() || !node.membership().is_voter(node.id())
}

impl BranchingItem<'_, '_> {
    /// Asks about later branches and answers such questions. Leaves this branch once the state machine is done with it.
    pub(super) fn follow_pair(&mut self, now: Moment) {
        if self.branches.has_rule(&self.node.0) {
            return;
        }
        self.go_on_alone(now);
        let (node, pair) = (&mut self.node.0, &mut self.branches.pair);
        if let Some(ahead) = pair.ahead.take().filter(|_| now >= pair.ask_at) {
            pair.ask_at = now + ASK_INTERVAL;
            let _ = self.sessions.lock().send(ahead, Notice::AskForBranch.payload());
        }
        let start = LazyCell::new(|| (node.term().branch() > 0).then(|| node.start_of_branch())?);
        for (from, permission, notice) in &self.notices.0 {
            match notice {
                Notice::AskForBranch => {
                    let answer = start.map(|first| Notice::Branch(describe_branch(node, first, *from)));
                    answer.into_iter().for_each(|answer| _ = self.sessions.lock().send(*from, answer.payload()));
                }
                Notice::Branch(branch) if permission.may_edit() => pair.answer = Some(*branch),
                _ => {}
            }
        }
        let is_later = |branch: &Branch| branch.term.branch() > node.term().branch() && branch.term.is_valid();
        pair.answer = pair.answer.filter(|branch| is_later(branch) && may_leave_branch(node, self.rules));
        let Some(branch) = pair.answer else { return };
        if node.last() == LogIndex(0) {
            node.enter_branch(now, branch.term);
        } else if self.bridge.0.shared.is_log_drained() {
            self.branches.replacement = Some(leave_branch(node, branch));
        }
    }

    /// Goes on alone once the leader has been silent for long enough. That needs a leader that this process has heard:
    /// a player who has just restarted is more likely the one who was missing.
    fn go_on_alone(&mut self, now: Moment) {
        let Some(patience) = self.rules.current.alone_after_ms.map(|time| Duration::from_millis(time.into())) else {
            return;
        };
        let (node, awake_since) = (&mut self.node.0, self.branches.meeting.awake_since);
        let is_due = self.history.heard_at.is_some_and(|heard| heard >= awake_since && now >= heard + patience);
        // A node that is still joining would drop most of the game.
        let is_complete = node.last() >= self.history.first_commit();
        if let Some(partner) = node.missing_partner().filter(|_| is_due && is_complete)
            && !is_present(&self.sessions.lock(), partner, now)
            && node.go_on_alone(now)
        {
            tracing::warn!("the room's leader {partner} has been silent for {patience:?}; going on without it");
        }
    }
}

fn describe_branch(node: &Node, first: LogIndex, member: NodeId) -> Branch {
    let (session, last) = node.session_of(member).unzip();
    Branch { term: node.term(), first, session, last: last.flatten() }
}

/// Returns the store with which a node joins a branch. Its commands keep their serials, so each still counts only once.
fn leave_branch(node: &Node, branch: Branch) -> Replacement {
    let (settled, waiting) = node.waiting_commands();
    let mut outbox: BTreeMap<_, _> = waiting.map(|(serial, body)| (serial, body.clone())).collect();
    let last_serial = outbox.last_key_value().map_or(settled, |(last, _)| *last);
    let mut rejoin = Rejoin::default();
    // Without a command in the branch's session, only the index tells what the branch lacks.
    let is_same_session = branch.session == node.session_of(node.id()).map(|(session, _)| session);
    let is_lacking = |index, serial| branch.last.map_or(is_same_session || index >= branch.first, |last| serial > last);
    let mut first = None;
    for (index, serial, body) in node.settled_commands() {
        if !is_lacking(index, serial) {
            rejoin.has_gap |= branch.last.is_none() && !is_from_room(body);
            continue;
        }
        first = first.or(Some(serial));
        if let Some(expiring) = Expiring::open(body) {
            rejoin.expired += usize::from(!expiring.command.is_empty());
        } else if !is_from_room(body) {
            rejoin.repeated.push((serial, body.clone()));
        }
    }
    outbox.extend(rejoin.repeated.iter().cloned());
    let logged = first.unwrap_or(settled.next());
    let lacking = branch.last.map_or(logged, |last| last.min(last_serial).next());
    rejoin.has_gap |= lacking < logged || (branch.last.is_none() && logged > Serial(1));
    let expired = Expiring::expired();
    for serial in outbox.first_key_value().map_or(lacking, |(first, _)| lacking.min(*first)).0..=last_serial.0 {
        outbox.entry(Serial(serial)).or_insert_with(|| expired.clone());
    }
    let ballot = Ballot { term: branch.term, vote: None };
    let durable = Durable { ballot, session: branch.session, outbox, last_serial, ..Durable::default() };
    Replacement { durable, key: None, rejoin: Some(rejoin) }
}
