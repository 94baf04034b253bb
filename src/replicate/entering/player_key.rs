//! A player's key, with which it is the same player in another room.

use super::progress::with;
use crate::{
    raft::NodeId,
    replicate::Room,
    wire::{Secret, node_id_of},
};
use bevy_ecs::prelude::*;
use ed25519_dalek::SigningKey;
use std::fmt;

/// The number of keys that an app remembers.
const RECENT_KEYS_MAX: usize = 16;

/// The secret key that identifies a player. The player's [`NodeId`] is derived from it.
///
/// A world remembers each player's hero by that id. To give a player the same hero in another room or on another
/// device, pass their key to [`Room::as_player`].
///
/// Anybody who has the key can act as that player, in every room that the player is in. So keep it as secret as a
/// password, and never send it along with a save.
///
/// ```no_run
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::{prelude::*, replicate::{PlayerKey, RoomSave}};
///
/// fn go_back_to_save(mut commands: Commands) -> Result {
///     let room = Room::open("wss://signal.example").lasting().store("new-farm");
///     commands.spawn(room.starting_from(RoomSave::read("farm.save")?).as_player(PlayerKey::of_store("old-farm")?));
///     Ok(())
/// }
/// ```
#[derive(Clone, PartialEq, Eq)]
pub struct PlayerKey(SigningKey);

impl PlayerKey {
    /// Reads the player's key from the folder in which a room is [stored](Room::store).
    ///
    /// Needs the feature `disk`. Not available in browsers.
    ///
    /// # Errors
    /// Returns an error if the folder contains no room, or if that room is running. For a running room, call
    /// [`Room::player_key`].
    #[cfg(all(feature = "disk", not(target_arch = "wasm32")))]
    pub fn of_store(folder: impl AsRef<std::path::Path>) -> Result<Self, crate::room::RoomError> {
        Ok(Self(crate::storage::DiskStorage::open(folder.as_ref())?.identity.key))
    }

    /// Returns the player's id.
    #[must_use]
    pub fn node(&self) -> NodeId {
        node_id_of(self.0.verifying_key().as_bytes())
    }

    /// Returns the secret bytes of the key, for example to keep them in the player's account.
    #[must_use]
    pub fn to_bytes(&self) -> [u8; 32] {
        self.0.to_bytes()
    }

    /// Restores a key from the result of [`to_bytes`](Self::to_bytes).
    #[must_use]
    pub fn from_bytes(bytes: &[u8; 32]) -> Self {
        Self(SigningKey::from_bytes(bytes))
    }

    pub(in crate::replicate) fn signing_key(&self) -> SigningKey {
        self.0.clone()
    }
}

impl fmt::Debug for PlayerKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PlayerKey").field("node", &self.node()).finish_non_exhaustive()
    }
}

/// # Being the same player in another room
impl Room {
    /// Returns this player's secret key, or `None` while the room's store isn't open yet.
    pub fn player_key(&self) -> Option<&PlayerKey> {
        self.player_key.as_ref()
    }

    /// Enters the room as the player who has this key.
    ///
    /// Use this to give players their heroes back in a room that [starts from a save](Self::starting_from). The player
    /// who opens the room calls it, and so does each friend who joins.
    ///
    /// If the store already contains the room, the store's key is used instead. If the key has already been used in
    /// this same room with another store, the new store counts as a duplicate of that one; see
    /// [`NewIdentity`](crate::replicate::NewIdentity).
    #[must_use]
    pub fn as_player(self, key: PlayerKey) -> Self {
        self.with_entry(|entry| entry.options.store.beginning.key = Some(key.0))
    }
}

/// The keys with which this app has entered rooms, the latest first.
#[derive(Resource, Default)]
pub(in crate::replicate) struct RecentKeys(Vec<PlayerKey>);

impl RecentKeys {
    /// Returns the latest key whose player is wanted.
    pub fn find(&self, is_wanted: impl Fn(NodeId) -> bool) -> Option<SigningKey> {
        self.0.iter().find(|key| is_wanted(key.node())).map(PlayerKey::signing_key)
    }
}

/// Records the key that a room's store has.
pub(in crate::replicate) fn note(world: &mut World, room: Entity, secret: &Secret) {
    let key = PlayerKey::from_bytes(secret.bytes());
    let recent = &mut world.get_resource_or_init::<RecentKeys>().into_inner().0;
    recent.retain(|other| *other != key);
    recent.insert(0, key.clone());
    recent.truncate(RECENT_KEYS_MAX);
    with(world, room, |room: &mut Room| room.player_key = Some(key));
}
