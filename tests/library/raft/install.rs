//! How a follower receives and installs a snapshot.

use crate::lab::{A, B, Lab, Setup, append, at, command, entry, heartbeat, snapshot};
use bevy_quorum::raft::{
    Config, Durable, Entry, LogIndex, LogPosition, Message, MessageBody, Moment, NodeId, Serial, Snapshot,
};
use bytes::Bytes;
use std::sync::Arc;

const CHUNK_BYTES: usize = 1_000;

/// Creates one of three voters in term 2, whose log has entries with these terms after the first.
fn follower(log: &[u64]) -> Lab {
    let config = Config { makes_snapshots: true, append_bytes_max: CHUNK_BYTES, tail_bytes: 0, ..Config::default() };
    Setup::three_voters().log(log).term(2).config(config).start()
}

/// Creates a snapshot up to index 50, which takes several chunks.
fn large_snapshot() -> Snapshot {
    snapshot(at(2, 50), 3, &[7; 4_500])
}

/// Creates a snapshot up to this position, which fits in a single chunk.
fn small_snapshot(position: LogPosition) -> Snapshot {
    snapshot(position, 2, b"state")
}

/// Returns the messages that carry a snapshot.
fn chunks(snapshot: &Snapshot) -> Vec<MessageBody> {
    let bytes = crate::lab::image(snapshot);
    let chunk = |offset: usize| MessageBody::Snapshot {
        mark: snapshot.position,
        digest: snapshot.digest(),
        total: bytes.len() as u64,
        offset: offset as u64,
        bytes: bytes.slice(offset..bytes.len().min(offset + CHUNK_BYTES)),
        sent: Moment::ZERO,
    };
    (0..bytes.len()).step_by(CHUNK_BYTES).map(chunk).collect()
}

/// Delivers messages in order and returns all replies.
fn deliver(lab: &mut Lab, from: NodeId, term: u64, bodies: &[MessageBody]) -> Vec<MessageBody> {
    bodies.iter().flat_map(|body| lab.replies_to(from, term, body.clone())).collect()
}

/// Delivers entries after `previous` and returns what the node acknowledges.
fn append_after(lab: &mut Lab, previous: LogPosition, entries: Vec<Entry>, commit: u64) -> Vec<u64> {
    let term = lab.node.term().0;
    matched(&lab.replies_to(A, term, append(previous, entries, commit)))
}

/// Returns the number of snapshot bytes that each reply acknowledges.
fn received(replies: &[MessageBody]) -> Vec<u64> {
    let received = |reply: &MessageBody| match reply {
        MessageBody::SnapshotReceived { received, .. } => Some(*received),
        _ => None,
    };
    replies.iter().filter_map(received).collect()
}

/// Returns the log index that each reply acknowledges.
fn matched(replies: &[MessageBody]) -> Vec<u64> {
    let matched = |reply: &MessageBody| match reply {
        MessageBody::Appended { matched } => Some(matched.0),
        _ => None,
    };
    replies.iter().filter_map(matched).collect()
}

fn bodies(sent: &[(NodeId, Message)]) -> Vec<MessageBody> {
    sent.iter().map(|(_, message)| message.body.clone()).collect()
}

#[test]
fn a_snapshot_is_installed_once_its_last_chunk_arrives() {
    let (mut lab, snapshot) = (follower(&[]), large_snapshot());
    let chunks = chunks(&snapshot);
    let (last, others) = chunks.split_last().expect("it has chunks");
    let replies = deliver(&mut lab, A, 2, others);
    assert_eq!(received(&replies), [1_000, 2_000, 3_000, 4_000]);
    assert!(lab.restored.is_empty());
    let replies = lab.replies_to(A, 2, last.clone());
    assert_eq!(lab.restored, [Arc::new(snapshot.clone())]);
    assert_eq!(matched(&replies).last(), Some(&50));
    assert_eq!((lab.node.commit(), lab.node.base(), lab.node.last()), (LogIndex(50), at(2, 50), LogIndex(50)));
    // The log continues after the snapshot.
    assert_eq!(append_after(&mut lab, at(2, 50), vec![entry(2, 51)], 51), [51]);
}

#[test]
fn chunks_may_arrive_in_any_order_and_twice() {
    let (mut lab, snapshot) = (follower(&[]), large_snapshot());
    let chunks = chunks(&snapshot);
    for index in [3, 1, 1, 0, 3, 4] {
        lab.receive(A, 2, chunks[index].clone());
        assert!(lab.restored.is_empty());
    }
    let replies = lab.replies_to(A, 2, chunks[2].clone());
    assert_eq!(lab.restored, [Arc::new(snapshot)]);
    assert_eq!(received(&replies).len(), 1);
}

#[test]
fn a_follower_reports_which_chunks_are_missing() {
    let (mut lab, snapshot) = (follower(&[]), snapshot(at(2, 50), 3, &[7; 6_500]));
    let chunks = chunks(&snapshot);
    deliver(&mut lab, A, 2, &[chunks[0].clone(), chunks[2].clone()]);
    let replies = lab.replies_to(A, 2, chunks[5].clone());
    let MessageBody::SnapshotReceived { received, missing, .. } = &replies[0] else { panic!("{replies:?}") };
    assert_eq!((*received, &missing[..]), (1_000, &[1_000..2_000, 3_000..5_000][..]));
}

#[test]
fn a_new_leader_continues_the_transfer_of_the_last_one() {
    let (mut lab, snapshot) = (follower(&[]), large_snapshot());
    let chunks = chunks(&snapshot);
    deliver(&mut lab, A, 2, &chunks[..3]);
    assert_eq!(received(&lab.replies_to(B, 3, chunks[0].clone())), [3_000]);
    deliver(&mut lab, B, 3, &chunks[3..]);
    assert_eq!(lab.restored, [Arc::new(snapshot)]);
}

#[test]
fn a_newer_snapshot_replaces_an_unfinished_older_one() {
    let (old, new) = (large_snapshot(), snapshot(at(2, 80), 3, &[8; 4_500]));
    let mut lab = follower(&[]);
    deliver(&mut lab, A, 2, &chunks(&old)[..3]);
    assert_eq!(received(&lab.replies_to(A, 2, chunks(&new)[0].clone())), [1_000]);
    // Late chunks of the older snapshot are ignored.
    assert!(deliver(&mut lab, A, 2, &chunks(&old)).is_empty());
    deliver(&mut lab, A, 2, &chunks(&new)[1..]);
    assert_eq!(lab.restored, [Arc::new(new)]);
}

#[test]
fn a_new_leader_may_send_an_older_snapshot_than_the_last_one() {
    let (old, new) = (large_snapshot(), snapshot(at(2, 80), 3, &[8; 4_500]));
    let mut lab = follower(&[]);
    lab.receive(A, 2, chunks(&new)[0].clone());
    deliver(&mut lab, B, 3, &chunks(&old));
    assert_eq!(lab.restored, [Arc::new(old)]);
}

#[test]
fn a_snapshot_with_the_wrong_hash_is_dropped() {
    let (mut lab, snapshot) = (follower(&[]), snapshot(at(2, 50), 3, &[7; 2_500]));
    let mut corrupt = chunks(&snapshot);
    if let MessageBody::Snapshot { bytes, .. } = &mut corrupt[1] {
        *bytes = vec![9; bytes.len()].into();
    }
    deliver(&mut lab, A, 2, &corrupt);
    assert!(lab.restored.is_empty());
    assert_eq!((lab.node.commit(), lab.node.ignored()), (LogIndex(1), 1));
    // The transfer starts over.
    deliver(&mut lab, A, 2, &chunks(&snapshot));
    assert_eq!(lab.restored, [Arc::new(snapshot)]);
}

#[test]
fn chunks_with_impossible_sizes_are_ignored() {
    let snapshot = snapshot(at(2, 50), 3, b"x");
    let chunk = |total, offset| {
        let (mark, digest) = (snapshot.position, snapshot.digest());
        MessageBody::Snapshot { mark, digest, total, offset, bytes: "x".into(), sent: Moment::ZERO }
    };
    let mut lab = follower(&[]);
    assert!(lab.respond(A, 2, chunk(u64::MAX, 0)).is_empty());
    assert_eq!(received(&lab.replies_to(A, 2, chunk(10, u64::MAX))), [0]);
    assert_eq!(received(&lab.replies_to(A, 2, chunk(10, 10))), [0]);
    assert_eq!(lab.node.ignored(), 1);
}

#[test]
fn a_snapshot_of_entries_that_are_committed_here_is_acknowledged_but_not_installed() {
    let mut lab = follower(&[2, 2, 2, 2]);
    append_after(&mut lab, at(2, 5), Vec::new(), 5);
    for mark in [at(2, 4), at(2, 5)] {
        let replies = deliver(&mut lab, A, 2, &chunks(&snapshot(mark, 3, b"old")));
        // An earlier acknowledgement may have been lost. This one tells the leader to stop sending.
        assert_eq!(matched(&replies), [5], "{mark:?}");
    }
    assert!(lab.restored.is_empty());
    assert_eq!((lab.node.base(), lab.node.last()), (at(0, 0), LogIndex(5)));
}

#[test]
fn a_log_that_matches_the_snapshot_keeps_the_entries_after_it() {
    let mut lab = follower(&[2, 2, 2, 2, 2]);
    deliver(&mut lab, A, 2, &chunks(&small_snapshot(at(2, 4))));
    assert_eq!((lab.node.base(), lab.node.last(), lab.node.commit()), (at(2, 4), LogIndex(6), LogIndex(4)));
    let write = lab.writes.last().expect("the snapshot was written");
    assert_eq!((write.truncate_from, write.compact, write.commit), (None, Some(at(2, 4)), Some(LogIndex(4))));
}

#[test]
fn a_log_that_contradicts_the_snapshot_loses_all_uncommitted_entries() {
    let mut lab = follower(&[2, 2, 2, 2, 2]);
    lab.receive(A, 3, heartbeat(at(1, 1)));
    deliver(&mut lab, A, 3, &chunks(&small_snapshot(at(3, 4))));
    assert_eq!((lab.node.base(), lab.node.last(), lab.node.commit()), (at(3, 4), LogIndex(4), LogIndex(4)));
    let write = lab.writes.last().expect("the snapshot was written");
    assert_eq!((write.truncate_from, write.compact), (Some(LogIndex(2)), Some(at(3, 4))));
}

#[test]
fn a_snapshot_is_acknowledged_once_it_is_durable() {
    let mut lab = follower(&[]);
    lab.slow_disk = true;
    let replies = deliver(&mut lab, A, 2, &chunks(&small_snapshot(at(2, 50))));
    assert!(received(&replies).len() == 1 && !matched(&replies).contains(&50));
    lab.sent.clear();
    lab.finish_writes();
    assert_eq!(matched(&bodies(&lab.sent)), [50]);
}

#[test]
fn a_candidate_asks_for_votes_once_its_snapshot_is_durable() {
    let mut lab = follower(&[]);
    lab.slow_disk = true;
    deliver(&mut lab, A, 2, &chunks(&small_snapshot(at(2, 50))));
    assert_eq!(lab.node.last(), LogIndex(50));
    lab.receive(A, 2, MessageBody::TimeoutNow { last: at(2, 50) });
    let asks = |lab: &Lab| lab.sent.iter().any(|(_, message)| matches!(message.body, MessageBody::Vote { .. }));
    assert!(!asks(&lab));
    lab.finish_writes();
    assert!(asks(&lab));
}

#[test]
fn a_snapshot_knows_which_commands_it_includes() {
    let mut lab = follower(&[]);
    deliver(&mut lab, A, 2, &chunks(&snapshot(at(2, 50), 3, b"state")));
    let entries = [3, 4, 1, 6, 5].into_iter().zip(51..).map(|(serial, index)| command(2, index, serial));
    append_after(&mut lab, at(2, 50), entries.collect(), 55);
    assert_eq!(lab.serials(), [4, 5]);
}

/// Sets up a node with its first five commands in its outbox. [`large_snapshot`] includes three of them.
fn author_of_five() -> Setup {
    let outbox = (1..=5).map(|serial| (Serial(serial), Bytes::new())).collect();
    let mut setup = Setup { id: A, ..Setup::three_voters() }.term(2);
    setup.disk = Durable { outbox, last_serial: Serial(5), session: Some(LogIndex(1)), ..setup.disk };
    setup
}

#[test]
fn own_commands_that_a_received_snapshot_includes_leave_the_outbox() {
    let mut lab = author_of_five().start();
    deliver(&mut lab, B, 2, &chunks(&large_snapshot()));
    assert_eq!(lab.node.waiting(), 2);
    assert_eq!(lab.writes.iter().find_map(|write| write.outbox_settled), Some(Serial(3)));
}

#[test]
fn own_commands_that_a_stored_snapshot_includes_leave_the_outbox() {
    assert_eq!(author_of_five().snapshot(large_snapshot()).start().node.waiting(), 2);
}

#[test]
fn an_append_that_starts_before_the_log_is_accepted_from_the_snapshot_on() {
    let mut lab = follower(&[]);
    deliver(&mut lab, A, 2, &chunks(&small_snapshot(at(2, 50))));
    let entries: Vec<Entry> = (45..=53).map(|index| entry(2, index)).collect();
    assert_eq!(append_after(&mut lab, at(2, 44), entries.clone(), 52), [53]);
    assert_eq!((lab.node.last(), lab.node.commit()), (LogIndex(53), LogIndex(52)));
    // An append that ends before the log starts proves only what is committed anyway.
    assert_eq!(append_after(&mut lab, at(2, 10), entries[..1].to_vec(), 0), [0; 0]);
    assert_eq!(append_after(&mut lab, at(2, 44), entries[..3].to_vec(), 52), [53]);
}
