//! Carries out a room's archived commands again, beside the room, to look at its past.

use crate::{
    raft::{Command, LogIndex, NodeId, Serial, Term},
    replicate::{
        Archive, ArchivedCommand, QuorumPlugins, SharedEntities,
        app_state::{replicas, shared_state::PrimaryRoom},
        persistence::game_state::GameState,
    },
    room::StateError,
    state::{Archived, Blob, Change, CommandInfo, Portable, Reject, StateRegistry, StateWorld, Store, seal},
    wire::RESERVED,
};
use bevy_app::App;
use bevy_ecs::prelude::*;

/// The number of changes that one call of [`Rerun::show_more`] makes.
const SHOWN_AT_ONCE: usize = 200;

/// Computes a room's past states, by running the commands of its [`Archive`]s again in a separate Bevy `World`. The
/// room itself isn't affected.
///
/// Each call does little work, so a game can spread a long history over many frames. [`carry_out`](Self::carry_out)
/// runs the handlers, but the entities in the `World` change only in [`show_more`](Self::show_more), which applies the
/// net result of the commands. The `World` runs the observers of components. It runs no systems, and triggers no
/// [`Committed`](crate::replicate::Committed) events.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::{prelude::*, replay::Rerun, replicate::Archive, room::StateError};
/// # use serde::{Deserialize, Serialize};
/// # #[derive(Component, Serialize, Deserialize, Portable)]
/// # struct Piece;
/// # fn game(app: &mut bevy_app::App) { app.replicate::<Piece>(); }
///
/// fn pieces_after(moves: usize, archive: &Archive) -> Result<usize, StateError> {
///     let mut rerun = Rerun::new(game)?;
///     for command in archive.commands().iter().take(moves) {
///         rerun.carry_out(command)?;
///     }
///     while rerun.show_more()? {}
///     let world = rerun.world_mut();
///     Ok(world.query::<&Piece>().iter(world).count())
/// }
/// # assert_eq!(pieces_after(3, &Archive::default()), Ok(0));
/// ```
pub struct Rerun {
    world: World,
    room: Entity,
    state: StateWorld,
    /// The state that the copies show once the changes from `next` on are made.
    shown: Store,
    changes: Vec<Change>,
    next: usize,
    /// Whether the state may differ from `shown`.
    has_moved: bool,
}

/// A state to which a [`Rerun`] can return. Bookmarks share the values that they have in common.
#[derive(Clone)]
pub struct Bookmark(Store);

impl Rerun {
    /// Creates a rerun with the state of a new room. `game` registers the game's types, handlers and observers.
    ///
    /// # Errors
    /// Returns an error if a handler uses a type that isn't replicated.
    pub fn new(game: impl FnOnce(&mut App)) -> Result<Self, StateError> {
        let mut app = App::new();
        app.add_plugins(QuorumPlugins);
        game(&mut app);
        let mut world = std::mem::take(app.world_mut());
        let registry = world.resource::<StateRegistry>().clone();
        let shown = Store::default();
        let state = StateWorld::restored(registry, shown.clone())?;
        let room = world.spawn(SharedEntities::default()).id();
        world.resource_mut::<PrimaryRoom>().0 = Some(room);
        Ok(Self { world, room, state, shown, changes: Vec::new(), next: 0, has_moved: false })
    }

    /// Runs a command that isn't in any archive, and that has no author. Use this to supply the state that a room had
    /// before its first archive, for example if the room was converted from an older store. Call it before you run the
    /// archived commands.
    ///
    /// # Errors
    /// Returns the reason if the command can't be encoded, or if its handler rejects it.
    pub fn prepare<T: Portable>(&mut self, command: &T) -> Result<(), Reject> {
        let body = seal(command).map_err(|error| Reject::because(error.to_string()))?;
        let time = self.state.store().time;
        let info = CommandInfo::new(Term(0), LogIndex(0), NodeId(0), Serial(0), time);
        self.has_moved = true;
        self.state.carry_out(&body, info).map_err(|error| Reject::because(error.to_string()))?.result
    }

    /// Runs the handler of the next archived command. Returns `true` if the command is one of the game's own, not one
    /// of the library's, and its handler accepted it.
    ///
    /// # Errors
    /// Returns an error if this build doesn't know a command that took effect in the room.
    pub fn carry_out(&mut self, command: &ArchivedCommand) -> Result<bool, StateError> {
        let &ArchivedCommand { index, time, term, command: Command { author, serial, ref body } } = command;
        self.has_moved = true;
        let effects = self.state.carry_out(body, CommandInfo::new(term, index, author, serial, time))?;
        Ok(effects.accepted.iter().any(|accepted| !accepted.name.starts_with(RESERVED)))
    }

    /// Runs the game's handler for the [`Archived`] that followed the last command of `archive`. `blob` is the blob
    /// that the archive was read from.
    pub fn finish_archive(&mut self, archive: &Archive, blob: Blob) {
        if let Some(end) = archive.end() {
            self.has_moved |= self.state.report_archived(&Archived { commands: blob }, end).is_some();
        }
    }

    /// Changes to one of the states in a [`Withheld`](crate::room::Withheld).
    ///
    /// # Errors
    /// Returns an error if this build can't read the state. The rerun is of no use after that.
    pub fn restore(&mut self, state: &[u8]) -> Result<(), StateError> {
        self.go_to(&Bookmark(GameState::open(state)?.shared))
    }

    /// Returns a bookmark for the state after the commands so far.
    #[must_use]
    pub fn bookmark(&self) -> Bookmark {
        Bookmark(self.state.store().clone())
    }

    /// Goes back or forward to one of this rerun's bookmarks.
    ///
    /// # Errors
    /// Returns an error if the bookmark is from a game with other types. The rerun is of no use after that.
    pub fn go_to(&mut self, bookmark: &Bookmark) -> Result<(), StateError> {
        self.has_moved = true;
        self.state.replace_store(bookmark.0.clone())
    }

    /// Updates some of the entities in the `World`, so that they show the commands that have run. Call it until it
    /// returns `false`, which means that there was nothing left to update.
    ///
    /// # Errors
    /// Returns an error after [`go_to`](Self::go_to) has failed.
    pub fn show_more(&mut self) -> Result<bool, StateError> {
        if self.next == self.changes.len() && std::mem::take(&mut self.has_moved) {
            (self.changes, self.next) = (self.state.store().changes_since(&self.shown, self.state.registry())?, 0);
            self.state.arrange_for_app(&mut self.changes);
            self.shown = self.state.store().clone();
            replicas::reserve(&mut self.world, self.room, &self.changes);
        }
        let rest = &self.changes[self.next..];
        let Some(last) = rest[..rest.len().min(SHOWN_AT_ONCE)].last() else { return Ok(false) };
        // An entity gets all of its components together.
        let more = rest.iter().skip(SHOWN_AT_ONCE).take_while(|change| change.id() == last.id()).count();
        let count = rest.len().min(SHOWN_AT_ONCE + more);
        replicas::show_reserved(&mut self.world, self.room, &rest[..count]);
        self.world.clear_trackers();
        self.next += count;
        Ok(true)
    }

    /// Returns the `World` with the replicas of the shared entities and resources.
    pub fn world_mut(&mut self) -> &mut World {
        &mut self.world
    }
}
