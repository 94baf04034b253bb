//! Messages from a signaling server.

use super::memory::within_bounds;
use bevy_quorum::{
    link::matchbox::fuzzing::{REMOTES_MAX, Rendezvous, signal},
    raft::Moment,
};
use std::time::Duration;

/// Each line is a message from the server or an event between two messages. Nothing panics, the number of known peers
/// stays limited, and a forwarded signal is unchanged.
pub fn are_handled(bytes: &[u8]) {
    let (mut rendezvous, mut now) = (Rendezvous::default(), Moment::ZERO);
    for line in bytes.split(|byte| *byte == b'\n') {
        let Ok(text) = std::str::from_utf8(line) else { continue };
        now = now + Duration::from_millis(700);
        match text {
            "wait" => now = now + Duration::from_secs(60),
            "wake" => rendezvous.tick(rendezvous.deadline().unwrap_or(now).max(now)),
            "connected" | "broken" => rendezvous.connect(now, text == "broken"),
            _ => drop(within_bounds(line, |_| rendezvous.receive(now, text))),
        }
        assert!(rendezvous.known() <= REMOTES_MAX);
        if let Some(forwarded) = within_bounds(line, |_| signal(text)) {
            assert_eq!(signal(&forwarded).as_ref(), Some(&forwarded));
        }
    }
}
