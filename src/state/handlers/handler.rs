//! Runs the handlers of commands.

use crate::state::{
    CommandInfo, Decided, Envelope, HandlerParam, OrReject, Portable, Reject, execution::carry_out::Occasion, panics,
    prediction::predicting::Predicting,
};
use bevy_ecs::{
    prelude::*,
    system::{System, SystemParamFunction},
};
use std::{
    any::Any,
    cell::Cell,
    sync::{Arc, atomic::Ordering},
};

/// The handler of a command: a function that takes `In<Decided<T>>` and any number of [`HandlerParam`]s, and returns
/// `Result<(), Reject>`.
pub trait CommandHandler<T, M>:
    SystemParamFunction<M, In = In<Decided<T>>, Out = Result<(), Reject>, Param: HandlerParam> + Clone
{
}

impl<T, M, F> CommandHandler<T, M> for F where
    F: SystemParamFunction<M, In = In<Decided<T>>, Out = Result<(), Reject>, Param: HandlerParam> + Clone
{
}

/// A decoded command, which the app's event contains too.
pub(crate) type CommandValue = Arc<dyn Any + Send + Sync>;

/// A command's handler in a room's world.
pub(crate) trait RunHandler: Send + Sync {
    /// Decodes and carries out a command. A panic rejects it.
    ///
    /// # Errors
    /// Returns the reason if the command is rejected.
    fn run(&mut self, world: &mut World, envelope: Envelope, info: CommandInfo) -> Result<NamedValue, Reject>;
}

/// A command's name and value.
pub(in crate::state) type NamedValue = (&'static str, CommandValue);

/// The system of a command's handler. The room owns it, so it survives a panic.
pub(in crate::state) struct HandlerOf<T: 'static>(Box<dyn System<In = In<Decided<T>>, Out = Result<(), Reject>>>);

impl<T: Portable> HandlerOf<T> {
    pub fn new<M: 'static>(function: impl CommandHandler<T, M>, world: &mut World) -> Self {
        let mut system = IntoSystem::into_system(function);
        system.initialize(world);
        Self(Box::new(system))
    }
}

impl<T: Portable> RunHandler for HandlerOf<T> {
    fn run(&mut self, world: &mut World, envelope: Envelope, info: CommandInfo) -> Result<NamedValue, Reject> {
        // A panic that got any further would make the room rebuild its whole state.
        let value = panics::catch(T::NAME, info, || envelope.open::<T>()).ok_or(Reject::PANICKED)?;
        if value.is_none() && envelope.version == T::VERSION {
            tracing::warn!(
                "`{}` can't be decoded at index {}; check its serde attributes, and that all builds have the same fields",
                std::any::type_name::<T>(),
                info.index
            );
        }
        let value = value.or_reject("this version of the game can't decode the command")?;
        let value = Arc::new(value);
        let CommandInfo { index, author, serial, time, handler, occasion: Occasion { is_carried, seed, .. }, .. } =
            info;
        // Each handler of the same input gets other random numbers.
        let randoms = Cell::new(u64::from(handler) << 32);
        let asked = world.get_resource::<Predicting>().map(|it| it.has_asked_for_randomness.clone());
        let decided = Decided {
            index,
            author,
            serial,
            time,
            value: value.clone(),
            is_carried,
            seed,
            randoms,
            asked: asked.clone(),
        };
        // Whether a value has changed since the handler's last run depends on when this peer restarted.
        self.0.set_last_run(world.change_tick());
        // The world is intact after a panic: handlers only change values, and these are restored from their bytes.
        let result = panics::catch(T::NAME, info, || self.0.run(decided, world));
        let result = result.unwrap_or_else(|| {
            // Otherwise, what it has borrowed would only be recorded after the next command.
            self.0.apply_deferred(world);
            tracing::error!("the handler of {:?} panicked at index {index}; the command is rejected", T::NAME);
            Ok(Err(Reject::PANICKED))
        });
        if asked.is_some_and(|asked| asked.load(Ordering::Relaxed)) {
            return Err(Reject::UNPREDICTABLE);
        }
        result.or_reject("the command's handler could not run")??;
        Ok((T::NAME, value))
    }
}
