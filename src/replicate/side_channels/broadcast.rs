//! Methods of `Room` for broadcasts and their watchers.

use crate::{
    feed::WatchLink,
    raft::Permission,
    replicate::Room,
    room::{OpenMode, Request, RoomError},
    wire::InvitationError,
};

/// # Broadcasting
///
/// A [broadcast](crate::guide::broadcasts) lets more people watch than a room can have as members. They pass its link
/// to [`join`](Self::join).
impl Room {
    /// Watches a broadcast. [`join`](Self::join) does the same with the text of such a link.
    ///
    /// The app sees the room as a viewer does, up to a second later. It has no [invitation](Self::invitation), stores
    /// nothing and sends nothing. Streamed components follow only their checkpoints. The room fails with
    /// [`RoomError::Uninvited`] when its links are renewed.
    #[doc(hidden)]
    pub fn watch(link: WatchLink) -> Self {
        let mut room =
            Self::enter(OpenMode::Resume { rendezvous: None }).with_entry(|entry| entry.watches = Some(link));
        (room.is_watcher, room.status.permission) = (true, Some(Permission::Viewer));
        room
    }

    /// Starts to broadcast the room's state, its blobs, and the whispers that editors send to everybody. `server` is
    /// the `ws://` or `wss://` address of a host that runs with `--feeds`, which is usually the room's signaling
    /// server.
    ///
    /// The room's entity then gets an [`Audience`](crate::feed::Audience), which has the link for watchers. The
    /// broadcast continues when the leader changes. It ends when it is stopped, or when all editors have left.
    ///
    /// Needs the feature `webrtc`.
    ///
    /// # Errors
    /// Returns an error if the address is invalid, if this app is a viewer, or if the room isn't open.
    pub fn start_broadcast(&self, server: impl Into<String>) -> Result<(), RoomError> {
        let server = server.into();
        crate::wire::check_address(&server)?;
        self.set_broadcast(Some(server))
    }

    /// Stops the broadcast. Watchers keep the state that they have received, and their link works again if the
    /// broadcast is restarted. To make that link invalid, call [`renew_invitation`](Self::renew_invitation).
    ///
    /// Needs the feature `webrtc`.
    ///
    /// # Errors
    /// Returns an error if this app is a viewer, or if the room isn't open.
    pub fn stop_broadcast(&self) -> Result<(), RoomError> {
        self.set_broadcast(None)
    }

    fn set_broadcast(&self, server: Option<String>) -> Result<(), RoomError> {
        if self.status.permission == Some(Permission::Viewer) {
            return Err(InvitationError::OnlyViewing.into());
        }
        self.request(Request::Broadcast(server)).then_some(()).ok_or(RoomError::NotOpen)
    }
}
