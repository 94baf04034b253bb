//! How a candidate fetches missing entries from a voter before it asks for votes.

use crate::lab::{A, B, C, D, Lab, Setup, at, entry, heartbeat, message, vote_granted};
use bevy_quorum::raft::{Entries, LogIndex, LogPosition, Message, MessageBody, NodeId, Role, Term};
use std::time::Duration;

/// Sets up one of five voters in term 4, with entries of these terms after the first.
fn in_term_4(log: &[u64]) -> Setup {
    Setup::five_voters().log(log).term(4)
}

/// Returns the peers that were asked for entries.
fn asked_for_entries(lab: &Lab) -> Vec<NodeId> {
    let requests = lab.sent.iter().filter(|(_, message)| matches!(message.body, MessageBody::CatchUp { .. }));
    requests.map(|(to, _)| *to).collect()
}

/// Returns a candidate of term 5 that has asked A for entries, because A's log ends at `last`.
fn catching_up(setup: Setup, last: LogPosition) -> Lab {
    let mut lab = setup.start();
    lab.miss_leader(Duration::from_secs(10), &[(A, Some(last)), (B, None)]);
    assert_eq!((lab.node.term(), asked_for_entries(&lab)), (Term(5), vec![A]));
    lab
}

/// Returns entries of these terms after `previous`, from a log that ends at `last`.
fn catch_up_reply(previous: LogPosition, terms: &[u64], last: LogPosition, commit: u64) -> MessageBody {
    let entries: Entries = terms.iter().zip(previous.index.0 + 1..).map(|(term, index)| entry(*term, index)).collect();
    MessageBody::CatchUpReply { previous, entries, last, commit: LogIndex(commit) }
}

fn catch_up_request(last: LogPosition) -> Message {
    message(5, MessageBody::CatchUp { last })
}

/// Returns the peers that were asked to vote for a log that ends at `last`.
fn asked_for_votes(sent: &[(NodeId, Message)], last: LogPosition) -> Vec<NodeId> {
    let request = message(5, MessageBody::Vote { last, transfer: false });
    sent.iter().filter(|(_, message)| *message == request).map(|(to, _)| *to).collect()
}

fn term_at(lab: &Lab, index: u64) -> Option<Term> {
    lab.node.entry(LogIndex(index)).map(|entry| entry.term)
}

#[test]
fn a_candidate_first_leaves_time_for_others_that_need_no_help() {
    let mut lab = in_term_4(&[2]).start();
    let timeout = lab.node.election_timeout();
    lab.miss_leader(timeout * 3, &[(A, Some(at(3, 4))), (B, None)]);
    assert_eq!((lab.node.term(), lab.node.role()), (Term(4), Role::Candidate));
    lab.miss_leader(timeout * 3, &[(A, Some(at(3, 4))), (B, None)]);
    assert_eq!(lab.node.term(), Term(5));
}

#[test]
fn a_candidate_without_a_possible_majority_does_not_campaign() {
    let mut lab = in_term_4(&[2]).start();
    lab.miss_leader(Duration::from_secs(30), &[(A, Some(at(3, 4)))]);
    assert_eq!(lab.node.term(), Term(4));
}

#[test]
fn a_candidate_catches_up_with_the_newest_log() {
    let mut lab = in_term_4(&[2]).start();
    lab.miss_leader(Duration::from_secs(10), &[(A, Some(at(3, 4))), (B, Some(at(3, 5))), (C, Some(at(2, 9)))]);
    assert_eq!(asked_for_entries(&lab), [B]);
}

#[test]
fn a_candidate_that_caught_up_asks_for_votes_again_and_wins() {
    let mut lab = catching_up(in_term_4(&[2, 2]), at(3, 4));
    // The two logs differ after the first entry.
    let sent = lab.respond(A, 5, catch_up_reply(at(3, 2), &[3, 3], at(3, 4), 2));
    assert_eq!(sent, [(A, catch_up_request(at(2, 2)))]);
    let sent = lab.respond(A, 5, catch_up_reply(at(1, 1), &[3, 3], at(3, 4), 2));
    assert_eq!(sent, [(A, catch_up_request(at(3, 3)))]);
    let sent = lab.respond(A, 5, catch_up_reply(at(3, 3), &[3], at(3, 4), 2));
    assert_eq!(asked_for_votes(&sent, at(3, 4)), [A, B, C, D]);
    assert_eq!(lab.node.commit(), LogIndex(2), "the candidate adopts the voter's commit index");
    lab.receive(A, 5, vote_granted());
    lab.receive(B, 5, vote_granted());
    assert_eq!(lab.node.role(), Role::Leader);
}

#[test]
fn a_candidate_cannot_win_before_it_has_caught_up() {
    let mut lab = catching_up(in_term_4(&[2, 3]), at(4, 6));
    // Between two messages, its log ends in an earlier term than the log it campaigned with.
    lab.receive(A, 5, catch_up_reply(at(1, 1), &[2, 2], at(4, 6), 1));
    assert_eq!(lab.node.last(), LogIndex(3));
    for voter in [B, C, D] {
        lab.receive(voter, 5, vote_granted());
    }
    assert_eq!(lab.node.role(), Role::Candidate);
    lab.receive(A, 5, catch_up_reply(at(2, 3), &[2, 4, 4], at(4, 6), 1));
    lab.receive(B, 5, vote_granted());
    assert_eq!(lab.node.role(), Role::Leader);
}

#[test]
fn a_candidate_keeps_its_log_when_an_older_one_arrives() {
    let mut lab = catching_up(in_term_4(&[2, 3]), at(3, 4));
    // Since it was asked, A has followed another leader, which replaced the end of its log.
    lab.receive(A, 5, catch_up_reply(at(1, 1), &[2, 2], at(2, 3), 1));
    assert_eq!((lab.node.last(), term_at(&lab, 3)), (LogIndex(3), Some(Term(3))));
    // Entries from a voter that wasn't asked don't change anything either.
    lab.receive(B, 5, catch_up_reply(at(1, 1), &[4, 4], at(4, 3), 1));
    assert_eq!(term_at(&lab, 2), Some(Term(2)));
}

#[test]
fn a_candidate_never_replaces_committed_entries() {
    let mut lab = catching_up(in_term_4(&[2, 3]).committed(3), at(4, 4));
    lab.receive(A, 5, catch_up_reply(at(1, 1), &[4, 4, 4], at(4, 4), 1));
    assert_eq!((lab.node.ignored(), term_at(&lab, 3)), (1, Some(Term(3))));
}

#[test]
fn a_voter_sends_the_entries_after_the_last_position_where_the_logs_may_agree() {
    let mut lab = in_term_4(&[2, 3, 3]).start();
    for (last, agreed) in [(at(2, 2), at(2, 2)), (at(2, 7), at(2, 2)), (at(1, 3), at(1, 1)), (at(3, 3), at(3, 3))] {
        let sent = lab.replies_to(A, 5, MessageBody::CatchUp { last });
        let [MessageBody::CatchUpReply { previous, entries, last, .. }] = &sent[..] else { panic!("{sent:?}") };
        assert_eq!((*previous, *last), (agreed, at(3, 4)));
        assert_eq!(entries.len() as u64, 4 - agreed.index.0);
    }
    assert!(lab.respond(A, 5, MessageBody::CatchUp { last: at(3, 4) }).is_empty(), "A's log ends there too");
    assert!(lab.respond(NodeId(77), 5, MessageBody::CatchUp { last: at(1, 1) }).is_empty());
    assert_eq!(lab.node.ignored(), 1, "strangers get no entries");
}

#[test]
fn a_voter_that_hears_a_leader_does_not_offer_its_log() {
    let mut lab = in_term_4(&[2, 3]).start();
    let pre_vote = MessageBody::PreVote { last: at(2, 2) };
    let refusal = |ahead| MessageBody::PreVoteReply { asked: Term(5), granted: false, ahead };
    assert_eq!(lab.replies_to(B, 5, pre_vote.clone()), [refusal(Some(at(3, 3)))]);
    lab.receive(A, 4, heartbeat(at(1, 1)));
    assert_eq!(lab.replies_to(B, 5, pre_vote), [refusal(None)]);
}
