//! Lets the survivor of a pair go on alone, and brings its partner back afterwards.
//!
//! The survivor starts a branch of the log, which always wins. A node on an earlier branch empties its log and joins
//! again with the same identity. Its own commands that the survivor lacks go back into its outbox, in the same write.

use super::{components::*, history::History, rules::RoomRules};
use crate::{
    raft::{Ballot, Durable, LogIndex, Moment, Node, NodeId, Permission, Serial, Term},
    room::Rejoin,
    wire::{Branch, Expiring, Notice, is_from_room},
};
use bevy_ecs::prelude::*;
use std::{cell::LazyCell, collections::BTreeMap, time::Duration};

/// If the driver doesn't run for this long, it was this node that was gone, and not its partner.
const SLEEP_MIN: Duration = Duration::from_secs(5);
const ASK_INTERVAL: Duration = Duration::from_millis(200);

/// What this node knows about other branches.
#[derive(Component, Default)]
pub struct Branches {
    last_step: Moment,
    /// Only a leader's silence that began after this counts.
    awake_since: Moment,
    /// A node on a later branch, and when it may be asked about that again.
    ahead: Option<NodeId>,
    ask_at: Moment,
    answer: Option<Branch>,
    has_warned: bool,
    /// What replaces this node's store. The consensus world takes it after the step.
    pub replacement: Option<(Durable, Rejoin)>,
}

impl Branches {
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

/// Goes on alone once the leader has been silent for long enough. That needs a leader that this process has heard: a
/// player who has just restarted is more likely the one who was missing.
pub fn go_on_alone(
    clock: Res<Clock>,
    mut nodes: Query<(&mut ConsensusNode, &mut Branches, &RoomRules, &History, &Sessions)>,
) {
    for (mut node, mut branches, rules, history, sessions) in &mut nodes {
        if clock.now >= std::mem::replace(&mut branches.last_step, clock.now) + SLEEP_MIN {
            branches.awake_since = clock.now;
        }
        let Some(patience) = rules.current.alone_after_ms.map(|time| Duration::from_millis(time.into())) else {
            continue;
        };
        let is_due =
            history.heard_at.is_some_and(|heard| heard >= branches.awake_since && clock.now >= heard + patience);
        // A node that is still joining would drop most of the game.
        let is_complete = node.0.last() >= history.first_commit();
        if let Some(partner) = node.0.missing_partner().filter(|_| is_due && is_complete)
            && !is_present(&sessions.lock(), partner, clock.now)
            && node.0.go_on_alone(clock.now)
        {
            tracing::warn!("the room's leader {partner} has been silent for {patience:?}; going on without it");
        }
    }
}

/// Asks about later branches and answers such questions. Prepares to leave this branch once the state machine is done
/// with it.
pub fn follow(
    clock: Res<Clock>,
    mut nodes: Query<(&mut ConsensusNode, &mut Branches, &RoomRules, &Notices, &Sessions, &Bridge, &Shutdown)>,
) {
    for (mut node, mut branches, rules, notices, sessions, bridge, shutdown) in &mut nodes {
        if let Some(ahead) = branches.ahead.take().filter(|_| clock.now >= branches.ask_at) {
            branches.ask_at = clock.now + ASK_INTERVAL;
            let _ = sessions.lock().send(ahead, Notice::AskForBranch.payload());
        }
        // The asking node gives up its log after an answer, so a node that is leaving sends none.
        let is_staying = shutdown.asked_at.is_none() && shutdown.leaving_since.is_none() && !shutdown.done;
        let start = LazyCell::new(|| (is_staying && node.0.term().branch() > 0).then(|| node.0.start_of_branch())?);
        for (from, permission, notice) in &notices.0 {
            match notice {
                Notice::AskForBranch => {
                    let answer = start.map(|first| Notice::Branch(describe_branch(&node.0, first, *from)));
                    answer.into_iter().for_each(|answer| _ = sessions.lock().send(*from, answer.payload()));
                }
                Notice::Branch(branch) if permission.may_edit() => branches.answer = Some(*branch),
                _ => {}
            }
        }
        let is_later = |branch: &Branch| branch.term.branch() > node.0.term().branch() && branch.term.is_valid();
        branches.answer = branches.answer.filter(|branch| is_later(branch) && may_leave_branch(&node.0, rules));
        let Some(branch) = branches.answer.filter(|_| is_staying) else { continue };
        if node.0.last() == LogIndex(0) {
            node.0.enter_branch(clock.now, branch.term);
            clock.waker.wake_by_ref();
        } else if bridge.0.shared.is_log_drained() {
            branches.replacement = Some(leave_branch(&node.0, branch));
        }
    }
}

fn describe_branch(node: &Node, first: LogIndex, member: NodeId) -> Branch {
    let (session, last) = node.session_of(member).unzip();
    Branch { term: node.term(), first, session, last: last.flatten() }
}

/// Returns the store with which a node joins a branch. Its commands keep their serials, so each still counts only once.
fn leave_branch(node: &Node, branch: Branch) -> (Durable, Rejoin) {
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
    (Durable { ballot, session: branch.session, outbox, last_serial, ..Durable::default() }, rejoin)
}
