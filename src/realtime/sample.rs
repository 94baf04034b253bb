//! Takes the samples of one streamed component: of this app's entities for its peers, and of all for a recording.

use super::{
    Mine, Stream, StreamSystems, Streams, Teleport,
    outgoing::Happenings,
    receive::seconds,
    streams::of_stream,
    track::{StreamOf, Streamable, Track},
};
use crate::{
    replicate::{Room, SharedIn, recording::Recorder},
    state::SharedId,
    wire::streams::Batch,
};
use bevy_app::prelude::*;
use bevy_ecs::prelude::*;
use bevy_time::{Fixed, Time, Virtual};

/// However slowly a game runs, the result of a fixed step counts as at most this many seconds old.
const STEP_AGE_MAX: f64 = 0.5;
/// Two times that are closer than this belong to the same fixed step.
const SAME_STEP: f64 = 0.001;

pub(super) fn add_systems<T: Streamable>(app: &mut App, stream: &Stream<T>) {
    let systems = (sample::<T>, record::<T>.run_if(any_with_component::<Recorder>));
    app.add_systems(Last, systems.chain().in_set(StreamSystems::Sample));
    if stream.is_in_fixed_steps {
        use RunFixedMainLoopSystems::{BeforeFixedMainLoop, FixedMainLoop};
        app.add_systems(
            RunFixedMainLoop,
            forget_overwritten_steps::<T>.after(BeforeFixedMainLoop).before(FixedMainLoop),
        )
        .add_systems(FixedLast, remember_steps::<T>);
    }
}

/// Physics engines ease a value between two steps before the frame ends, so the step's own result has to be kept.
fn remember_steps<T: Streamable>(mut own: Query<(&T, &mut Track<T>), With<Mine>>) {
    own.iter_mut().for_each(|(value, mut track)| track.stepped = Some(value.clone()));
}

/// What the game or a handler writes outside of the fixed loop is newer, and no step may follow for a long time.
fn forget_overwritten_steps<T: Streamable>(mut own: Query<(Ref<T>, &mut Track<T>), With<Mine>>) {
    for (value, mut track) in &mut own {
        if track.is_overwritten(&value) {
            track.stepped = None;
        }
    }
}

/// Returns how many real seconds ago the last fixed step was due.
fn step_age(fixed: &Time<Fixed>, game: &Time<Virtual>) -> f64 {
    let speed = game.relative_speed_f64();
    if speed > 0.0 { (fixed.overstep().as_secs_f64() / speed).min(STEP_AGE_MAX) } else { 0.0 }
}

/// Takes the samples of this app's entities, if they are due.
fn sample<T: Streamable>(
    stream: StreamOf<T>,
    mut rooms: Query<(Entity, &Room, &mut Streams)>,
    mut copies: ParamSet<(
        Query<&mut Track<T>, (With<Mine>, With<Teleport>)>,
        Query<(&SharedId, &SharedIn, Ref<T>, &mut Track<T>), With<Mine>>,
    )>,
    (fixed, game): (Option<Res<Time<Fixed>>>, Option<Res<Time<Virtual>>>),
    mut has_warned: Local<bool>,
) {
    let (stream, number, _) = stream.get();
    copies
        .p0()
        .iter_mut()
        .for_each(|mut track| (track.happenings.has_jumped, track.has_unrecorded_jump) = (true, true));
    let age = fixed.zip(game).filter(|_| stream.is_in_fixed_steps).map_or(0.0, |(fixed, game)| step_age(&fixed, &game));
    for (entity, room, streams) in &mut rooms {
        let Streams { now, delta, outgoing, lines, .. } = streams.into_inner();
        let outgoing = of_stream(outgoing, number);
        // In slow motion, a second sample of one step would look like a halt.
        let is_same_step = stream.is_in_fixed_steps && *now - age < outgoing.batch.time + SAME_STEP;
        if is_same_step || !outgoing.is_due(*now, *delta, stream.interval) {
            continue;
        }
        let mut copies = copies.p1();
        let own = copies
            .iter_mut()
            .filter(|(_, shared_in, _, track)| shared_in.0 == entity && track.owner == room.status().node);
        let mut own: Vec<_> = own.map(|(id, _, value, track)| track.into_inner().sample(stream, *id, value)).collect();
        own.sort_unstable_by_key(|(id, ..)| *id);
        let batch = Batch { stream: number, time: *now - age, applied: room.status().applied };
        outgoing.begin(batch, stream.packing.size().is_some());
        own.retain(|&(id, value, happenings)| {
            let is_valid = outgoing.add(id, happenings, |bytes| stream.packing.pack(value, bytes));
            if !is_valid && !std::mem::replace(&mut *has_warned, true) {
                tracing::warn!(
                    "the others don't get {:?} of the entity #{id}: it has a number that isn't finite, is outside of the \
                     stream's extent, or takes more than 255 bytes",
                    stream.name()
                );
            }
            is_valid
        });
        if let Some(weigh) = &stream.weigh {
            let focused = lines.iter().filter_map(|(peer, line)| Some((*peer, line.focus?)));
            let weights = |focus| own.iter().map(|(_, value, _)| weigh(value, &focus)).collect();
            outgoing.weights.extend(focused.map(|(peer, focus)| (peer, weights(focus))));
        }
    }
}

/// Takes samples of all entities for a recording. So a replay shows what this app has shown, including any stutter.
fn record<T: Streamable>(
    stream: StreamOf<T>,
    mut rooms: Query<(Entity, &Room, &mut Streams), With<Recorder>>,
    mut copies: Query<(&SharedId, &SharedIn, &T, &mut Track<T>)>,
) {
    let (stream, number, _) = stream.get();
    for (entity, room, streams) in &mut rooms {
        let Streams { now, delta, moment, recorded, .. } = streams.into_inner();
        let recorded = of_stream(recorded, number);
        if !recorded.is_due(*now, *delta, stream.interval) {
            continue;
        }
        let mut shown: Vec<_> = copies.iter_mut().filter(|(_, shared_in, ..)| shared_in.0 == entity).collect();
        shown.sort_unstable_by_key(|(id, ..)| **id);
        let batch = Batch { stream: number, time: seconds(*moment), applied: room.status().applied };
        recorded.begin(batch, stream.packing.size().is_some());
        for (id, _, value, mut track) in shown {
            let has_jumped = std::mem::take(&mut track.has_unrecorded_jump);
            recorded.add(id.0, Happenings { has_jumped, ..Happenings::default() }, |bytes| {
                stream.packing.pack(value, bytes)
            });
        }
    }
}
