//! Errors of codes and lists.

use crate::{
    link::LinkError,
    wire::listing::{DATA_BYTES_MAX, NAME_BYTES_MAX},
};

/// Why joining with a code, listing a room or searching for rooms has failed. Each message is one line that players can
/// read.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum LobbyError {
    /// The text isn't made of nine letters and digits. Ask the player to enter the code again.
    #[error("this isn't a code; a code has nine letters and digits")]
    NotACode,
    /// The code's last character is a checksum, and doesn't match the other characters. The player should compare the
    /// code letter by letter. This attempt doesn't count as a wrong guess, because no room was asked.
    #[error("this code is mistyped; compare it letter by letter")]
    Mistyped,
    /// A room has answered, but its code is a different one. The player should compare the code letter by letter.
    #[error("this code is wrong; compare it letter by letter")]
    WrongCode,
    /// The code has expired; a code lasts for ten minutes. The player should ask for a new one.
    #[error("this code has expired; ask for a new one")]
    Expired,
    /// The room has withdrawn its code, because too many wrong codes were tried. The player should ask for a new one.
    #[error("this code has ended, because too many wrong ones were tried; ask for a new one")]
    TooManyGuesses,
    /// No room has answered to the code. The room may be busy, closed or on another network. The player can try again,
    /// or ask for the room's link.
    #[error(
        "no room answers to this code: it may be busy, gone, or on another network; try again, or ask for its link"
    )]
    UnknownCode,
    /// No server can be reached. The player should check the connection, and try again.
    #[error(transparent)]
    Unreachable(#[from] LinkError),
    /// The search for rooms can't start. The text gives the reason.
    #[error("can't look for rooms: {0}")]
    Unavailable(String),
    /// The server has refused to list rooms. The text gives the server's reason. Try again later.
    #[error("the server doesn't list rooms now: {0}")]
    Refused(String),
    /// The room or the search uses only Nostr relays or the game's own transport, which have no lists of rooms. Use a
    /// host or the local network, or let players join with a link.
    #[error("a list of rooms needs a host or a local network")]
    NoList,
    /// The `Listing` exceeds a limit. Its `game` and its `name` can each have up to 64 bytes on one line, and its
    /// `data` up to 256 bytes.
    #[error(
        "a listing has names of up to {NAME_BYTES_MAX} bytes on one line, and up to {DATA_BYTES_MAX} bytes of data"
    )]
    BadListing,
    /// The room can't be listed, because strangers who join it could remove its players. Open the room with
    /// [`Room::only_owners_remove`](crate::replicate::Room::only_owners_remove).
    #[error("a listed room needs the rule `only_owners_remove`")]
    Unprotected,
    /// Only an editor or an owner can create a code or list a room, and this app is a viewer or isn't in the room yet.
    /// Wait until the room is open, or ask an editor to do it.
    #[error("only an editor in an open room can invite people this way")]
    NotAnEditor,
    /// A room was found, but it was too busy to answer this player. The player can try the same code again in a minute,
    /// or ask for the room's link.
    #[error("the room is too busy to answer; try the same code again in a minute, or ask for its link")]
    Busy,
}
