//! Shows the reports of a room's state machine in the app: first the changes, then their events.

use super::{moments, replicas, shared_state::SharedState};
use crate::{
    raft::Blocked,
    replicate::{
        Archive, CaughtUp, CopyKept, Outcome, Read, Rejoined, Room, SaveLoaded, Settled, StateRestored, Upgraded,
        commands::{
            command_handlers::{CommandContext, CommandEvents},
            outcomes::{finish_read, restore_outbox, with_pending},
            prediction,
        },
        entering::progress::{Progress, with},
        inspect::Digested,
        machine::{ArchiveChange, Executed, Report, Restoration, Step},
    },
    room::{ReadError, Rejoin, Request},
    state::{Accepted, Change, CommandInfo, Reject, free_if_large},
    wire::RESERVED,
};
use bevy_ecs::prelude::*;
use std::sync::Arc;

/// The number of changes after which the time is checked while the app's copies are updated.
const SHOWN_AT_ONCE: usize = 200;
/// The same for reserving their entities, which is much faster.
const RESERVED_AT_ONCE: usize = 4_000;

/// A difference that the app shows over several frames. No other report is shown in the meantime.
#[derive(Clone)]
pub(in crate::replicate) struct Showing {
    changes: Arc<Difference>,
    reserved: usize,
    shown: usize,
}

struct Difference(Vec<Change>);

impl Drop for Difference {
    fn drop(&mut self) {
        let count = self.0.len();
        free_if_large(&mut self.0, count);
    }
}

/// Shows a report. Returns whether that may have taken a while.
pub(in crate::replicate) fn show(world: &mut World, room: Entity, report: Report) -> Step {
    match report {
        Report::Executed(executed) => _ = show_executed(world, room, executed),
        Report::Restored(restoration) => show_restored(world, room, restoration),
        Report::StartedOver => {
            for read in with_pending(world, room, |pending| pending.reads()).unwrap_or_default() {
                finish_read(world, room, read, Err(Blocked::NoLeader.into()));
            }
            with(world, room, |room: &mut Room| room.forget_store());
        }
        Report::Loaded { is_replayed } => {
            world.trigger(SaveLoaded { room, replayed: is_replayed });
            world.flush();
        }
        Report::CopyKept(number) => show_copy(world, room, number),
        Report::Repeated(commands) => restore_outbox(world, room, commands),
        Report::Rejoined(rejoin) => show_rejoined(world, room, rejoin),
        Report::Settled { serial, outcome } => {
            if let Some(proposal) = with_pending(world, room, |pending| pending.take(serial)).flatten() {
                world.trigger(Settled { room, proposal, outcome });
                world.flush();
            }
        }
        Report::Read { ticket, outcome } => finish_read(world, room, Read(ticket), outcome.map_err(ReadError::Blocked)),
        Report::Digested(index, digest) => {
            world.trigger(Digested { room, index, digest });
            world.flush();
        }
        report => {
            note(world, room, report);
            return Step::Noted;
        }
    }
    Step::Worked
}

/// Takes a report that only concerns the plugin's bookkeeping.
fn note(world: &mut World, room: Entity, report: Report) {
    match report {
        Report::Difference { changes, .. } => {
            prediction::expect_difference(world, room);
            let showing = (!changes.is_empty()).then(|| Showing {
                changes: Arc::new(Difference(changes)),
                reserved: 0,
                shown: 0,
            });
            with(world, room, |progress: &mut Progress| (progress.showing, progress.is_settling) = (showing, true));
        }
        Report::Archive(archive) => with(world, room, |shown: &mut Archive| *shown = archive),
        Report::Applied(index) => with(world, room, |room: &mut Room| room.applied(index)),
        Report::DifferenceSettled => with(world, room, |progress: &mut Progress| progress.is_settling = false),
        Report::CaughtUp => {
            world.get::<Room>(room).into_iter().for_each(|room| _ = room.request(Request::KnowsReferences));
            with(world, room, |progress: &mut Progress| progress.has_history = true);
        }
        Report::Joined => with(world, room, |progress: &mut Progress| progress.has_joined = true),
        _ => {}
    }
    enter_if_ready(world, room);
}

/// Triggers `CaughtUp` once the app has everything that it needs to play.
pub(in crate::replicate) fn enter_if_ready(world: &mut World, room: Entity) {
    let Some((component, progress)) = world.get::<Room>(room).zip(world.get::<Progress>(room)) else { return };
    if progress.may_enter(component) {
        let index = component.status().applied;
        with(world, room, Room::set_caught_up);
        world.trigger(CaughtUp { room, index });
        world.flush();
    }
}

/// Shows the next part of a difference, always all components of an entity together. Returns `false` if there is none.
pub(in crate::replicate) fn show_more(world: &mut World, room: Entity) -> bool {
    let Some(showing) = world.get::<Progress>(room).and_then(|progress| progress.showing.as_ref()) else {
        return false;
    };
    let Showing { changes: difference, mut reserved, mut shown } = showing.clone();
    let changes = &difference.0;
    let unreserved = &changes[reserved..end_of_entity(changes, reserved + RESERVED_AT_ONCE)];
    replicas::reserve(world, room, unreserved);
    reserved += unreserved.len();
    if reserved == changes.len() {
        let end = end_of_entity(changes, shown + SHOWN_AT_ONCE);
        let uncovered = prediction::pass_difference(world, room, &changes[shown..end]);
        replicas::show_reserved(world, room, &uncovered);
        shown = end;
    }
    // An observer may have despawned or replaced the room.
    with(world, room, |progress: &mut Progress| {
        let is_unfinished = progress.showing.is_some() && shown < changes.len();
        progress.showing = is_unfinished.then(|| Showing { changes: difference.clone(), reserved, shown });
    });
    true
}

/// Returns the first position from this one on at which no entity's changes are split.
fn end_of_entity(changes: &[Change], position: usize) -> usize {
    let end = changes.len().min(position);
    end + changes[end..].iter().take_while(|change| change.id() == changes[end - 1].id()).count()
}

/// Shows what an entry has done, and settles it if it is this app's. Returns why it is rejected.
pub(crate) fn show_executed(world: &mut World, room: Entity, executed: Executed) -> Result<(), Reject> {
    let Executed { accepted, result, command, is_own, replayed, archive } = executed;
    // An observer may despawn the room, which would settle the proposal as undecided.
    let own = command.filter(|_| is_own).and_then(|it| with_pending(world, room, |pending| pending.take(it.serial))?);
    if matches!(archive, ArchiveChange::Clear) {
        with(world, room, |archive: &mut Archive| *archive = Archive::default());
    }
    let state = world.get::<SharedState>(room).cloned();
    let is_current = |world: &World| state.as_ref().is_some_and(|state| state.belongs_to(world, room));
    for accepted in accepted {
        if !is_current(world) {
            break;
        }
        let is_input = accepted.name.starts_with(RESERVED);
        show_accepted(world, accepted, CommandContext { room, replayed, own: own.filter(|_| !is_input) });
    }
    if let (ArchiveChange::Add(command), true) = (archive, is_current(world)) {
        with(world, room, |archive: &mut Archive| archive.add(command));
    }
    let Some(CommandInfo { index, .. }) = command else { return result };
    if is_current(world) {
        with(world, room, |room: &mut Room| room.applied(index));
    }
    if let Some(proposal) = own {
        if result.is_err() && is_current(world) {
            prediction::show_committed(world, room, Vec::new(), own);
        }
        world.trigger(Settled { room, proposal, outcome: Outcome::of(index, result.clone()) });
        world.flush();
    }
    result
}

fn show_accepted(world: &mut World, mut accepted: Accepted, context: CommandContext) {
    if super::direction::confirm(world, context.room, &mut accepted, context.replayed) {
        return;
    }
    let show = |world: &mut World, changes| prediction::show_committed(world, context.room, changes, context.own);
    if context.replayed {
        show(world, std::mem::take(&mut accepted.changes));
    } else {
        moments::show(world, context.room, &mut accepted, show);
    }
    let Accepted { name, info, value, triggers, .. } = accepted;
    for trigger in triggers.into_iter().filter(|_| !context.replayed) {
        (trigger.fire)(world);
        world.flush();
    }
    if let Some(value) = value {
        CommandEvents::trigger(world, name, value, info, context);
    }
}

fn show_restored(world: &mut World, room: Entity, restoration: Restoration) {
    let Restoration { index, parent, differed, upgraded, has_respawned } = restoration;
    with(world, room, |room: &mut Room| room.restored(index, parent));
    if has_respawned {
        world.trigger(super::placing::Respawned { room });
    }
    world.trigger(StateRestored { room, index, differed });
    world.flush();
    // This peer's own store ends with the upgraded snapshot only when it is opened for the first time.
    if world.get::<Room>(room).is_some_and(|room| Some(room.stored()) == upgraded) {
        world.trigger(Upgraded { room });
        world.flush();
    }
}

fn show_copy(world: &mut World, room: Entity, number: u32) {
    let copy = world.get::<Room>(room).and_then(|room| room.copies.iter().find(|copy| copy.number == number));
    if let Some(copy) = copy.cloned() {
        world.trigger(CopyKept { room, copy });
    }
    with(world, room, |room: &mut Room| _ = room.request(Request::CopyReported(number)));
    world.flush();
}

fn show_rejoined(world: &mut World, room: Entity, rejoin: Rejoin) {
    let Rejoin { repeated, carried, dropped, expired, has_gap } = rejoin;
    let rejoined = Rejoined { room, repeated: repeated.len(), carried, dropped, expired, has_gap };
    if expired > 0 || has_gap {
        tracing::warn!(
            "the room went on without this player; {} of its commands are decided again, and {expired} have expired{}",
            rejoined.repeated,
            if has_gap { "; earlier ones were no longer in the log, and may be lost" } else { "" },
        );
    }
    let state = world.get::<SharedState>(room).cloned();
    world.trigger(rejoined);
    world.flush();
    if state.is_some_and(|state| state.belongs_to(world, room)) {
        restore_outbox(world, room, repeated);
    }
}
