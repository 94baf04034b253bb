//! A room for one player, who can invite others later.

use crate::{
    replicate::Room,
    room::{Request, RoomError, add_or_replace},
    wire::NO_SERVER,
};
use std::path::PathBuf;

/// Playing alone.
impl Room {
    /// Opens a room for one player, without any socket. The game runs as it does with others, who can be
    /// [invited](Self::invite_at) later. If such a room is [resumed](Self::or_resume) after that, it looks for them again.
    ///
    /// ```
    /// # use bevy_quorum::game::*;
    /// let room = Room::solo().or_resume("my-world").lasting();
    /// ```
    pub fn solo() -> Self {
        Self::open(NO_SERVER)
    }

    /// Resumes the room stored in a folder, or opens a [solo](Self::solo) room there. A room to which others have been
    /// invited looks for them again.
    #[deprecated(note = "use `Room::solo().or_resume(folder)`")]
    #[cfg_attr(not(with_internals), doc(hidden))]
    pub fn solo_or_resume(folder: impl Into<PathBuf>) -> Self {
        Self::solo().or_resume(folder)
    }

    /// Lets others join a running room through a signaling server. The [invitation](Self::invitation) changes a few frames
    /// later. [`set_nostr_relays`](Self::set_nostr_relays) does the same without a server of your own.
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

    /// Does the same for the local network, with a server on this machine.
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

    /// Returns whether the invitation names no place at which others could find the room.
    pub fn is_solo(&self) -> bool {
        self.invitation().is_some_and(|invitation| invitation.rendezvous() == [NO_SERVER])
    }
}
