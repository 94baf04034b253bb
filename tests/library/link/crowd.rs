//! Idle sessions among many peers.

use super::meeting::{Meeting, credentials};
use bevy_quorum::{
    link::{Lane, Link, LinkEvent, LinkId, Plane, Route, UnlinkReason, in_process::Endpoint},
    raft::NodeId,
};
use bytes::Bytes;
use std::{cell::Cell, task::Waker, time::Duration};

thread_local! {
    /// How often this test's members have asked for a better link.
    static SEEKS: Cell<usize> = const { Cell::new(0) };
}

/// A link whose connections count as tunnels through a relay.
struct Relayed(Endpoint);

impl Link for Relayed {
    fn poll(&mut self) -> Option<LinkEvent> {
        self.0.poll()
    }

    fn send(&mut self, link: LinkId, lane: Lane, frame: Bytes) {
        self.0.send(link, lane, frame);
    }

    fn close(&mut self, link: LinkId) {
        self.0.close(link);
    }

    fn route(&self, _: LinkId) -> Route {
        Route::Relay
    }

    fn seek(&mut self, _: Plane, _: NodeId) {
        SEEKS.set(SEEKS.get() + 1);
    }

    fn wake(&mut self, waker: Waker) {
        self.0.wake(waker);
    }
}

fn relayed(members: u8) -> Meeting {
    let mut meeting = Meeting::of(&[]);
    (1..=members).for_each(|key| _ = meeting.join_through(credentials(key), |it| Box::new(Relayed(it))));
    meeting.advance(Duration::from_secs(5));
    meeting
}

fn direct(members: u8) -> Meeting {
    Meeting::of(&(1..=members).collect::<Vec<_>>())
}

/// Returns the frames on one idle link in twenty seconds, and its longest silence.
fn idle(mut meeting: Meeting) -> (u64, Duration) {
    let stats = |meeting: &Meeting| meeting.members[0].sessions.stats(meeting.members[1].node).unwrap();
    meeting.advance(Duration::from_secs(5));
    let (before, mut silence) = (stats(&meeting).frames_in, Duration::ZERO);
    for _ in 0..200 {
        meeting.advance(Duration::from_millis(100));
        silence = silence.max(meeting.now - stats(&meeting).heard_at);
    }
    assert!(meeting.unlinked(0).is_empty());
    assert_eq!(meeting.members[0].sessions.bulk_linked().count(), meeting.members.len() - 1);
    (stats(&meeting).frames_in - before, silence)
}

#[test]
fn an_idle_link_carries_far_less_in_a_crowd_but_still_shows_that_its_peer_is_there() {
    let ((few, _), (many, silence)) = (idle(direct(3)), idle(direct(12)));
    assert!(many * 3 < few, "{many} frames in a crowd, and {few} among three");
    assert!(silence < Duration::from_secs(2), "{silence:?}");
}

#[test]
fn an_idle_crowd_spares_its_relay() {
    let (frames, silence) = idle(relayed(12));
    assert!(frames <= 8 && silence <= Duration::from_secs(12), "{frames} frames, {silence:?}");
}

#[test]
fn only_a_crowd_waits_long_for_a_silent_relay_and_hardly_pings_meanwhile() {
    for (members, waits) in [(3, false), (12, true)] {
        let mut meeting = relayed(members);
        let sent = |meeting: &Meeting| meeting.members[0].sessions.stats(meeting.members[1].node).unwrap().frames_out;
        let before = sent(&meeting);
        meeting.network.partition(&[meeting.members[1].address]);
        meeting.advance(Duration::from_secs(18));
        assert_eq!(meeting.unlinked(0).is_empty(), waits);
        assert!(!waits || sent(&meeting) - before <= 7);
        meeting.advance(Duration::from_secs(13));
        assert_eq!(meeting.unlinked(0), [UnlinkReason::Silent]);
    }
}

#[test]
fn quiet_peers_stay_linked_when_a_crowd_thins_out() {
    for seconds in [1, 4, 7] {
        let mut meeting = relayed(10);
        meeting.advance(Duration::from_secs(seconds));
        meeting.members[9].sessions.leave();
        meeting.advance(Duration::from_secs(10));
        assert!(!meeting.unlinked(0).contains(&UnlinkReason::Silent));
        let heard_at = meeting.members[0].sessions.stats(meeting.members[1].node).unwrap().heard_at;
        assert!(meeting.now - heard_at < Duration::from_secs(1), "they ping as in a small room");
    }
}

#[test]
fn a_crowd_that_has_thinned_out_repairs_links_quickly_although_a_tunnel_stays_silent() {
    let mut meeting = relayed(10);
    meeting.network.partition(&[meeting.members[8].address]);
    meeting.members[9].sessions.leave();
    SEEKS.set(0);
    meeting.advance(Duration::from_secs(8));
    assert!(SEEKS.get() > 0);
}
