//! What the state machine has done. A report contains all that the app needs to show it, however much later.

use crate::{
    raft::{Blocked, Digest, LogIndex, Serial},
    replicate::{Archive, ArchivedCommand, Outcome, Parent},
    room::{Rejoin, StateError, Ticket},
    state::{Accepted, Change, CommandInfo, Reject},
};

/// One result of the state machine.
pub(crate) enum Report {
    Executed(Executed),
    /// The net result of many commands, or of a snapshot.
    Difference {
        changes: Vec<Change>,
        /// Whether this only despawns all entities, and the next difference spawns them again.
        is_clearing: bool,
    },
    /// All that was held back for the last difference has been reported.
    DifferenceSettled,
    /// The archive after a difference.
    Archive(Archive),
    /// The commands up to here have no events.
    Restored(Restoration),
    /// This node has left its branch of the log.
    StartedOver,
    /// A save has replaced the state.
    Loaded {
        is_replayed: bool,
    },
    /// What becomes of the former branch's commands.
    Rejoined(Rejoin),
    /// These commands of this node are proposed again.
    Repeated(Vec<(Serial, bytes::Bytes)>),
    /// The copy with this number is new.
    CopyKept(u32),
    Settled {
        serial: Serial,
        outcome: Outcome,
    },
    Read {
        ticket: Ticket,
        outcome: Result<LogIndex, Blocked>,
    },
    /// The hash of the state at an index.
    Digested(LogIndex, Digest),
    /// Everything up to this index has been reported.
    Applied(LogIndex),
    /// This includes everything that was committed before this node entered the room.
    CaughtUp,
    /// It also includes this node's own arrival.
    Joined,
    Failed(StateError),
}

/// The effects of one entry in the log.
pub(crate) struct Executed {
    /// What the room's own inputs have done, and then the command if it is accepted.
    pub accepted: Vec<Accepted>,
    pub result: Result<(), Reject>,
    /// `None` unless the entry is a command in this room's log.
    pub command: Option<CommandInfo>,
    /// Whether this node's app has proposed it, in this process or in an earlier one.
    pub is_own: bool,
    pub replayed: bool,
    pub archive: ArchiveChange,
}

/// What an entry does to the archive.
pub(crate) enum ArchiveChange {
    None,
    Add(ArchivedCommand),
    Clear,
}

/// A state that the app didn't get command by command.
#[derive(Default)]
pub(crate) struct Restoration {
    pub index: LogIndex,
    pub parent: Option<Parent>,
    /// How this node's own state had differed.
    pub differed: Vec<String>,
    /// The index of the snapshot, if it contained a room of the first release.
    pub upgraded: Option<LogIndex>,
    /// Whether all of the app's copies are new.
    pub has_respawned: bool,
}

impl Executed {
    pub fn new(accepted: Vec<Accepted>, result: Result<(), Reject>) -> Self {
        Self { accepted, result, command: None, is_own: false, replayed: false, archive: ArchiveChange::None }
    }

    /// Returns the report that only settles this command, if it is this node's.
    pub fn into_settled(self) -> Option<Report> {
        let CommandInfo { index, serial, .. } = self.command.filter(|_| self.is_own)?;
        Some(Report::Settled { serial, outcome: Outcome::of(index, self.result) })
    }
}

impl Report {
    /// Returns what changes in the app's copies, in order.
    pub fn changes(&self) -> impl Iterator<Item = &Change> {
        let (accepted, difference): (&[Accepted], &[Change]) = match self {
            Self::Executed(executed) => (&executed.accepted, &[]),
            Self::Difference { changes, .. } => (&[], changes),
            _ => (&[], &[]),
        };
        accepted.iter().flat_map(|accepted| &accepted.changes).chain(difference)
    }
}
