//! Archives the commands that leave the log, for games that keep the history of a room.

use super::{Room, shared_state};
use crate::{
    blobs::Content,
    raft::{Applied, Command, LogIndex, LogTime, NodeId, Term},
    room::{BlobRequest, Request, StateError},
    state::{Archived, Blob, Envelope, Portable, StateRegistry, StateWorld, Store},
    wire::{self, DECODE_BYTES_MAX},
};
use bevy_ecs::prelude::*;
use serde::{Deserialize, Serialize};

/// The kind of the blobs that contain archives.
const KIND: &str = "log";

/// The commands of a room since the last [`Archived`], on the room's entity. Only apps that handle [`Archived`] have it.
///
/// Its blobs contain the earlier commands: see [`Archive::read`].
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
    /// The log time at which the leader appended it.
    pub time: LogTime,
    pub(crate) term: Term,
    pub(crate) command: Command,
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

    #[cfg(feature = "playtest")]
    pub(crate) fn end(&self) -> Option<LogIndex> {
        self.end
    }

    /// Returns the finished archive as a blob, or `None` if it has no commands or too many.
    pub(crate) fn finished(mut self, end: LogIndex) -> Option<(Blob, Content)> {
        self.end = Some(end);
        let bytes = wire::encode(&self).expect("numbers and bytes can always be encoded");
        let content = Content::new(bytes.into()).filter(|_| !self.commands.is_empty())?;
        let length = content.bytes().len();
        Some((Blob::new(content.id(), length, KIND)?, content)).filter(|_| length <= DECODE_BYTES_MAX)
    }
}

impl ArchivedCommand {
    /// Returns the node that proposed the command.
    #[must_use]
    pub fn author(&self) -> NodeId {
        self.command.author
    }

    /// Decodes the command. Returns `None` if it has another type, or if it can't be decoded.
    #[must_use]
    pub fn open<T: Portable>(&self) -> Option<T> {
        Envelope::read(&self.command.body).filter(|envelope| envelope.name == T::NAME)?.open_catching_panics()
    }
}

/// Begins an archive if the app handles [`Archived`].
pub(super) fn begin(world: &mut World, room: Entity) {
    if world.resource::<StateRegistry>().handles(Archived::NAME) {
        world.entity_mut(room).insert(Archive::default());
    }
}

/// Adds a command.
pub(super) fn add(world: &mut World, room: Entity, applied: &Applied) {
    if let Some(mut archive) = world.get_mut::<Archive>(room) {
        let &Applied { index, term, time, ref command, .. } = applied;
        archive.commands.push(ArchivedCommand { index, time, term, command: command.clone() });
    }
}

/// Finishes the archive at a mark in the log, before the snapshot there. A peer that starts with that snapshot begins
/// with an empty archive, so all peers have the same one at the next mark.
pub(super) fn finish(world: &mut World, room: Entity, end: LogIndex, replayed: bool) {
    let Some(mut archive) = world.get_mut::<Archive>(room) else { return };
    let Some((commands, content)) = std::mem::take(&mut *archive).finished(end) else { return };
    if let Some(room) = world.get::<Room>(room) {
        // A closed room doesn't need it.
        room.request(Request::Blob(BlobRequest::Add(content)));
    }
    shared_state::report_archived(world, room, Archived { commands }, end, replayed);
}

/// Returns the state for a room that continues this one, and the archive that it refers to.
///
/// # Errors
/// Returns an error if this build can't read the state.
pub(super) fn finish_for_successor(
    world: &World,
    room: Entity,
    end: LogIndex,
) -> Result<(Store, Option<Content>), StateError> {
    let store = shared_state::store(world, room);
    let archive = world.get::<Archive>(room).cloned();
    let Some((commands, content)) = archive.and_then(|archive| archive.finished(end)) else {
        return Ok((store, None));
    };
    // The old room's own state stays as it is, because it goes on if its successor can't be opened.
    let mut state = StateWorld::restored(world.resource::<StateRegistry>().clone(), store)?;
    state.report_archived(&Archived { commands }, end);
    Ok((state.store().clone(), Some(content)))
}
