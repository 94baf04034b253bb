//! Log entries and their payloads.

use crate::raft::{Digest, LogIndex, LogPosition, LogTime, MEMBERS_MAX, Membership, NodeId, Serial, Term};
use bytes::Bytes;
use serde::{Deserialize, Serialize};

/// The maximum size of an encoded command, including its name: 4 KiB. Share larger data as a blob.
pub const COMMAND_BYTES_MAX: usize = 4 * 1024;

/// The maximum encoded size of an entry without its body, in bytes.
pub(in crate::raft) const ENTRY_BYTES: usize = 64;

const DIGEST_BYTES: usize = 32;
/// The maximum encoded size of a member, in bytes.
const MEMBER_BYTES: usize = 52;
/// The maximum encoded size of the keys of a room's invitations, in bytes.
const INVITATION_KEYS_BYTES: usize = 5 + 2 * 32;
/// The maximum encoded size of an entry with a configuration, in bytes.
pub(in crate::raft) const MEMBERSHIP_BYTES_MAX: usize =
    ENTRY_BYTES + INVITATION_KEYS_BYTES + MEMBERS_MAX * MEMBER_BYTES;

/// One entry of the replicated log.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Entry {
    /// The term of the leader that appended it.
    pub term: Term,
    /// Its index in the log.
    pub index: LogIndex,
    /// The leader's log time when it appended the entry; never earlier than the previous entry's time.
    pub time: LogTime,
    /// The content.
    pub payload: Payload,
}

impl Entry {
    /// Returns the entry's term and index.
    pub fn position(&self) -> LogPosition {
        LogPosition { term: self.term, index: self.index }
    }

    /// Returns an upper bound on the encoded size.
    pub(crate) fn bytes(&self) -> usize {
        ENTRY_BYTES
            + match &self.payload {
                Payload::Empty | Payload::Mark => 0,
                Payload::Agreed { .. } => DIGEST_BYTES,
                Payload::Command(command) => command.body.len(),
                Payload::Membership(membership) => INVITATION_KEYS_BYTES + membership.members.len() * MEMBER_BYTES,
            }
    }
}

/// The content of an entry.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Payload {
    /// Nothing. A new leader starts with an empty entry. Committing it commits all entries before it (§3.6.2).
    Empty,
    /// A command for the state machine.
    Command(Command),
    /// The configuration from here on. It is in force as soon as the entry is appended (§4.1).
    Membership(Box<Membership>),
    /// Every replica takes a snapshot here.
    Mark,
    /// A majority has taken the same snapshot, so the log can be compacted.
    Agreed {
        /// The index of the mark at which the snapshot was taken.
        mark: LogIndex,
        /// The hash of the snapshot.
        digest: Digest,
    },
}

/// A command for the state machine, identified by its author and serial.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Command {
    /// The node that proposed it.
    pub author: NodeId,
    /// The command's number among its author's commands.
    pub serial: Serial,
    /// The encoded command, at most [`COMMAND_BYTES_MAX`] bytes. Its content means nothing to consensus.
    pub body: Bytes,
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::raft::{Config, InvitationKeys, MEMBERS_MAX, Member, Permission, Standing};

    fn encoded(entry: &Entry) -> usize {
        bincode::serde::encode_to_vec(entry, bincode::config::standard()).unwrap().len()
    }

    fn entry(payload: Payload) -> Entry {
        Entry { term: Term(u64::MAX), index: LogIndex(u64::MAX), time: LogTime(u64::MAX), payload }
    }

    #[test]
    fn no_entry_is_larger_than_its_bound() {
        let body = Bytes::from(vec![7; COMMAND_BYTES_MAX]);
        let command = Command { author: NodeId(u64::MAX), serial: Serial(u64::MAX), body };
        let member = Member {
            standing: Standing::Learner,
            permission: Permission::Owner,
            key: [255; 32],
            session: LogIndex(u64::MAX),
        };
        let members = (0..MEMBERS_MAX as u64).map(|node| (NodeId(u64::MAX - node), member)).collect();
        let agreed = Payload::Agreed { mark: LogIndex(u64::MAX), digest: Digest([255; 32]) };
        let invitations = InvitationKeys { epoch: u32::MAX, editor: [255; 32], viewer: [255; 32] };
        let membership = Payload::Membership(Membership { members, invitations }.into());
        for payload in [Payload::Empty, Payload::Command(command), membership, Payload::Mark, agreed] {
            let entry = entry(payload);
            assert!(encoded(&entry) <= entry.bytes(), "{} > {}", encoded(&entry), entry.bytes());
            assert!(entry.bytes() <= Config::default().append_bytes_max);
        }
    }
}
