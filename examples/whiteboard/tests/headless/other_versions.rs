//! A whiteboard without a window says on standard error who has to update.

use crate::support::{Lab, Whiteboard};
use bevy_quorum::{
    link::{
        Lane, Link, LinkEvent,
        matchbox::{MatchboxConfig, MatchboxLink},
    },
    raft::NodeId,
    wire::{Invitation, PROTOCOL_VERSION},
};
use std::{
    sync::mpsc::{self, RecvTimeoutError, Sender},
    thread,
    time::Duration,
};

/// Each version with what this whiteboard says about it.
const OTHER_VERSIONS: [(u16, &str); 2] = [
    (PROTOCOL_VERSION + 1, "Others have a newer whiteboard. Update yours to join them. Nothing is lost"),
    (PROTOCOL_VERSION - 1, "Somebody else has an older whiteboard and has to update it. Nothing is lost"),
];
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// Greets everybody on a board with the first frame of another protocol version, until the result is dropped.
fn start_stranger(link: &str, version: u16) -> Sender<()> {
    let invitation: Invitation = link.parse().unwrap();
    let config =
        MatchboxConfig::new(NodeId(1), invitation.rendezvous(), invitation.room_name(), invitation.signal_key());
    let mut stranger = MatchboxLink::new(config.without_ice_servers()).unwrap();
    let (guard, dropped) = mpsc::channel();
    thread::spawn(move || {
        while dropped.recv_timeout(POLL_INTERVAL) == Err(RecvTimeoutError::Timeout) {
            if let Some(LinkEvent::Opened { link, .. }) = stranger.poll() {
                stranger.send(link, Lane::Reliable, [&version.to_le_bytes()[..], b"another handshake"].concat().into());
            }
        }
    });
    guard
}

fn assert_is_told(whiteboard: Whiteboard, advice: &str) {
    whiteboard.wait_for_error(advice);
    let (code, errors) = whiteboard.leave();
    assert_eq!(code, Some(0), "{errors}");
    assert_eq!(errors.matches("Nothing is lost").count(), 1, "{errors}");
}

#[test]
fn a_member_and_a_newcomer_say_who_has_to_update() {
    for (version, advice) in OTHER_VERSIONS {
        let lab = Lab::new();
        let owner = lab.open("owner");
        let link = owner.invitation();
        let _stranger = start_stranger(&link, version);
        assert_is_told(owner, advice);
        assert_is_told(lab.whiteboard("newcomer", &[&link]), advice);
    }
}
