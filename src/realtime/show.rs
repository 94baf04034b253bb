//! The systems that pass one stream's samples to its tracks, and hold each copy at the value that it should show.

use super::{
    Mine, Owner, Stream, StreamSystems, Streams,
    director_clock::FirstSample,
    equipment::Logged,
    frames::{self, Anchor},
    pace::Paces,
    parking,
    stream::{Registered, StreamOf},
    streams::{Inbound, of_stream},
    timeline::{PREDICTED, Sample},
    track::{Shown, Streamable, Track},
};
use crate::{
    replicate::{Room, SharedEntities, SharedIn, app_state::moments::Moments},
    state::{self, SharedChildOf, SharedId},
    wire::streams::{self, Entry, Frame},
};
use bevy_app::prelude::*;
use bevy_ecs::{entity_disabling::Disabled, prelude::*, query::QueryData};
use bytes::Bytes;
use std::collections::VecDeque;

/// The maximum number of one stream's samples that wait for the log to name their entity or their sender. Beyond that, the
/// oldest is dropped. None waits for longer than a second.
#[doc(hidden)]
pub const WAITING_SAMPLES_MAX: usize = 4_096;
const WAIT_MAX: f64 = 1.0;

/// What a room keeps between frames for one stream's copies.
#[derive(Default)]
pub(super) struct Incoming {
    paces: Paces,
    /// Each with its arrival. The `Inbound` has only its value.
    pub waiting: VecDeque<(f64, Inbound, Entry<'static>)>,
}

/// A copy's parent, if that is shared.
#[derive(QueryData)]
pub(super) struct SharedParent {
    child_of: Option<&'static ChildOf>,
    is_shared: Has<SharedChildOf>,
}

impl SharedParentItem<'_, '_> {
    #[inline]
    pub fn get(&self) -> Option<Entity> {
        self.child_of.filter(|_| self.is_shared).map(ChildOf::parent)
    }
}

type Copies<'w, 's, T> = Query<
    'w,
    's,
    (&'static mut T, &'static mut Track<T>, Option<Ref<'static, Owner>>, SharedParent, Has<Mine>, &'static SharedIn),
    Allow<Disabled>,
>;

pub(super) fn add_systems<T: Streamable>(app: &mut App, stream: Stream<T>) {
    let showing = (parking::review::<T>, show::<T>).chain().in_set(StreamSystems::Show);
    if stream.space.is_some() {
        frames::add_systems::<T>(app);
    }
    super::last_places::add_systems::<T>(app);
    app.insert_resource(Registered(stream))
        .add_systems(PreUpdate, (attach::<T>.in_set(StreamSystems::Receive).after(super::receive::receive), showing))
        .add_systems(RunFixedMainLoop, restore::<T>.after(RunFixedMainLoopSystems::AfterFixedMainLoop));
}

/// Gives a track to the copies that need one.
fn attach<T: Streamable>(
    of: StreamOf<T>,
    new: Query<(Entity, Ref<T>, Option<&Owner>, SharedParent, &SharedIn), (Without<Track<T>>, Allow<Disabled>)>,
    rooms: Query<(&Room, &Streams)>,
    begun: Query<&FirstSample, Allow<Disabled>>,
    owned: Query<Entity, (With<T>, With<Owner>, Without<Track<T>>, Allow<Disabled>)>,
    logged: Query<&Logged<T>, (Without<Mine>, Allow<Disabled>)>,
    former: Query<Entity, (With<Track<T>>, Without<T>, Allow<Disabled>)>,
    mut commands: Commands,
) {
    former.iter().for_each(|copy| _ = commands.entity(copy).try_remove::<Track<T>>());
    let attach = |(copy, value, owner, parent, room): (Entity, Ref<T>, Option<&Owner>, SharedParentItem, &SharedIn)| {
        let (stream, _, key) = of.get();
        let tick = of.registry.tick_interval().filter(|_| owner.is_none());
        let interval = tick.map_or(stream.interval, |tick| tick.as_secs_f64());
        let mut track = Track::new(&value, owner, key, interval, parent.get());
        let room = rooms.get(room.0).ok();
        track.logged_at = room.map(|(room, _)| room.status().applied);
        if let Some(Logged(logged)) = logged.get(copy).ok().filter(|logged| !stream.packs_alike(&logged.0, &value)) {
            track.committed = logged.clone();
            track.jump_to_committed();
        }
        if let Some((first, (_, streams))) = begun.get(copy).ok().zip(room) {
            track.begin_with(*first, streams.time());
        }
        commands.entity(copy).try_insert(track);
    };
    if of.stream().is_between_ticks {
        new.iter().for_each(attach);
    } else {
        owned.iter().filter_map(|copy| new.get(copy).ok()).for_each(attach);
    }
}

fn show<T: Streamable>(
    of: StreamOf<T>,
    mut rooms: Query<(Entity, &Room, &mut Streams, &SharedEntities, &Moments)>,
    mut copies: Copies<T>,
) {
    let (stream, number, key) = of.get();
    for (entity, room, mut streams, by_id, moments) in &mut rooms {
        let Incoming { mut paces, mut waiting } = std::mem::take(of_stream(&mut streams.incoming, number));
        paces.begin_frame(room, &streams, stream, number);
        // Transforms are what has to fit the director's frames.
        if of.is_leading() {
            streams.director.stream_delay = Some(paces.delay_of(streams.director.source, stream.interval));
        }
        let receiver = Receiver { stream, key, by_id, moments, paces: &paces };
        waiting.retain(|(arrived, inbound, entry)| {
            let entry = Entry { value: &inbound.entries, ..*entry };
            paces.now < arrived + WAIT_MAX
                && receiver.guard(inbound, || receiver.pass(inbound, entry, &mut copies)) == Some(Passed::Later)
        });
        for inbound in streams.inbox.iter().filter(|inbound| inbound.batch.stream == number) {
            receiver.guard(inbound, || {
                for entry in streams::entries(&inbound.entries, stream.packing.size(), inbound.batch.has_notes) {
                    if receiver.pass(inbound, entry, &mut copies) == Passed::Later {
                        let inbound = Inbound { entries: Bytes::copy_from_slice(entry.value), ..*inbound };
                        waiting.drain(..waiting.len().saturating_sub(WAITING_SAMPLES_MAX - 1));
                        waiting.push_back((
                            paces.now,
                            inbound,
                            Entry { id: entry.id, jumps: entry.jumps, note: entry.note, value: &[] },
                        ));
                    }
                }
            });
        }
        copies.iter_mut().for_each(|(value, mut track, owner, parent, is_mine, shared_in)| {
            let (parent, owner) = (parent.get(), owner.filter(Ref::is_changed));
            let is_disturbed = track.is_changed() || (!is_mine && value.is_changed()) || owner.is_some();
            if shared_in.0 == entity && (is_disturbed || track.idles_as != Some((parent, is_mine))) {
                let (track, copy) = (track.bypass_change_detection(), &mut Shown { value, parent, is_mine });
                owner.into_iter().for_each(|owner| track.follow_owner(&owner, key, copy));
                track.show(stream, &mut paces, copy);
                let is_idle = if is_mine { track.has_sent } else { !track.may_be_behind_log() && track.is_settled() };
                track.idles_as = is_idle.then_some((parent, is_mine));
            }
        });
        streams.incoming[number] = Incoming { paces, waiting };
    }
}

#[derive(PartialEq)]
enum Passed {
    Done,
    /// The log may yet make the sample count.
    Later,
}

struct Receiver<'a, T> {
    stream: &'a Stream<T>,
    key: u32,
    by_id: &'a SharedEntities,
    moments: &'a Moments,
    paces: &'a Paces,
}

impl<T: Streamable> Receiver<'_, T> {
    /// The game's `unpack` may panic at a bad sample.
    fn guard<R>(&self, inbound: &Inbound, work: impl FnOnce() -> R) -> Option<R> {
        state::catch_decoding((self.stream.name(), inbound.source.map(|source| source.node)), work)
    }

    /// Passes a sample to its track, or drops it.
    #[inline(always)]
    fn pass(&self, inbound: &Inbound, entry: Entry, copies: &mut Copies<T>) -> Passed {
        let Inbound { source, batch, is_checkpoint, .. } = *inbound;
        let applied = if entry.note.is_early { PREDICTED } else { batch.applied };
        let undecided = if applied > self.paces.applied { Passed::Later } else { Passed::Done };
        let find = |id| self.moments.copy(self.by_id, source.map(|source| source.node), SharedId(id));
        let Some((value, mut track, owner, parent, is_mine, _)) =
            find(entry.id).and_then(|copy| copies.get_mut(copy).ok())
        else {
            return undecided;
        };
        let (track, copy) = (&mut *track, &mut Shown { value, parent: parent.get(), is_mine });
        owner.filter(Ref::is_changed).into_iter().for_each(|owner| track.follow_owner(&owner, self.key, copy));
        if !track.accepts(source, applied) {
            return undecided;
        }
        if is_checkpoint || track.logged_at <= Some(batch.applied) {
            track.logged_at = None;
        }
        if is_checkpoint {
            track.news = None;
            // It names no frame, and has the time of a sample that may have named one.
            if source == track.timeline.source() && track.timeline.newest().is_some_and(|it| it.time >= batch.time) {
                return Passed::Done;
            }
        }
        let names_frames = self.moments.knows_owner_commands && source.is_some() && !is_checkpoint;
        let frame = match entry.note.frame {
            Frame::World if names_frames => Some(Anchor::World),
            Frame::World | Frame::Parent => Some(Anchor::of(copy.parent)),
            Frame::Entity(id) => find(id).map(Anchor::Parent),
            Frame::Platform(id) => find(id).map(Anchor::Platform),
        };
        let Some(frame) = frame else { return undecided };
        if let Some(value) = self.stream.unpacked(entry.value, track.base()) {
            let hash = state::mix_bytes(frame.entity().map_or(1, Entity::to_bits), entry.value);
            let sample = Sample { time: batch.time, applied, jumps: entry.jumps, hash, value, frame };
            track.receive(self.stream, source, sample, copy, self.paces);
        }
        Passed::Done
    }
}

/// Undoes what physics has done to the copies of other owners, and notes where it has left this app's own.
fn restore<T: Streamable>(
    stream: Res<Registered<T>>,
    mut copies: Query<(&mut T, &mut Track<T>, Has<Mine>), Changed<T>>,
) {
    copies.iter_mut().for_each(|(mut value, mut track, is_mine)| {
        let track = track.bypass_change_detection();
        if !is_mine && !track.was_mine {
            track.undo_overwriting(&stream.0, &mut value);
        }
        track.written = value.last_changed();
    });
}
