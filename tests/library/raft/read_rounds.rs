//! How a leader answers reads: it first uses a round of heartbeats to prove that it still leads (§6.4).

use crate::lab::{A, B, C, Lab, ME, Setup, appended, heartbeat, heartbeat_reply, message};
use bevy_quorum::raft::{
    Config, Input, LogIndex, LogPosition, Message, MessageBody, Moment, NodeId, NotAccepted, Permission, ReadId,
};
use std::collections::BTreeMap;

const LEARNER: NodeId = C;
const STRANGER: NodeId = NodeId(77);

/// Creates the leader of three voters and a learner, in term 2. Entries 2 (from term 1) and 3 (its own) are
/// uncommitted.
fn new_leader() -> Lab {
    let setup = Setup::with_members(&[ME, A, B], &[LEARNER]).log(&[1]);
    Setup { now: Moment(1 << 40), ..setup }.start().elected()
}

/// Creates the same leader, but with its own entry committed.
fn leader() -> Lab {
    let mut lab = new_leader();
    lab.receive(A, 2, appended(3));
    assert_eq!(lab.node.commit(), LogIndex(3));
    lab
}

/// Makes a peer answer this round's heartbeat.
fn answer_round(lab: &mut Lab, from: NodeId, round: u64) {
    lab.receive(from, 2, heartbeat_reply(round, lab.now));
}

/// Makes a peer ask for the index from which it may answer a read.
fn ask(lab: &mut Lab, from: NodeId, question: u64) {
    lab.receive(from, 2, MessageBody::ReadIndex { question });
}

/// Takes the rounds of all heartbeats sent to a peer.
fn take_rounds(lab: &mut Lab, to: NodeId) -> Vec<u64> {
    let round = |(receiver, message): (NodeId, Message)| match message.body {
        MessageBody::Heartbeat { round, .. } if receiver == to => Some(round),
        _ => None,
    };
    lab.sent.drain(..).filter_map(round).collect()
}

/// Takes the answers to peers' questions.
fn take_answers(lab: &mut Lab) -> Vec<(NodeId, u64, LogIndex)> {
    let answer = |(to, message): (NodeId, Message)| match message.body {
        MessageBody::ReadIndexReply { question, index } => Some((to, question, index)),
        _ => None,
    };
    lab.sent.drain(..).filter_map(answer).collect()
}

#[test]
fn a_leader_answers_reads_only_after_it_commits_an_entry_of_its_own_term() {
    let mut lab = new_leader();
    lab.read(1);
    ask(&mut lab, A, 9);
    for voter in [A, B] {
        answer_round(&mut lab, voter, 0);
    }
    // A majority has the entry from the earlier term, but that doesn't commit it (Figure 3.7).
    lab.receive(A, 2, appended(2));
    answer_round(&mut lab, A, 0);
    assert!(lab.reads.is_empty() && take_answers(&mut lab).is_empty());
    lab.receive(A, 2, appended(3));
    assert_eq!(take_rounds(&mut lab, B), [1]);
    answer_round(&mut lab, B, 1);
    assert_eq!(lab.reads, BTreeMap::from([(ReadId(1), Ok(LogIndex(3)))]));
    assert_eq!(take_answers(&mut lab), [(A, 9, LogIndex(3))]);
}

#[test]
fn replies_to_earlier_rounds_do_not_count() {
    let mut lab = leader();
    lab.read(1);
    answer_round(&mut lab, A, 1);
    assert_eq!(lab.reads.len(), 1);
    lab.read(2);
    // Whether duplicated or delayed, these replies from both voters were sent before the second read.
    for voter in [A, B, A, B] {
        answer_round(&mut lab, voter, 1);
        lab.receive(voter, 2, appended(3));
    }
    assert_eq!(lab.reads.len(), 1);
    answer_round(&mut lab, B, 2);
    assert_eq!(lab.reads.len(), 2);
}

#[test]
fn a_reused_question_number_gets_its_own_round() {
    let mut lab = leader();
    for question in [5, 5] {
        ask(&mut lab, B, question);
        answer_round(&mut lab, A, 0);
        answer_round(&mut lab, B, 0);
    }
    assert!(take_answers(&mut lab).is_empty());
}

#[test]
fn replies_to_rounds_that_never_started_are_ignored() {
    let mut lab = leader();
    answer_round(&mut lab, A, 7);
    assert_eq!(lab.node.ignored(), 1);
    lab.read(1);
    assert!(lab.reads.is_empty());
}

#[test]
fn replies_of_an_earlier_term_do_not_count() {
    let mut lab = leader();
    lab.read(1);
    for voter in [A, B] {
        lab.receive(voter, 1, heartbeat_reply(1, lab.now));
    }
    assert!(lab.reads.is_empty());
}

#[test]
fn learners_may_ask_but_their_replies_do_not_count() {
    let mut lab = leader();
    lab.read(1);
    answer_round(&mut lab, LEARNER, 1);
    answer_round(&mut lab, LEARNER, 1);
    answer_round(&mut lab, STRANGER, 1);
    assert!(lab.reads.is_empty());
    ask(&mut lab, LEARNER, 4);
    ask(&mut lab, STRANGER, 4);
    answer_round(&mut lab, A, 2);
    assert_eq!(take_answers(&mut lab), [(LEARNER, 4, LogIndex(3))]);
}

#[test]
fn a_leader_that_transfers_its_leadership_does_not_answer_reads() {
    let mut lab = leader();
    ask(&mut lab, B, 1);
    lab.receive(A, 2, appended(3));
    lab.input(Input::Leave);
    assert!(lab.sent.iter().any(|(_, message)| matches!(message.body, MessageBody::TimeoutNow { .. })));
    answer_round(&mut lab, A, 1);
    ask(&mut lab, B, 2);
    answer_round(&mut lab, A, 1);
    assert!(take_answers(&mut lab).is_empty());
}

#[test]
fn a_deposed_leader_sends_its_own_read_to_the_next_one() {
    let mut lab = leader();
    lab.read(1);
    ask(&mut lab, B, 1);
    lab.receive(B, 3, MessageBody::Outdated);
    answer_round(&mut lab, A, 1);
    answer_round(&mut lab, A, 2);
    assert!(take_answers(&mut lab).is_empty() && lab.reads.is_empty());
    let sent = lab.respond(A, 3, heartbeat(LogPosition::default()));
    let asks = |(to, message): &(NodeId, Message)| {
        *to == A && message.term.0 == 3 && matches!(message.body, MessageBody::ReadIndex { .. })
    };
    assert!(sent.iter().any(asks), "{sent:?}");
}

#[test]
fn many_reads_share_one_round() {
    let mut lab = leader();
    take_rounds(&mut lab, A);
    let now = lab.now;
    for id in 0..1_000 {
        lab.node.read(now, ReadId(id)).expect("few reads wait");
    }
    for question in 0..1_000 {
        let message = message(2, MessageBody::ReadIndex { question });
        lab.node.handle(now, Input::Receive { from: B, permission: Permission::Editor, message });
    }
    lab.drain();
    assert_eq!(take_rounds(&mut lab, A), [1]);
    answer_round(&mut lab, A, 1);
    assert_eq!(lab.reads.len(), 1_000);
    assert_eq!(take_answers(&mut lab), [(B, 999, LogIndex(3))], "only the newest question needs an answer");
}

#[test]
fn reads_beyond_the_limit_are_not_accepted() {
    let mut lab = new_leader();
    let limit = Config::default().reads_max;
    for id in 0..limit as u64 {
        lab.read(id);
    }
    let now = lab.now;
    assert_eq!(lab.node.read(now, ReadId(0)), Err(NotAccepted::ReadsFull { waiting: limit }));
    lab.input(Input::Leave);
    assert_eq!(lab.node.read(now, ReadId(0)), Err(NotAccepted::Leaving));
}
