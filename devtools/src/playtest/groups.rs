//! Which connections lead to this player's own group, while the players are split.
//!
//! A link doesn't know who is at its other end. So each player shows a *badge* with its group, which no room gets to see.

use bevy_quorum::link::LinkId;
use bytes::Bytes;
use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

const BADGE: &[u8] = b"quorum playtest group ";
/// Badges are repeated, because they can get lost.
const INTERVAL: Duration = Duration::from_millis(100);

#[derive(Default)]
pub struct Groups {
    /// `None` while all players are together.
    pub own: Option<u8>,
    others: BTreeMap<LinkId, u8>,
    shown: BTreeMap<LinkId, Instant>,
}

impl Groups {
    pub fn hears(&self, link: LinkId) -> bool {
        self.own.is_none_or(|own| self.others.get(&link) == Some(&own))
    }

    /// Returns the badge to send, if one is due.
    pub fn badge_for(&mut self, link: LinkId) -> Option<Bytes> {
        let own = self.own.filter(|_| self.shown.get(&link).is_none_or(|shown| shown.elapsed() >= INTERVAL))?;
        self.shown.insert(link, Instant::now());
        Some([BADGE, &[own]].concat().into())
    }

    /// Returns whether the frame was a badge.
    pub fn take_badge(&mut self, link: LinkId, frame: &[u8]) -> bool {
        let Some(&[group]) = frame.strip_prefix(BADGE) else { return false };
        self.others.insert(link, group);
        true
    }

    pub fn forget(&mut self, link: LinkId) {
        self.others.remove(&link);
        self.shown.remove(&link);
    }
}
