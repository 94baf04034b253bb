//! Tells the app how its proposals and reads have ended. Each ends exactly once.

use super::{command_handlers::CommandEvents, pending::Pending};
use crate::{
    raft::{LogIndex, Serial},
    replicate::{
        Outcome, Proposal, Read, ReadDone, Room, Settled,
        entering::progress::{End, Progress},
    },
    room::ReadError,
    wire::{Expiring, is_from_room, is_load},
};
use bevy_ecs::prelude::*;
use bytes::Bytes;

/// Changes a room's unsettled proposals and reads. Returns `None` if the room no longer exists.
pub(in crate::replicate) fn with_pending<T>(
    world: &World,
    room: Entity,
    change: impl FnOnce(&mut Pending) -> T,
) -> Option<T> {
    let mut pending = world.get::<Room>(room)?.pending()?;
    Some(change(&mut pending))
}

/// Creates proposals for commands that are in the outbox although the app isn't waiting for them.
pub(in crate::replicate) fn restore_outbox(world: &mut World, room: Entity, outbox: Vec<(Serial, Bytes)>) {
    let is_waiting =
        |(_, body): &(Serial, Bytes)| !is_from_room(body) && !is_load(body) && Expiring::open(body).is_none();
    for (serial, body) in outbox.into_iter().filter(is_waiting) {
        let proposal = with_pending(world, room, |pending| {
            let proposal = pending.issue_proposal(body.clone())?;
            pending.accept(proposal, serial);
            Some(proposal)
        });
        let Some(proposal) = proposal.flatten() else { return };
        CommandEvents::restore(world, &body, room, proposal);
    }
}

pub(in crate::replicate) fn settle(world: &mut World, room: Entity, proposal: Proposal, outcome: Outcome) {
    if with_pending(world, room, |pending| pending.settle(proposal)).is_some() {
        world.trigger(Settled { room, proposal, outcome });
        world.flush();
    }
}

pub(in crate::replicate) fn finish_read(
    world: &mut World,
    room: Entity,
    read: Read,
    outcome: Result<LogIndex, ReadError>,
) {
    if with_pending(world, room, |pending| pending.finish_read(read)) == Some(true) {
        world.trigger(ReadDone { room, read, outcome });
        world.flush();
    }
}

/// Settles the remaining proposals and reads once an ended room has applied its last update.
pub(in crate::replicate) fn settle_rest(world: &mut World, room: Entity) {
    let Some(mut progress) = world.get_mut::<Progress>(room).filter(|progress| progress.end == End::Draining) else {
        return;
    };
    progress.end = End::Done;
    if let Some(rest) = with_pending(world, room, |pending| (pending.proposals(), pending.reads())) {
        give_up(world, room, rest);
    }
}

/// Does the same when the app despawns a room.
pub(in crate::replicate) fn settle_on_leaving(
    left: On<Discard<Room>>,
    rooms: Query<(&Room, &Progress)>,
    mut commands: Commands,
) {
    let room = left.entity;
    let running = rooms.get(room).ok().filter(|(_, progress)| progress.end != End::Done);
    if let Some(rest) = running.and_then(|(room, _)| room.pending()).map(|it| (it.proposals(), it.reads())) {
        commands.queue(move |world: &mut World| give_up(world, room, rest));
    }
}

fn give_up(world: &mut World, room: Entity, (proposals, reads): (Vec<Proposal>, Vec<Read>)) {
    for proposal in proposals {
        world.trigger(Settled { room, proposal, outcome: Outcome::Undecided });
        world.flush();
    }
    for read in reads {
        world.trigger(ReadDone { room, read, outcome: Err(ReadError::Closed) });
        world.flush();
    }
}
