//! Rooms that run their own signaling server.

use crate::{replicate::Room, room::RoomError, signaling::SignalingServer};

impl Room {
    /// Also starts a signaling server for the room on this machine, as [`open_here`](Self::open_here) does for a new
    /// room. Call it on a room that the player joins. Others can then join through this player's invitation on the local
    /// network, also after the player who opened the room has left. Needs the feature `signaling`, and works only natively.
    ///
    /// ```
    /// # use bevy_quorum::prelude::*;
    /// # let invitation = "";
    /// let room = Room::join(invitation).serve_signaling();
    /// ```
    ///
    /// The invitation keeps its other addresses. If it is already full, this machine's address replaces the oldest
    /// `ws://` one, which usually belongs to a player's machine and may be out of date.
    #[must_use]
    pub fn serve_signaling(self) -> Self {
        self.served_by(start())
    }
}

pub(in crate::replicate) fn start() -> Result<(SignalingServer, String), RoomError> {
    let server = SignalingServer::start_here().map_err(|error| RoomError::Signaling(error.kind()))?;
    let url = server.url();
    Ok((server, url))
}
