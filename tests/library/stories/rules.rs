//! Rules from the dissertation that matter only when a message arrives at the wrong moment.

use super::{three_voters, with_members};
use crate::lab::{A, B, C, D, ME, append, appended, at, configuration, entry, membership, vote_granted};
use bevy_quorum::raft::{ChangeRefused, LogIndex, MessageBody, Mutant, NodeId, Role, Term};
use std::time::Duration;

/// §3.5: an append may end before the follower's log does. The rest of that log may differ from the leader's.
pub fn a_follower_commits_only_what_the_append_verifies(mutant: Option<Mutant>) -> bool {
    let mut lab = three_voters(mutant).log(&[2, 2]).start();
    lab.receive(A, 3, append(at(1, 1), Vec::new(), 3));
    lab.node.commit() == LogIndex(1)
}

/// §3.5: the same is true of what the follower acknowledges.
pub fn an_acknowledgement_covers_no_more_than_the_append_proved(mutant: Option<Mutant>) -> bool {
    let mut lab = three_voters(mutant).log(&[1, 1, 1]).start();
    lab.replies_to(A, 2, append(at(1, 1), vec![entry(1, 2)], 1)).contains(&appended(2))
}

/// §3.4: the candidate's own vote and one other aren't a majority of five, however often that other vote arrives.
pub fn a_duplicated_vote_counts_once(mutant: Option<Mutant>) -> bool {
    let mut lab = with_members(&[ME, A, B, C, D], &[], mutant).start();
    lab.campaign(&[A, B]);
    (0..2).for_each(|_| lab.receive(A, 2, vote_granted()));
    lab.node.role() == Role::Candidate
}

/// §3.4: a voter that voted for the candidate in an earlier term may have voted for a different one in this term.
pub fn a_vote_of_an_earlier_term_does_not_count(mutant: Option<Mutant>) -> bool {
    let mut lab = three_voters(mutant).start();
    lab.campaign(&[A]);
    lab.campaign(&[A]);
    assert_eq!(lab.node.term(), Term(3), "the first campaign got no votes");
    lab.receive(A, 2, vote_granted());
    lab.node.role() == Role::Candidate
}

/// §9.6: a node with the newest log, but an older term than its peers, learns their term from the reply. Otherwise no
/// node could ever be elected.
pub fn a_pre_vote_for_an_old_term_is_answered_with_the_current_one(mutant: Option<Mutant>) -> bool {
    let mut lab = three_voters(mutant).term(5).start();
    let sent = lab.respond(A, 3, MessageBody::PreVote { last: at(2, 9) });
    sent.iter().any(|(_, reply)| reply.term == Term(5))
}

/// §9.6: granting a pre-vote promises nothing. A node that can't win must not delay its peers' elections by asking.
pub fn granting_a_pre_vote_does_not_reset_the_election_timeout(mutant: Option<Mutant>) -> bool {
    let mut lab = three_voters(mutant).term(2).start();
    let before = lab.node.deadline();
    lab.now = lab.now + Duration::from_millis(100);
    lab.receive(A, 3, MessageBody::PreVote { last: at(1, 1) });
    lab.node.deadline() == before
}

/// With three voters, a follower may commit early what both it and its leader have, but only if the leader is a voter
/// too.
pub fn nothing_is_committed_early_under_a_leader_without_a_vote(mutant: Option<Mutant>) -> bool {
    commits_nothing_early(&[ME, B, C], &[A], mutant)
}

/// Two of four voters aren't a majority.
pub fn nothing_is_committed_early_among_four_voters(mutant: Option<Mutant>) -> bool {
    commits_nothing_early(&[ME, A, B, C], &[], mutant)
}

/// Returns whether a follower waits for the commit index from its leader, A, even though both have an entry on disk.
fn commits_nothing_early(voters: &[NodeId], learners: &[NodeId], mutant: Option<Mutant>) -> bool {
    let mut lab = with_members(voters, learners, mutant).term(2).start();
    lab.receive(A, 2, append(at(1, 1), vec![entry(2, 2)], 1));
    lab.receive(A, 2, MessageBody::CommitUpdate { commit: at(1, 1), durable: LogIndex(2) });
    lab.node.commit() == LogIndex(1)
}

/// §4.1: the candidate's configuration may be newer than the voter's, and the candidate's decides who votes.
pub fn a_promoted_learner_votes_before_it_learns_of_its_promotion(mutant: Option<Mutant>) -> bool {
    let mut lab = with_members(&[A, B], &[ME], mutant).term(2).start();
    lab.replies_to(A, 3, MessageBody::Vote { last: at(2, 2), transfer: false }).contains(&vote_granted())
}

/// §4.2.2: the node may be the only one that can commit its own removal.
pub fn a_node_that_an_uncommitted_change_removes_still_campaigns(mutant: Option<Mutant>) -> bool {
    let removal = configuration(2, 2, &[A, B], &[]);
    let mut lab = three_voters(mutant).entries([removal]).start();
    lab.tick_seconds(5);
    lab.node.role() == Role::Candidate
}

/// §3.6.2: a leader can't know what is committed until an entry of its own term is.
pub fn a_new_leader_appends_an_entry_of_its_own_term(mutant: Option<Mutant>) -> bool {
    let lab = three_voters(mutant).log(&[2]).start().elected();
    lab.node.last() == LogIndex(3)
}

/// §6.2: a leader that can't reach a majority makes way for one that can.
pub fn a_leader_that_nobody_answers_steps_down(mutant: Option<Mutant>) -> bool {
    let mut lab = three_voters(mutant).term(2).start().elected();
    lab.tick_seconds(20);
    lab.node.role() != Role::Leader
}

/// §4.1: the majorities of two configurations that differ by two changes need not overlap.
pub fn a_change_waits_until_the_last_one_is_committed(mutant: Option<Mutant>) -> bool {
    let mut lab = three_voters(mutant).start().established();
    let first = lab.node.change(membership(&[ME, A, B], &[C])).expect("no other change is in flight");
    let second = lab.node.change(membership(&[ME, A, B], &[C, D]));
    second == Err(ChangeRefused::InFlight { index: first })
}
