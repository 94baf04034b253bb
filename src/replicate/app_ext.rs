//! Registers a game's types with its app.

#[cfg(debug_assertions)]
use super::app_state::local_changes;
use super::{app_state::states, commands::command_handlers::CommandEvents, side_channels::whisper};
use crate::{
    compat::{HasStart, IntoHandler},
    state::{CommandHandler, HandlerParam, Portable, ReplaceComponent, SharedValue, StateRegistry, Tick, ValueType},
};
use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_state::state::FreelyMutableState;
use std::{borrow::BorrowMut, time::Duration};

/// Registers a game's commands, state and whispers.
///
/// ```
/// use bevy_app::App;
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::prelude::*;
/// use serde::{Deserialize, Serialize};
///
/// #[derive(Serialize, Deserialize)]
/// struct Add(u32);
/// impl Portable for Add {
///     const NAME: &'static str = "add";
/// }
///
/// #[derive(Resource, Default, Serialize, Deserialize)]
/// struct Total(u32);
/// impl Portable for Total {
///     const NAME: &'static str = "total";
/// }
///
/// fn add(add: In<Decided<Add>>, mut total: ResMut<Total>) -> Result<(), Reject> {
///     total.0 = total.0.checked_add(add.value.0).or_reject("the total is full")?;
///     Ok(())
/// }
///
/// App::new().add_plugins(QuorumPlugins).replicate_resource::<Total>().add_command(add);
/// ```
pub trait QuorumAppExt {
    /// Registers the handler of a command: the one function that carries out commands of type `T`. Only
    /// [`Joined`](crate::state::Joined) and [`Left`](crate::state::Left) can have several.
    ///
    /// The handler is a [`CommandHandler`]. It runs on every peer, in log order, and may reject the command. It sees only
    /// the room's shared state; see [`HandlerParam`] for its parameters. If it returns an error or panics, the state
    /// stays as it was, on every peer alike. Effects that only this peer sees or hears belong in observers of
    /// `On<Committed<T>>`, which run after the handler.
    ///
    /// # Panics
    /// Panics if another command has the same name.
    fn add_command<T: Portable, M: ?Sized>(
        &mut self,
        handler: impl IntoHandler<T, M, Params: HandlerParam>,
    ) -> &mut Self;

    /// Registers a system that runs every time this much log time has passed, on every peer alike.
    ///
    /// It takes the same parameters as the handler of a command. Log time passes while the room has a leader. Each tick
    /// is an entry in the log, so use longer intervals than a frame: 100 ms are enough for most games. Several plugins
    /// can add ticks, and those with the same interval share one `Committed<Tick>` event.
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

    /// Registers a component of shared entities.
    ///
    /// Handlers spawn and change shared entities through [`RoomCommands`](crate::state::RoomCommands) and
    /// [`Shared`](crate::state::Shared). Every app in the room, now or later, gets a copy of each entity with its
    /// registered components. Observers of these components can add everything else, such as a sprite or a sound.
    /// Changes that the app makes to its copies don't reach the others; development builds warn about the first one.
    ///
    /// A copy gets all components of a command at once, so the first observer already sees all of them.
    ///
    /// If you register several instances of a generic type, their names include their arguments, as in `stat<Fire>`. So
    /// adding a second instance renames the first. Stored rooms then need [`replicate_as`](Self::replicate_as) with the
    /// plain name for it.
    ///
    /// # Panics
    /// Panics if another component or resource has the same name.
    fn replicate<T: Component<Mutability: ReplaceComponent<T>> + Portable>(&mut self) -> &mut Self;

    /// Registers a component of another crate under this name. Some of Bevy's components, such as `Transform`, need
    /// Bevy's feature `serialize`.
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

    /// Registers a shared resource.
    ///
    /// Every room starts with its default. The app has a copy, from the start on, which follows the room that it
    /// entered first. It has the default again once the app has left.
    ///
    /// A resource is sent as a whole each time it changes, so keep it small: use entities for lists of things. Its
    /// value must have only one encoding, so use a `BTreeMap` instead of a `HashMap`.
    ///
    /// # Panics
    /// Panics if another component or resource has the same name.
    fn replicate_resource<T: Resource + Portable + HasStart>(&mut self) -> &mut Self;

    /// Registers a type for [`Room::whisper`](super::Room::whisper) and `On<Whispered<T>>`.
    ///
    /// # Panics
    /// Panics if another whisper has the same name.
    fn add_whisper<T: Portable>(&mut self) -> &mut Self;

    /// Lets worlds open that contain a component or resource which the game no longer has. `name` is its former
    /// [`Portable::NAME`]. The stored values are ignored, and vanish with their entities.
    ///
    /// Without this, such a world fails to open, because it may as well be from a newer version of the game.
    fn retire(&mut self, name: &'static str) -> &mut Self
    where
        Self: BorrowMut<App>,
    {
        let app: &mut App = self.borrow_mut();
        app.world_mut().get_resource_or_init::<StateRegistry>().retire(name);
        self
    }

    /// Like Bevy's `register_required_components`, but also for handlers. Use it if both components are replicated.
    ///
    /// # Panics
    /// Panics where Bevy's method does.
    fn replicate_required<T: Component, R: Component + Default>(&mut self) -> &mut Self
    where
        Self: BorrowMut<App>,
    {
        let app: &mut App = self.borrow_mut();
        let world = app.register_required_components::<T, R>().world_mut();
        world.get_resource_or_init::<StateRegistry>().requirements.push(World::register_required_components::<T, R>);
        self
    }

    /// Lets players [pause the game for everybody](super::Room::set_paused).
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
    /// `in_state` then work in every app.
    ///
    /// The state follows once the app has [caught up](super::CaughtUp), and skips a value that lasts less than a frame. Call
    /// this after adding `DefaultPlugins`. In an app without them, it adds Bevy's `StatesPlugin`.
    ///
    /// Bevy enters the default state before there is a room. If handlers have written the resource by the time that the app
    /// catches up, it exits and enters that state again. `NextState` has no effect.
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
    fn replicate_state<S: FreelyMutableState + Resource + Portable + HasStart>(&mut self) -> &mut Self
    where
        Self: BorrowMut<App>,
    {
        self.replicate_resource::<S>().drive_state(S::clone)
    }

    /// Lets a part of a [shared resource](Self::replicate_resource) drive a Bevy state, like
    /// [`replicate_state`](Self::replicate_state). A newcomer doesn't enter the default state again, so let that be one whose
    /// setup needs nothing of the room.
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
    fn add_command<T: Portable, M: ?Sized>(
        &mut self,
        handler: impl IntoHandler<T, M, Params: HandlerParam>,
    ) -> &mut Self {
        self.world_mut().get_resource_or_init::<CommandEvents>().add::<T>();
        handler.register(self.world_mut());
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

    fn replicate_resource<T: Resource + Portable + HasStart>(&mut self) -> &mut Self {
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
