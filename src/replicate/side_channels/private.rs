//! Things for one member only: whispers, reliable messages, and hidden values.

use crate::{
    raft::{NodeId, Permission},
    replicate::{Room, WhisperError},
    room::{OutgoingMessage, ProposeError, Request},
    state::{self, Hidden, HiddenKey, Portable},
    wire::{self, MESSAGE_BYTES_MAX, Secret},
};
use bevy_ecs::prelude::*;
use serde::{Serialize, de::DeserializeOwned};
use std::sync::atomic::{AtomicU64, Ordering};

/// Triggered on the room's entity when a member has sent this app a private message with [`Room::send_to`].
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::{prelude::*, replicate::Received};
/// # use serde::{Deserialize, Serialize};
///
/// #[derive(Serialize, Deserialize, Portable)]
/// struct Offer(u32);
///
/// fn consider(offer: On<Received<Offer>>) {
///     println!("{} offers {} coins", offer.from, offer.value.0);
/// }
///
/// # use bevy_app::App;
/// App::new().add_plugins(QuorumPlugins).add_private_message::<Offer>().add_observer(consider);
/// ```
#[derive(EntityEvent, Debug)]
#[non_exhaustive]
pub struct Received<T: Portable> {
    /// The room's entity.
    #[event_target]
    pub room: Entity,
    /// The member who sent the message.
    pub from: NodeId,
    /// The sender's permission. Viewers can send messages too.
    pub permission: Permission,
    /// The message.
    pub value: T,
}

/// Triggered on the room's entity, in the sender's app, when a [private message](Room::send_to) may not have arrived.
/// The message isn't sent again.
///
/// That happens if the receiver hasn't confirmed the message within 30 seconds, or if 1,024 messages to that receiver
/// are already unconfirmed.
#[derive(EntityEvent, Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Undelivered {
    /// The room's entity.
    #[event_target]
    pub room: Entity,
    /// The member to whom the message was sent.
    pub to: NodeId,
    /// The [name](Portable::NAME) of the message's type.
    pub name: &'static str,
}

/// Why a message was not sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum MessageError {
    /// The message doesn't fit in one packet.
    #[error("the message has {bytes} bytes, but at most {MESSAGE_BYTES_MAX} are allowed; send several messages")]
    #[non_exhaustive]
    TooLarge {
        /// The size of the encoded message, in bytes.
        bytes: usize,
    },
    /// The value can't be encoded.
    #[error("the message can't be encoded; messages may contain only types that serde can serialize")]
    Unencodable,
    /// The room has not been started yet.
    #[error("the room is not ready yet; spawn it, and send from the next frame on")]
    NotReady,
    /// The room failed or was left. Its [`RoomState`](crate::replicate::RoomState) says why.
    #[error("the room is closed")]
    Closed,
}

/// What a room needs to hide values.
#[derive(Default)]
pub(in crate::replicate) struct Hiding {
    /// Follows from the node's key. `None` until the store is open.
    pub secret: Option<Secret>,
    /// The ids and secrets that the node had before it met its twins.
    pub former: Vec<(NodeId, Secret)>,
    /// Differs each time that the room is entered.
    pub seed: u64,
    count: AtomicU64,
}

impl Hiding {
    fn next_nonce(&self, secret: &Secret) -> [u8; 16] {
        let numbers = [self.seed, self.count.fetch_add(1, Ordering::Relaxed)].map(u64::to_le_bytes);
        let hash = secret.derive("bevy_quorum 2026-12 nonce of a hidden value", numbers.as_flattened());
        *hash.first_chunk().expect("a hash has 32 bytes")
    }
}

/// # Keeping things private
///
/// Every member of a room, including viewers, can read all commands and the whole shared state. These methods share
/// something with only one member, or with nobody yet.
impl Room {
    /// Sends a [`whisper`](Self::whisper) to one member only. The whisper is lost if that member isn't connected.
    ///
    /// # Errors
    /// Returns the same errors as [`whisper`](Self::whisper).
    pub fn whisper_to<T: Portable>(&self, to: NodeId, value: &T) -> Result<(), WhisperError> {
        self.send_whisper(Some(to), value)
    }

    /// Sends a reliable, private message to one member, which may be this app itself. Register the type with
    /// [`add_private_message`](crate::replicate::QuorumAppExt::add_private_message). The receiver gets a [`Received`]
    /// event.
    ///
    /// Messages to the same member arrive once and in order. Their order relative to commands isn't defined. They
    /// travel over the encrypted connection between the two apps, and are never stored, so a message is lost if either
    /// app leaves before it has arrived. [`Undelivered`] reports each message that the receiver doesn't confirm.
    ///
    /// ```
    /// # use bevy_ecs::prelude::*;
    /// # use bevy_quorum::prelude::*;
    /// # #[derive(serde::Serialize, serde::Deserialize, Portable)]
    /// # struct Offer(u32);
    /// fn bribe(room: Single<&Room>, peer: Single<&Peer>) -> Result {
    ///     room.send_to(peer.node, &Offer(50))?;
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// Returns an error if the value doesn't fit into 950 bytes, or if the room isn't ready yet or is
    /// closed.
    pub fn send_to<T: Portable>(&self, to: NodeId, value: &T) -> Result<(), MessageError> {
        let body = wire::encode(value).map_err(|_| MessageError::Unencodable)?;
        if body.len() > MESSAGE_BYTES_MAX {
            return Err(MessageError::TooLarge { bytes: body.len() });
        }
        let message = OutgoingMessage { to, name: T::NAME, kind: state::kind::<T>(), body: body.into() };
        let is_sent = self.request(Request::Message(message));
        is_sent.then_some(()).ok_or(self.unavailable(MessageError::NotReady, MessageError::Closed))
    }

    /// Hides a value, such as a sealed bid, so that a command can contain it without showing it to the other players.
    /// This player can reveal the value later, but can't change it. See [`Hidden`].
    ///
    /// ```
    /// # use bevy_ecs::prelude::*;
    /// # use bevy_quorum::{prelude::*, state::Hidden};
    /// # #[derive(serde::Serialize, serde::Deserialize, Portable)]
    /// # struct PlaceBid(Hidden<u32>);
    /// fn bid(room: Single<&Room>) -> Result {
    ///     room.propose(&PlaceBid(room.hide(&70)?))?;
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// Returns an error if the value can't be encoded, or if the room's store isn't open yet.
    pub fn hide<T: Serialize + DeserializeOwned>(&self, value: &T) -> Result<Hidden<T>, ProposeError> {
        let (node, secret) = self.status().node.zip(self.hiding().secret.as_ref()).ok_or(ProposeError::NotReady)?;
        Hidden::new(node, secret, self.hiding().next_nonce(secret), value).map_err(|_| ProposeError::Unencodable)
    }

    /// Returns the value inside `hidden` if this player [hid](Self::hide) it in this room. Returns `None` for another
    /// player's value.
    pub fn peek<T: Serialize + DeserializeOwned>(&self, hidden: &Hidden<T>) -> Option<T> {
        self.open_hidden(hidden).map(|(value, _)| value)
    }

    /// Returns the key that opens `hidden` if this player [hid](Self::hide) it in this room. Returns `None` for another
    /// player's value.
    ///
    /// To reveal the value to everybody, put the key in a command. To reveal it to one member, send the key with
    /// [`send_to`](Self::send_to).
    pub fn key_of<T: Serialize + DeserializeOwned>(&self, hidden: &Hidden<T>) -> Option<HiddenKey> {
        self.open_hidden(hidden).map(|(_, key)| key)
    }

    /// Returns a new number that nobody else can compute. In a `Party`, it follows from the seed.
    pub(in crate::replicate) fn secret_number(&self) -> Option<[u8; 16]> {
        self.hiding().secret.as_ref().map(|secret| self.hiding().next_nonce(secret))
    }

    fn open_hidden<T: Serialize + DeserializeOwned>(&self, hidden: &Hidden<T>) -> Option<(T, HiddenKey)> {
        let former = self.hiding().former.iter().map(|(node, secret)| (*node, secret));
        self.status().node.zip(self.hiding().secret.as_ref()).into_iter().chain(former).find_map(|(node, secret)| {
            let key = hidden.key(secret);
            Some((hidden.open(node, &key).ok()?, key))
        })
    }
}
