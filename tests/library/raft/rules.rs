//! Rules from the dissertation that matter only when a message arrives at the wrong moment. `mutants/stories` has more,
//! each with a mistake that breaks it.

use crate::lab::{
    A, B, Lab, Setup, append, appended, at, command, entry, heartbeat, heartbeat_reply, message, pre_vote_granted,
    vote_granted,
};
use bevy_quorum::raft::{Config, Input, LogIndex, Message, MessageBody, Moment, NodeId, Role, Term};
use std::time::Duration;

fn in_term_2() -> Lab {
    Setup::three_voters().term(2).start()
}

fn leader_of_term_3() -> Lab {
    in_term_2().elected()
}

fn asks_for_pre_votes(lab: &Lab) -> bool {
    lab.sent.iter().any(|(_, message)| matches!(message.body, MessageBody::PreVote { .. }))
}

/// Figure 3.7 (Figure 8 of the paper): a leader in term 3 could still overwrite the entry from term 2.
#[test]
fn a_majority_alone_does_not_commit_an_entry_of_an_earlier_term() {
    let mut lab = Setup::three_voters().log(&[2]).term(3).start().elected();
    lab.receive(A, 4, appended(2));
    assert_eq!(lab.node.commit(), LogIndex(1));
    lab.receive(A, 4, appended(3));
    assert_eq!(lab.node.commit(), LogIndex(3));
}

#[test]
fn a_voter_votes_only_for_a_log_that_is_at_least_as_new() {
    for (last, granted) in [(at(1, 9), false), (at(2, 2), false), (at(2, 3), true), (at(3, 2), true)] {
        let mut lab = Setup::three_voters().log(&[2, 2]).term(3).start();
        let sent = lab.respond(A, 4, MessageBody::Vote { last, transfer: false });
        assert_eq!(sent, [(A, message(4, MessageBody::VoteReply { granted }))], "{last:?}");
    }
}

#[test]
fn a_voter_has_one_vote_per_term() {
    let mut lab = Setup::three_voters().start();
    for (candidate, granted) in [(A, true), (B, false), (A, true)] {
        let replies = lab.replies_to(candidate, 2, MessageBody::Vote { last: at(1, 1), transfer: false });
        assert_eq!(replies[0], MessageBody::VoteReply { granted });
    }
}

#[test]
fn a_follower_commits_only_entries_that_the_message_verifies() {
    let mut lab = Setup::three_voters().log(&[2, 2]).start();
    lab.receive(A, 3, append(at(1, 1), Vec::new(), 3));
    assert_eq!(lab.node.commit(), LogIndex(1));
    lab.receive(A, 3, heartbeat(at(3, 3)));
    assert_eq!(lab.node.commit(), LogIndex(1));
    lab.receive(A, 3, heartbeat(at(2, 2)));
    assert_eq!(lab.node.commit(), LogIndex(2));
}

#[test]
fn a_delayed_append_does_not_truncate_the_log() {
    let mut lab = in_term_2();
    lab.receive(A, 2, append(at(1, 1), vec![entry(2, 2), entry(2, 3)], 1));
    lab.receive(A, 2, append(at(1, 1), vec![entry(2, 2)], 1));
    assert_eq!(lab.node.last(), LogIndex(3));
}

#[test]
fn a_committed_entry_is_never_overwritten() {
    let mut lab = Setup::three_voters().log(&[2]).start();
    lab.receive(A, 2, heartbeat(at(2, 2)));
    lab.receive(B, 3, append(at(1, 1), vec![entry(3, 2)], 2));
    assert_eq!(lab.node.entry(LogIndex(2)).map(|entry| entry.term), Some(Term(2)));
    assert_eq!(lab.node.ignored(), 1);
}

#[test]
fn a_mismatch_names_the_last_position_where_the_logs_may_agree() {
    let mut lab = Setup::three_voters().log(&[2, 2, 4]).start();
    let body = MessageBody::Append {
        previous: at(3, 9),
        entries: vec![entry(5, 10)].into(),
        commit: LogIndex(1),
        durable: LogIndex(0),
        sent: Moment(7),
    };
    let replies = lab.replies_to(A, 5, body);
    assert_eq!(replies[0], MessageBody::Mismatch { hint: at(2, 3), sent: Moment(7) });
}

#[test]
fn a_voter_that_hears_its_leader_votes_for_another_only_when_the_leader_asks_for_it() {
    let mut lab = in_term_2();
    lab.receive(A, 2, heartbeat(at(1, 1)));
    assert!(lab.respond(B, 9, MessageBody::Vote { last: at(8, 8), transfer: false }).is_empty());
    assert_eq!(lab.node.term(), Term(2));
    let replies = lab.replies_to(B, 9, MessageBody::PreVote { last: at(8, 8) });
    assert_eq!(replies[0], MessageBody::PreVoteReply { asked: Term(9), granted: false, ahead: None });
    let replies = lab.replies_to(B, 3, MessageBody::Vote { last: at(1, 1), transfer: true });
    assert_eq!(replies[0], vote_granted());
}

#[test]
fn granting_a_pre_vote_leaves_the_state_unchanged() {
    let mut lab = in_term_2();
    let before = (lab.node.deadline(), lab.node.ballot());
    let sent = lab.respond(A, 3, MessageBody::PreVote { last: at(1, 1) });
    assert_eq!(sent[0].1, message(3, pre_vote_granted(3)));
    assert_eq!((lab.node.deadline(), lab.node.ballot()), before);
}

/// §9.6: the candidate can't be elected before it knows the current term.
#[test]
fn a_pre_vote_for_an_old_term_is_refused_with_the_current_one() {
    let mut lab = Setup::three_voters().term(5).start();
    let sent = lab.respond(A, 3, MessageBody::PreVote { last: at(1, 1) });
    let refusal = MessageBody::PreVoteReply { asked: Term(3), granted: false, ahead: None };
    assert_eq!(sent, [(A, message(5, refusal))]);
}

#[test]
fn a_leader_of_an_earlier_term_learns_the_new_term_and_steps_down() {
    let mut lab = Setup::three_voters().term(5).start();
    let sent = lab.respond(A, 3, heartbeat(at(1, 1)));
    assert_eq!(sent, [(A, message(5, MessageBody::Outdated))]);
    let mut leader = leader_of_term_3();
    leader.receive(A, 5, MessageBody::Outdated);
    assert_eq!((leader.node.role(), leader.node.term()), (Role::Follower, Term(5)));
}

#[test]
fn a_stranger_cannot_depose_a_leader() {
    let mut leader = leader_of_term_3();
    leader.receive(NodeId(99), 50, MessageBody::Outdated);
    assert_eq!((leader.node.role(), leader.node.ignored()), (Role::Leader, 1));
}

#[test]
fn a_node_that_wakes_late_first_waits_for_a_leader() {
    let mut lab = in_term_2();
    lab.now = lab.node.deadline() + Duration::from_secs(10);
    lab.wake();
    assert!(lab.sent.is_empty());
    assert!(lab.node.deadline() >= lab.now + Config::default().election_timeout_min);
    lab.wake_at_deadline();
    assert!(asks_for_pre_votes(&lab));
}

#[test]
fn a_node_that_wakes_once_a_second_can_be_elected() {
    let mut lab = in_term_2();
    (0..2).for_each(|_| lab.receive(A, 2, heartbeat(at(1, 1))));
    lab.sent.clear();
    lab.tick_seconds(1);
    assert!(!asks_for_pre_votes(&lab), "after a gap on its own clock it waits once more");
    lab.tick_seconds(1);
    assert!(asks_for_pre_votes(&lab));
    // No reply arrived before this tick, so the node asks again. The new replies arrive between two ticks.
    lab.sent.clear();
    lab.tick_seconds(1);
    assert!(asks_for_pre_votes(&lab));
    lab.receive(A, 3, pre_vote_granted(3));
    lab.receive(A, 3, vote_granted());
    assert_eq!(lab.node.role(), Role::Leader);
}

#[test]
fn a_leader_that_wakes_once_a_second_steps_down_when_nobody_replies() {
    let mut lab = leader_of_term_3();
    lab.tick_seconds(1);
    assert_eq!(lab.node.role(), Role::Leader, "after a gap on its own clock it waits once more");
    lab.tick_seconds(5);
    assert_ne!(lab.node.role(), Role::Leader);
}

#[test]
fn a_pre_vote_from_before_a_long_sleep_does_not_count() {
    let mut lab = in_term_2();
    lab.wake_at_deadline();
    lab.now = lab.now + Duration::from_secs(600);
    lab.receive(A, 3, pre_vote_granted(3));
    assert_eq!((lab.node.term(), lab.node.role()), (Term(2), Role::Follower));
}

#[test]
fn a_published_election_timeout_is_clamped_to_the_limits() {
    let config = Config::default();
    for (election_timeout_ms, expected) in [(0, config.election_timeout_min), (u32::MAX, config.election_timeout_max)] {
        let mut lab = in_term_2();
        lab.receive(
            A,
            2,
            MessageBody::Heartbeat { commit: at(1, 1), round: 0, election_timeout_ms, sent: Moment::ZERO },
        );
        assert_eq!(lab.node.election_timeout(), expected);
    }
}

#[test]
fn a_successor_campaigns_once_it_has_the_leaders_whole_log() {
    let mut lab = in_term_2();
    lab.receive(A, 2, heartbeat(at(1, 1)));
    assert!(lab.respond(A, 2, MessageBody::TimeoutNow { last: at(2, 2) }).is_empty());
    let sent = lab.respond(A, 2, append(at(1, 1), vec![entry(2, 2)], 1));
    let request = message(3, MessageBody::Vote { last: at(2, 2), transfer: true });
    assert!(sent.contains(&(B, request)), "{sent:?}");
}

#[test]
fn a_transfer_request_expires_and_counts_only_from_the_leader() {
    for (sender, delay) in [(A, Duration::from_secs(2)), (B, Duration::ZERO)] {
        let mut lab = in_term_2();
        lab.receive(A, 2, heartbeat(at(1, 1)));
        lab.receive(sender, 2, MessageBody::TimeoutNow { last: at(2, 2) });
        lab.now = lab.now + delay;
        lab.receive(A, 2, append(at(1, 1), vec![entry(2, 2)], 1));
        assert_eq!(lab.node.term(), Term(2));
    }
}

#[test]
fn a_leader_repeats_its_transfer_request_then_asks_the_next_voter() {
    let mut lab = leader_of_term_3();
    let mut asked = Vec::new();
    for _ in 0..2 {
        lab.input(Input::Transfer { to: None });
        let end = lab.now + Duration::from_secs(1);
        while lab.now < end {
            for voter in [A, B] {
                lab.receive(voter, 3, heartbeat_reply(0, lab.now));
            }
            lab.wake_at_deadline();
        }
        let is_request = |message: &Message| matches!(message.body, MessageBody::TimeoutNow { .. });
        asked.extend(lab.sent.drain(..).filter(|(_, message)| is_request(message)).map(|(to, _)| to));
    }
    assert_eq!(lab.node.role(), Role::Leader);
    let count = |voter| asked.iter().filter(|to| **to == voter).count();
    assert!(count(A) > 1 && count(B) > 1, "{asked:?}");
    assert!(asked.is_sorted_by(|a, b| a >= b), "first B, then A: {asked:?}");
}

/// Otherwise, each message from a peer could make the leader resend everything.
#[test]
fn a_mismatch_from_the_future_does_not_restart_replication() {
    let mut lab = Setup::three_voters().start().elected();
    lab.now = lab.now + Duration::from_millis(1);
    let body = MessageBody::Mismatch { hint: at(1, 1), sent: Moment::NEVER };
    let replies: usize = (0..10).map(|_| lab.respond(A, 2, body.clone()).len()).sum();
    assert!(replies <= 1, "{replies} replies to 10 messages");
}

#[test]
fn a_command_that_is_in_the_log_twice_or_too_early_is_not_applied() {
    let mut lab = Setup::three_voters().start();
    let entries = [1, 1, 3, 2, 1].into_iter().zip(2..).map(|(serial, index)| command(2, index, serial)).collect();
    lab.receive(A, 2, append(at(1, 1), entries, 6));
    assert_eq!(lab.serials(), [1, 2]);
}
