//! Ids of shared entities.

use bevy_ecs::prelude::*;
use bevy_reflect::prelude::*;
use serde::{Deserialize, Serialize, Serializer};
use std::fmt;

/// The id of a shared entity. Unlike an `Entity`, it is the same in every app, and it is never reused.
///
/// Commands and replicated components refer to shared entities by this id. In the app, each shared entity has its
/// `SharedId` as a component. To find the `Entity` for an id, use [`SharedEntities`](crate::replicate::SharedEntities).
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::prelude::*;
/// # use serde::{Deserialize, Serialize};
/// # #[derive(Component, Serialize, Deserialize)]
/// # struct Coin;
///
/// #[derive(Serialize, Deserialize)]
/// struct Take { coin: SharedId }
///
/// impl Portable for Take {
///     const NAME: &'static str = "take";
/// }
///
/// fn take_first(room: Single<&Room>, coins: Query<&SharedId, With<Coin>>) -> Result {
///     if let Some(coin) = coins.iter().next() {
///         room.propose(&Take { coin: *coin })?;
///     }
///     Ok(())
/// }
/// ```
#[derive(Component, Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Deserialize, Reflect)]
#[component(immutable, clone_behavior = Ignore)]
#[reflect(Component, from_reflect = false)]
pub struct SharedId(pub(crate) u64);

impl SharedId {
    /// Stands for the room itself, which owns the shared resources.
    pub(crate) const ROOM: Self = Self(0);
}

impl Serialize for SharedId {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_newtype_struct("SharedId", &self.sealed().0)
    }
}

impl fmt::Display for SharedId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "#{}", self.0)
    }
}
