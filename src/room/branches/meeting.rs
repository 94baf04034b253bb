//! Decides when a node founds a branch, and when it moves to a better one.

mod company;
mod trail;

pub use trail::Trail;

use super::neighbours::Neighbours;
use crate::{
    link::PeerSessions,
    raft::{LogIndex, Moment, Node, NodeId, Role, Rule},
    wire::{Ask, Notice, Rank, Stance, Welcome, Where},
};
use std::{collections::BTreeMap, time::Duration};

/// If the driver doesn't run for this long, it was this node that was gone, and not its leader.
const SLEEP_MIN: Duration = Duration::from_secs(5);
/// How long a node needs to learn who is with it, after its leader has changed.
const COUNTING: Duration = Duration::from_millis(600);
/// The shortest time between two moves. Without it, nodes that reach only some of the others may never come to rest.
const MOVE_INTERVAL: Duration = Duration::from_secs(3);
const ASK_INTERVAL: Duration = Duration::from_millis(200);
/// How long a rank keeps its count of work during a meeting. If both groups play, a count that grew could change the winner.
const COUNT_LIFETIME: Duration = Duration::from_secs(10);
/// The number of terms in which a node looks for entries that its new branch has too.
const TERMS_MAX: usize = 40;
/// After this multiple of the room's patience, a node no longer waits for an election or for another founder.
const PATIENCE_FACTOR_MAX: u32 = 4;

#[derive(Default)]
pub struct Meeting {
    pub neighbours: Neighbours,
    pub company: company::Company,
    pub trail: Trail,
    /// Whether the game's director has systems. `None` until the state machine or an editor has said so.
    pub has_director: Option<bool>,
    ticket: u64,
    /// This branch's work when a meeting began, and until when that counts.
    counted: Option<(u64, Moment)>,
    /// The leader in the last step, and since when it has been this one or none.
    leader: (Option<NodeId>, Moment),
    last_step: Moment,
    /// Only a leader's silence that began after this counts.
    pub awake_since: Moment,
    /// Until then, a node that was offline is still looking for its peers.
    pub reconnects_until: Moment,
    /// Since when this node has been without a leader and asking everybody where they are.
    searching_since: Option<Moment>,
    next_move: Moment,
    next_ask: Moment,
    /// The leader whose branch this node wants to enter, with that branch's rule, and its answer.
    pub asked: Option<(NodeId, Rule)>,
    pub welcome: Option<Welcome>,
    /// The nodes that want to enter this leader's branch.
    guests: BTreeMap<NodeId, Guest>,
}

struct Guest {
    ask: Ask,
    since: Moment,
    welcome: Option<LogIndex>,
    waits_for_answer: bool,
}

impl Meeting {
    /// Starts over on another branch, or at the start.
    pub fn begin(&mut self, now: Moment, ticket: u64, has_moved: bool) {
        (self.ticket, self.leader, self.last_step) = (ticket, (None, now), now);
        (self.asked, self.welcome, self.searching_since) = (None, None, None);
        self.next_move = if has_moved { now + MOVE_INTERVAL } else { now };
        self.counted = None;
        self.guests.clear();
        self.neighbours.hurry();
    }

    /// Follows the node's leader. Call this in every step.
    pub fn observe(&mut self, now: Moment, node: &Node) {
        let has_slept = now >= std::mem::replace(&mut self.last_step, now) + SLEEP_MIN;
        if has_slept || self.leader.0 != node.leader() {
            (self.leader, self.searching_since) = ((node.leader(), now), None);
            self.reconnects_until = now;
            self.guests.clear();
        }
        if has_slept {
            // A leader believes in its majority for a while.
            let leads = node.role() == Role::Leader;
            self.awake_since = if leads { now + node.config().election_timeout_max } else { now };
        }
    }

    /// Returns the work for this node's rank.
    pub fn count_work(&mut self, now: Moment, node: &Node, work: u64) -> u64 {
        let has_rival = self.neighbours.rivals(now, node).next().is_some();
        let counted = self.counted.filter(|(_, until)| now < *until).unwrap_or((work, now + COUNT_LIFETIME));
        let is_leading = node.role() == Role::Leader && self.has_counted(now, node);
        self.counted = (has_rival && is_leading).then_some(counted);
        self.counted.map_or(work, |(work, _)| work)
    }

    /// Returns the part of a world's work that comes before rulings in its rank.
    pub fn directed(&self, work: u64) -> u64 {
        if self.has_director() { work } else { 0 }
    }

    pub fn has_director(&self) -> bool {
        self.has_director == Some(true)
    }

    pub fn note_offline(&mut self, now: Moment, rule: Rule) {
        self.reconnects_until = now + rule.patience() * PATIENCE_FACTOR_MAX;
    }

    /// Returns how long the node has had its leader, or none.
    pub fn waited(&self, now: Moment) -> Duration {
        now - self.leader.1
    }

    /// Returns whether a node without a leader asks all peers where they are. Most elections are over before that.
    pub fn searches(&mut self, now: Moment, node: &Node, rule: Rule) -> bool {
        let has_reason = self.waited(now) >= rule.patience() / 3 || self.neighbours.rivals(now, node).next().is_some();
        if node.leader().is_none() && has_reason {
            self.searching_since.get_or_insert(now);
        }
        self.searching_since.is_some()
    }

    /// Returns whether it is this node's turn to found a branch.
    pub fn should_found(&self, now: Moment, node: &Node, own: &Where, rule: Rule) -> bool {
        let mut founders = self.neighbours.fellows(now, node).filter(|(_, it)| it.may_found);
        let is_first = own.stance == Stance::Stranded
            && self.has_counted(now, node)
            && self.better_branch(now, node, own, own.rank).is_none()
            && founders.all(|(peer, it)| (it.last, peer) < (own.last, node.id()));
        let factor = if is_first { 1 } else { PATIENCE_FACTOR_MAX };
        own.may_found
            && node.leader().is_none()
            && self.welcome.is_none()
            && self.waited(now) >= rule.patience() * factor
    }

    fn has_counted(&self, now: Moment, node: &Node) -> bool {
        let since = if node.leader().is_some() { Some(self.leader.1) } else { self.searching_since };
        since.is_some_and(|since| now >= since + COUNTING)
    }

    /// Returns the leader of the best branch above `rank`, and its rule.
    fn better_branch(&self, now: Moment, node: &Node, own: &Where, rank: Rank) -> Option<(NodeId, Rule)> {
        let better = self.neighbours.rivals(now, node).filter(|(_, it)| it.rank > rank && !is_disputed(own, it));
        better.max_by_key(|(_, it)| it.rank).and_then(|(leader, it)| Some((leader, it.rule?)))
    }

    /// Asks the leader of a better branch to take this node. A follower uses its own leader's count.
    pub fn ask(&mut self, now: Moment, node: &Node, own: &Where, sessions: &mut PeerSessions) {
        let rank = match own.stance {
            _ if own.rule.is_none() => Some(own.rank),
            Stance::Following => {
                let mut leaders = self.neighbours.fellows(now, node).filter(|(_, it)| it.stance == Stance::Leading);
                leaders.find(|(peer, _)| node.leader() == Some(*peer)).map(|(_, it)| it.rank)
            }
            _ => self.has_counted(now, node).then_some(own.rank),
        };
        let rank = rank.filter(|_| now >= self.next_move);
        let best = rank.and_then(|rank| self.better_branch(now, node, own, rank));
        if std::mem::replace(&mut self.asked, best) != best {
            self.welcome = None;
        }
        if let Some(((leader, _), rank)) = best.zip(rank).filter(|_| now >= self.next_ask) {
            self.next_ask = now + ASK_INTERVAL;
            let ends = node.ends_of_terms().take(TERMS_MAX).collect();
            let ask = Ask { ticket: self.ticket, rank, ends, recent: self.trail.starts(now) };
            let _ = sessions.send(leader, Notice::Ask(ask).payload());
        }
    }

    pub fn hear_welcome(&mut self, from: NodeId, node: &Node, welcome: Welcome) {
        let is_other = welcome.term.is_branching() && welcome.term.branch() != node.term().branch();
        if is_other && welcome.ticket == self.ticket && self.asked.is_some_and(|(leader, _)| leader == from) {
            self.welcome = Some(welcome);
        }
    }

    pub fn hear_ask(&mut self, now: Moment, from: NodeId, node: &Node, ask: &Ask) {
        let Some(member) = node.membership().members.get(&from).filter(|_| node.role() == Role::Leader) else { return };
        let new = || Guest { ask: ask.clone(), since: now, welcome: None, waits_for_answer: true };
        let guest = self.guests.entry(from).or_insert_with(new);
        if guest.ask.ticket == ask.ticket && guest.welcome.is_none_or(|welcome| welcome == member.session) {
            (guest.ask, guest.waits_for_answer) = (ask.clone(), true);
        } else if now >= guest.since + MOVE_INTERVAL {
            *guest = new();
        }
    }

    /// Returns whether a guest waits for its welcome.
    pub fn is_hosting(&self) -> bool {
        self.guests.values().any(|guest| guest.waits_for_answer)
    }

    /// Welcomes the guests from worse branches, unless this leader wants to move itself.
    pub fn host(&mut self, now: Moment, node: &mut Node, own: &Where, sessions: &mut PeerSessions) {
        self.guests.retain(|guest, _| node.membership().members.contains_key(guest));
        for (peer, guest) in self.guests.iter_mut().filter(|(_, guest)| guest.waits_for_answer) {
            let Ask { ticket, rank, ref ends, ref recent } = guest.ask;
            match guest.welcome {
                _ if self.asked.is_some() || rank >= own.rank || own.rule.is_none() => guest.waits_for_answer = false,
                None => guest.welcome = node.welcome(now, *peer),
                Some(index) if index <= node.commit() => {
                    let shared = node.last_shared(ends).filter(|shared| shared.index < index);
                    // Without the agreement, the guest would never compare its own state with the snapshot.
                    let shared = shared.filter(|_| node.is_snapshot_agreed_by(node.commit()));
                    let is_recent_split = Trail::is_shared(recent, self.trail.positions().chain(node.ends_of_terms()));
                    let welcome = Welcome { ticket, term: node.term(), index, shared, is_recent_split };
                    let _ = sessions.send(*peer, Notice::Welcome(welcome).payload());
                    guest.waits_for_answer = false;
                }
                Some(_) => {}
            }
        }
    }
}

/// Returns whether two branches have renewed the invitations equally often, but differently. Either may have removed
/// somebody, so they stay apart until an owner renews again.
pub fn is_disputed(own: &Where, other: &Where) -> bool {
    own.rank.epoch > 0 && own.rank.epoch == other.rank.epoch && own.invitations != other.invitations
}
