//! The events of committed commands.

use super::{Proposal, Restored};
use crate::{
    compat,
    raft::{LogIndex, LogTime, NodeId, Serial, Term},
    state::{CommandValue, Envelope, Portable, Reject},
};
use bevy_ecs::prelude::*;
use std::{collections::BTreeMap, ops::Deref, sync::Arc};

/// A command that took effect. Triggered on the room's entity, after the command's handler.
///
/// It dereferences to its value: `strike.damage` is `strike.value.damage`.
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
    /// The room.
    #[event_target]
    pub room: Entity,
    /// The command's index in the log, which is the same on every peer.
    pub index: LogIndex,
    /// The node that proposed it.
    pub author: NodeId,
    /// The command's number among its author's commands.
    pub serial: Serial,
    /// The log time at which the leader appended it, which is the same on every peer.
    pub time: LogTime,
    /// Whether the command was committed before this process entered the room. Skip sounds and animations then.
    ///
    /// A command that was committed while the app stalled is late, but not replayed.
    pub replayed: bool,
    /// The proposal that it came from, on the peer that made it.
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

/// The fields of [`Committed`] that don't depend on the command's type.
#[derive(Clone, Copy)]
pub(crate) struct CommandContext {
    pub room: Entity,
    pub term: Term,
    pub index: LogIndex,
    pub author: NodeId,
    pub serial: Serial,
    pub time: LogTime,
    pub replayed: bool,
    pub own: Option<Proposal>,
}

/// Triggers the events of commands, by command name.
#[derive(Resource, Default)]
pub(crate) struct CommandEvents(BTreeMap<&'static str, CommandEvent>);

struct CommandEvent {
    committed: fn(&mut World, CommandValue, CommandContext) -> Result<(), Reject>,
    restored: fn(&mut World, Envelope, Entity, Proposal),
}

impl CommandEvents {
    /// # Panics
    /// Panics if another command has the same name.
    pub fn add<T: Portable>(&mut self) {
        let event = CommandEvent { committed: trigger_committed::<T>, restored: trigger_restored::<T> };
        let former = self.0.insert(T::NAME, event);
        assert!(former.is_none(), "two commands have the name {:?}; give each type its own", T::NAME);
    }

    /// Triggers the event of a command that took effect.
    ///
    /// # Errors
    /// Returns the reason if the command has a handler in the app's frame, which rejects it.
    pub fn trigger(
        &self,
        world: &mut World,
        command: &str,
        value: CommandValue,
        context: CommandContext,
    ) -> Result<(), Reject> {
        self.0.get(command).map_or(Ok(()), |event| (event.committed)(world, value, context))
    }

    /// Reports a command from an earlier process that is still waiting in the outbox.
    pub fn restore(&self, world: &mut World, body: &[u8], room: Entity, proposal: Proposal) {
        if let Some(envelope) = Envelope::read(body)
            && let Some(event) = self.0.get(envelope.name)
        {
            (event.restored)(world, envelope, room, proposal);
        }
    }
}

fn trigger_committed<T: Portable>(
    world: &mut World,
    value: CommandValue,
    context: CommandContext,
) -> Result<(), Reject> {
    let CommandContext { room, index, author, serial, time, replayed, own, .. } = context;
    let value = value.downcast().expect("a command's handler and its event have the same type");
    let committed = Committed::<T> { room, index, author, serial, time, replayed, own, value };
    compat::run_frame_handler(world, &committed)?;
    world.trigger(committed);
    world.flush();
    Ok(())
}

fn trigger_restored<T: Portable>(world: &mut World, envelope: Envelope, room: Entity, proposal: Proposal) {
    if let Some(value) = envelope.open_catching_panics::<T>() {
        world.trigger(Restored { room, proposal, value: Arc::new(value) });
        world.flush();
    }
}
