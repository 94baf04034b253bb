//! Methods of `Room` that decide by which routes its peers meet and connect.

use crate::{
    replicate::Room,
    room::{NostrRelays, Request, RoomError},
    wire::{InvitationError, PUBLIC_NOSTR_RELAYS, nostr_address},
};

/// Rooms on the internet without a server of their own.
impl Room {
    /// Opens a new room that people anywhere can [join](Self::join) with its link.
    ///
    /// Peers find each other through [public Nostr relays](PUBLIC_NOSTR_RELAYS), and learn their addresses from
    /// [public STUN servers](crate::wire::PUBLIC_STUN_SERVERS) unless [`ice_servers`](Self::ice_servers) names others.
    /// Those servers see the players' network addresses, when they play, and who shares a room. They see nothing of the
    /// game.
    ///
    /// Nobody relays for such a room. Two players whose routers allow no direct connection need a third who reaches
    /// both, or a [server](Self::open).
    ///
    /// ```
    /// # use bevy_quorum::prelude::*;
    /// let room = match std::env::args().nth(1) {
    ///     Some(invitation) => Room::join(invitation),
    ///     None => Room::open_online(),
    /// };
    /// ```
    pub fn open_online() -> Self {
        Self::open_at_relays(owned(PUBLIC_NOSTR_RELAYS))
    }

    /// Does the same with other Nostr relays, which are `ws://` or `wss://` addresses. The link names the first four.
    #[deprecated(note = "use `Room::open_online().online_at(relays)`")]
    #[cfg_attr(not(with_internals), doc(hidden))]
    pub fn open_online_at(relays: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        Self::open_at_relays(owned(relays))
    }

    fn open_at_relays(relays: Vec<String>) -> Self {
        match relays.first() {
            Some(first) => Self::open(nostr_address(first)).online_at(relays),
            None => Self::new(Err(InvitationError::NoRendezvous.into())),
        }
    }

    /// Also lets people join through public Nostr relays, as [`open_online`](Self::open_online) does. A room that is
    /// online already keeps its relays.
    ///
    /// ```
    /// # use bevy_quorum::prelude::*;
    /// let room = Room::resume("my-world").online();
    /// ```
    #[must_use]
    pub fn online(self) -> Self {
        self.with_entry(|entry| entry.options.node.nostr_relays = NostrRelays::AtLeastPublic)
    }

    /// Lets people join through these Nostr relays, in place of the public ones or any others. They are `ws://` or `wss://`
    /// addresses, and the link names the first four.
    ///
    /// ```
    /// # use bevy_quorum::game::*;
    /// let room = Room::open_online().online_at(["wss://relay.example"]);
    /// ```
    #[must_use]
    pub fn online_at(self, relays: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        self.with_entry(|entry| entry.options.node.nostr_relays = NostrRelays::These(owned(relays)))
    }

    /// Replaces the Nostr relays of a running room. Without any, this node is no longer online. The
    /// [invitation](Self::invitation) changes a few frames later, and is stored. Other members keep theirs.
    ///
    /// ```
    /// # use bevy_ecs::prelude::*;
    /// use bevy_quorum::{prelude::*, wire::PUBLIC_NOSTR_RELAYS};
    ///
    /// fn go_online(room: Single<&Room>) -> Result {
    ///     Ok(room.set_nostr_relays(PUBLIC_NOSTR_RELAYS)?)
    /// }
    /// ```
    ///
    /// # Errors
    /// Returns an error if an address is invalid, if the room would have none left, or if it isn't open.
    pub fn set_nostr_relays(&self, relays: impl IntoIterator<Item = impl AsRef<str>>) -> Result<(), RoomError> {
        let changed = self.invitation().ok_or(RoomError::NotOpen)?.clone().with_nostr_relays(relays)?;
        self.request(Request::SetRendezvous(changed.rendezvous().to_vec())).then_some(()).ok_or(RoomError::NotOpen)
    }
}

/// Rooms on a game's own transport.
#[cfg(feature = "webrtc")]
impl Room {
    /// Opens a room that uses only this transport, and neither servers nor WebRTC. Guests call
    /// `Room::join(link).over(transport)`.
    #[deprecated(note = "use `Room::solo().over(transport)`")]
    #[cfg_attr(not(with_internals), doc(hidden))]
    pub fn open_over(transport: impl crate::link::Transport) -> Self {
        Self::solo().over(transport)
    }

    /// Reaches peers through this transport, besides the servers that the link names. `Room::solo().over(transport)` opens a
    /// room that uses neither servers nor WebRTC, and guests call `Room::join(link).over(transport)`.
    #[must_use]
    pub fn over(self, transport: impl crate::link::Transport) -> Self {
        self.with_network(|network| network.transport = Some(crate::link::SharedTransport::new(transport)))
    }
}

/// Routes that a room does without.
impl Room {
    /// Connects only through the websocket relay of a signaling server, and through members that are reached that way.
    #[must_use]
    pub fn without_webrtc(self) -> Self {
        self.with_network(|network| network.is_webrtc_off = true)
    }

    /// Neither announces this member on the local network nor looks for others there. Otherwise, a native member does
    /// both if the link has a [local address](crate::wire::Invitation::is_local), and listens on a TCP port for
    /// newcomers.
    #[must_use]
    pub fn without_local_discovery(self) -> Self {
        self.with_network(|network| network.is_discovery_off = true)
    }
}

fn owned(relays: impl IntoIterator<Item = impl AsRef<str>>) -> Vec<String> {
    relays.into_iter().map(|url| url.as_ref().to_owned()).collect()
}
