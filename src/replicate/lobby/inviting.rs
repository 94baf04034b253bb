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

/// # Offering a code or listing a room
///
/// Players can find a code or a listing at the servers that the invitation names, and on the local network if the room
/// was opened for that. Every editor knows the room's codes and its listing, so they keep working after the player who
/// made them has left. They end when the invitation is [renewed](Self::renew_invitation), and they aren't stored.
impl Room {
    /// Makes a short code that other players can type into [`join_by_code`](Self::join_by_code). `permission` says
    /// whether they join as editors or as viewers.
    ///
    /// Any number of players can use the code. It expires after ten minutes, or after five wrong guesses. If the room
    /// already has a code for this permission, the call returns that code and restarts its ten minutes. Don't call this
    /// in every frame, because each new code allows new guesses.
    ///
    /// If a player who has just joined makes a code while the room already has one, the room's code replaces it. So a
    /// lobby should display the result of [`code`](Self::code).
    ///
    /// Needs the feature `webrtc`.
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

    /// Returns the room's current code for this permission, whichever editor [made it](Self::open_code). Returns `None`
    /// if there is no valid code, and always for viewers.
    ///
    /// Needs the feature `webrtc`.
    pub fn code(&self, permission: Permission) -> Option<Code> {
        let ticket = *lock(&self.doors).code(permission).get(self.invitation()?.epoch)?;
        ticket.end(unix_time()).is_none().then_some(ticket.code)
    }

    /// Lists a new room publicly as soon as it is open, so that strangers can find and join it. This also sets the rule
    /// [`only_owners_remove`](Self::only_owners_remove). Read the warning at [`list`](Self::list) first.
    ///
    /// Needs the feature `webrtc`.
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

    /// Lists a running room publicly, or changes its listing. The room then appears in each
    /// [`RoomList`](super::RoomList) of the game, and can be chosen by [`quick_match`](Self::quick_match). Pass `None`
    /// to remove the listing. If a server refuses the listing, the log says so.
    ///
    /// **Listing a room publishes its invitation for editing.** Strangers and the server can then read and change
    /// everything. They also see the IP address of each player who doesn't use [`relay_only`](Self::relay_only). The
    /// published invitation works until it is [renewed](Self::renew_invitation).
    ///
    /// Needs the feature `webrtc`.
    ///
    /// # Errors
    /// Returns an error if this app isn't an editor in the room, if the listing is too large, if the room has no
    /// signaling server, or if the room has neither the rule [`only_owners_remove`](Self::only_owners_remove) nor
    /// [`go_on`](Self::go_on).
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

    /// Returns the room's current listing. Returns `None` if the room isn't [listed](Self::list), and always for
    /// viewers.
    ///
    /// Needs the feature `webrtc`.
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
