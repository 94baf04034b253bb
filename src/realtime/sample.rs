//! Takes the samples of one streamed component: of this app's entities for its peers, and of all for a recording.

use super::{
    Mine, Owner, ProvisionalId, RelativeTo, Stream, StreamSystems, Streams, Teleport, completion, equipment,
    frames::{Anchor, Poses},
    outgoing::{Happenings, Outgoing},
    receive::seconds,
    stream::{Registered, StreamOf},
    streams::of_stream,
    track::{Streamable, Track},
};
use crate::{
    replicate::{Room, SharedIn, app_state::moments::Moments, recording::Recorder},
    state::{SharedChildOf, SharedId, Stride},
    wire::streams::{Batch, Frame, Note},
};
use bevy_app::prelude::*;
use bevy_ecs::{entity_disabling::Disabled, prelude::*, query::QueryData, system::SystemParam};
use bevy_time::{Fixed, Time, Virtual};

/// However slowly a game runs, the result of a fixed step counts as at most this many seconds old.
const STEP_AGE_MAX: f64 = 0.5;
/// Two times that are closer than this belong to the same fixed step.
const SAME_STEP: f64 = 0.001;

/// A copy of this app's.
#[derive(QueryData)]
#[query_data(mutable)]
struct Own<T: Streamable> {
    entity: Entity,
    id: AnyOf<(&'static SharedId, &'static ProvisionalId)>,
    room: &'static SharedIn,
    owner: &'static Owner,
    value: Ref<'static, T>,
    track: &'static mut Track<T>,
    parent: Option<&'static SharedChildOf>,
    platform: Option<&'static RelativeTo>,
}

/// A value to send.
struct Taken<T> {
    id: u64,
    value: T,
    on_platform: Option<T>,
    note: Note,
    happenings: Happenings,
    /// The committed value, in a room that carries work.
    logged: Option<T>,
    stride: Stride,
}

/// The last values of this app's entities that were despawned since the last samples, with their rooms.
#[derive(Resource)]
struct Farewells<T: Streamable>(Vec<(Entity, Taken<T>)>);

#[derive(SystemParam)]
struct Sampler<'w, 's, T: Streamable> {
    stream: Res<'w, Registered<T>>,
    poses: Poses<'w, 's, T>,
    ids: Query<'w, 's, &'static SharedId>,
}

impl<T: Streamable> Sampler<'_, '_, T> {
    /// Returns `None` unless the copy has a shared platform within the stream's extent.
    #[inline]
    fn on_platform(&self, copy: Entity, platform: Option<&RelativeTo>) -> Option<(SharedId, T)> {
        let (stream, platform, (value, parent)) = (&self.stream.0, platform?.0, self.poses.get(copy).ok()?);
        let (from, to) = (Anchor::of(parent.map(ChildOf::parent)), Anchor::Platform(platform));
        let value = stream.space?.convert(value, from, to, &self.poses)?;
        stream.packing.pack(&value, &mut Vec::new()).then_some((*self.ids.get(platform).ok()?, value))
    }

    /// Returns `None` if the others would have no use for a sample.
    #[inline]
    fn take(&self, mut own: OwnItem<T>, (room, moments): (&Room, &Moments)) -> Option<Taken<T>> {
        let (stream, track) = (&self.stream.0, own.track.bypass_change_detection());
        let (id, is_decided) = (own.id.0.copied().or_else(|| own.id.1?.alias)?.0, track.owner == room.status().node);
        let stepped = track.stepped.clone().filter(|_| !track.is_overwritten(&own.value));
        let (value, on_platform) =
            stepped.unwrap_or_else(|| (T::clone(&own.value), self.on_platform(own.entity, own.platform)));
        let frame = match (&on_platform, own.parent.filter(|_| stream.space.is_some())) {
            (Some((platform, _)), _) => Frame::Platform(platform.0),
            (_, Some(SharedChildOf(id))) if id.is_provisional() => Frame::Parent,
            (_, Some(SharedChildOf(id))) => Frame::Entity(id.0),
            (None, None) => Frame::World,
        };
        let note =
            moments.knows_owner_commands.then_some(Note { frame, is_early: !is_decided || own.owner.is_predicted() });
        let on_platform = on_platform.filter(|_| note.is_some()).map(|(_, value)| value);
        let note = note.or(is_decided.then(Note::default))?;
        let differs_from_log =
            !note.is_early && track.news.take().is_some() && stream.differs(&value, &track.committed);
        let happenings = Happenings { differs_from_log, ..std::mem::take(&mut track.happenings) };
        // At a meeting, the checkpoint of a friend who has only adopted a thing would move it back.
        let logged = (moments.carries_work && !note.is_early).then(|| track.committed.clone());
        // Only its owner's group can move any other entity.
        let contested = logged.as_ref().filter(|_| own.owner.is_adoptable());
        let stride = contested.and_then(|logged| stream.stride(&value, logged)).unwrap_or(Stride::ANY);
        Some(Taken { id, value, on_platform, note, happenings, logged, stride })
    }
}

impl<T: Streamable> Taken<T> {
    /// Returns `false` if the value can't be sent.
    #[inline]
    fn add_to(&self, outgoing: &mut Outgoing, stream: &Stream<T>) -> bool {
        let is_untouched = || self.logged.as_ref().is_some_and(|logged| !stream.differs(&self.value, logged));
        outgoing.add(self.id, self.note, self.happenings, self.stride, is_untouched, |bytes| {
            let end =
                stream.packing.pack(self.on_platform.as_ref().unwrap_or(&self.value), bytes).then_some(bytes.len());
            end.filter(|_| self.on_platform.is_none() || stream.packing.pack(&self.value, bytes))
        })
    }
}

pub(super) fn add_systems<T: Streamable>(app: &mut App, stream: &Stream<T>) {
    let completing = completion::review::<T>.run_if(resource_exists::<completion::IsComplete<T>>);
    let systems = (equipment::review::<T>, completing, sample::<T>, record::<T>.run_if(any_with_component::<Recorder>));
    app.add_systems(Last, systems.chain().in_set(StreamSystems::Sample));
    app.insert_resource(Farewells::<T>(Vec::new())).add_observer(bid_farewell::<T>);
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
fn remember_steps<T: Streamable>(
    mut own: Query<(Entity, &T, &mut Track<T>, Option<&RelativeTo>), With<Mine>>,
    sampler: Sampler<T>,
) {
    for (copy, value, mut track, platform) in &mut own {
        track.bypass_change_detection().stepped = Some((value.clone(), sampler.on_platform(copy, platform)));
    }
}

fn bid_farewell<T: Streamable>(
    despawned: On<Remove<SharedIn>>,
    mut own: Query<Own<T>, (With<Mine>, Allow<Disabled>)>,
    rooms: Query<(&Room, &Moments)>,
    sampler: Sampler<T>,
    mut farewells: ResMut<Farewells<T>>,
) {
    let Ok(own) = own.get_mut(despawned.entity) else { return };
    let room = own.room.0;
    farewells.0.extend(rooms.get(room).ok().and_then(|of| Some((room, sampler.take(own, of)?))));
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
    mut rooms: Query<(Entity, &Room, &mut Streams, &Moments)>,
    (sampler, mut farewells): (Sampler<T>, ResMut<Farewells<T>>),
    mut copies: ParamSet<(
        Query<&mut Track<T>, (With<Mine>, With<Teleport>)>,
        Query<Own<T>, (With<Mine>, Allow<Disabled>)>,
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
    farewells.0.retain(|(room, _)| rooms.contains(*room));
    for (entity, room, streams, moments) in &mut rooms {
        let Streams { now, delta, outgoing, lines, .. } = streams.into_inner();
        let outgoing = of_stream(outgoing, number);
        // In slow motion, a second sample of one step would look like a halt.
        let is_same_step = stream.is_in_fixed_steps && *now - age < outgoing.batch.time + SAME_STEP;
        if is_same_step || !outgoing.is_due(*now, *delta, stream.interval) {
            continue;
        }
        let mut copies = copies.p1();
        let copies = copies.iter_mut();
        let mut own = Vec::with_capacity(copies.size_hint().1.unwrap_or(0));
        copies.for_each(|copy| {
            own.extend(Some(copy).filter(|it| it.room.0 == entity).and_then(|it| sampler.take(it, (room, moments))))
        });
        own.extend(farewells.0.extract_if(.., |(room, _)| *room == entity).map(|(_, taken)| taken));
        // A despawn may have been taken back.
        own.sort_by_key(|taken| taken.id);
        own.dedup_by_key(|taken| taken.id);
        let batch = Batch { stream: number, time: *now - age, applied: room.status().applied, has_notes: false };
        outgoing.begin(batch, stream.packing.size());
        own.retain(|taken| {
            let (id, is_valid) = (taken.id, taken.add_to(outgoing, stream));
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
            let weights = |focus| own.iter().map(|taken| weigh(&taken.value, &focus)).collect();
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
        let batch = Batch { stream: number, time: seconds(*moment), applied: room.status().applied, has_notes: false };
        recorded.begin(batch, stream.packing.size());
        for (id, _, value, mut track) in shown {
            let has_jumped = std::mem::take(&mut track.has_unrecorded_jump);
            recorded.add(
                id.0,
                Note::default(),
                Happenings { has_jumped, ..Happenings::default() },
                Stride::ANY,
                || false,
                |bytes| stream.packing.pack(value, bytes).then_some(bytes.len()),
            );
        }
    }
}
