//! Idle sessions among many peers.

use super::meeting::Meeting;
use std::time::Duration;

/// Returns the frames on one idle link in twenty seconds, and its longest silence.
fn idle(members: u8) -> (u64, Duration) {
    let mut meeting = Meeting::of(&(1..=members).collect::<Vec<_>>());
    let stats = |meeting: &Meeting| meeting.members[0].sessions.stats(meeting.members[1].node).unwrap();
    meeting.advance(Duration::from_secs(5));
    let (before, mut silence) = (stats(&meeting).frames_in, Duration::ZERO);
    for _ in 0..200 {
        meeting.advance(Duration::from_millis(100));
        silence = silence.max(meeting.now - stats(&meeting).heard_at);
    }
    assert!(meeting.unlinked(0).is_empty());
    assert_eq!(meeting.members[0].sessions.bulk_linked().count(), usize::from(members) - 1);
    (stats(&meeting).frames_in - before, silence)
}

#[test]
fn an_idle_link_carries_far_less_in_a_crowd_but_still_shows_that_its_peer_is_there() {
    let ((few, _), (many, silence)) = (idle(3), idle(12));
    assert!(many * 3 < few, "{many} frames in a crowd, and {few} among three");
    assert!(silence < Duration::from_secs(2), "{silence:?}");
}
