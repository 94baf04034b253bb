//! Methods of `Room` for broadcasts and their watchers.

use crate::{
    feed::WatchLink,
    raft::Permission,
    replicate::Room,
    room::{OpenMode, Request, RoomError},
    wire::InvitationError,
};

/// [Broadcasts](crate::feed), for more people than a room can have as members.
impl Room {
    /// Watches a broadcast. [`join`](Self::join) does the same with the text of such a link.
    ///
    /// The app sees the room as a viewer does, up to a second later. It has no [invitation](Self::invitation), stores
    /// nothing and sends nothing. Streamed components follow only their checkpoints. The room fails with
    /// [`RoomError::Uninvited`] when its links are renewed.
    pub fn watch(link: WatchLink) -> Self {
        let mut room =
            Self::enter(OpenMode::Resume { rendezvous: None }).with_entry(|entry| entry.watches = Some(link));
        (room.is_watcher, room.status.permission) = (true, Some(Permission::Viewer));
        room
    }

    /// Starts to publish the room's state, its blobs and the editors' whispers to everybody. `server` is the `ws://` or
    /// `wss://` address of a `host` that runs with `--feeds`, usually the room's signaling server.
    ///
    /// The room's entity then gets an [`Audience`](crate::feed::Audience) with the link. The broadcast goes on through
    /// changes of the leader, until it is stopped or all editors have left.
    ///
    /// # Errors
    /// Returns an error if the address is invalid, if this node may not edit, or if the room isn't open.
    pub fn start_broadcast(&self, server: impl Into<String>) -> Result<(), RoomError> {
        let server = server.into();
        crate::wire::check_address(&server)?;
        self.set_broadcast(Some(server))
    }

    /// Stops the broadcast. Watchers keep what they have, and their link works again if it is started again. To shut them
    /// out for good, [renew the invitation](Self::renew_invitation).
    ///
    /// # Errors
    /// Returns an error if this node may not edit, or if the room isn't open.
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
