//! Smooth movement, ownership, levels and prediction, for real-time games.
//!
//! A command takes a network round trip to commit, which is too slow for movement. So each moving entity has an
//! [`Owner`], the player whose app moves it. The owner *streams* the entity's position: it sends the values directly to
//! the other players many times a second, and their apps interpolate between them. The room's log decides only what
//! everybody has to agree on, such as who owns which entity. [Real-time games](crate::guide::realtime) is the guide to
//! this module.
//!
//! ```
//! # #[cfg(feature = "transform")] {
//! use bevy::prelude::*;
//! use bevy_quorum::game::*;
//!
//! /// Only this app's own ship is `Mine`. The others see it move smoothly.
//! fn fly(mut ship: Single<&mut Transform, With<Mine>>, time: Res<Time>) {
//!     ship.translation.x += 100.0 * time.delta_secs();
//! }
//!
//! App::new()
//!     .add_plugins(QuorumPlugins)
//!     .stream(Stream::transform_2d(2_048.0))
//!     .spawn_players(|_| Transform::default())
//!     .add_systems(Update, fly);
//! # }
//! ```
//!
//! | To … | use … |
//! |---|---|
//! | move something in every frame | [`stream`](RealtimeAppExt::stream), [`Stream`], [`Owner`], [`Mine`] |
//! | give each player an entity | [`spawn_players`](RealtimeAppExt::spawn_players), [`Player`], [`Away`] |
//! | hand an entity to another player | [`Ownership`], or insert another [`Owner`] in a handler. |
//! | ride a moving platform | [`RelativeTo`] |
//! | let one player's app move the monsters | [`Director`], [`Directed`], [`is_director`] |
//! | share the entities of a level that each app loads from a file | [`LoadLevel`], [`Placed`], [`Levels`], [`everybody_has_loaded`] |
//! | keep a ball moving when its owner leaves | [`Owner::adoptable`], [`Stale`] |
//! | jump to another place | Insert [`Teleport`] in the app, or write the component in a handler. |
//! | use less bandwidth | [`Stream::rate`], [`Stream::packed`], [`Stream::priority`], [`Focus`], [`StreamBudget`] |
//! | show a command before it is committed | [`predict`](RealtimeAppExt::predict), [`Predicted`] |
//!
//! Streams go directly from the owner to each other player, so they keep flowing while the room elects a new leader.
//! Nothing checks the values that a player streams for their own entities. Viewers, who may only watch, can't move
//! anything.

pub(crate) mod announce;
mod checkpoints;
pub(crate) mod completion;
mod couch;
mod director;
pub(crate) mod director_clock;
mod equipment;
pub(crate) mod extension;
mod fade;
mod frames;
mod last_places;
mod level;
mod line;
mod loaded;
mod loading;
pub(crate) mod orphans;
mod outgoing;
pub(crate) mod overruling;
mod ownership;
mod pace;
mod parking;
mod players;
mod receive;
mod sample;
mod send;
mod show;
mod shown_value;
mod stream;
mod streams;
mod succession;
mod taking;
pub(crate) mod timeline;
pub(crate) mod tokens;
mod track;
#[cfg(feature = "transform")]
pub(crate) mod transform;
pub(crate) mod watch;

pub use couch::Couch;
pub use director::{Directed, Directing, Director, is_director};
pub use frames::RelativeTo;
pub use level::{Levels, SharedLevel};
pub use loading::{LOADING_PATIENCE, LevelDiffers, LoadLevel, Placed, Scenery, everybody_has_loaded};
pub use overruling::{AfterRules, OverrulingSystems, RuleWrites};
pub(crate) use ownership::ANSWER_AGE_MAX;
pub use ownership::Stale;
pub use players::{Away, Player};
pub(crate) use players::{Fallen, FallenPlayers, lowest_free};
pub use show::WAITING_SAMPLES_MAX;
pub use shown_value::ShownValue;
pub use stream::{Focus, Stream, Teleport};
pub use streams::{StreamBudget, StreamStats, Streams};
pub use taking::{Ownership, Takeable};

pub use crate::{
    replicate::{
        app_state::moments::Departing,
        commands::prediction::{PREDICTIONS_MAX, Predicted, ProvisionalId},
    },
    state::{Held, Mine, Owner},
    wire::streams::{SAMPLE_BYTES_MAX, STREAMS_MAX},
};

use crate::{
    replicate::{self, BeforeExit, QuorumAppExt, QuorumSystems, commands::prediction::PredictedCommands},
    state::{Parked, Portable, SharedValue, StateRegistry, StreamCommand},
};
use bevy_app::prelude::*;
use bevy_ecs::{component::Mutable, prelude::*};
use std::{any::TypeId, borrow::BorrowMut, sync::Arc};

/// Methods of `App` that register a game's streams, players, predictions and levels.
pub trait RealtimeAppExt {
    /// Streams the component `T`. The [`Owner`] of a shared entity may then write the component in every frame, and the
    /// other apps show it interpolated. This also replicates `T` and `Owner`.
    ///
    /// ```
    /// # #[cfg(feature = "transform")] {
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::game::*;
    /// /// An entity is `Mine` in the app of its owner.
    /// fn fly(mut ships: Query<&mut Transform, With<Mine>>, time: Res<Time>) {
    ///     for mut ship in &mut ships {
    ///         ship.translation.x += 100.0 * time.delta_secs();
    ///     }
    /// }
    ///
    /// App::new().add_plugins(QuorumPlugins).stream(Stream::transform()).add_systems(Update, fly);
    /// # }
    /// ```
    ///
    /// Streamed values bypass the room's log. The owner also commits the value to the log once a second while it
    /// changes, and again when it has stopped changing. That value is called a *checkpoint*. Handlers, players who join
    /// later and restarted apps get the last checkpoint. If a handler writes the component, its value overrules the
    /// owner's, even if it equals the checkpoint.
    ///
    /// The owner's values are sent in `Last`, and the other apps write them in `PreUpdate`. If a system changes the
    /// component on another player's entity, the streamed value is restored in `PreUpdate` and after the fixed-timestep
    /// loop.
    ///
    /// Streams need an app that runs frames continuously. An app that sleeps between input events counts as
    /// [silent](Stale).
    ///
    /// # Panics
    /// Panics if `T` has a stream already, or if the app would have more than 64 streams.
    fn stream<T: Component<Mutability = Mutable> + SharedValue + Clone>(&mut self, stream: Stream<T>) -> &mut Self;

    /// Spawns a shared entity for each member who joins the room, except for viewers.
    ///
    /// The entity has a [`Player`], that member as its [fixed](Owner::fixed) owner, and the bundle that `components`
    /// returns. The bundle's components must be replicated or streamed. `components` runs in a handler, so it must give
    /// the same result in every app. A game that [syncs](crate::sync) usually calls
    /// [`sync_hero`](crate::sync::SyncAppExt::sync_hero) instead.
    ///
    /// ```
    /// # #[cfg(feature = "transform")] {
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::game::*;
    /// /// Local components are added in an observer, which runs in every app.
    /// fn add_sprite(added: On<Add<RoomPlayer>>, mut commands: Commands) {
    ///     commands.entity(added.entity).insert(Sprite::default());
    /// }
    ///
    /// App::new()
    ///     .add_plugins(QuorumPlugins)
    ///     .stream(Stream::transform())
    ///     .spawn_players(|player| Transform::from_xyz(50.0 * player.number as f32, 0.0, 0.0))
    ///     .add_observer(add_sprite);
    /// # }
    /// ```
    ///
    /// While the member is absent, the entity stays and has the marker [`Away`]. If a handler despawns the entity, the
    /// member gets a new one on joining again.
    ///
    /// # Panics
    /// Panics if the game has already called `spawn_players`, `sync_hero` or `one_per_player`.
    fn spawn_players<B: Bundle>(&mut self, components: fn(&Player) -> B) -> &mut Self;

    /// Predicts this player's own commands of type `C`: the app shows their effects in the next frame, without waiting
    /// until the room has committed them.
    ///
    /// ```
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::{prelude::*, realtime::*};
    /// # use serde::{Deserialize, Serialize};
    /// #[derive(Serialize, Deserialize, Portable)]
    /// struct Take { coin: SharedId }
    ///
    /// fn take(take: In<Decided<Take>>, mut room: RoomCommands) -> Result<(), Reject> {
    ///     room.despawn(take.coin);
    ///     Ok(())
    /// }
    ///
    /// App::new().add_plugins(QuorumPlugins).add_command(take).predict::<Take>();
    /// ```
    ///
    /// The app runs the command's handler on a second copy of the shared state, and runs it again after each commit
    /// until the command is decided. Entities that show a predicted change have the marker [`Predicted`]. If the room
    /// reaches a different result, the entities change to that result.
    ///
    /// - An entity that a prediction has spawned keeps its `Entity` if the committed command spawns the same types of
    ///   components, unless the app is catching up with the room at that time.
    /// - A predicted despawn really despawns the app's entity. If the command is rejected, the app spawns a new entity
    ///   in its place.
    /// - If a prediction makes this player the [`Owner`] of an entity, the entity becomes [`Mine`] at once.
    /// - A prediction changes the streamed components of an entity with an owner only if it also spawns that entity, or
    ///   gives it another parent or owner.
    /// - Events aren't predicted. They wait for the commit, including those of
    ///   [`RoomCommands::trigger`](crate::state::RoomCommands::trigger).
    /// - A command whose handler uses [random numbers](crate::state::Decided::random) isn't predicted.
    /// - At most 64 commands are predicted at once. Later commands are predicted when earlier ones have been decided.
    fn predict<C: Portable>(&mut self) -> &mut Self;

    /// Makes the room choose one player's app as the [`Director`], which owns all [`Directed`] entities, such as
    /// monsters. If that player leaves, another one takes over.
    ///
    /// The game also has to register at least one [stream](Self::stream). You don't need this call if the game
    /// [syncs](crate::sync), [allows taking](Self::allow_taking) or [shares levels](Self::share_levels).
    ///
    /// ```
    /// # #[cfg(feature = "transform")] {
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::game::*;
    /// fn move_monsters(mut monsters: Query<&mut Transform, (With<Directed>, With<Mine>)>, time: Res<Time>) {
    ///     for mut monster in &mut monsters {
    ///         monster.translation.x -= 20.0 * time.delta_secs();
    ///     }
    /// }
    ///
    /// App::new()
    ///     .add_plugins(QuorumPlugins)
    ///     .stream(Stream::transform())
    ///     .add_director()
    ///     .add_systems(Update, move_monsters.run_if(is_director));
    /// # }
    /// ```
    fn add_director(&mut self) -> &mut Self
    where
        Self: BorrowMut<App>,
    {
        add_once(self.borrow_mut(), director::DirectorPlugin);
        self
    }

    /// Lets several people play at one app. Each app sets their number with
    /// [`Room::set_couch_players`](crate::replicate::Room::set_couch_players), and the component [`Couch`] tells their
    /// entities apart.
    ///
    /// ```
    /// # #[cfg(feature = "transform")] {
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::game::*;
    /// fn add_second_player(room: Single<&Room>) -> Result {
    ///     room.set_couch_players(2)?;
    ///     Ok(())
    /// }
    ///
    /// App::new()
    ///     .add_plugins(QuorumPlugins)
    ///     .stream(Stream::transform())
    ///     .spawn_players(|_| Transform::default())
    ///     .allow_couch();
    /// # }
    /// ```
    ///
    /// # Panics
    /// Panics if it is called twice, or if the game hasn't yet called [`spawn_players`](Self::spawn_players),
    /// `sync_hero` or `one_per_player`.
    fn allow_couch(&mut self) -> &mut Self
    where
        Self: BorrowMut<App>,
    {
        couch::register(self.borrow_mut());
        self
    }

    /// Lets players take [`Takeable`] entities from each other with the system parameter [`Ownership`]. This also [adds
    /// a director](Self::add_director).
    ///
    /// ```
    /// # #[cfg(feature = "transform")] {
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::game::*;
    /// fn grab(ball: Single<Entity, With<Takeable>>, keys: Res<ButtonInput<KeyCode>>, mut ownership: Ownership) {
    ///     if keys.just_pressed(KeyCode::Space) {
    ///         ownership.take(*ball);
    ///     }
    /// }
    ///
    /// App::new().add_plugins(QuorumPlugins).stream(Stream::transform()).allow_taking().add_systems(Update, grab);
    /// # }
    /// ```
    fn allow_taking(&mut self) -> &mut Self
    where
        Self: BorrowMut<App>,
    {
        add_once(self.borrow_mut(), taking::TakingPlugin);
        self
    }

    /// Lets the room play levels that each app loads from its own files. The room shares only the entities that can
    /// change.
    ///
    /// Each app gets the event [`LoadLevel`] when it has to load a level. Give each entity that should be shared a
    /// [`Placed`] key, and mark the others as [`Scenery`]. A handler changes the level with [`Levels`].
    ///
    /// ```
    /// # #[cfg(feature = "transform")] {
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::game::*;
    /// fn load(load: On<LoadLevel>, mut commands: Commands) {
    ///     commands.spawn((Sprite::default(), Scenery));
    ///     commands.spawn((Sprite::default(), Takeable, Placed::key("ball")));
    ///     commands.queue(load.finish("version 1"));
    /// }
    ///
    /// App::new().add_plugins(QuorumPlugins).stream(Stream::transform()).share_levels().add_observer(load);
    /// # }
    /// ```
    ///
    /// This also calls [`allow_taking`](Self::allow_taking). If an app is in several rooms at once, it loads the levels
    /// of only one of them.
    fn share_levels(&mut self) -> &mut Self
    where
        Self: BorrowMut<App>,
    {
        add_once(self.borrow_mut(), loading::LevelsPlugin);
        self
    }
}

impl RealtimeAppExt for App {
    fn stream<T: Component<Mutability = Mutable> + SharedValue + Clone>(&mut self, stream: Stream<T>) -> &mut Self {
        add_once(self, StreamsPlugin);
        let kind = |app: &App| app.world().resource::<StateRegistry>().component(TypeId::of::<T>());
        if kind(self).is_none() {
            stream.replicate(self);
        }
        let kind = kind(self).expect("the type has just been registered");
        self.world_mut().resource_mut::<StateRegistry>().add_stream(kind, Arc::new(stream.clone()));
        watch::stream::<T>(self, kind);
        sample::add_systems(self, &stream);
        show::add_systems(self, stream);
        overruling::add_systems::<T>(self);
        self
    }

    fn spawn_players<B: Bundle>(&mut self, components: fn(&Player) -> B) -> &mut Self {
        add_once(self, StreamsPlugin);
        players::register(self, components);
        self
    }

    fn predict<C: Portable>(&mut self) -> &mut Self {
        Arc::make_mut(&mut self.world_mut().get_resource_or_init::<PredictedCommands>().0).insert(C::NAME);
        self
    }
}

/// The stages of streams in a frame.
#[derive(SystemSet, Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) enum StreamSystems {
    Receive,
    Show,
    Place,
    Impose,
    Sample,
}

/// What all streams share. Games without any don't pay for it.
struct StreamsPlugin;

pub(crate) fn add_once<P: Plugin>(app: &mut App, plugin: P) {
    if !app.is_plugin_added::<P>() {
        app.add_plugins(plugin);
    }
}

impl Plugin for StreamsPlugin {
    fn build(&self, app: &mut App) {
        replicate::add_event::<StreamCommand>(app);
        let stages = (StreamSystems::Receive, StreamSystems::Show, StreamSystems::Place, StreamSystems::Impose).chain();
        app.replicate::<Owner>()
            .replicate::<Parked>()
            .init_resource::<StreamBudget>()
            .add_observer(streams::begin)
            .add_observer(streams::end)
            .add_observer(streams::despawn_departing)
            .add_observer(checkpoints::note_committed)
            .add_observer(checkpoints::save_on_leaving)
            .add_observer(ownership::unmark)
            .add_observer(ownership::note_left)
            .configure_sets(PreUpdate, stages.in_set(QuorumSystems::Apply).after(replicate::queue_updates))
            .add_systems(PreUpdate, (receive::receive, ownership::review).chain().in_set(StreamSystems::Receive))
            .add_systems(Last, send::send.after(StreamSystems::Sample))
            .add_systems(
                BeforeExit,
                checkpoints::save_all
                    .in_set(StreamSystems::Sample)
                    .run_if(on_message::<AppExit>)
                    .before(replicate::leave_at_exit),
            );
    }
}
