//! Why a handler rejected a command.

use serde::{Deserialize, Serialize};
use std::{borrow::Cow, fmt};

/// The maximum length of a [`Reject`]'s reason, in bytes.
pub const REASON_BYTES_MAX: usize = 200;

/// The error with which a handler rejects a command. A rejected command changes nothing, and its author learns the
/// outcome from the event [`Settled`](crate::replicate::Settled).
///
/// Create one with [`Reject::because`] or [`OrReject::or_reject`]. A handler must reject the same commands, with the
/// same reasons, in every app.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String")]
pub struct Reject(Cow<'static, str>);

impl Reject {
    /// Creates a rejection with this reason. The room stores the latest reasons with its state, so a reason is cut off
    /// after 200 bytes.
    ///
    /// ```
    /// # use bevy_quorum::prelude::*;
    /// assert_eq!(Reject::because("the door is locked").to_string(), "the door is locked");
    /// ```
    pub fn because(reason: impl Into<Cow<'static, str>>) -> Self {
        let reason = reason.into();
        if reason.len() <= REASON_BYTES_MAX {
            return Self(reason);
        }
        Self(reason[..reason.floor_char_boundary(REASON_BYTES_MAX)].to_owned().into())
    }
}

impl Reject {
    /// The reason for a command that has expired. Snapshots contain it.
    pub(crate) const EXPIRED: Self = Self(Cow::Borrowed("the command expired before the room could decide on it"));
    pub(crate) const NOTHING_TO_WITHHOLD: Self = Self(Cow::Borrowed("there is nothing to withhold"));
    pub(crate) const PANICKED: Self = Self(Cow::Borrowed("the command's handler panicked"));
    pub(crate) const NOT_KNOWN_TO_ALL: Self =
        Self(Cow::Borrowed("somebody plays a version of the game that doesn't know this yet"));
    /// Only predictions are rejected for this reason.
    pub(crate) const UNPREDICTABLE: Self = Self(Cow::Borrowed("the handler uses random numbers"));
}

/// Adds `or_reject` to `Option` and `Result`, so that a handler can reject its command with `?` if a value is missing.
///
/// ```
/// # use bevy_quorum::prelude::*;
/// fn withdraw(balance: u32, amount: u32) -> Result<u32, Reject> {
///     balance.checked_sub(amount).or_reject("there is not enough money")
/// }
/// assert!(withdraw(3, 5).is_err());
/// ```
pub trait OrReject<T> {
    /// Returns the value of a `Some` or an `Ok`.
    ///
    /// # Errors
    /// Returns a [`Reject`] with this reason for a `None` or an `Err`.
    fn or_reject(self, reason: impl Into<Cow<'static, str>>) -> Result<T, Reject>;
}

impl<T> OrReject<T> for Option<T> {
    fn or_reject(self, reason: impl Into<Cow<'static, str>>) -> Result<T, Reject> {
        self.ok_or_else(|| Reject::because(reason))
    }
}

impl<T, E> OrReject<T> for Result<T, E> {
    fn or_reject(self, reason: impl Into<Cow<'static, str>>) -> Result<T, Reject> {
        self.map_err(|_| Reject::because(reason))
    }
}

impl From<String> for Reject {
    fn from(reason: String) -> Self {
        Self::because(reason)
    }
}

impl fmt::Display for Reject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}
