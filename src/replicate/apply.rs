//! Brings the app up to date with its rooms, within a time budget per frame.

use super::{
    BlobLoaded, BlobUnavailable, Carried, Diverged, NewIdentity, Outcome, Proposal, Read, Room, RoomState, Saved,
    Undelivered,
    app_state::{
        direction,
        moments::Moments,
        reports,
        shared_state::{self, SharedState},
    },
    commands::{
        outcomes::{finish_read, restore_outbox, settle, settle_rest, with_pending},
        prediction,
    },
    entering::{
        continue_as_new, player_key,
        progress::{End, Progress, with},
    },
    inspect,
    machine::{Report, Step},
    side_channels::whisper,
};
use crate::{
    raft::{LogIndex, NodeId},
    room::{Connection, RoomError, RoomStatus, Shared, StateError, Update},
    state::{Conflict, StateWorld},
};
use bevy_ecs::prelude::*;
use bevy_reflect::prelude::*;
use bevy_time::{Real, Time};
use std::{sync::Arc, time::Duration};
use web_time::Instant;

/// How long a room goes on although its members' builds would compute different states.
const CONFLICT_PATIENCE: Duration = Duration::from_secs(5);

/// The length of the frames for which a budget is meant, and the largest budget that a longer frame gets.
const USUAL_FRAME: Duration = Duration::from_micros(16_667);
const STRETCHED_BUDGET_MAX: Duration = Duration::from_millis(500);
/// After this time without catching up, an app is [`Behind`].
const BEHIND_PATIENCE: Duration = Duration::from_secs(5);

/// A resource that limits the time which each frame spends on applying committed commands. The default is 4 ms. With a
/// larger budget, a player who was away catches up sooner, but their frames take longer.
///
/// If the app falls behind after it has entered the room, a frame that takes longer than a sixtieth of a second gets a
/// larger budget, up to half of that frame's length. If the app is still behind after five seconds, the room's entity
/// is marked as [`Behind`].
///
/// ```
/// # use bevy_app::App;
/// # use bevy_quorum::prelude::*;
/// # use std::time::Duration;
/// App::new().insert_resource(ApplyBudget(Duration::from_millis(8))).add_plugins(QuorumPlugins);
/// ```
#[derive(Resource, Clone, Copy, Debug, Reflect)]
#[reflect(Resource)]
pub struct ApplyBudget(pub Duration);

impl Default for ApplyBudget {
    fn default() -> Self {
        Self(Duration::from_millis(4))
    }
}

/// Marks the room's entity while the app can't apply changes as fast as they arrive, so that the player sees an
/// outdated state. See [`ApplyBudget`].
#[derive(Component, Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Behind;

/// A run condition that returns `true` if any room has updates. In most frames, none does.
pub(super) fn any_updates(rooms: Query<(&Room, &Progress)>) -> bool {
    rooms
        .iter()
        .any(|(room, progress)| room.shared().is_some_and(|shared| shared.has_updates()) || progress.may_enter(room))
}

/// Queues the exclusive work as a command. An exclusive system would hold up the frame even with nothing to do.
pub(crate) fn queue_updates(mut commands: Commands) {
    commands.run_system_cached(apply_updates);
}

/// Applies the updates of every room until the budget is used up.
fn apply_updates(world: &mut World, rooms: &mut QueryState<Entity, With<Room>>) {
    let rooms: Vec<_> = rooms.iter(world).filter_map(|room| RunningRoom::of(world, room)).collect();
    let frame = Instant::now();
    for room in rooms {
        if continue_as_new::is_paused(world, room.entity) {
            continue;
        }
        room.shared.begin_taking_updates();
        room.state.lock().is_paused = room.end(world).is_none();
        inspect::fill_tail(world, room.entity, &room.state);
        whisper::deliver_all(world, room.entity, &room.shared);
        room.apply_updates(world, frame);
        prediction::refresh(world, room.entity);
        super::app_state::revival::revive_changed(world, room.entity);
        let has_build_conflict = world.get::<Progress>(room.entity).is_some_and(|it| it.conflict_since.is_some());
        with(world, room.entity, |it: &mut Moments| {
            let machine = room.state.lock();
            it.has_build_conflict = has_build_conflict;
            if it.present != machine.shown().present {
                it.present.clone_from(&machine.shown().present);
            }
            it.knows_owner_commands = machine.shown().knows_owner_commands();
            it.carries_work = machine.state().store().work.is_carried;
        });
        inspect::fill_tail(world, room.entity, &room.state);
        if let Some(mut room) = world.get_mut::<Room>(room.entity)
            && room.bypass_change_detection().count_pending()
        {
            room.set_changed();
        }
    }
}

/// Shows the reports that are waiting, without a budget. The room's state machine must be paused.
pub(super) fn show_waiting(world: &mut World, room: Entity) {
    if let Some(room) = RunningRoom::of(world, room) {
        while matches!(room.step(world), Some(Step::Worked | Step::Noted)) {}
    }
}

/// A room that was running at the start of this frame. An observer may despawn or replace it at any time.
struct RunningRoom {
    entity: Entity,
    shared: Arc<Shared>,
    state: SharedState,
}

impl RunningRoom {
    fn of(world: &World, entity: Entity) -> Option<Self> {
        let (room, state) = world.get::<Room>(entity).zip(world.get::<SharedState>(entity))?;
        Some(Self { entity, shared: room.shared()?.clone(), state: state.clone() })
    }

    /// Returns how the room is ending, or `None` if it is over or gone.
    fn end(&self, world: &World) -> Option<End> {
        let (room, progress) = world.get::<Room>(self.entity).zip(world.get::<Progress>(self.entity))?;
        Some(progress.end)
            .filter(|end| *end != End::Done && room.shared().is_some_and(|it| Arc::ptr_eq(it, &self.shared)))
    }

    /// Takes at least one step, so that a slow handler in one room delays the other rooms but doesn't starve them.
    fn apply_updates(&self, world: &mut World, frame: Instant) {
        let budget = self.budget(world);
        loop {
            match self.step(world) {
                None => return,
                Some(Step::Waiting) => return self.note_backlog(world, false),
                Some(Step::Idle) => break,
                // A sleeping app wouldn't apply the remaining updates.
                Some(Step::Worked) if frame.elapsed() >= budget && self.may_stop(world) => {
                    self.note_backlog(world, true);
                    return self.shared.wake_app();
                }
                Some(Step::Worked | Step::Noted) => {}
            }
        }
        self.note_backlog(world, false);
        reports::enter_if_ready(world, self.entity);
        match self.lasting_conflict(world) {
            Some(error) => fail(world, self.entity, error.into()),
            None => settle_rest(world, self.entity),
        }
    }

    fn budget(&self, world: &World) -> Duration {
        let budget = world.resource::<ApplyBudget>().0;
        let has_backlog = world.get::<Progress>(self.entity).is_some_and(|progress| progress.backlog_since.is_some());
        let Some(frame) = world.get_resource::<Time<Real>>().filter(|_| has_backlog).map(Time::delta) else {
            return budget;
        };
        let stretched = budget.as_secs_f64() * frame.div_duration_f64(USUAL_FRAME).powi(2);
        let limit = STRETCHED_BUDGET_MAX.min(frame / 2);
        budget.max(Duration::from_secs_f64(stretched.min(limit.as_secs_f64())))
    }

    /// Notes whether this frame's budget has left something for the next one. Entering a room is no backlog.
    fn note_backlog(&self, world: &mut World, has_more: bool) {
        let has_backlog = has_more && world.get::<Room>(self.entity).is_some_and(Room::is_caught_up);
        let Ok(mut room) = world.get_entity_mut(self.entity) else { return };
        let Some(mut progress) = room.get_mut::<Progress>() else { return };
        let now = self.shared.now();
        progress.backlog_since = has_backlog.then(|| progress.backlog_since.unwrap_or(now));
        let is_behind = progress.backlog_since.is_some_and(|since| now >= since + BEHIND_PATIENCE);
        if is_behind && !room.contains::<Behind>() {
            tracing::warn!(
                "this app has been behind its room for five seconds, because the changes come faster than it can show them; try \
                 a release build, a larger `ApplyBudget`, or fewer changes"
            );
            room.insert(Behind);
        } else if !is_behind && room.contains::<Behind>() {
            room.remove::<Behind>();
        }
    }

    /// A game that syncs never runs on a part of the director's frame, once it is inside.
    fn may_stop(&self, world: &World) -> bool {
        !world.contains_resource::<super::DirectionHooks>()
            || super::is_settled(world, self.entity)
            || !world.get::<Room>(self.entity).is_some_and(Room::is_caught_up)
    }

    /// Shows the state machine's next report, or a part of it. Returns `None` if the room is over.
    fn step(&self, world: &mut World) -> Option<Step> {
        let end = self.take_updates(world)?;
        if reports::show_more(world, self.entity) {
            return Some(Step::Worked);
        }
        direction::prepare(world, self.entity);
        let next = self.state.lock().next_report(world);
        // The app must know a proposal's serial before it sees the command.
        let has_ended = self.take_updates(world)? != end;
        Some(match next {
            Ok(Report::Failed(error)) => {
                fail(world, self.entity, error.into());
                Step::Noted
            }
            Ok(report) => reports::show(world, self.entity, report),
            // What was committed before the end may have arrived in the meantime.
            Err(Step::Idle) if has_ended || (end == End::Draining && self.state.lock().stop_skipping()) => Step::Noted,
            Err(step) => step,
        })
    }

    /// Applies the updates that don't wait for their turn in the log.
    fn take_updates(&self, world: &mut World) -> Option<End> {
        loop {
            let end = self.end(world)?;
            match self.shared.next() {
                Some(update) => apply_update(world, self.entity, update),
                None => return Some(end),
            }
        }
    }

    /// Returns why this build can't play with the others, unless they have only just started and may not have said yet
    /// that they have been updated too.
    fn lasting_conflict(&self, world: &mut World) -> Option<StateError> {
        self.end(world).filter(|end| *end == End::Running)?;
        let status = world.get::<Room>(self.entity)?.status();
        let conflict = self.conflict(status);
        let (now, mut progress) = (self.shared.now(), world.get_mut::<Progress>(self.entity)?);
        progress.conflict_since = conflict.as_ref().map(|_| progress.conflict_since.unwrap_or(now));
        let since = progress.conflict_since?;
        // In a quiet room, no other update would come.
        self.shared.wake_app();
        conflict.filter(|_| now >= since + CONFLICT_PATIENCE).map(StateError::from)
    }

    /// A peer on another branch can't tell this one about its update, so its build may be out of date here. Where there are
    /// branches, players therefore compare with their leader, unless that is a witness.
    fn conflict(&self, status: &RoomStatus) -> Option<Conflict> {
        let machine = self.state.lock();
        let state = machine.state();
        let own = status.node?;
        if let Some(conflict) = self.conflict_with_seniors(state, own) {
            return Some(conflict);
        }
        state.conflict(own, &status.peers)?;
        let mut others = match self.shared.view(|view| view.goes_on.then(|| view.fellows.clone())) {
            Some(fellows) if state.store().builds.contains_key(&status.leader?) => fellows,
            _ => status.peers.clone(),
        };
        self.shared.view(|view| others.retain(|other| !view.juniors.contains(other)));
        state.conflict(own, &others)
    }

    /// Compares this build with those of players who have moved here, but were in the room first.
    fn conflict_with_seniors(&self, state: &StateWorld, own: NodeId) -> Option<Conflict> {
        let seniors = self.shared.view(|view| view.seniors.clone());
        let store = state.store();
        let since = store.builds.get(&own)?.since;
        let builds = seniors.iter().filter(|it| store.present.contains(it)).filter_map(|it| store.builds.get(it));
        // An earlier entry may be from before an update.
        builds.filter(|other| other.since > since).find_map(|other| state.registry().build().conflict(&other.build))
    }
}

fn apply_update(world: &mut World, room: Entity, update: Update) {
    match update {
        Update::Opened { node, invitation, outbox, stored, hiding, former, key } => {
            player_key::note(world, room, &key);
            with(world, room, |room: &mut Room| room.hiding.former = former);
            with(world, room, |room: &mut Room| room.opened(node, invitation, stored, hiding));
            restore_outbox(world, room, outbox);
            add_starting_blobs(world, room, stored);
            continue_as_new::finish(world, room);
        }
        Update::NewIdentity { former, node, hiding, key } => {
            player_key::note(world, room, &key);
            with(world, room, |room: &mut Room| room.renamed(former, node, hiding));
            world.trigger(NewIdentity { room, former });
        }
        Update::Carried { author, name, commands } => world.trigger(Carried { room, author, name, commands }),
        Update::Copies(copies) => with(world, room, |room: &mut Room| room.copies = copies),
        Update::Saved { save, missing_blobs } => world.trigger(Saved { room, save, missing_blobs }),
        #[cfg(feature = "webrtc")]
        Update::Saving(status, progress) => {
            let mut entity = world.entity_mut(room);
            entity.insert(progress);
            if entity.get() != Some(&status) {
                entity.insert(status);
            }
        }
        Update::Invited(invitation) => with(world, room, |room: &mut Room| room.invited(invitation)),
        Update::Accepted { ticket, serial } => {
            with_pending(world, room, |pending| pending.accept(Proposal(ticket), serial));
        }
        Update::Renumbered(changes) => _ = with_pending(world, room, |pending| pending.renumber(&changes)),
        Update::NotAccepted { ticket, reason } => settle(world, room, Proposal(ticket), Outcome::NotAccepted(reason)),
        Update::ReadNotAccepted { ticket, reason } => finish_read(world, room, Read(ticket), Err(reason.into())),
        Update::BlobLoaded { blob, bytes } => world.trigger(BlobLoaded { room, blob, bytes }),
        Update::BlobUnavailable { blob, problem } => world.trigger(BlobUnavailable { room, blob, problem }),
        // The library sends its own messages again.
        Update::Undelivered { name, .. } if name.starts_with(crate::wire::RESERVED) => {}
        Update::Undelivered { to, name } => {
            tracing::warn!("the message {name:?} may not have reached {to}, which is away or doesn't keep up");
            world.trigger(Undelivered { room, to, name });
        }
        Update::Diverged { peer, first, last } => {
            tracing::error!(
                "the state here differs from that of {peer}: the commands from index {first} to {last} had other effects \
                 there; check that both run the same build, and that the handlers are deterministic"
            );
            world.trigger(Diverged { room, peer });
        }
        Update::Snapshotted(error) => with(world, room, |room: &mut Room| room.set_state_error(error)),
        Update::Failed(error) => end(world, room, RoomState::Failed(error)),
        Update::Closed => end(world, room, RoomState::Closed),
    }
    world.flush();
}

fn add_starting_blobs(world: &mut World, room: Entity, stored: LogIndex) {
    let blobs = world.get_mut::<Progress>(room).and_then(|mut progress| progress.starting_blobs.take());
    if let Some((blobs, handle)) = blobs.zip(world.get::<Room>(room).and_then(Room::handle)) {
        blobs.add_to(&handle, stored);
    }
}

/// Ends a room whose driver has stopped. Updates that the driver already delivered are still applied.
fn end(world: &mut World, room: Entity, end: RoomState) {
    with(world, room, |state: &mut RoomState| *state = end);
    with(world, room, |connection: &mut Connection| *connection = Connection::Ended);
    with(world, room, |room: &mut Room| room.close());
    with(world, room, |progress: &mut Progress| progress.end = End::Draining);
    continue_as_new::resume(world, room);
    shared_state::choose_primary(world);
}

/// Leaves a room whose state can't be restored. Its store isn't changed.
pub(crate) fn fail(world: &mut World, room: Entity, reason: RoomError) {
    with(world, room, |room: &mut Room| room.leave());
    world.get::<SharedState>(room).into_iter().for_each(|state| state.lock().is_paused = true);
    end(world, room, RoomState::Failed(reason));
    settle_rest(world, room);
}
