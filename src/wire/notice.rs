//! What rooms tell each other outside of consensus. A notice travels as a whisper of a reserved kind, which programs
//! that don't know it ignore.

use super::{Ask, BlobKey, Payload, WHISPER_BYTES_MAX, Welcome, Where, Whisper, decode, encode};
use crate::raft::{Digest, KeptIds, LogIndex, LogPosition, NodeId, Term};
use bytes::Bytes;
use serde::{Deserialize, Serialize};

/// The largest value of a reliable message, in bytes. Together with its numbers, it fits into one whisper.
pub const MESSAGE_BYTES_MAX: usize = 950;

/// The kind of the whispers that carry notices.
const KIND: u64 = u64::from_le_bytes(*b"quorum:n");

/// A notice. It may be lost, so its sender repeats it as long as it applies.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Notice {
    Message(NumberedMessage),
    /// All messages of the receiver's `run` before `next` have arrived.
    Acknowledged {
        run: u64,
        next: u64,
    },
    /// The sender doesn't play.
    Witness,
    /// The leader has no seat for the receiver.
    Full {
        players: u16,
        branch: u64,
    },
    /// The running hash of what commands have changed in the sender's state, at some indexes in ascending order.
    Fingerprints {
        branch: u64,
        sample: Vec<(LogIndex, u64)>,
    },
    /// What the sender knows of the room's broadcast, in the encoding of `room::systems::broadcast`.
    Broadcast(Bytes),
    Where(Where),
    Ask(Ask),
    Welcome(Welcome),
    /// The receiver leads with entries that contradict committed ones, so its store is a copy.
    Twin {
        term: Term,
    },
    /// The sender's store is a copy of this member's, whose key has signed the sender's id.
    Successor {
        of: NodeId,
        signature: [[u8; 32]; 2],
    },
    /// Asks the leader for a snapshot that covers this entry.
    AskForSnapshot {
        covering: LogPosition,
        /// Whether the entries up to there had other effects before the game was updated.
        is_outdated: bool,
    },
    /// The sender has these commands only in a snapshot.
    AskForJournal(KeptIds),
    /// The answer: a blob that the sender lends.
    Journal(BlobKey),
    /// Every editor has the leader's log up to this snapshot.
    SharedByAll(LogPosition),
    /// Whether and how far the room is saved at its host, in the encoding of `room::systems::branches::saving`.
    Saving(Bytes),
    /// The sender needs the snapshot with this digest.
    AskForParts(Digest),
    /// The leader's answer: the blob that lists its parts, or `None` while they are being packed.
    Parts {
        digest: Digest,
        list: Option<BlobKey>,
    },
    Moderation(Moderation),
    /// The sender wants to move to the receiver's branch, and has been in the room for this long.
    Playing {
        for_ms: u64,
    },
    /// If their builds conflict, the sender leaves, although the receiver has joined the branch later.
    GivingWay,
    /// A granted vote on a branch. Unlike the core's message, it names the voter's session.
    Vote {
        term: Term,
        session: LogIndex,
    },
    /// The sender hears another process with the receiver's key, which was there first.
    TwinIsRunning,
    /// Tells a witness that its room withholds the past, and up to which entry newcomers may get the room.
    Cleared(LogPosition),
}

/// A member's votes, and the bans that it knows of.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Moderation {
    pub is_public: bool,
    pub votes: Vec<NodeId>,
    pub bans: Vec<Ban>,
}

impl Moderation {
    /// With these, the notice fits into a whisper.
    pub const VOTES_MAX: usize = 8;
    pub const BANS_MAX: usize = 64;
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Ban {
    /// Later bans have higher numbers.
    pub number: u32,
    pub node: NodeId,
}

/// A reliable message from one member's app to another's.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct NumberedMessage {
    /// Differs each time that the sender enters the room.
    pub run: u64,
    /// The sender won't repeat any message before this one.
    pub oldest: u64,
    pub number: u64,
    pub kind: u64,
    pub body: Bytes,
}

impl Notice {
    pub fn payload(&self) -> Payload {
        let body = encode(self).expect("a notice contains only numbers and bytes").into();
        Payload::Whisper(Whisper { kind: KIND, sequence: 0, body })
    }

    /// Returns whether a whisper carries a notice, whether or not this build can read it.
    pub fn is_in(whisper: &Whisper) -> bool {
        whisper.kind == KIND
    }

    pub fn read(whisper: &Whisper) -> Option<Self> {
        decode(&whisper.body, WHISPER_BYTES_MAX).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_votes_and_bans_fit_into_a_whisper() {
        let node = NodeId(u64::MAX);
        let bans = vec![Ban { number: u32::MAX, node }; Moderation::BANS_MAX];
        let notice = Notice::Moderation(Moderation { is_public: true, votes: vec![node; Moderation::VOTES_MAX], bans });
        assert!(encode(&notice).is_ok_and(|bytes| bytes.len() <= WHISPER_BYTES_MAX));
    }

    #[test]
    fn the_largest_message_fits_into_a_whisper() {
        let (max, body) = (u64::MAX, vec![7; MESSAGE_BYTES_MAX].into());
        let notice = Notice::Message(NumberedMessage { run: max, oldest: max, number: max, kind: max, body });
        let Payload::Whisper(whisper) = notice.payload() else { panic!("a notice is a whisper") };
        assert!(Notice::is_in(&whisper));
        assert_eq!(Notice::read(&whisper), Some(notice));
    }
}
