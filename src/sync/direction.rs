//! What happens around each frame: the director commits its changes, and every other app takes its own back.

use super::{
    SyncInterval, activity,
    collisions::Collisions,
    messages,
    revert::{self, Additions},
    tenure::Tenure,
    watch::{self, Noticed, Search},
};
use crate::{
    realtime::{Director, Streams},
    replicate::{Connection, SharedIn, SharedPause, app_state::shared_state::PrimaryRoom, is_settled},
    state::{Change, Delta, DeltaOutcome, Mine, Owner, Portable, Stamp, StateRegistry},
};
use bevy_ecs::{change_detection::Tick, prelude::*};
use bevy_time::{Time, Virtual};

/// Spawns, despawns, events and answers to messages wait for only this part of the interval.
const URGENT_PART: f64 = 0.3;
/// A game that sets a state in every frame still commits after this many.
const TRANSITIONS_MAX: u32 = 8;
/// A delta counts as lost after this many seconds in which a connected room has decided nothing of it.
const PATIENCE: f64 = 10.0;
/// An app that was catching up misses the rejection of its delta, so it waits for only this many seconds.
const DECISION_PATIENCE: f64 = 2.0;

type Directors = QueryState<(Entity, &'static Owner, &'static SharedIn), With<Director>>;

/// This app's part in the room whose resources it shows.
#[derive(Resource, Default)]
pub(super) struct Direction {
    tenure: Option<Tenure>,
    tenures: u64,
    /// The last tenure's last undecided delta, and until when the next tenure waits for it.
    awaited: Option<(Stamp, f64)>,
    /// Whether the room has a world, and this app isn't its director.
    pub is_following: bool,
    /// Whether a synced state is about to change, and for how many frames that has delayed a delta.
    pub is_in_transition: bool,
    transitions: u32,
    /// Whether players' messages have been delivered since the last fixed step.
    has_unread: bool,
    was_loading: bool,
    /// What has changed up to this tick has been committed or taken back.
    since: Tick,
    sent_at: f64,
    /// The seconds since a delta or one of its parts was decided.
    waited: f64,
}

impl Direction {
    pub fn is_directing(&self) -> bool {
        self.tenure.is_some()
    }
}

/// Runs after the room's changes have been shown, and before the game's systems.
pub(super) fn begin_frame(world: &mut World, directors: &mut Directors) {
    let room = settled_room(world);
    let director = room.and_then(|room| own_director(world, room, directors));
    let mut direction = world.resource_mut::<Direction>();
    if let Some(tenure) = direction.tenure.take_if(|it| it.is_broken || Some(it.director) != director) {
        step_down(world, tenure);
    }
    if let Some(tenure) = &world.resource::<Direction>().tenure {
        let has_delivered = tenure.may_send() && messages::deliver(world, tenure.room);
        world.resource_mut::<Direction>().has_unread |= has_delivered;
        return;
    }

    let has_world = *world.resource::<Stamp>() != Stamp::default();
    let is_loading = room.and_then(|room| world.get::<Streams>(room)).is_none_or(Streams::is_loading);
    let was_loading = std::mem::replace(&mut world.resource_mut::<Direction>().was_loading, is_loading);
    if has_world {
        // Observers may have answered the room's changes with their own.
        revert_own_changes(world, Additions::KeepOnHandlersEntities);
        revert::discard_spawns(world);
    }
    if let Some(room) = room.filter(|_| was_loading && !is_loading) {
        revert::renew_references(world, room);
    }
    let now = world.increment_change_tick();
    let mut direction = world.resource_mut::<Direction>();
    direction.since = now;
    direction.is_following = has_world && room.is_some();
    messages::trigger_events(world, !is_loading);
}

/// `OnEnter` runs in every app. What it has done to synced values here is taken back before `Update` sees it.
pub(super) fn after_transitions(world: &mut World) {
    let mut direction = world.resource_mut::<Direction>();
    let has_transitioned = std::mem::take(&mut direction.is_in_transition);
    if direction.is_following && (has_transitioned || !world.resource::<Noticed>().is_empty()) {
        revert_own_changes(world, Additions::Remove);
    }
}

pub(super) fn note_fixed_step(mut direction: ResMut<Direction>) {
    direction.has_unread = false;
}

pub(super) fn end_frame(world: &mut World, directors: &mut Directors) {
    if world.resource::<Direction>().is_directing() {
        if is_due(world) {
            commit_changes(world);
        }
    } else if world.resource::<Direction>().is_following {
        revert_own_changes(world, Additions::Remove);
    } else {
        // Without a room, a game may spawn and despawn for hours.
        let spawned = watch::take_spawned(world);
        *world.resource_mut() = Noticed { spawned, ..Noticed::default() };
    }
    if !world.resource::<Direction>().is_directing()
        && let Some(room) = settled_room(world)
        && let Some(director) = own_director(world, room, directors)
        && !awaits_own_delta(world, room)
    {
        take_over(world, room, director);
    }
    messages::post(world);
}

pub(super) fn commit_before_exit(world: &mut World) {
    if !is_halfway(world) {
        commit_changes(world);
    }
}

fn settled_room(world: &World) -> Option<Entity> {
    world.resource::<PrimaryRoom>().0.filter(|room| is_settled(world, *room))
}

/// Returns the director's entity if the log has given it to this app, and the app is ready.
fn own_director(world: &World, room: Entity, directors: &mut Directors) -> Option<Entity> {
    let own = world.get::<Streams>(room)?.own()?;
    let mut all = directors.iter(world);
    all.find(|(_, owner, shared_in)| shared_in.0 == room && owner.node() == own).map(|(entity, ..)| entity)
}

/// If the room accepted a delta of the last tenure, a new tenure would be taken back at once, and read its messages in vain.
fn awaits_own_delta(world: &World, room: Entity) -> bool {
    let awaited = world.resource::<Direction>().awaited;
    awaited.is_some_and(|(stamp, until)| stamp != *world.resource() && seconds(world, room) < until)
}

fn seconds(world: &World, room: Entity) -> f64 {
    world.get::<Streams>(room).map_or(0.0, |streams| streams.time().0)
}

/// This comes at the end of a frame, so the app has entered the room's states without repeating their effects.
fn take_over(world: &mut World, room: Entity, director: Entity) {
    let number = world.resource::<Direction>().tenures;
    let Some(tenure) = Tenure::begin(world, room, director, number) else { return };
    tracing::debug!("this app directs");
    *world.resource_mut() = Direction { tenure: Some(tenure), tenures: number + 1, ..Direction::default() };
    world.entity_mut(director).insert(Mine);
    commit(world, Search::All);
}

fn step_down(world: &mut World, tenure: Tenure) {
    tracing::debug!(is_overtaken = tenure.is_broken, "this app takes its unconfirmed changes back");
    if let Ok(mut director) = world.get_entity_mut(tenure.director) {
        director.remove::<Mine>();
    }
    messages::forget_delivered(world);
    let room = tenure.room;
    if world.resource::<PrimaryRoom>().0 == Some(room) {
        let now = seconds(world, room);
        messages::hold_proposals(world, room, false);
        world.resource_mut::<Collisions>().note(tenure.contested, now);
        world.resource_mut::<Direction>().awaited =
            tenure.last_undecided().map(|stamp| (stamp, now + DECISION_PATIENCE));
        revert::revert(world, room, world.resource::<Direction>().since, &tenure.end(), Additions::Remove);
    }
}

fn revert_own_changes(world: &mut World, additions: Additions) {
    if let Some(room) = settled_room(world) {
        revert::revert(world, room, world.resource::<Direction>().since, &[], additions);
        world.resource_mut::<Direction>().since = world.increment_change_tick();
    }
}

/// Returns whether the game has yet to finish what a message or a `NextState` has begun.
fn is_halfway(world: &World) -> bool {
    let direction = world.resource::<Direction>();
    let has_fixed_steps = world.get_resource::<Time<Virtual>>().is_some_and(|time| time.effective_speed() > 0.0);
    let is_paused_for_all = world.get_resource::<SharedPause>().is_some_and(SharedPause::is_paused);
    (direction.has_unread && (has_fixed_steps || is_paused_for_all))
        || (direction.is_in_transition && direction.transitions < TRANSITIONS_MAX)
}

fn is_due(world: &mut World) -> bool {
    let Some(room) = settled_room(world) else { return false };
    let Some((now, frame)) = world.get::<Streams>(room).map(Streams::time) else { return false };
    let is_connected = world.get(room) == Some(&Connection::Connected);
    let is_urgent = !world.resource::<Noticed>().is_empty() || messages::has_events(world);
    let interval = world.resource::<SyncInterval>().0.as_secs_f64() * if is_urgent { URGENT_PART } else { 1.0 };
    let is_halfway = is_halfway(world);

    let direction = world.resource_mut::<Direction>().into_inner();
    let Some(tenure) = &mut direction.tenure else { return false };
    direction.transitions = if direction.is_in_transition { direction.transitions.saturating_add(1) } else { 0 };
    direction.waited =
        if is_connected && tenure.last_undecided().is_some() { direction.waited + frame.min(1.0) } else { 0.0 };
    tenure.is_broken |= direction.waited > PATIENCE;
    !is_halfway && tenure.may_send() && now >= direction.sent_at + interval
}

fn commit_changes(world: &mut World) {
    commit(world, Search::ChangedAfter(world.resource::<Direction>().since));
}

fn commit(world: &mut World, search: Search) {
    let Some(mut tenure) = world.resource_mut::<Direction>().tenure.take_if(|it| !it.is_broken) else { return };
    // The app may have left the room in this frame, which has despawned its entities.
    if world.get_entity(tenure.director).is_ok() {
        let changes = tenure.capture(world, search);
        world.resource_mut::<Direction>().since = world.increment_change_tick();
        let events = messages::take_events(world);
        let is_first = matches!(search, Search::All);
        if is_first || !changes.is_empty() || !events.is_empty() {
            tenure.send(world, changes, events);
            let now = seconds(world, tenure.room);
            world.resource_mut::<Direction>().sent_at = now;
            activity::report(world, tenure.room, now, is_first);
        }
    }
    messages::hold_proposals(world, tenure.room, false);
    world.resource_mut::<Direction>().tenure = Some(tenure);
}

pub(super) fn before_changes(world: &mut World, room: Entity, changes: &[Change]) {
    let Some(mut tenure) = world.resource_mut::<Direction>().tenure.take_if(|it| it.room == room) else { return };
    activity::notice_movement(world, &tenure.expected, changes);
    tenure.follow(world, changes);
    let part = world.resource::<StateRegistry>().by_name(Delta::NAME);
    let mut direction = world.resource_mut::<Direction>();
    if changes.iter().any(|change| change.kind() == part) {
        direction.waited = 0.0;
    }
    direction.tenure = Some(tenure);
}

pub(super) fn after_delta(world: &mut World, room: Entity, outcome: &DeltaOutcome, is_replayed: bool) -> bool {
    if world.resource::<PrimaryRoom>().0 != Some(room) {
        return false;
    }
    let mut direction = world.resource_mut::<Direction>();
    direction.waited = 0.0;
    direction.awaited.take_if(|(stamp, _)| *stamp == outcome.stamp);
    let is_confirmed = direction.tenure.as_mut().is_some_and(|tenure| tenure.confirm(outcome));
    if !is_replayed {
        messages::receive_events(world, room, outcome);
    }
    is_confirmed
}
