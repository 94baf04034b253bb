//! Registers a game's types with its app.

#[cfg(debug_assertions)]
use super::local_changes;
use super::{command_handlers::CommandEvents, whisper};
use crate::{
    compat::{HasStart, IntoHandler},
    state::{CommandHandler, HandlerParam, Portable, ReplaceComponent, SharedValue, StateRegistry, Tick, ValueType},
};
use bevy_app::App;
use bevy_ecs::prelude::*;
use std::time::Duration;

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
    /// Registers the handler of a command: the one function that carries out commands of type `T`.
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
    /// is an entry in the log, so use longer intervals than a frame: 100 ms are enough for most games.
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
    /// A new entity gets its components one by one, in the order in which the app registers them. An observer that
    /// needs several of them should observe the last one.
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
    /// entered first.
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
        self.world_mut().get_resource_or_init::<StateRegistry>().add_type(ValueType::component::<T>());
        #[cfg(debug_assertions)]
        local_changes::watch_component::<T>(self, T::NAME);
        self
    }

    fn replicate_as<T: Component<Mutability: ReplaceComponent<T>> + SharedValue>(
        &mut self,
        name: &'static str,
    ) -> &mut Self {
        self.world_mut().get_resource_or_init::<StateRegistry>().add_type(ValueType::foreign_component::<T>(name));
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
