//! Where this node's peers are. A room with one leader that everybody follows exchanges no notices about that.

use crate::{
    link::PeerSessions,
    raft::{BranchMutant, InvitationKeys, Moment, Node, NodeId, Permission, Role, Rule},
    wire::{Notice, Rank, Stance, Where},
};
use std::{collections::BTreeMap, time::Duration};

const ASK_INTERVAL: Duration = Duration::from_millis(400);
/// How long a peer's word counts.
const FRESH: Duration = Duration::from_millis(1_500);

#[derive(Default)]
pub struct Neighbours(BTreeMap<NodeId, Neighbour>);

#[derive(Default)]
struct Neighbour {
    /// Its last notice, and when that is too old. A viewer's is too old at once.
    heard: Option<(Where, Moment)>,
    waits_for_answer: bool,
    next_notice: Moment,
}

impl Neighbours {
    pub fn hear(&mut self, now: Moment, from: NodeId, permission: Permission, place: Where) {
        let neighbour = self.0.entry(from).or_default();
        neighbour.heard = Some((place, if permission.may_edit() { now + FRESH } else { now }));
        neighbour.waits_for_answer |= place.wants_answer;
    }

    /// Returns the editors and witnesses that have said recently where they are.
    pub fn editors(&self, now: Moment) -> impl Iterator<Item = (NodeId, &Where)> + Clone {
        self.0.iter().filter_map(move |(peer, it)| Some((*peer, &it.heard.as_ref().filter(|it| now < it.1)?.0)))
    }

    /// Returns those of them that lead other branches with the rule.
    pub fn rivals(&self, now: Moment, node: &Node) -> impl Iterator<Item = (NodeId, &Where)> + use<'_> {
        let own = node.term().branch();
        self.editors(now)
            .filter(move |(_, it)| it.rank.branch != own && it.stance == Stance::Leading && it.rule.is_some())
    }

    /// Returns those of them that are on this node's branch.
    pub fn fellows(&self, now: Moment, node: &Node) -> impl Iterator<Item = (NodeId, &Where)> + use<'_> {
        let own = node.term().branch();
        self.editors(now).filter(move |(_, it)| it.rank.branch == own)
    }

    /// Lets the next notices go out at once.
    pub fn hurry(&mut self) {
        self.0.values_mut().for_each(|neighbour| neighbour.next_notice = Moment::ZERO);
    }

    /// Answers the peers that have asked, and asks those for which `asks` returns `true`.
    pub fn exchange(
        &mut self,
        now: Moment,
        node: &Node,
        own: Where,
        sessions: &mut PeerSessions,
        asks: impl Fn(NodeId) -> bool,
    ) {
        self.0.retain(|peer, _| node.membership().members.contains_key(peer) || sessions.stats(*peer).is_some());
        for peer in sessions.linked().collect::<Vec<_>>() {
            let neighbour = self.0.entry(peer).or_default();
            let wants_answer = asks(peer);
            if now < neighbour.next_notice || !(std::mem::take(&mut neighbour.waits_for_answer) || wants_answer) {
                continue;
            }
            neighbour.next_notice = now + if wants_answer { ASK_INTERVAL } else { ASK_INTERVAL / 4 };
            let _ = sessions.send(peer, Notice::Where(Where { wants_answer, ..own }).payload());
        }
    }

    /// Returns where this node is, with the rank of its branch as it counts it itself.
    pub fn locate(
        &self,
        now: Moment,
        node: &Node,
        rule: Option<Rule>,
        keys: InvitationKeys,
        may_found: bool,
        work: u64,
    ) -> Where {
        let stance = self.stance(now, node);
        let mut rank = Rank { epoch: keys.epoch, branch: node.term().branch(), ..Rank::default() };
        // Without the rule, or stranded for good, a node gives way to any branch.
        if let Some(rule) = rule.filter(|_| may_found || stance != Stance::Stranded) {
            rank.editors = u16::try_from(self.count_editors(now, node)).unwrap_or(u16::MAX);
            if !rule.drops_commands {
                rank.rulings = node.ledger().and_then(|it| it.chronicle.as_ref()).map_or(0, |it| it.ruling_count);
                rank.work = work;
            } else if rule.even_offline {
                rank.snapshot = node.snapshot_index();
            }
            rank.generation = node.ledger().map_or(0, |ledger| ledger.generation);
            rank.has_leader = node.leader().is_some();
        }
        if node.errs(BranchMutant::RankWithoutEpoch) {
            rank.epoch = 0;
            rank.rulings = 0;
        }
        let [commit, last] = [node.commit(), node.last()].map(|index| node.position_at(index).unwrap_or_default());
        let (invitations, may_vote) = (keys.fingerprint(), node.may_vote());
        Where {
            rule,
            rank,
            invitations,
            stance,
            commit,
            last,
            may_found,
            may_vote,
            is_carrying: false,
            wants_answer: false,
        }
    }

    fn stance(&self, now: Moment, node: &Node) -> Stance {
        let heard = self.fellows(now, node).map(|(peer, it)| (peer, it.may_vote)).chain([(node.id(), node.may_vote())]);
        let voters = heard.filter(|(peer, may_vote)| *may_vote && node.membership().is_voter(*peer));
        match node.leader() {
            Some(leader) if leader == node.id() => Stance::Leading,
            Some(_) => Stance::Following,
            None if voters.count() * 2 > node.membership().voters().count() => Stance::Electing,
            None => Stance::Stranded,
        }
    }

    /// A leader also counts stranded nodes that would lose nothing by coming. So a group follows its founder.
    fn count_editors(&self, now: Moment, node: &Node) -> usize {
        if node.errs(BranchMutant::RankWithoutEditors) {
            return 1;
        }
        let leads = node.role() == Role::Leader;
        let is_coming = |it: &Where| leads && it.stance == Stance::Stranded && node.continues(it.commit);
        let heard = self.editors(now).filter(|(_, it)| it.rank.branch == node.term().branch() || is_coming(it));
        let others =
            node.membership().members.iter().filter(|(peer, it)| **peer != node.id() && it.permission.may_edit());
        1 + others.filter(|(peer, _)| node.is_proven(**peer)).count() + heard.filter(|it| !node.is_proven(it.0)).count()
    }
}
