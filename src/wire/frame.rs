//! The frames that peers exchange. Each is sent as a single data channel message.
//!
//! A frame begins with the protocol version and the tag of its session. The layout of this header never changes, so a
//! frame from a different version, a different cluster or an earlier session is recognised before anything else is
//! read. The encoded body follows.

use super::{BlobMessage, ClusterId, Invitation, WireError, decode, decode_prefix, encode};
use crate::raft::{Message, NodeId, Permission};
use bytes::{BufMut, Bytes, BytesMut};
use serde::{Deserialize, Serialize};
use std::fmt;

/// The version of this library's network protocol. Two builds can play together only if they have the same number.
///
/// Peers with different versions refuse each other, and
/// [`Connection::OtherVersion`](crate::room::Connection::OtherVersion) tells the players who has to update.
/// Invitations, codes, stores and a host's HTTP routes don't depend on this number, so they stay valid when it is
/// raised.
pub const PROTOCOL_VERSION: u16 = 8;

/// The largest frame on an unreliable lane, in bytes. It fits in one SCTP packet, so a lost packet loses only one
/// frame.
pub const DATAGRAM_BYTES_MAX: usize = 1_100;
/// The largest frame on a reliable lane, in bytes. Every browser can send it as one message.
pub const FRAME_BYTES_MAX: usize = 16 * 1024;
/// The largest body of a whisper, in bytes. Together with its frame, it fits in one datagram.
pub const WHISPER_BYTES_MAX: usize = 1_000;
/// The longest encrypted signal that members forward for each other, in bytes. Together with its frame, it fits in one
/// message.
pub const SIGNAL_BYTES_MAX: usize = 15 * 1024;
/// The maximum number of nodes in a list of neighbours.
pub const NEIGHBOURS_MAX: usize = 512;
/// The size of a frame's header, in bytes: the version and the session tag.
pub const HEADER_BYTES: usize = 2 + 8;

/// The two connections to each peer. Traffic on one never delays the other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Plane {
    /// Consensus messages and whispers.
    Consensus,
    /// Blobs.
    Bulk,
}

/// Identifies a session between two nodes. It is derived from both hellos, so a single comparison detects frames from
/// any other session or cluster.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SessionTag(pub [u8; 8]);

impl SessionTag {
    /// The tag of handshake frames, which don't belong to a session.
    pub const NONE: Self = Self([0; 8]);
}

impl fmt::Debug for SessionTag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "SessionTag({:016x})", u64::from_be_bytes(self.0))
    }
}

/// A frame.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Frame {
    /// The frame's session.
    pub tag: SessionTag,
    /// The content.
    pub body: FrameBody,
}

/// A frame's content.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FrameBody {
    /// Begins the handshake. Repeated until the peer's proof arrives.
    Hello(Hello),
    /// Proves the sender's key and its invitation.
    Proof(Proof),
    /// Ends the session.
    Bye(ByeReason),
    /// Asks for a [`Pong`](Self::Pong). Contains the sender's clock in nanoseconds.
    Ping(u64),
    /// Answers a [`Ping`](Self::Ping) with the clock it contained.
    Pong(u64),
    /// Carries the session's payload.
    Payload(Payload),
    /// Lists the nodes that the sender is linked to, at most [`NEIGHBOURS_MAX`].
    Neighbours(Vec<NodeId>),
    /// Carries a signal for connecting two nodes.
    Signal(PassedSignal),
    /// Gives the receiver the invitation that it is entitled to: the room's secret was renewed, or the receiver's
    /// permission has changed.
    Invitation(Invitation),
}

/// The messages that linked nodes exchange.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Payload {
    /// A message of the consensus protocol.
    Consensus(Message),
    /// Short-lived state, of which only the latest matters.
    Whisper(Whisper),
    /// A message about blobs, on the bulk plane.
    Blob(BlobMessage),
}

impl Payload {
    /// Returns the plane that carries the payload.
    #[must_use]
    pub fn plane(&self) -> Plane {
        match self {
            Self::Consensus(_) | Self::Whisper(_) => Plane::Consensus,
            Self::Blob(_) => Plane::Bulk,
        }
    }
}

/// The identity a peer claims to have.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hello {
    /// A hash of the cluster's id.
    pub cluster: [u8; 16],
    /// The node, derived from `key`.
    pub node: NodeId,
    /// The node's Ed25519 public key.
    pub key: [u8; 32],
    /// A random number, chosen for this connection. Its last bit says whether the node is a newcomer.
    pub nonce: [u8; 16],
    /// The connection's plane.
    pub plane: Plane,
}

/// Proves the identity claimed in a hello, and the sender's invitation. Both Ed25519 signatures cover both hellos and
/// the channel that carries them. They are in two halves.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Proof {
    /// The signature with the node's key.
    pub node: [[u8; 32]; 2],
    /// The signature with the invitation's key.
    pub invitation: [[u8; 32]; 2],
    /// What the invitation permits.
    pub permission: Permission,
    /// The invitation's epoch.
    pub epoch: u32,
}

/// Short-lived state, such as a cursor's position or a stroke being drawn.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Whisper {
    /// A hash of the stable name and version of the whisper's type.
    pub kind: u64,
    /// Increases with every whisper. Receivers ignore whispers older than the latest one.
    pub sequence: u32,
    /// The state, at most [`WHISPER_BYTES_MAX`] bytes.
    pub body: Bytes,
}

/// A signal between two nodes that want to connect, forwarded by a third node that is linked to both. The third node
/// can't read the signal, and forwards it only if it comes directly from the sender.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PassedSignal {
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// The new connection's plane.
    pub plane: Plane,
    /// The signal, encrypted under the room's key. At most [`SIGNAL_BYTES_MAX`] bytes.
    pub sealed: String,
}

/// Why a session ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, thiserror::Error)]
pub enum ByeReason {
    /// The sender is disconnecting and may come back.
    #[error("it left")]
    Leaving,
    /// The protocol versions differ. Contains the sender's.
    #[error("it uses protocol version {0}")]
    Version(u16),
    /// The hello names another cluster.
    #[error("it belongs to another room")]
    Cluster,
    /// The hello or its proof is invalid, or didn't arrive in time.
    #[error("it refused the handshake")]
    Unproven,
    /// A frame was invalid.
    #[error("it received an invalid frame")]
    Malformed,
    /// The sender has too many connections.
    #[error("it has too many connections already")]
    Full,
    /// Another connection to the same node replaced this one.
    #[error("it switched to another connection")]
    Superseded,
    /// The receiver isn't a member, and its invitation is no longer valid.
    #[error("your invitation is no longer valid")]
    Uninvited,
    /// The receiver keeps sending messages that viewers may not send.
    #[error("you may only view the room")]
    ViewOnly,
}

/// Why some bytes aren't a frame, or why a frame can't be encoded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum FrameError {
    /// The frame ends before its body.
    #[error("frame of {bytes} bytes ends before its body")]
    Truncated {
        /// The frame's size.
        bytes: usize,
    },
    /// The frame is too large for its lane.
    #[error("frame of {bytes} bytes on a lane for at most {bytes_max}")]
    TooLarge {
        /// The frame's size.
        bytes: usize,
        /// The limit.
        bytes_max: usize,
    },
    /// The sender uses a different protocol version.
    #[error("the peer uses protocol version {theirs}, but this program uses version {ours}")]
    Version {
        /// This program's version.
        ours: u16,
        /// The frame's version.
        theirs: u16,
    },
    /// The body is invalid.
    #[error(transparent)]
    Body(#[from] WireError),
    /// A signal is too long.
    #[error("signal of {bytes} bytes is longer than the limit of {SIGNAL_BYTES_MAX}")]
    SignalTooLarge {
        /// The signal's size.
        bytes: usize,
    },
    /// A list of neighbours is too long.
    #[error("{count} neighbours are more than the limit of {NEIGHBOURS_MAX}")]
    TooManyNeighbours {
        /// The list's length.
        count: usize,
    },
    /// A message about blobs has too many parts.
    #[error("a message about blobs is too large")]
    BlobMessageTooLarge,
    /// A whisper's body is too large.
    #[error("whisper of {bytes} bytes is larger than the limit of {WHISPER_BYTES_MAX}")]
    WhisperTooLarge {
        /// The body's size.
        bytes: usize,
    },
}

impl Frame {
    /// Encodes the frame in at most [`FRAME_BYTES_MAX`] bytes.
    ///
    /// ```
    /// # use bevy_quorum::wire::{Frame, FrameBody, SessionTag};
    /// let frame = Frame { tag: SessionTag([7; 8]), body: FrameBody::Ping(5) };
    /// assert_eq!(Frame::decode(&frame.encode()?, 1_100)?, frame);
    /// # Ok::<(), bevy_quorum::wire::FrameError>(())
    /// ```
    ///
    /// # Errors
    /// Returns an error if the frame is too large for any lane.
    pub fn encode(&self) -> Result<Bytes, FrameError> {
        self.body.check()?;
        let body = encode(&self.body)?;
        let mut bytes = BytesMut::with_capacity(HEADER_BYTES + body.len());
        bytes.put_u16_le(PROTOCOL_VERSION);
        bytes.put_slice(&self.tag.0);
        bytes.put_slice(&body);
        check_size(bytes.len(), FRAME_BYTES_MAX)?;
        Ok(bytes.freeze())
    }

    /// Decodes a frame from a lane that allows at most `bytes_max` bytes per frame.
    ///
    /// # Errors
    /// Returns an error if the bytes aren't exactly one frame of this version.
    pub fn decode(bytes: &[u8], bytes_max: usize) -> Result<Self, FrameError> {
        let (tag, body) = Self::split(bytes, bytes_max)?;
        let body: FrameBody = decode(body, bytes_max)?;
        body.check()?;
        Ok(Self { tag, body })
    }

    /// Reads only the header and returns the tag and the encoded body. This is enough to refuse frames from other
    /// sessions.
    ///
    /// # Errors
    /// Returns an error if the frame is too short, too large, or from a different version.
    pub fn split(bytes: &[u8], bytes_max: usize) -> Result<(SessionTag, &[u8]), FrameError> {
        check_size(bytes.len(), bytes_max)?;
        let truncated = FrameError::Truncated { bytes: bytes.len() };
        let (version, rest) = bytes.split_first_chunk::<2>().ok_or(truncated)?;
        let theirs = u16::from_le_bytes(*version);
        if theirs != PROTOCOL_VERSION {
            return Err(FrameError::Version { ours: PROTOCOL_VERSION, theirs });
        }
        let (tag, body) = rest.split_first_chunk::<8>().ok_or(truncated)?;
        if body.is_empty() {
            return Err(truncated);
        }
        Ok((SessionTag(*tag), body))
    }
}

impl FrameBody {
    fn check(&self) -> Result<(), FrameError> {
        match self {
            Self::Payload(Payload::Whisper(whisper)) if whisper.body.len() > WHISPER_BYTES_MAX => {
                Err(FrameError::WhisperTooLarge { bytes: whisper.body.len() })
            }
            Self::Payload(Payload::Blob(message)) if !message.is_valid() => Err(FrameError::BlobMessageTooLarge),
            Self::Signal(PassedSignal { sealed, .. }) if sealed.len() > SIGNAL_BYTES_MAX => {
                Err(FrameError::SignalTooLarge { bytes: sealed.len() })
            }
            Self::Neighbours(nodes) if nodes.len() > NEIGHBOURS_MAX => {
                Err(FrameError::TooManyNeighbours { count: nodes.len() })
            }
            _ => Ok(()),
        }
    }
}

impl Hello {
    /// Returns the hash that represents `cluster` in a hello, so that outsiders don't learn the id.
    pub fn cluster_hash(cluster: ClusterId) -> [u8; 16] {
        let hash = blake3::derive_key("bevy_quorum hello: cluster", &cluster.0);
        let mut short = [0; 16];
        short.copy_from_slice(&hash[..16]);
        short
    }

    /// Returns the node that a hello of another protocol version claims to be. Every version begins its hello with the
    /// cluster and the node.
    pub(crate) fn node_in_any_version(frame: &[u8]) -> Option<NodeId> {
        #[derive(Deserialize)]
        enum Beginning {
            Hello { _cluster: [u8; 16], node: NodeId },
        }
        let Beginning::Hello { node, .. } = decode_prefix(frame.get(HEADER_BYTES..)?)?;
        Some(node)
    }
}

fn check_size(bytes: usize, bytes_max: usize) -> Result<(), FrameError> {
    if bytes > bytes_max { Err(FrameError::TooLarge { bytes, bytes_max }) } else { Ok(()) }
}
