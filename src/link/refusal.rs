//! Refused frames and connections, and their counts.

use crate::wire::{ByeReason, FrameError};

/// Why a frame or a whole connection was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum RefusalReason {
    /// The bytes aren't a frame of this protocol version.
    #[error(transparent)]
    Frame(#[from] FrameError),
    /// The frame isn't allowed on this lane or at this point.
    #[error("a frame arrived on the wrong lane or at the wrong time")]
    OutOfPlace,
    /// The frame is from another cluster or an earlier session.
    #[error("a frame belongs to another session")]
    OtherSession,
    /// The hello names another cluster.
    #[error("the peer belongs to another room")]
    OtherCluster,
    /// The hello's node id doesn't match its key.
    #[error("the peer's id does not belong to its key")]
    ForgedId,
    /// The hello has our own id: it is an echo, or the peer runs a copy of our store.
    #[error("the peer claims to be this node")]
    OwnId,
    /// The hello is for the other plane.
    #[error("the peer's hello is for another connection")]
    WrongPlane,
    /// The hello was used before or differs from an earlier one on the same connection.
    #[error("the peer replays an old hello")]
    ReplayedHello,
    /// The proof is invalid.
    #[error("the peer could not prove its key and its invitation")]
    Unproven,
    /// The peer isn't a member, and its invitation is no longer valid.
    #[error("the peer's invitation is no longer valid")]
    Uninvited,
    /// The peer keeps sending messages that viewers may not send.
    #[error("the peer tries to do more than view the room")]
    ViewOnly,
    /// The proof didn't arrive in time.
    #[error("the peer did not complete the handshake in time")]
    TimedOut,
    /// The peer sent too many bytes before its proof.
    #[error("the peer sent too much before it completed the handshake")]
    TooMuchUnproven,
    /// The limit on connections is reached.
    #[error("there are too many connections already")]
    NoRoom,
    /// The peer refused us.
    #[error("the peer ended the link: {0}")]
    ByPeer(ByeReason),
}

/// A kind of refusal. Each kind has its own count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RefusalKind {
    /// Bytes that aren't a frame, or a frame that isn't allowed where it arrived.
    Malformed,
    /// Another protocol version.
    Version,
    /// Another session or another cluster.
    Foreign,
    /// Somebody without a valid invitation, or who does more than it permits.
    Forbidden,
    /// A handshake that is invalid or doesn't finish.
    Unproven,
    /// A limit was exceeded.
    Limit,
    /// The peer refused us.
    ByPeer,
}

impl RefusalReason {
    /// Returns the kind under which this reason is counted.
    pub fn kind(self) -> RefusalKind {
        match self {
            Self::Frame(FrameError::Version { .. }) => RefusalKind::Version,
            Self::Frame(_) | Self::OutOfPlace => RefusalKind::Malformed,
            Self::OtherSession | Self::OtherCluster => RefusalKind::Foreign,
            Self::ForgedId | Self::OwnId | Self::WrongPlane | Self::ReplayedHello | Self::Unproven | Self::TimedOut => {
                RefusalKind::Unproven
            }
            Self::Uninvited | Self::ViewOnly => RefusalKind::Forbidden,
            Self::TooMuchUnproven | Self::NoRoom => RefusalKind::Limit,
            Self::ByPeer(_) => RefusalKind::ByPeer,
        }
    }

    /// Returns the peer's protocol version, if the versions differ.
    pub fn other_version(self) -> Option<u16> {
        match self {
            Self::Frame(FrameError::Version { theirs, .. }) | Self::ByPeer(ByeReason::Version(theirs)) => Some(theirs),
            _ => None,
        }
    }

    /// Returns the reason given to the peer.
    pub(super) fn bye(self) -> ByeReason {
        match self {
            Self::Frame(FrameError::Version { ours, .. }) => ByeReason::Version(ours),
            Self::OtherCluster => ByeReason::Cluster,
            Self::Uninvited => ByeReason::Uninvited,
            Self::ViewOnly => ByeReason::ViewOnly,
            Self::TooMuchUnproven | Self::NoRoom => ByeReason::Full,
            _ if self.kind() == RefusalKind::Unproven => ByeReason::Unproven,
            _ => ByeReason::Malformed,
        }
    }
}

/// The number of refusals, by kind.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Refusals([u64; 7]);

impl Refusals {
    /// Returns the total number of refusals.
    pub fn total(&self) -> u64 {
        self.0.iter().sum()
    }

    /// Returns the number of refusals of one kind.
    pub fn of(&self, kind: RefusalKind) -> u64 {
        self.0[kind as usize]
    }

    pub(super) fn count(&mut self, reason: RefusalReason) {
        self.0[reason.kind() as usize] += 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_version_refusals_name_another_version() {
        let newer = RefusalReason::Frame(FrameError::Version { ours: 3, theirs: 4 });
        assert_eq!(newer.other_version(), Some(4));
        assert_eq!(RefusalReason::ByPeer(ByeReason::Version(2)).other_version(), Some(2));
        assert_eq!(RefusalReason::ByPeer(ByeReason::Full).other_version(), None);
        assert_eq!(RefusalReason::OtherCluster.other_version(), None);
    }
}
