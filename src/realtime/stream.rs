//! How a game wants one type of component to be streamed.

use super::{
    Mine, Owner,
    completion::IsComplete,
    equipment::Logged,
    frames::Space,
    overruling::Imposed,
    track::{Streamable, Track},
};
use crate::{
    replicate::QuorumAppExt,
    state::{Cause, Decode, Portable, SharedValue, StateRegistry, Streamed, Stride, mix_bytes},
    wire::{self, streams::SAMPLE_BYTES_MAX},
};
use bevy_app::App;
use bevy_ecs::{component::Mutable, prelude::*, system::SystemParam};
use std::{
    any::{Any, TypeId},
    sync::{Arc, Weak},
    time::Duration,
};

const RATE_DEFAULT: u8 = 30;
const RATE_MAX: u8 = 120;

/// The settings with which a component is streamed: how it is interpolated and encoded, and how often it is sent to
/// whom. Pass it to [`RealtimeAppExt::stream`](super::RealtimeAppExt::stream).
///
/// A *sample* is one value that the entity's owner sends. A *checkpoint* is a value that the owner also commits to the
/// room's log, about once a second. All builds in a room have to encode their samples in the same way.
///
/// For Bevy's `Transform`, there are ready-made streams, which need the feature `transform`:
///
/// ```
/// # #[cfg(feature = "transform")] {
/// use bevy::prelude::*;
/// use bevy_quorum::game::*;
///
/// // A 2D world that reaches 2,048 units from the origin, in which `FixedUpdate` moves the entities.
/// App::new().add_plugins(QuorumPlugins).stream(Stream::transform_2d(2_048.0).in_fixed_steps());
/// # }
/// ```
///
/// For a component of your own, pass a function that interpolates between two values. This stream sends one byte, ten
/// times a second:
///
/// ```
/// use bevy::prelude::*;
/// use bevy_quorum::{prelude::*, realtime::*};
/// use serde::{Deserialize, Serialize};
///
/// #[derive(Component, Clone, Serialize, Deserialize, Portable)]
/// struct Charge(f32);
///
/// let stream = Stream::new(|from: &Charge, to, part| Charge(from.0 + (to.0 - from.0) * part))
///     .rate(10)
///     .packed(|charge| [(charge.0 * 255.0) as u8], |[byte], charge| charge.0 = f32::from(byte) / 255.0);
/// App::new().add_plugins(QuorumPlugins).stream(stream);
/// ```
#[derive(Clone)]
pub struct Stream<T> {
    /// The name under which the component is replicated, and the function that does that.
    name: &'static str,
    register: fn(&mut App, &'static str),
    pub(super) blend: fn(&T, &T, f32) -> T,
    /// Gives a copy a blended value.
    pub(super) show: Arc<dyn Fn(&T, &mut T) + Send + Sync>,
    pub(super) packing: Arc<dyn Packing<T>>,
    pub(super) interval: f64,
    pub(super) weigh: Option<Arc<dyn Fn(&T, &Focus) -> f32 + Send + Sync>>,
    pub(super) is_in_fixed_steps: bool,
    pub(super) is_between_ticks: bool,
    /// How many seconds it may extrapolate.
    pub(super) lead_max: f64,
    pub(super) space: Option<Space<T>>,
}

#[derive(Resource)]
pub(super) struct Registered<T: Streamable>(pub Stream<T>);

/// A type's stream.
#[derive(SystemParam)]
pub(super) struct StreamOf<'w, T: Streamable> {
    registered: Res<'w, Registered<T>>,
    pub registry: Res<'w, StateRegistry>,
}

impl<T: Streamable> StreamOf<'_, T> {
    pub fn stream(&self) -> &Stream<T> {
        &self.registered.0
    }

    /// Returns whether this is the stream of `Transform`, or else the first one.
    pub fn is_leading(&self) -> bool {
        #[cfg(feature = "transform")]
        let transforms = self.registry.stream_of_type(TypeId::of::<bevy_transform::components::Transform>());
        #[cfg(not(feature = "transform"))]
        let transforms: Option<(usize, u32)> = None;
        self.get().1 == transforms.map_or(0, |(number, _)| number)
    }

    /// Returns the stream, its number in packets, and its key in owners.
    pub fn get(&self) -> (&Stream<T>, usize, u32) {
        let (number, key) =
            self.registry.stream_of_type(TypeId::of::<T>()).expect("a stream is registered with its systems");
        (self.stream(), number, key)
    }
}

/// The point in the world at which this app's player looks, as x, y and z. Insert it on the room's entity, and keep it
/// up to date.
///
/// The other players' apps use it to send distant entities less often, if a stream has a [priority](Stream::priority).
#[derive(Component, Clone, Copy, Debug, Default, PartialEq)]
pub struct Focus(pub [f32; 3]);

/// Makes a streamed entity jump to its new position, so that the other apps don't interpolate the way in between.
///
/// Insert this marker on an entity that is [`Mine`], in the frame in which you move the entity. The library removes the
/// marker at the end of the frame.
///
/// In a game that [syncs](crate::sync), the director can also insert the marker on another player's entity, together
/// with the new value.
#[derive(Component, Clone, Copy, Debug, Default)]
#[component(storage = "SparseSet")]
pub struct Teleport;

/// Turns values into the bytes of samples.
pub(super) trait Packing<T>: Send + Sync {
    /// Returns the size of each sample, unless they differ.
    fn size(&self) -> Option<usize>;
    /// Returns a number that differs between ways of packing, as far as that can be told.
    fn layout(&self) -> u64 {
        self.size().unwrap_or_default() as u64
    }
    /// Appends a sample. Returns `false` if the value can't be sent.
    fn pack(&self, value: &T, bytes: &mut Vec<u8>) -> bool;
    /// Changes the parts of a value that a sample has. Returns `false` if the sample is invalid.
    fn unpack(&self, bytes: &[u8], value: &mut T) -> bool;
    /// Returns [measures](Streamed::measure), if equal bytes would be too much to ask.
    fn measure(&self, _value: &T) -> Option<Vec<i32>> {
        None
    }
}

impl<T: Component<Mutability = Mutable> + SharedValue + Clone> Stream<T> {
    /// Creates a stream for a component of your own. While the value changes, it is sent 30 times a second.
    ///
    /// `blend(from, to, fraction)` interpolates between two samples. It should return `from` if `fraction` is 0, and
    /// `to` if `fraction` is 1.
    ///
    /// Each value is encoded with serde, and may take at most 255 bytes. A larger value isn't sent. A value that
    /// contains an infinite number or NaN is neither sent nor shown.
    pub fn new(blend: fn(&T, &T, f32) -> T) -> Self
    where
        T: Portable,
    {
        Self { register: |app, _| _ = app.replicate::<T>(), ..Self::foreign(T::NAME, blend) }
    }

    /// Creates a stream for a component of another crate, which can't implement [`Portable`](trait@Portable). The
    /// component is [replicated](QuorumAppExt::replicate_as) under `name`. The function `blend` and the limits are the
    /// same as for [`Stream::new`].
    pub fn foreign(name: &'static str, blend: fn(&T, &T, f32) -> T) -> Self {
        Self {
            name,
            register: |app, name| _ = app.replicate_as::<T>(name),
            blend,
            show: Arc::new(|value, copy| copy.clone_from(value)),
            packing: Arc::new(Encoded),
            interval: 1.0 / f64::from(RATE_DEFAULT),
            weigh: None,
            is_in_fixed_steps: false,
            is_between_ticks: false,
            lead_max: 0.0,
            space: None,
        }
    }

    /// Sets how many times a second a changing value is sent. The default is 30, and `hertz` is clamped to the range
    /// from 1 to 120.
    ///
    /// The other apps delay the value by two of these intervals in order to interpolate, so a lower rate means a longer
    /// delay.
    #[must_use]
    pub fn rate(self, hertz: u8) -> Self {
        Self { interval: 1.0 / f64::from(hertz.clamp(1, RATE_MAX)), ..self }
    }

    /// Encodes each sample with your own functions, as exactly `N` bytes, where `N` is at most 255. A value counts as
    /// unchanged for as long as `pack` returns the same bytes.
    ///
    /// `unpack` gets the bytes and the last committed value, which it changes. Fields that it doesn't write keep their
    /// committed values. Every app also uses `unpack` to apply checkpoints to the shared state, so it must give the
    /// same result on every platform. See [Writing handlers](crate#writing-handlers).
    ///
    /// If an update changes the packing, raise the component's [version](Portable::VERSION). When the new build opens a
    /// stored room, it then skips the checkpoints that the old build committed after the room's last snapshot.
    #[must_use]
    pub fn packed<const N: usize>(self, pack: fn(&T) -> [u8; N], unpack: fn([u8; N], &mut T)) -> Self {
        const { assert!(N <= SAMPLE_BYTES_MAX, "a packed value has at most 255 bytes") };
        Self { packing: Arc::new(Packed { pack, unpack }), ..self }
    }

    /// Sends some entities less often than others, depending on where each receiving player looks. `weigh` gets an
    /// entity's value and that player's [`Focus`], and returns the entity's weight for that player. It is called only
    /// for players who have a `Focus`.
    ///
    /// An entity of weight 1 is sent at the full rate, and an entity of weight 0.25 at a quarter of that rate. At
    /// weight 0, the player gets only the checkpoints. If the [budget](super::StreamBudget) is too small for all
    /// entities, those with a higher weight are sent more often.
    #[must_use]
    pub fn priority(self, weigh: impl Fn(&T, &Focus) -> f32 + Send + Sync + 'static) -> Self {
        Self { weigh: Some(Arc::new(weigh)), ..self }
    }

    /// Declares that the owner writes the component in `FixedUpdate`. Without this call, such movement judders in the
    /// other apps.
    ///
    /// The stream then sends the value as it is at the end of a fixed step, even if a physics engine eases the value
    /// between steps.
    #[must_use]
    pub fn in_fixed_steps(self) -> Self {
        Self { is_in_fixed_steps: true, ..self }
    }

    /// Also interpolates the values that [tick handlers](QuorumAppExt::add_tick) write to entities without an owner.
    /// The app then shows those entities one tick late. A value that any other handler writes is shown at once.
    #[must_use]
    pub fn between_ticks(self) -> Self {
        Self { is_between_ticks: true, ..self }
    }

    /// Shows other players' entities where they probably are by now, by extrapolating their movement for at most
    /// `limit`.
    ///
    /// This suits vehicles, which change their speed slowly. An entity that stops suddenly overshoots. The stream's
    /// `blend` function is then also called with fractions above 1.
    #[must_use]
    pub fn ahead(self, limit: Duration) -> Self {
        Self { lead_max: limit.as_secs_f64(), ..self }
    }

    pub(super) fn packs_alike(&self, one: &T, other: &T) -> bool {
        // One buffer holds both, which saves an allocation.
        let mut bytes = Vec::new();
        let length = self.packing.pack(one, &mut bytes).then_some(bytes.len());
        length.is_some_and(|length| self.packing.pack(other, &mut bytes) && bytes[..length] == bytes[length..])
    }

    pub(super) fn name(&self) -> &'static str {
        self.name
    }

    pub(super) fn replicate(&self, app: &mut App) {
        (self.register)(app, self.name);
    }

    /// Returns whether a checkpoint with this value would change the committed one.
    pub(super) fn differs(&self, value: &T, committed: &T) -> bool {
        // Unpacking and packing again may give other bytes.
        self.after_checkpoint(value, committed).is_some_and(|unpacked| !self.packs_alike(&unpacked, committed))
    }

    /// Returns how far a checkpoint with this value would move an entity, or `None` if the type isn't a place.
    pub(super) fn stride(&self, value: &T, committed: &T) -> Option<Stride> {
        let difference = self.space?.difference;
        Some(Stride::of(difference(committed, &self.after_checkpoint(value, committed)?)))
    }

    /// Returns what a checkpoint with this value would make of the committed one.
    fn after_checkpoint(&self, value: &T, committed: &T) -> Option<T> {
        let mut bytes = Vec::new();
        self.packing.pack(value, &mut bytes).then(|| self.unpacked(&bytes, committed))?
    }

    /// Returns whether two values differ in the parts that samples leave out.
    pub(super) fn has_other_rest(&self, value: &T, other: &T) -> bool {
        let mut bytes = Vec::new();
        if !self.packing.pack(value, &mut bytes) {
            return false;
        }
        let Some((value, other)) = self.unpacked(&bytes, value).zip(self.unpacked(&bytes, other)) else { return false };
        bytes.clear();
        let length = wire::encode_finite_onto(&value, &mut bytes).then_some(bytes.len());
        length.is_some_and(|length| wire::encode_finite_onto(&other, &mut bytes) && bytes[..length] != bytes[length..])
    }

    /// Gives a value those parts of another.
    pub(super) fn take_rest(&self, value: &mut T, rest: &T) {
        let mut bytes = Vec::new();
        if self.has_other_rest(value, rest)
            && self.packing.pack(value, &mut bytes)
            && let Some(merged) = self.unpacked(&bytes, rest)
        {
            *value = merged;
        }
    }

    /// Returns what a sample makes of a value, or `None` if it is invalid.
    pub(super) fn unpacked(&self, bytes: &[u8], base: &T) -> Option<T> {
        let mut value = base.clone();
        self.packing.unpack(bytes, &mut value).then_some(value)
    }
}

impl<T: Component<Mutability = Mutable> + SharedValue + Clone> Stream<T> {
    /// Gives an owned copy the parts of a value that samples leave out. Returns `false` if it has no owner.
    fn give_rest(&self, copy: &mut EntityWorldMut, rest: &T) -> bool {
        let Ok((mut value, mut track, _)) = copy.get_components_mut::<(&mut T, &mut Track<T>, &Owner)>() else {
            return false;
        };
        track.take_rest(self, rest);
        if self.has_other_rest(&value, rest) {
            self.take_rest(&mut value, rest);
        }
        true
    }
}

impl<T: Component<Mutability = Mutable> + SharedValue + Clone> Streamed for Stream<T> {
    fn size(&self) -> Option<usize> {
        self.packing.size()
    }

    fn layout(&self) -> u64 {
        self.packing.layout()
    }

    fn unpack_into(&self, entity: EntityRef, packed: &[u8]) -> Option<Vec<u8>> {
        wire::encode(&self.unpacked(packed, entity.get()?)?).ok()
    }

    fn stride_to(&self, entity: EntityRef, packed: &[u8]) -> Option<Stride> {
        let present = entity.get()?;
        Some(Stride::of((self.space?.difference)(present, &self.unpacked(packed, present)?)))
    }

    fn checked(&self, encoded: &[u8]) -> Option<Vec<u8>> {
        wire::encode(&wire::decode::<T>(encoded, encoded.len()).ok().filter(wire::is_finite)?).ok()
    }

    fn divert(&self, world: &mut World, copy: Entity, cause: Cause, decode: Option<&Decode>) -> bool {
        let is_complete = world.contains_resource::<IsComplete<T>>();
        let Ok(mut copy) = world.get_entity_mut(copy) else { return false };
        // The owner may have added or removed the component again in the meantime.
        let is_own = matches!(cause, Cause::Owner | Cause::Completion) && copy.contains::<Mine>();
        let Some(decode) = decode else {
            copy.remove::<Logged<T>>();
            return is_own;
        };
        let Some(value) = decode().and_then(|value| value.downcast::<T>().ok()) else { return false };
        match copy.get_mut::<Logged<T>>() {
            Some(mut logged) => logged.0.clone_from(&value),
            None => _ = copy.insert(Logged(T::clone(&value))),
        }
        let (has_value, has_owner) = (copy.contains::<T>(), copy.contains::<Owner>());
        // A checkpoint may be older than the director's frame that has changed those parts.
        if is_complete && cause != Cause::Owner && !is_own {
            self.give_rest(&mut copy, &value);
        }
        let cause = if cause == Cause::Completion { Cause::Owner } else { cause };
        let Some(mut track) = copy.get_mut::<Track<T>>() else { return is_own };
        (track.committed, track.news) = (*value, Some(cause));
        is_own || (has_value && (has_owner || track.commit_unowned(self, cause)))
    }

    fn has_other_rest(&self, world: &World, copy: Entity) -> bool {
        let value = world.get::<T>(copy).filter(|_| world.contains_resource::<IsComplete<T>>());
        value.zip(world.get::<Track<T>>(copy)).is_some_and(|(value, track)| self.has_other_rest(value, track.base()))
    }

    fn show_rest(&self, world: &mut World, copy: Entity, value: &dyn Any) -> bool {
        let copy = world.get_entity_mut(copy).ok();
        copy.zip(value.downcast_ref()).is_some_and(|(mut copy, value)| self.give_rest(&mut copy, value))
    }

    fn impose(&self, world: &mut World, copy: Entity, encoded: &[u8], hold: Weak<()>) {
        let Some(value) = wire::decode::<T>(encoded, encoded.len()).ok().filter(wire::is_finite) else { return };
        let Ok(mut copy) = world.get_entity_mut(copy) else { return };
        copy.get_mut::<T>().into_iter().for_each(|mut shown| (self.show)(&value, &mut shown));
        copy.insert(Imposed { value, hold });
    }

    fn measure(&self, copy: EntityRef) -> Option<Vec<i32>> {
        let (mut value, mut bytes) = (copy.get::<T>()?.clone(), Vec::new());
        self.packing.measure(&value).or_else(|| {
            // The others show what the owner's value is after unpacking.
            if copy.contains::<Mine>() && self.packing.pack(&value, &mut bytes) {
                self.packing.unpack(&bytes, &mut value);
            }
            bytes.clear();
            self.packing.pack(&value, &mut bytes).then(|| vec![mix_bytes(0, &bytes) as i32])
        })
    }

    fn lag(&self, copy: EntityRef) -> f64 {
        copy.get::<Track<T>>().map_or(0.0, |track| track.lag() - self.lead_max)
    }
}

/// The usual encoding.
struct Encoded;

impl<T: SharedValue> Packing<T> for Encoded {
    fn size(&self) -> Option<usize> {
        None
    }

    fn pack(&self, value: &T, bytes: &mut Vec<u8>) -> bool {
        let before = bytes.len();
        wire::encode_finite_onto(value, bytes) && bytes.len() - before <= SAMPLE_BYTES_MAX
    }

    fn unpack(&self, bytes: &[u8], value: &mut T) -> bool {
        wire::decode(bytes, SAMPLE_BYTES_MAX).ok().filter(wire::is_finite).map(|decoded| *value = decoded).is_some()
    }
}

/// A game's own packing.
struct Packed<T, const N: usize> {
    pack: fn(&T) -> [u8; N],
    unpack: fn([u8; N], &mut T),
}

impl<T: SharedValue, const N: usize> Packing<T> for Packed<T, N> {
    fn size(&self) -> Option<usize> {
        Some(N)
    }

    fn pack(&self, value: &T, bytes: &mut Vec<u8>) -> bool {
        bytes.extend_from_slice(&(self.pack)(value));
        wire::is_finite(value)
    }

    fn unpack(&self, bytes: &[u8], value: &mut T) -> bool {
        bytes.try_into().map(|bytes| (self.unpack)(bytes, value)).is_ok() && wire::is_finite(value)
    }
}
