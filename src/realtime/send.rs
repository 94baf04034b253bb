//! Sends each peer the samples that fit its budget, and a report a few times a second.

use super::{
    Focus, Streams, Teleport,
    director_clock::FirstSample,
    line::Line,
    outgoing::{Item, Outgoing},
    receive::milliseconds,
};
use crate::{
    raft::NodeId,
    replicate::{
        Room,
        recording::{Event, Recorder},
    },
    room::Request,
    wire::{
        WHISPER_BYTES_MAX,
        streams::{PacketWriter, StreamHeader, StreamReport},
    },
};
use bevy_ecs::prelude::*;

/// The time between two reports, in seconds.
const REPORT_INTERVAL: f64 = 0.2;
/// A peer gets no samples after this much silence, so a hidden tab costs nothing.
const LISTENING: f64 = 1.0;
/// A viewer gets one in this many batches.
const VIEWER_SHARE: u64 = 3;
/// The size of a packet without samples, including its frame.
const PACKET_BYTES: usize = 36;
/// The budget of at least this many seconds can be spent at once.
const BURST_MIN: f64 = 0.1;
/// An entity is due at this credit. Ten tenths add up to a little less than one.
const CREDIT_DUE: f32 = 0.999;
/// A recording has a resting value for this long, so that a replay can tell that it rests.
const RECORDED_REST: f64 = 0.1;

pub(super) fn send(
    mut rooms: Query<(&Room, &mut Streams, Option<&Focus>, Option<&Recorder>)>,
    teleported: Query<Entity, With<Teleport>>,
    begun: Query<Entity, With<FirstSample>>,
    mut commands: Commands,
) {
    begun.iter().for_each(|entity| _ = commands.entity(entity).try_remove::<FirstSample>());
    teleported.iter().for_each(|entity| _ = commands.entity(entity).try_remove::<Teleport>());
    for (room, streams, focus, recorder) in &mut rooms {
        let streams = streams.into_inner();
        let Some(shared) = room.shared().filter(|_| !streams.is_replay) else { continue };
        let is_report_due = streams.is_report_due();
        if is_report_due {
            streams.report_due = streams.now + REPORT_INTERVAL;
        }
        if is_report_due || streams.outgoing.iter().any(|outgoing| outgoing.is_fresh && !outgoing.items.is_empty()) {
            streams.header.sent = milliseconds(shared.now());
            streams.send_packets(room, is_report_due.then_some(focus.map(|focus| focus.0)));
        }
        streams.checkpoints.save(room, streams.now, (streams.header, &streams.layouts), &mut streams.outgoing);
        recorder.into_iter().for_each(|recorder| record(recorder, streams.header, &streams.recorded));
        streams.outgoing.iter_mut().chain(&mut streams.recorded).for_each(|outgoing| outgoing.is_fresh = false);
    }
}

impl Streams {
    pub(super) fn is_report_due(&self) -> bool {
        self.now + self.delta / 2.0 >= self.report_due
    }

    /// `report` is set if one is due, and has this app's focus.
    fn send_packets(&mut self, room: &Room, report: Option<Option<[f32; 3]>>) {
        let mut packets = Vec::new();
        let burst = self.outgoing.iter().map(|outgoing| 2.0 * outgoing.interval).fold(BURST_MIN, f64::max);
        let [mut for_editors, mut for_viewers] = [None, None];
        for &peer in &room.status().peers {
            let (mut writer, mut line) = (PacketWriter::new(self.header, WHISPER_BYTES_MAX), self.lines.get_mut(&peer));
            if let Some(line) = line.as_mut().filter(|line| self.now < line.heard_at + LISTENING) {
                line.budget.fill(self.now, self.budget_max, burst);
                line.credits.resize_with(self.outgoing.len(), Vec::new);
                let (due, share) = if line.may_edit { (&mut for_editors, 1) } else { (&mut for_viewers, VIEWER_SHARE) };
                due.get_or_insert_with(|| Due::among(&self.outgoing, share)).write(&mut writer, peer, line);
            }
            if let Some(focus) = report {
                writer
                    .report(self.now, StreamReport { lateness: line.map_or(0, |line| line.lateness.report()), focus });
                self.succession.own.into_iter().for_each(|standing| writer.standing(standing));
            }
            packets.extend(writer.finish().into_iter().map(|packet| (peer, packet)));
        }
        if !packets.is_empty() {
            room.request(Request::Packets(packets));
        }
    }
}

/// The batches that are due for editors, or for viewers.
struct Due<'a> {
    batches: Vec<&'a Outgoing>,
    cost: usize,
    /// All of their samples, once a peer has needed them.
    written: Option<PacketWriter>,
}

impl<'a> Due<'a> {
    fn among(all: &'a [Outgoing], share: u64) -> Self {
        let batches: Vec<_> = all.iter().filter(|it| it.is_fresh && it.count.is_multiple_of(share)).collect();
        let cost: usize = batches.iter().flat_map(|it| &it.items).filter(|it| it.is_active()).map(Item::cost).sum();
        Self { batches, cost: cost + cost.div_ceil(WHISPER_BYTES_MAX) * PACKET_BYTES, written: None }
    }

    /// Fills an empty writer.
    fn write(&mut self, writer: &mut PacketWriter, peer: NodeId, line: &mut Line) {
        if self.cost == 0 {
            return;
        }
        let is_weighed = self.batches.iter().any(|outgoing| outgoing.weights.iter().any(|(node, _)| *node == peer));
        if is_weighed || self.cost as f64 > line.budget.available {
            return take_turns(writer, peer, line, &self.batches);
        }
        line.budget.spend(self.cost);
        self.batches.iter().for_each(|outgoing| line.credits[outgoing.batch.stream].clear());
        let written = self.written.get_or_insert_with(|| {
            let mut writer = writer.clone();
            for outgoing in &self.batches {
                let active = outgoing.items.iter().filter(|item| item.is_active());
                active.for_each(|item| writer.sample(&outgoing.batch, outgoing.size.is_some(), outgoing.entry(item)));
            }
            writer
        });
        writer.clone_from(written);
    }
}

/// Each entity collects its weight until it is sent. Those with the most are sent first.
fn take_turns(writer: &mut PacketWriter, peer: NodeId, line: &mut Line, due: &[&Outgoing]) {
    // The credit, and the positions of the stream, of the item, and of the credit.
    let mut ready = Vec::new();
    for (stream, outgoing) in due.iter().enumerate() {
        let weights = outgoing.weights.iter().find(|(node, _)| *node == peer).map(|(_, weights)| weights);
        let credits = &mut line.credits[outgoing.batch.stream];
        let mut former = std::mem::replace(credits, Vec::with_capacity(outgoing.items.len())).into_iter().peekable();
        for (position, item) in outgoing.items.iter().enumerate().filter(|(_, item)| item.is_active()) {
            while former.next_if(|(id, _)| *id < item.id).is_some() {}
            let before = former.next_if(|(id, _)| *id == item.id).map_or(0.0, |(_, credit)| credit);
            let credit = before + weights.map_or(1.0, |weights| weights[position].max(0.0));
            ready.extend((credit >= CREDIT_DUE).then_some((credit, stream, position, credits.len())));
            credits.push((item.id, credit));
        }
    }
    ready.sort_by(|one, other| other.0.total_cmp(&one.0));
    // The last one may overdraw the budget. Otherwise, a large value might never fit.
    let (mut cost, available) = (PACKET_BYTES, line.budget.available);
    let fitting = ready.iter().take_while(|(_, stream, position, _)| {
        let fits = (cost as f64) < available;
        cost += if fits { due[*stream].items[*position].cost() } else { 0 };
        fits
    });
    let mut chosen: Vec<_> = fitting.map(|&(_, stream, position, credit)| (stream, position, credit)).collect();
    if !chosen.is_empty() {
        line.budget.spend(cost + cost / WHISPER_BYTES_MAX * PACKET_BYTES);
    }
    chosen.sort_unstable();
    for (stream, position, credit) in chosen {
        let outgoing = due[stream];
        line.credits[outgoing.batch.stream][credit].1 = 0.0;
        writer.sample(&outgoing.batch, outgoing.size.is_some(), outgoing.entry(&outgoing.items[position]));
    }
}

fn record(recorder: &Recorder, header: StreamHeader, all: &[Outgoing]) {
    let mut writer = PacketWriter::new(header, u16::MAX.into());
    for outgoing in all.iter().filter(|outgoing| outgoing.is_fresh) {
        let since = outgoing.batch.time - RECORDED_REST.max(1.5 * outgoing.interval);
        let changed = outgoing.items.iter().filter(|item| item.changed_at >= since);
        changed.for_each(|item| writer.sample(&outgoing.batch, outgoing.size.is_some(), outgoing.entry(item)));
    }
    writer.finish().into_iter().for_each(|packet| recorder.add(Event::Samples(packet)));
}
