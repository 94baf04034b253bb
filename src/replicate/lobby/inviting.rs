//! Methods of `Room` that give it a code or list it.

use crate::{
    lobby::{
        Code, Listing, LobbyError,
        exchange::{Ticket, unix_time},
    },
    mutex::lock,
    raft::{NodeId, Permission},
    replicate::Room,
    room::RoomError,
    wire::Invitation,
};

/// Codes and listings. Both work at the servers in the invitation, and on the local network if the room is for that. All
/// editors know them, so they outlive the player who made them. Both end when the invitation is
/// [renewed](Self::renew_invitation), and neither is stored.
impl Room {
    /// Makes a code for editing or for viewing. If the room has one, its ten minutes begin again.
    ///
    /// Any number of people can [join](Self::join_by_code) with it. It ends after ten minutes or five wrong guesses. Don't
    /// call this in every frame: each new code allows new guesses. A newcomer's code gives way to one that the room has
    /// already, so a lobby should show [`code`](Self::code).
    ///
    /// ```
    /// # use bevy_ecs::prelude::*;
    /// # use bevy_quorum::prelude::*;
    /// fn invite(_: On<CaughtUp>, room: Single<&Room>) {
    ///     if room.status().permission == Some(Permission::Owner)
    ///         && let Ok(code) = room.open_code(Permission::Editor)
    ///     {
    ///         println!("Type {code} to join.");
    ///     }
    /// }
    /// ```
    ///
    /// # Errors
    /// Returns an error unless this app is an editor in the room.
    pub fn open_code(&self, permission: Permission) -> Result<Code, LobbyError> {
        let (me, invitation) = self.as_editor()?;
        let (mut doors, new) = (lock(&self.doors), Ticket::new(permission.min(Permission::Editor), unix_time()));
        let current = doors.code(permission).get(invitation.epoch).filter(|it| it.end(unix_time()).is_none());
        let ticket = current.map_or(new, |current| Ticket { expiry: new.expiry, ..*current });
        if current != Some(&ticket) {
            doors.code(permission).set(me, invitation.epoch, self.status().commit, ticket);
            self.shared().inspect(|shared| shared.wake_app());
        }
        Ok(ticket.code)
    }

    /// Returns the code that works now, whichever editor has made it. Viewers see none.
    pub fn code(&self, permission: Permission) -> Option<Code> {
        let ticket = *lock(&self.doors).code(permission).get(self.invitation()?.epoch)?;
        ticket.end(unix_time()).is_none().then_some(ticket.code)
    }

    /// [Lists](Self::list) a new room as soon as it is open, and sets the rule that
    /// [only owners remove](Self::only_owners_remove).
    ///
    /// ```
    /// # use bevy_quorum::{lobby::Listing, prelude::*};
    /// let room = Room::open("wss://signal.example").max_players(4).listed(Listing::new("tanks 1.2", "Ada's desert"));
    /// ```
    #[must_use]
    pub fn listed(self, listing: Listing) -> Self {
        if !listing.is_valid() {
            return Self::new(Err(RoomError::Lobby(LobbyError::BadListing)));
        }
        lock(&self.doors).wanted = Some(listing);
        self.only_owners_remove()
    }

    /// Shows the room in [lists](super::RoomList) and to [quick matches](Self::quick_match), or changes how it is shown.
    /// `None` takes it off. The log says if a server refuses.
    ///
    /// **This publishes the link for editing.** Strangers and the server can then read and change everything, and see the
    /// players' addresses unless those are [`relay_only`](Self::relay_only). The link works until it is renewed.
    ///
    /// # Errors
    /// Returns an error if this app isn't an editor in the room, if the listing is too large, if the room has no signaling
    /// server, or if it lets every editor remove members.
    pub fn list(&self, listing: Option<Listing>) -> Result<(), LobbyError> {
        let (me, invitation) = self.as_editor()?;
        listing.iter().try_for_each(|listing| self.check_listing(listing))?;
        lock(&self.doors).wanted = None;
        if listing != self.listing() {
            lock(&self.doors).listing.register.set(me, invitation.epoch, self.status().commit, listing);
            self.shared().inspect(|shared| shared.wake_app());
        }
        Ok(())
    }

    /// Returns how the room is listed, if it is. Viewers don't see that.
    pub fn listing(&self) -> Option<Listing> {
        lock(&self.doors).listing.register.get(self.invitation()?.epoch)?.clone()
    }

    pub(super) fn check_listing(&self, listing: &Listing) -> Result<(), LobbyError> {
        self.as_editor()?.1.signaling_servers().next().ok_or(LobbyError::NoList)?;
        self.shared()
            .filter(|it| it.view(|view| view.only_owners_remove || view.goes_on))
            .ok_or(LobbyError::Unprotected)?;
        listing.is_valid().then_some(()).ok_or(LobbyError::BadListing)
    }

    pub(super) fn as_editor(&self) -> Result<(NodeId, &Invitation), LobbyError> {
        let invitation = self.invitation().filter(|it| it.permission().may_edit());
        let me = self.status().node.filter(|_| self.status().permission != Some(Permission::Viewer));
        me.zip(invitation).filter(|_| self.handle().is_some_and(|it| !it.is_closed())).ok_or(LobbyError::NotAnEditor)
    }
}
