//! How a follower fetches a snapshot from all members, and what its leader does in the meantime.

use crate::lab::{A, B, Lab, Setup, at, heartbeat, image, snapshot};
use bevy_quorum::raft::{
    Config, Input, LogIndex, Marked, MessageBody, Moment, PRIORITY_DEFAULT, Snapshot, WantedSnapshot,
};
use bytes::Bytes;
use std::{sync::Arc, time::Duration};

const CHUNK_BYTES: usize = 1_000;
const SECOND: Duration = Duration::from_secs(1);

fn config() -> Config {
    let config = Config { makes_snapshots: true, append_bytes_max: CHUNK_BYTES, tail_bytes: 0, ..Config::default() };
    Config { fetch_bytes_min: 2_000, ..config }
}

/// Creates a snapshot up to index 50, which takes several chunks.
fn large_snapshot() -> Snapshot {
    snapshot(at(2, 50), 3, &[7; 4_500])
}

/// Creates a follower in term 2 that has received the first chunk of this snapshot. Also returns its replies.
fn follower(snapshot: &Snapshot) -> (Lab, Vec<MessageBody>) {
    let mut lab = Setup::three_voters().term(2).config(config()).start();
    let replies = receive_chunk(&mut lab, snapshot);
    (lab, replies)
}

/// Delivers the first chunk of a snapshot and returns the replies.
fn receive_chunk(lab: &mut Lab, snapshot: &Snapshot) -> Vec<MessageBody> {
    let (mark, digest, bytes) = (snapshot.position, snapshot.digest(), image(snapshot));
    let (total, bytes) = (bytes.len() as u64, bytes.slice(..bytes.len().min(CHUNK_BYTES)));
    lab.replies_to(A, 2, MessageBody::Snapshot { mark, digest, total, offset: 0, bytes, sent: Moment::ZERO })
}

/// Returns the mark of the snapshot that a follower reports as being fetched.
fn fetched_mark(lab: &mut Lab) -> Option<u64> {
    let replies = lab.replies_to(A, 2, heartbeat(at(1, 1)));
    let reported = replies.into_iter().find_map(|reply| match reply {
        MessageBody::HeartbeatReply { marked, .. } => Some(marked.fetches),
        _ => None,
    });
    reported.expect("followers answer heartbeats").map(|mark| mark.0)
}

fn is_received(reply: &MessageBody) -> bool {
    matches!(reply, MessageBody::SnapshotReceived { .. })
}

#[test]
fn a_follower_fetches_the_snapshot_that_its_leader_names() {
    let snapshot = large_snapshot();
    let (mut lab, replies) = follower(&snapshot);
    assert!(!replies.iter().any(is_received), "the leader would send more: {replies:?}");
    let (digest, bytes) = (snapshot.digest(), image(&snapshot));
    assert_eq!(lab.node.wanted_snapshot(), Some(WantedSnapshot { digest, length: bytes.len() as u64 }));
    assert_eq!(fetched_mark(&mut lab), Some(50));
    lab.input(Input::SnapshotFetched { digest, bytes });
    assert_eq!((lab.node.wanted_snapshot(), fetched_mark(&mut lab)), (None, None));
    // It is installed like any other snapshot: when a chunk from the leader completes it.
    assert!(lab.restored.is_empty());
    let replies = receive_chunk(&mut lab, &snapshot);
    assert_eq!(lab.restored, [Arc::new(snapshot)]);
    assert!(replies.contains(&MessageBody::Appended { matched: LogIndex(50) }), "{replies:?}");
}

#[test]
fn a_follower_that_makes_no_progress_lets_the_leader_send_the_snapshot() {
    let snapshot = large_snapshot();
    let (mut lab, _) = follower(&snapshot);
    for _ in 0..3 {
        lab.now = lab.now + SECOND * 4;
        assert_eq!(fetched_mark(&mut lab), Some(50));
        lab.input(Input::SnapshotArriving(snapshot.digest()));
    }
    lab.now = lab.now + SECOND * 5;
    assert_eq!(fetched_mark(&mut lab), None);
    let replies = receive_chunk(&mut lab, &snapshot);
    assert!(replies.iter().any(is_received), "{replies:?}");
    // It may still arrive from others.
    lab.input(Input::SnapshotFetched { digest: snapshot.digest(), bytes: image(&snapshot) });
    receive_chunk(&mut lab, &snapshot);
    assert_eq!(lab.restored, [Arc::new(snapshot)]);
}

#[test]
fn only_the_right_bytes_are_installed() {
    let (snapshot, newer) = (large_snapshot(), snapshot(at(2, 80), 3, &[8; 4_500]));
    let (mut lab, _) = follower(&snapshot);
    lab.input(Input::SnapshotFetched { digest: newer.digest(), bytes: image(&newer) });
    assert_eq!(fetched_mark(&mut lab), Some(50), "nobody asked for the newer one");
    let wrong = Bytes::from(vec![9; image(&snapshot).len()]);
    lab.input(Input::SnapshotFetched { digest: snapshot.digest(), bytes: wrong });
    receive_chunk(&mut lab, &snapshot);
    assert_eq!((lab.restored.len(), lab.node.ignored()), (0, 1));
    receive_chunk(&mut lab, &snapshot);
    assert_eq!(fetched_mark(&mut lab), Some(50), "the transfer starts over");
}

#[test]
fn small_snapshots_come_from_the_leader() {
    let (mut lab, replies) = follower(&snapshot(at(2, 50), 3, &[7; 1_200]));
    assert!(replies.iter().any(is_received), "{replies:?}");
    assert_eq!((lab.node.wanted_snapshot(), fetched_mark(&mut lab)), (None, None));
}

/// Makes B answer a heartbeat, and then lets the leader's timers run. Returns the offsets of the chunks sent to B.
fn answer_heartbeat(lab: &mut Lab, fetches: Option<u64>) -> Vec<u64> {
    let marked = Marked { makes: true, fetches: fetches.map(LogIndex), ..Marked::default() };
    let sent = lab.now;
    lab.respond(B, 3, MessageBody::HeartbeatReply { priority: PRIORITY_DEFAULT, round: 0, sent, marked });
    lab.now = lab.now + SECOND / 2;
    lab.wake();
    lab.chunk_offsets(B)
}

#[test]
fn a_leader_sends_nothing_while_a_follower_fetches_the_snapshot() {
    let setup = Setup::three_voters().snapshot(large_snapshot()).log(&[2]).committed(51);
    let mut lab = setup.config(config()).start().elected();
    let sent = lab.now;
    lab.respond(B, 3, MessageBody::Mismatch { hint: at(1, 1), sent });
    assert_eq!(lab.chunk_offsets(B), [0]);
    for _ in 0..10 {
        assert_eq!(answer_heartbeat(&mut lab, Some(50)), [0; 0]);
    }
    assert_eq!(answer_heartbeat(&mut lab, None), [0], "the follower has stopped fetching it");
}
