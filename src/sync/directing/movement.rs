//! Tells whether the director's frames move something, which decides when they are sent, and when the others show them.

use crate::{
    realtime::Streams,
    replicate::app_state::replicas,
    state::{Mine, StateRegistry, Step, ValueType},
    sync::{
        direction::Direction,
        watch::{self, Key, Search},
    },
};
use bevy_ecs::prelude::*;
use bevy_reflect::Reflect;

/// The others may still show a stream's movement for this many seconds after it has ended.
const AFTERMATH: f64 = 0.3;

/// Stops the director from streaming the components of one [`Synced`](crate::sync::Synced) entity, even though their
/// types have a [stream](crate::realtime::Stream). The marker itself is shared with all apps.
///
/// The entity's values are then sent exactly, and are committed together with the other changes of their frame, as in a
/// game without streams. That suits the pieces of a board game. The marker has no effect on an entity with an
/// [`Owner`](crate::realtime::Owner).
#[derive(Component, Reflect, Clone, Copy, Debug, Default)]
pub struct Unstreamed;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Movement {
    None,
    /// A transform that the others blend between deltas has changed.
    GoesOn,
    /// A streamed value has changed for the first time, so its stream has to begin.
    Begins,
}

fn is_transform(of: &ValueType) -> bool {
    #[cfg(feature = "transform")]
    return of.type_id == std::any::TypeId::of::<bevy_transform::components::Transform>();
    #[cfg(not(feature = "transform"))]
    {
        _ = of;
        false
    }
}

fn can_move(of: &ValueType) -> bool {
    of.stream.is_some() || is_transform(of)
}

pub(super) fn since_last_step(world: &mut World) -> Movement {
    let Direction { ahead: Some(ahead), since, .. } = world.resource() else { return Movement::None };
    let room = ahead.room;
    let search = Search::ChangedAfter(*since);
    let types = world.resource::<StateRegistry>().shared_types();
    let mut keys = Vec::new();
    watch::find_of_kinds(world, room, search, |kind| can_move(&types[kind]), &mut keys);

    let Some(ahead) = &world.resource::<Direction>().ahead else { return Movement::None };
    let mut movement = Movement::None;
    for Key { id, kind } in keys {
        let of = &*types[kind];
        if of.stream.is_none() && movement == Movement::GoesOn {
            continue;
        }
        let Some(entity) = replicas::find(world, room, id) else { continue };
        match &of.stream {
            Some(stream) if ahead.is_streamed(id, of) => {
                let is_open = movement == Movement::None && world.get::<Mine>(entity).is_some();
                if is_open && stream.has_other_rest(world, entity) {
                    movement = Movement::GoesOn;
                }
            }
            _ if !ahead.differs(world, entity, id, of) => {}
            Some(_) if world.get::<Unstreamed>(entity).is_none() => return Movement::Begins,
            _ => movement = Movement::GoesOn,
        }
    }
    movement
}

/// Returns whether the others have to show these steps as late as they show movement. A new entity may be about to move.
pub(super) fn is_shown_late(steps: &[Step], streams: &Streams, registry: &StateRegistry) -> bool {
    has_column(steps, registry, can_move) || streams.has_moved_within(AFTERMATH)
}

/// Returns whether these steps have transforms that no stream moves.
pub(super) fn is_blended(steps: &[Step], registry: &StateRegistry) -> bool {
    has_column(steps, registry, |of| is_transform(of) && of.stream.is_none())
}

fn has_column(steps: &[Step], registry: &StateRegistry, is_wanted: fn(&ValueType) -> bool) -> bool {
    steps.iter().flat_map(|step| step.known_columns(registry)).any(|(kind, _)| is_wanted(registry.get(kind)))
}
