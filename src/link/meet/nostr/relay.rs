//! How one Nostr relay treats this node, and how long to leave it alone.

use crate::{link::timing::Backoff, raft::Moment};
use std::time::Duration;

/// The pause after a relay has asked for one. It doubles each time.
pub const PAUSE_MIN: Duration = Duration::from_secs(60);
const PAUSE_MAX: Duration = Duration::from_secs(15 * 60);
/// How long a relay may take to confirm an event. It is longer than its socket may stay silent, so that a lost
/// connection doesn't count against the relay.
pub(super) const CONFIRMATION_TIMEOUT: Duration = Duration::from_secs(15);

/// What a relay's reason for not taking an event or a subscription asks for (NIP-01).
#[derive(Debug, PartialEq)]
pub enum Verdict {
    CarryOn,
    Pause,
    TooOld,
    /// The relay wants payment, work or an account.
    Leave,
}

impl Verdict {
    pub fn of(reason: &str) -> Self {
        match reason.split(':').next() {
            Some("duplicate" | "mute") => Self::CarryOn,
            Some("blocked" | "restricted" | "pow" | "auth-required") => Self::Leave,
            Some("invalid") if ["expired", "too old", "too early"].iter().any(|it| reason.contains(it)) => Self::TooOld,
            _ => Self::Pause,
        }
    }
}

/// A relay. Its pause outlasts its connection.
#[derive(Default)]
pub(super) struct Relay {
    pub(super) is_connected: bool,
    pub(super) is_subscribed: bool,
    /// The id of the latest subscription on this connection.
    pub(super) subscription: u64,
    pub(super) paused_until: Option<Moment>,
    /// When the relay has to have confirmed an event.
    pub(super) confirm_by: Option<Moment>,
    pauses: u32,
    /// Whether the last connection ended with an unconfirmed event.
    has_swallowed: bool,
}

impl Relay {
    /// Returns whether events may be sent.
    pub(super) fn is_usable(&self) -> bool {
        self.is_subscribed && self.paused_until.is_none()
    }

    pub(super) fn confirmed(&mut self) {
        (self.confirm_by, self.has_swallowed) = (None, false);
        if self.paused_until.is_none() {
            self.pauses = 0;
        }
    }

    /// Begins a pause, unless there is one already.
    pub(super) fn pause(&mut self, now: Moment) {
        self.confirm_by = None;
        if self.paused_until.is_none() {
            self.paused_until = Some(now + Backoff(PAUSE_MIN, PAUSE_MAX).after(self.pauses));
            self.pauses += 1;
        }
    }

    /// Records that the connection has ended. A relay that leaves an event unconfirmed twice in a row gets a pause.
    pub(super) fn lose(&mut self, now: Moment) {
        if self.confirm_by.is_some() && std::mem::replace(&mut self.has_swallowed, true) {
            self.pause(now);
        }
        (self.is_connected, self.is_subscribed, self.confirm_by, self.subscription) = (false, false, None, 0);
    }

    pub(super) fn deadline(&self) -> Option<Moment> {
        self.paused_until.or(self.confirm_by)
    }
}
