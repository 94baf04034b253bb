//! The methods with which a game registers what it syncs.

use super::{
    SyncReport, SyncedValue, add_plugins, heroes, messages, setup, states, updates,
    values::{components, resources},
};
use crate::state::ReplaceComponent;
use bevy_app::App;
use bevy_ecs::{component::Mutable, prelude::*};
use bevy_state::state::FreelyMutableState;
use std::time::Duration;

/// Methods of `App` that register what a game syncs. The [module's page](crate::sync) shows a complete game.
///
/// One player's app, the *director*, runs the game's *rules*, which are the systems behind
/// [`run_if(is_director)`](crate::realtime::is_director). The other apps show what the rules do to the registered
/// types. Every method except [`keep_local`](Self::keep_local) also makes the room choose a director, so you don't have
/// to call [`add_director`](crate::realtime::RealtimeAppExt::add_director).
///
/// # Panics
/// The methods that register a type panic if another type has the same name, even in another module. An event or a
/// message can be registered only once.
pub trait SyncAppExt: std::borrow::BorrowMut<App> {
    /// Syncs a component on all entities that have the marker [`Synced`](super::Synced). When the director inserts,
    /// changes or removes the component, the other apps get that change.
    ///
    /// Components that you don't register stay local. Add those in an observer of a synced component, because observers
    /// run in every app.
    ///
    /// ```
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::game::*;
    /// #[derive(Component, Reflect)]
    /// #[require(Synced)]
    /// struct Berry;
    ///
    /// /// This runs in every app, so the sprite needn't be synced.
    /// fn add_sprite(added: On<Add<Berry>>, mut commands: Commands) {
    ///     commands.entity(added.entity).insert(Sprite::default());
    /// }
    ///
    /// App::new().add_plugins(QuorumPlugins).sync::<Berry>().sync::<Transform>().add_observer(add_sprite);
    /// ```
    ///
    /// A component that has a [stream](crate::realtime::RealtimeAppExt::stream) is synced even without this call. The
    /// director starts to stream the component when its value first changes, unless the director has spawned the entity
    /// with another player as its [`Owner`](crate::realtime::Owner).
    ///
    /// If `Transform` has a stream, `sync::<Transform>()` also shares the parts that the stream leaves out, such as the
    /// scale. If `Transform` is synced and has no stream, the other apps interpolate it between the director's frames.
    fn sync<T: Component<Mutability: ReplaceComponent<T>> + SyncedValue>(&mut self) -> &mut Self {
        components::register::<T>(self.borrow_mut());
        self
    }

    /// Syncs a resource. When the director inserts, changes or removes the resource, the other apps get that change.
    ///
    /// A new room starts with the value that its first director has. When an app leaves the room, the resource returns
    /// to the value that it had when the app entered.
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

    /// Syncs a Bevy state, so that every app follows the director's transitions. Initialise the state yourself, for
    /// example with `init_state`. This also syncs the state's `DespawnOnExit` and `DespawnOnEnter` components on synced
    /// entities.
    ///
    /// While the app is in a room, only the director's `NextState` has an effect. So keep each player's own screens and
    /// menus in another state, which isn't synced. `OnEnter` and `OnExit` systems run in every app.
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

    /// Syncs an event: when the director triggers the event, the other apps trigger it too. They do so in the same
    /// order as the director, relative to the spawns and despawns of that frame.
    ///
    /// Use synced events for sounds and effects, because an app can miss one. An app skips the event while it is
    /// catching up with the room, or if the event is more than 0.6 seconds late. [`set_lifetime`](Self::set_lifetime)
    /// changes that time. If no player may miss something, keep it in a synced component or resource.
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

    /// Syncs a Bevy message: when the director writes the message, the other apps write it too, after they have applied
    /// the changes of that frame. Read it with an ordinary `MessageReader`.
    ///
    /// Use synced messages for sounds and effects, because an app can miss one. An app skips the message while it is
    /// catching up with the room, or if the message is [late](Self::set_lifetime). For messages from a player to the
    /// director, use [`add_player_message`](Self::add_player_message).
    ///
    /// ```
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::game::*;
    /// #[derive(Message, Reflect)]
    /// struct Scored { points: u32 }
    ///
    /// /// The director's rules call `MessageWriter::<Scored>::write`, and this runs in every app.
    /// fn cheer(mut goals: MessageReader<Scored>) {
    ///     for goal in goals.read() {
    ///         info!("{} points!", goal.points);
    ///     }
    /// }
    ///
    /// App::new().add_plugins(QuorumPlugins).sync_message::<Scored>().add_systems(Update, cheer);
    /// ```
    fn sync_message<T: Message + SyncedValue>(&mut self) -> &mut Self {
        messages::events::register_message::<T>(self.borrow_mut());
        self
    }

    /// Lets players send a message to the director. Any app, including the director's, writes a `T` with a
    /// `MessageWriter`. The director reads it as a [`FromPlayer<T>`](super::FromPlayer), which also names the sender.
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
    ///
    /// The director reads each message once. Messages of one type from one player arrive in the order in which they
    /// were written. If the director's frame is undone, for example because the director has crashed, the next director
    /// reads that frame's messages again. So read the messages in every frame or in every fixed step, and keep their
    /// effects in synced values.
    ///
    /// - If the sender's app crashes, the messages of its last two frames may be lost.
    /// - In some [kinds of room](crate::guide::choosing), the effects of a message can be discarded later, if its
    ///   sender was in a group that was cut off from the other players.
    /// - If a rule answers a message by proposing a command, the command is committed after the message's other
    ///   effects. The command may be lost or repeated when the director changes.
    /// - An encoded message can have at most 4,000 bytes. A larger one isn't sent, and the app logs an error.
    /// - The messages of a viewer, and of an app that isn't in a room, are dropped.
    fn add_player_message<T: Message + SyncedValue>(&mut self) -> &mut Self {
        messages::posting::register_message::<T>(self.borrow_mut());
        self
    }

    /// Lets players send an event to the director. Any app triggers a `T`, and the director observes a
    /// [`FromPlayer<T>`](super::FromPlayer), which also names the sender. The guarantees and limits of
    /// [`add_player_message`](Self::add_player_message) hold for these events too.
    ///
    /// ```
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::game::*;
    /// #[derive(Event, Reflect)]
    /// struct Chop { tree: Entity }
    ///
    /// /// Any app calls `commands.trigger(Chop { tree })`, and this runs in the director.
    /// fn chop(chop: On<FromPlayer<Chop>>, mut commands: Commands) {
    ///     if let Ok(mut tree) = commands.get_entity(chop.value.tree) {
    ///         tree.try_despawn();
    ///     }
    /// }
    ///
    /// App::new().add_plugins(QuorumPlugins).add_player_event::<Chop>().add_observer(chop);
    /// ```
    fn add_player_event<T: Event + SyncedValue>(&mut self) -> &mut Self {
        messages::posting::register_event::<T>(self.borrow_mut());
        self
    }

    /// Sets how late a message or an event of type `T` may be before it is dropped.
    ///
    /// - A [player's message](Self::add_player_message) or [event](Self::add_player_event) has no lifetime by default,
    ///   so it waits for as long as it takes to reach the director. Set one for actions that make no sense when they
    ///   are late, such as a shot from before a lost connection. Choose a lifetime that is longer than a network round
    ///   trip.
    /// - A [synced event](Self::sync_event) or [message](Self::sync_message) has a lifetime of 0.6 seconds by default.
    ///
    /// ```
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::game::*;
    /// # use std::time::Duration;
    /// #[derive(Message, Reflect)]
    /// struct Shoot;
    ///
    /// let lifetime = Duration::from_millis(500);
    /// App::new().add_plugins(QuorumPlugins).add_player_message::<Shoot>().set_lifetime::<Shoot>(lifetime);
    /// ```
    fn set_lifetime<T: SyncedValue>(&mut self, lifetime: Duration) -> &mut Self {
        messages::set_lifetime::<T>(self.borrow_mut(), lifetime);
        self
    }

    /// Registers the system that builds the game's level. Use this in place of `add_systems(Startup, setup)`. Every app
    /// runs the system once it has entered the room.
    ///
    /// The [`Synced`](super::Synced) entities that the system spawns keep their local components, such as sprites, in
    /// every app. For that, the system has to spawn the same entities in the same order in every app.
    ///
    /// ```
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::game::*;
    /// #[derive(Component, Reflect)]
    /// struct Door { is_open: bool }
    ///
    /// fn build_level(mut commands: Commands) {
    ///     commands.spawn((Name::new("cellar door"), Door { is_open: false }, Sprite::default(), Synced));
    /// }
    ///
    /// App::new().add_plugins(QuorumPlugins).sync::<Door>().sync_setup(build_level);
    /// ```
    ///
    /// Everything that the system spawns is despawned when the app leaves the room or loads the level again. The system
    /// is the loader of the room's [level](crate::realtime::RealtimeAppExt::share_levels), so don't also observe
    /// [`LoadLevel`](crate::realtime::LoadLevel).
    ///
    /// **Give each synced entity a unique `Name`.** An update of the game may then add, move and change entities. A
    /// stored world recognises each entity by its `Name`, its components and its position, and gets the new entities
    /// and components. If the world can't tell two entities apart, it doesn't open, and the error asks for a
    /// [`Placed::key`](crate::realtime::Placed::key).
    fn sync_setup<M>(&mut self, setup: impl IntoSystem<(), (), M> + 'static) -> &mut Self {
        let app: &mut App = self.borrow_mut();
        add_plugins(app);
        let setup = app.register_system(setup);
        setup::register(app, setup);
        self
    }

    /// Gives every player a *hero*, which is the entity that the player controls, and [syncs](Self::sync) the component
    /// `T`.
    ///
    /// Spawn one entity with `T` as a single-player game would, in a system that runs in every app. The library
    /// disables that entity and uses it as a template, which is called the *model*. Each player gets a hero with clones
    /// of the model's components, children and observers, so the components have to implement `Clone`. Every hero also
    /// has the component [`RoomPlayer`](crate::realtime::Player), and the local player's hero has
    /// [`Mine`](crate::realtime::Mine).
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
    /// App::new()
    ///     .add_plugins(QuorumPlugins)
    ///     .sync_hero::<Knight>()
    ///     .stream(Stream::transform())
    ///     .add_systems(Startup, spawn_knight);
    /// ```
    ///
    /// - If `Transform` has a [stream](crate::realtime::RealtimeAppExt::stream), each player's app moves the hero that
    ///   is `Mine`. The director's rules write the hero's other synced components, and can move the hero too.
    /// - If the rules change a child of the hero, mark that child as [`Synced`](super::Synced) in the model.
    /// - To let a hero die, despawn it in a rule. [`respawn_hero`](super::SyncCommandsExt::respawn_hero) gives one
    ///   player a new hero. Spawning the model again gives a new hero to every player who has none.
    /// - To begin a round in which every player has a new hero, spawn the model in `OnEnter` of a [synced
    ///   state](Self::sync_state).
    /// - A hero has Bevy's `Disabled` component until its player's app has spawned the model, and while its player is
    ///   [`Away`](crate::realtime::Away). To keep such heroes in the game, use
    ///   [`one_per_player`](Self::one_per_player).
    ///
    /// # Panics
    /// Panics if the game has already called `sync_hero`, `one_per_player` or
    /// [`spawn_players`](crate::realtime::RealtimeAppExt::spawn_players).
    fn sync_hero<T: Component<Mutability: ReplaceComponent<T>> + SyncedValue + Clone>(&mut self) -> &mut Self {
        self.sync::<T>();
        heroes::register::<T>(self.borrow_mut(), heroes::WhileAbsent::Hidden);
        self
    }

    /// Gives every player a hero that stays in the game while its player is absent.
    ///
    /// Each hero is a clone of the entity that the game spawns with `T`, as described for
    /// [`sync_hero`](Self::sync_hero). There are three differences:
    ///
    /// - Heroes are never disabled. The hero of an absent player has the component [`Away`](crate::realtime::Away), and
    ///   your game decides what happens to it.
    /// - In a [lasting](crate::replicate::Room::lasting) room, the heroes that are alive stay when a new round begins.
    /// - `T` isn't synced unless you also call [`sync`](Self::sync).
    ///
    /// ```
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::game::*;
    /// #[derive(Component, Clone, Reflect)]
    /// struct Farmer { coins: u32 }
    ///
    /// fn spawn_farmer(mut commands: Commands) {
    ///     commands.spawn((Farmer { coins: 10 }, Sprite::default()));
    /// }
    ///
    /// fn game(app: &mut App) {
    ///     app.sync::<Farmer>().one_per_player::<Farmer>().add_systems(Startup, spawn_farmer);
    /// }
    /// ```
    ///
    /// # Panics
    /// Panics if the game has already called `one_per_player`, `sync_hero` or
    /// [`spawn_players`](crate::realtime::RealtimeAppExt::spawn_players).
    fn one_per_player<T: Component + Clone>(&mut self) -> &mut Self {
        add_plugins(self.borrow_mut());
        heroes::register::<T>(self.borrow_mut(), heroes::WhileAbsent::Shown);
        self
    }

    /// Declares that a component, a resource, a state, an event or a message is local on purpose, so that development
    /// builds don't [report](SyncReport) it as a mistake.
    ///
    /// This only silences the warning, and doesn't stop a type from being synced. If `T` is synced, the call silences
    /// the warning about its fields with `#[reflect(ignore)]`.
    ///
    /// ```
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::game::*;
    /// /// The rules can compute this again at any time, so the next director doesn't need it.
    /// #[derive(Resource, Default)]
    /// struct PathCache(Vec<Vec2>);
    ///
    /// App::new().add_plugins(QuorumPlugins).init_resource::<PathCache>().keep_local::<PathCache>();
    /// ```
    fn keep_local<T: 'static>(&mut self) -> &mut Self {
        let app: &mut App = self.borrow_mut();
        app.world_mut().get_resource_or_init::<SyncReport>().keep_local(std::any::type_name::<T>());
        self
    }

    /// Declares that an update has renamed the synced type `T`, so that existing worlds still open.
    ///
    /// `first_name` is the Rust name, without its module, that the type had when worlds first stored it. Other players'
    /// apps and stored worlds keep using that name, so keep this call in all later releases.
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

    /// Declares that an update has renamed a field or a variant of `T` from `former` to `now`, so that it keeps its
    /// stored values.
    ///
    /// `T` is a synced type, or a type that a synced type contains. The fields of a tuple struct are called `"0"`,
    /// `"1"` and so on. If a field has had several names, call this once for each former name.
    ///
    /// ```
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::game::*;
    /// /// The first release had `struct Bag { wood: u32 }`.
    /// #[derive(Component, Reflect)]
    /// struct Bag { timber: u32 }
    ///
    /// App::new().add_plugins(QuorumPlugins).sync::<Bag>().rename_field::<Bag>("wood", "timber");
    /// ```
    ///
    /// # Panics
    /// Panics if `T` has no field or variant that is called `now`.
    fn rename_field<T: SyncedValue>(&mut self, former: &'static str, now: &'static str) -> &mut Self {
        updates::rename_field::<T>(self.borrow_mut(), former, now);
        self
    }

    /// Declares that an update has removed the field `former` from `T`, and that its stored values may be dropped.
    ///
    /// You need this only if the update also adds a similar field to `T`. The library then can't tell whether the field
    /// was renamed, so a stored world doesn't open until you call either this method or
    /// [`rename_field`](Self::rename_field).
    ///
    /// ```
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::game::*;
    /// /// The first release had `struct Bag { wood: u32 }`. Wood must not turn into gems.
    /// #[derive(Component, Reflect)]
    /// struct Bag { gems: u32 }
    ///
    /// App::new().add_plugins(QuorumPlugins).sync::<Bag>().retire_field::<Bag>("wood");
    /// ```
    fn retire_field<T: SyncedValue>(&mut self, former: &'static str) -> &mut Self {
        updates::retire_field::<T>(self.borrow_mut(), former);
        self
    }

    /// Registers a function that converts stored values after an update has changed the meaning or the structure of
    /// `T`.
    ///
    /// `Former` is a copy of the old definition of `T`, under any name. `T` is a synced type, a synced state, or a type
    /// that one of them contains. It may belong to another crate.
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
    /// `migrate` has to give the same result in every app. It can copy and compare an `Entity` of the former value, but
    /// can't use that `Entity` to look anything up.
    ///
    /// # Panics
    /// Panics if `Former` and `T` have the same fields, because a stored value could then be of either type. Rename one
    /// of the new fields.
    fn add_migration<Former: SyncedValue, T: SyncedValue>(
        &mut self,
        migrate: impl Fn(Former) -> T + Send + Sync + 'static,
    ) -> &mut Self {
        updates::add_migration(self.borrow_mut(), migrate);
        self
    }

    /// Sets the *edition* of this build, which is its number among the game's releases. The default is zero. Raise the
    /// number with each release.
    ///
    /// A build never converts the values that a higher edition has stored. So a friend who hasn't updated can't open a
    /// newer world and drop its new fields. Without editions, an old build notices that it is outdated only if it has
    /// played the same world before the newer build did.
    ///
    /// ```
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::game::*;
    /// App::new().add_plugins(QuorumPlugins).set_edition(2);
    /// ```
    fn set_edition(&mut self, edition: u32) -> &mut Self {
        updates::set_edition(self.borrow_mut(), edition);
        self
    }
}

impl SyncAppExt for App {}
