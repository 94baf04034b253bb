//! Streams for Bevy's `Transform`.
//!
//! Checkpoints are unpacked on every peer, so this uses no trigonometry, whose results differ between platforms.

use super::{
    SAMPLE_BYTES_MAX,
    frames::Space,
    stream::{Packing, Stream},
};
use bevy_math::{Quat, Vec3, Vec4};
use bevy_transform::components::Transform;
use std::sync::Arc;

const SCALE_BYTES: usize = 12;

/// Which parts of a transform are packed.
#[derive(Clone, Copy)]
struct Parts {
    /// The largest distance from the origin along each axis.
    extent: f32,
    is_3d: bool,
    has_rotation: bool,
}

/// Streams for Bevy's `Transform`. They need the feature `transform`.
///
/// Each of these streams replicates `Transform` under the name `transform`, unless the game has already replicated it.
///
/// A stream leaves out some parts of the transform, such as the scale. If the game also calls `sync::<Transform>()`,
/// those parts are committed when they change. Otherwise, each app keeps its own values for those parts until a handler
/// writes the transform.
impl Stream<Transform> {
    /// Streams the exact position and the rotation, for a 2D or 3D world of any size. Needs the feature `transform`.
    ///
    /// A sample has 18 bytes. If you know the size of your world, [`transform_2d`](Self::transform_2d) and
    /// [`transform_3d`](Self::transform_3d) need fewer bytes.
    pub fn transform() -> Self {
        let mut stream = Self::transform_3d(1.0);
        stream.packing = Arc::new(Unbounded);
        stream
    }

    /// Streams x, y and the rotation around the z axis, in 6 bytes per sample. Needs the feature `transform`.
    ///
    /// `extent` is how far the world reaches from the origin along each axis. Positions are rounded to steps of
    /// `extent` ÷ 32,767, and a position outside of the extent isn't sent.
    ///
    /// # Panics
    /// Panics unless `extent` is positive and finite.
    pub fn transform_2d(extent: f32) -> Self {
        Self::of(Parts { extent, is_3d: false, has_rotation: true }, |value, copy| {
            (copy.translation, copy.rotation) = (value.translation.with_z(copy.translation.z), value.rotation);
        })
    }

    /// Streams only x and y, in 4 bytes per sample. Needs the feature `transform`.
    ///
    /// `extent` is how far the world reaches from the origin along each axis. Positions are rounded to steps of
    /// `extent` ÷ 32,767, and a position outside of the extent isn't sent.
    ///
    /// # Panics
    /// Panics unless `extent` is positive and finite.
    pub fn position_2d(extent: f32) -> Self {
        Self::of(Parts { extent, is_3d: false, has_rotation: false }, |value, copy| {
            copy.translation = value.translation.with_z(copy.translation.z);
        })
    }

    /// Streams the position and the rotation, in 15 bytes per sample. Needs the feature `transform`.
    ///
    /// `extent` is how far the world reaches from the origin along each axis. Positions are rounded to steps of
    /// `extent` ÷ 8,388,607, and a position outside of the extent isn't sent.
    ///
    /// # Panics
    /// Panics unless `extent` is positive and finite.
    pub fn transform_3d(extent: f32) -> Self {
        Self::of(Parts { extent, is_3d: true, has_rotation: true }, |value, copy| {
            (copy.translation, copy.rotation) = (value.translation, value.rotation);
        })
    }

    /// Also streams the exact scale, which adds 12 bytes to each sample. If the owner mirrors a sprite with a negative
    /// scale, the sprite flips at once in the other apps, without shrinking first. Needs the feature `transform`.
    ///
    /// ```
    /// # use bevy_quorum::realtime::Stream;
    /// let stream = Stream::transform_2d(512.0).with_scale();
    /// ```
    ///
    /// This changes how samples are encoded. So if an update adds this call, the new build skips the checkpoints that
    /// the old build committed after a stored room's last snapshot.
    ///
    /// # Panics
    /// Panics if a sample would have more than 255 bytes.
    #[must_use]
    pub fn with_scale(mut self) -> Self {
        // The usual encoding has the scale already.
        let Some(size) = self.packing.size() else { return self };
        assert!(size + SCALE_BYTES <= SAMPLE_BYTES_MAX, "a packed value has at most 255 bytes");
        let show = self.show;
        self.show = Arc::new(move |value, copy| {
            show(value, copy);
            copy.scale = value.scale;
        });
        self.packing = Arc::new(Scaled(self.packing));
        self
    }

    /// Sends entities less often the farther they are from the receiving player's [`Focus`](super::Focus). Needs the
    /// feature `transform`.
    ///
    /// Entities within the distance `near` are sent at the full rate. From there, the rate falls until it reaches zero
    /// at the distance `far`. For entities beyond `far`, the player gets only the checkpoints.
    #[must_use]
    pub fn interest(self, near: f32, far: f32) -> Self {
        self.priority(move |transform, focus| {
            let distance = transform.translation.distance(focus.0.into());
            if distance <= near { 1.0 } else { ((far - distance) / (far - near).max(f32::MIN_POSITIVE)).max(0.0) }
        })
    }

    fn of(parts: Parts, show: impl Fn(&Transform, &mut Transform) + Send + Sync + 'static) -> Self {
        assert!(parts.extent > 0.0 && parts.extent.is_finite(), "a stream's extent is a positive number");
        let mut stream = Self::foreign("transform", if parts.has_rotation { blend } else { blend_position });
        (stream.packing, stream.show) = (Arc::new(parts), Arc::new(show));
        stream.space = Some(Space {
            out_of: |frame, value| *frame * *value,
            into: relative,
            distance: |one, other| one.translation.distance(other.translation),
            difference,
            unscaled: |value| value.with_scale(Vec3::ONE),
        });
        stream
    }
}

/// Returns the largest difference in one coordinate. A sum of squares could be rounded differently on another platform.
fn difference(one: &Transform, other: &Transform) -> f32 {
    let shift = (one.translation - other.translation).abs().max_element();
    let largest = |rotation: Quat| Vec4::from(rotation).abs().max_element();
    // A quaternion and its negative are the same rotation.
    let turn = largest(one.rotation - other.rotation).min(largest(one.rotation + other.rotation));
    shift.max(turn)
}

/// Returns `None` if the frame has no size.
fn relative(frame: &Transform, value: &Transform) -> Option<Transform> {
    let inverse = frame.rotation.conjugate();
    let translation = inverse * (value.translation - frame.translation) / frame.scale;
    Some(Transform { translation, rotation: inverse * value.rotation, scale: value.scale / frame.scale })
        .filter(Transform::is_finite)
}

pub(crate) fn blend(from: &Transform, to: &Transform, part: f32) -> Transform {
    Transform { rotation: from.rotation.lerp(to.rotation, part), ..blend_position(from, to, part) }
}

fn blend_position(from: &Transform, to: &Transform, part: f32) -> Transform {
    let scale = from.scale.copysign(to.scale).lerp(to.scale, part);
    Transform { translation: from.translation.lerp(to.translation, part), scale, ..*to }
}

impl Packing<Transform> for Parts {
    fn size(&self) -> Option<usize> {
        let (position, rotation) = if self.is_3d { (9, 6) } else { (4, 2) };
        Some(position + rotation * usize::from(self.has_rotation))
    }

    fn layout(&self) -> u64 {
        u64::from(self.extent.to_bits()) << 8 | self.size().unwrap_or_default() as u64
    }

    fn pack(&self, value: &Transform, bytes: &mut Vec<u8>) -> bool {
        let position = value.translation.to_array().map(|part| f64::from(part) / f64::from(self.extent));
        let fits = if self.is_3d { put::<3>(&position, bytes) } else { put::<2>(&position[..2], bytes) };
        if !self.has_rotation {
            return fits;
        }
        // A quaternion and its negative are the same rotation. The one with a positive w projects into the unit ball.
        let [x, y, z, w] = value.rotation.to_array().map(f64::from);
        let scale = w.signum() / ((x * x + y * y + z * z + w * w).sqrt() + w.abs());
        let projected = [x, y, z].map(|part| (part * scale).clamp(-1.0, 1.0));
        put::<2>(&projected[if self.is_3d { 0 } else { 2 }..], bytes) && fits
    }

    fn measure(&self, value: &Transform) -> Option<Vec<i32>> {
        let position =
            value.translation.with_z(if self.is_3d { value.translation.z } else { 0.0 }) / self.extent * 8_000.0;
        let rotation =
            if self.is_3d { value.rotation } else { Quat::from_xyzw(0.0, 0.0, value.rotation.z, value.rotation.w) };
        let axes = [Vec3::X, Vec3::Y].map(|axis| rotation * axis * 100.0).into_iter().filter(|_| self.has_rotation);
        Some(axes.chain([position]).flat_map(|part| part.floor().as_ivec3().to_array()).collect())
    }

    fn unpack(&self, mut bytes: &[u8], value: &mut Transform) -> bool {
        if Some(bytes.len()) != self.size() {
            return false;
        }
        let (rest, scale) = (&mut bytes, |part: f64| (part * f64::from(self.extent)) as f32);
        value.translation = if self.is_3d {
            Vec3::from_array([(); 3].map(|()| scale(take::<3>(rest))))
        } else {
            Vec3::new(scale(take::<2>(rest)), scale(take::<2>(rest)), value.translation.z)
        };
        if self.has_rotation {
            let [x, y, z] = [self.is_3d, self.is_3d, true].map(|is_sent| if is_sent { take::<2>(rest) } else { 0.0 });
            let square = x * x + y * y + z * z;
            let parts = [2.0 * x, 2.0 * y, 2.0 * z, 1.0 - square];
            value.rotation = Quat::from_array(parts.map(|part| (part / (1.0 + square)) as f32));
        }
        true
    }
}

/// The position as it is, followed by a packed rotation.
struct Unbounded;

impl Unbounded {
    /// Packs a position at the origin in its first bytes, and then the rotation.
    const ROTATION: Parts = Parts { extent: 1.0, is_3d: true, has_rotation: true };
    const ORIGIN_BYTES: usize = 9;
}

impl Packing<Transform> for Unbounded {
    fn size(&self) -> Option<usize> {
        Some(18)
    }

    fn pack(&self, value: &Transform, bytes: &mut Vec<u8>) -> bool {
        // Adding zero makes a negative zero positive, so that the two count as the same place.
        bytes.extend_from_slice(value.translation.to_array().map(|part| (part + 0.0).to_le_bytes()).as_flattened());
        let start = bytes.len();
        let is_rotation = Self::ROTATION.pack(&value.with_translation(Vec3::ZERO), bytes);
        bytes.drain(start..start + Self::ORIGIN_BYTES);
        is_rotation && value.translation.is_finite()
    }

    fn measure(&self, value: &Transform) -> Option<Vec<i32>> {
        // That makes steps of a hundredth.
        Parts { extent: 80.0, ..Self::ROTATION }.measure(value)
    }

    fn unpack(&self, bytes: &[u8], value: &mut Transform) -> bool {
        let Some((position, rotation)) = bytes.split_first_chunk::<12>() else { return false };
        let mut packed = [0; 15];
        let Some(end) = packed.get_mut(Self::ORIGIN_BYTES..).filter(|end| end.len() == rotation.len()) else {
            return false;
        };
        end.copy_from_slice(rotation);
        Self::ROTATION.unpack(&packed, value);
        value.translation =
            std::array::from_fn::<_, 3, _>(|axis| f32::from_le_bytes(position.as_chunks().0[axis])).into();
        value.translation.is_finite()
    }
}

/// Another packing, followed by the scale.
struct Scaled(Arc<dyn Packing<Transform>>);

impl Packing<Transform> for Scaled {
    fn size(&self) -> Option<usize> {
        Some(self.0.size()? + SCALE_BYTES)
    }

    fn layout(&self) -> u64 {
        self.0.layout() + SCALE_BYTES as u64
    }

    fn pack(&self, value: &Transform, bytes: &mut Vec<u8>) -> bool {
        let fits = self.0.pack(value, bytes);
        bytes.extend_from_slice(value.scale.to_array().map(f32::to_le_bytes).as_flattened());
        fits && value.scale.is_finite()
    }

    fn measure(&self, value: &Transform) -> Option<Vec<i32>> {
        Some([self.0.measure(value)?, (value.scale * 1_000.0).floor().as_ivec3().to_array().into()].concat())
    }

    fn unpack(&self, bytes: &[u8], value: &mut Transform) -> bool {
        let Some((rest, scale)) = bytes.split_last_chunk::<SCALE_BYTES>() else { return false };
        let is_valid = self.0.unpack(rest, value);
        value.scale = std::array::from_fn::<_, 3, _>(|axis| f32::from_le_bytes(scale.as_chunks().0[axis])).into();
        is_valid && value.scale.is_finite()
    }
}

/// Returns the largest number in `N` bytes with a sign.
const fn largest<const N: usize>() -> f64 {
    ((1 << (8 * N - 1)) - 1) as f64
}

/// Appends numbers between -1 and 1 as `N` bytes each. Returns `false` if one is outside of that.
fn put<const N: usize>(parts: &[f64], bytes: &mut Vec<u8>) -> bool {
    for part in parts {
        let rounded = (part * largest::<N>() + 0.5_f64.copysign(*part)) as i32;
        bytes.extend_from_slice(&rounded.to_le_bytes()[..N]);
    }
    parts.iter().all(|part| part.abs() <= 1.0)
}

fn take<const N: usize>(rest: &mut &[u8]) -> f64 {
    let mut bytes = [0; 4];
    bytes[4 - N..].copy_from_slice(rest.split_off(..N).unwrap_or(&[0; N]));
    (f64::from(i32::from_le_bytes(bytes) >> (32 - 8 * N)) / largest::<N>()).max(-1.0)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn sent(stream: &Stream<Transform>, value: Transform) -> Option<Transform> {
        let mut bytes = Vec::new();
        stream.packing.pack(&value, &mut bytes).then(|| stream.unpacked(&bytes, &Transform::default()).unwrap())
    }

    #[test]
    fn transforms_arrive_within_half_a_step() {
        arbtest::arbtest(|u| {
            let [x, y, z, a, b, c] = u.arbitrary::<[i16; 6]>()?.map(|part| f32::from(part) / 32.768);
            let flat = Transform::from_xyz(x, y, 0.0).with_rotation(Quat::from_rotation_z(a));
            let full = Transform::from_xyz(x, y, z).with_rotation(Quat::from_scaled_axis(Vec3::new(a, b, c)));
            for (stream, value, step) in
                [(Stream::transform_2d(1e3), flat, 0.031), (Stream::transform_3d(1e3), full, 3e-4)]
            {
                let arrived = sent(&stream, value).unwrap();
                assert!(arrived.translation.abs_diff_eq(value.translation, step / 2.0), "{arrived:?} for {value:?}");
                assert!((arrived.rotation * Vec3::ONE).abs_diff_eq(value.rotation * Vec3::ONE, 4e-4));
            }
            Ok(())
        });
        assert_eq!(sent(&Stream::transform_3d(7.0), Transform::IDENTITY), Some(Transform::IDENTITY));
    }

    #[test]
    fn what_is_outside_or_no_number_is_not_sent() {
        let stream = Stream::transform_2d(100.0);
        for x in [100.1, -1e9, f32::NAN, f32::INFINITY] {
            assert_eq!(sent(&stream, Transform::from_xyz(x, 0.0, 0.0)), None);
        }
        for rotation in [Quat::NAN, Quat::from_array([0.0; 4])] {
            assert_eq!(sent(&stream, Transform::from_rotation(rotation)), None);
        }
        assert_eq!(
            sent(&stream, Transform::from_xyz(-100.0, 100.0, 1e9)),
            Some(Transform::from_xyz(-100.0, 100.0, 0.0))
        );
    }

    #[test]
    fn a_scale_arrives_exactly_unless_it_is_no_number() {
        let stream = Stream::position_2d(1.0).with_scale();
        let scaled = Transform::from_scale(Vec3::new(-1.0, 0.3, 7e9));
        assert_eq!(sent(&stream, scaled), Some(scaled));
        assert_eq!(sent(&stream, Transform::from_scale(Vec3::INFINITY)), None);
        assert_eq!([&[0xff; 16][..], &[0; 15], &[]].map(|bytes| stream.unpacked(bytes, &scaled)), [None; 3]);
    }

    #[test]
    fn a_position_without_an_extent_arrives_exactly_unless_it_is_no_number() {
        let stream = Stream::transform();
        let far = Transform::from_xyz(1e9, -0.001, 7.0).with_rotation(Quat::from_rotation_x(1.0));
        let arrived = sent(&stream, far).unwrap();
        assert!(arrived.translation == far.translation && arrived.rotation.abs_diff_eq(far.rotation, 1e-4));
        assert_eq!(sent(&stream, Transform::from_translation(Vec3::NAN)), None);
        assert_eq!([&[0xff; 18][..], &[0; 17], &[0; 19], &[]].map(|bytes| stream.unpacked(bytes, &far)), [None; 4]);
    }

    #[test]
    fn any_bytes_are_a_valid_transform() {
        arbtest::arbtest(|u| {
            let value = Stream::transform_3d(9.0).unpacked(&u.arbitrary::<[u8; 15]>()?, &Transform::IDENTITY).unwrap();
            assert!(value.rotation.is_normalized() && value.translation.abs().max_element() <= 9.0);
            Ok(())
        });
    }
}
