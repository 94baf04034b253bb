//! Rooms that run their own signaling server.

use crate::{replicate::Room, room::RoomError, signaling::SignalingServer};
use std::path::PathBuf;

/// Rooms on the local network.
impl Room {
    /// Opens a new room and starts a signaling server for it on this machine. The server is for the local network and
    /// runs until the room's entity is despawned. The room's [invitation](Self::invitation) points to it. After that,
    /// native programs still join with it, because they find the other members on the network.
    ///
    /// ```
    /// use bevy_quorum::prelude::*;
    ///
    /// fn room(invitation: Option<String>) -> Room {
    ///     match invitation {
    ///         Some(invitation) => Room::join(invitation),
    ///         None => Room::open_here(),
    ///     }
    /// }
    /// ```
    ///
    /// For players on other networks, see [`open_online`](Self::open_online) and [`open`](Self::open). If the server
    /// can't start, the room is [`RoomState::Failed`](crate::replicate::RoomState::Failed).
    pub fn open_here() -> Self {
        let server = start();
        let url = server.as_ref().map(|(_, url)| url.clone()).unwrap_or_default();
        Self::open(url).served_by(server)
    }

    /// Resumes the room stored in a folder, or opens a new one there. Also starts a signaling server for it on this machine,
    /// as [`open_here`](Self::open_here) does.
    #[deprecated(note = "use `Room::open_here().or_resume(folder)`")]
    #[cfg_attr(not(with_internals), doc(hidden))]
    pub fn open_or_resume_here(folder: impl Into<PathBuf>) -> Self {
        Self::open_here().or_resume(folder)
    }

    /// Also starts a signaling server for the room on this machine, as [`open_here`](Self::open_here) does for a new
    /// room.
    ///
    /// ```
    /// # use bevy_quorum::prelude::*;
    /// let room = Room::resume("my-board").serve_signaling();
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
