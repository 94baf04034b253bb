//! Plays a game's commands without a network, to test its handlers.

use crate::{
    raft::{Command, LogIndex, LogTime, NodeId, Serial, Term},
    replicate::{
        Archive, ArchivedCommand, QuorumPlugins, RoomState, Whispers,
        app_state::shared_state::{self, SharedState},
        show_executed,
    },
    state::{Blob, CommandInfo, Portable, Presence, Reject, StateRegistry, seal},
};
use bevy_app::App;
use bevy_ecs::prelude::*;
use std::{collections::BTreeSet, time::Duration};

/// Tests a game's handlers in a single app, in which commands take effect immediately. Needs the feature `playtest`.
///
/// A rehearsal also checks that each handler is deterministic. It runs every command a second time, in a world that it
/// has just rebuilt from the encoded state, and panics if the effects differ. To test several players or the director's
/// systems, use a [`Party`](super::Party).
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::{playtest::Rehearsal, prelude::*};
/// use serde::{Deserialize, Serialize};
///
/// #[derive(Serialize, Deserialize, Portable)]
/// struct Hire(String);
///
/// #[derive(Component, Serialize, Deserialize, Portable)]
/// struct Worker(String);
///
/// fn hire(hire: In<Decided<Hire>>, mut room: RoomCommands) -> Result<(), Reject> {
///     room.spawn(Worker(hire.0.0.clone()));
///     Ok(())
/// }
///
/// let mut rehearsal = Rehearsal::new(|app| { app.replicate::<Worker>().add_command(hire); });
/// rehearsal.play(NodeId(1), &Hire("Ada".into()))?;
/// let world = rehearsal.app().world_mut();
/// assert_eq!(world.query::<&Worker>().single(world).unwrap().0, "Ada");
/// # Ok::<(), Reject>(())
/// ```
pub struct Rehearsal {
    app: App,
    room: Entity,
    state: SharedState,
    index: LogIndex,
    time: LogTime,
    present: BTreeSet<NodeId>,
}

impl Rehearsal {
    /// Creates an app in a new room without players. `game` adds your game to the app, which already has
    /// `QuorumPlugins`.
    ///
    /// # Panics
    /// Panics if a handler uses a type that isn't replicated.
    pub fn new(game: impl FnOnce(&mut App)) -> Self {
        let mut app = App::new();
        app.add_plugins(QuorumPlugins);
        game(&mut app);
        let room = app.world_mut().spawn(RoomState::Open).id();
        let state = shared_state::begin(app.world_mut(), room, false).unwrap_or_else(|error| panic!("{error}"));
        shared_state::choose_primary(app.world_mut());
        Self { app, room, state, index: LogIndex(0), time: LogTime(0), present: BTreeSet::new() }
    }

    /// Runs the handler of a command, as if `author` had proposed the command and the room had committed it.
    ///
    /// # Errors
    /// Returns the reason if the handler rejects the command.
    ///
    /// # Panics
    /// Panics if the command can't be encoded, and if a handler isn't deterministic.
    pub fn play<T: Portable>(&mut self, author: NodeId, command: &T) -> Result<(), Reject> {
        self.index = self.index.next();
        let (index, time) = (self.index, self.time);
        let info = CommandInfo::new(Term(1), index, author, Serial(index.0), time);
        let body = seal(command).expect("serde can encode the command");
        let mut twin = self.state.lock().state().twin();
        let result = self.carry_out(&body, info, false);
        let twins = twin.carry_out(&body, info).expect("there is only one build").result;
        let world = self.app.world();
        let differences = shared_state::store(world, self.room).differences(twin.store(), 3);
        assert!(
            result == twins && differences.is_empty(),
            "the handler of {:?} isn't deterministic: in a restored world, its result is {twins:?} instead of \
             {result:?}; {}",
            T::NAME,
            differences.join("; "),
        );
        result
    }

    fn carry_out(&mut self, body: &[u8], info: CommandInfo, replayed: bool) -> Result<(), Reject> {
        let executed = self.state.lock().execute(body, info);
        let mut executed = executed.unwrap_or_else(|error| panic!("{error}"));
        executed.replayed = replayed;
        show_executed(self.app.world_mut(), self.room, executed)
    }

    /// Runs the commands of an [`Archive`] again, to repeat what happened in a real room. Call this for each of that
    /// room's archives, from the oldest to the newest.
    ///
    /// # Panics
    /// Panics if this build doesn't know a command that took effect.
    pub fn replay(&mut self, archive: &Archive) {
        for ArchivedCommand { index, time, term, command: Command { author, serial, body } } in archive.commands() {
            let (index, time, term, author, serial) = (*index, *time, *term, *author, *serial);
            // Those that were rejected then are rejected again.
            let _ = self.carry_out(body, CommandInfo::new(term, index, author, serial, time), true);
            (self.index, self.time) = (index, time);
        }
        let Some(end) = archive.end() else { return };
        let (commands, _) = archive.clone().finished(end).expect("it has been finished before");
        self.index = end;
        self.archive(commands);
    }

    /// Simulates a player who joins the room. This runs the game's handler for [`Joined`](crate::state::Joined).
    pub fn join(&mut self, node: NodeId) {
        self.present.insert(node);
        let build = self.app.world().resource::<StateRegistry>().build().clone();
        self.play(node, &build).expect("everybody can say what they play with");
    }

    /// Simulates a player who leaves the room. This runs the game's handler for [`Left`](crate::state::Left).
    pub fn leave(&mut self, node: NodeId) {
        self.present.remove(&node);
        self.report_presence();
    }

    /// Advances the room's time, and runs the [ticks](crate::replicate::QuorumAppExt::add_tick) that become due.
    pub fn advance(&mut self, duration: Duration) {
        self.time.0 += u64::try_from(duration.as_millis()).unwrap_or(u64::MAX);
        self.report_presence();
    }

    fn report_presence(&mut self) {
        let report = Presence { term: Term(1), nodes: self.present.clone() };
        self.play(NodeId(0), &report).expect("the room accepts its leader's reports");
    }

    /// Simulates that the room has moved its old commands into the blob `commands`. This runs the game's handler for
    /// [`Archived`](crate::state::Archived).
    pub fn archive(&mut self, commands: Blob) {
        let executed = self.state.lock().report_archived(commands, self.index);
        // Nobody waits for the answer.
        let _ = show_executed(self.app.world_mut(), self.room, executed);
    }

    /// Returns the names of the commands that the game has handlers for, so that a test can check that it covers all of
    /// them. This includes the room's own inputs, such as [`Archived`](crate::state::Archived).
    ///
    /// ```
    /// # use bevy_ecs::prelude::*;
    /// # use bevy_quorum::{playtest::Rehearsal, prelude::*};
    /// let rehearsal = Rehearsal::new(|app| { app.add_command(|_: In<Decided<Joined>>| Ok(())); });
    /// assert!(rehearsal.command_names().eq([Joined::NAME]));
    /// ```
    pub fn command_names(&self) -> impl Iterator<Item = &'static str> {
        self.app.world().resource::<StateRegistry>().commands().map(|(name, _)| name)
    }

    /// Returns the names of the game's whispers, in no particular order.
    ///
    /// ```
    /// # use bevy_quorum::{playtest::Rehearsal, prelude::*};
    /// # use serde::{Deserialize, Serialize};
    /// #[derive(Serialize, Deserialize, Portable)]
    /// struct Aim(f32);
    ///
    /// let rehearsal = Rehearsal::new(|app| { app.add_whisper::<Aim>(); });
    /// assert!(rehearsal.whisper_names().eq([Aim::NAME]));
    /// ```
    pub fn whisper_names(&self) -> impl Iterator<Item = &'static str> {
        self.app.world().resource::<Whispers>().names()
    }

    /// Returns the app, whose world has the replicas of the shared entities and resources.
    pub fn app(&mut self) -> &mut App {
        &mut self.app
    }
}
