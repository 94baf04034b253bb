//! Errors of codes and lists.

use crate::{
    link::LinkError,
    wire::listing::{DATA_BYTES_MAX, NAME_BYTES_MAX},
};

/// Why a code or a list doesn't work. Each message is one line that players can read.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum LobbyError {
    /// The text doesn't look like a code.
    #[error("this isn't a code; a code has nine letters and digits")]
    NotACode,
    /// The code's last character doesn't fit the others. This costs the room no guess.
    #[error("this code is mistyped; compare it letter by letter")]
    Mistyped,
    /// A room has answered, but it has another code.
    #[error("this code is wrong; compare it letter by letter")]
    WrongCode,
    /// The code's time is up.
    #[error("this code has expired; ask for a new one")]
    Expired,
    /// The code has ended early.
    #[error("this code has ended, because too many wrong ones were tried; ask for a new one")]
    TooManyGuesses,
    /// No room has answered.
    #[error(
        "no room answers to this code: it may be busy, gone, or on another network; try again, or ask for its link"
    )]
    UnknownCode,
    /// No server can be reached.
    #[error(transparent)]
    Unreachable(#[from] LinkError),
    /// The search can't begin, for this reason.
    #[error("can't look for rooms: {0}")]
    Unavailable(String),
    /// The server has refused a request, for this reason.
    #[error("the server doesn't list rooms now: {0}")]
    Refused(String),
    /// There are only Nostr relays, or a transport of the game's.
    #[error("a list of rooms needs a host or a local network")]
    NoList,
    /// The listing exceeds a limit.
    #[error(
        "a listing has names of up to {NAME_BYTES_MAX} bytes on one line, and up to {DATA_BYTES_MAX} bytes of data"
    )]
    BadListing,
    /// Strangers could remove the room's players.
    #[error("a listed room needs the rule `only_owners_remove`")]
    Unprotected,
    /// This app isn't in the room, or only watches.
    #[error("only an editor in an open room can invite people this way")]
    NotAnEditor,
    /// A room is there, but hasn't got round to this guest.
    #[error("the room is too busy to answer; try the same code again in a minute, or ask for its link")]
    Busy,
}
