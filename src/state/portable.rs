//! Types that are sent to peers and stored in logs, and their encoding.

use super::{HASHED_VERSIONS, catch_decoding};
use crate::wire::{self, WireError};
use bytes::Bytes;
use serde::{Serialize, de::DeserializeOwned};

/// The maximum length of a [`Portable`] type's name, in bytes.
pub const NAME_BYTES_MAX: usize = 32;

/// A type that can be sent to other players and stored, under a stable name and version. Commands, whispers, and
/// replicated components and resources implement this trait.
///
/// Usually, you derive it. The name is then the type's name in snake case, and the version is 0:
///
/// ```
/// use bevy_quorum::prelude::*;
/// use serde::{Deserialize, Serialize};
///
/// #[derive(Serialize, Deserialize, Portable)]
/// struct DropCoin { worth: u32 }
///
/// assert_eq!((DropCoin::NAME, DropCoin::VERSION), ("drop_coin", 0));
/// ```
///
/// # Renaming a type
///
/// Other players' apps and stored worlds identify the type by its name. When you rename the Rust type, keep the old
/// name with the attribute `name`:
///
/// ```
/// # use bevy_quorum::prelude::*;
/// # use serde::{Deserialize, Serialize};
/// #[derive(Serialize, Deserialize, Portable)]
/// #[portable(name = "drop_coin")]
/// struct DropTreasure { worth: u32 }
/// ```
///
/// # Changing a type's fields
///
/// The version identifies the layout of the type's bytes. When you change the fields, raise `version`, and let
/// `migrate` name a function that decodes the values of earlier versions. See [Updating a
/// game](crate::guide::games#types-and-commands-with-handlers).
///
/// ```
/// # use bevy_quorum::prelude::*;
/// # use serde::{Deserialize, Serialize};
/// #[derive(Serialize, Deserialize, Portable)]
/// #[portable(version = 1, migrate = read_old_strike)]
/// struct Strike { damage: u32, is_critical: bool }
///
/// /// A copy of the type as it was in version 0.
/// #[derive(Deserialize)]
/// struct OldStrike { damage: u32 }
///
/// fn read_old_strike(_version: u16, bytes: &[u8]) -> Option<Strike> {
///     let old: OldStrike = bevy_quorum::wire::decode(bytes, bytes.len()).ok()?;
///     Some(Strike { damage: old.damage, is_critical: false })
/// }
/// ```
///
/// # Fields with the names of `Decided`'s fields
///
/// A handler gets its command inside a [`Decided`](super::Decided), whose fields `index`, `author`, `serial`, `time`
/// and `value` hide the command's fields of the same names. The derive macro warns about such a field, unless you add
/// `hidden_fields`:
///
/// ```
/// # use bevy_quorum::prelude::*;
/// # use serde::{Deserialize, Serialize};
/// /// A handler reads this field as `play.value.index`.
/// #[derive(Serialize, Deserialize, Portable)]
/// #[portable(hidden_fields)]
/// struct PlayCard { index: u8 }
/// ```
///
/// # Invalid bytes
///
/// The bytes come from other players, so a custom `Deserialize` or [`migrate`](Self::migrate) should report invalid
/// bytes instead of panicking. After a panic, a whisper is dropped, a command is rejected, and a room whose state
/// contains the value fails. A web page can't catch panics, so it reloads first.
#[diagnostic::on_unimplemented(
    message = "`{Self}` isn't `Portable`",
    note = "add `#[derive(Portable)]` to it, or register a component of another crate with `replicate_as` or `Stream::foreign`"
)]
pub trait Portable: Serialize + DeserializeOwned + Send + Sync + 'static {
    /// The name by which other players' apps and stored worlds identify the type. It must have 1 to 32 bytes. Keep it
    /// short, because it is sent with every value.
    const NAME: &'static str;
    /// The version of the type that this build writes. Raise it when you change the type's fields.
    const VERSION: u16 = 0;
    /// The earliest version that [`migrate`](Self::migrate) can decode. The attribute `#[portable(migrate = function)]`
    /// sets it to 0.
    const OLDEST: u16 = Self::VERSION;

    /// Decodes a value that was written in an earlier version, for example with [`wire::decode`]. If this returns
    /// `None`, the value is rejected. The default implementation always returns `None`.
    fn migrate(_version: u16, _bytes: &[u8]) -> Option<Self> {
        None
    }
}

/// An encoded value with its name and version.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Envelope<'a> {
    pub name: &'a str,
    pub version: u16,
    pub body: &'a [u8],
}

/// Encodes a value with its envelope: name length, name, version (little-endian), value.
pub(crate) fn seal<T: Portable>(value: &T) -> Result<Bytes, WireError> {
    const { assert!(T::NAME.len() <= NAME_BYTES_MAX && !T::NAME.is_empty(), "a portable name has 1 to 32 bytes") };
    let length = u8::try_from(T::NAME.len()).expect("the length is checked at compile time");
    let body = wire::encode(value)?;
    Ok([&[length], T::NAME.as_bytes(), &T::VERSION.to_le_bytes(), &body].concat().into())
}

/// Returns a short hash of the name and version, for whispers.
pub(crate) fn kind<T: Portable>() -> u64 {
    let mut hasher = blake3::Hasher::new_derive_key("bevy_quorum 2026 kind of a portable type");
    hasher.update(&T::VERSION.to_le_bytes()).update(T::NAME.as_bytes());
    let hash = hasher.finalize();
    u64::from_le_bytes(*hash.as_bytes().first_chunk().expect("a hash has 32 bytes"))
}

/// Returns whether a version comes after this build's own. A type that was only synced had a hash, before it got its first number.
pub(crate) fn is_later(version: u16, own: u16) -> bool {
    version > own && (version < HASHED_VERSIONS || own >= HASHED_VERSIONS)
}

impl<'a> Envelope<'a> {
    /// Decodes the envelope but not the value. Returns `None` if the bytes aren't an envelope.
    pub fn read(bytes: &'a [u8]) -> Option<Self> {
        let (length, rest) = bytes.split_first()?;
        let (name, rest) = rest.split_at_checked(usize::from(*length))?;
        let (version, body) = rest.split_first_chunk::<2>()?;
        Some(Self { name: std::str::from_utf8(name).ok()?, version: u16::from_le_bytes(*version), body })
    }

    /// Decodes the value, whatever its version. Returns `None` if that fails, or if a later build has written it.
    pub fn open<T: Portable>(self) -> Option<T> {
        if self.version == T::VERSION {
            wire::decode(self.body, self.body.len()).ok()
        } else if is_later(self.version, T::VERSION) {
            None
        } else {
            T::migrate(self.version, self.body)
        }
    }

    /// Like [`Self::open`], but also returns `None` if the game's decoder panics.
    pub fn open_catching_panics<T: Portable>(self) -> Option<T> {
        catch_decoding(self, || self.open())?
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde::Deserialize;

    #[derive(Serialize, Deserialize, Debug, PartialEq)]
    struct Step(u32, i32);

    impl Portable for Step {
        const NAME: &'static str = "step";
        const VERSION: u16 = 1;

        fn migrate(version: u16, bytes: &[u8]) -> Option<Self> {
            (version == 0).then(|| wire::decode(bytes, 16).ok())?.map(|x| Self(x, 0))
        }
    }

    #[test]
    fn a_value_survives_its_envelope() {
        let bytes = seal(&Step(7, -3)).expect("it encodes");
        let envelope = Envelope::read(&bytes).expect("it is an envelope");
        assert_eq!((envelope.name, envelope.version), ("step", 1));
        assert_eq!(envelope.open::<Step>(), Some(Step(7, -3)));
    }

    #[test]
    fn an_older_version_is_migrated() {
        let body = wire::encode(&9_u32).expect("it encodes");
        let old = Envelope { name: "step", version: 0, body: &body };
        assert_eq!(old.open::<Step>(), Some(Step(9, 0)));
        assert_eq!(Envelope { version: 2, ..old }.open::<Step>(), None);
    }

    #[test]
    fn truncated_values_are_rejected() {
        let bytes = seal(&Step(70_000, 5)).expect("it encodes");
        for length in 0..bytes.len() {
            let opened = Envelope::read(&bytes[..length]).and_then(Envelope::open::<Step>);
            assert_eq!(opened, None, "cut after {length} bytes");
        }
    }
}
