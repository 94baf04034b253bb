//! Begins and ends this app's tenures as the director.

use super::{DECISION_PATIENCE, Direction, Directors, Handover, has_world, own_director, seconds, take_back};
use crate::{
    realtime::{Streams, orphans},
    replicate::{Room, app_state::shared_state::PrimaryRoom},
    state::{Mine, Stamp},
    sync::{
        ahead::Ahead,
        directing::{
            journal,
            tenure::{self, Ending, Tenure},
        },
        messages::{
            events,
            inbox::{self, Inbox},
        },
        rules::{
            resumption::Resumption,
            stalls::{self, Stall},
        },
    },
};
use bevy_ecs::prelude::*;

/// This comes at the end of a frame, so the app has entered the room's states without repeating their effects.
pub(super) fn take_over(world: &mut World, room: Entity, director: Entity) {
    take_back(world);
    if has_world(world) {
        if !resume_rules(world, room) {
            return;
        }
        events::forget_messages(world);
    }
    let Direction { tenures, last_director, has_watched, .. } = *world.resource();
    let Some((ahead, tenure)) = Ahead::begin(world, room).zip(Tenure::begin(world, room, director, tenures)) else {
        return;
    };
    if last_director.is_none_or(|(node, _)| node != tenure.node) {
        tracing::info!("this app is the director now");
    }
    inbox::open(world, room, &ahead.store, last_director, has_watched);
    *world.resource_mut() = Direction {
        tenure: Some(tenure),
        ahead: Some(ahead),
        tenures: tenures + 1,
        last_director,
        has_watched,
        ..Direction::default()
    };
    world.entity_mut(director).insert(Mine);
    tenure::commit(world, Ending::No);
}

/// Returns whether the rules can go on where the last director's have stopped. Preparing that takes a frame.
fn resume_rules(world: &mut World, room: Entity) -> bool {
    if !Resumption::is_needed(world) {
        return true;
    }
    let stamp: Stamp = *world.resource();
    let Some(resumption) = world.resource::<Direction>().resumption.filter(|resumption| resumption.after == stamp)
    else {
        let resumption = Resumption::begin(world);
        world.resource_mut::<Direction>().resumption = Some(resumption);
        return false;
    };
    resumption.finish(world, room);
    true
}

/// Passes the job on after a last delta. The undecided deltas stay, as they would in any other app.
pub(super) fn hand_over_if_due(world: &mut World) {
    let Some(tenure) = &world.resource::<Direction>().tenure else { return };
    let room = tenure.room;
    let Some((component, streams)) = world.get::<Room>(room).zip(world.get::<Streams>(room)) else { return };
    let relief = streams.relief(component).map(|heir| Handover { successor: Some(heir) });
    let Some(handover) = tenure.handover.or(relief).filter(|_| !tenure::is_halfway(world) && tenure::has_room(world))
    else {
        return;
    };
    let is_self = handover.successor.is_some() && handover.successor == component.status().node;
    let Some(successor) = streams.successor(component, handover.successor) else {
        if !is_self {
            tracing::warn!(
                "this app goes on directing, because the player who should take over isn't a running editor"
            );
        }
        world.resource_mut::<Direction>().tenure.iter_mut().for_each(|tenure| tenure.handover = None);
        return;
    };
    let reason = match tenure.handover {
        Some(_) => "the game has asked for that",
        None if world.resource::<Stall>().is_stalled => "its own menu or pause stops the rules",
        None => "its frames are much slower",
    };
    tracing::info!("this app hands the job of director to {successor}, because {reason}");
    tenure::commit(world, Ending::Yes);
    let until = seconds(world, room) + DECISION_PATIENCE;
    if end_tenure(world).is_some() {
        _ = world.run_system_cached_with(orphans::hand_over_direction, (room, successor));
        world.resource_mut::<Direction>().awaited = Some((None, until));
    }
}

pub(super) fn end_tenure(world: &mut World) -> Option<Tenure> {
    let tenure = world.resource_mut::<Direction>().tenure.take()?;
    if let Ok(mut director) = world.get_entity_mut(tenure.director) {
        director.remove::<Mine>();
    }
    journal::stop(world);
    inbox::close(world);
    inbox::hold_proposals(world, tenure.room, false);
    world.resource_mut::<Direction>().is_following = has_world(world);
    Some(tenure)
}

pub(super) fn review_succession(world: &mut World, directors: &mut Directors) {
    // Between two tenures and during a handover, a change of leader would only lengthen the pause.
    let has_job = world.resource::<PrimaryRoom>().0.is_some_and(|room| own_director(world, room, directors).is_some());
    let direction = world.resource::<Direction>();
    let is_directing = direction.is_directing();
    // A page can't tell its peers anything during a frame, and `OnEnter` is where games build their maps.
    let expects_long_frame = is_directing && (direction.is_in_transition || world.resource::<Inbox>().has_suspects());
    let primary = world.resource::<PrimaryRoom>().0;
    primary.into_iter().for_each(|room| stalls::review(world, room));
    let is_stalled = world.resource::<Stall>().is_stalled;
    let room = primary.and_then(|room| world.get_entity_mut(room).ok());
    if let Some(mut room) = room
        && let Ok((room, mut streams)) = room.get_components_mut::<(&Room, &mut Streams)>()
    {
        streams.review_succession(room, has_job, expects_long_frame, is_stalled);
    }
}
