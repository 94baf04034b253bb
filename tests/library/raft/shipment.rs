//! How a leader sends a snapshot to a follower.

use crate::lab::{B, Lab, Setup, appended, at, heartbeat_reply, image, snapshot};
use bevy_quorum::raft::{Config, LogIndex, MessageBody, Moment};
use std::{ops::Range, time::Duration};

const CHUNK_BYTES: usize = 1_000;
const WINDOW_CHUNKS: usize = 30;

/// Creates a leader in term 3 with a snapshot up to index 50, whose state has `state_bytes` bytes. Its log ends at
/// index 52.
fn leader(state_bytes: usize) -> Lab {
    let config = Config {
        makes_snapshots: true,
        append_bytes_max: CHUNK_BYTES,
        window_bytes: WINDOW_CHUNKS * CHUNK_BYTES,
        tail_bytes: 0,
        ..Config::default()
    };
    let snapshot = snapshot(at(2, 50), 3, &vec![7; state_bytes]);
    let setup = Setup::three_voters().snapshot(snapshot).log(&[2]).committed(51).config(config);
    let lab = setup.start().elected();
    assert_eq!((lab.restored.len(), lab.node.last()), (1, LogIndex(52)));
    lab
}

/// Makes B report that its log ends long before the leader's begins.
fn report_mismatch(lab: &mut Lab) {
    let sent = lab.now;
    lab.respond(B, 3, MessageBody::Mismatch { hint: at(1, 1), sent });
}

/// Makes B acknowledge part of the snapshot. Returns the offsets of the chunks sent to it next.
fn acknowledge(lab: &mut Lab, received: u64, missing: Vec<Range<u64>>) -> Vec<u64> {
    let (mark, sent) = (LogIndex(50), lab.now);
    lab.respond(B, 3, MessageBody::SnapshotReceived { mark, received, missing, sent });
    lab.chunk_offsets(B)
}

/// Returns the offsets of the chunks that are resent to B after a while without an acknowledgement.
fn resent(lab: &mut Lab) -> Vec<u64> {
    lab.now = lab.now + Duration::from_millis(300);
    lab.receive(B, 3, heartbeat_reply(0, lab.now));
    lab.sent.clear();
    lab.wake();
    lab.chunk_offsets(B)
}

fn snapshot_bytes(lab: &Lab) -> u64 {
    image(lab.node.snapshot().expect("the leader has a snapshot")).len() as u64
}

#[test]
fn a_follower_that_needs_compacted_entries_receives_the_snapshot() {
    let mut lab = leader(4_500);
    report_mismatch(&mut lab);
    // The first chunk is sent on its own, because the follower may have most of the snapshot already.
    assert_eq!(lab.chunk_offsets(B), [0]);
    assert_eq!(acknowledge(&mut lab, 3_000, Vec::new()), [3_000, 4_000]);
    let total = snapshot_bytes(&lab);
    assert_eq!(acknowledge(&mut lab, total, Vec::new()), [0; 0]);
    // Once the follower has installed the snapshot, the log follows.
    let bodies = lab.replies_to(B, 3, appended(50));
    let continues = |body: &MessageBody| match body {
        MessageBody::Append { previous, entries, .. } => *previous == at(2, 50) && entries.len() == 2,
        _ => false,
    };
    assert!(bodies.iter().any(continues), "{bodies:?}");
}

#[test]
fn an_acknowledgement_that_reaches_the_log_ends_the_transfer() {
    let mut lab = leader(4_500);
    report_mismatch(&mut lab);
    // Another leader may have brought the follower up to date.
    lab.receive(B, 3, appended(51));
    assert_eq!(acknowledge(&mut lab, 1_000, Vec::new()), [0; 0]);
}

#[test]
fn unacknowledged_chunks_are_sent_again() {
    let mut lab = leader(9_500);
    report_mismatch(&mut lab);
    assert_eq!(resent(&mut lab), [0], "the first chunk got no answer");
    acknowledge(&mut lab, 1_000, Vec::new());
    lab.now = lab.now + Duration::from_millis(1);
    acknowledge(&mut lab, 2_000, vec![2_000..3_000, 5_000..7_000]);
    assert_eq!(resent(&mut lab), [2_000, 5_000, 6_000], "only the chunks that the follower reports missing");
    assert_eq!(resent(&mut lab), [2_000], "one chunk, to find out what the follower has");
}

#[test]
fn a_follower_that_lost_its_chunks_receives_them_again() {
    let mut lab = leader(4_500);
    report_mismatch(&mut lab);
    acknowledge(&mut lab, 3_000, Vec::new());
    lab.now = lab.now + Duration::from_millis(1);
    assert_eq!(acknowledge(&mut lab, 0, Vec::new())[..2], [0, 1_000]);
}

#[test]
fn no_more_chunks_are_in_flight_than_the_window_allows() {
    let mut lab = leader(2_000_000);
    report_mismatch(&mut lab);
    assert_eq!(acknowledge(&mut lab, 1_000, Vec::new()).len(), WINDOW_CHUNKS);
    assert_eq!(acknowledge(&mut lab, 3_000, Vec::new()).len(), 2, "two acknowledged chunks make room for two more");
}

#[test]
fn impossible_acknowledgements_are_ignored() {
    let mut lab = leader(4_500);
    report_mismatch(&mut lab);
    let too_many = (0..100).map(|index| index * 10..index * 10 + 5).collect();
    assert!(acknowledge(&mut lab, 1_000, too_many).is_empty());
    assert_eq!(lab.node.ignored(), 1);
    for received in [snapshot_bytes(&lab) + 1, u64::MAX] {
        assert!(acknowledge(&mut lab, received, Vec::new()).is_empty());
    }
    for (mark, sent) in [(LogIndex(49), lab.now), (LogIndex(50), Moment::NEVER)] {
        lab.respond(B, 3, MessageBody::SnapshotReceived { mark, received: 1_000, missing: Vec::new(), sent });
        assert!(lab.chunk_offsets(B).is_empty());
    }
    assert_eq!(resent(&mut lab), [0], "the first chunk still has no valid answer");
}
