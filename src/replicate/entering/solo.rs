//! A room for one player, who can invite others later.

use crate::{
    replicate::Room,
    room::{Request, RoomError, add_or_replace},
    wire::NO_SERVER,
};

/// # Inviting players to a running room
impl Room {
    /// Lets other players join a running room, such as a [`solo`](Self::solo) room, through your signaling server.
    /// `server` is its `ws://` or `wss://` address.
    ///
    /// The [`invitation`](Self::invitation) includes the server a few frames later. To invite players without a server
    /// of your own, call [`set_nostr_relays`](Self::set_nostr_relays).
    ///
    /// Needs the feature `webrtc`.
    ///
    /// # Errors
    /// Returns an error if the address is invalid, or if the room isn't open.
    pub fn invite_at(&self, server: &str) -> Result<(), RoomError> {
        let invitation = self.invitation().ok_or(RoomError::NotOpen)?;
        let mut addresses = invitation.rendezvous().to_vec();
        addresses.retain(|address| address != NO_SERVER);
        add_or_replace(&mut addresses, server);
        let addresses = invitation.clone().with_rendezvous(addresses)?.rendezvous().to_vec();
        self.request(Request::SetRendezvous(addresses)).then_some(()).ok_or(RoomError::NotOpen)
    }

    /// Lets players on the local network join a running room, such as a [`solo`](Self::solo) room.
    ///
    /// This starts a signaling server on this machine, unless the room already runs one. The
    /// [`invitation`](Self::invitation) includes the server a few frames later.
    ///
    /// Needs the features `webrtc` and `signaling`. Not available in browsers.
    ///
    /// # Errors
    /// Returns an error if the server can't start, or if the room isn't open.
    #[cfg(all(feature = "signaling", not(target_arch = "wasm32")))]
    pub fn invite_here(&mut self) -> Result<(), RoomError> {
        if self.server.is_none() {
            let (server, address) = super::open_here::start()?;
            self.invite_at(&address)?;
            self.server = Some(Box::new(server));
        }
        Ok(())
    }

    /// Returns whether this is a [`solo`](Self::solo) room whose invitation doesn't name any server yet.
    ///
    /// Needs the feature `webrtc`.
    pub fn is_solo(&self) -> bool {
        self.invitation().is_some_and(|invitation| invitation.rendezvous() == [NO_SERVER])
    }
}
