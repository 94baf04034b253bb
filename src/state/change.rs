//! What a command changes in the shared state.

use super::SharedId;
use bytes::Bytes;

/// One change to the shared state. The same changes are applied to a room's own world and to the app's.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Change {
    Spawn(SharedId),
    Despawn(SharedId),
    /// Sets a component, or a resource if the id is [`SharedId::ROOM`]. `kind` is the type's number in the registry.
    Set {
        id: SharedId,
        kind: usize,
        value: Value,
    },
    /// Removes a component, or resets a resource to its default.
    Remove {
        id: SharedId,
        kind: usize,
    },
}

/// An encoded value, and the version of its type that wrote it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Value {
    pub version: u16,
    pub bytes: Bytes,
}

impl Value {
    pub fn as_ref(&self) -> ValueRef<'_> {
        ValueRef { version: self.version, bytes: &self.bytes }
    }
}

/// A borrowed [`Value`].
#[derive(Clone, Copy, Debug)]
pub(crate) struct ValueRef<'a> {
    pub version: u16,
    pub bytes: &'a [u8],
}

impl Change {
    /// Returns the change that sets a value, or that removes it if there is none.
    pub fn to(id: SharedId, kind: usize, value: Option<Value>) -> Self {
        value.map_or(Self::Remove { id, kind }, |value| Self::Set { id, kind, value })
    }

    /// Returns the entity that changes.
    pub fn id(&self) -> SharedId {
        match self {
            Self::Spawn(id) | Self::Despawn(id) | Self::Set { id, .. } | Self::Remove { id, .. } => *id,
        }
    }

    /// Returns the type of the value that changes.
    pub fn kind(&self) -> Option<usize> {
        match self {
            Self::Set { kind, .. } | Self::Remove { kind, .. } => Some(*kind),
            Self::Spawn(_) | Self::Despawn(_) => None,
        }
    }
}
