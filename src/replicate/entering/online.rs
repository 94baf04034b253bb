//! Methods of `Room` that decide by which routes its peers meet and connect.

use crate::{
    replicate::Room,
    room::{NostrRelays, Request, RoomError},
    wire::{InvitationError, nostr_address},
};

/// # Meeting through Nostr relays
///
/// Nostr relays let players on the internet find each other without a server of your own.
impl Room {
    pub(in crate::replicate) fn open_at_relays(relays: Vec<String>) -> Self {
        match relays.first() {
            Some(first) => Self::open(nostr_address(first)).online_at(relays),
            None => Self::new(Err(InvitationError::NoRendezvous.into())),
        }
    }

    /// Also lets players join over the internet, through the public Nostr relays that
    /// [`open_online`](Self::open_online) uses. A room that already has Nostr relays keeps them.
    ///
    /// ```
    /// # use bevy_quorum::prelude::*;
    /// let room = Room::open("wss://signal.example").online();
    /// ```
    #[must_use]
    pub fn online(self) -> Self {
        self.with_entry(|entry| entry.options.node.nostr_relays = NostrRelays::AtLeastPublic)
    }

    /// Lets players join through these Nostr relays, instead of the public ones or any that the room had before. Each
    /// relay is a `ws://` or `wss://` address. The invitation includes the first four.
    ///
    /// ```
    /// # use bevy_quorum::game::*;
    /// let room = Room::open_online().online_at(["wss://relay.example"]);
    /// ```
    #[must_use]
    pub fn online_at(self, relays: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        self.with_entry(|entry| entry.options.node.nostr_relays = NostrRelays::These(owned(relays)))
    }

    /// Sets the Nostr relays of a running room, for example to let friends on the internet join a solo room. With an
    /// empty list, this app stops using Nostr relays.
    ///
    /// This player's [`invitation`](Self::invitation) changes a few frames later, and the change is stored. Other
    /// members keep their own relays.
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
    /// Returns an error if an address is invalid, if the room would be left without any server, or if the room isn't
    /// open.
    pub fn set_nostr_relays(&self, relays: impl IntoIterator<Item = impl AsRef<str>>) -> Result<(), RoomError> {
        let changed = self.invitation().ok_or(RoomError::NotOpen)?.clone().with_nostr_relays(relays)?;
        self.request(Request::SetRendezvous(changed.rendezvous().to_vec())).then_some(()).ok_or(RoomError::NotOpen)
    }
}

/// # Using your own transport
#[cfg(feature = "webrtc")]
impl Room {
    /// Connects to other players through your own transport, in addition to any servers that the invitation names.
    ///
    /// For a room that uses neither servers nor WebRTC, open it with `Room::solo().over(transport)`, and join it with
    /// `Room::join(invitation).over(transport)`. See [Networking](crate::guide::networking).
    ///
    /// Needs the feature `webrtc`.
    #[must_use]
    pub fn over(self, transport: impl crate::link::Transport) -> Self {
        self.with_network(|network| network.transport = Some(crate::link::SharedTransport::new(transport)))
    }
}

/// # Turning off local discovery
impl Room {
    /// Connects only through the websocket relay of a signaling server, and through members that are reached that way.
    #[doc(hidden)]
    #[must_use]
    pub fn without_webrtc(self) -> Self {
        self.with_network(|network| network.is_webrtc_off = true)
    }

    /// Stops this app from announcing itself on the local network, and from looking for other members there.
    ///
    /// By default, a native app does both if the invitation has a [local address](crate::wire::Invitation::is_local).
    /// It then also listens for newcomers on a TCP port.
    #[must_use]
    pub fn without_local_discovery(self) -> Self {
        self.with_network(|network| network.is_discovery_off = true)
    }
}

pub(in crate::replicate) fn owned(relays: impl IntoIterator<Item = impl AsRef<str>>) -> Vec<String> {
    relays.into_iter().map(|url| url.as_ref().to_owned()).collect()
}
