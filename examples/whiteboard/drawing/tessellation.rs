//! Turns strokes into triangles.

use super::{brush, coarse};
use crate::board::{
    Pressure,
    path::{self, Segment},
};
use bevy::prelude::*;
use lyon_tessellation::{
    BuffersBuilder, FillOptions, FillRule, FillTessellator, FillVertex, LineCap, LineJoin, StrokeOptions,
    StrokeTessellator, StrokeVertex, VertexBuffers,
    math::{Point, point},
    path::Path,
};
use std::f32::consts::{PI, TAU};

/// The maximum distance between the triangles' edge and the exact line, in board pixels. With a greater tolerance, lines
/// are drawn with fewer triangles.
pub const TOLERANCE_PX: f32 = 0.025;

/// Triangles in board pixels, with `y` growing downwards.
pub type Triangles = VertexBuffers<[f32; 2], u32>;

/// Tessellates a line. `pressures` is empty if all are even.
pub fn line(points: &[(f32, f32)], pressures: &[Pressure], width: f32, tolerance: f32) -> Triangles {
    if tolerance > TOLERANCE_PX {
        coarse::line(points, pressures, width, tolerance)
    } else if pressures.is_empty() {
        tessellate(&path::through(points), width, tolerance)
    } else {
        brush::paint(&path::dabs(points, pressures, width, |curve| brush::pieces(curve, tolerance)), tolerance)
    }
}

/// Tessellates a path of constant width.
pub fn tessellate(path: &[Segment], width: f32, tolerance: f32) -> Triangles {
    let mut triangles = Triangles::new();
    let done = match *path {
        [] => Ok(()),
        [Segment::Start(center)] => return disc(center, width / 2.0, tolerance),
        _ => {
            let mut output = BuffersBuilder::new(&mut triangles, |vertex: StrokeVertex| vertex.position().to_array());
            let options = StrokeOptions::tolerance(affordable(tolerance, path))
                .with_line_width(width)
                .with_line_cap(LineCap::Round)
                .with_line_join(LineJoin::Round);
            StrokeTessellator::new().tessellate_path(&lyon_path(path), &options, &mut output)
        }
    };
    if let Err(error) = done {
        warn!("a stroke could not be drawn: {error}");
    }
    triangles
}

/// Tessellates the inside of a closed line. Where it surrounds a place twice, there is a hole, as in Excalidraw.
pub fn inside(points: &[(f32, f32)], tolerance: f32) -> Triangles {
    let path = path::through(points);
    fill(&lyon_path(&path), FillRule::EvenOdd, affordable(tolerance, &path))
}

/// Adds triangles to others, each corner at its place.
pub fn append(all: &mut Triangles, triangles: &Triangles, place: impl Fn(Vec2) -> Vec2) {
    let first = all.vertices.len() as u32;
    all.vertices.extend(triangles.vertices.iter().map(|at| place(Vec2::from(*at)).to_array()));
    all.indices.extend(triangles.indices.iter().map(|index| first + index));
}

/// Tessellates what a path encloses.
pub fn fill(path: &Path, rule: FillRule, tolerance: f32) -> Triangles {
    let mut triangles = Triangles::new();
    let mut output = BuffersBuilder::new(&mut triangles, |vertex: FillVertex| vertex.position().to_array());
    let options = FillOptions::tolerance(tolerance).with_fill_rule(rule);
    if let Err(error) = FillTessellator::new().tessellate_path(path, &options, &mut output) {
        warn!("a shape could not be filled: {error}");
    }
    triangles
}

/// Returns how exactly to draw a path. A huge curve gets a larger tolerance instead of thousands of pieces.
fn affordable(tolerance: f32, path: &[Segment]) -> f32 {
    tolerance.max(bend(path) / (4.0 * brush::PIECES_MAX * brush::PIECES_MAX))
}

/// Returns the largest bend of the path's curves.
fn bend(path: &[Segment]) -> f32 {
    let bends = path.windows(2).map(|pair| match pair {
        [Segment::Start(from) | Segment::Line(from) | Segment::Curve(_, from), Segment::Curve(control, to)] => {
            brush::bend([*from, *control, *to])
        }
        _ => 0.0,
    });
    bends.fold(0.0, f32::max)
}

pub fn disc((x, y): (f32, f32), radius: f32, tolerance: f32) -> Triangles {
    let half_side = (1.0 - tolerance / radius).clamp(0.0, 1.0).acos();
    let sides = (PI / half_side).ceil().max(4.0) as u32;
    let corner = |side: u32| Vec2::from_angle(side as f32 / sides as f32 * TAU) * radius + Vec2::new(x, y);
    Triangles {
        vertices: (0..sides).map(|side| corner(side).to_array()).collect(),
        indices: (2..sides).flat_map(|side| [0, side - 1, side]).collect(),
    }
}

fn lyon_path(path: &[Segment]) -> Path {
    let mut builder = Path::builder();
    for segment in path {
        match *segment {
            Segment::Start(at) => builder.begin(to_point(at)),
            Segment::Line(to) => builder.line_to(to_point(to)),
            Segment::Curve(control, to) => builder.quadratic_bezier_to(to_point(control), to_point(to)),
        };
    }
    builder.end(false);
    builder.build()
}

fn to_point((x, y): (f32, f32)) -> Point {
    point(x, y)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::board::Stroke;
    use tiny_skia::{FillRule, LineCap as Cap, LineJoin as Join, Paint, PathBuilder, Pixmap, Transform};

    /// The width and height of a picture, in pixels.
    const SIZE: u32 = 320;
    /// The samples per pixel in each direction. Both pictures are sampled alike, so only real differences remain.
    const SAMPLES: u32 = 8;
    /// The density of the discs that make up the reference picture.
    const DISCS_PER_PX: f32 = 4.0;

    struct Paper {
        samples: Pixmap,
        ink: Paint<'static>,
    }

    impl Paper {
        fn new() -> Self {
            let mut ink = Paint { anti_alias: false, ..Paint::default() };
            ink.set_color_rgba8(255, 255, 255, 255);
            Self { samples: Pixmap::new(SIZE * SAMPLES, SIZE * SAMPLES).unwrap(), ink }
        }

        fn zoom() -> Transform {
            Transform::from_scale(SAMPLES as f32, SAMPLES as f32)
        }

        fn fill(&mut self, path: &tiny_skia::Path) {
            self.samples.fill_path(path, &self.ink, FillRule::Winding, Self::zoom(), None);
        }

        /// How much of each pixel is covered with ink, from 0 to 255.
        fn coverage(&self) -> Vec<u8> {
            let inked = |x: u32, y: u32| u32::from(self.samples.pixel(x, y).is_some_and(|sample| sample.alpha() > 0));
            let pixel = |x: u32, y: u32| {
                let samples =
                    (0..SAMPLES * SAMPLES).map(|i| inked(x * SAMPLES + i % SAMPLES, y * SAMPLES + i / SAMPLES));
                (samples.sum::<u32>() * 255 / (SAMPLES * SAMPLES)) as u8
            };
            (0..SIZE * SIZE).map(|i| pixel(i % SIZE, i / SIZE)).collect()
        }
    }

    /// Draws the union of the triangles.
    fn by_triangles(stroke: &Stroke, tolerance: f32) -> Vec<u8> {
        let mut paper = Paper::new();
        let triangles = line(&stroke.points().collect::<Vec<_>>(), stroke.pressures(), stroke.width(), tolerance);
        for corners in triangles.indices.chunks(3) {
            let mut triangle = PathBuilder::new();
            let mut corners = corners.iter().map(|&corner| triangles.vertices[corner as usize]);
            let [x, y] = corners.next().unwrap();
            triangle.move_to(x, y);
            corners.for_each(|[x, y]| triangle.line_to(x, y));
            triangle.close();
            if let Some(triangle) = triangle.finish() {
                paper.fill(&triangle);
            }
        }
        paper.coverage()
    }

    /// Draws the path with a different renderer. A stroke with pen pressure is drawn as many closely spaced discs.
    fn by_path(stroke: &Stroke) -> Vec<u8> {
        let mut paper = Paper::new();
        if !stroke.pressures().is_empty() {
            let points: Vec<_> = stroke.points().collect();
            let dabs = path::dabs(&points, stroke.pressures(), stroke.width(), |_| 64);
            let between = dabs.windows(2).flat_map(|pair| {
                let discs = (Vec2::from(pair[0].center).distance(pair[1].center.into()) * DISCS_PER_PX).ceil() as u32;
                (0..discs).map(move |i| (pair[0], pair[1], i as f32 / discs as f32))
            });
            let discs = between.map(|(a, b, t)| {
                let point = Vec2::from(a.center).lerp(b.center.into(), t);
                (point.x, point.y, a.radius + (b.radius - a.radius) * t)
            });
            for (x, y, radius) in discs.chain(dabs.last().map(|dab| (dab.center.0, dab.center.1, dab.radius))) {
                paper.fill(&PathBuilder::from_circle(x, y, radius).unwrap());
            }
            return paper.coverage();
        }
        if stroke.grid().len() == 1 {
            let (x, y) = stroke.points().next().unwrap();
            paper.fill(&PathBuilder::from_circle(x, y, stroke.width() / 2.0).unwrap());
            return paper.coverage();
        }
        let mut line = PathBuilder::new();
        for segment in path::through(&stroke.points().collect::<Vec<_>>()) {
            match segment {
                Segment::Start((x, y)) => line.move_to(x, y),
                Segment::Line((x, y)) => line.line_to(x, y),
                Segment::Curve((cx, cy), (x, y)) => line.quad_to(cx, cy, x, y),
            }
        }
        let pen = tiny_skia::Stroke {
            width: stroke.width(),
            line_cap: Cap::Round,
            line_join: Join::Round,
            ..tiny_skia::Stroke::default()
        };
        paper.samples.stroke_path(&line.finish().unwrap(), &paper.ink, &pen, Paper::zoom(), None);
        paper.coverage()
    }

    /// Asserts that at most 1% of the inked pixels differ by more than 16 of 255, or by twice as much at 200 %.
    fn assert_alike(name: &str, stroke: &Stroke) {
        let theirs = by_path(stroke);
        let inked = theirs.iter().filter(|coverage| **coverage > 0).count();
        assert!(inked > 0, "{name}: nothing was drawn");
        for (tolerance, limit) in [(TOLERANCE_PX, 16), (2.0 * TOLERANCE_PX, 32)] {
            let ours = by_triangles(stroke, tolerance);
            let differing = ours.iter().zip(&theirs).filter(|(a, b)| a.abs_diff(**b) > limit).count();
            assert!(differing * 100 <= inked, "{name}: {differing} of {inked} inked pixels differ for {tolerance}");
        }
    }

    fn stroke(width: f32, points: impl IntoIterator<Item = (f32, f32)>) -> Stroke {
        Stroke::new([0; 3], width, points).unwrap()
    }

    fn pressed(width: f32, presses: impl IntoIterator<Item = ((f32, f32), u8)>) -> Stroke {
        Stroke::pressed([0; 3], width, presses.into_iter().map(|(point, pressure)| (point, Pressure(pressure))))
            .unwrap()
    }

    #[test]
    fn the_triangles_of_a_stroke_with_pen_pressure_cover_the_same_area_as_its_discs() {
        let spiral = (0..60).map(|i| {
            let (angle, radius) = (i as f32 * 0.5, 10.0 + i as f32 * 2.2);
            ((160.0 + radius * angle.cos(), 160.0 + radius * angle.sin()), (128.0 + 120.0 * (i as f32).sin()) as u8)
        });
        assert_alike("spiral", &pressed(6.0, spiral));
        assert_alike("wedge", &pressed(40.0, [((60.0, 60.0), 0), ((250.0, 220.0), 255)]));
        assert_alike("dot", &pressed(24.0, [((100.0, 100.0), 255)]));
        assert_alike("disc in a disc", &pressed(80.0, [((100.0, 100.0), 255), ((110.0, 100.0), 10)]));
        let zigzag =
            (0..14).map(|i| ((20.0 + 20.0 * i as f32, if i % 2 == 0 { 60.0 } else { 250.0 }), 20 + 15 * i as u8));
        assert_alike("zigzag", &pressed(6.0, zigzag));
        let back = [((50.0, 50.0), 20), ((250.0, 60.0), 200), ((50.0, 52.0), 90), ((250.0, 48.0), 255)];
        assert_alike("there and back", &pressed(10.0, back));
        let pulse = (0..40).map(|i| ((20.0 + 7.0 * i as f32, 160.0), if i % 4 == 0 { 255 } else { 10 }));
        assert_alike("pulse", &pressed(16.0, pulse));
    }

    #[test]
    fn the_triangles_cover_the_same_area_as_the_stroked_path() {
        let spiral = (0..200).map(|i| {
            let (angle, radius) = (i as f32 * 0.15, 10.0 + i as f32 * 0.65);
            (160.0 + radius * angle.cos(), 160.0 + radius * angle.sin())
        });
        assert_alike("spiral", &stroke(4.0, spiral));
        assert_alike("line", &stroke(8.0, [(20.0, 30.0), (300.0, 220.0)]));
        assert_alike("dot", &stroke(24.0, [(100.0, 100.0)]));
        assert_alike("corner", &stroke(8.0, [(30.0, 30.0), (290.0, 30.0), (290.0, 290.0), (60.0, 120.0)]));
        let zigzag = (0..40).map(|i| (20.0 + 7.0 * i as f32, if i % 2 == 0 { 60.0 } else { 250.0 }));
        assert_alike("zigzag", &stroke(2.0, zigzag));
        assert_alike("there and back", &stroke(10.0, [(50.0, 50.0), (250.0, 60.0), (50.0, 52.0)]));
    }

    /// Any stroke that peers accept takes at most this many vertices for each unit of its cost.
    const VERTICES_PER_COST: usize = 3;

    #[test]
    fn no_accepted_stroke_is_more_expensive_than_estimated() {
        arbtest::arbtest(|u| {
            let width = u.int_in_range(1..=256)? as f32;
            let reach = *u.choose(&[1.0_f32, 10.0, 1_000.0, 1_000_000.0])?;
            let zigzags: bool = u.arbitrary()?;
            let presses = (0..u.int_in_range(1..=300)?).map(|index| {
                let mut along = || Ok(f32::from(u.arbitrary::<i16>()?) / f32::from(i16::MAX) * reach);
                let (x, y) =
                    if zigzags { (reach * (index % 2) as f32, index as f32 / 8.0) } else { (along()?, along()?) };
                Ok(((x, y), Pressure(u.arbitrary()?)))
            });
            let presses = presses.collect::<Result<Vec<_>, arbtest::arbitrary::Error>>()?;
            let tolerance = TOLERANCE_PX * u.choose(&[1.0, 2.0, 8.0])?;
            let even = u.arbitrary()?;
            let presses = presses.into_iter().map(|(at, press)| (at, if even { Pressure::EVEN } else { press }));
            for piece in Stroke::pressed([0; 3], width, presses).unwrap().pieces() {
                let points: Vec<_> = piece.points().collect();
                let vertices = line(&points, piece.pressures(), piece.width(), tolerance).vertices.len();
                assert!(
                    vertices <= VERTICES_PER_COST * piece.cost() as usize,
                    "{vertices} > {} of {piece:?}",
                    piece.cost()
                );
            }
            Ok(())
        });
    }
}
