//! Invitations, the ids of rooms and blobs, and the version of the network protocol.
//!
//! # Internals
//!
//! Games need nothing of what follows.
//!
//! Everything that peers exchange: frames, their encoding and limits, and invitations.

mod blob;
mod codec;
mod decoder;
mod encoder;
mod error;
mod frame;
mod ids;
pub(crate) mod invitation;
pub(crate) mod listing;
mod meeting;
mod notice;
mod online;
mod room_commands;
mod secret;
pub(crate) mod signaling_address;
pub(crate) mod streams;
mod tally;

#[doc(hidden)]
pub use crate::migrate::outdated_link::OutdatedLink;
#[doc(hidden)]
pub use blob::BLOB_BYTES_MAX;
pub use blob::BlobId;
#[doc(hidden)]
pub use blob::{
    BlobIdError, BlobKey, BlobMessage, CHUNK_BYTES, GROUP_CHUNKS, GROUPS_MAX, GroupSet, PIECE_BYTES, SOUGHT_MAX,
};
pub use codec::decode;
#[doc(hidden)]
pub use codec::{DECODE_BYTES_MAX, decode_canonical, encode};
pub(crate) use codec::{decode_front, decode_prefix, decode_with, encode_finite_onto, encode_onto, is_finite};
pub use error::InvitationError;
#[doc(hidden)]
pub use error::WireError;
pub use frame::PROTOCOL_VERSION;
#[doc(hidden)]
pub use frame::WHISPER_BYTES_MAX;
#[doc(hidden)]
pub use frame::{
    ByeReason, DATAGRAM_BYTES_MAX, FRAME_BYTES_MAX, Frame, FrameBody, FrameError, HEADER_BYTES, Hello, NEIGHBOURS_MAX,
    PassedSignal, Payload, Plane, Proof, SIGNAL_BYTES_MAX, SessionTag, Whisper,
};
pub use ids::ClusterId;
#[doc(hidden)]
pub use ids::node_id_of;
pub use invitation::Invitation;
#[doc(hidden)]
pub use invitation::{INVITATION_BYTES_MAX, INVITATION_CHARS_MAX};
#[cfg(feature = "webrtc")]
pub(crate) use invitation::{read_link, this_page, write_link};
pub(crate) use meeting::{Ask, Rank, Stance, Welcome, Where};
#[doc(hidden)]
pub use notice::MESSAGE_BYTES_MAX;
pub(crate) use notice::{Ban, Moderation, Notice, NumberedMessage};
pub use online::PUBLIC_NOSTR_RELAYS;
#[doc(hidden)]
pub use online::PUBLIC_STUN_SERVERS;
#[cfg(feature = "webrtc")]
pub(crate) use online::is_default_relay;
pub(crate) use online::{NO_SERVER, nostr_address, nostr_relay};
pub(crate) use room_commands::{
    ARRIVAL, BLOB_ANNOUNCEMENT, Cutoff, Expiring, LOAD, Merged, POST, RESERVED, Rules, SIGN_OF_ANSWERS, SIGN_OF_PLAY,
    Worth, bare, is_checkpoint, is_from_room, is_kept, is_load, is_post, is_sign, name_of, type_of,
};
#[doc(hidden)]
pub use secret::Secret;
#[cfg(feature = "playtest")]
pub(crate) use secret::SeededSecrets;
pub(crate) use secret::random_bytes;
#[cfg(all(test, target_os = "linux"))]
pub(crate) use secret::tests;
#[cfg(all(feature = "signaling", not(target_arch = "wasm32")))]
pub(crate) use signaling_address::is_local_ip;
#[doc(hidden)]
pub use signaling_address::{RENDEZVOUS_BYTES_MAX, RENDEZVOUS_MAX};
#[cfg(feature = "webrtc")]
pub(crate) use signaling_address::{check as check_address, host_of, is_private_host, origin};
pub(crate) use signaling_address::{is_authority, is_local_address};
pub(crate) use tally::Tally;

/// How a signaling server's reason begins if only one room is full. All of its limits share one close code, which released
/// clients rely on, so these words are part of the protocol.
pub(crate) const ROOM_FULL: &str = "this room is full";
