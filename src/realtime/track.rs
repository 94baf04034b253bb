//! Connects one streamed component of the app's copies with its samples: shows those of others, and holds each
//! copy at the value that it should show.

use super::{
    Mine, Owner, Stream, StreamSystems, Streams,
    outgoing::Happenings,
    streams::Inbound,
    timeline::{Sample, Timeline},
};
use crate::{
    raft::{LogIndex, NodeId},
    replicate::{Room, SharedEntities, SharedIn},
    state::{self, SharedId, SharedValue, StateRegistry},
    wire::streams::{self, Batch, Entry},
};
use bevy_app::prelude::*;
use bevy_ecs::{change_detection::Tick, component::Mutable, prelude::*, system::SystemParam};
use std::any::TypeId;

/// After this many seconds without a sample, a copy shows a new committed value.
const QUIET: f64 = 1.5;

/// A component that can be streamed.
pub(super) trait Streamable: Component<Mutability = Mutable> + SharedValue + Clone {}

impl<T: Component<Mutability = Mutable> + SharedValue + Clone> Streamable for T {}

#[derive(Resource)]
struct Registered<T: Streamable>(Stream<T>);

/// A type's stream.
#[derive(SystemParam)]
pub(super) struct StreamOf<'w, T: Streamable> {
    registered: Res<'w, Registered<T>>,
    registry: Res<'w, StateRegistry>,
}

impl<T: Streamable> StreamOf<'_, T> {
    /// Returns the stream, its number in packets, and its key in owners.
    pub fn get(&self) -> (&Stream<T>, usize, u32) {
        let kind = self.registry.by_type(TypeId::of::<T>());
        let found = kind.and_then(|kind| Some((self.registry.stream_of(kind)?, self.registry.get(kind).key())));
        let (number, key) = found.expect("a stream is registered with its systems");
        (&self.registered.0, number, key)
    }
}

/// The stream of one component, on each copy that has it and an owner.
#[derive(Component)]
pub(super) struct Track<T: Streamable> {
    /// The value in the log, and whether nothing has been done about it yet.
    committed: T,
    has_news: bool,
    /// The committed owner, and how much of the log it must have applied.
    pub owner: Option<NodeId>,
    valid_from: LogIndex,
    handed_over: LogIndex,
    overruled: LogIndex,
    timeline: Timeline<T>,
    heard_at: f64,
    /// Whether the copy was this app's in the last frame, and whether the log said so too.
    was_mine: bool,
    has_sent: bool,
    pub happenings: Happenings,
    /// The number of teleports in the samples, and whether there has been one that isn't recorded yet.
    jumps: u8,
    pub has_unrecorded_jump: bool,
    /// What the copy should show, unless it is this app's.
    shown: T,
    /// The result of the last fixed step, if the copy is this app's.
    pub stepped: Option<T>,
    /// The component's last change that `shown` or `stepped` accounts for.
    written: Tick,
}

pub(super) fn add_systems<T: Streamable>(app: &mut App, stream: Stream<T>) {
    app.insert_resource(Registered(stream))
        .add_systems(PreUpdate, (attach::<T>.in_set(StreamSystems::Receive), show::<T>.in_set(StreamSystems::Show)))
        .add_systems(RunFixedMainLoop, restore::<T>.after(RunFixedMainLoopSystems::AfterFixedMainLoop));
}

impl<T: Streamable> Track<T> {
    pub fn commit(&mut self, value: T) {
        (self.committed, self.has_news) = (value, true);
    }

    /// Follows a change of the owner, or a handler that has overruled it.
    fn follow_owner(&mut self, owner: &Owner, key: u32, value: &mut Mut<T>) {
        let decided = (Some(owner.node()), owner.valid_from(key));
        if !owner.is_predicted() && decided != (self.owner, self.valid_from) {
            // The same owner has it back, and this app has missed what another one has done in between.
            if std::mem::replace(&mut self.handed_over, owner.handed_over()) != self.handed_over
                && self.owner == decided.0
            {
                (self.was_mine, self.heard_at, self.happenings.has_jumped) = (false, f64::MIN, true);
                (self.shown, self.stepped) = (value.clone(), None);
            }
            ((self.owner, self.valid_from), self.happenings.is_renewed) = (decided, true);
        }
        if self.overruled != owner.overruled(key) {
            self.overruled = owner.overruled(key);
            self.valid_from = self.valid_from.max(self.overruled);
            self.timeline.forget_before(self.overruled);
            (self.has_news, self.happenings.has_jumped, self.has_unrecorded_jump) = (false, true, true);
            (**value, self.shown) = (self.committed.clone(), self.committed.clone());
        }
    }

    /// Adds a sample if it counts.
    #[inline]
    fn receive(&mut self, stream: &Stream<T>, inbound: &Inbound, entry: Entry, value: &T, now: f64) {
        let Inbound { source, batch: Batch { time, applied, .. }, is_checkpoint, .. } = *inbound;
        if source.is_some_and(|source| Some(source.node) != self.owner) || applied < self.valid_from {
            return;
        }
        let shown = if self.was_mine { value } else { &self.shown };
        let Some(value) = stream.unpacked(entry.value, &self.committed) else { return };
        if source != self.timeline.source() {
            self.timeline.follow(source);
            self.timeline.fade_from(shown);
        }
        self.timeline.add(Sample { time, applied, jumps: entry.jumps, hash: state::mix_bytes(0, entry.value), value });
        (self.heard_at, self.has_news) = (now, self.has_news && !is_checkpoint);
    }

    /// Gives a copy its value for this frame.
    #[inline]
    fn show(&mut self, stream: &Stream<T>, (room, streams): (&Room, &Streams), is_mine: bool, value: &mut Mut<T>) {
        let was_mine = std::mem::replace(&mut self.was_mine, is_mine);
        match (was_mine, is_mine) {
            (true, false) => (self.shown, self.stepped) = (value.clone(), None),
            (false, false) if self.is_overwritten(value) => self.restore(stream, value),
            // A game may move an entity in the same frame in which it asks for it.
            _ => {}
        }
        // A prediction has been taken back, and the entity rests: no sample will come to put it in its place.
        let is_misplaced = was_mine && !is_mine && !self.has_sent && self.timeline.jumps().is_none();
        if is_misplaced || (self.has_news && !was_mine && streams.now >= self.heard_at + QUIET) {
            self.rest_at_committed(stream, value, room.is_caught_up() && !is_mine && !streams.is_replay);
        }
        self.has_sent = is_mine && self.owner == room.status().node;
        if self.has_sent {
            return self.timeline.follow(None);
        }
        if was_mine && !is_mine {
            // While a prediction has covered the owner, this app may have ignored all that the next one has sent.
            (self.has_news, self.heard_at) = (!is_misplaced, streams.now);
            self.timeline.fade_from(value);
        }
        let blended = if streams.is_replay {
            self.timeline.value_at(streams.now, stream.blend)
        } else {
            // Without the sender's clock, it shows the last sample.
            let horizon = self.timeline.source().and_then(|source| streams.horizon(source));
            let target = horizon.map_or(f64::MAX, |horizon| horizon - self.timeline.delay());
            self.timeline.advance(streams.delta, target, value, stream.blend)
        };
        self.has_unrecorded_jump |=
            self.timeline.jumps().is_some_and(|jumps| std::mem::replace(&mut self.jumps, jumps) != jumps);
        // While a prediction makes it this app's, the samples of its owner are kept in case that is taken back.
        if let Some(blended) = blended.filter(|_| !is_mine) {
            self.shown = blended;
            self.restore(stream, value);
        }
    }

    /// Returns whether something else has written the component.
    pub fn is_overwritten(&self, value: &impl DetectChanges) -> bool {
        value.last_changed() != self.written
    }

    #[inline]
    fn restore(&mut self, stream: &Stream<T>, value: &mut Mut<T>) {
        (stream.show)(&self.shown, value);
        self.written = value.last_changed();
    }

    fn rest_at_committed(&mut self, stream: &Stream<T>, value: &mut Mut<T>, fades: bool) {
        self.has_news = false;
        self.timeline.follow(None);
        if fades {
            self.timeline.add(Sample {
                time: 0.0,
                applied: LogIndex(0),
                jumps: self.jumps,
                hash: 0,
                value: self.committed.clone(),
            });
            self.timeline.fade_from(value);
        } else {
            (self.shown, self.stepped) = (self.committed.clone(), None);
            self.restore(stream, value);
        }
    }

    /// Returns the entity's number, the value to send, and what has happened since the owner's last sample.
    pub fn sample<'a>(&'a mut self, stream: &Stream<T>, id: SharedId, value: Ref<'a, T>) -> (u64, &'a T, Happenings) {
        let stepped = self.stepped.as_ref().filter(|_| !self.is_overwritten(&value));
        let value = stepped.unwrap_or(value.into_inner());
        let differs_from_log = std::mem::take(&mut self.has_news) && stream.differs(value, &self.committed);
        (id.0, value, Happenings { differs_from_log, ..std::mem::take(&mut self.happenings) })
    }
}

/// Gives a track to exactly those copies that need one.
fn attach<T: Streamable>(
    stream: StreamOf<T>,
    new: Query<(Entity, Ref<T>, &Owner), (With<SharedIn>, Without<Track<T>>)>,
    mut former: Query<(Entity, &Track<T>, Option<&mut T>), (With<Track<T>>, Or<(Without<T>, Without<Owner>)>)>,
    mut commands: Commands,
) {
    for (copy, value, owner) in &new {
        let (stream, _, key) = stream.get();
        commands.entity(copy).try_insert(Track {
            committed: T::clone(&value),
            has_news: false,
            owner: Some(owner.node()).filter(|_| !owner.is_predicted()),
            valid_from: owner.valid_from(key),
            handed_over: owner.handed_over(),
            overruled: owner.overruled(key),
            timeline: Timeline::new(stream.interval),
            heard_at: f64::MIN,
            was_mine: false,
            has_sent: false,
            happenings: Happenings::default(),
            jumps: 0,
            has_unrecorded_jump: false,
            shown: T::clone(&value),
            stepped: None,
            written: value.last_changed(),
        });
    }
    for (copy, track, value) in &mut former {
        value.into_iter().for_each(|mut value| (stream.get().0.show)(&track.committed, &mut value));
        commands.entity(copy).try_remove::<Track<T>>();
    }
}

fn show<T: Streamable>(
    stream: StreamOf<T>,
    rooms: Query<(Entity, &Room, &Streams, &SharedEntities)>,
    mut copies: Query<(&mut T, &mut Track<T>, Ref<Owner>, &SharedIn, Has<Mine>)>,
) {
    let (stream, number, key) = stream.get();
    for (entity, room, streams, by_id) in &rooms {
        for inbound in streams.inbox.iter().filter(|inbound| inbound.batch.stream == number) {
            // The game's `unpack` may panic at a bad sample.
            state::catch_decoding((stream.name(), inbound.source.map(|source| source.node)), || {
                for entry in streams::entries(&inbound.entries, stream.packing.size()) {
                    let copy = by_id.get(SharedId(entry.id)).and_then(|copy| copies.get_mut(copy).ok());
                    let Some((mut value, mut track, owner, ..)) = copy else { continue };
                    if owner.is_changed() {
                        track.follow_owner(&owner, key, &mut value);
                    }
                    track.receive(stream, inbound, entry, &value, streams.now);
                }
            });
        }
        for (mut value, mut track, owner, shared_in, is_mine) in &mut copies {
            if shared_in.0 == entity {
                let track = track.bypass_change_detection();
                if owner.is_changed() {
                    track.follow_owner(&owner, key, &mut value);
                }
                track.show(stream, (room, streams), is_mine, &mut value);
            }
        }
    }
}

/// Undoes what physics has done to the copies of other owners, and notes where it has left this app's own.
fn restore<T: Streamable>(stream: Res<Registered<T>>, mut copies: Query<(&mut T, &mut Track<T>, Has<Mine>)>) {
    for (mut value, mut track, is_mine) in &mut copies {
        if track.is_overwritten(&value) {
            if !is_mine && !track.was_mine {
                track.restore(&stream.0, &mut value);
            }
            track.written = value.last_changed();
        }
    }
}
