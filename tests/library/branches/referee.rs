//! Checks Raft's guarantees within each branch, and Log Matching across all of them.

use bevy_quorum::{
    link::in_process::Address,
    playtest::{Guest, Party},
    raft::{Entry, LogIndex, LogPosition, Node, NodeId, Role, Term},
};
use std::collections::BTreeMap;

#[derive(Default)]
pub struct Referee {
    leaders: BTreeMap<Term, Address>,
    /// Every entry, with the position before it.
    entries: BTreeMap<LogPosition, (Option<LogPosition>, Entry)>,
    /// Each branch's committed positions, with a term in which they were committed already.
    committed: BTreeMap<(u64, LogIndex), (LogPosition, Term)>,
    /// What each process had reached when it was last inspected.
    reached: BTreeMap<Address, (NodeId, Term, LogIndex)>,
    /// Each change of a player's id, term or role, for the report of a failure.
    pub history: Vec<String>,
    places: BTreeMap<Guest, (NodeId, Term, Role)>,
    /// How often a node has given up committed entries for another branch.
    pub meetings: usize,
    /// Set for stories in which twins lead a room without the rule.
    pub looks_away: bool,
}

/// Returns whether a player has no entry of its branch, or none since its leader has begun a session for it.
pub fn lacks_welcome(party: &Party, player: Guest) -> bool {
    let (id, term, last) = party.node(player, |node| (node.id(), node.term(), node.position_at(node.last())));
    let Some(last) = last.filter(|last| last.term.branch() == term.branch()) else { return true };
    let has_later_session = |leader: &Node| {
        let session = leader.membership().members.get(&id).map(|member| member.session);
        leader.role() == Role::Leader && leader.term() == term && session > Some(last.index)
    };
    party.players().into_iter().any(|other| party.node(other, has_later_session))
}

impl Referee {
    pub fn inspect(&mut self, party: &Party) {
        for player in party.players() {
            party.node(player, |node| self.record(party, player, node));
            if self.looks_away
                || !party.node(player, |node| self.inspect_node(party.address(player), node))
                || !lacks_welcome(party, player)
            {
                continue;
            }
            let (id, term) = party.node(player, |node| (node.id(), node.term()));
            let counts_on_it =
                |it: &Node| it.role() == Role::Leader && it.term() == term && it.membership().is_voter(id);
            let others = Vec::from_iter(party.players().into_iter().filter(|other| *other != player));
            let has_twin = others.iter().any(|other| party.node(*other, Node::id) == id);
            let has_vote = others.iter().any(|other| party.node(*other, counts_on_it));
            assert!(has_twin || !has_vote, "{player:?} has a vote on a branch whose log it lacks");
        }
    }

    fn record(&mut self, party: &Party, player: Guest, node: &Node) {
        let place @ (id, term, role) = (node.id(), node.term(), node.role());
        if self.places.insert(player, place) != Some(place) {
            let (now, commit, last) = (party.now(), node.commit(), node.last());
            self.history.push(format!("{now:?}: {player:?} {id} is {role} in {term} at {commit}/{last}"));
        }
    }

    /// Returns whether the node has changed its branch.
    fn inspect_node(&mut self, process: Address, node: &Node) -> bool {
        let (term, branch) = (node.term(), node.term().branch());
        let before = self.reached.insert(process, (node.id(), term, node.commit()));
        let here = before.filter(|(id, earlier, _)| *id == node.id() && earlier.branch() == branch);
        self.meetings += usize::from(before.is_some_and(|(.., commit)| node.commit() < commit));
        assert!(here.is_none_or(|(_, earlier, commit)| earlier <= term && commit <= node.commit()), "a node goes back");
        let checked = here.map(|(.., commit)| commit).unwrap_or_default().max(node.base().index);
        for entry in (checked.0 + 1..=node.last().0).map(|index| node.entry(LogIndex(index)).unwrap()) {
            let seen = (node.position_at(LogIndex(entry.index.0 - 1)), entry.clone());
            assert_eq!(*self.entries.entry(entry.position()).or_insert(seen.clone()), seen, "logs don't match");
            if entry.index <= node.commit() {
                let (committed, _) = self.committed.entry((branch, entry.index)).or_insert((entry.position(), term));
                assert_eq!(*committed, entry.position(), "a committed entry changes");
            }
        }
        if node.role() == Role::Leader {
            assert_eq!(*self.leaders.entry(term).or_insert(process), process, "a term has two leaders");
            let mut committed = self.committed.range((branch, node.base().index)..(branch + 1, LogIndex(0)));
            let last = committed.rfind(|(_, (_, by))| *by <= term).map(|(_, (position, _))| *position);
            assert!(last.is_none_or(|it| node.position_at(it.index) == Some(it)), "a leader lacks a committed entry");
        }
        before.is_some() && here.is_none()
    }
}
