//! Removes what a room has put into the app, once the app leaves it.

use super::progress::{Progress, with};
use crate::{
    replicate::{
        Archive, Behind, Leader, Learner, Peers, Room, RoomState, SharedEntities, Voter,
        app_state::shared_state::{self, SharedState},
        commands::{prediction::Predictions, second_world::Building},
        inspect::LogTail,
        recording::{Playback, Recorder},
        side_channels::blobs::References,
    },
    room::Connection,
};
use bevy_ecs::prelude::*;

/// Cleans up after a room that was despawned, or removed from its entity.
pub(in crate::replicate) fn clean_up(removed: On<Remove<Room>>, mut commands: Commands) {
    let room = removed.entity;
    commands.queue(move |world: &mut World| {
        if world.get::<Room>(room).is_none() {
            clear(world, room);
            if let Ok(mut entity) = world.get_entity_mut(room) {
                entity.remove::<(RoomState, Connection, Progress, References)>();
            }
        }
    });
}

/// Ends a recording at once. The state machine goes on until its last state is stored.
pub(in crate::replicate) fn stop_recording(left: On<Discard<SharedState>>, states: Query<&SharedState>) {
    if let Ok(state) = states.get(left.entity) {
        state.lock().taps.recorder = None;
    }
}

/// Removes the state and the peers of a former room from its entity, and its resources from the app.
pub(in crate::replicate) fn clear(world: &mut World, room: Entity) {
    if let Ok(mut entity) = world.get_entity_mut(room) {
        entity.despawn_related::<Peers>();
    }
    if let Ok(mut entity) = world.get_entity_mut(room) {
        entity.remove::<(SharedState, SharedEntities, Archive, Voter, Learner, Leader)>();
        entity.remove::<(Predictions, Building, Recorder, Playback, Behind)>();
        #[cfg(feature = "webrtc")]
        entity.remove::<(crate::feed::Audience, crate::saved::SaveStatus, crate::saved::SaveProgress)>();
    }
    world.flush();
    with(world, room, |tail: &mut LogTail| *tail = LogTail::default());
    if let Some(mut references) = world.get_mut::<References>(room) {
        *references = References::default();
    }
    #[cfg(feature = "assets")]
    if let Some(rooms) = world.get_resource::<crate::replicate::side_channels::blob_assets::OpenRooms>() {
        rooms.forget_closed();
    }
    shared_state::choose_primary(world);
}
