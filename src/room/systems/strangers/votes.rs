//! Counts the votes against players. Each node does that for itself, so the leader can't withhold any.

use crate::{
    raft::{Moment, NodeId},
    wire::Moderation,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// How long a player has to be in the room before its votes count.
const PROBATION: Duration = Duration::from_secs(30);
const VOTE_LIFETIME: Duration = Duration::from_secs(60);
/// How long an absent player still counts towards the size of the room. A short outage mustn't make a minority a majority.
const ABSENCE_MAX: Duration = Duration::from_secs(15);
const VOTES_MIN: usize = 2;

/// The progress of a [vote to remove a player](crate::replicate::Room::vote_out).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct OpenVote {
    /// The players who have voted for the removal. This includes newcomers, whose votes count only after they have been
    /// in the room for 30 seconds.
    pub voters: Vec<NodeId>,
    /// The number of votes that are needed to remove the player.
    pub needed: usize,
}

#[derive(Default)]
pub struct Votes {
    /// This node's targets, each with the end of its vote. The latest comes first.
    own: Vec<(NodeId, Moment)>,
    /// This includes the node itself.
    players: BTreeMap<NodeId, Player>,
}

struct Player {
    arrived_at: Moment,
    seen_at: Moment,
    /// Whether it has said that it plays.
    is_introduced: bool,
    targets: Vec<NodeId>,
}

impl Player {
    /// A witness looks like a player until its notice arrives. A changed program mustn't escape votes by saying nothing.
    fn is_known_to_play(&self) -> bool {
        self.is_introduced || self.seen_at >= self.arrived_at + PROBATION
    }
}

impl Votes {
    /// Casts or withdraws this node's vote.
    pub fn set(&mut self, now: Moment, target: NodeId, is_cast: bool) {
        self.own.retain(|(other, _)| *other != target);
        if is_cast {
            self.own.insert(0, (target, now + VOTE_LIFETIME));
            self.own.truncate(Moderation::VOTES_MAX);
        }
    }

    pub(super) fn own(&self) -> Vec<NodeId> {
        self.own.iter().map(|(target, _)| *target).collect()
    }

    pub(super) fn hear(&mut self, voter: NodeId, targets: &[NodeId]) {
        if let Some(player) = self.players.get_mut(&voter) {
            player.targets =
                targets.iter().copied().filter(|target| *target != voter).take(Moderation::VOTES_MAX).collect();
        }
    }

    pub(super) fn review(&mut self, now: Moment, me: NodeId, present: impl Iterator<Item = NodeId>) {
        self.players.retain(|_, player| now < player.seen_at + ABSENCE_MAX);
        for node in present {
            let newcomer = Player { arrived_at: now, seen_at: now, is_introduced: false, targets: Vec::new() };
            self.players.entry(node).or_insert(newcomer).seen_at = now;
        }
        for absent in self.players.values_mut().filter(|player| player.seen_at < now) {
            absent.targets.clear();
        }
        self.own.retain(|(_, end)| now < *end);
        self.hear(me, &self.own());
    }

    /// Notes who has said that they play.
    pub(super) fn introduce(&mut self, plays: impl Fn(NodeId) -> bool) {
        for (node, player) in &mut self.players {
            player.is_introduced |= plays(*node);
        }
    }

    /// Ends the votes against somebody who is banned, or who has turned out to be a witness.
    pub(super) fn forget(&mut self, is_no_player: impl Fn(NodeId) -> bool) {
        self.players.retain(|node, _| !is_no_player(*node));
    }

    /// Returns the votes by their targets.
    pub fn open(&self) -> BTreeMap<NodeId, OpenVote> {
        let others = self.players.len().saturating_sub(1);
        let needed = VOTES_MIN.max(others / 2 + 1);
        let targets: BTreeSet<_> = self.players.values().flat_map(|player| &player.targets).collect();
        let count = |target: &NodeId| {
            let voters = self.players.iter().filter(|(_, player)| player.targets.contains(target));
            (*target, OpenVote { voters: voters.map(|(node, _)| *node).collect(), needed })
        };
        targets.into_iter().filter(|target| self.players.contains_key(target)).map(count).collect()
    }

    /// Returns a player against whom enough votes count.
    pub(super) fn passed(&self, now: Moment) -> Option<NodeId> {
        let counts = |voter: &&NodeId| now >= self.players[voter].arrived_at + PROBATION;
        let has_majority = |vote: &OpenVote| vote.voters.iter().filter(counts).count() >= vote.needed;
        let (target, _) = self
            .open()
            .into_iter()
            .find(|(target, vote)| has_majority(vote) && self.players[target].is_known_to_play())?;
        Some(target)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn somebody_who_says_nothing_has_thirty_seconds_to_turn_out_a_witness() {
        let everybody @ [me, friend, silent] = [1, 2, 3].map(NodeId);
        let mut votes = Votes::default();
        for second in 0..=70 {
            let now = Moment::default() + Duration::from_secs(second);
            votes.set(now, silent, true);
            votes.review(now, me, everybody.into_iter().filter(|node| *node != silent || second >= 40));
            votes.hear(friend, &[silent]);
            assert_eq!(votes.passed(now), (second == 70).then_some(silent), "after {second} s");
        }
    }
}
