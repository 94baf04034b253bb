//! A stroke: colour, width, points, and any pen pressures.
//!
//! Points lie on a grid with steps of an eighth of a pixel. Every machine therefore has the same integers, and the
//! board's digest never depends on floating-point rounding.

use super::{
    Area, Look, codec,
    cost::{COST_MAX, cost},
    path::{self, Curve, Dab},
    pressure::{Pressure, omit_if_even},
};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use std::{fmt, ops::Range};

/// Grid steps per pixel.
pub const STEPS_PER_PX: f32 = 8.0;
/// The maximum distance of a coordinate from the origin, in grid steps: 2^20 pixels, still exact in an `f32`.
pub const COORDINATE_MAX: i32 = 1 << 23;
/// The maximum number of points in a stroke.
pub const POINTS_MAX: usize = 4096;
/// The widest line, in grid steps.
pub const WIDTH_MAX: u16 = 256 * 8;
/// The maximum size of an encoded stroke, in bytes: the size of a command minus the envelope around the stroke.
pub const ENCODED_BYTES_MAX: usize = bevy_quorum::raft::COMMAND_BYTES_MAX - 96;

/// Red, green and blue, as in `#rrggbb`.
pub type Rgb = [u8; 3];

/// A position on the board, in grid steps. `y` grows downwards.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Point {
    pub x: i32,
    pub y: i32,
}

impl Point {
    /// Rounds a position in pixels to the grid. Returns `None` if it is off the board or not a number.
    pub fn nearest(x: f32, y: f32) -> Option<Self> {
        Some(Self { x: step(x)?, y: step(y)? })
    }

    pub fn is_on_board(self) -> bool {
        [self.x, self.y].iter().all(|at| (-COORDINATE_MAX..=COORDINATE_MAX).contains(at))
    }

    /// Converts to pixels.
    pub fn px(self) -> (f32, f32) {
        (self.x as f32 / STEPS_PER_PX, self.y as f32 / STEPS_PER_PX)
    }
}

fn step(px: f32) -> Option<i32> {
    let steps = (px * STEPS_PER_PX).round();
    (steps.abs() <= COORDINATE_MAX as f32).then_some(steps as i32)
}

/// Why a stroke is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum StrokeError {
    #[error("a stroke needs at least one point")]
    Empty,
    #[error("{points} points are more than the {POINTS_MAX} that a stroke can have")]
    TooManyPoints { points: usize },
    #[error("point {index} is not on the board")]
    OffBoard { index: usize },
    #[error("{pressures} pressures don't fit {points} points")]
    Pressures { points: usize, pressures: usize },
    #[error("the width must be between 0.125 and 256 pixels")]
    Width,
    #[error("the stroke is too complicated to be drawn")]
    TooExpensive,
    #[error("malformed stroke: {0}")]
    Malformed(&'static str),
}

/// A line of one colour. Its width varies only with pen pressure.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Stroke {
    color: Rgb,
    width: u16,
    points: Vec<Point>,
    /// One pressure per point, or empty if all are even.
    pressures: Vec<Pressure>,
}

impl Stroke {
    /// Creates a stroke with even pressure through `points`, given in pixels. Rounds them to the grid and drops
    /// repeated points.
    pub fn new(color: Rgb, width: f32, points: impl IntoIterator<Item = (f32, f32)>) -> Result<Self, StrokeError> {
        Self::pressed(color, width, points.into_iter().map(|point| (point, Pressure::EVEN)))
    }

    /// Creates a stroke with pen pressure. Repeated points keep their highest pressure.
    pub fn pressed(
        color: Rgb,
        width: f32,
        presses: impl IntoIterator<Item = ((f32, f32), Pressure)>,
    ) -> Result<Self, StrokeError> {
        let steps = (width * STEPS_PER_PX).round();
        if !(1.0..=f32::from(WIDTH_MAX)).contains(&steps) {
            return Err(StrokeError::Width);
        }
        let on_grid = presses.into_iter().enumerate().map(|(index, ((x, y), pressure))| {
            Ok((Point::nearest(x, y).ok_or(StrokeError::OffBoard { index })?, pressure))
        });
        Self::without_repetitions(color, steps as u16, on_grid)
    }

    /// Drops repeated points. What remains keeps their highest pressure.
    fn without_repetitions(
        color: Rgb,
        width: u16,
        presses: impl IntoIterator<Item = Result<(Point, Pressure), StrokeError>>,
    ) -> Result<Self, StrokeError> {
        let (mut points, mut pressures): (Vec<Point>, Vec<Pressure>) = (Vec::new(), Vec::new());
        for press in presses {
            let (point, pressure) = press?;
            match pressures.last_mut() {
                Some(last) if points.last() == Some(&point) => *last = pressure.max(*last),
                _ => {
                    points.push(point);
                    pressures.push(pressure);
                }
            }
        }
        Self::from_grid(color, width, points, pressures)
    }

    /// Returns the same stroke in another colour and width.
    pub fn with_look(&self, look: &Look) -> Result<Self, StrokeError> {
        Self::from_grid(look.color, look.width, self.points.clone(), self.pressures.clone())
    }

    /// Returns the stroke after its area has been moved or resized.
    pub fn moved(&self, from: Area, to: Area) -> Result<Self, StrokeError> {
        let presses = self.presses().map(|(point, pressure)| Ok((from.map(point, to), pressure)));
        Self::without_repetitions(self.color, self.width, presses)
    }

    /// Creates a stroke from grid points, with one pressure per point or none at all.
    pub fn from_grid(
        color: Rgb,
        width: u16,
        points: Vec<Point>,
        pressures: Vec<Pressure>,
    ) -> Result<Self, StrokeError> {
        if width == 0 || width > WIDTH_MAX {
            return Err(StrokeError::Width);
        }
        if points.is_empty() {
            return Err(StrokeError::Empty);
        }
        if points.len() > POINTS_MAX {
            return Err(StrokeError::TooManyPoints { points: points.len() });
        }
        if let Some(index) = points.iter().position(|point| !point.is_on_board()) {
            return Err(StrokeError::OffBoard { index });
        }
        if points.windows(2).any(|pair| pair[0] == pair[1]) {
            return Err(StrokeError::Malformed("a point repeats the one before it"));
        }
        if !pressures.is_empty() && pressures.len() != points.len() {
            return Err(StrokeError::Pressures { points: points.len(), pressures: pressures.len() });
        }
        Ok(Self { color, width, points, pressures: omit_if_even(pressures) })
    }

    pub fn color(&self) -> Rgb {
        self.color
    }

    /// Returns the width in pixels, at even pressure.
    pub fn width(&self) -> f32 {
        f32::from(self.width) / STEPS_PER_PX
    }

    /// Returns the width in grid steps.
    pub fn width_steps(&self) -> u16 {
        self.width
    }

    /// Returns the points on the grid.
    pub fn grid(&self) -> &[Point] {
        &self.points
    }

    /// Returns the points in pixels.
    pub fn points(&self) -> impl ExactSizeIterator<Item = (f32, f32)> + '_ {
        self.points.iter().map(|point| point.px())
    }

    /// Returns the pressure at each point, or an empty slice if all are even.
    pub fn pressures(&self) -> &[Pressure] {
        &self.pressures
    }

    /// Returns the points on the grid, each with its pressure.
    pub fn presses(&self) -> impl Iterator<Item = (Point, Pressure)> + '_ {
        let even = std::iter::repeat(Pressure::EVEN);
        self.points.iter().copied().zip(self.pressures.iter().copied().chain(even))
    }

    /// Splits the line into straight pieces between discs. `pieces` returns the number of pieces for a curve.
    pub fn dabs(&self, pieces: impl Fn(Curve) -> u16) -> Vec<Dab> {
        let (points, pressures): (Vec<_>, Vec<_>) = self.presses().map(|(at, pressure)| (at.px(), pressure)).unzip();
        path::dabs(&points, &pressures, self.width(), pieces)
    }

    /// Returns half the line's maximum width, in pixels.
    pub fn reach(&self) -> f32 {
        let hardest = self.pressures.iter().max().copied().unwrap_or(Pressure::EVEN);
        self.width() * hardest.widening() / 2.0
    }

    /// Returns the approximate number of vertices that the stroke takes.
    pub fn cost(&self) -> u64 {
        cost(&self.points, &self.pressures, self.width)
    }

    /// Splits the stroke into pieces that each fit into a command and aren't too expensive to draw. Neighbouring pieces share an end point.
    pub fn pieces(&self) -> Vec<Self> {
        if self.cost() <= COST_MAX && codec::encode(self).len() <= ENCODED_BYTES_MAX {
            return vec![self.clone()];
        }
        let middle = self.points.len() / 2;
        let (first, second) = (self.stretch(0..middle + 1), self.stretch(middle..self.points.len()));
        first.pieces().into_iter().chain(second.pieces()).collect()
    }

    fn stretch(&self, part: Range<usize>) -> Self {
        let pressures = self.pressures.get(part.clone()).unwrap_or_default().to_vec();
        Self::from_grid(self.color, self.width, self.points[part].to_vec(), pressures)
            .expect("a non-empty part of a stroke is a stroke")
    }
}

/// Serializes as compact bytes: see `codec`.
impl Serialize for Stroke {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(&codec::encode(self))
    }
}

impl<'de> Deserialize<'de> for Stroke {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Bytes;

        impl de::Visitor<'_> for Bytes {
            type Value = Stroke;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("an encoded stroke")
            }

            fn visit_bytes<E: de::Error>(self, bytes: &[u8]) -> Result<Stroke, E> {
                codec::decode(bytes).map_err(E::custom)
            }
        }

        deserializer.deserialize_bytes(Bytes)
    }
}

/// Converts a width or a font size in board pixels to grid steps.
pub fn steps(px: f32) -> u16 {
    (px * STEPS_PER_PX).round() as u16
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn pressed() -> [((f32, f32), Pressure); 3] {
        [((0.0, 0.0), Pressure(10)), ((4.0, 0.0), Pressure(200)), ((9.0, 0.0), Pressure(90))]
    }

    #[test]
    fn a_stroke_keeps_its_pressures_and_the_highest_determines_its_reach() {
        let stroke = Stroke::pressed([0; 3], 8.0, pressed()).unwrap();
        assert_eq!(stroke.pressures(), [Pressure(10), Pressure(200), Pressure(90)]);
        assert_eq!(stroke.reach(), 4.0 * Pressure(200).widening());
    }

    #[test]
    fn repeated_points_keep_the_highest_pressure() {
        let here = [10, 60, 20].map(|pressure| ((1.0, 1.0), Pressure(pressure)));
        let stroke = Stroke::pressed([0; 3], 8.0, here).unwrap();
        assert_eq!((stroke.grid().len(), stroke.pressures()), (1, [Pressure(60)].as_slice()));
    }

    #[test]
    fn even_pressure_gives_the_same_stroke_as_a_mouse() {
        let even = pressed().map(|(point, _)| (point, Pressure::EVEN));
        let stroke = Stroke::pressed([0; 3], 8.0, even).unwrap();
        assert_eq!(stroke, Stroke::new([0; 3], 8.0, pressed().map(|(point, _)| point)).unwrap());
        assert_eq!(stroke.reach(), 4.0);
    }

    #[test]
    fn missing_pressures_are_refused() {
        let points = vec![Point { x: 0, y: 0 }, Point { x: 9, y: 0 }];
        let refused = Stroke::from_grid([0; 3], 8, points, vec![Pressure(3)]);
        assert_eq!(refused, Err(StrokeError::Pressures { points: 2, pressures: 1 }));
    }

    #[test]
    fn the_pieces_of_a_stroke_keep_its_pen_pressures() {
        let point = |i: usize| (i as f32, if i.is_multiple_of(2) { 0.0 } else { 90_000.0 });
        let pressure = |i: usize| Pressure(if i < 2000 { 128 } else { (i % 200) as u8 });
        let long = Stroke::pressed([0; 3], 2.0, (0..3000).map(|i| (point(i), pressure(i)))).unwrap();
        let pieces = long.pieces();
        assert!(pieces.len() > 1 && pieces[0].pressures().is_empty(), "the first piece has even pressure");
        let mut joined: Vec<_> = pieces[0].presses().collect();
        pieces[1..].iter().for_each(|piece| joined.extend(piece.presses().skip(1)));
        assert_eq!(joined, long.presses().collect::<Vec<_>>());
    }

    fn zigzag(points: usize) -> Stroke {
        let jump = |i: usize| if i.is_multiple_of(2) { 0.0 } else { 90_000.0 };
        Stroke::new([0; 3], 2.0, (0..points).map(|i| (i as f32, jump(i)))).unwrap()
    }

    #[test]
    fn points_off_the_board_are_refused() {
        for bad in [f32::NAN, f32::INFINITY, -2e6] {
            let refused = Stroke::new([0; 3], 2.0, [(0.0, 0.0), (bad, 0.0)]);
            assert_eq!(refused, Err(StrokeError::OffBoard { index: 1 }));
        }
        let lowest = Stroke::from_grid([0; 3], 16, vec![Point { x: 0, y: i32::MIN }], Vec::new());
        assert_eq!(lowest, Err(StrokeError::OffBoard { index: 0 }));
        assert_eq!(Stroke::new([0; 3], 2.0, []), Err(StrokeError::Empty));
    }

    #[test]
    fn invalid_widths_are_refused() {
        for bad in [0.0, -1.0, f32::NAN, f32::INFINITY, 300.0] {
            assert_eq!(Stroke::new([0; 3], bad, [(0.0, 0.0)]), Err(StrokeError::Width));
        }
    }

    #[test]
    fn a_stroke_too_long_for_a_command_is_split_into_connected_pieces() {
        let long = zigzag(3000);
        let pieces = long.pieces();
        assert!(pieces.len() > 1);
        assert!(pieces.iter().all(|piece| codec::encode(piece).len() <= ENCODED_BYTES_MAX));
        let mut joined = pieces[0].grid().to_vec();
        for pair in pieces.windows(2) {
            assert_eq!(pair[0].grid().last(), pair[1].grid().first());
            joined.extend_from_slice(&pair[1].grid()[1..]);
        }
        assert_eq!(joined, long.grid());
    }
}
