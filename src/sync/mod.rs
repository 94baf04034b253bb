//! Ordinary systems write shared state: write the game as if one player were the server, and it survives that player.
//!
//! One player's app is the *director*. Its systems spawn, change and despawn [`Synced`] entities, resources and states, and the
//! room commits the results. They needn't be deterministic. If the director vanishes, another app goes on from the last
//! committed frame.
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
//! - The others see the director's frames whole and in order, on the same clock as its [streams](crate::realtime::Stream).
//!   [`ShowFrames`] says whether they wait for the commit.
//! - What another app does to synced things is taken back at the end of its frame. So a setup can run everywhere, and the
//!   first director's world counts.
//! - The *rules* are the systems behind [`run_if(is_director)`](crate::realtime::is_director). A successor's rules go on where the
//!   last director's have stopped, also with `Added` and `Changed`. A director whose rules don't run hands the job over.
//! - Development builds [report](SyncReport) what a game has forgotten to sync.
//! - A type can also be [replicated](crate::replicate::QuorumAppExt::replicate) for handlers. If a handler changes a value
//!   whose change by the director isn't committed yet, the handler wins, and the director's unconfirmed frames are taken back.
//! - Like shared resources, syncing follows only one of an app's rooms.
//!
//! The [tutorial](crate::guide::tutorial) takes a game through this step by step. [Writing a game](crate::guide::games) has the
//! details, such as what the other players see differently, and how to ship an update.

mod ahead;
mod arrivals;
mod checks;
mod commits;
mod directing;
mod direction;
mod following;
mod heroes;
mod messages;
mod names;
mod recognition;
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
pub use messages::{effects::SyncedOnce, inbox::FromPlayer, posting::PLAYER_MESSAGE_BYTES_MAX};

use crate::{
    realtime::{RealtimeAppExt, StreamSystems, overruling, tokens, watch},
    replicate::{self, BeforeExit, DirectionHooks, QuorumAppExt, QuorumSystems, phase},
    state::{
        Access, Delivered, Delta, FindByToken, Portable, ReplaceComponent, SharedChildOf, SiblingRank, Stamp,
        StateRegistry, ValueType,
    },
};
use bevy_app::{FixedMain, prelude::*};
use bevy_ecs::{component::Mutable, prelude::*};
use bevy_reflect::{FromReflect, Reflectable};
use bevy_state::state::FreelyMutableState;
use directing::{activity, collisions, journal};
use following::playback;
use messages::{inbox, post};
use std::time::Duration;
use updates::OwnVersion;
use values::{codec::Codec, components, resources, shape::Shape};

/// A type that derives `Reflect`. Peers and stores know it by its name without its module, and by its fields.
///
/// After an update, stored values are converted by the names of their fields and variants. A new field takes the default of a
/// type with `#[reflect(Default)]`, or else is zero or empty. For other changes, see [`SyncAppExt::add_migration`].
///
/// An `Entity` in it names the same shared entity in every app, and a `Handle` the asset with the same path. A field with
/// `#[reflect(ignore)]` stays local. It begins with its default, or with the model's value in a hero.
#[diagnostic::on_unimplemented(message = "`{Self}` can't be synced", note = "add `#[derive(Reflect)]` to it")]
pub trait SyncedValue: Reflectable + FromReflect {}

#[diagnostic::do_not_recommend]
impl<T: Reflectable + FromReflect> SyncedValue for T {}

/// How long the director waits after a commit before it commits changed values again. The default is 100 ms.
///
/// A moving `Transform` is sent three times as often. A frame with a spawn, a despawn, an event, a transition or an answer to a
/// message is sent at once.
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

/// Registers what the [director's](self) systems write and read. Each method also adds the director.
///
/// They panic if two types have the same name.
pub trait SyncAppExt: std::borrow::BorrowMut<App> {
    /// Syncs a component of [`Synced`] entities. Their other components stay local: add those in an
    /// observer of a synced one, which runs in every app.
    ///
    /// A component with a [stream](RealtimeAppExt::stream) is synced anyway. The director streams it from its first change on,
    /// unless it has spawned the entity with another [`Owner`](crate::realtime::Owner). Calling this as well shares the parts of a
    /// `Transform` that its stream leaves out. Without a stream, the others blend a `Transform` between the director's frames.
    ///
    /// ```
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::game::*;
    /// #[derive(Component, Reflect)]
    /// #[require(Synced)]
    /// struct Berry;
    ///
    /// /// This runs in every app, so the sprite needn't be synced.
    /// fn add_sprite(added: On<Add, Berry>, mut commands: Commands) {
    ///     commands.entity(added.entity).insert(Sprite::default());
    /// }
    ///
    /// App::new().add_plugins(QuorumPlugins).sync::<Berry>().sync::<Transform>().add_observer(add_sprite);
    /// ```
    fn sync<T: Component<Mutability: ReplaceComponent<T>> + SyncedValue>(&mut self) -> &mut Self {
        components::register::<T>(self.borrow_mut());
        self
    }

    /// Syncs a resource, including its insertion and removal. A new room begins with its first director's value. An app that
    /// leaves gets back the value with which it entered.
    ///
    /// ```
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::game::*;
    /// #[derive(Resource, Reflect, Default)]
    /// struct Clock(Timer);
    ///
    /// fn tick(mut clock: ResMut<Clock>, time: Res<Time>) {
    ///     clock.0.tick(time.delta());
    /// }
    ///
    /// App::new()
    ///     .add_plugins(QuorumPlugins)
    ///     .init_resource::<Clock>()
    ///     .sync_resource::<Clock>()
    ///     .add_systems(Update, tick.run_if(is_director));
    /// ```
    fn sync_resource<T: Resource<Mutability = Mutable> + SyncedValue>(&mut self) -> &mut Self {
        resources::register::<T>(self.borrow_mut());
        self
    }

    /// Syncs a state that the game has initialised, and the `DespawnOnExit` and `DespawnOnEnter` of synced entities.
    /// In a room, only the director's `NextState` counts, so keep menus in another state.
    ///
    /// ```
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::game::*;
    /// #[derive(States, Reflect, Clone, Debug, Default, PartialEq, Eq, Hash)]
    /// enum Round { #[default] Fight, Over }
    ///
    /// fn game(app: &mut App) {
    ///     app.init_state::<Round>().sync_state::<Round>();
    /// }
    /// ```
    fn sync_state<S: FreelyMutableState + SyncedValue>(&mut self) -> &mut Self {
        states::register::<S>(self.borrow_mut());
        self
    }

    /// Triggers the director's events in the other apps too, in their place among that frame's spawns and despawns. Use it
    /// for sounds and effects: an app that is catching up or [late](Self::set_lifetime) skips them.
    ///
    /// ```
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::game::*;
    /// #[derive(Event, Reflect)]
    /// struct Explosion { size: f32 }
    ///
    /// /// The director's rules call `commands.trigger(Explosion { size })`, and this runs in every app.
    /// fn shake(explosion: On<Explosion>) {
    ///     info!("the screen shakes by {}", explosion.size);
    /// }
    ///
    /// App::new().add_plugins(QuorumPlugins).sync_event::<Explosion>().add_observer(shake);
    /// ```
    fn sync_event<T: for<'a> Event<Trigger<'a>: Default> + SyncedValue>(&mut self) -> &mut Self {
        messages::events::register::<T>(self.borrow_mut());
        self
    }

    /// Writes the director's messages in the other apps too, as [`sync_event`](Self::sync_event) does for events.
    /// The others' `MessageReader`s get them at the end of their frame's
    /// changes.
    fn sync_message<T: Message + SyncedValue>(&mut self) -> &mut Self {
        messages::events::register_message::<T>(self.borrow_mut());
        self
    }

    /// Sends the messages that any player writes to the director, which gets a [`FromPlayer<T>`].
    ///
    /// The director reads each message once, and those of one player and type arrive in order. What a cut-off group has done can be
    /// discarded later, depending on the [kind of room](crate::guide::choosing). If a director's frame is taken back,
    /// the next director gets its messages again. So read them in every frame or fixed step, and keep their effects in synced values.
    /// A command that answers a message follows those effects, but may be lost or repeated when the director changes.
    ///
    /// ```
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::game::*;
    /// #[derive(Message, Reflect)]
    /// struct Buy { price: u32 }
    ///
    /// #[derive(Resource, Reflect, Default)]
    /// struct Gold(u32);
    ///
    /// /// Any app calls `MessageWriter::<Buy>::write`, and the director decides.
    /// fn buy(mut orders: MessageReader<FromPlayer<Buy>>, mut gold: ResMut<Gold>) {
    ///     for order in orders.read() {
    ///         gold.0 = gold.0.checked_sub(order.value.price).unwrap_or(gold.0);
    ///     }
    /// }
    ///
    /// App::new()
    ///     .add_plugins(QuorumPlugins)
    ///     .init_resource::<Gold>()
    ///     .sync_resource::<Gold>()
    ///     .add_player_message::<Buy>()
    ///     .add_systems(Update, buy.run_if(is_director));
    /// ```
    fn add_player_message<T: Message + SyncedValue>(&mut self) -> &mut Self {
        messages::posting::register_message::<T>(self.borrow_mut());
        self
    }

    /// Sends the events that any player triggers to the director, as [`add_player_message`](Self::add_player_message) does
    /// for messages.
    fn add_player_event<T: Event + SyncedValue>(&mut self) -> &mut Self {
        messages::posting::register_event::<T>(self.borrow_mut());
        self
    }

    /// Drops a player's message or event that the director can't read within this time, such as a shot from before a dropout.
    /// Without a lifetime, it waits for as long as it takes. Allow for a round trip.
    ///
    /// For a [synced event](Self::sync_event), this replaces the default of 0.6 seconds.
    fn set_lifetime<T: SyncedValue>(&mut self, lifetime: Duration) -> &mut Self {
        messages::set_lifetime::<T>(self.borrow_mut(), lifetime);
        self
    }

    /// Runs a start-up system as the room's [level](RealtimeAppExt::share_levels), once the app is inside. Its [`Synced`]
    /// entities then keep their local components in every app, so it has to spawn the same ones in the same order.
    ///
    /// An update may add, move and change them. A world recognises each by its `Name`, its components and its place, and gets the
    /// new entities and components. If it can't tell two apart, it doesn't open, and asks for a
    /// [`Placed::key`](crate::realtime::Placed::key). Unique names prevent that.
    ///
    /// All that it spawns is despawned when the app leaves or loads the level again. Don't also observe `LoadLevel`.
    fn sync_setup<M>(&mut self, setup: impl IntoSystem<(), (), M> + 'static) -> &mut Self {
        let app: &mut App = self.borrow_mut();
        add_plugins(app);
        let setup = app.register_system(setup);
        setup::register(app, setup);
        self
    }

    /// Syncs this component, and gives every player a *hero* like the entity that the game spawns with it.
    ///
    /// Spawn that entity as a single-player game would, in a system that runs in every app. It is disabled and becomes the
    /// *model*. Each hero is a [`Player`](crate::realtime::Player)'s entity with clones of the model's components, children and
    /// observers, so these have to be `Clone`. Mark a child as [`Synced`] if the rules change it.
    ///
    /// - Each player moves the hero that is [`Mine`](crate::realtime::Mine), if its `Transform` has a
    ///   [stream](RealtimeAppExt::stream). The rules write its other synced components, and can move it too.
    /// - A hero that the rules despawn is dead. Spawning the model again gives new heroes to all players who have none, and
    ///   [`respawn_hero`](SyncCommandsExt::respawn_hero) to one player.
    /// - Spawning the model in `OnEnter` of a [synced state](Self::sync_state) begins a round, in which everybody has a new hero.
    /// - A hero is `Disabled` until its player's app has the model, and while its player is [`Away`](crate::realtime::Away).
    ///
    /// ```
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::game::*;
    /// #[derive(Component, Clone, Reflect)]
    /// struct Knight { hearts: u32 }
    ///
    /// fn spawn_knight(mut commands: Commands) {
    ///     commands.spawn((Knight { hearts: 3 }, Sprite::default()));
    /// }
    ///
    /// App::new().add_plugins(QuorumPlugins).sync_hero::<Knight>().stream(Stream::transform()).add_systems(Startup, spawn_knight);
    /// ```
    ///
    /// # Panics
    /// Panics if the game [spawns players](RealtimeAppExt::spawn_players) already.
    fn sync_hero<T: Component<Mutability: ReplaceComponent<T>> + SyncedValue + Clone>(&mut self) -> &mut Self {
        self.sync::<T>();
        heroes::register::<T>(self.borrow_mut(), heroes::WhileAbsent::Hidden);
        self
    }

    /// Gives every player a hero as [`sync_hero`](Self::sync_hero) does, but never disables one. So the game decides what becomes
    /// of a hero that is [`Away`](crate::realtime::Away). In a [lasting](crate::replicate::Room::lasting) world, a new round
    /// keeps the living heroes. This doesn't sync the component.
    fn one_per_player<T: Component + Clone>(&mut self) -> &mut Self {
        add_plugins(self.borrow_mut());
        heroes::register::<T>(self.borrow_mut(), heroes::WhileAbsent::Shown);
        self
    }

    /// Says that a component, a resource, a state, an event or a message is local on purpose, so that development builds
    /// don't [report](SyncReport) it. For a synced type, this says the same about its ignored fields.
    fn keep_local<T: 'static>(&mut self) -> &mut Self {
        let app: &mut App = self.borrow_mut();
        app.world_mut().get_resource_or_init::<SyncReport>().keep_local(std::any::type_name::<T>());
        self
    }

    /// Lets worlds open that have a synced type under another name. `first_name` is the Rust name that the type had when worlds
    /// first stored it, without its module. Peers and stores go on using that name.
    ///
    /// ```
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::game::*;
    /// #[derive(Component, Reflect)]
    /// struct Backpack { timber: u32 }
    ///
    /// App::new().add_plugins(QuorumPlugins).sync::<Backpack>().rename_type::<Backpack>("Bag");
    /// ```
    fn rename_type<T: SyncedValue>(&mut self, first_name: &'static str) -> &mut Self {
        updates::rename_type::<T>(self.borrow_mut(), first_name);
        self
    }

    /// Gives a field or a variant the stored values of a former one. `T` is a synced type, or a type within one. The fields of a
    /// tuple struct are called `"0"`, `"1"` and so on. If a field has had several names, call this for each of them.
    ///
    /// # Panics
    /// Panics if `T` has no field or variant `now`.
    fn rename_field<T: SyncedValue>(&mut self, former: &'static str, now: &'static str) -> &mut Self {
        updates::rename_field::<T>(self.borrow_mut(), former, now);
        self
    }

    /// Says that a field is gone on purpose. A world asks for that if `T` also has a similar new field, which might be the same
    /// one with another name.
    fn retire_field<T: SyncedValue>(&mut self, former: &'static str) -> &mut Self {
        updates::retire_field::<T>(self.borrow_mut(), former);
        self
    }

    /// Converts stored values whose meaning or structure has changed. `T` is a synced type, a synced state, or a type within
    /// one, and may belong to another crate. `Former` is a copy of what `T` was, under any name.
    ///
    /// An `Entity` in the former value can be copied and compared, but not looked up. The function has to give the same result
    /// in every app.
    ///
    /// ```
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::game::*;
    /// #[derive(Component, Reflect)]
    /// struct Purse { cents: u32, owner: Entity }
    ///
    /// #[derive(Reflect)]
    /// struct PurseWithGold { gold: u32, owner: Entity }
    ///
    /// App::new()
    ///     .add_plugins(QuorumPlugins)
    ///     .sync::<Purse>()
    ///     .add_migration(|old: PurseWithGold| Purse { cents: 100 * old.gold, owner: old.owner });
    /// ```
    ///
    /// # Panics
    /// Panics if both types have the same fields, because nothing would tell their values apart.
    fn add_migration<Former: SyncedValue, T: SyncedValue>(
        &mut self,
        migrate: impl Fn(Former) -> T + Send + Sync + 'static,
    ) -> &mut Self {
        updates::add_migration(self.borrow_mut(), migrate);
        self
    }

    /// Numbers this build among the game's releases. Raise the number with each release. The default is zero.
    ///
    /// A build never converts the values of a higher edition, so a friend who hasn't updated can't drop their new fields. Without
    /// editions, a build can tell that it is outdated only if it has played the same world before the newer one.
    fn set_edition(&mut self, edition: u32) -> &mut Self {
        updates::set_edition(self.borrow_mut(), edition);
        self
    }
}

impl SyncAppExt for App {}

/// Where syncing surrounds the game's systems. Order a rule in `PreUpdate` or `Last` between them.
#[derive(SystemSet, Debug, Clone, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum SyncSystems {
    /// In `PreUpdate`: takes back what the room hasn't accepted, and delivers messages.
    Begin,
    /// In `Last`: commits the director's changes, takes back those of other apps, and sends messages.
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
