//! Tells the log about the streamed components that an owner adds to its entities, or removes.

use super::{Mine, Streams, announce, stream::StreamOf, track::Streamable};
use crate::{
    replicate::{Room, SharedIn, app_state::moments::Moments},
    state::{OwnerCommand, SharedId},
    wire,
};
use bevy_ecs::{entity::EntityHashMap, prelude::*};

/// The `T` that a copy's entity has in the log. The app may have inserted another one before the copy gets its track.
#[derive(Component)]
pub(super) struct Logged<T: Streamable>(pub T);

type Differing<T> = Or<((With<T>, Without<Logged<T>>), (Without<T>, With<Logged<T>>))>;

pub(super) fn review<T: Streamable>(
    of: StreamOf<T>,
    rooms: Query<(Entity, &Room, &Streams, &Moments)>,
    differing: Populated<(Entity, &SharedId, &SharedIn, Option<&T>), (With<Mine>, Differing<T>)>,
    mut announced: Local<EntityHashMap<(bool, f64)>>,
    mut has_warned: Local<bool>,
) {
    for (entity, room, streams, _) in rooms.iter().filter(|(.., moments)| moments.knows_owner_commands) {
        announced.retain(|_, (_, at)| streams.now < *at + announce::LIFETIME.as_secs_f64());
        let (mut values, mut is_complete) = (Vec::new(), true);
        for (copy, id, _, value) in differing.iter().filter(|it| it.2.0 == entity) {
            if announced.get(&copy).is_none_or(|(was_added, _)| *was_added != value.is_some()) {
                announced.insert(copy, (value.is_some(), streams.now));
                let mut encoded = Vec::new();
                let is_valid = value.is_none_or(|value| wire::encode_finite_onto(value, &mut encoded));
                is_complete &= is_valid;
                values.extend(is_valid.then(|| (*id, value.map(|_| encoded.into()))));
            }
        }
        let (layout, applied) = (of.registry.stream_layouts()[of.get().1], room.status().applied);
        is_complete &= announce::in_parts(room, &values, &|values| OwnerCommand::Equip {
            layout,
            applied,
            values: values.to_vec(),
        });
        if !is_complete && !std::mem::replace(&mut *has_warned, true) {
            tracing::warn!(
                "the others don't get an added {:?}: it has a number that isn't finite, or doesn't fit into a command",
                of.stream().name()
            );
        }
    }
}
