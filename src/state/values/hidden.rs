//! Values that everybody can check later, but only their author can read until then.

use crate::{
    raft::NodeId,
    state::{OrReject, Reject},
    wire::{self, Secret, WireError},
};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use std::{fmt, marker::PhantomData};

/// Values are padded to a multiple of this many bytes, so that the size doesn't tell a low bid from a high one.
const BLOCK_BYTES: usize = 32;
/// Separates a value from the zeros after it.
const END: u8 = 0x80;

/// A value that its author can no longer change, but that nobody else can read yet, such as a sealed bid or a private
/// hand of cards.
///
/// 1. The author calls [`Room::hide`](crate::replicate::Room::hide), and sends the `Hidden` in a command. The handler
///    stores it in a shared component.
/// 2. To reveal the value, the author gets its key from [`Room::key_of`](crate::replicate::Room::key_of), and sends the
///    key in another command.
/// 3. That command's handler calls [`open`](Self::open), which checks the key and returns the value.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::{prelude::*, state::{Hidden, HiddenKey}};
/// use serde::{Deserialize, Serialize};
///
/// #[derive(Component, Serialize, Deserialize, Portable)]
/// struct Bid { bidder: NodeId, sealed: Hidden<u32>, open: Option<u32> }
///
/// #[derive(Serialize, Deserialize, Portable)]
/// struct Reveal { bid: SharedId, key: HiddenKey }
///
/// fn reveal(reveal: In<Decided<Reveal>>, mut bids: Shared<&mut Bid>) -> Result<(), Reject> {
///     let mut bid = bids.get_mut(reveal.bid)?;
///     bid.open = Some(bid.sealed.open(bid.bidder, &reveal.key)?);
///     Ok(())
/// }
/// ```
///
/// A `Hidden` contains a salted hash of the value, so the author can't reveal a different value. It also contains the
/// encrypted value, so the author's app doesn't have to remember anything, even across a restart, provided that the
/// room is stored on disk.
///
/// - Other players can see the value's size, in steps of 32 bytes.
/// - Nothing forces an author to send the key, so give players a deadline.
/// - Store the author's id together with the value, as the example does. A player who has restored a backup may send
///   the key under a new id.
#[derive(Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Hidden<T> {
    nonce: [u8; 16],
    hash: [u8; 32],
    encrypted: Vec<u8>,
    #[serde(skip)]
    value: PhantomData<fn() -> T>,
}

/// The key that opens one [`Hidden`] value. The value's author gets it from
/// [`Room::key_of`](crate::replicate::Room::key_of).
///
/// A key reveals nothing about the author's other hidden values. It is also the salt of the value's hash.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HiddenKey(Secret);

impl<T: Serialize + DeserializeOwned> Hidden<T> {
    /// Hides a value with a random key, and returns the hidden value and the key. This is meant for tests of handlers.
    /// In a game, call [`Room::hide`](crate::replicate::Room::hide) instead.
    ///
    /// ```
    /// # use bevy_quorum::{prelude::*, state::Hidden};
    /// let (bid, key) = Hidden::with_random_key(NodeId(1), &70_u32)?;
    /// assert_eq!(bid.open(NodeId(1), &key), Ok(70));
    /// assert!(bid.open(NodeId(2), &key).is_err());
    /// # Ok::<(), bevy_quorum::wire::WireError>(())
    /// ```
    ///
    /// # Errors
    /// Returns an error if the value can't be encoded.
    pub fn with_random_key(author: NodeId, value: &T) -> Result<(Self, HiddenKey), WireError> {
        let secret = Secret::random();
        Self::new(author, &secret, [0; 16], value).map(|hidden| (hidden.clone(), hidden.key(&secret)))
    }

    /// Hides a value. A `nonce` must never be used twice with the same secret.
    pub(crate) fn new(author: NodeId, secret: &Secret, nonce: [u8; 16], value: &T) -> Result<Self, WireError> {
        let mut bytes = wire::encode(value)?;
        bytes.push(END);
        bytes.resize(bytes.len().next_multiple_of(BLOCK_BYTES), 0);
        let key = HiddenKey::derived(secret, &nonce);
        Ok(Self { nonce, hash: key.hash(author, &bytes), encrypted: key.cipher(bytes), value: PhantomData })
    }

    /// Returns the key, if `secret` is the author's.
    pub(crate) fn key(&self, secret: &Secret) -> HiddenKey {
        HiddenKey::derived(secret, &self.nonce)
    }

    /// Checks the key and returns the hidden value.
    ///
    /// `author` is the member who hid the value. It is checked too, so that nobody can copy another player's bid and
    /// reveal it as their own.
    ///
    /// # Errors
    /// Returns an error if the key or the author is wrong, or if the hidden value isn't a `T`.
    pub fn open(&self, author: NodeId, key: &HiddenKey) -> Result<T, Reject> {
        let bytes = key.cipher(self.encrypted.clone());
        if key.hash(author, &bytes) != self.hash {
            return Err(Reject::because("this key doesn't open the hidden value"));
        }
        let end = bytes.iter().rposition(|byte| *byte != 0).filter(|end| bytes[*end] == END);
        end.and_then(|end| wire::decode(&bytes[..end], end).ok()).or_reject("the hidden value can't be decoded")
    }
}

impl HiddenKey {
    fn derived(secret: &Secret, nonce: &[u8]) -> Self {
        Self(Secret::from_bytes(secret.derive("bevy_quorum 2026-12 key of a hidden value", nonce)))
    }

    fn hash(&self, author: NodeId, bytes: &[u8]) -> [u8; 32] {
        self.0.derive("bevy_quorum 2026-12 hash of a hidden value", &[&author.0.to_le_bytes(), bytes].concat())
    }

    /// Encrypts or decrypts, with BLAKE3's output as the key stream. Each key is used for only one value.
    fn cipher(&self, mut bytes: Vec<u8>) -> Vec<u8> {
        let key = self.0.derive("bevy_quorum 2026-12 cipher of a hidden value", &[]);
        let mut stream = vec![0; bytes.len()];
        blake3::Hasher::new_keyed(&key).finalize_xof().fill(&mut stream);
        bytes.iter_mut().zip(stream).for_each(|(byte, mask)| *byte ^= mask);
        bytes
    }
}

impl<T> Clone for Hidden<T> {
    fn clone(&self) -> Self {
        Self { encrypted: self.encrypted.clone(), ..*self }
    }
}

impl<T> PartialEq for Hidden<T> {
    fn eq(&self, other: &Self) -> bool {
        (self.nonce, self.hash, &self.encrypted) == (other.nonce, other.hash, &other.encrypted)
    }
}

impl<T> Eq for Hidden<T> {}

impl<T> fmt::Debug for Hidden<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Hidden(…)")
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    const ADA: NodeId = NodeId(1);

    #[test]
    fn neither_the_size_nor_the_bytes_tell_two_bids_apart() {
        let secret = Secret::random();
        let [low, same, high] =
            [(1, 5), (2, 5), (3, u64::MAX)].map(|(nonce, bid)| Hidden::new(ADA, &secret, [nonce; 16], &bid).unwrap());
        assert_eq!(low.encrypted.len(), high.encrypted.len());
        assert!(low.hash != same.hash && low.encrypted != same.encrypted);
        assert!(low.open(ADA, &same.key(&secret)).is_err(), "a key opens only its own value");
        assert_eq!(high.open(ADA, &high.key(&secret)), Ok(u64::MAX));
    }

    #[test]
    fn values_that_end_like_padding_survive() {
        for length in 0..70 {
            for byte in [0, END] {
                let (hidden, key) = Hidden::with_random_key(ADA, &vec![byte; length]).unwrap();
                assert_eq!(hidden.open(ADA, &key), Ok(vec![byte; length]));
            }
        }
    }

    #[test]
    fn a_changed_value_does_not_open() {
        let (hidden, key) = Hidden::with_random_key(ADA, &7_u8).unwrap();
        for position in 0..BLOCK_BYTES {
            let mut changed = hidden.clone();
            changed.encrypted[position] ^= 1;
            assert!(changed.open(ADA, &key).is_err());
        }
    }
}
