//! Encoding and invitation errors.

/// Why a value can't be decoded or encoded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[non_exhaustive]
pub enum WireError {
    /// The input is too large. It was not read.
    #[error("{bytes} bytes are more than the limit of {limit}")]
    TooLarge {
        /// The size of the input.
        bytes: usize,
        /// The limit.
        limit: usize,
    },
    /// The bytes are truncated, claim more than they contain, or are invalid.
    #[error("these {bytes} bytes are not a valid {what}")]
    Malformed {
        /// The expected type.
        what: &'static str,
        /// The size of the input.
        bytes: usize,
    },
    /// Bytes are left over after the value.
    #[error("{trailing} bytes are left over after the {what}")]
    Trailing {
        /// The decoded type.
        what: &'static str,
        /// The number of bytes left over.
        trailing: usize,
    },
    /// The bytes are valid, but not the canonical encoding of the value.
    #[error("the {what} is not in its canonical form")]
    NotCanonical {
        /// The decoded type.
        what: &'static str,
    },
    /// The value can't be encoded.
    #[error("this {what} cannot be encoded")]
    Unencodable {
        /// The type of the value.
        what: &'static str,
    },
}

/// Why some text isn't an invitation, or why an invitation can't be created. The messages are shown to players.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum InvitationError {
    /// The text isn't an invitation at all. The player should copy the whole link, with everything after the `#`.
    #[error("this isn't an invitation; copy the whole link, with everything after the #")]
    NotAnInvitation,
    /// A part of the link is missing or changed. The player should copy the whole link again.
    #[error("this invitation is incomplete or mistyped; copy the whole link again")]
    CutOff,
    /// The link has another format than this build reads. The player needs the same version of the game as the link's
    /// sender, and that person's current link.
    #[error(
        "this invitation has version {found}, but this program supports version {expected}; \
         use the same version of the program as the person who sent it, and ask them for their current link"
    )]
    OtherVersion {
        /// The link's version.
        found: u16,
        /// This program's version.
        expected: u16,
    },
    /// The invitation would have no server at which players can find each other. Give it at least one address.
    #[error("an invitation needs the address of a signaling server, such as ws://192.168.1.2:3536")]
    NoRendezvous,
    /// The invitation would have more than four servers. Give it fewer addresses.
    #[error("{count} signaling servers are too many for an invitation; use at most {limit}")]
    TooManyRendezvous {
        /// The number of servers.
        count: usize,
        /// The limit.
        limit: usize,
    },
    /// A signaling server's address is invalid. It should look like `ws://192.168.1.2:3536` or `wss://signal.example`.
    #[error(
        "`{address}` is not the address of a signaling server; \
         it should look like ws://192.168.1.2:3536 or wss://signal.example"
    )]
    BadRendezvous {
        /// The address, shortened if it is long.
        address: String,
    },
    /// An invitation can't make somebody an owner. Invite the player as an editor, and then call
    /// [`Room::set_permission`](crate::replicate::Room::set_permission).
    #[error("an invitation can't make somebody an owner; invite them as an editor, then promote them in the room")]
    OwnerByLink,
    /// An invitation for viewing can't be turned into one for editing. The player has to ask an editor for a link.
    #[error("this invitation is for viewing only, so it can't invite editors; ask an editor for a link")]
    OnlyViewing,
}
