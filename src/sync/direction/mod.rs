//! What happens around each frame: the director commits its changes, and every other app takes its own back.

mod reports;
mod succession;

pub(super) use reports::{after_delta, before_changes, before_report};

use super::{
    FramesTakenBack,
    ahead::{Ahead, Touched},
    checks,
    commits::OnCommit,
    directing::{
        collisions::Collisions,
        tenure::{self, Ending, Tenure},
    },
    following::playback,
    messages::{events, inbox, posting},
    revert::{self, Additions},
    rules::{self, resumption::Resumption, stalls::Stall},
    watch::{self, Key, Noticed, Search},
};
use crate::{
    raft::NodeId,
    realtime::{Director, Streams},
    replicate::{
        Connection, Room, RoomPhase, SharedEntities, SharedIn, app_state::shared_state::PrimaryRoom,
        commands::prediction, is_settled, phase::AwaitsDirector,
    },
    state::{Mine, Owner, SharedId, Stamp, Store},
};
use bevy_ecs::{change_detection::Tick, prelude::*};
use bevy_state::prelude::State;

/// An app that was catching up misses the rejection of its delta, so it waits for only this many seconds. A director that has
/// handed over waits as long before it goes on after all.
const DECISION_PATIENCE: f64 = 2.0;

type Directors = QueryState<(Entity, &'static Owner, &'static SharedIn), With<Director>>;

/// This app's part in the room whose resources it shows.
///
/// Invariant: there is no `tenure` without `ahead`.
#[derive(Resource, Default)]
pub(super) struct Direction {
    pub tenure: Option<Tenure>,
    /// `None` while the app is catching up or loading. It then shows only the net result of each committed delta.
    pub ahead: Option<Ahead>,
    /// Whether the room has a world, and this app isn't its director.
    pub is_following: bool,
    /// Whether a synced state is about to change.
    pub is_in_transition: bool,
    /// Whether the changes that the app gets are in `ahead` already.
    pub is_showing_ahead: bool,
    /// What has changed up to this tick has been captured or taken back.
    pub since: Tick,
    /// The director's entity, in the frame in which this app runs the rules of a room that has no world yet.
    founding: Option<Entity>,
    resumption: Option<Resumption>,
    /// How many tenures this app has begun.
    pub tenures: u64,
    /// No tenure begins before this time, unless the room decides the delta with this stamp.
    awaited: Option<(Option<Stamp>, f64)>,
    /// The author of the last accepted delta, and the run of its streams.
    last_director: Option<(NodeId, u16)>,
    /// Whether this app has been in the room with the last director.
    has_watched: bool,
    was_loading: bool,
}

/// A wish of the director's to pass its job on.
#[derive(Clone, Copy)]
pub(super) struct Handover {
    /// `None` for the player who suits best.
    pub successor: Option<NodeId>,
}

impl Direction {
    pub fn is_directing(&self) -> bool {
        self.tenure.is_some()
    }

    /// Returns whether `is_director` holds.
    pub fn runs_rules(&self) -> bool {
        self.is_directing() || self.founding.is_some()
    }

    /// Returns what waits for the commit of the frames that the app shows, or `None` if all of them are committed.
    pub fn waiting_for_commit(&mut self) -> Option<&mut Vec<OnCommit>> {
        match &mut self.tenure {
            Some(tenure) => Some(&mut tenure.on_commit),
            None => Some(&mut self.ahead.as_mut()?.last_undecided()?.on_commit),
        }
    }
}

/// Runs after the room's changes have been shown, and before the game's systems.
pub(super) fn begin_frame(world: &mut World, directors: &mut Directors) {
    let room = settled_room(world);
    let director = room.and_then(|room| own_director(world, room, directors));
    let is_loading = is_loading(world, room);
    let may_direct = room.and_then(|room| world.get::<Streams>(room)?.own()).is_some();
    world.resource_mut::<AwaitsDirector>().0 =
        !has_world(world) && director.is_none() && (may_direct || room.is_none());
    let direction = world.resource::<Direction>();
    let is_deposed = direction.tenure.as_ref().is_some_and(|tenure| Some(tenure.director) != director);
    let has_ended = |ahead: &Ahead| {
        ahead.is_broken || Some(ahead.room) != room || is_loading || is_deposed || has_stopped(world, ahead.room)
    };
    if direction.ahead.as_ref().is_some_and(has_ended) {
        take_back(world);
    }
    if let Some(room) = world.resource::<Direction>().tenure.as_ref().map(|tenure| tenure.room) {
        if tenure::has_room(world) {
            inbox::deliver(world, room);
        }
        return;
    }

    // An idle director sends no deltas, so a newcomer may know it only by its link.
    if room.is_some_and(|room| inbox::is_linked_to_last_director(world, room)) {
        world.resource_mut::<Direction>().has_watched = true;
    }
    let has_world = has_world(world);
    let was_loading = std::mem::replace(&mut world.resource_mut::<Direction>().was_loading, is_loading);
    if has_world {
        // Observers may have answered the room's changes with their own.
        revert_own_changes(world, Additions::KeepOnHandlersEntities);
        revert::discard_spawns(world);
    }
    if let Some(room) = room.filter(|_| was_loading && !is_loading) {
        revert::renew_references(world, room, &committed(world, room));
    }
    forget_changes(world);
    world.resource_mut::<Direction>().is_following = has_world && room.is_some();
    follow_ahead(world);
    events::trigger_postponed(world, !is_loading);
    set_founding(world, director.filter(|_| !has_world && world.contains_resource::<State<RoomPhase>>()));
}

/// Lets a room's first director run the rules in the frame in which it enters `RoomPhase::Inside`. Its first delta has the result.
fn set_founding(world: &mut World, director: Option<Entity>) {
    let former = std::mem::replace(&mut world.resource_mut::<Direction>().founding, director);
    if let Some(mut former) = former.filter(|_| former != director).and_then(|it| world.get_entity_mut(it).ok()) {
        former.remove::<Mine>();
    }
    if let Some(director) = director {
        world.entity_mut(director).insert_if_new(Mine);
    }
}

/// `OnEnter` runs in every app. What it has done to synced values here is taken back before other systems see it.
pub(super) fn after_transitions(world: &mut World) {
    let mut direction = world.resource_mut::<Direction>();
    let has_transitioned = std::mem::take(&mut direction.is_in_transition);
    if direction.is_following && (has_transitioned || !world.resource::<Noticed>().is_empty()) {
        revert_own_changes(world, Additions::Remove);
    }
}

pub(super) fn end_frame(world: &mut World, directors: &mut Directors) {
    rules::end_frame(world);
    #[cfg(debug_assertions)]
    settled_room(world).into_iter().for_each(|room| checks::end_frame(world, room));
    decide_wipe(world);
    if world.resource::<Direction>().is_directing() {
        if settled_room(world).is_some() {
            tenure::end_frame(world);
            succession::hand_over_if_due(world);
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
        && !awaits_decision(world, room)
    {
        succession::take_over(world, room, director);
    } else {
        world.resource_mut::<Direction>().resumption = None;
    }
    posting::post(world, world.resource::<Direction>().is_directing());
    succession::review_succession(world, directors);
}

/// Ends the wait after a local state has despawned synced entities. They stay if another player goes on with them.
fn decide_wipe(world: &mut World) {
    let Some(tenure) = &world.resource::<Direction>().tenure else { return };
    let room = tenure.room;
    if tenure.wipe_waits_until.is_none_or(|until| seconds(world, room) < until) {
        return;
    }
    let Some((component, streams)) = world.get::<Room>(room).zip(world.get::<Streams>(room)) else { return };
    let is_stalled = world.resource::<Stall>().is_stalled;
    if is_stalled && streams.relief(component).is_some() {
        return take_back(world);
    }
    if !is_stalled && streams.successor(component, None).is_some() {
        checks::report_wipe(world);
    }
    world.resource_mut::<Direction>().tenure.iter_mut().for_each(|tenure| tenure.wipe_waits_until = None);
}

pub(super) fn commit_before_exit(world: &mut World) {
    if !tenure::is_halfway(world) {
        tenure::commit(world, Ending::Yes);
    }
}

pub(super) fn settled_room(world: &World) -> Option<Entity> {
    world.resource::<PrimaryRoom>().0.filter(|room| is_settled(world, *room))
}

pub(super) fn seconds(world: &World, room: Entity) -> f64 {
    world.get::<Streams>(room).map_or(0.0, |streams| streams.time().0)
}

/// Notes that all of this app's changes so far have been captured or taken back.
pub(super) fn forget_changes(world: &mut World) {
    world.resource_mut::<Direction>().since = world.increment_change_tick();
    world.resource_mut::<Noticed>().received.clear();
}

/// Returns whether this app's synced spawns count, because it directs or because the room has no world yet.
pub(super) fn may_spawn(world: &World) -> bool {
    world.resource::<Direction>().is_directing() || !has_world(world)
}

/// Returns whether the state that the app shows has a value.
pub(super) fn shows_stored(world: &World, room: Entity, id: SharedId, name: &str) -> bool {
    match &world.resource::<Direction>().ahead {
        Some(ahead) => ahead.store.has_any(id, name),
        None => prediction::with_shown(world, room, |store| store.has_any(id, name)).unwrap_or(false),
    }
}

fn has_world(world: &World) -> bool {
    *world.resource::<Stamp>() != Stamp::default()
}

/// Returns whether the room has ended, so that nothing more is going to be decided.
fn has_stopped(world: &World, room: Entity) -> bool {
    world.get(room) == Some(&Connection::Ended)
}

fn is_loading(world: &World, room: Option<Entity>) -> bool {
    room.and_then(|room| world.get::<Streams>(room)).is_none_or(Streams::is_loading)
}

/// Returns the committed state with this app's predictions. Drop it before the room goes on, which would have to copy it.
fn committed(world: &World, room: Entity) -> Store {
    prediction::with_shown(world, room, Store::clone).unwrap_or_default()
}

/// Returns the director's entity if the log has given it to this app, and the app is ready.
fn own_director(world: &World, room: Entity, directors: &mut Directors) -> Option<Entity> {
    let own = world.get::<Streams>(room)?.own()?;
    let mut all = directors.iter(world);
    all.find(|(_, owner, shared_in)| shared_in.0 == room && owner.node() == own).map(|(entity, ..)| entity)
}

/// If the room accepted a delta of the last tenure, a new tenure would be taken back at once, and read its messages in vain.
fn awaits_decision(world: &World, room: Entity) -> bool {
    let awaited = world.resource::<Direction>().awaited;
    awaited.is_some_and(|(stamp, until)| stamp != Some(*world.resource()) && seconds(world, room) < until)
}

/// Lets an app that doesn't direct show whole frames from now on, if it is ready.
fn follow_ahead(world: &mut World) {
    let direction = world.resource::<Direction>();
    if direction.ahead.is_none()
        && direction.is_following
        && has_world(world)
        && let Some(room) =
            settled_room(world).filter(|room| !is_loading(world, Some(*room)) && !has_stopped(world, *room))
        && world.get::<Room>(room).is_some_and(Room::is_caught_up)
    {
        prediction::run_again(world, room);
        world.resource_mut::<Direction>().ahead = Ahead::begin(world, room);
    }
}

/// Gives the app the room's committed state again.
fn take_back(world: &mut World) {
    let tenure = succession::end_tenure(world);
    let Some(ahead) = world.resource_mut::<Direction>().ahead.take() else { return };
    let blended = playback::stop(world);
    let room = ahead.room;
    if world.resource::<PrimaryRoom>().0 != Some(room) {
        return;
    }
    let mut touched = ahead.touched(world.resource());
    touched.keys.extend(blended);
    let has_unsent = !ahead.unsent.is_empty() || (tenure.is_some() && has_uncaptured_changes(world, &ahead));
    let deltas = ahead.undecided().len() + usize::from(has_unsent);
    let mut additions = Additions::KeepOnHandlersEntities;
    if let Some(tenure) = &tenure {
        let now = seconds(world, room);
        world.resource_mut::<Collisions>().note(ahead.contested, now);
        let last = ahead.undecided().last();
        world.resource_mut::<Direction>().awaited = last.map(|delta| (Some(delta.stamp), now + DECISION_PATIENCE));
        touched.keys.extend(tenure.timers.keys());
        additions = Additions::Remove;
    }
    revert::revert(world, room, &committed(world, room), touched, additions);
    forget_changes(world);
    if deltas > 0 {
        tracing::debug!(deltas, was_director = tenure.is_some(), "this app takes undecided frames back");
        world.trigger(FramesTakenBack { deltas, were_own: tenure.is_some() });
        world.flush();
    }
}

/// Returns whether the director's systems have changed something since the last step.
fn has_uncaptured_changes(world: &mut World, ahead: &Ahead) -> bool {
    let mut keys = Vec::new();
    watch::find(world, ahead.room, Search::ChangedAfter(world.resource::<Direction>().since), &mut keys);
    let is_changed = |key: &Key| {
        let of = ahead.registry.get(key.kind);
        !ahead.is_streamed(key.id, of) && ahead.has_just_written(world, key.id, of)
    };
    !world.resource::<Noticed>().is_empty() || keys.iter().any(is_changed)
}

/// The next room may be on the same entity. All that was ahead goes with the replicas.
pub(super) fn forget_on_leaving(left: On<Discard<SharedEntities>>, mut direction: ResMut<Direction>) {
    if let Some(ahead) = direction.ahead.as_mut().filter(|ahead| ahead.room == left.entity) {
        ahead.is_broken = true;
        ahead.room = Entity::PLACEHOLDER;
    }
}

fn revert_own_changes(world: &mut World, additions: Additions) {
    revert_touched(world, Touched::default(), additions);
    if settled_room(world).is_some() {
        forget_changes(world);
    }
}

/// Takes back what the systems of an app that doesn't direct have changed, and what is `touched`.
pub(super) fn revert_touched(world: &mut World, touched: Touched, additions: Additions) {
    let Some(room) = settled_room(world) else { return };
    let direction = world.resource::<Direction>();
    let ahead = direction.ahead.as_ref().filter(|ahead| ahead.room == room);
    let store = ahead.map_or_else(|| committed(world, room), |ahead| ahead.store.clone());
    let was_showing = std::mem::replace(&mut world.resource_mut::<Direction>().is_showing_ahead, true);
    revert::revert(world, room, &store, touched, additions);
    world.resource_mut::<Direction>().is_showing_ahead = was_showing;
}
