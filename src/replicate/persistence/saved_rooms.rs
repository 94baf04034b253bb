//! Rooms that are [saved](crate::saved) at their hosts.

use crate::{
    raft::{ChangeForbidden, Permission},
    replicate::Room,
    room::{MemberError, Request, RoomError, RoomOptions, SavingOptions, SavingRequest, StoreLocation},
};

/// # Saving a room at a host
impl Room {
    /// Keeps an encrypted copy of the room at a [host](crate::guide::hosting), so that everybody starts from the newest
    /// world. Anybody with the invitation can then play while nobody else is online, and a viewer can look at the
    /// world.
    ///
    /// Call this both when you open a room and when you join one. The room's entity gets a
    /// [`SaveStatus`](crate::saved::SaveStatus) to show to the player.
    ///
    /// Needs the feature `webrtc`.
    ///
    /// ```
    /// # use bevy_quorum::game::*;
    /// let room = match std::env::args().nth(1) {
    ///     Some(invitation) => Room::join(invitation),
    ///     None => Room::open("wss://host.example"),
    /// };
    /// let room = room.or_resume("my-farm").saved();
    /// ```
    ///
    /// The host is the first of the invitation's servers that runs with `--saves`. If there is none, the room works
    /// like any lasting room.
    ///
    /// This option includes [`lasting`](Self::lasting), unless you have called [`go_on`](Self::go_on) yourself. Your
    /// own rule then has to use [`even_offline`](crate::replicate::GoOn::even_offline), and must not use
    /// [`drop_commands`](crate::replicate::GoOn::drop_commands). Otherwise, the room fails.
    #[must_use]
    pub fn saved(self) -> Self {
        self.with_saving(SavingOptions { includes_old_rooms: true, ..SavingOptions::default() })
    }

    /// Does the same for a new room. A room that was made without saving waits for its [owner's word](Self::set_saved).
    #[doc(hidden)]
    #[must_use]
    pub fn saved_if_new(self) -> Self {
        self.with_saving(SavingOptions::default())
    }

    fn with_saving(self, options: SavingOptions) -> Self {
        let has_rule = matches!(&self.entry, Some(Ok(entry)) if entry.options.node.go_on.is_some());
        let room = if has_rule { self } else { self.lasting() };
        room.with_entry(|entry| entry.options.node.saving = Some(options))
    }

    /// Lets a party run the task that talks to the host.
    #[cfg(feature = "playtest")]
    pub(crate) fn launching_with(self, launcher: crate::saved::Launcher) -> Self {
        self.with_entry(|entry| {
            entry.options.node.saving.iter_mut().for_each(|it| it.launcher = Some(launcher.clone()))
        })
    }

    /// Turns saving at the host on or off, for all players. Turning it off deletes the room's files at the host, but
    /// not the players' own stores.
    ///
    /// This has no effect in a room that was entered without [`saved`](Self::saved).
    ///
    /// Needs the feature `webrtc`.
    ///
    /// # Errors
    /// Returns an error if this player doesn't own the room, or if the room isn't open.
    pub fn set_saved(&self, is_on: bool) -> Result<(), MemberError> {
        if self.status().permission.ok_or(MemberError::NotReady)? < Permission::Owner {
            return Err(ChangeForbidden::NotOwner.into());
        }
        self.request(Request::Saving(SavingRequest::Turn { is_on })).then_some(()).ok_or(MemberError::Closed)
    }

    /// Supplies the token that a host [may require](crate::saved::SavingError::NeedsToken) before it saves a new room.
    ///
    /// It is enough for one player to call this. The token stays in that player's store. The other players get a proof
    /// that is valid only for this room.
    ///
    /// Needs the feature `webrtc`.
    ///
    /// # Errors
    /// Returns an error if the room isn't open.
    pub fn set_saving_token(&self, token: impl Into<String>) -> Result<(), RoomError> {
        self.request(Request::Saving(SavingRequest::Token(token.into()))).then_some(()).ok_or(RoomError::NotOpen)
    }
}

/// Returns whether a room is saved. A witness isn't, because it has no state of its own.
///
/// # Errors
/// Returns an error if the game or the room's rule doesn't allow it.
pub(in crate::replicate) fn prepare(room: &mut RoomOptions, has_state: bool) -> Result<bool, RoomError> {
    let options = &mut room.node;
    options.saving.take_if(|_| options.config.witness);
    let Some(saving) = &mut options.saving else { return Ok(false) };
    saving.has_durable_store = !matches!(room.store.location, StoreLocation::Memory);
    if !has_state {
        Err(RoomError::Unsupported("a saved room needs shared state"))
    } else if options.go_on.is_none_or(|rule| rule.drops_commands || !rule.even_offline) {
        Err(RoomError::Unsupported("a saved room has to go on `even_offline`, and without `drop_commands`"))
    } else {
        Ok(true)
    }
}
