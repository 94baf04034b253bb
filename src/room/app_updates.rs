//! Updates from the consensus world: those for the app, and those for the state machine in log order.

use super::{Patch, RoomCopy, RoomError, RoomSave, StateError};
use crate::blobs::{BlobId, BlobProblem};
use crate::{
    raft::{
        Applied, Blocked, Decision, LogIndex, LogPosition, Moment, NodeId, NotAccepted, RECENT_MAX, Serial, Snapshot,
    },
    wire::{Invitation, Secret},
};
use bytes::Bytes;
use std::{collections::VecDeque, sync::Arc};

/// Identifies a proposal or a read between the two worlds. A proposal has no [`Serial`] before consensus accepts it.
pub(crate) type Ticket = u64;

/// Something that the app processes as soon as possible.
pub(crate) enum Update {
    /// The store is open.
    Opened {
        node: NodeId,
        invitation: Invitation,
        /// An earlier process's unsettled commands.
        outbox: Vec<(Serial, Bytes)>,
        /// The commit index in the store.
        stored: LogIndex,
        /// The secret of this node's hidden values.
        hiding: Secret,
        /// The same for the ids that it had before.
        former: Vec<(NodeId, Secret)>,
        /// The player's own key.
        key: Secret,
    },
    /// The store has turned out to be a copy, and the node goes on with another key.
    NewIdentity {
        former: NodeId,
        node: NodeId,
        hiding: Secret,
        /// The player's own key from now on.
        key: Secret,
    },
    /// Commands from another branch have been committed.
    Carried {
        author: NodeId,
        name: String,
        commands: usize,
    },
    /// The copies in the store.
    Copies(Vec<RoomCopy>),
    /// A save has got its blobs, except for this many.
    Saved {
        save: RoomSave,
        missing_blobs: usize,
    },
    #[cfg(feature = "webrtc")]
    Saving(crate::saved::SaveStatus, crate::saved::SaveProgress),
    /// A new invitation replaces the current one.
    Invited(Invitation),
    /// A proposal is in the outbox, under this serial.
    Accepted {
        ticket: Ticket,
        serial: Serial,
    },
    /// Accepted proposals have got other serials, because the room has turned out to go on.
    Renumbered(Vec<Renumbering>),
    /// A proposal never entered the outbox.
    NotAccepted {
        ticket: Ticket,
        reason: NotAccepted,
    },
    /// A read was not accepted.
    ReadNotAccepted {
        ticket: Ticket,
        reason: NotAccepted,
    },
    /// A blob is complete that the app is waiting for.
    BlobLoaded {
        blob: BlobId,
        bytes: Bytes,
    },
    /// A blob doesn't arrive for now.
    BlobUnavailable {
        blob: BlobId,
        problem: BlobProblem,
    },
    /// A message wasn't confirmed in time.
    Undelivered {
        to: NodeId,
        name: &'static str,
    },
    /// Commands in this part of the log have had other effects on a peer.
    Diverged {
        peer: NodeId,
        first: LogIndex,
        last: LogIndex,
    },
    /// Why the last snapshot failed, or `None` if it didn't.
    Snapshotted(Option<StateError>),
    Failed(RoomError),
    Closed,
}

/// A proposal's new serial, and the one under which it was accepted.
pub(crate) struct Renumbering {
    pub former: Serial,
    pub serial: Serial,
}

/// Something that the state machine processes in log order.
pub(crate) enum LogUpdate {
    /// Apply this command.
    Command(Applied),
    /// One of this node's commands is settled without being applied here. The decision is `None` if the outcome is
    /// unknown.
    Settled { author: NodeId, serial: Serial, decision: Option<Decision> },
    /// The state has reached the index that a read was waiting for, or the read failed.
    Read { ticket: Ticket, outcome: Result<LogIndex, Blocked> },
    /// Serialize the state as it is at this position, and send it back when it is ready.
    Snapshot(LogPosition),
    /// Replace the state with this one.
    Restore(Arc<Snapshot>),
    /// Forget the state: the log starts over on another branch.
    StartOver,
    /// This node has left a branch.
    Rejoined(Rejoin),
    /// These commands of this node are proposed again.
    Repeated(Vec<(Serial, Bytes)>),
    /// One of those was accepted on its own branch, but has been rejected here.
    Lost { author: NodeId, serial: Serial },
    /// The copy with this number is new. The app learns that after the outcomes that explain it.
    CopyKept(u32),
    /// Send this back.
    Echo(Ticket),
    /// What an earlier process had made of the commands that follow. It counts instead of what this build makes of them.
    Resume(Vec<Patch>),
    /// Send back what has changed after an index. Nothing up to `snapshot` will be asked for again.
    Patch { ticket: Ticket, after: LogIndex, snapshot: LogIndex },
    /// Every command up to this index has been delivered.
    Delivered(LogIndex),
}

/// What became of the commands that this node had committed on the branch that it has left.
#[derive(Default)]
pub(crate) struct Rejoin {
    /// These are back in the outbox.
    pub repeated: Vec<(Serial, Bytes)>,
    /// The number of those that aren't, because they could expire.
    pub expired: usize,
    /// The number of other authors' commands that this node hands over, and of all that it doesn't.
    pub carried: usize,
    pub dropped: usize,
    /// Whether some may be neither, because the log no longer had them.
    pub has_gap: bool,
}

/// Which part of the log is old news to this node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Horizon {
    /// `None` until the store is open.
    pub node: Option<NodeId>,
    /// Entries up to this index were committed before this node joined or restarted.
    pub history: LogIndex,
    /// Whether `history` is final. This requires the commit index of a leader.
    pub is_known: bool,
    /// The app needs only the net result of the entries up to this index, which are on their way.
    pub catch_up: LogIndex,
}

impl LogUpdate {
    /// Settles a command whose outcome is unknown.
    pub fn unknown((author, serial): (NodeId, Serial)) -> Self {
        Self::Settled { author, serial, decision: None }
    }

    /// Settles a command with the outcome that the state has recorded.
    pub fn settling(applied: &Applied) -> Self {
        let decision = Some(Decision { index: applied.index, rejection: applied.rejection });
        Self::Settled { author: applied.command.author, serial: applied.command.serial, decision }
    }

    /// Returns whether the app needs this even if a snapshot replaces the commands around it.
    fn outlasts_commands(&self) -> bool {
        matches!(
            self,
            Self::Read { .. }
                | Self::Settled { .. }
                | Self::Rejoined(_)
                | Self::Repeated(_)
                | Self::Lost { .. }
                | Self::CopyKept(_)
                | Self::Echo(_)
                | Self::Patch { .. }
        )
    }

    /// Returns the log index of a command or of a snapshot request.
    pub fn index(&self) -> Option<LogIndex> {
        match self {
            Self::Command(applied) => Some(applied.index),
            Self::Snapshot(position) => Some(position.index),
            _ => None,
        }
    }
}

/// The updates that haven't been taken yet.
#[derive(Default)]
pub(super) struct Inbox {
    pub updates: VecDeque<Update>,
    pub horizon: Horizon,
    /// These come before everything in `log`.
    start: VecDeque<LogUpdate>,
    log: VecDeque<LogUpdate>,
    /// Every update up to this index is in `log` or has been taken. `None` once this index has been taken too.
    delivered: Option<LogIndex>,
    /// Since when the state machine has had work, without a frame that works on it.
    pub waiting_since: Option<Moment>,
}

impl Inbox {
    /// Adds `updates` in log order. These are all the updates up to `delivered`.
    pub fn deliver(&mut self, updates: &mut Vec<LogUpdate>, delivered: LogIndex, now: Moment) {
        for update in updates.drain(..) {
            if matches!(update, LogUpdate::Restore(_)) {
                // The restored state includes what the waiting commands would have done.
                self.log.retain(LogUpdate::outlasts_commands);
                self.log.push_front(update);
            } else if matches!(update, LogUpdate::Delivered(_)) {
                // This ends the node's own store. No snapshot skips that, because its state may have to become a copy.
                self.start.append(&mut self.log);
                self.start.push_back(update);
            } else {
                self.log.push_back(update);
            }
        }
        self.delivered = Some(delivered);
        self.waiting_since.get_or_insert(now);
    }

    /// Returns whether the state machine has taken everything that concerns the current branch.
    pub fn is_drained(&self) -> bool {
        self.log.is_empty() && self.start.is_empty()
    }

    /// Starts the log over. The inbox must be drained.
    pub fn rejoin(&mut self, rejoin: Option<Rejoin>, horizon: Horizon) {
        self.start = [LogUpdate::StartOver].into_iter().chain(rejoin.map(LogUpdate::Rejoined)).collect();
        (self.horizon, self.delivered) = (horizon, None);
    }

    /// Takes the oldest update for the state machine.
    pub fn next_from_log(&mut self) -> Option<LogUpdate> {
        let update = self.start.pop_front().or_else(|| self.log.pop_front());
        let update = update.or_else(|| self.delivered.take().map(LogUpdate::Delivered));
        self.waiting_since = self.waiting_since.filter(|_| update.is_some());
        update
    }

    /// Replaces the waiting commands that `snapshot` includes with the snapshot, if there are any. This node's commands
    /// among them are settled with the outcomes in the snapshot.
    pub fn skip_to(&mut self, snapshot: &Arc<Snapshot>, node: NodeId) {
        let end = snapshot.position.index;
        let is_behind = self.log.iter().find_map(LogUpdate::index).is_some_and(|first| first <= end);
        if !is_behind {
            return;
        }
        let count = self.log.iter().take_while(|update| update.index().is_none_or(|index| index <= end)).count();
        let skipped: Vec<_> = self.log.drain(..count).collect();
        let mut later = 0;
        for update in skipped.into_iter().rev() {
            match update {
                LogUpdate::Command(applied) if applied.command.author == node => {
                    // A snapshot contains the outcomes of only the latest commands.
                    later += 1;
                    self.log.push_front(match later <= RECENT_MAX {
                        true => LogUpdate::settling(&applied),
                        false => LogUpdate::unknown((node, applied.command.serial)),
                    });
                }
                _ if update.outlasts_commands() => self.log.push_front(update),
                _ => {}
            }
        }
        self.log.push_front(LogUpdate::Restore(snapshot.clone()));
    }
}
