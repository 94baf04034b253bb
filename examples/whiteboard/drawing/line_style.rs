//! The lines of shapes: dashed, dotted or drawn by hand, with heads, and with a gap for a label.

use super::{
    Triangles,
    heads::{self, Tip},
    paint::label_gap,
    polyline::{self, length, straight_pieces},
    tessellation,
};
use crate::board::{
    DASHES_MAX, Drawn, Head, LineStyle, Look, SKETCH_POINTS_MAX, dash_vertices_max, path::Segment, shaft,
};
use bevy::math::{Rect, Vec2};
use std::f32::consts::PI;

/// The length of a dash in board pixels.
const DASH_PX: f32 = 8.0;
/// The fewest corners of a dash or a dot. A line that is too long even for these has longer dashes.
const DASH_CORNERS_MIN: u64 = 6;
/// The space between two dots, without the width of the line.
const DOT_GAP_PX: f32 = 6.0;
/// Smaller dots would hardly be visible. These have as much ink as those of a thin line in Excalidraw.
const DOT_MIN_PX: f32 = 2.25;
/// How far a hand-drawn line strays, as a share of its length, and at most this many pixels.
const STRAY: f32 = 0.006;
const STRAY_MAX_PX: f32 = 1.8;
/// The number of straight pieces per curve in a hand-drawn line.
const PIECES_PER_CURVE: u16 = 4;
/// The number of times that a hand-drawn line changes its direction.
const WAVES: f32 = 14.0;

/// A line that draws a shape, or a part of it. A shape that looks drawn by hand has several.
pub struct Part {
    pub points: Vec<(f32, f32)>,
    /// The lengths of its dashes and of the gaps between them, in board pixels. Dots have no length.
    pub dashes: Option<(f32, f32)>,
}

impl Part {
    pub fn solid(points: Vec<(f32, f32)>) -> Self {
        Self { points, dashes: None }
    }

    /// Returns how wide the part is in a line of this width.
    pub fn width(&self, line_width: f32) -> f32 {
        if matches!(self.dashes, Some((0.0, _))) { line_width.max(DOT_MIN_PX) } else { line_width }
    }
}

/// Everything that a shape draws in the colour of its line.
#[derive(Default)]
pub struct Outline {
    pub parts: Vec<Part>,
    /// The corners of heads that are filled.
    pub areas: Vec<Vec<(f32, f32)>>,
}

impl Outline {
    pub fn of(drawn: &Drawn) -> Self {
        let Drawn { look, line, .. } = drawn;
        let (points, gap): (Vec<_>, _) = (line.points().collect(), label_gap(drawn));
        let heads = if drawn.is_line() { drawn.heads() } else { [Head::None; 2] };
        let is_one_line = match heads {
            [Head::None, Head::None] => true,
            [Head::None | Head::Arrow, Head::None | Head::Arrow] => look.line == LineStyle::Solid && gap.is_none(),
            _ => false,
        };
        if is_one_line {
            return Self { parts: styled(points, look, gap, PIECES_PER_CURVE), areas: Vec::new() };
        }
        // Heads aren't dashed, so that one sees where an arrow points.
        let (shaft, mut outline) = (shaft(line.grid()), Self::default());
        let first = if heads[0] == Head::Arrow { *shaft.start() } else { 0 };
        let last = if heads[1] == Head::Arrow { *shaft.end() } else { points.len() - 1 };
        let arrows = [&points[..=first], &points[last..]].into_iter().filter(|head| head.len() > 1);
        outline.parts.extend(arrows.map(|head| Part::solid(head.to_vec())));
        let shaft = &points[first..=last];
        let parts = if heads.iter().all(|head| matches!(head, Head::None | Head::Arrow)) {
            styled(shaft.to_vec(), look, gap, PIECES_PER_CURVE)
        } else {
            // The rest consists of straight pieces already.
            let line =
                if look.is_sketchy { straight_pieces(shaft, |_| PIECES_PER_CURVE) } else { polyline::exact(shaft) };
            styled(outline.add_heads(line, heads, drawn.line.width()), look, gap, 1)
        };
        outline.parts.extend(parts);
        outline
    }

    /// Adds the heads that a line doesn't contain, and returns what they leave of it.
    fn add_heads(&mut self, mut line: Vec<Vec2>, heads: [Head; 2], width: f32) -> Vec<(f32, f32)> {
        let size = heads::size(width).min(length(&line) / 3.0);
        for head in heads {
            let tip = Tip::at_start(&line, size);
            line = polyline::between(&line, tip.draw(head, self), f32::INFINITY);
            line.reverse();
        }
        polyline::points(&line)
    }

    /// Tessellates the outline of a shape with this look, as a line of this width.
    pub fn triangles(&self, look: &Look, width: f32, tolerance: f32) -> Triangles {
        let dashes =
            |part: &Part| part.dashes.map(|(dash, gap)| split(&polyline::exact(&part.points), dash, dash + gap));
        let dashes: Vec<_> = self.parts.iter().map(dashes).collect();
        let count = dashes.iter().flatten().flatten().count() as u64;
        let visible = (PI * (width.max(DOT_MIN_PX) / tolerance).sqrt() / 2.0) as u64 + 2;
        let corners =
            (count > DASHES_MAX).then(|| (dash_vertices_max(look.width) / count).min(visible).max(DASH_CORNERS_MIN));
        let mut all = Triangles::new();
        let mut add = |triangles| tessellation::append(&mut all, &triangles, |at| at);
        self.areas.iter().for_each(|area| add(tessellation::inside(area, tolerance)));
        for (part, dashes) in self.parts.iter().zip(dashes) {
            let width = part.width(width);
            match dashes {
                None => add(tessellation::line(&part.points, &[], width, tolerance)),
                Some(dashes) => {
                    for dash in dashes {
                        let simple = corners.and_then(|corners| straight_dash(&dash, width, corners as u32));
                        add(simple.unwrap_or_else(|| tessellation::tessellate(&dash, width, tolerance)));
                    }
                }
            }
        }
        all
    }
}

/// Returns a dash or a dot with at most this many corners. Returns `None` if it bends noticeably.
fn straight_dash(dash: &[Segment], width: f32, corners: u32) -> Option<Triangles> {
    let points: Vec<Vec2> =
        dash.iter().map(|(Segment::Start(at) | Segment::Line(at) | Segment::Curve(_, at))| (*at).into()).collect();
    let (from, to, half) = (*points.first()?, *points.last()?, corners / 2);
    let side = (to - from).normalize_or(Vec2::X).perp() * width / 2.0;
    // The halves of a dot would otherwise share two corners.
    let step = PI / (half - u32::from(from != to)) as f32;
    let cap = |end: Vec2, side: Vec2| {
        (0..half).map(move |nth| (end + Vec2::from_angle(nth as f32 * step).rotate(side)).to_array())
    };
    (length(&points) <= 1.02 * from.distance(to)).then(|| Triangles {
        vertices: cap(from, side).chain(cap(to, -side)).collect(),
        indices: (2..2 * half).flat_map(|corner| [0, corner - 1, corner]).collect(),
    })
}

/// Returns the parts that draw a line in a style, outside a gap. Drawn by hand, each curve has this many pieces.
fn styled(points: Vec<(f32, f32)>, look: &Look, gap: Option<Rect>, pieces: u16) -> Vec<Part> {
    let attempts = match (look.is_sketchy, look.line) {
        (false, _) => vec![points],
        (true, LineStyle::Solid) => vec![sketch(&points, pieces, 1), sketch(&points, pieces, 2)],
        (true, _) => vec![sketch(&points, pieces, 1)],
    };
    let parts = attempts.into_iter().flat_map(|points| {
        // All pieces have the pattern of the whole line, which limits the number of dashes.
        let dashes = if look.line == LineStyle::Solid { None } else { pattern(&points, look) };
        let pieces = match gap {
            Some(gap) => {
                polyline::outside(&polyline::exact(&points), gap).iter().map(|it| polyline::points(it)).collect()
            }
            None => vec![points],
        };
        pieces.into_iter().map(move |points| Part { points, dashes })
    });
    parts.collect()
}

/// Returns the lengths of a line's dashes and gaps. Closed lines end with a gap, and others with a dash. Returns `None`
/// if the line is too short for two dashes.
fn pattern(points: &[(f32, f32)], look: &Look) -> Option<(f32, f32)> {
    let (length, width) = (length(&polyline::exact(points)), look.width_px());
    let count_max = (dash_vertices_max(look.width) / DASH_CORNERS_MIN) as f32;
    let dots = (length / (DOT_GAP_PX + width)).round();
    // Dots that lie further apart would hardly be seen.
    if look.line == LineStyle::Dotted && dots <= count_max {
        return (dots >= 1.0).then_some((0.0, length / dots));
    }
    // Round ends make each dash longer by the line's width. So a dash and the line's width are half a period.
    let last = if points.first() == points.last() { 0.0 } else { 0.5 };
    let count = ((length + last * width) / (2.0 * DASH_PX + width) - last).round().min(count_max);
    let period = (length + last * width) / (count + last);
    let dash = (period - width) / 2.0;
    (count >= 1.0).then_some((dash, period - dash))
}

/// Splits a line into the paths of its dashes.
fn split(line: &[Vec2], dash: f32, period: f32) -> Vec<Vec<Segment>> {
    let is_closed = line.first() == line.last();
    let count = (length(line) / period + 0.01) as usize + usize::from(!is_closed);
    let (mut rest, mut walked) = (line, 0.0);
    let dashes = (0..count.max(1)).map(|number| number as f32 * period).map(|from| {
        while let [first, second, _, ..] = rest
            && walked + first.distance(*second) < from
        {
            (rest, walked) = (&rest[1..], walked + first.distance(*second));
        }
        part(rest, from - walked, from - walked + dash)
    });
    dashes.collect()
}

/// Returns the path of a line between two distances from its beginning.
fn part(line: &[Vec2], from: f32, to: f32) -> Vec<Segment> {
    let segment =
        |(index, at): (usize, Vec2)| if index == 0 { Segment::Start(at.into()) } else { Segment::Line(at.into()) };
    polyline::between(line, from, to).into_iter().enumerate().map(segment).collect()
}

/// Returns a line that strays from the original. Each `attempt` strays in another way.
fn sketch(points: &[(f32, f32)], pieces: u16, attempt: u32) -> Vec<(f32, f32)> {
    // More points between those of a curve would make it sharper, so it is replaced by straight pieces first.
    let line = straight_pieces(points, |_| pieces);
    let length = length(&line).max(1.0);
    let stray = (length * STRAY).min(STRAY_MAX_PX);
    // The same shape strays in the same way everywhere on the board.
    let seed = attempt ^ (length.to_bits() << 3);
    let offset = |walked: f32| {
        let wave = walked / length * WAVES;
        Vec2::new(noise(wave, seed), noise(wave, seed.wrapping_add(0x9e37))) * stray
    };
    let (mut sketched, mut walked) = (Vec::new(), 0.0);
    for ends in line.windows(2) {
        let side = ends[0].distance(ends[1]);
        let steps = (side / length * SKETCH_POINTS_MAX as f32 / 2.0) as u32 + 1;
        sketched.extend(
            (0..steps)
                .map(|step| step as f32 / steps as f32)
                .map(|t| ends[0].lerp(ends[1], t) + offset(walked + side * t)),
        );
        walked += side;
    }
    sketched.extend(line.last().map(|end| *end + offset(length)));
    sketched.into_iter().map(|point| (point.x, point.y)).collect()
}

/// Returns a smooth random value between -1 and 1.
fn noise(at: f32, seed: u32) -> f32 {
    let random = |number: u32| {
        let mixed = (number ^ seed).wrapping_mul(0x9e37_79b1);
        let mixed = (mixed ^ (mixed >> 15)).wrapping_mul(0x85eb_ca77);
        (mixed ^ (mixed >> 13)) as f32 / u32::MAX as f32 * 2.0 - 1.0
    };
    let (number, part) = (at.floor(), at.fract());
    let (from, to) = (random(number as u32), random(number as u32 + 1));
    from + (to - from) * part * part * (3.0 - 2.0 * part)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::{
        board::{Area, ShapeKind},
        drawing::triangles,
    };

    const STRAIGHT: [(f32, f32); 2] = [(0.0, 0.0), (100.0, 0.0)];

    #[test]
    fn a_dashed_line_ends_with_a_dash_or_meets_itself() {
        let dashes = |points: &[(f32, f32)], line| {
            let (dash, gap) = pattern(points, &Look { line, ..Look::plain([0; 3], 32) }).unwrap();
            split(&polyline::exact(points), dash, dash + gap)
        };
        let dots = dashes(&STRAIGHT, LineStyle::Dotted);
        assert_eq!((dots.len(), dots[1].as_slice()), (11, [Segment::Start((10.0, 0.0))].as_slice()));
        assert_eq!(dots[10], [Segment::Start((100.0, 0.0))]);
        let dashed = dashes(&STRAIGHT, LineStyle::Dashed);
        let Segment::Line((end, _)) = dashed[dashed.len() - 1][1] else { panic!("not a dash") };
        assert!((end - 100.0).abs() < 0.01, "{end}");
        let square = [(0.0, 0.0), (50.0, 0.0), (50.0, 50.0), (0.0, 50.0), (0.0, 0.0)];
        let dots = dashes(&square, LineStyle::Dotted);
        assert_ne!(dots[0], dots[dots.len() - 1], "the first and the last dot are different ones");
    }

    #[test]
    fn only_the_dots_of_thin_lines_are_enlarged() {
        let height = |line, width| {
            let area = Area::between(Vec2::ZERO, Vec2::new(100.0, 0.0)).unwrap();
            let drawn = Drawn::shape(ShapeKind::Line, area, Look { line, ..Look::plain([0; 3], width) }, None).unwrap();
            let lowest = triangles(&drawn)[0].0.vertices.iter().map(|[_, y]| *y).fold(0.0, f32::max);
            (8.0 * lowest).round() / 4.0
        };
        assert_eq!([8, 32].map(|width| height(LineStyle::Dotted, width)), [DOT_MIN_PX, 4.0]);
        assert_eq!(height(LineStyle::Dashed, 8), 1.0);
    }

    #[test]
    fn a_dash_bends_with_its_line() {
        let corner = [Vec2::ZERO, Vec2::new(10.0, 0.0), Vec2::new(10.0, 10.0)];
        let around = [Segment::Start((8.0, 0.0)), Segment::Line((10.0, 0.0)), Segment::Line((10.0, 6.0))];
        assert_eq!(part(&corner, 8.0, 16.0), around);
    }

    #[test]
    fn no_shape_is_more_expensive_than_estimated() {
        arbtest::arbtest(|u| {
            let mut side = || {
                Ok(*u.choose(&[1.0_f32, 30.0, 3_000.0, 900_000.0])? * (0.5 + f32::from(u.arbitrary::<u8>()?) / 512.0))
            };
            let area = Area::between(Vec2::ZERO, Vec2::new(side()?, side()?)).unwrap();
            let kinds =
                [ShapeKind::Rectangle, ShapeKind::Ellipse, ShapeKind::Diamond, ShapeKind::Line, ShapeKind::Arrow];
            let look = Look {
                line: *u.choose(&[LineStyle::Solid, LineStyle::Dashed, LineStyle::Dotted])?,
                is_sketchy: u.arbitrary()?,
                fill: u.arbitrary()?,
                ..Look::plain([0; 3], u.int_in_range(1..=2048)?)
            };
            let drawn = Drawn::shape(*u.choose(&kinds)?, area, look, None).unwrap();
            let vertices: usize = triangles(&drawn).iter().map(|(triangles, _)| triangles.vertices.len()).sum();
            assert!(vertices as u64 <= 3 * drawn.cost(), "{vertices} > 3 · {} for {drawn:?}", drawn.cost());
            Ok(())
        });
    }

    #[test]
    fn a_hand_drawn_line_stays_close_to_the_original() {
        let [one, other] = [1, 2].map(|attempt| sketch(&STRAIGHT, PIECES_PER_CURVE, attempt));
        assert!(one != other && one.len() as u64 <= SKETCH_POINTS_MAX);
        assert!(one.iter().chain(&other).all(|(_, y)| y.abs() <= STRAY_MAX_PX));
        assert!(one.iter().any(|(_, y)| y.abs() > 0.1));
    }
}
