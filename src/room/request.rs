//! What the app and its state machine ask of the consensus world.

use super::{
    AppRole, BlobReply, BlobRequest, OutgoingMessage, RoomSave, Shared, Ticket, Update, Withheld, Withholding,
};
use crate::{
    blobs::BlobProblem,
    raft::{KeptIds, LogIndex, MemberChange, NodeId, NotAccepted, Serial},
};
use bytes::Bytes;
use std::time::Duration;

/// A request from the main world.
pub(crate) enum Request {
    Propose {
        ticket: Ticket,
        body: Bytes,
        /// After this time, the command expires.
        lifetime: Option<Duration>,
    },
    Message(OutgoingMessage),
    Whisper {
        /// `None` for everybody.
        to: Option<NodeId>,
        kind: u64,
        body: Bytes,
    },
    Read {
        ticket: Ticket,
    },
    ChangeMember(MemberChange),
    /// Casts or withdraws a vote against a player.
    Vote {
        target: NodeId,
        is_cast: bool,
    },
    #[cfg_attr(not(feature = "webrtc"), allow(dead_code))]
    Listed(bool),
    /// This many players share the apps of others.
    CouchSeats(usize),
    DeleteCopy(u32),
    /// The app has had the event for this copy.
    CopyReported(u32),
    /// Keeps a world that another one is replacing, with the commands that only it has.
    KeepCopy(RoomSave, KeptIds),
    /// The state has come to a cutoff, and this is what it had before.
    KeepWithheld(Box<Withheld>),
    /// The game has decided about this node's `Withhold`.
    Withheld {
        serial: Serial,
        index: LogIndex,
        outcome: Withholding,
    },
    /// The state machine has carried out all updates before this `LogUpdate::Echo`.
    Echo(Ticket),
    /// Adds its blobs to a save.
    Save(RoomSave),
    /// The changes that `LogUpdate::Patch` asked for, up to `index`.
    Patched {
        ticket: Ticket,
        index: LogIndex,
        bytes: Bytes,
    },
    /// The state machine has the state of `LogUpdate::Resume`.
    Resumed {
        /// The last entry of it, if this build has computed another state.
        outdated_until: Option<LogIndex>,
    },
    Role(AppRole),
    /// Begins a snapshot, if this node leads.
    Mark,
    /// Replaces the addresses in the invitation.
    SetRendezvous(Vec<String>),
    /// Starts the broadcast at a server, or stops it.
    #[cfg(feature = "webrtc")]
    Broadcast(Option<String>),
    #[cfg(feature = "webrtc")]
    Saving(super::SavingRequest),
    Blob(BlobRequest),
    /// Tells the room something in a command that nobody waits for.
    Announce(Bytes),
    /// The same, but the command expires after this time.
    AnnounceWithin(Duration, Bytes),
    /// Packets of streams, each with its receiver.
    Packets(Vec<(NodeId, Bytes)>),
    /// The state machine has carried out everything that was committed before this node entered the room.
    CaughtUp,
    /// The app has said which blobs that state refers to.
    KnowsReferences,
    /// The state that `LogUpdate::Snapshot` asked for, in canonical bytes.
    Snapshotted {
        index: LogIndex,
        state: Bytes,
    },
    Leave,
}

impl Request {
    /// Answers for a driver without a node, such as a replay's, so that the app doesn't wait for ever.
    pub fn refuse(self, app: &Shared) {
        let reason = NotAccepted::ViewOnly;
        app.notify(match self {
            Self::Propose { ticket, .. } => Update::NotAccepted { ticket, reason },
            Self::Read { ticket } => Update::ReadNotAccepted { ticket, reason },
            Self::Message(message) => Update::Undelivered { to: message.to, name: message.name },
            Self::Blob(BlobRequest::Load { blob, reply: BlobReply::App }) => {
                Update::BlobUnavailable { blob, problem: BlobProblem::Missing }
            }
            _ => return,
        });
    }
}
