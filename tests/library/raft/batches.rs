//! How commands are batched on their way to the log, the disk and the state machine.

use crate::lab::{A, B, Lab, ME, Setup, append, at, command, entry, membership};
use bevy_quorum::raft::{Entry, LogIndex, MessageBody, NodeId, Payload, Permission, Rejection, Serial};

/// Returns the indexes of all entries sent to a peer.
fn appended(lab: &Lab, to: NodeId) -> Vec<u64> {
    let entries = lab.sent.iter().filter_map(|(receiver, message)| match &message.body {
        MessageBody::Append { entries, .. } if *receiver == to => Some(entries),
        _ => None,
    });
    entries.flat_map(|entries| entries.iter().map(|entry| entry.index.0)).collect()
}

/// Returns an established leader of three voters, whose disk is slow from now on. Its log ends at index 2.
fn leader_with_slow_disk() -> Lab {
    let mut lab = Setup::three_voters().start().established();
    lab.slow_disk = true;
    lab.sent.clear();
    lab
}

/// Lets A forward its first command to the leader.
fn forward_command(lab: &mut Lab) {
    let (session, after, commands) = (LogIndex(1), Serial(0), vec![(Serial(1), "y".into())]);
    let body = MessageBody::Forward { session, after, commands, sent: lab.now };
    lab.receive(A, lab.node.term().0, body);
}

#[test]
fn a_leader_sends_its_own_command_only_once_outbox_and_entry_are_durable() {
    let mut lab = leader_with_slow_disk();
    lab.propose("x");
    let write = lab.writes.last().expect("the command is being written");
    assert_eq!((write.outbox_put.len(), write.entries.len()), (1, 1));
    // A forwarded command wouldn't have to wait, but it comes later in the log.
    forward_command(&mut lab);
    assert_eq!([appended(&lab, A), appended(&lab, B)], [[0; 0]; 2]);
    lab.finish_write();
    assert_eq!([appended(&lab, A), appended(&lab, B)], [[3, 4]; 2]);
}

#[test]
fn while_the_disk_writes_a_leader_sends_forwarded_commands_immediately_and_its_own_after_two_writes() {
    let mut lab = leader_with_slow_disk();
    forward_command(&mut lab);
    lab.propose("x");
    assert_eq!(appended(&lab, B), [3]);
    lab.finish_write();
    assert_eq!(appended(&lab, B), [3]);
    lab.finish_write();
    assert_eq!(appended(&lab, B), [3, 4]);
}

/// Commits these entries at a follower. Returns the serials in each batch it applies and, if the batch was rejected,
/// why.
fn batches(entries: Vec<Entry>) -> Vec<(Vec<u64>, Option<Rejection>)> {
    let mut lab = Setup::three_voters().start();
    let commit = entries.last().expect("there are entries").index;
    lab.receive(A, 1, append(at(1, 1), entries, commit.0));
    assert_eq!(lab.node.applied(), commit);
    let serials = |batch: &bevy_quorum::raft::Batch| batch.commands().map(|command| command.serial.0).collect();
    lab.batches.iter().map(|batch| (serials(batch), batch.rejection())).collect()
}

#[test]
fn consecutive_commands_are_applied_as_one_batch() {
    let entries = vec![command(1, 2, 1), command(1, 3, 2), entry(1, 4), command(1, 5, 3)];
    assert_eq!(batches(entries), [(vec![1, 2], None), (vec![3], None)]);
}

#[test]
fn commands_that_were_applied_before_or_skip_a_serial_are_left_out() {
    let entries = vec![command(1, 2, 1), command(1, 3, 1), command(1, 4, 2), command(1, 5, 7), command(1, 6, 3)];
    assert_eq!(batches(entries), [(vec![1], None), (vec![2], None), (vec![3], None)]);
}

#[test]
fn commands_of_a_viewer_get_their_own_rejected_batch() {
    let by_viewer = |mut entry: Entry| {
        if let Payload::Command(command) = &mut entry.payload {
            command.author = B;
        }
        entry
    };
    let mut membership = membership(&[ME, A, B], &[]);
    membership.members.get_mut(&B).expect("B is a member").permission = Permission::Viewer;
    let demotion = Entry { payload: Payload::Membership(membership.into()), ..entry(1, 2) };
    let viewers = [command(1, 4, 1), command(1, 5, 2)].map(by_viewer);
    let entries = [demotion, command(1, 3, 1)].into_iter().chain(viewers).chain([command(1, 6, 2)]).collect();
    let rejection = Some(Rejection::NotPermitted);
    assert_eq!(batches(entries), [(vec![1], None), (vec![1, 2], rejection), (vec![2], None)]);
}

#[test]
fn a_deposed_leader_offers_candidates_only_entries_that_it_may_send() {
    let mut lab = leader_with_slow_disk();
    lab.propose("x");
    assert_eq!(lab.node.last(), LogIndex(3));
    let later = lab.node.term().0 + 1;
    lab.receive(B, later, MessageBody::VoteReply { granted: false });
    let offered_end = |lab: &mut Lab| {
        let replies = lab.replies_to(A, later + 1, MessageBody::PreVote { last: at(1, 1) });
        replies.into_iter().find_map(|reply| match reply {
            MessageBody::PreVoteReply { ahead, .. } => ahead,
            _ => None,
        })
    };
    assert_eq!(offered_end(&mut lab), Some(at(2, 2)), "the command at index 3 is not durable in the outbox yet");
    let fetched =
        lab.replies_to(A, later, MessageBody::CatchUp { last: at(1, 1) }).into_iter().find_map(|reply| match reply {
            MessageBody::CatchUpReply { entries, last, .. } => Some((entries.len(), last)),
            _ => None,
        });
    assert_eq!(fetched, Some((1, at(2, 2))));
    lab.finish_writes();
    assert_eq!(offered_end(&mut lab), Some(at(2, 3)));
}
