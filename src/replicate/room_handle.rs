//! A handle for using a room from outside the app's frames.

use super::{
    Proposal,
    commands::{
        pending::Pending,
        withheld::{WITHHELD_MAX, Withheld},
    },
};
use crate::{
    mutex::lock,
    raft::{COMMAND_BYTES_MAX, NotAccepted},
    room::{AppSide, ProposeError, Request, RoomStatus, Shared},
    state::{self, Portable, Reseal},
    wire::Expiring,
};
use std::{
    sync::{Arc, Mutex, MutexGuard, mpsc::Sender},
    task::Waker,
    time::Duration,
};

/// Proposes commands to a room from anywhere: a thread, a task, or a script on the page.
///
/// Commands are committed even while this app draws no frames, for example in a hidden tab. The app shows
/// them, and learns their [outcome](super::Settled), in its next frame.
///
/// [`Room::handle`](super::Room::handle) returns a handle. It doesn't keep the room open: once the room is left,
/// proposing returns [`ProposeError::Closed`].
///
/// ```
/// # use bevy_ecs::prelude::*;
/// # use bevy_quorum::prelude::*;
/// # use serde::{Deserialize, Serialize};
/// # #[derive(Serialize, Deserialize)]
/// # struct Found { prime: u64 }
/// # impl Portable for Found { const NAME: &'static str = "found"; }
/// fn search(room: Single<&Room>) {
///     let Some(room) = room.handle() else { return };
///     std::thread::spawn(move || room.propose(&Found { prime: 65_537 }));
/// }
/// ```
#[doc(hidden)]
#[derive(Clone)]
pub struct RoomHandle {
    requests: Sender<Request>,
    shared: Arc<Shared>,
    pending: Arc<Mutex<Pending>>,
    /// Wakes the room's driver.
    driver: Waker,
}

impl RoomHandle {
    /// Proposes a command to the room, like [`Room::propose`](super::Room::propose).
    ///
    /// # Errors
    /// Returns an error if the command and its name don't fit into [`COMMAND_BYTES_MAX`] bytes, if 1,024 proposals
    /// already wait for a predicted spawn, or if the room is closed.
    pub fn propose<T: Portable>(&self, value: &T) -> Result<Proposal, ProposeError> {
        self.send_proposal(value, None)
    }

    /// Proposes a command that expires, like [`Room::propose_within`](super::Room::propose_within).
    ///
    /// # Errors
    /// Returns the same errors as [`propose`](Self::propose).
    pub fn propose_within<T: Portable>(&self, limit: Duration, value: &T) -> Result<Proposal, ProposeError> {
        self.send_proposal(value, Some(limit))
    }

    fn send_proposal<T: Portable>(&self, value: &T, lifetime: Option<Duration>) -> Result<Proposal, ProposeError> {
        let (body, provisional) = state::seal_provisionally(value, None).map_err(|_| ProposeError::Unencodable)?;
        // If another room continues this one, it gets only what is left of a command that expires.
        let expired = lifetime.map(|_| Expiring::expired());
        let bytes = body.len() + expired.as_ref().map_or(0, |envelope| envelope.len());
        if bytes > COMMAND_BYTES_MAX {
            return Err(NotAccepted::TooLarge { bytes, limit: COMMAND_BYTES_MAX }.into());
        }
        let mut pending = self.pending();
        if pending.withheld.len() == WITHHELD_MAX {
            return Err(NotAccepted::OutboxFull { waiting: WITHHELD_MAX, blocked: self.shared.status().blocked }.into());
        }
        let proposal = pending.issue_new_proposal(expired.unwrap_or_else(|| body.clone()), body.clone());
        let proposal = proposal.ok_or(ProposeError::Closed)?;
        // The director's own messages can't end its tenure, so they needn't wait for its next delta.
        let is_held = pending.is_holding && T::NAME != state::POST;
        if provisional.is_empty() && pending.withheld.is_empty() && !is_held {
            drop(pending);
            if !self.request(Request::Propose { ticket: proposal.0, body, lifetime }) {
                self.pending().settle(proposal);
                return Err(ProposeError::Closed);
            }
        } else {
            let (reseal, made_at) = (state::reseal::<T> as Reseal, self.shared.now());
            pending.withheld.push_back(Withheld { proposal, body, provisional, reseal, made_at, lifetime });
        }
        // The next frame may predict it.
        self.shared.note_updates();
        Ok(proposal)
    }

    /// Returns the room's current status, even if the app draws no frames. Only frames can tell how far commands have
    /// been applied and whether a snapshot failed, so those fields are empty.
    #[must_use]
    pub fn status(&self) -> RoomStatus {
        RoomStatus { pending: self.pending().proposal_count(), ..self.shared.status() }
    }

    pub(super) fn new(app: AppSide, pending: Pending, driver: Waker) -> Self {
        Self { requests: app.requests, shared: app.shared, pending: Arc::new(Mutex::new(pending)), driver }
    }

    pub(super) fn shared(&self) -> &Arc<Shared> {
        &self.shared
    }

    pub(super) fn pending(&self) -> MutexGuard<'_, Pending> {
        lock(&self.pending)
    }

    pub(super) fn is_closed(&self) -> bool {
        self.pending().is_closed()
    }

    /// Sends a request to the driver. Returns whether the room still accepts requests.
    pub(super) fn request(&self, request: Request) -> bool {
        let is_closed = self.is_closed();
        !is_closed && self.send(request)
    }

    pub(super) fn send(&self, request: Request) -> bool {
        let sent = self.requests.send(request).is_ok();
        if sent {
            self.driver.wake_by_ref();
        }
        sent
    }
}
