//! *Your players are the server.* Multiplayer state for [Bevy](https://bevy.org) without a game server: the players'
//! own machines replicate it through Raft consensus over WebRTC.
//!
//! All peers in a *room* apply the same changes in the same order. When their leader leaves, the others elect a new one
//! and play on.
//!
//! **Begin with the [tutorial](guide::tutorial)**, which makes a single-player game multiplayer. [Choosing a room](guide::choosing)
//! says what works together, and [`guide`] lists the whole manual.
//!
//! # Quick start
//!
//! Import [`game`]. A room has shared entities and resources, and every app in the room has replicas of them. There are two
//! ways to change them:
//!
//! - **The director's systems.** One player's app, the *director*, runs your ordinary systems, and the room commits what they
//!   change. Choose this if you have a single-player game already. [`sync`] has an example.
//! - **Handlers.** A player proposes a *command*, and every peer runs the command's *handler*. Choose this if players compete
//!   for things, or if work that friends have done separately has to be merged.
//!
//! This example plays a whole game with handlers in one process. It needs the feature `playtest`:
//!
//! ```
//! # #[cfg(feature = "playtest")] {
//! use bevy_app::prelude::*;
//! use bevy_ecs::prelude::*;
//! use bevy_quorum::{game::*, playtest::Party};
//! use serde::{Deserialize, Serialize};
//!
//! /// A component of shared entities. Peers and stores know it by the name `coin`.
//! #[derive(Component, Serialize, Deserialize, Portable)]
//! struct Coin { value: u32 }
//!
//! /// Two commands.
//! #[derive(Serialize, Deserialize, Portable)]
//! struct DropCoin { worth: u32 }
//!
//! #[derive(Serialize, Deserialize, Portable)]
//! struct TakeCoin { coin: SharedId }
//!
//! fn drop_coin(drop: In<Decided<DropCoin>>, mut room: RoomCommands) -> Result<(), Reject> {
//!     room.spawn(Coin { value: drop.worth });
//!     Ok(())
//! }
//!
//! /// If two players take the same coin, the log decides who was first, and the other command is rejected.
//! fn take_coin(take: In<Decided<TakeCoin>>, coins: Shared<&Coin>, mut room: RoomCommands) -> Result<(), Reject> {
//!     coins.get(take.coin).or_reject("somebody was faster")?;
//!     room.despawn(take.coin);
//!     Ok(())
//! }
//!
//! fn game(app: &mut App) {
//!     app.replicate::<Coin>().add_command(drop_coin).add_command(take_coin);
//! }
//!
//! // Two complete apps, in one process and in virtual time.
//! let mut party = Party::new(7, game);
//! let [ada, bob] = party.gather();
//! party.room(bob).propose(&DropCoin { worth: 5 })?;
//! let coin = party.agree(|world| *world.query_filtered::<&SharedId, With<Coin>>().single(world).unwrap());
//!
//! party.room(ada).propose(&TakeCoin { coin })?;
//! assert_eq!(party.agree(|world| world.query::<&Coin>().iter(world).count()), 0);
//! # }
//! # Ok::<(), bevy_quorum::room::ProposeError>(())
//! ```
//!
//! In the app, the replicas are ordinary entities. Add sprites and sounds in observers of their components, for example
//! `On<Add<Coin>>`, and look for changes with `Changed<Coin>`. All components of an entity arrive at once. A player who
//! joins late sees only what exists by then. What the app changes in its replicas doesn't reach the others.
//!
//! # Entering a room
//!
//! A real game adds [`QuorumPlugins`](replicate::QuorumPlugins) to its app and spawns a [`Room`](replicate::Room), in one of
//! five ways:
//!
//! | To … | spawn … |
//! |---|---|
//! | play alone, and perhaps invite friends later | [`Room::solo()`](replicate::Room::solo) |
//! | open a room for the local network | [`Room::open_here()`](replicate::Room::open_here) |
//! | open a room for friends anywhere, without a server of your own | [`Room::open_online()`](replicate::Room::open_online) |
//! | open a room at your own server | [`Room::open(server)`](replicate::Room::open) |
//! | join a friend's room | [`Room::join(invitation)`](replicate::Room::join) |
//!
//! The first player opens the room and sends its [invitation](replicate::Room::invitation) to the others, who use it to join:
//!
//! ```no_run
//! use bevy::{log::{DEFAULT_FILTER, LogPlugin}, prelude::*};
//! use bevy_quorum::game::*;
//!
//! fn enter(mut commands: Commands) {
//!     let room = match std::env::args().nth(1) {
//!         Some(invitation) => Room::join(invitation),
//!         None => Room::open("wss://signal.example"),
//!     };
//!     commands.spawn(room.profile("my-game"));
//! }
//!
//! fn show_invitation(room: Single<(&Room, &RoomState), Changed<RoomState>>) {
//!     if let (RoomState::Open, Some(invitation)) = (room.1, room.0.invitation()) {
//!         info!("others can join with {invitation}");
//!     }
//! }
//!
//! let log = LogPlugin { filter: format!("{DEFAULT_FILTER},{LOG_FILTER}"), ..default() };
//! App::new()
//!     .add_plugins((DefaultPlugins.set(log), QuorumPlugins))
//!     .add_systems(Startup, enter)
//!     .add_systems(Update, show_invitation)
//!     .run();
//! ```
//!
//! Proposing returns an error in the frame that spawns the room, and after the room has failed or was left. Bevy panics if
//! a system returns an error, so ignore this one if the game can go on without a room.
//!
//! To try this in two windows on one machine, use `Room::open_here()` and `Room::join(invitation)`. The
//! [profile](replicate::Room::profile) is a folder that lets a player return to its rooms, so each window needs its own.
//!
//! **Only handlers change what isn't [synced](sync).** A normal system can change this app's replica, but
//! nobody else sees it, and the next change from the room replaces it. Development builds log a warning then. The exception
//! is a component that its owner [streams](realtime).
//!
//! # Finding what you need
//!
//! [`game`] contains what most games need. The rest is in [`replicate`], [`state`] and [`realtime`].
//!
//! | To … | use … |
//! |---|---|
//! | enter and leave a room | Spawn and despawn a [`Room`](replicate::Room). |
//! | return to a room after a restart | [`Room::or_resume`](replicate::Room::or_resume) |
//! | stay the same player in the next match | [`Room::profile`](replicate::Room::profile) |
//! | limit a lobby | [`Room::max_players`](replicate::Room::max_players), [`Room::only_owners_remove`](replicate::Room::only_owners_remove) |
//! | tell the player that the connection is lost | [`Connection`](replicate::Connection), [`Room::timeout`](replicate::Room::timeout) |
//! | keep playing without a majority, with [weaker guarantees](#rooms-that-go-on-without-a-majority) | [`Room::go_on`](replicate::Room::go_on), [`GoOn`](replicate::GoOn), [`Rejoined`](replicate::Rejoined) |
//! | share a world for weeks, save it and load it | [`Room::lasting`](replicate::Room::lasting), [`Room::save`](replicate::Room::save), [`Room::load`](replicate::Room::load) |
//! | share components and resources | [`replicate`](replicate::QuorumAppExt::replicate), [`replicate_as`](replicate::QuorumAppExt::replicate_as) for those of other crates, [`replicate_resource`](replicate::QuorumAppExt::replicate_resource) |
//! | change them | [`add_command`](replicate::QuorumAppExt::add_command), [`propose`](replicate::Room::propose) |
//! | drop a command that comes too late | [`propose_within`](replicate::Room::propose_within) |
//! | let the room drive a Bevy state | [`replicate_state`](replicate::QuorumAppExt::replicate_state), [`drive_state`](replicate::QuorumAppExt::drive_state) |
//! | write a command's handler | [`Decided`](state::Decided), [`Shared`](state::Shared), [`Lookup`](state::Lookup), [`RoomCommands`](state::RoomCommands), [`Reject`](state::Reject) |
//! | refer to a shared entity | [`SharedId`](state::SharedId), [`SharedEntities`](replicate::SharedEntities) |
//! | change many entities with one command | [`SharedMap`](state::SharedMap) |
//! | react when players come and go | [`Joined`](state::Joined), [`Left`](state::Left) |
//! | do something every few seconds | [`add_tick`](replicate::QuorumAppExt::add_tick) |
//! | roll dice | [`Decided::random`](state::Decided::random), or a [`JointRoll`](state::JointRoll) if players may cheat |
//! | join with a short code, list rooms, or match strangers | the module `lobby` |
//! | play sounds and effects | observers of [`Committed`](replicate::Committed), or of a handler's [own events](state::RoomCommands::trigger) |
//! | learn the outcome of a proposal | observers of [`Settled`](replicate::Settled) and [`Restored`](replicate::Restored) |
//! | attach one shared entity to another | [`SharedChildOf`](state::SharedChildOf) |
//! | run systems only while the app is in a room | [`RoomPhase`](replicate::RoomPhase) |
//! | hide the loading screen | [`CaughtUp`](replicate::CaughtUp), [`Room::is_caught_up`](replicate::Room::is_caught_up) |
//! | show a countdown | [`Room::time`](replicate::Room::time), [`Committed::time`](replicate::Committed::time) |
//! | read the latest state of the whole room | [`read`](replicate::Room::read), [`ReadDone`](replicate::ReadDone) |
//! | move something in every frame | [`stream`](realtime::RealtimeAppExt::stream), [`Owner`](realtime::Owner), [`Mine`](realtime::Mine); see [the guide](guide::realtime) |
//! | show a command before it is committed | [`predict`](realtime::RealtimeAppExt::predict) |
//! | let everybody steer one thing | Propose a command when a key changes, and move in [`add_tick`](replicate::QuorumAppExt::add_tick). |
//! | share what changes in every frame, such as cursors | [`add_whisper`](replicate::QuorumAppExt::add_whisper), [`whisper`](replicate::Room::whisper), [`Whispered`](replicate::Whispered) |
//! | tell one player something | [`send_to`](replicate::Room::send_to), [`whisper_to`](replicate::Room::whisper_to) |
//! | seal a bid, or keep a hand private | [`Room::hide`](replicate::Room::hide), [`Hidden`](state::Hidden) |
//! | find out which player this app is | `node` in [`Room::status`](replicate::Room::status) |
//! | list the other players | [`Peer`](replicate::Peer) entities with [`Permitted`](replicate::Permitted) and [`LinkStats`](link::LinkStats) |
//! | keep the history, to replay it or to see who did what | [`Archived`](state::Archived), [`Archive`](replicate::Archive), [`Rerun`](replay::Rerun) |
//! | share images and other large data | [`Room::add_blob`](replicate::Room::add_blob), [`Blob`](state::Blob), `BlobAssetPlugin` |
//! | remove a player, or let somebody only watch | [`Room::remove`](replicate::Room::remove), [`Room::set_permission`](replicate::Room::set_permission), [`Room::renew_invitation`](replicate::Room::renew_invitation) |
//! | show the status of the room | [`RoomState`](replicate::RoomState), [`Room::status`](replicate::Room::status) |
//! | find out why a room isn't working | The log gives the reason, and so does [`RoomState::Failed`](replicate::RoomState::Failed). |
//! | silence the WebRTC crates in the log | [`LOG_FILTER`] |
//! | continue under a new invitation if too few players come back | [`Room::continue_as_new`](replicate::Room::continue_as_new) |
//! | keep a room alive while its players are away | [`Room::witness`](replicate::Room::witness) |
//! | test the handlers | `playtest::Rehearsal`, with the feature `playtest` |
//! | test a whole game with many players in one process | `playtest::Party`, with the same feature |
//! | start several players with one command, and kill their leader | the crate `bevy_quorum_devtools` |
//! | record a match and play it back | [`replay`] |
//!
//! # Writing handlers
//!
//! Every peer runs the handlers on its own, so they must do the same everywhere. Most mistakes don't compile: a handler
//! can use only the shared state and its command. These mistakes remain possible:
//!
//! - **Floating point.** Addition, subtraction, multiplication, division and square roots give the same result on every
//!   platform. Trigonometric functions, powers, exponentials and logarithms don't. Use those of the crate
//!   [`libm`](https://docs.rs/libm): `libm::sinf(x)` instead of `x.sin()`, `libm::powf(x, y)` instead of `x.powf(y)`.
//!   Bevy's vectors and rotations use them with Bevy's feature `libm`. Or store integers, such as thousandths.
//! - **Overflow.** Rust panics on overflow in development builds, and wraps around in release builds. Put
//!   `overflow-checks = true` into the section `[profile.release]` of your `Cargo.toml`, so that both do the same.
//! - **Order.** A `HashMap` has a different order on each peer. Use a `BTreeMap`.
//! - **Global state.** Statics, files, the system's clock and its randomness differ. Use
//!   [`Decided::time`](state::Decided) and [`Decided::random`](state::Decided::random).
//!
//! A handler that returns an error or panics changes nothing. Web pages can't catch panics, though: the page reloads,
//! and skips the command from then on. So return errors, and panic only in tests.
//!
//! If peers' states differ nevertheless, they [notice](replicate::Diverged) within seconds. The minority gets the state of
//! the majority, and the log names the entity, the component and both values.
//! In tests, `Party` and `Rehearsal` find such handlers sooner: they restore the state from
//! its bytes after every command and compare.
//!
//! **Updates.** Players can have different versions of a game. A new command works once everybody in the room knows it;
//! until then, it is rejected. If a shared component has another [version](state::Portable::VERSION), the player who
//! joined later gets an error that says what to install. An update starts from the stored state. If a handler changes what
//! it does, give its command a new version, and keep the handlers of commands that the game no longer uses.
//!
//! # Guarantees
//!
//! These hold by default. A room that [goes on without a majority](#rooms-that-go-on-without-a-majority) gives up some
//! of them.
//!
//! - All peers apply the same commands in the same order.
//! - A committed command survives as long as a majority of the voters keep their stores.
//! - Each command is applied exactly once, and each author's commands are applied in the order they were proposed. This
//!   holds across leader changes and restarts: an unsettled command waits in its author's store.
//! - Proposing never blocks, and slow frames don't delay consensus.
//! - Without a majority, nothing is committed. Proposals wait until enough voters are back. In a room of two, if the
//!   leader crashes, the other player waits for it to return, or calls
//!   [`Room::continue_as_new`](replicate::Room::continue_as_new).
//! - Whispers can be lost, but an older one never arrives after a newer one.
//! - Members who may edit are trusted. Raft tolerates crashes, not cheaters. Viewers don't have to be trusted.
//! - Every member can read all commands and all shared state, except for [hidden values](state::Hidden).
//!
//! ## Rooms that go on without a majority
//!
//! With [`Room::go_on`](replicate::Room::go_on), any group of editors keeps committing without the others. The
//! guarantees about order and durability then hold only within each group, and **a commit isn't final**. When separated
//! groups reconnect, one group keeps its state, and the other group's state is replaced:
//!
//! - With [`GoOn::drop_commands`](replicate::GoOn::drop_commands), everything that the replaced group committed while
//!   it was apart is discarded. `open_or_join`, `room_while` and the game that `cargo quorum new` creates use this setting.
//! - Otherwise, the group that has done less work has its state replaced. Its commands run again on the remaining
//!   state, at most once each and in order. They get the same random numbers as before, and the time between them passes
//!   again, with its ticks. **If one of those commands is rejected now, the room
//!   [tells the player](replicate::CopyKept) and keeps a copy of the replaced world.** A command that is accepted again
//!   can have another result, and then no copy is kept.
//! - Until they reconnect, two groups can take the same coin, and a read sees only its own group's commands.
//!
//! [`Room::lasting`](replicate::Room::lasting) sets this rule for a world that friends play in at different times.
//! [Lasting worlds](guide::lasting_worlds) says what can't be merged. The worlds of two directors can't be merged, so a
//! game that syncs should also save its world at a host, with `Room::saved`.
//!
//! # Features
//!
//! | feature | default | |
//! |---|---|---|
//! | `webrtc` | yes | Connects peers through WebRTC data channels. |
//! | `disk` | yes | Stores rooms in a folder, or in IndexedDB in a browser. |
//! | `signaling` | yes | Runs a signaling server inside a game or another program. Native only. |
//! | `assets` | yes | Lets Bevy's asset loaders load [blobs](state::Blob). |
//! | `transform` | yes | Adds [streams](realtime::Stream) for Bevy's `Transform`. |
//! | `playtest` | no | Runs whole games and clusters in one process, reproducibly, for tests. |
//!
//! # Modules
//!
//! Most games import only [`game`], which re-exports the common items of these modules:
//!
//! | module | contains |
//! |---|---|
//! | [`replicate`] | Rooms, their events and their peers. |
//! | [`sync`] | Sharing what the director's systems do. |
//! | [`state`] | What handlers work with. |
//! | [`realtime`] | Smooth movement, ownership, levels and prediction. |
//! | `saved`, `lobby`, `feed`, [`replay`] | Saving at a host, codes and lists of rooms, broadcasts, and recordings. The first three need the feature `webrtc`. |
//! | `playtest` | Whole games in one process, for tests. It needs the feature `playtest`. |
//! | `page`, `signaling` | What a web page needs, and a signaling server inside your program. |
//! | [`room`], [`link`], [`wire`], [`raft`], [`blobs`], [`storage`] | The errors, ids, settings and limits that the modules above mention. |
//!
//! The modules in the last row also contain the crate's internals, which this documentation leaves out. They can change in
//! any release.

// On docs.rs, each item names the feature that it needs.
#![cfg_attr(docsrs, feature(doc_cfg))]

// This module comes first, so that the page of `Room` begins with its methods.
pub mod replicate;

pub mod blobs;
#[cfg(feature = "webrtc")]
pub mod feed;
pub mod game;
// `tests/library/docs/` compiles the manual's code, which has too little context for rustdoc's tests.
#[cfg(all(doc, not(doctest)))]
pub mod guide;
#[doc(hidden)]
pub mod inspect;
pub mod link;
#[cfg(feature = "webrtc")]
pub mod lobby;
mod migrate;
mod mutex;
#[cfg(all(feature = "webrtc", target_arch = "wasm32"))]
pub mod page;
#[cfg(feature = "playtest")]
pub mod playtest;
pub mod raft;
pub mod realtime;
pub mod replay;
pub mod room;
#[cfg(feature = "webrtc")]
pub mod saved;
#[cfg(all(feature = "signaling", not(target_arch = "wasm32")))]
pub mod signaling;
pub mod state;
pub mod storage;
pub mod sync;
pub mod wire;

/// A filter for Bevy's `LogPlugin` that hides what the WebRTC crates log about every healthy connection.
///
/// They log about ten lines per connection at the info and warn levels. `LogPlugin` controls an app's logging, so a
/// library can't hide these lines on its own. Errors stay visible, as does everything that this crate logs.
///
/// ```no_run
/// use bevy::{
///     log::{DEFAULT_FILTER, LogPlugin},
///     prelude::*,
/// };
/// use bevy_quorum::{LOG_FILTER, prelude::*};
///
/// let log = LogPlugin { filter: format!("{DEFAULT_FILTER},{LOG_FILTER}"), ..default() };
/// App::new().add_plugins((DefaultPlugins.set(log), QuorumPlugins)).run();
/// ```
pub const LOG_FILTER: &str = "rtc=error,webrtc=error,matchbox_socket=error";

#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;

/// Rooms, commands, peers and consensus, for tools. Games import [`game`].
pub mod prelude {
    #[cfg(feature = "assets")]
    pub use crate::replicate::BlobAssetPlugin;
    #[doc(no_inline)]
    pub use crate::state::Portable;
    pub use crate::{
        link::IceServer,
        raft::{LogIndex, LogTime, NodeId, Permission, Role, Serial, Term},
        replicate::{
            AppWaker, ApplyBudget, BlobError, BlobLoaded, BlobUnavailable, CaughtUp, Committed, Connection, Leader,
            LeaderChanged, Learner, LinkStats, Outcome, Peer, PeerOf, Peers, Permitted, Proposal, QuorumAppExt,
            QuorumPlugins, QuorumSystems, Read, ReadDone, Restored, Room, RoomHandle, RoomPhase, RoomState, Settled,
            SharedEntities, SharedIn, StateRestored, Voter, WhisperError, Whispered,
        },
        room::{MemberError, ProposeError, ReadError, RendezvousState, RoomError, RoomStatus},
        state::{
            Blob, Decided, Joined, Left, Lookup, OrReject, Random, Reject, RoomCommands, Shared, SharedChildOf,
            SharedId, SharedMap, Tick,
        },
        wire::Invitation,
    };
}
