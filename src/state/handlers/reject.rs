//! Why a handler rejected a command.

use serde::{Deserialize, Serialize};
use std::{borrow::Cow, fmt};

/// The maximum length of a [`Reject`]'s reason, in bytes.
pub const REASON_BYTES_MAX: usize = 200;

/// The error with which a handler rejects a command. Every peer must reject the same commands for the same reasons.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String")]
pub struct Reject(Cow<'static, str>);

impl Reject {
    /// Rejects a command with a reason. Snapshots contain the latest reasons, so everything after [`REASON_BYTES_MAX`]
    /// bytes is cut off.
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
    pub(crate) const PANICKED: Self = Self(Cow::Borrowed("the command's handler panicked"));
    pub(crate) const NOT_KNOWN_TO_ALL: Self =
        Self(Cow::Borrowed("somebody plays a version of the game that doesn't know this yet"));
    /// Only predictions are rejected for this reason.
    pub(crate) const UNPREDICTABLE: Self = Self(Cow::Borrowed("the handler uses random numbers"));
}

/// Turns a missing value or an error into a rejection.
///
/// ```
/// # use bevy_quorum::prelude::*;
/// fn withdraw(balance: u32, amount: u32) -> Result<u32, Reject> {
///     balance.checked_sub(amount).or_reject("there is not enough money")
/// }
/// assert!(withdraw(3, 5).is_err());
/// ```
pub trait OrReject<T> {
    /// Returns the value, or rejects the command for this reason.
    ///
    /// # Errors
    /// Returns the rejection if there is no value.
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
