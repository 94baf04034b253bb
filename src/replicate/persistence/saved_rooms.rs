//! Rooms that are [saved](crate::saved) at their hosts.

use crate::{
    raft::{ChangeForbidden, Permission},
    replicate::Room,
    room::{MemberError, Request, RoomError, RoomOptions, SavingOptions, SavingRequest, StoreLocation},
};

/// Saving at the host.
impl Room {
    /// Saves the room at its host, encrypted. Anybody with the link can then go on while nobody else is there, and a viewer
    /// can look. The room's entity gets a [`SaveStatus`](crate::saved::SaveStatus).
    ///
    /// The host is the first of the link's servers that runs with `--saves`. Without one, the room works like any
    /// [lasting](Self::lasting) one. It gets that rule unless it has its own, which has to carry work and to go on even offline.
    /// Call this for rooms that you join too.
    #[must_use]
    pub fn saved(self) -> Self {
        self.with_saving(SavingOptions { includes_old_rooms: true, ..SavingOptions::default() })
    }

    /// Does the same for a new room. A room that was made without saving waits for its [owner's word](Self::set_saved).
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

    /// Turns saving on for everybody, or turns it off and deletes the host's files. The players' own stores stay. It has no
    /// effect in a room that was entered without [`saved`](Self::saved) or [`saved_if_new`](Self::saved_if_new).
    ///
    /// # Errors
    /// Returns an error if this player doesn't own the room, or if the room isn't open.
    pub fn set_saved(&self, is_on: bool) -> Result<(), MemberError> {
        if self.status().permission.ok_or(MemberError::NotReady)? < Permission::Owner {
            return Err(ChangeForbidden::NotOwner.into());
        }
        self.request(Request::Saving(SavingRequest::Turn { is_on })).then_some(()).ok_or(MemberError::Closed)
    }

    /// Gives the room the token that its host [wants](crate::saved::SavingError::NeedsToken) for new rooms. One player's is
    /// enough. The token stays in this player's store, and the others get a proof that fits only this room.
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
        Err(RoomError::Unsupported("a saved room needs shared state whose handlers all take `In<Decided<T>>`"))
    } else if options.go_on.is_none_or(|rule| rule.drops_commands || !rule.even_offline) {
        Err(RoomError::Unsupported("a saved room has to go on `even_offline`, and without `drop_commands`"))
    } else {
        Ok(true)
    }
}
