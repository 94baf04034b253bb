//! Whispers: unreliable messages that are never logged. The newest wins.

use crate::{
    raft::{NodeId, Permission},
    room::ReceivedWhisper,
    state::{self, Portable},
    wire::{self, WHISPER_BYTES_MAX},
};
use bevy_app::App;
use bevy_ecs::prelude::*;
use std::collections::BTreeMap;

/// A whisper from another peer. Triggered on the room's entity. Whispers that arrive after a newer one are dropped.
///
/// ```
/// use bevy_ecs::prelude::*;
/// use bevy_quorum::prelude::*;
/// # use serde::{Deserialize, Serialize};
/// # #[derive(Serialize, Deserialize)]
/// # struct Aim { angle: f32 }
/// # impl Portable for Aim { const NAME: &'static str = "aim"; }
///
/// fn turn(aim: On<Whispered<Aim>>) {
///     println!("{} aims at {}", aim.from, aim.value.angle);
/// }
/// ```
#[derive(EntityEvent, Debug)]
pub struct Whispered<T: Portable> {
    /// The room.
    #[event_target]
    pub room: Entity,
    /// The node that sent it.
    pub from: NodeId,
    /// What that node may do. Viewers can whisper too, for example to show their cursors.
    pub permission: Permission,
    /// The value.
    pub value: T,
}

type Deliver = fn(&mut World, Entity, &ReceivedWhisper);

/// An app's whispers with their names, by kind.
#[derive(Resource, Default)]
pub(crate) struct Whispers(BTreeMap<u64, (&'static str, Deliver)>);

impl Whispers {
    /// Triggers a whisper's event. A whisper that this build doesn't know or can't decode is dropped, even if its
    /// decoder panics.
    pub fn deliver(&self, world: &mut World, room: Entity, whisper: &ReceivedWhisper) {
        if let Some((_, deliver)) = self.0.get(&whisper.kind) {
            deliver(world, room, whisper);
        }
    }

    #[cfg(feature = "playtest")]
    pub fn names(&self) -> impl Iterator<Item = &'static str> {
        self.0.values().map(|(name, _)| *name)
    }
}

pub(super) fn register<T: Portable>(app: &mut App) {
    let mut whispers = app.world_mut().get_resource_or_init::<Whispers>();
    let former = whispers.0.insert(state::kind::<T>(), (T::NAME, deliver::<T>));
    assert!(former.is_none(), "two whispers have the name {:?}; give each type its own", T::NAME);
}

fn deliver<T: Portable>(world: &mut World, room: Entity, whisper: &ReceivedWhisper) {
    let ReceivedWhisper { from, permission, body, .. } = whisper;
    // A page reloads once per source. Anybody can join with a published link again and again, so viewers count as one.
    let source = (T::NAME, permission.may_edit().then_some(from));
    if let Some(Ok(value)) = state::catch_decoding(source, || wire::decode::<T>(body, WHISPER_BYTES_MAX)) {
        world.trigger(Whispered { room, from: *from, permission: *permission, value });
        world.flush();
    }
}
