//! Shares what your ordinary systems do. Write the game as if one player were the server, and it survives that player.
//!
//! One player's app is the *director*, and the other apps are its *guests*. The director runs the game's *rules*, which
//! are the systems behind [`run_if(is_director)`](crate::realtime::is_director). The rules spawn, change and despawn
//! [`Synced`] entities, and change synced resources and states. The room *commits* those changes, which means that it
//! stores them in its log, and the guests show them. If the director leaves or crashes, another app takes over and
//! continues from the last committed frame. Rules don't have to be deterministic.
//!
//! # A complete game
//!
//! In this game, each player walks around and plants trees. It needs the crate's default features. Start it once, and
//! it prints a link. Start it again with that link as its argument, and the second window joins the first.
//!
//! ```no_run
//! # #[cfg(all(feature = "webrtc", feature = "signaling", feature = "transform"))] {
//! use bevy::prelude::*;
//! use bevy_quorum::game::*;
//!
//! /// Each player gets a hero with this component. Synced types derive `Reflect`.
//! #[derive(Component, Clone, Reflect)]
//! struct Gardener;
//!
//! /// An entity is shared if it has the marker `Synced`.
//! #[derive(Component, Reflect)]
//! #[require(Synced)]
//! struct Tree;
//!
//! #[derive(Resource, Reflect, Default)]
//! struct Score(u32);
//!
//! /// A player's request to the director.
//! #[derive(Message, Reflect)]
//! struct Plant;
//!
//! /// Runs in every app. The gardener becomes the template from which each player's hero is cloned.
//! fn setup(mut commands: Commands) {
//!     commands.spawn(Camera2d);
//!     commands.spawn((Gardener, Sprite::from_color(Color::WHITE, Vec2::splat(20.0))));
//! }
//!
//! /// Runs in every app. Only the local player's hero is `Mine`.
//! fn walk(
//!     mut hero: Single<&mut Transform, (With<Gardener>, With<Mine>)>,
//!     keys: Res<ButtonInput<KeyCode>>,
//!     time: Res<Time>,
//! ) {
//!     let direction = f32::from(keys.pressed(KeyCode::KeyD)) - f32::from(keys.pressed(KeyCode::KeyA));
//!     hero.translation.x += 200.0 * direction * time.delta_secs();
//! }
//!
//! /// Runs in every app. A player changes the world by sending a message to the director.
//! fn ask_to_plant(keys: Res<ButtonInput<KeyCode>>, mut requests: MessageWriter<Plant>) {
//!     if keys.just_pressed(KeyCode::Space) {
//!         requests.write(Plant);
//!     }
//! }
//!
//! /// A rule, which runs only in the director.
//! fn plant(
//!     mut requests: MessageReader<FromPlayer<Plant>>,
//!     heroes: Query<&Transform, With<Gardener>>,
//!     mut score: ResMut<Score>,
//!     mut commands: Commands,
//! ) {
//!     for request in requests.read() {
//!         let Ok(hero) = heroes.get(request.player) else { continue };
//!         commands.spawn((Tree, Transform::from_translation(hero.translation)));
//!         score.0 += 1;
//!     }
//! }
//!
//! /// Observers run in every app, so the sprite doesn't have to be synced.
//! fn add_tree_sprite(added: On<Add<Tree>>, mut commands: Commands) {
//!     commands.entity(added.entity).insert(Sprite::from_color(Color::srgb(0.1, 0.6, 0.2), Vec2::splat(30.0)));
//! }
//!
//! App::new()
//!     .add_plugins((DefaultPlugins, QuorumPlugins))
//!     .init_resource::<Score>()
//!     .sync_resource::<Score>()
//!     .sync::<Tree>()
//!     .sync_hero::<Gardener>()
//!     .stream(Stream::transform()) // Syncs `Transform`, and lets each player move their own hero.
//!     .add_player_message::<Plant>()
//!     .add_observer(add_tree_sprite)
//!     .add_systems(Startup, (setup, open_or_join))
//!     .add_systems(Update, (walk, ask_to_plant, plant.run_if(is_director)))
//!     .run();
//! # }
//! ```
//!
//! # What to register
//!
//! | To share … | call … |
//! |---|---|
//! | a component of [`Synced`] entities | [`sync`](SyncAppExt::sync) |
//! | a resource or a state | [`sync_resource`](SyncAppExt::sync_resource), [`sync_state`](SyncAppExt::sync_state) |
//! | an entity for each player, called a *hero* | [`sync_hero`](SyncAppExt::sync_hero) |
//! | the movement of each player's hero | [`stream`](RealtimeAppExt::stream) |
//! | a player's request to the director | [`add_player_message`](SyncAppExt::add_player_message), [`add_player_event`](SyncAppExt::add_player_event) |
//! | an event or a message for which every app plays an effect | [`sync_event`](SyncAppExt::sync_event), [`sync_message`](SyncAppExt::sync_message) |
//! | a sound or an effect that is an entity | [`sync`](SyncAppExt::sync) for its components, and spawn it with [`SyncedOnce`] |
//! | a level that a start-up system builds | [`sync_setup`](SyncAppExt::sync_setup) |
//!
//! Everything that you don't register stays local to each app. Development builds log a warning about each type that
//! you have probably forgotten, and list those warnings in the resource [`SyncReport`].
//!
//! # How syncing behaves
//!
//! - Guests see all changes of one of the director's frames together. They see the frames in order, and in step with
//!   the director's [streams](crate::realtime::Stream). [`ShowFrames`] says whether guests wait until a frame is
//!   committed.
//! - If a guest changes something that is synced, the change is undone at the end of that frame. So a start-up system
//!   may spawn synced entities in every app: the room keeps only those of its first director, and the other apps get
//!   only their synced components. In a lasting world, use [`sync_setup`](SyncAppExt::sync_setup) for such a system.
//! - When another app becomes the director, its rules continue where the previous director's rules stopped. That
//!   includes what `Added` and `Changed` match. The new director has only what is synced, so keep the rules' timers and
//!   counters in synced resources, not in a `Local` or in `on_timer`.
//! - If the director's rules stop running, for example because that player has opened a menu, another app becomes the
//!   director.
//! - A synced type can also be [replicated](crate::replicate::QuorumAppExt::replicate), so that the handlers of
//!   commands can use it. If a handler changes a value while the director's change to the same value isn't committed
//!   yet, the handler's change wins, and the director's uncommitted frames are [undone](FramesTakenBack).
//! - If an app is in several rooms at once, it syncs only one of them. The same holds for replicated resources.
//!
//! # Making the world last
//!
//! `open_or_join` opens a *room for a match*. That room ends with its last player, and if the network splits the
//! players, what the smaller group does in the meantime is usually discarded. For a world that lasts, spawn the
//! [`Room`](crate::replicate::Room) yourself, in place of `open_or_join`:
//!
//! ```no_run
//! # #[cfg(feature = "webrtc")] {
//! # use bevy::prelude::*;
//! # use bevy_quorum::game::*;
//! fn enter(mut commands: Commands) {
//!     let room = match std::env::args().nth(1) {
//!         Some(invitation) => Room::join(invitation),
//!         None => Room::open("wss://host.example"),
//!     };
//!     commands.spawn(room.or_resume("my-garden").saved());
//! }
//!
//! fn show_invitation(room: Single<(&Room, &RoomState), Changed<RoomState>>) {
//!     if let (RoomState::Open, Some(invitation)) = (room.1, room.0.invitation()) {
//!         info!("others can join with {invitation}");
//!     }
//! }
//! # }
//! ```
//!
//! - [`or_resume`](crate::replicate::Room::or_resume) stores everything that is synced in a folder while the game runs,
//!   and returns to that world at the next start. Each player keeps their hero. Each running program needs its own
//!   folder.
//! - `Room::saved` lets each player play without the others, and also stores the world, encrypted, at a
//!   [host](crate::guide::hosting#saved-rooms), which is a server that you run. Every player then starts from the
//!   newest world. It needs the feature `webrtc`.
//! - Register the system that builds your level with [`sync_setup`](SyncAppExt::sync_setup), and give its entities
//!   unique `Name`s. What an ordinary start-up system spawns is replaced by the stored entities, which have only their
//!   synced components. So an entity that an update adds to such a system never appears in a stored world.
//! - If you have no host, write `Room::open_here()` in place of `Room::open(…)`, and
//!   [`lasting`](crate::replicate::Room::lasting) in place of `saved`. A player then gets a friend's progress only
//!   while both are online.
//!
//! **The worlds of two directors can't be merged.** If friends have played separately for more than a short time, the
//! world with more play replaces the other one when they reconnect. The players of the replaced world keep it as a
//! copy, and get the event [`CopyKept`](crate::replicate::CopyKept), which your game should show. A host makes that
//! rare. [Lasting worlds](crate::guide::lasting_worlds#games-with-a-director) has the details, and [Choosing a
//! room](crate::guide::choosing) compares all kinds of room.
//!
//! # Saving to a file
//!
//! A lasting world needs no save button. To let players keep an earlier state or pass a world on, call
//! [`Room::save`](crate::replicate::Room::save), and write the result to a file when the event
//! [`Saved`](crate::replicate::Saved) arrives. An owner of the room, such as the player who opened it, can
//! [load](crate::replicate::Room::load) that file for everybody. See [Saves](crate::guide::lasting_worlds#saves).
//!
//! ```no_run
//! # use bevy::prelude::*;
//! # use bevy_quorum::game::*;
//! fn save(room: Single<&Room>) -> Result {
//!     Ok(room.save()?)
//! }
//!
//! /// Register this with `add_observer`.
//! fn write_file(saved: On<Saved>) -> Result {
//!     Ok(saved.save.write("garden.save")?)
//! }
//!
//! fn load(room: Single<&Room>) -> Result {
//!     room.load(&RoomSave::read("garden.save")?)?;
//!     Ok(())
//! }
//! ```
//!
//! # Updating the game
//!
//! When a new build of your game opens a stored world or a save, it converts the synced values by the names of their
//! fields and variants. If the new build would misread or lose a value, it refuses to open the world, and the error
//! names the call that solves the problem. Players can be in a room together only if their builds have the same synced
//! types.
//!
//! | If an update … | call … |
//! |---|---|
//! | is released at all | [`set_edition`](SyncAppExt::set_edition), with a higher number than before |
//! | adds, removes or reorders fields | nothing. A new field starts with its [default](SyncedValue). |
//! | renames a field or a variant | [`rename_field`](SyncAppExt::rename_field) |
//! | removes a field, and adds a similar one | [`retire_field`](SyncAppExt::retire_field) |
//! | renames a type | [`rename_type`](SyncAppExt::rename_type) |
//! | changes what a value means | [`add_migration`](SyncAppExt::add_migration) |
//! | adds entities to the level | nothing, if the level's system uses [`sync_setup`](SyncAppExt::sync_setup) |
//! | removes a component, a resource or a state | [`retire`](QuorumAppExt::retire), with the type's name in snake case |
//!
//! [Updating a game](crate::guide::games#updating-a-game) lists all cases, and shows how to test an update.
//!
//! # Testing
//!
//! With the feature `playtest`, a test can run several complete apps in one process, without a network:
//!
//! ```
//! # #[cfg(feature = "playtest")] {
//! use bevy::prelude::*;
//! use bevy_quorum::{game::*, playtest::Party};
//! use std::time::Duration;
//!
//! #[derive(Component, Reflect)]
//! struct Tree;
//!
//! #[derive(Message, Reflect)]
//! struct Plant;
//!
//! /// Only the director gets these messages.
//! fn plant(mut wishes: MessageReader<FromPlayer<Plant>>, mut commands: Commands) {
//!     for _ in wishes.read() {
//!         commands.spawn((Tree, Synced));
//!     }
//! }
//!
//! let mut party = Party::new(7, |app| {
//!     app.sync::<Tree>().add_player_message::<Plant>().add_systems(Update, plant.run_if(is_director));
//! });
//! let [_, guest] = party.gather();
//! party.app(guest).world_mut().write_message(Plant);
//! party.run_for(Duration::from_secs(1));
//! assert_eq!(party.agree(|world| world.query::<&Tree>().iter(world).count()), 1);
//! # }
//! ```
//!
//! The [tutorial](crate::guide::tutorial) ports a single-player game step by step. [Writing a
//! game](crate::guide::games#the-directors-systems) covers menus, physics, and what guests see differently.

mod ahead;
mod arrivals;
mod checks;
mod commits;
mod directing;
mod direction;
mod extension;
mod following;
mod heroes;
mod messages;
pub(crate) mod names;
pub(crate) mod recognition;
mod revert;
mod rules;
mod setup;
mod states;
mod updates;
mod values;

pub use crate::{realtime::watch::Unsynced, state::types::synced_types::Synced};
pub use checks::{Mistake, SyncReport};
pub use commits::{FramesTakenBack, ShowFrames, SyncCommandsExt};
pub use directing::movement::Unstreamed;
pub use extension::SyncAppExt;
pub use messages::{effects::SyncedOnce, inbox::FromPlayer, posting::PLAYER_MESSAGE_BYTES_MAX};

use crate::{
    realtime::{RealtimeAppExt, StreamSystems, overruling, tokens, watch},
    replicate::{self, BeforeExit, DirectionHooks, QuorumAppExt, QuorumSystems, phase},
    state::{
        Access, Delivered, Delta, FindByToken, Portable, SharedChildOf, SiblingRank, Stamp, StateRegistry, ValueType,
    },
};
use bevy_app::{FixedMain, prelude::*};
use bevy_ecs::prelude::*;
use bevy_reflect::{FromReflect, Reflectable};
use directing::{activity, collisions, journal};
use following::playback;
use messages::{inbox, post};
use std::time::Duration;
use updates::OwnVersion;
use values::{codec::Codec, resources, shape::Shape};

/// A type that can be synced. Every type with `#[derive(Reflect)]` implements this trait.
///
/// Other players' apps and stored worlds identify the type by its name, without its module, and by its fields.
///
/// - An `Entity` field refers to the same shared entity in every app.
/// - A `Handle` field refers to the asset with the same path in every app.
/// - A field with `#[reflect(ignore)]` stays local. In other apps, it starts with its default value. In a
///   [hero](SyncAppExt::sync_hero), it starts with the value that the hero's model has.
///
/// When an update of the game opens a stored world, the stored values are converted by the names of their fields and
/// variants. A new field starts with its default if the struct or the field's type has `#[reflect(Default)]`, and
/// otherwise as zero or empty. For other changes, see [Updating the game](self#updating-the-game).
#[diagnostic::on_unimplemented(message = "`{Self}` can't be synced", note = "add `#[derive(Reflect)]` to it")]
pub trait SyncedValue: Reflectable + FromReflect {}

#[diagnostic::do_not_recommend]
impl<T: Reflectable + FromReflect> SyncedValue for T {}

/// How long the director waits after a commit before it commits changed values again. The default is 100 ms. Insert
/// this resource to change it.
///
/// While a synced `Transform` moves, the director commits three times as often. The director doesn't wait at all after
/// a frame that spawns or despawns a synced entity, triggers a synced event, changes a synced state, or answers a
/// player's message.
#[derive(Resource, Clone, Copy, Debug, PartialEq, Eq)]
pub struct SyncInterval(pub Duration);

impl SyncInterval {
    /// Returns the time between two deltas while a transform moves, in seconds.
    fn for_movement(self) -> f64 {
        self.0.as_secs_f64() / 3.0
    }
}

impl Default for SyncInterval {
    fn default() -> Self {
        Self(Duration::from_millis(100))
    }
}

/// The system sets in which syncing begins and ends each frame.
///
/// Systems in `Update` and `FixedUpdate` run between the two sets anyway. If one of your [rules](self) runs in
/// `PreUpdate`, order it after `SyncSystems::Begin`. If it runs in `Last`, order it before `SyncSystems::End`.
#[derive(SystemSet, Debug, Clone, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum SyncSystems {
    /// Runs in `PreUpdate`. It undoes the frames that the room hasn't accepted, and delivers the players' messages to
    /// the director.
    Begin,
    /// Runs in `Last`. In the director, it commits the frame's changes. In other apps, it undoes the app's own changes
    /// to synced values. In every app, it sends the player's messages.
    End,
}

struct SyncPlugin;

impl Plugin for SyncPlugin {
    fn build(&self, app: &mut App) {
        let hooks = DirectionHooks {
            before_report: direction::before_report,
            is_early: playback::is_early,
            before_changes: direction::before_changes,
            before_command: rules::resumption::note_command,
            after_delta: direction::after_delta,
        };
        app.add_director()
            .replicate::<Synced>()
            .replicate::<SharedChildOf>()
            .replicate::<Delta>()
            .replicate::<post::Unread>()
            .replicate::<Delivered>()
            .replicate_resource::<Stamp>()
            .add_command(post::store)
            .insert_resource(hooks)
            .insert_resource(FindByToken(tokens::find_in_field))
            .init_resource::<SyncInterval>()
            .init_resource::<SyncReport>()
            .init_resource::<phase::AwaitsDirector>()
            .init_resource::<Codec>()
            .init_resource::<direction::Direction>()
            .init_resource::<arrivals::Arrivals>()
            .init_resource::<playback::Playback>()
            .init_resource::<journal::Journal>()
            .init_resource::<tokens::PassingTokens>()
            .init_resource::<collisions::Collisions>()
            .init_resource::<activity::Activity>()
            .init_resource::<resources::StartingValues>()
            .init_resource::<watch::Noticed>()
            .init_resource::<watch::Watchers>()
            .add_observer(resources::remember_start)
            .add_observer(revert::discard_on_leaving)
            .add_observer(direction::forget_on_leaving)
            .add_observer(watch::notice_spawn)
            .add_observer(watch::notice_despawn)
            .add_observer(journal::note_spawn)
            .add_observer(journal::note_owner)
            .add_observer(journal::note_despawn);
        overruling::plugin(app);
        updates::plugin(app);
        #[cfg(feature = "transform")]
        app.init_resource::<following::blend::Blend>();
        add_systems(app);

        let mut registry = app.world_mut().resource_mut::<StateRegistry>();
        registry.allow_deltas();
        let child_of = registry.by_name(SharedChildOf::NAME).expect("it has just been registered");
        watch::component::<ChildOf>(app, child_of);
        watch::waiting_streams(app);
    }
}

fn add_systems(app: &mut App) {
    let playing = (
        playback::begin_frame.before(replicate::queue_updates),
        playback::show_arrived.after(replicate::queue_updates).before(StreamSystems::Receive),
    );
    app.configure_sets(PreUpdate, SyncSystems::Begin.after(QuorumSystems::Apply).before(phase::follow))
        .configure_sets(Last, SyncSystems::End.before(StreamSystems::Sample))
        .add_systems(PreUpdate, playing.chain().in_set(QuorumSystems::Apply))
        .add_systems(PreUpdate, direction::begin_frame.in_set(SyncSystems::Begin))
        .add_systems(
            RunFixedMainLoop,
            direction::after_transitions.before(RunFixedMainLoopSystems::BeforeFixedMainLoop),
        )
        .add_systems(
            FixedMain,
            (
                inbox::before_fixed_step.before(FixedMain::run_fixed_main),
                inbox::after_fixed_step.after(FixedMain::run_fixed_main),
            ),
        )
        .add_systems(Last, (activity::notice_input, direction::end_frame).chain().in_set(SyncSystems::End))
        .add_systems(
            BeforeExit,
            direction::commit_before_exit.run_if(on_message::<AppExit>).before(StreamSystems::Sample),
        );
}

/// The library's own types can be synced only once the plugin is complete.
fn add_plugins(app: &mut App) {
    if !app.is_plugin_added::<SyncPlugin>() {
        app.add_plugins(SyncPlugin);
        app.sync::<SiblingRank>().sync::<Unstreamed>();
        messages::plugin(app);
        rules::plugin(app);
        checks::plugin(app);
    }
}

fn shape_of<T: SyncedValue>(app: &mut App) -> Shape {
    add_plugins(app);
    app.register_type::<T>();
    let types = app.world().resource::<AppTypeRegistry>().clone();
    let shape = Shape::of(T::type_info(), &types.read());
    app.world_mut().resource_mut::<Codec>().add(&shape, &types.read());
    shape
}

/// Returns the type's number, or `None` if it is synced already.
fn register<T: SyncedValue, A: Access + 'static>(
    app: &mut App,
    is_resource: bool,
    access: impl FnOnce(OwnVersion) -> A,
) -> Option<usize> {
    let shape = shape_of::<T>(app);
    let name = updates::name_for(app.world(), T::type_info());
    let version = shape.version();
    let opaque = ValueType::opaque::<T>(name, version, is_resource, access(OwnVersion { version, is_resource }));
    let kind = app.world_mut().resource_mut::<StateRegistry>().add_synced(opaque)?;
    if shape.has_entities() {
        app.world_mut().resource_mut::<watch::Watchers>().with_entities.insert(kind);
    }
    Some(kind)
}
