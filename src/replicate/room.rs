//! The component through which a game uses a room.

use super::{
    Parent, Proposal, Read, RoomHandle,
    app_state::shared_state::PrimaryRoom,
    entering::start_options::Entry,
    recording::{Event, Recorder},
    side_channels::{private::Hiding, whisper},
};
use crate::{
    raft::{LogIndex, LogTime, NodeId},
    room::{Connection, ProposeError, ReadError, Request, RoomError, RoomStatus},
    state::Portable,
    wire::{self, Invitation, WHISPER_BYTES_MAX},
};
use bevy_ecs::{lifecycle::HookContext, prelude::*, world::DeferredWorld};
use bevy_reflect::prelude::*;
use bytes::Bytes;
use std::time::Duration;

/// A room that this app is in: a group of players with one shared state. Spawn a `Room` to enter it, and despawn that
/// entity to leave.
///
/// Create the `Room` with one of five functions, add options, and spawn it. Systems then reach it with `Single<&Room>`.
///
/// ```no_run
/// use bevy::prelude::*;
/// use bevy_quorum::game::*;
///
/// fn enter(mut commands: Commands) {
///     let room = match std::env::args().nth(1) {
///         Some(invitation) => Room::join(invitation),
///         None => Room::open("wss://signal.example"),
///     };
///     commands.spawn(room.max_players(4).profile("my-game"));
/// }
///
/// App::new().add_plugins((DefaultPlugins, QuorumPlugins)).add_systems(Startup, enter).run();
/// ```
///
/// The room's entity also has the components [`RoomState`] and [`Connection`], and is the target of the room's events.
///
/// When the app leaves, its replicas of the shared entities are despawned, and its shared resources are reset to their
/// defaults. Proposals that are still waiting are settled as [`Undecided`](super::Outcome::Undecided).
///
/// # Finding a method
///
/// Most games need only the first four rows. Methods that take `self` are options, which you call before spawning the
/// room.
///
/// | To … | use … |
/// |---|---|
/// | enter a room | [`solo`](#method.solo), [`open_here`](#method.open_here), [`open_online`](#method.open_online), [`open`](#method.open), [`join`](#method.join) |
/// | store it on this device | [`or_resume`](#method.or_resume), [`profile`](#method.profile), [`match_profile`](#method.match_profile), [`store`](#method.store) |
/// | play | [`propose`](#method.propose), [`propose_within`](#method.propose_within), [`whisper`](#method.whisper), [`set_paused`](#method.set_paused), [`set_couch_players`](#method.set_couch_players) |
/// | show the link and the status | [`invitation`](#method.invitation), [`status`](#method.status), [`is_caught_up`](#method.is_caught_up), [`time`](#method.time) |
/// | play on while others are away | [`go_on`](#method.go_on), [`lasting`](#method.lasting), [`saved`](#method.saved), [`copies`](#method.copies) |
/// | save and load | [`save`](#method.save), [`load`](#method.load), [`starting_from`](#method.starting_from), [`as_player`](#method.as_player) |
/// | manage the players | [`max_players`](#method.max_players), [`only_owners_remove`](#method.only_owners_remove), [`remove`](#method.remove), [`set_permission`](#method.set_permission), [`renew_invitation`](#method.renew_invitation), [`vote_out`](#method.vote_out) |
/// | share files | [`add_blob`](#method.add_blob), [`load_blob`](#method.load_blob), [`has_blob`](#method.has_blob) |
/// | keep something private | [`send_to`](#method.send_to), [`whisper_to`](#method.whisper_to), [`hide`](#method.hide) |
/// | let players in without a link | [`open_code`](#method.open_code), [`join_by_code`](#method.join_by_code), [`listed`](#method.listed), [`quick_match`](#method.quick_match) |
/// | invite friends to a solo room | [`invite_here`](#method.invite_here), [`invite_at`](#method.invite_at) |
/// | choose how players connect | [`timeout`](#method.timeout), [`ice_servers`](#method.ice_servers), [`relay_only`](#method.relay_only), [`also_at`](#method.also_at), [`online`](#method.online), [`over`](#method.over) |
/// | cope with a lost majority | [`witness`](#method.witness), [`continue_as_new`](#method.continue_as_new) |
/// | record and broadcast | [`record`](#method.record), [`replay`](#method.replay), [`start_broadcast`](#method.start_broadcast) |
#[derive(Component, Reflect)]
#[reflect(Component, from_reflect = false)]
#[require(RoomState, Connection)]
#[component(on_add = check_plugin)]
pub struct Room {
    /// How to enter the room. Taken when the room starts.
    #[reflect(ignore)]
    pub(super) entry: Option<Result<Entry, RoomError>>,
    /// The connection to consensus, once the room has started.
    #[reflect(ignore)]
    pub(super) handle: Option<RoomHandle>,
    pub(super) status: RoomStatus,
    #[reflect(ignore)]
    pub(super) invitation: Option<Invitation>,
    #[reflect(ignore)]
    pub(super) parent: Option<Parent>,
    /// The store's commit index when it was opened.
    #[reflect(ignore)]
    pub(super) stored: LogIndex,
    pub(super) caught_up: bool,
    pub(super) witness: bool,
    pub(super) is_watcher: bool,
    #[reflect(ignore)]
    pub(super) hiding: Hiding,
    #[reflect(ignore)]
    pub(super) player_key: Option<super::PlayerKey>,
    /// Whether this app has paused or resumed the game since it entered the room.
    #[reflect(ignore)]
    pub(super) has_set_pause: std::sync::atomic::AtomicBool,
    #[reflect(ignore)]
    pub(super) copies: Vec<super::RoomCopy>,
    /// The state machine, if its state can be saved.
    #[reflect(ignore)]
    pub(super) machine: std::sync::Weak<std::sync::Mutex<super::machine::Machine>>,
    #[reflect(ignore)]
    pub(super) recorder: Option<Recorder>,
    #[cfg(feature = "webrtc")]
    #[reflect(ignore)]
    pub(super) doors: std::sync::Mutex<super::lobby::Doors>,
    #[cfg(feature = "webrtc")]
    #[reflect(ignore)]
    pub(super) searching: Option<Box<super::lobby::Searching>>,
    /// The signaling server that runs with the room.
    #[cfg(all(feature = "signaling", not(target_arch = "wasm32")))]
    #[reflect(ignore)]
    pub(super) server: Option<Box<dyn std::any::Any + Send + Sync>>,
}

fn check_plugin(world: DeferredWorld, _: HookContext) {
    if !world.contains_resource::<PrimaryRoom>() {
        tracing::error!("this room won't start, because the app lacks `QuorumPlugins`; add them before you spawn it");
    }
}

/// How far the app has got with entering a room, or why the room has ended. This is a component of the room's entity.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::prelude::*;
///
/// fn show(rooms: Query<(&Room, &RoomState), Changed<RoomState>>) {
///     for (room, state) in &rooms {
///         match state {
///             RoomState::Open => println!("the room has {} voters", room.status().voters.len()),
///             RoomState::Failed(error) => println!("{error}"),
///             _ => {}
///         }
///     }
/// }
/// ```
///
/// The plugin also logs why a room fails, so a game doesn't need code for that. A game that shows the reason itself can
/// turn this off with the log filter `bevy_quorum::replicate::log=off`.
#[derive(Component, Clone, Debug, Default, Reflect)]
#[reflect(opaque)]
#[reflect(Component, Debug, Default)]
pub enum RoomState {
    /// The store is being opened, or the room is being looked up by a code or for a quick match.
    #[default]
    Opening,
    /// The app is looking for the room's members, or waiting for their leader to admit it.
    Joining,
    /// The app is a member of the room. It may still be loading the state; see [`Room::is_caught_up`].
    Open,
    /// The room can't be entered or can't continue. The error says why, and can be shown to the player. Some errors end
    /// with advice for the game's developer.
    ///
    /// The replicas that the app had received stay until you despawn the room, and may be only a part of the world. So
    /// leave the game's screen and despawn the room instead of playing on.
    Failed(RoomError),
    /// The app has left the room.
    Closed,
}

/// Why a whisper was not sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum WhisperError {
    /// The whisper doesn't fit in one packet.
    #[error("the whisper has {bytes} bytes, but a packet holds at most {limit}; send less, or several whispers")]
    TooLarge {
        /// The size of the encoded whisper, in bytes.
        bytes: usize,
        /// The largest size that is allowed, in bytes.
        limit: usize,
    },
    /// The value can't be encoded.
    #[error("the whisper can't be encoded; whispers may contain only types that serde can serialize")]
    Unencodable,
    /// The room hasn't started yet. Whisper from the frame after the one that spawns it.
    #[error("the room is not ready yet; spawn it, and whisper from the next frame on")]
    NotReady,
    /// The room failed or was left. Its [`RoomState`] says why.
    #[error("the room is closed")]
    Closed,
}

/// # Playing
///
/// Call these methods on a `Room` that has been spawned.
impl Room {
    /// Proposes a command, which is a request to change the shared state. Once the room has committed the command,
    /// every app runs its [handler](super::QuorumAppExt::add_command).
    ///
    /// This call never blocks. The [`Settled`](super::Settled) event later reports the outcome, with the [`Proposal`]
    /// that is returned here. While the room has no majority, the command waits. If the room is [stored](Self::store),
    /// a waiting command also survives a restart.
    ///
    /// ```
    /// use bevy::prelude::*;
    /// use bevy_quorum::game::*;
    /// use serde::{Deserialize, Serialize};
    ///
    /// #[derive(Serialize, Deserialize, Portable)]
    /// struct Strike { damage: u32 }
    ///
    /// fn strike(room: Single<&Room>, keys: Res<ButtonInput<KeyCode>>) {
    ///     if keys.just_pressed(KeyCode::Space)
    ///         && let Err(error) = room.propose(&Strike { damage: 3 })
    ///     {
    ///         warn!("can't strike: {error}");
    ///     }
    /// }
    /// ```
    ///
    /// # Errors
    /// Returns an error if the room hasn't started yet, has failed or was left. By default, Bevy panics if a system
    /// returns an error, so ignore or log this one if the game can go on without a room.
    ///
    /// Also returns an error if the command and its name are larger than
    /// [`COMMAND_BYTES_MAX`](crate::raft::COMMAND_BYTES_MAX), or if 1,024 proposals are already waiting for a
    /// [predicted spawn](crate::realtime::ProvisionalId) to be decided.
    pub fn propose<T: Portable>(&self, value: &T) -> Result<Proposal, ProposeError> {
        self.handle.as_ref().ok_or(self.unavailable(ProposeError::NotReady, ProposeError::Closed))?.propose(value)
    }

    /// Proposes a command that takes effect only if it reaches the room's leader within `limit`. A command that is too
    /// late is settled as [`Expired`](super::Outcome::Expired), as soon as the room can commit again.
    ///
    /// Use this for shots, jumps and everything else that must not happen long after the key was pressed. Allow for a
    /// round trip and an election: half a second suits most games. The command also expires if this app restarts.
    ///
    /// A command that reached the leader in time can still take effect late in two cases: if the leader loses its
    /// majority at that moment, or if the command runs again when [separated groups are merged](Self::go_on).
    ///
    /// ```
    /// # use bevy_ecs::prelude::*;
    /// # use bevy_quorum::prelude::*;
    /// # use std::time::Duration;
    /// # #[derive(serde::Serialize, serde::Deserialize, Portable)]
    /// # struct Shoot;
    /// fn shoot(room: Single<&Room>) -> Result {
    ///     room.propose_within(Duration::from_millis(500), &Shoot)?;
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// Returns the same errors as [`propose`](Self::propose).
    pub fn propose_within<T: Portable>(&self, limit: Duration, value: &T) -> Result<Proposal, ProposeError> {
        let handle = self.handle.as_ref().ok_or(self.unavailable(ProposeError::NotReady, ProposeError::Closed))?;
        handle.propose_within(limit, value)
    }

    /// Asks the room to confirm that this app's state is up to date. This is a linearizable read, which most games
    /// don't need.
    ///
    /// An app's state is always consistent, but it may lag behind the room. After this call, the
    /// [`ReadDone`](super::ReadDone) event is triggered as soon as the app's state includes every command that was
    /// committed anywhere in the room before the call. That usually takes one round trip to the leader, and writes
    /// nothing to the log.
    ///
    /// ```
    /// # use bevy_ecs::prelude::*;
    /// # use bevy_quorum::prelude::*;
    /// fn ask(room: Single<&Room>) -> Result {
    ///     room.read()?;
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// Returns an error if the room isn't ready yet or is closed.
    pub fn read(&self) -> Result<Read, ReadError> {
        let handle = self.handle.as_ref().ok_or(self.unavailable(ReadError::NotReady, ReadError::Closed))?;
        let read = handle.pending().issue_read().ok_or(ReadError::Closed)?;
        if handle.request(Request::Read { ticket: read.0 }) {
            Ok(read)
        } else {
            handle.pending().finish_read(read);
            Err(ReadError::Closed)
        }
    }

    /// Sends a *whisper* to every connected member: a small message that may get lost and isn't part of the shared
    /// state. Use whispers for values that change in every frame, such as a cursor.
    ///
    /// Register the type with [`add_whisper`](super::QuorumAppExt::add_whisper). The other apps get a
    /// [`Whispered`](super::Whispered) event. Whispers arrive in order, so a whisper is dropped if a newer one has
    /// overtaken it by more than a moment.
    ///
    /// ```
    /// use bevy::prelude::*;
    /// use bevy_quorum::game::*;
    /// use serde::{Deserialize, Serialize};
    ///
    /// #[derive(Serialize, Deserialize, Portable)]
    /// struct Aim { angle: f32 }
    ///
    /// fn send_aim(room: Single<&Room>) {
    ///     let _ = room.whisper(&Aim { angle: 0.5 });
    /// }
    ///
    /// fn show_aim(aim: On<Whispered<Aim>>) {
    ///     info!("{} aims at {}", aim.from, aim.value.angle);
    /// }
    ///
    /// App::new().add_plugins(QuorumPlugins).add_whisper::<Aim>().add_systems(Update, send_aim).add_observer(show_aim);
    /// ```
    ///
    /// # Errors
    /// Returns an error if the value doesn't fit into 1,000 bytes, or if the room isn't ready yet or is
    /// closed.
    pub fn whisper<T: Portable>(&self, value: &T) -> Result<(), WhisperError> {
        self.send_whisper(None, value)
    }

    pub(super) fn send_whisper<T: Portable>(&self, to: Option<NodeId>, value: &T) -> Result<(), WhisperError> {
        let body = wire::encode(value).map_err(|_| WhisperError::Unencodable)?;
        if body.len() > WHISPER_BYTES_MAX {
            return Err(WhisperError::TooLarge { bytes: body.len(), limit: WHISPER_BYTES_MAX });
        }
        let handle = self.handle.as_ref().ok_or(self.unavailable(WhisperError::NotReady, WhisperError::Closed))?;
        let (kind, body) = (whisper::kind::<T>(to.is_some()), Bytes::from(body));
        if let Some((recorder, from)) = self.recorder.as_ref().zip(self.status.node).filter(|_| to.is_none()) {
            recorder.add(Event::Whisper { from, kind, body: body.clone() });
        }
        let sent = handle.request(Request::Whisper { to, kind, body });
        sent.then_some(()).ok_or(WhisperError::Closed)
    }

    /// Returns the room's status in this frame, which includes this player's id, the leader and the connected players.
    ///
    /// ```
    /// use bevy::prelude::*;
    /// use bevy_quorum::game::*;
    ///
    /// fn show_status(room: Single<&Room>) {
    ///     let status = room.status();
    ///     if let Some(me) = status.node {
    ///         info!("I am {me}, and {} others are connected", status.peers.len());
    ///     }
    ///     if let Some(reason) = &status.blocked {
    ///         info!("{} commands are waiting: {reason}", status.pending);
    ///     }
    /// }
    /// ```
    pub fn status(&self) -> &RoomStatus {
        &self.status
    }

    /// Returns whether the app has loaded the room's state. Show a loading screen until it has.
    ///
    /// The app has caught up once it has applied everything that was committed before it entered, and its own
    /// [`Joined`](crate::state::Joined). Until then, it shows no state, or the state from its store. The
    /// [`CaughtUp`](super::CaughtUp) event reports the change. From then on, this method returns `true`, even if the
    /// app stalls and falls behind for a while.
    ///
    /// ```
    /// # use bevy_ecs::prelude::*;
    /// # use bevy_quorum::prelude::*;
    /// fn is_loading(room: Single<&Room>) -> bool {
    ///     !room.is_caught_up()
    /// }
    /// ```
    pub fn is_caught_up(&self) -> bool {
        self.caught_up
    }

    /// Returns the current time on the room's clock, in milliseconds. Use it to show anything that depends on when
    /// commands happened, such as a countdown.
    ///
    /// The value is an estimate that differs slightly from app to app. Handlers must use
    /// [`Decided::time`](crate::state::Decided::time) instead.
    ///
    /// ```
    /// # use bevy_ecs::prelude::*;
    /// # use bevy_quorum::prelude::*;
    /// #[derive(Resource)]
    /// struct RoundEnd(LogTime);
    ///
    /// fn countdown(room: Single<&Room>, end: Res<RoundEnd>) {
    ///     println!("{} s left", end.0.0.saturating_sub(room.time().0) / 1_000);
    /// }
    /// ```
    ///
    /// The time also advances between commands, and is never earlier than a command that the app has applied. It stops
    /// while the room has no leader. When the work of a group that [played separately](Self::go_on) is merged, the time
    /// jumps ahead by the time that this work took.
    ///
    /// The time never runs backwards, except when this app's state is replaced by another group's in a room that [drops
    /// commands](super::GoOn::drop_commands). The app then takes the other group's time, which can be earlier.
    pub fn time(&self) -> LogTime {
        self.shared().map_or(LogTime(0), |shared| shared.log_time())
    }

    /// Returns a handle for proposing from outside the app's frames, or `None` before the room is spawned.
    #[doc(hidden)]
    pub fn handle(&self) -> Option<RoomHandle> {
        self.handle.clone()
    }

    /// Returns the invitation, which other players pass to [`join`](Self::join). It displays as a link, so `to_string`
    /// gives the text to send them.
    ///
    /// Returns `None` while the room is still [`Opening`](RoomState::Opening), and in an app that only watches a
    /// broadcast. The invitation changes when it is [renewed](Self::renew_invitation), so read it again instead of
    /// keeping the text.
    ///
    /// ```
    /// # use bevy_ecs::prelude::*;
    /// # use bevy_quorum::prelude::*;
    /// fn show_link(room: Single<&Room, Changed<Room>>) {
    ///     if let Some(invitation) = room.invitation() {
    ///         println!("{invitation}");
    ///     }
    /// }
    /// ```
    pub fn invitation(&self) -> Option<&Invitation> {
        self.invitation.as_ref()
    }

    /// Returns the room that this one [continues](Self::continue_as_new), once the state that names it is restored.
    #[doc(hidden)]
    pub fn parent(&self) -> Option<Parent> {
        self.parent
    }

    /// Returns whether this room can be passed to [`continue_as_new`](Self::continue_as_new).
    ///
    /// That is the case once the app has applied all the committed commands that were in its store when it started. A
    /// [`witness`](Self::witness) can't continue a room, because it doesn't apply commands. Neither can an app that
    /// only watches a broadcast.
    pub fn can_be_continued(&self) -> bool {
        self.status.node.is_some() && self.status.applied >= self.stored && !self.witness && !self.is_watcher
    }

    /// Returns whether this node is a [witness](Self::witness): it votes and stores the room, but doesn't play.
    #[doc(hidden)]
    pub fn is_witness(&self) -> bool {
        self.witness
    }

    /// Returns whether this app only watches the room's broadcast, without being a member.
    pub fn is_watcher(&self) -> bool {
        self.is_watcher
    }

    /// Picks the error for a room without a driver.
    pub(super) fn unavailable<E>(&self, not_ready: E, closed: E) -> E {
        if self.entry.is_some() { not_ready } else { closed }
    }
}
