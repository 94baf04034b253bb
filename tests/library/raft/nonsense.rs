//! Messages that no honest peer would send. A node ignores them, and they cost it no memory.

use crate::lab::{
    A, B, Lab, Setup, append, at, command, entry, heartbeat, heartbeat_reply, pre_vote_granted, room, snapshot,
    vote_granted,
};
use bevy_quorum::raft::{Config, Digest, LogIndex, MessageBody, Moment, NodeId, Role, Snapshot, Term};
use bytes::Bytes;
use std::{ops::Range, time::Duration};

/// Creates one of three voters, with a snapshot up to index 40 followed by two uncommitted entries.
fn with_compacted_log(state: &[u8]) -> Lab {
    let config = Config { append_bytes_max: 1_000, ..Config::default() };
    Setup::three_voters().snapshot(snapshot(at(3, 40), 1, state)).log(&[3, 3]).config(config).start()
}

fn in_term_2() -> Lab {
    Setup::three_voters().term(2).start()
}

#[test]
fn an_append_that_starts_before_the_snapshot_must_agree_with_it() {
    let mut lab = with_compacted_log(b"state");
    // This leader has a different entry at index 40, so what follows there can't continue our log.
    let entries = vec![entry(1, 40), entry(1, 41), entry(1, 42)];
    lab.receive(A, 3, append(at(1, 39), entries, 40));
    assert_eq!((lab.node.ignored(), lab.node.position_at(LogIndex(41))), (1, Some(at(3, 41))));
    // This leader has the same entry there.
    let entries = vec![entry(1, 39), entry(3, 40), entry(3, 41), entry(3, 42), entry(3, 43)];
    lab.receive(A, 3, append(at(1, 38), entries, 40));
    assert_eq!((lab.node.ignored(), lab.node.last()), (1, LogIndex(43)));
}

#[test]
fn a_snapshot_with_an_impossible_index_is_ignored() {
    for (index, ignored) in [(u64::MAX, 1), ((1 << 62) + 1, 1), (1 << 62, 0)] {
        let mut lab = in_term_2();
        let (mark, digest) = (at(2, index), Digest([0; 32]));
        let bytes = Bytes::from_static(b"x");
        lab.receive(A, 2, MessageBody::Snapshot { mark, digest, total: 9, offset: 0, bytes, sent: Moment::ZERO });
        assert_eq!(lab.node.ignored(), ignored, "{index}");
    }
}

#[test]
fn a_command_with_the_last_possible_serial_is_ignored() {
    let mut lab = in_term_2();
    lab.receive(A, 2, append(at(1, 1), vec![command(2, 2, u64::MAX)], 2));
    assert_eq!((lab.node.ignored(), lab.node.last()), (1, LogIndex(1)));
    lab.receive(A, 2, append(at(1, 1), vec![command(2, 2, 7)], 2));
    assert_eq!(lab.serials(), [7]);
}

#[test]
fn a_snapshot_with_the_last_possible_serial_is_invalid() {
    assert!(Snapshot::from_parts(&room(at(3, 50), 7), Bytes::new()).is_some());
    assert_eq!(Snapshot::from_parts(&room(at(3, 50), u64::MAX), Bytes::new()), None);
}

#[test]
fn votes_of_strangers_are_ignored() {
    let mut lab = in_term_2();
    lab.wake_at_deadline();
    for stranger in 100..200 {
        lab.receive(NodeId(stranger), 3, pre_vote_granted(3));
    }
    assert_eq!((lab.node.ignored(), lab.node.term()), (100, Term(2)));
    lab.receive(A, 3, pre_vote_granted(3));
    for stranger in 100..200 {
        lab.receive(NodeId(stranger), 3, vote_granted());
    }
    assert_eq!((lab.node.ignored(), lab.node.role()), (200, Role::Candidate));
    lab.receive(B, 3, vote_granted());
    assert_eq!(lab.node.role(), Role::Leader);
}

#[test]
fn a_heartbeat_of_an_earlier_term_commits_no_entry_of_a_later_one() {
    let mut lab = Setup::three_voters().log(&[2]).start().elected();
    assert_eq!(lab.node.last(), LogIndex(3));
    lab.receive(A, 2, heartbeat(at(3, 3)));
    assert_eq!(lab.node.commit(), LogIndex(1));
    lab.receive(A, 2, heartbeat(at(2, 2)));
    assert_eq!(lab.node.commit(), LogIndex(2));
}

#[test]
fn chunks_that_are_reported_missing_repeatedly_are_sent_once() {
    let mut lab = with_compacted_log(&[7; 9_500]).elected();
    let report = |lab: &mut Lab, body: fn(Moment) -> MessageBody| {
        lab.now = lab.now + Duration::from_millis(1);
        lab.receive(B, 4, body(lab.now));
    };
    report(&mut lab, |sent| MessageBody::Mismatch { hint: at(1, 1), sent });
    report(&mut lab, |sent| received(1_000, Vec::new(), sent));
    report(&mut lab, |sent| received(2_000, [vec![2_000..5_000; 8], vec![3_000..6_000; 8]].concat(), sent));
    lab.now = lab.now + Duration::from_millis(300);
    lab.receive(B, 4, heartbeat_reply(0, lab.now));
    lab.sent.clear();
    lab.wake();
    assert_eq!(lab.chunk_offsets(B), [2_000, 3_000, 4_000]);
}

#[test]
fn a_term_from_far_ahead_raises_a_nodes_term_at_a_limited_speed_and_does_nothing_else() {
    const TERMS_MAX: u64 = 1 << 20;
    let mut lab = Setup::three_voters().term(2).start();
    let far = (1 << 62) - 1;
    for second in 1..=3 {
        for _ in 0..10 {
            lab.receive(A, far, append(at(1, 1), vec![entry(far, 2)], 2));
            lab.receive(B, far, heartbeat(at(1, 1)));
        }
        assert_eq!(lab.node.term(), Term(2 + second * TERMS_MAX));
        assert_eq!((lab.node.last(), lab.node.leader()), (LogIndex(1), None));
        lab.now = lab.now + Duration::from_secs(1);
    }
    assert!(lab.writes.iter().all(|write| write.entries.is_empty()));
    // The room still has terms left for elections.
    assert_eq!(lab.elected().node.role(), Role::Leader);
}

fn received(received: u64, missing: Vec<Range<u64>>, sent: Moment) -> MessageBody {
    MessageBody::SnapshotReceived { mark: LogIndex(40), received, missing, sent }
}
