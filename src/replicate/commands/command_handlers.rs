//! The events of committed commands.

use crate::{
    raft::{LogIndex, LogTime, NodeId, Serial},
    replicate::{Proposal, Restored},
    state::{CommandInfo, CommandValue, Envelope, Joined, Left, Portable, Tick},
};
use bevy_app::App;
use bevy_ecs::prelude::*;
use std::{any::TypeId, collections::BTreeMap, ops::Deref, sync::Arc};

/// Triggered on the room's entity, in every app, when a command has taken effect. Observers run after the command's
/// handler, so this is the place for sounds and effects.
///
/// [`Joined`], [`Left`] and [`Tick`] have this event too, with the same fields that their handlers see.
///
/// The event dereferences to the command, so `strike.damage` is short for `strike.value.damage`.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::prelude::*;
/// # use serde::{Deserialize, Serialize};
/// # #[derive(Serialize, Deserialize)]
/// # struct Strike { damage: u32 }
/// # impl Portable for Strike { const NAME: &'static str = "strike"; }
///
/// fn sound(strike: On<Committed<Strike>>) {
///     if !strike.replayed {
///         println!("{} strikes for {}", strike.author, strike.damage);
///     }
/// }
/// ```
#[derive(EntityEvent, Debug)]
pub struct Committed<T: Portable> {
    /// The room's entity.
    #[event_target]
    pub room: Entity,
    /// The command's index in the log, which is the same on every peer.
    pub index: LogIndex,
    /// The player who proposed the command.
    pub author: NodeId,
    /// The command's number among its author's commands.
    pub serial: Serial,
    /// The room's time when the leader added the command to the log. It is the same in every app.
    pub time: LogTime,
    /// Whether the app is catching up, because it has just entered the room or has missed many commands. Skip sounds
    /// and animations then.
    ///
    /// While this is `true`, the app's replicas may already show the effects of later commands. An app that is catching
    /// up gets no events for ticks, or for the commands that a [snapshot](crate::replicate::StateRestored) includes.
    pub replayed: bool,
    /// The command's [`Proposal`] if this app proposed it, and `None` in every other app.
    pub own: Option<Proposal>,
    /// The command itself.
    pub value: Arc<T>,
}

impl<T: Portable> Clone for Committed<T> {
    fn clone(&self) -> Self {
        Self { value: self.value.clone(), ..*self }
    }
}

impl<T: Portable> Deref for Committed<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

/// The fields of [`Committed`] that differ between apps.
#[derive(Clone, Copy)]
pub(in crate::replicate) struct CommandContext {
    pub room: Entity,
    pub replayed: bool,
    pub own: Option<Proposal>,
}

/// Triggers the events of commands, by command name.
#[derive(Resource)]
pub(in crate::replicate) struct CommandEvents(BTreeMap<&'static str, CommandEvent>);

#[derive(Clone, Copy)]
struct CommandEvent {
    committed: fn(&mut World, CommandValue, CommandInfo, CommandContext),
    restored: fn(&mut World, Envelope, Entity, Proposal),
}

impl Default for CommandEvents {
    /// These inputs have events even without a handler.
    fn default() -> Self {
        Self([CommandEvent::of::<Joined>(), CommandEvent::of::<Left>(), CommandEvent::of::<Tick>()].into())
    }
}

impl CommandEvent {
    fn of<T: Portable>() -> (&'static str, Self) {
        (T::NAME, Self { committed: trigger_committed::<T>, restored: trigger_restored::<T> })
    }
}

impl CommandEvents {
    /// # Panics
    /// Panics if another command has the same name, or if the command has a handler already.
    pub fn add<T: Portable>(&mut self) {
        assert!(TypeId::of::<T>() != TypeId::of::<Tick>(), "register the handler of `Tick` with `add_tick`");
        let is_shared = [TypeId::of::<Joined>(), TypeId::of::<Left>()].contains(&TypeId::of::<T>());
        assert!(
            is_shared || !self.0.contains_key(T::NAME),
            "two commands have the name {:?}; give each type its own name, and each command one handler",
            T::NAME
        );
        self.0.extend([CommandEvent::of::<T>()]);
    }

    /// Triggers the event of a command that took effect.
    pub fn trigger(world: &mut World, command: &str, value: CommandValue, info: CommandInfo, context: CommandContext) {
        if let Some(event) = world.resource::<Self>().0.get(command).copied() {
            (event.committed)(world, value, info, context);
        }
    }

    /// Reports a command that is waiting in the outbox although the app didn't know it.
    pub fn restore(world: &mut World, body: &[u8], room: Entity, proposal: Proposal) {
        if let Some(envelope) = Envelope::read(body)
            && let Some(event) = world.resource::<Self>().0.get(envelope.name).copied()
        {
            (event.restored)(world, envelope, room, proposal);
        }
    }
}

/// Gives one of the room's own commands the event [`Committed`].
pub(crate) fn add_event<T: Portable>(app: &mut App) {
    app.world_mut().get_resource_or_init::<CommandEvents>().add::<T>();
}

fn trigger_committed<T: Portable>(
    world: &mut World,
    value: CommandValue,
    CommandInfo { index, author, serial, time, .. }: CommandInfo,
    CommandContext { room, replayed, own }: CommandContext,
) {
    let value = value.downcast().expect("a command's handler and its event have the same type");
    world.trigger(Committed::<T> { room, index, author, serial, time, replayed, own, value });
    world.flush();
}

fn trigger_restored<T: Portable>(world: &mut World, envelope: Envelope, room: Entity, proposal: Proposal) {
    if let Some(value) = envelope.open_catching_panics::<T>() {
        world.trigger(Restored { room, proposal, value: Arc::new(value) });
        world.flush();
    }
}
