//! Archives the commands that leave the log, for games that keep the history of a room.

use crate::{
    blobs::Content,
    raft::{Command, LogIndex, LogTime, NodeId, Past, Term},
    replicate::Room,
    room::Withheld,
    state::{Archived, Blob, Envelope, Portable, StateRegistry},
    wire::{self, DECODE_BYTES_MAX, Expiring},
};
use bevy_ecs::prelude::*;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The kind of the blobs that contain archives.
pub(in crate::replicate) const KIND: &str = "log";

/// A list of a room's past commands, for games that show or replay a room's history.
///
/// If the app has a handler for [`Archived`], the room's entity has this component. It contains the commands since the
/// latest `Archived`. The earlier commands are in the blobs of the `Archived` commands; decode those with
/// [`Archive::read`].
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::{prelude::*, replicate::Archive};
/// # use serde::{Deserialize, Serialize};
/// # #[derive(Serialize, Deserialize, Portable)]
/// # struct Move { from: u8, to: u8 }
///
/// fn list_latest_moves(archive: Single<&Archive>) {
///     for command in archive.commands() {
///         if let Some(Move { from, to }) = command.open() {
///             println!("{} ms: {} moved from {from} to {to}", command.time.0, command.author());
///         }
///     }
/// }
/// ```
#[derive(Component, Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Archive {
    commands: Vec<ArchivedCommand>,
    /// Where the log was archived. `None` while commands are added.
    end: Option<LogIndex>,
}

/// A command in an [`Archive`]. Its handler may have rejected it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ArchivedCommand {
    /// The command's index in the log.
    pub index: LogIndex,
    /// The room's time when the leader added the command to the log.
    pub time: LogTime,
    pub(crate) term: Term,
    pub(crate) command: Command,
}

impl Room {
    /// Returns what this device has kept of the past that the room [withholds](crate::state::Withhold), oldest first.
    /// It keeps at most 128 MiB, and then deletes the oldest parts.
    #[must_use]
    pub fn withheld(&self) -> Arc<[Arc<Withheld>]> {
        self.shared().map(|shared| shared.withheld()).unwrap_or_default()
    }
}

impl Archive {
    /// Reads the bytes of an [`Archived`] blob. Returns `None` if they aren't an archive.
    #[must_use]
    pub fn read(bytes: &[u8]) -> Option<Self> {
        wire::decode_canonical(bytes, DECODE_BYTES_MAX).ok()
    }

    /// Returns the commands in the order in which they took effect.
    #[must_use]
    pub fn commands(&self) -> &[ArchivedCommand] {
        &self.commands
    }

    /// Returns an empty archive if the game handles [`Archived`].
    pub(in crate::replicate) fn for_game(registry: &StateRegistry) -> Option<Self> {
        registry.handles(Archived::NAME).then(Self::default)
    }

    pub(in crate::replicate) fn add(&mut self, command: ArchivedCommand) {
        self.commands.push(command);
    }

    pub(crate) fn end(&self) -> Option<LogIndex> {
        self.end
    }

    /// Returns the finished archive as a blob, or `None` if it has no commands or too many.
    pub(crate) fn finished(mut self, end: LogIndex) -> Option<(Blob, Content)> {
        self.end = Some(end);
        let bytes = wire::encode(&self).expect("numbers and bytes can always be encoded");
        let content = Content::new(bytes.into()).filter(|_| !self.commands.is_empty())?;
        let length = content.bytes().len();
        (length <= DECODE_BYTES_MAX).then_some((Blob::new(content.id(), length, KIND)?, content))
    }
}

impl ArchivedCommand {
    /// Returns a committed command as an archive has it, or `None` if its author wasn't allowed to edit.
    #[doc(hidden)]
    pub fn of(applied: crate::raft::Applied) -> Option<Self> {
        let crate::raft::Applied { index, term, time, command, rejection } = applied;
        rejection.is_none().then_some(Self { index, time, term, command })
    }

    /// Returns the node that proposed the command.
    #[must_use]
    pub fn author(&self) -> NodeId {
        self.command.author
    }

    /// Decodes the command. Returns `None` if it has another type, had expired, or can't be decoded.
    #[must_use]
    pub fn open<T: Portable>(&self) -> Option<T> {
        let (past, body) = Past::split(&self.command.body);
        let body = match Expiring::open(body) {
            Some(expiring) => {
                (!expiring.is_over(past.map_or(self.time, |past| past.time))).then_some(expiring.command)?
            }
            None => body,
        };
        Envelope::read(body).filter(|envelope| envelope.name == T::NAME)?.open_catching_panics()
    }
}
