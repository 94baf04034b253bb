//! Registers a game's types with its app.

#[cfg(debug_assertions)]
use super::app_state::local_changes;
use super::{app_state::states, commands::command_handlers::CommandEvents, side_channels::whisper};
use crate::state::{CommandHandler, Portable, ReplaceComponent, SharedValue, StateRegistry, Tick, ValueType};
use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_state::state::FreelyMutableState;
use std::{borrow::BorrowMut, time::Duration};

/// Methods of Bevy's `App` that register a game's commands, its shared components and resources, and its whispers.
///
/// Register the same types in every player's app, before it enters a room. To share what ordinary systems change
/// instead of writing handlers, see [`sync`](crate::sync).
///
/// ```
/// use bevy::prelude::*;
/// use bevy_quorum::game::*;
/// use serde::{Deserialize, Serialize};
///
/// #[derive(Resource, Default, Serialize, Deserialize, Portable)]
/// struct Total(u32);
///
/// #[derive(Serialize, Deserialize, Portable)]
/// struct Donate { coins: u32 }
///
/// fn donate(donate: In<Decided<Donate>>, mut total: ResMut<Total>) -> Result<(), Reject> {
///     total.0 = total.0.checked_add(donate.coins).or_reject("the total is full")?;
///     Ok(())
/// }
///
/// App::new().add_plugins(QuorumPlugins).replicate_resource::<Total>().add_command(donate);
/// ```
pub trait QuorumAppExt {
    /// Registers a command type `T` and its *handler*, which is the function that applies such a command to the shared
    /// state. Players send commands with [`Room::propose`](super::Room::propose).
    ///
    /// The handler takes `In<Decided<T>>` as its first parameter; see [`CommandHandler`]. Its other parameters can
    /// reach only the room's shared state; see [`HandlerParam`](crate::state::HandlerParam). Every app runs the
    /// handler, for the same commands in the same order, so it must be [deterministic](crate#writing-handlers). If it
    /// returns an error or panics, the command is rejected, and the state stays as it was in every app.
    ///
    /// Play sounds and effects in an observer of [`Committed<T>`](super::Committed), which runs after the handler.
    ///
    /// ```
    /// use bevy::prelude::*;
    /// use bevy_quorum::game::*;
    /// use serde::{Deserialize, Serialize};
    ///
    /// #[derive(Component, Serialize, Deserialize, Portable)]
    /// struct Coin { value: u32 }
    ///
    /// #[derive(Serialize, Deserialize, Portable)]
    /// struct TakeCoin { coin: SharedId }
    ///
    /// fn take_coin(take: In<Decided<TakeCoin>>, coins: Shared<&Coin>, mut room: RoomCommands) -> Result<(), Reject> {
    ///     coins.get(take.coin).or_reject("somebody was faster")?;
    ///     room.despawn(take.coin);
    ///     Ok(())
    /// }
    ///
    /// App::new().add_plugins(QuorumPlugins).replicate::<Coin>().add_command(take_coin);
    /// ```
    ///
    /// A command has exactly one handler. Only [`Joined`](crate::state::Joined) and [`Left`](crate::state::Left) can
    /// have several.
    ///
    /// # Panics
    /// Panics if another command has the same name.
    fn add_command<T: Portable, M: 'static>(&mut self, handler: impl CommandHandler<T, M>) -> &mut Self;

    /// Registers a handler that every app runs each time that `interval` has passed on the room's clock. The clock runs
    /// while the room has a leader.
    ///
    /// The handler takes `In<Decided<Tick>>`, and otherwise the same parameters as the handler of a
    /// [command](Self::add_command). Each tick is an entry in the room's log, so choose an interval that is longer than
    /// a frame: 100 ms is short enough for most games. Several plugins can add ticks. Ticks with the same interval
    /// share one `Committed<Tick>` event.
    ///
    /// ```
    /// use bevy_ecs::prelude::*;
    /// use bevy_quorum::prelude::*;
    /// # use bevy_app::App;
    /// # use serde::{Deserialize, Serialize};
    /// # use std::time::Duration;
    /// # #[derive(Component, Serialize, Deserialize)]
    /// # struct Enemy;
    /// # impl Portable for Enemy { const NAME: &'static str = "enemy"; }
    ///
    /// fn spawn_wave(wave: In<Decided<Tick>>, mut room: RoomCommands) -> Result<(), Reject> {
    ///     (0..wave.number.min(20)).for_each(|_| _ = room.spawn(Enemy));
    ///     Ok(())
    /// }
    ///
    /// App::new().add_plugins(QuorumPlugins).replicate::<Enemy>().add_tick(Duration::from_secs(10), spawn_wave);
    /// ```
    fn add_tick<M: 'static>(&mut self, interval: Duration, handler: impl CommandHandler<Tick, M>) -> &mut Self;

    /// Registers a component that shared entities can have.
    ///
    /// Handlers spawn and change shared entities through [`RoomCommands`](crate::state::RoomCommands) and
    /// [`Shared`](crate::state::Shared). Every app in the room, including those that join later, gets a *replica* of
    /// each shared entity: an ordinary Bevy entity with the registered components. Add everything else, such as a
    /// sprite or a sound, in an observer. A replica gets all the components from one command at once, so the first
    /// observer already sees all of them.
    ///
    /// ```
    /// use bevy::prelude::*;
    /// use bevy_quorum::game::*;
    /// use serde::{Deserialize, Serialize};
    ///
    /// #[derive(Component, Serialize, Deserialize, Portable)]
    /// struct Coin { value: u32 }
    ///
    /// fn show_coin(added: On<Add<Coin>>, mut commands: Commands) {
    ///     commands.entity(added.entity).insert(Sprite::from_color(Color::WHITE, Vec2::splat(16.0)));
    /// }
    ///
    /// App::new().add_plugins(QuorumPlugins).replicate::<Coin>().add_observer(show_coin);
    /// ```
    ///
    /// If an ordinary system changes a replica, the other players don't see that change. Development builds log a
    /// warning the first time it happens.
    ///
    /// If you register several instances of a generic type, their names include their arguments, as in `stat<Fire>`. So
    /// adding a second instance renames the first one. To keep stored rooms working, register the first one under its
    /// plain name with [`replicate_as`](Self::replicate_as).
    ///
    /// # Panics
    /// Panics if another component or resource has the same name.
    fn replicate<T: Component<Mutability: ReplaceComponent<T>> + Portable>(&mut self) -> &mut Self;

    /// Registers a component as [`replicate`](Self::replicate) does, but under a `name` that you choose. Use this for
    /// components of other crates, which don't implement [`Portable`].
    ///
    /// Some of Bevy's components, such as `Transform`, need Bevy's feature `serialize`.
    ///
    /// ```
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::prelude::*;
    /// # use serde::{Deserialize, Serialize};
    /// # #[derive(Component, Serialize, Deserialize)]
    /// # struct Position;
    /// App::new().add_plugins(QuorumPlugins).replicate_as::<Position>("position");
    /// ```
    ///
    /// # Panics
    /// Panics if another component or resource has the same name.
    fn replicate_as<T: Component<Mutability: ReplaceComponent<T>> + SharedValue>(
        &mut self,
        name: &'static str,
    ) -> &mut Self;

    /// Registers a shared resource. Handlers change it through `ResMut<T>`, and ordinary systems read the app's replica
    /// through `Res<T>`.
    ///
    /// Every room starts with the resource's `Default` value. The app has the resource even before it enters a room,
    /// and has the default value again after it has left. If the app is in several rooms, the resource follows the room
    /// that it entered first.
    ///
    /// ```
    /// use bevy::prelude::*;
    /// use bevy_quorum::game::*;
    /// use serde::{Deserialize, Serialize};
    ///
    /// #[derive(Resource, Default, Serialize, Deserialize, Portable)]
    /// struct Score(u32);
    ///
    /// fn show_score(score: Res<Score>) {
    ///     info!("the score is {}", score.0);
    /// }
    ///
    /// App::new()
    ///     .add_plugins(QuorumPlugins)
    ///     .replicate_resource::<Score>()
    ///     .add_systems(Update, show_score.run_if(resource_changed::<Score>));
    /// ```
    ///
    /// A resource is sent as a whole each time it changes, so keep it small, and use entities for lists of things.
    /// Equal values must encode to the same bytes, so use a `BTreeMap` instead of a `HashMap`.
    ///
    /// # Panics
    /// Panics if another component or resource has the same name.
    fn replicate_resource<T: Resource + Portable + Default>(&mut self) -> &mut Self;

    /// Registers a type for [`Room::whisper`](super::Room::whisper) and `On<Whispered<T>>`.
    ///
    /// # Panics
    /// Panics if another whisper has the same name.
    fn add_whisper<T: Portable>(&mut self) -> &mut Self;

    /// Declares that an update of the game has removed a component or resource, so that stored worlds and saves which
    /// contain it still open. `name` is the type's former [`Portable::NAME`], which by default is its Rust name in
    /// snake case.
    ///
    /// The stored values are ignored, and disappear with their entities. Without this call, such a world fails to open,
    /// because the unknown type could also come from a newer version of the game.
    ///
    /// If a type has only changed its fields, raise its version and [migrate](Portable::migrate) the old values
    /// instead. This update does both:
    ///
    /// ```
    /// use bevy::prelude::*;
    /// use bevy_quorum::{game::*, wire};
    /// use serde::{Deserialize, Serialize};
    ///
    /// /// In version 0, this was `struct Purse { gold: u32 }`.
    /// #[derive(Component, Serialize, Deserialize, Portable)]
    /// #[portable(version = 1, migrate = from_gold)]
    /// struct Purse { cents: u64 }
    ///
    /// fn from_gold(_version: u16, bytes: &[u8]) -> Option<Purse> {
    ///     let gold: u32 = wire::decode(bytes, 16).ok()?;
    ///     Some(Purse { cents: 100 * u64::from(gold) })
    /// }
    ///
    /// // The game no longer has its component `MagicBag`.
    /// App::new().add_plugins(QuorumPlugins).replicate::<Purse>().retire("magic_bag");
    /// ```
    fn retire(&mut self, name: &'static str) -> &mut Self
    where
        Self: BorrowMut<App>,
    {
        let app: &mut App = self.borrow_mut();
        app.world_mut().get_resource_or_init::<StateRegistry>().retire(name);
        self
    }

    /// Makes `R` a required component of `T`, both in the app and in the shared state that handlers see. Use it instead
    /// of Bevy's `register_required_components` if both components are replicated.
    ///
    /// # Panics
    /// Panics in the same cases as `App::register_required_components`.
    fn replicate_required<T: Component, R: Component + Default>(&mut self) -> &mut Self
    where
        Self: BorrowMut<App>,
    {
        let app: &mut App = self.borrow_mut();
        let world = app.register_required_components::<T, R>().world_mut();
        world.get_resource_or_init::<StateRegistry>().requirements.push(World::register_required_components::<T, R>);
        self
    }

    /// Lets players pause the game for everybody with [`Room::set_paused`](super::Room::set_paused).
    fn share_pause(&mut self) -> &mut Self
    where
        Self: BorrowMut<App>,
    {
        super::commands::pause::register(self.borrow_mut());
        self
    }

    /// Registers a type for [`Room::send_to`](super::Room::send_to) and [`On<Received<T>>`](super::Received).
    ///
    /// # Panics
    /// Panics if another message has the same name.
    fn add_private_message<T: Portable>(&mut self) -> &mut Self
    where
        Self: BorrowMut<App>,
    {
        whisper::register_message::<T>(self.borrow_mut());
        self
    }

    /// Registers a shared resource that is also a Bevy state. Handlers change it through `ResMut<S>`, and `OnEnter` and
    /// `in_state` then work in every app. Setting `NextState<S>` has no effect.
    ///
    /// Call this after adding `DefaultPlugins`. In an app without them, it adds Bevy's `StatesPlugin`.
    ///
    /// The Bevy state follows the resource once the app has [caught up](super::CaughtUp). It skips a value that lasts
    /// less than a frame. Bevy enters the default state before the app is in a room. If handlers have written the
    /// resource by the time that the app catches up, the app exits that state and enters the room's, even if both are
    /// the same.
    ///
    /// ```
    /// use bevy::prelude::*;
    /// use bevy_quorum::prelude::*;
    /// # use serde::{Deserialize, Serialize};
    /// # #[derive(Serialize, Deserialize, Portable)]
    /// # struct Start;
    /// # fn play_music() {}
    ///
    /// #[derive(States, Resource, Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, Portable)]
    /// enum Phase {
    ///     #[default]
    ///     Lobby,
    ///     Fight,
    /// }
    ///
    /// fn start(_: In<Decided<Start>>, mut phase: ResMut<Phase>) -> Result<(), Reject> {
    ///     *phase = Phase::Fight;
    ///     Ok(())
    /// }
    ///
    /// App::new()
    ///     .add_plugins(QuorumPlugins)
    ///     .replicate_state::<Phase>()
    ///     .add_command(start)
    ///     .add_systems(OnEnter(Phase::Fight), play_music);
    /// ```
    ///
    /// # Panics
    /// Panics if another component or resource has the same name.
    fn replicate_state<S: FreelyMutableState + Resource + Portable + Default>(&mut self) -> &mut Self
    where
        Self: BorrowMut<App>,
    {
        self.replicate_resource::<S>().drive_state(S::clone)
    }

    /// Makes a Bevy state follow one part of a [shared resource](Self::replicate_resource). `part` returns the state
    /// for a value of the resource.
    ///
    /// This works like [`replicate_state`](Self::replicate_state), except that an app which joins a room doesn't enter
    /// the default state a second time. So choose a default state whose `OnEnter` systems need nothing from the room.
    ///
    /// ```
    /// # use bevy::prelude::*;
    /// # use bevy_quorum::prelude::*;
    /// # use serde::{Deserialize, Serialize};
    /// # #[derive(States, Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
    /// # enum Phase { #[default] Lobby }
    /// #[derive(Resource, Default, Serialize, Deserialize, Portable)]
    /// struct Match { phase: Phase, round: u32 }
    ///
    /// App::new().add_plugins(QuorumPlugins).replicate_resource::<Match>().drive_state(|game: &Match| game.phase);
    /// ```
    fn drive_state<R: Resource + Default, S: FreelyMutableState>(&mut self, part: fn(&R) -> S) -> &mut Self
    where
        Self: BorrowMut<App>,
    {
        states::drive(self.borrow_mut(), part);
        self
    }
}

impl QuorumAppExt for App {
    fn add_command<T: Portable, M: 'static>(&mut self, handler: impl CommandHandler<T, M>) -> &mut Self {
        self.world_mut().get_resource_or_init::<CommandEvents>().add::<T>();
        self.world_mut().get_resource_or_init::<StateRegistry>().add_handler(handler);
        self
    }

    fn add_tick<M: 'static>(&mut self, interval: Duration, handler: impl CommandHandler<Tick, M>) -> &mut Self {
        self.world_mut().get_resource_or_init::<StateRegistry>().add_tick(interval, handler);
        self
    }

    fn replicate<T: Component<Mutability: ReplaceComponent<T>> + Portable>(&mut self) -> &mut Self {
        self.world_mut().get_resource_or_init::<StateRegistry>().add_component(ValueType::component::<T>());
        #[cfg(debug_assertions)]
        local_changes::watch_component::<T>(self, T::NAME);
        self
    }

    fn replicate_as<T: Component<Mutability: ReplaceComponent<T>> + SharedValue>(
        &mut self,
        name: &'static str,
    ) -> &mut Self {
        self.world_mut().get_resource_or_init::<StateRegistry>().add_component(ValueType::foreign_component::<T>(name));
        #[cfg(debug_assertions)]
        local_changes::watch_component::<T>(self, name);
        self
    }

    fn replicate_resource<T: Resource + Portable + Default>(&mut self) -> &mut Self {
        self.world_mut().get_resource_or_init::<StateRegistry>().add_type(ValueType::resource::<T>());
        #[cfg(debug_assertions)]
        local_changes::watch_resource::<T>(self, T::NAME);
        self.init_resource::<T>()
    }

    fn add_whisper<T: Portable>(&mut self) -> &mut Self {
        whisper::register::<T>(self);
        self
    }
}
