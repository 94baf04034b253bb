//! Missing links are repaired through neighbours, without a server.

use super::meeting::{Meeting, invitation, invited};
use bevy_quorum::{
    link::{LinkStats, MISSING_GRACE, Plane, SEEK_INTERVAL, SessionEvent, UNANSWERED_BYTES_MAX},
    raft::Permission,
    wire::{Payload, WHISPER_BYTES_MAX, Whisper},
};
use bytes::Bytes;
use std::time::Duration;

/// Long enough to notice a missing link and replace it.
const REPAIR_TIME: Duration = Duration::from_secs(4);

/// Returns the number of times a member was linked to another.
fn times_linked(meeting: &Meeting, member: usize, other: usize) -> usize {
    let other = meeting.members[other].node;
    let linked = |event: &&SessionEvent| matches!(event, SessionEvent::Linked { node, .. } if *node == other);
    meeting.members[member].events.iter().filter(linked).count()
}

fn sever(meeting: &Meeting, a: usize, b: usize) {
    meeting.network.sever(meeting.members[a].address, meeting.members[b].address);
}

fn is_mesh(meeting: &Meeting) -> bool {
    let count = meeting.members.len();
    let whole = |a: usize, b: usize| meeting.members[a].sessions.tag(meeting.members[b].node, Plane::Bulk).is_some();
    (0..count).all(|a| meeting.linked(a).len() == count - 1 && (0..count).all(|b| a == b || whole(a, b)))
}

#[test]
fn a_lost_link_is_repaired_through_a_third_member_on_both_planes() {
    let mut meeting = Meeting::of(&[1, 2, 3]);
    sever(&meeting, 0, 1);
    meeting.advance(Duration::from_secs(1));
    assert_eq!(meeting.linked(0), [meeting.members[2].node]);
    meeting.advance(MISSING_GRACE + REPAIR_TIME);
    assert!(is_mesh(&meeting));
    assert_eq!((times_linked(&meeting, 0, 1), times_linked(&meeting, 0, 2)), (2, 1));
    meeting.whisper(0, 1, "hi");
    meeting.advance(Duration::from_millis(20));
    assert_eq!(meeting.received(1), ["hi"]);
}

#[test]
fn members_linked_in_a_line_become_a_full_mesh() {
    let mut meeting = Meeting::of(&[1, 2, 3, 4]);
    for (a, b) in [(0, 2), (0, 3), (1, 3)] {
        sever(&meeting, a, b);
    }
    meeting.advance(MISSING_GRACE + REPAIR_TIME + SEEK_INTERVAL + REPAIR_TIME);
    assert!(is_mesh(&meeting));
}

#[test]
fn a_viewer_is_not_believed_about_missing_links() {
    let mut meeting = Meeting::of(&[1, 2]);
    let viewing = invitation().with_permission(Permission::Viewer).unwrap();
    meeting.join(invited(7, &viewing));
    meeting.advance(Duration::from_secs(1));
    sever(&meeting, 0, 1);
    meeting.advance(MISSING_GRACE + REPAIR_TIME + SEEK_INTERVAL + REPAIR_TIME);
    assert_eq!(meeting.linked(0), [meeting.members[2].node]);
    assert_eq!(times_linked(&meeting, 0, 1), 1);
}

#[test]
fn a_member_that_left_is_not_called_back() {
    let mut meeting = Meeting::of(&[1, 2, 3]);
    let left = meeting.members.remove(1);
    let mut sessions = left.sessions;
    sessions.leave();
    meeting.advance(Duration::from_secs(20));
    assert!((0..2).all(|member| !meeting.linked(member).contains(&left.node)));
    while let Some(event) = sessions.poll(meeting.now) {
        assert!(!matches!(event, SessionEvent::Linked { .. }), "{event:?}");
    }
}

#[test]
fn two_members_without_a_neighbour_stay_apart() {
    let mut meeting = Meeting::of(&[1, 2]);
    sever(&meeting, 0, 1);
    meeting.advance(Duration::from_secs(20));
    assert!(meeting.linked(0).is_empty());
}

fn stats(meeting: &Meeting) -> LinkStats {
    meeting.members[0].sessions.stats(meeting.members[1].node).unwrap()
}

/// Sends the largest whisper from the first member to the second. Returns whether it was accepted.
fn send_large_whisper(meeting: &mut Meeting) -> bool {
    let to = meeting.members[1].node;
    let whisper = Whisper { kind: 1, sequence: 0, body: Bytes::from(vec![0; WHISPER_BYTES_MAX]) };
    meeting.members[0].sessions.send(to, Payload::Whisper(whisper)).is_ok()
}

#[test]
fn the_bytes_sent_to_a_frozen_peer_are_limited() {
    let mut meeting = Meeting::of(&[1, 2]);
    let [sender, frozen] = [0, 1].map(|member| meeting.members[member].address);
    // The frozen peer looks connected and queues everything sent to it.
    meeting.network.cut(frozen, sender);
    let before = stats(&meeting).bytes_out;
    let mut accepted = 0_u64;
    while send_large_whisper(&mut meeting) {
        accepted += 1;
        if accepted.is_multiple_of(100) {
            meeting.advance(Duration::from_millis(1));
        }
        assert!(accepted < 100_000, "there is no limit");
    }
    let sent = stats(&meeting).bytes_out - before;
    let limit = UNANSWERED_BYTES_MAX as u64;
    assert!((limit / 2..limit + 2_000).contains(&sent), "{sent} bytes");
    meeting.advance(Duration::from_secs(10));
    assert!(meeting.linked(0).is_empty(), "the silent peer is unlinked");
    meeting.network.heal();
    meeting.advance(Duration::from_secs(5));
    assert!(send_large_whisper(&mut meeting), "the peer accepts frames again");
}

#[test]
fn a_peer_that_answers_is_never_throttled() {
    let mut meeting = Meeting::of(&[1, 2]);
    for _ in 0..100 {
        let accepted = (0..500).filter(|_| send_large_whisper(&mut meeting)).count();
        assert_eq!(accepted, 500);
        meeting.advance(Duration::from_millis(2));
    }
}
