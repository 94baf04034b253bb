//! What tools need from a room: to redirect it, to stand between it and the network, and to see what it decides.

use super::{Room, app_state::shared_state::SharedState};
use crate::{
    link::Link,
    raft::{Digest, LogIndex, NodeId, Term},
    room::{OpenMode, Request, StoreLocation, Transport},
    state::{self, CommandInfo, Envelope, Portable, Reject},
    wire::{Expiring, Invitation},
};
use bevy_ecs::prelude::*;
use serde::{Deserialize, Serialize};
use std::{collections::VecDeque, path::PathBuf};

/// The number of commands that a [`LogTail`] keeps.
pub const TAIL_MAX: usize = 256;

/// Asks every peer for the hash of its state.
#[derive(Serialize, Deserialize)]
pub(super) struct AskForDigest;

impl Portable for AskForDigest {
    const NAME: &'static str = "room:digest";
}

/// The hash of the whole shared state at one index, after somebody has [asked](Room::request_digest) for it. Triggered on
/// the room's entity, in every app that isn't catching up. All of them must have the same.
#[derive(EntityEvent, Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Digested {
    /// The room's entity.
    #[event_target]
    pub room: Entity,
    /// The index in the log.
    pub index: LogIndex,
    /// The hash.
    pub digest: Digest,
}

/// A room's latest commands. Insert this on the room's entity to have it filled.
#[derive(Component, Default)]
pub struct LogTail(VecDeque<LoggedCommand>);

/// A command in a [`LogTail`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct LoggedCommand {
    /// Its index in the log.
    pub index: LogIndex,
    /// The term of the leader that appended it.
    pub term: Term,
    /// The node that proposed it.
    pub author: NodeId,
    /// The name of its type. The library's own names contain a colon.
    pub name: String,
    /// Why it was rejected, if it was.
    pub rejection: Option<Reject>,
}

impl LogTail {
    /// Returns the commands, oldest first.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &LoggedCommand> {
        self.0.iter()
    }

    pub(super) fn add(&mut self, info: CommandInfo, body: &[u8], result: &Result<(), Reject>) {
        let (CommandInfo { index, term, author, .. }, name) = (info, name_of(body));
        let rejection = result.clone().err().filter(|_| name != AskForDigest::NAME);
        self.push(LoggedCommand { index, term, author, name, rejection });
    }

    fn push(&mut self, command: LoggedCommand) {
        if self.0.len() == TAIL_MAX {
            self.0.pop_front();
        }
        self.0.push_back(command);
    }
}

fn name_of(body: &[u8]) -> String {
    let (_, body) = crate::raft::Past::split(body);
    let inner = Expiring::open(body).and_then(|expiring| Envelope::read(expiring.command));
    inner.or_else(|| Envelope::read(body)).map_or("", |envelope| envelope.name).to_owned()
}

/// Moves the commands that the state machine has carried out to the room's tail, if it has one. The machine keeps them
/// from the first call on.
pub(super) fn fill_tail(world: &mut World, room: Entity, state: &SharedState) {
    if let Some(mut tail) = world.get_mut::<LogTail>(room) {
        let new = state.lock().taps.tail.replace(LogTail::default());
        new.into_iter().flat_map(|new| new.0).for_each(|command| tail.push(command));
    }
}

/// A room for a test, in place of the one that the game wants to enter.
#[derive(Clone, Debug)]
pub struct Redirection {
    invitation: Invitation,
    opens: bool,
    store: PathBuf,
}

impl Redirection {
    /// Opens the room of this new invitation. Exactly one player does that. If `store` has the room, it is resumed.
    pub fn open(invitation: Invitation, store: impl Into<PathBuf>) -> Self {
        Self { invitation, opens: true, store: store.into() }
    }

    /// Joins the room, or resumes it from `store`. Without the feature `disk`, both keep the room in memory.
    pub fn join(invitation: Invitation, store: impl Into<PathBuf>) -> Self {
        Self { opens: false, ..Self::open(invitation, store) }
    }
}

impl Room {
    /// Enters another room than this one would, with the same rules and configuration. It uses none of this one's stores
    /// and servers.
    #[must_use]
    #[doc(hidden)]
    pub fn redirect(self, to: Redirection) -> Self {
        let Redirection { invitation, opens, store } = to;
        self.start_over(if opens { OpenMode::Found(invitation) } else { OpenMode::Join(invitation) }).with_entry(
            |entry| {
                let (options, node) = (&mut entry.options.store, &mut entry.options.node);
                options.location =
                    if cfg!(feature = "disk") { StoreLocation::Folder(store) } else { StoreLocation::Memory };
                (node.added_rendezvous, node.removed_rendezvous, node.own_rendezvous) = Default::default();
                (node.nostr_relays, node.transport) = (Default::default(), Transport::Network(Default::default()));
            },
        )
    }

    /// Puts a link of the caller's own between the room and its connections, for example to simulate a bad network.
    #[must_use]
    #[doc(hidden)]
    pub fn wrap_link(self, wrap: impl FnOnce(Box<dyn Link>) -> Box<dyn Link> + Send + Sync + 'static) -> Self {
        self.with_entry(|entry| entry.options.node.wrappers.push(Box::new(wrap)))
    }

    /// Asks every member for the hash of its state at the same index. They trigger [`Digested`] once the request is
    /// committed. A viewer's request is ignored.
    ///
    /// Each member encodes its whole state for this, so don't ask in every frame.
    #[doc(hidden)]
    pub fn request_digest(&self) {
        self.request(Request::Announce(state::seal(&AskForDigest).expect("it has no fields")));
    }

    /// Makes all members take a snapshot, so that the commands before it don't run again after a restart.
    /// [`RoomStatus::snapshot`](crate::room::RoomStatus::snapshot) shows the result.
    ///
    /// Does nothing unless this node leads, and the previous snapshot is complete.
    #[doc(hidden)]
    pub fn request_snapshot(&self) {
        self.request(Request::Mark);
    }

    /// Returns the names of this app's unsettled commands, oldest first.
    #[doc(hidden)]
    pub fn pending_commands(&self) -> Vec<String> {
        self.pending().map(|pending| pending.commands().map(|command| name_of(command)).collect()).unwrap_or_default()
    }
}
