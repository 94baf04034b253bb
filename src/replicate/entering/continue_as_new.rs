//! Continues a room as a new one when too few members are left to form a majority.

use super::progress::Progress;
use crate::{
    blobs::Content,
    replicate::{
        Parent, Room, RoomState,
        app_state::{
            replicas,
            shared_state::{self, PrimaryRoom, SharedState},
        },
        commands::{pending::Pending, prediction},
    },
    room::{Request, RoomError, StartingPoint},
    state::{Change, StateRegistry, Store},
};
use bevy_ecs::prelude::*;

/// What a room hands over to the room that continues it.
pub(in crate::replicate) struct Inheritance {
    pub parent: Parent,
    pub start: StartingPoint,
    pub pending: Pending,
    /// The state that the app shows.
    pub shown: Store,
    /// The old room's latest commands, if the game keeps them.
    pub archive: Option<Content>,
}

/// Pauses the room `old` so that `new` can continue it. The app's copies don't change from then on.
///
/// # Errors
/// Returns an error if the room can't be continued, or if its state can't be encoded.
pub(in crate::replicate) fn begin(world: &mut World, old: Entity, new: Entity) -> Result<Inheritance, RoomError> {
    let cannot = |reason| Err(RoomError::NothingToContinue(reason));
    let Some((room, state)) = world.get::<Room>(old).zip(world.get::<SharedState>(old).cloned()) else {
        return cannot("it doesn't exist");
    };
    if !room.can_be_continued() || state.lock().is_restoring() {
        return cannot("its store holds commands that this app hasn't applied yet");
    }
    if !world.resource::<StateRegistry>().has_types() {
        return cannot("the app replicates no state");
    }
    let pending = room.pending().map(|pending| Pending::continuing(&pending));
    let Some((cluster, pending)) = room.invitation().map(|invitation| invitation.cluster).zip(pending) else {
        return cannot("it was never entered");
    };
    // From here on, the next frame resumes the old room unless it has a successor.
    pause(world, old, &state);
    let (shown, (index, time)) = (shared_state::store(world, old), state.lock().position());
    let parent = Parent { cluster, index };
    let (state, archive) = state.lock().encode_for_successor(shown.clone(), parent)?;
    if let Some(mut progress) = world.get_mut::<Progress>(old) {
        progress.successor = Some(new);
    }
    Ok(Inheritance { parent, start: StartingPoint { index, time, state }, pending, shown, archive })
}

/// Stops a state machine, and shows all that it has done. Otherwise, the app would propose commands again that took effect.
fn pause(world: &mut World, room: Entity, state: &SharedState) {
    state.lock().is_paused = true;
    state.lock().stop_skipping();
    crate::replicate::apply::show_waiting(world, room);
    world.get::<Room>(room).and_then(Room::shared).into_iter().for_each(|shared| shared.wake_app());
}

/// Returns whether a room is paused while its successor opens. The room resumes if the successor fails to open.
pub(in crate::replicate) fn is_paused(world: &World, room: Entity) -> bool {
    let successor = world.get::<Progress>(room).and_then(|progress| progress.successor);
    let successor = successor.and_then(|it| world.get::<Progress>(it).zip(world.get::<RoomState>(it)));
    successor.is_some_and(|(progress, state)| {
        progress.continues.is_some() && !matches!(state, RoomState::Failed(_) | RoomState::Closed)
    })
}

/// Lets the room go on that `failed` was to continue.
pub(in crate::replicate) fn resume(world: &World, failed: Entity) {
    let old = world.get::<Progress>(failed).and_then(|progress| world.get::<Room>(progress.continues.as_ref()?.0));
    old.and_then(Room::shared).into_iter().for_each(|shared| shared.wake_app());
}

/// Called once a room's store is open. If the room continues an old one, this despawns the old room and proposes its
/// unsettled commands again in the new room. Each command keeps its `Proposal`.
pub(in crate::replicate) fn finish(world: &mut World, room: Entity) {
    let Some((old, shown)) = world.get_mut::<Progress>(room).and_then(|mut progress| progress.continues.take()) else {
        return;
    };
    if let Some((new, former)) = world.get::<Room>(room).zip(world.get::<Room>(old)) {
        let inherited = new.pending().zip(former.pending()).map(|(mut new, mut former)| new.inherit(&mut former));
        for (proposal, body) in inherited.into_iter().flatten() {
            new.request(Request::Propose { ticket: proposal.0, body, lifetime: None });
        }
    }
    prediction::take_back(world, old);
    if shared_state::is_primary(world, old) {
        world.resource_mut::<PrimaryRoom>().0 = Some(room);
    }
    let changes = shown.changes_since(&shown.without_entities(), world.resource());
    let mut changes = changes.expect("the app has shown this state");
    changes.sort_by_key(Change::id);
    // The app may have despawned it already.
    world.get::<SharedState>(old).into_iter().for_each(|state| state.lock().state().arrange_for_app(&mut changes));
    let _ = world.try_despawn(old);
    world.flush();
    shared_state::choose_primary(world);
    replicas::show(world, room, &changes);
}
