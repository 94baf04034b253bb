//! Commits an app's streamed values now and then, so that handlers, newcomers and the next owner have them.

use super::{
    Streams,
    orphans::Estate,
    outgoing::{Item, Outgoing},
};
use crate::{
    raft::LogIndex,
    replicate::{Committed, Room},
    room::Request,
    state::{self, SharedId, StreamCommand, Stride},
    wire::streams::{self, Batch, PacketWriter, Section, StreamHeader},
};
use bevy_ecs::prelude::*;
use bytes::Bytes;

/// A value is committed after it has rested this long, and this often while it changes.
const REST: f64 = 0.25;
const INTERVAL: f64 = 1.0;
/// The maximum size of a checkpoint. A larger one would take the reliable lane, where a loss holds up later commands.
const BYTES_MAX: usize = 900;
/// What the entries in it may take. If their ids are far apart, they need a second command.
const ENTRIES_BYTES_MAX: usize = 800;
/// A checkpoint counts as lost if the log has gone on without it for this long.
const PATIENCE: f64 = 3.0;

/// The checkpoints of one room. Only one is on its way at a time, or an outage would fill the outbox.
#[derive(Default)]
pub(super) struct Checkpoints {
    /// When it was sent, how much of the log had been applied, and how many of its commands aren't committed.
    in_flight: Option<(f64, LogIndex, usize)>,
    not_before: f64,
}

impl Checkpoints {
    /// Proposes a checkpoint if one is due.
    pub fn save(&mut self, room: &Room, now: f64, (header, layouts): (StreamHeader, &[u32]), all: &mut [Outgoing]) {
        let applied = room.status().applied;
        match &mut self.in_flight {
            Some((.., 0)) => self.finish(all, true),
            // The time counts only once the room decides again.
            Some((sent, before, _)) if applied == *before => *sent = now,
            Some((sent, ..)) if now >= *sent + PATIENCE => self.finish(all, false),
            Some(_) => {}
            None => {
                let is_due = |item: &Item| {
                    item.needs_checkpoint() && (now >= item.changed_at + REST || now >= item.saved_at + INTERVAL)
                };
                if now >= self.not_before
                    && all.iter().any(|outgoing| outgoing.is_fresh && outgoing.items.iter().any(is_due))
                {
                    let is_complete = choose_oldest(now, all);
                    self.not_before = if is_complete { now + REST } else { now };
                    self.in_flight =
                        Some((now, applied, propose(room, (header, layouts), all, |item| item.is_in_flight)));
                }
            }
        }
    }

    fn finish(&mut self, all: &mut [Outgoing], is_committed: bool) {
        self.in_flight = None;
        for item in all.iter_mut().flat_map(|outgoing| &mut outgoing.items) {
            item.is_unsaved |= std::mem::take(&mut item.is_in_flight) && !is_committed;
        }
    }
}

impl Streams {
    /// Returns whether one of this app's entities had come to rest when it was last sampled.
    pub(crate) fn was_resting(&self, stream: usize, id: SharedId) -> bool {
        let item = self.outgoing.get(stream).and_then(|outgoing| outgoing.item(id.0));
        item.is_some_and(|item| self.now >= item.changed_at + REST)
    }
}

/// Marks the unsaved values that have waited longest as in flight. Returns whether all of them fit.
fn choose_oldest(now: f64, all: &mut [Outgoing]) -> bool {
    let mut unsaved: Vec<_> =
        all.iter_mut().flat_map(|it| &mut it.items).filter(|item| item.needs_checkpoint()).collect();
    unsaved.sort_by(|one, other| one.saved_at.total_cmp(&other.saved_at));
    let mut bytes = 0;
    unsaved.into_iter().all(|item| {
        bytes += item.cost();
        if bytes <= ENTRIES_BYTES_MAX {
            (item.saved_at, item.is_unsaved, item.is_in_flight) = (now, false, true);
        }
        item.is_in_flight
    })
}

/// Proposes the chosen values. Returns the number of commands.
fn propose(
    room: &Room,
    (header, layouts): (StreamHeader, &[u32]),
    all: &[Outgoing],
    is_chosen: fn(&Item) -> bool,
) -> usize {
    let mut writer = PacketWriter::new(header, BYTES_MAX);
    for outgoing in all {
        let chosen = outgoing.items.iter().filter(|item| is_chosen(item) && !item.is_untouched);
        let batch = Batch { has_notes: false, ..outgoing.batch };
        chosen.for_each(|item| writer.sample(&batch, outgoing.size.is_some(), outgoing.saved_entry(item)));
    }
    let commands = writer.finish().into_iter().filter_map(|packet| state::seal(&command(packet, layouts, all)).ok());
    commands.map(|command| usize::from(room.request(Request::Announce(command)))).sum()
}

/// Returns the command for a packet of these streams' values. It has strides only if one of the samples needs that.
fn command(packet: Bytes, layouts: &[u32], all: &[Outgoing]) -> StreamCommand {
    let layouts = layouts.to_vec();
    let mut strides = Vec::new();
    // The writer decides which samples share a packet, so they are read again.
    for section in streams::read(&packet).into_iter().flat_map(|(_, sections)| sections) {
        let Section::Samples { batch, entries } = section else { continue };
        let outgoing = &all[batch.stream];
        let entries = streams::entries(entries, outgoing.size, batch.has_notes);
        strides.extend(entries.map(|entry| outgoing.item(entry.id).map_or(Stride::ANY, |item| item.stride)));
    }
    if strides.iter().all(|stride| *stride == Stride::ANY) {
        return StreamCommand::Checkpoint(packet, layouts);
    }
    StreamCommand::CheckpointWithStrides { packet, layouts, strides }
}

/// Passes the checkpoints of others on to the streams, and notes this app's own.
pub(super) fn note_committed(command: On<Committed<StreamCommand>>, mut rooms: Query<(&Room, &mut Streams)>) {
    let Some(packet) = command.value.packet() else { return };
    let Ok((room, streams)) = rooms.get_mut(command.room) else { return };
    let Streams { checkpoints, outgoing, committed, header, .. } = streams.into_inner();
    if Some(command.author) != room.status().node {
        committed.extend((!command.replayed).then(|| (command.author, packet.clone())));
    } else if let Some((.., missing)) = &mut checkpoints.in_flight
        && streams::read(packet).is_some_and(|(own, _)| own.run == header.run)
    {
        *missing = missing.saturating_sub(1);
        if *missing == 0 {
            checkpoints.finish(outgoing, true);
        }
    }
}

/// Commits the last values before the app leaves a room.
pub(super) fn save_on_leaving(left: On<Discard<Room>>, rooms: Query<(Entity, &Room, &Streams)>, estate: Estate) {
    rooms.get(left.entity).into_iter().for_each(|room| save_rest(room, &estate));
}

/// The same before the app exits.
pub(super) fn save_all(rooms: Query<(Entity, &Room, &Streams)>, estate: Estate) {
    rooms.iter().for_each(|room| save_rest(room, &estate));
}

fn save_rest((entity, room, streams): (Entity, &Room, &Streams), estate: &Estate) {
    propose(room, (streams.header, &streams.layouts), &streams.outgoing, Item::needs_checkpoint);
    estate.bequeath(entity, room, streams);
}
