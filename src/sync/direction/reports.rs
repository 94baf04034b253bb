//! Follows what the room reports: committed changes, and its decisions about deltas.

use super::{Direction, follow_ahead, settled_room, take_back};
use crate::{
    replicate::{app_state::shared_state::PrimaryRoom, commands::prediction},
    state::{self, Change, Delta, DeltaOutcome, Portable, StateRegistry},
    sync::{
        directing::{activity, tenure::Tenure},
        following::playback,
        heroes,
        messages::inbox,
        rules::resumption::HandlersNews,
    },
};
use bevy_ecs::prelude::*;

/// Takes frames back as soon as that is due, so that the next director's are shown whole.
pub(in crate::sync) fn before_report(world: &mut World, room: Entity) {
    if settled_room(world) != Some(room) {
        return;
    }
    if world.resource::<Direction>().ahead.as_ref().is_some_and(|ahead| ahead.is_broken) {
        prediction::run_again(world, room);
        take_back(world);
    }
    follow_ahead(world);
}

pub(in crate::sync) fn before_changes(world: &mut World, room: Entity, changes: &[Change]) {
    let mut direction = world.resource_mut::<Direction>();
    let is_directing = direction.is_directing();
    let is_news = !direction.is_showing_ahead;
    let Some(mut ahead) = direction.ahead.take_if(|ahead| is_news && ahead.room == room) else { return };
    if is_directing {
        activity::notice_movement(world, &ahead.store, changes);
        inbox::follow(world, changes);
        heroes::notice_returns(world, changes);
    }
    ahead.follow(world, changes, is_directing);
    let part = world.resource::<StateRegistry>().by_name(Delta::NAME);
    let mut direction = world.resource_mut::<Direction>();
    if changes.iter().any(|change| change.kind() == part) {
        direction.tenure.iter_mut().for_each(Tenure::note_progress);
    }
    direction.ahead = Some(ahead);
}

pub(in crate::sync) fn after_delta(world: &mut World, room: Entity, outcome: &DeltaOutcome, is_replayed: bool) -> bool {
    if world.resource::<PrimaryRoom>().0 != Some(room) {
        return false;
    }
    let stamp = outcome.head.stamp;
    let direction = world.resource_mut::<Direction>().into_inner();
    direction.tenure.iter_mut().for_each(Tenure::note_progress);
    direction.awaited.take_if(|(awaited, _)| *awaited == Some(stamp));
    let is_directing = direction.is_directing();
    let shown = direction.ahead.as_mut().filter(|ahead| !ahead.is_broken && ahead.is_undecided(stamp));
    let steps = match &outcome.result {
        Ok(steps) => steps,
        Err(reason) => {
            if is_directing && shown.is_some() && *reason != state::overtaken() {
                tracing::error!("the director's changes are taken back: {reason}");
            }
            shown.into_iter().for_each(|ahead| ahead.is_broken = true);
            return false;
        }
    };
    direction.last_director = outcome.timing.map(|timing| (outcome.author, timing.run));
    direction.has_watched = !is_replayed;
    let is_new = shown.is_none();
    world.resource_mut::<HandlersNews>().forget_until(outcome.timing.map_or(outcome.index, |timing| timing.applied));
    if is_new && !is_replayed {
        playback::show_committed(world, room, outcome, steps);
    }
    // Otherwise, the new stamp ends what the app has shown ahead.
    let ahead = world.resource_mut::<Direction>().into_inner().ahead.as_mut();
    let Some(delta) = ahead.filter(|ahead| !ahead.is_broken).and_then(|ahead| ahead.confirm(stamp)) else {
        return false;
    };
    for action in delta.on_commit {
        action(world);
        world.flush();
    }
    true
}
