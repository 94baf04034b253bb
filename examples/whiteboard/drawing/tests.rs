//! Tests of what whole elements look like, and of where people can grab them.
#![allow(clippy::unwrap_used)]

use super::{Layer, hatching, hit, marks::marks, paint, triangles};
use crate::board::{
    Align, Area, Bends, Content, Drawn, ElementId, FillStyle, Head, LineStyle, Look, Point, ROUTE_POINTS_MAX, Record,
    Route, ShapeKind, Stroke,
};
use bevy::math::{Rect, Vec2};

const LOOK: Look = Look::plain([0; 3], 16);
const BLUE: Look = Look { fill: Some([0, 0, 255]), ..LOOK };
const FILL: Layer = Layer::Fill([0, 0, 255], 1.0);
const INK: Layer = Layer::Ink([0; 3]);
const HEADS: [Head; 12] = {
    use Head::*;
    [None, Arrow, Triangle, HollowTriangle, Dot, Circle, Bar, Diamond, HollowDiamond, One, Many, OneOrMany]
};
/// The corners of a U.
const CONCAVE: [(f32, f32); 8] = [
    (0.0, 0.0),
    (100.0, 0.0),
    (100.0, 200.0),
    (200.0, 200.0),
    (200.0, 0.0),
    (300.0, 0.0),
    (300.0, 300.0),
    (0.0, 300.0),
];

fn area(left: f32, top: f32, right: f32, bottom: f32) -> Area {
    Area::between(Vec2::new(left, top), Vec2::new(right, bottom)).unwrap()
}

fn shape(kind: ShapeKind, height: f32, look: Look, text: &str) -> Drawn {
    Drawn::shape(kind, area(0.0, 0.0, 300.0, height), look, Content::tidied(text)).unwrap()
}

fn through(kind: ShapeKind, corners: &[(f32, f32)], bends: Bends, look: Look) -> Drawn {
    let points: Vec<_> = corners.iter().map(|&(x, y)| Point::nearest(x, y).unwrap()).collect();
    let route = Route { points, bends, heads: [false, true], gaps_px: [0; 2] };
    let area = if kind.is_line() { route.area() } else { Area::around(&route.points) };
    Drawn::shape(kind, area, look, None).unwrap().along(Some(Box::new(route))).unwrap()
}

/// Returns the topmost layer at each of 1,600 points in a rectangle.
fn samples(drawn: &Drawn, Rect { min, max }: Rect) -> Vec<Option<Layer>> {
    let layers = triangles(drawn);
    let at = |index: u16| min + (max - min) * (Vec2::new((index % 40).into(), (index / 40).into()) + 0.49) / 40.0;
    let covers = |triangles: &super::Triangles, at| {
        let corners = |triangle: &[u32; 3]| triangle.map(|corner| Vec2::from(triangles.vertices[corner as usize]));
        triangles.indices.as_chunks().0.iter().any(|triangle| hit::surrounds(&corners(triangle), at))
    };
    (0..1_600).map(|index| Some(layers.iter().rfind(|(triangles, _)| covers(triangles, at(index)))?.1)).collect()
}

fn share(drawn: &Drawn, layer: Layer, [left, top, right, bottom]: [f32; 4]) -> f32 {
    let samples = samples(drawn, Rect::new(left, top, right, bottom));
    samples.iter().filter(|sample| **sample == Some(layer)).count() as f32 / samples.len() as f32
}

fn record(drawn: &Drawn) -> Record {
    let mut record = Record::of_stroke(&Stroke::new([0; 3], 1.0, [(0.0, 0.0)]).unwrap());
    record.drawn = drawn.clone();
    record
}

/// Returns whether a click selects an element, and whether the eraser touches it there.
fn hits(drawn: &Drawn, x: f32, y: f32) -> (bool, bool) {
    let (elements, at) = ([(ElementId(1), &record(drawn))], Vec2::new(x, y));
    (hit::topmost(&elements, at, 2.0).is_some(), !hit::touched(elements, at, at, 2.0).is_empty())
}

#[test]
fn a_label_lies_at_the_chosen_sides_of_its_shape() {
    let place = |text_align, vertical_align| {
        let drawn = shape(ShapeKind::Rectangle, 200.0, Look { text_align, vertical_align, ..LOOK }, "Title");
        paint::layout(&drawn).unwrap().bounds()
    };
    assert_eq!(place(Some(Align::Start), Align::Start).min, Vec2::splat(8.0));
    assert_eq!(place(Some(Align::End), Align::End).max.round(), Vec2::new(292.0, 192.0));
    assert_eq!(place(None, Align::Middle).center().round(), Vec2::new(150.0, 100.0));
}

#[test]
fn a_centred_text_centres_its_lines_and_grows_to_both_sides() {
    let look = Look { text_align: Some(Align::Middle), ..LOOK };
    let text = shape(ShapeKind::Text, 50.0, look, "A long line\nshort");
    assert!(paint::layout(&text).unwrap().lines().all(|line| (line.left + line.width / 2.0 - 150.0).abs() < 0.01));
    let rewritten = super::fit::around_text(text.area, "Hi", &look, 20.0).unwrap().px();
    assert!((rewritten.center().x - 150.0).abs() < 0.1 && rewritten.width() < 30.0);
}

#[test]
fn only_labels_have_a_colour_of_their_own() {
    let look = Look { label_color: Some([9; 3]), ..LOOK };
    let color = |kind| triangles(&shape(kind, 50.0, look, "Hi")).pop().unwrap().1.color();
    assert_eq!([ShapeKind::Ellipse, ShapeKind::Arrow, ShapeKind::Text].map(color), [[9; 3], [9; 3], [0; 3]]);
}

#[test]
fn every_fill_covers_its_share_of_a_concave_polygon_and_nothing_else() {
    use FillStyle::*;
    for (fill_style, expected) in [(Solid, 1.0), (Hachure, 0.125), (CrossHatch, 0.23), (Zigzag, 0.22)] {
        let polygon = through(ShapeKind::Polygon, &CONCAVE, Bends::Sharp, Look { fill_style, ..BLUE });
        let covered = share(&polygon, FILL, [5.0, 5.0, 95.0, 295.0]);
        assert!((covered - expected).abs() < 0.04, "{fill_style:?} covers {covered}");
        assert_eq!(share(&polygon, FILL, [104.0, -50.0, 196.0, 196.0]), 0.0, "{fill_style:?}");
        assert!(hits(&polygon, 50.0, 100.0).0 && !hits(&polygon, 150.0, 100.0).0);
    }
}

#[test]
fn hatching_has_a_limited_number_of_lines() {
    let comb: Vec<_> =
        (0..ROUTE_POINTS_MAX).map(|tooth| (tooth as f32 * 900.0, (tooth % 2) as f32 * 900_000.0)).collect();
    let look = Look { fill_style: FillStyle::CrossHatch, width: 1, ..BLUE };
    for drawn in
        [through(ShapeKind::Polygon, &comb, Bends::Sharp, look), shape(ShapeKind::Ellipse, 900_000.0, look, "")]
    {
        let lines = marks(&drawn)[0].path.len() / 2;
        assert!((1..=2 * hatching::LINES_MAX).contains(&lines), "{lines}");
    }
}

#[test]
fn a_translucent_fill_leaves_the_line_opaque() {
    let drawn = shape(ShapeKind::Diamond, 50.0, Look { fill_opacity: 25, ..BLUE }, "");
    assert_eq!(triangles(&drawn).iter().map(|(_, layer)| layer.opacity()).collect::<Vec<_>>(), [0.25, 1.0]);
    assert_eq!(marks(&drawn).iter().map(|mark| mark.opacity).collect::<Vec<_>>(), [0.25, 1.0]);
}

#[test]
fn all_heads_differ_and_look_alike_at_both_ends() {
    let arrow =
        |start, end| shape(ShapeKind::Arrow, 0.0, Look { start_head: Some(start), end_head: Some(end), ..LOOK }, "");
    let mut seen = Vec::new();
    for head in HEADS {
        let picture = samples(&arrow(Head::None, head), Rect::new(265.0, -20.0, 305.0, 20.0));
        assert!(!seen.contains(&picture), "{head:?}");
        seen.push(picture);
        let both = arrow(head, head);
        let [start, end] = [-5.0, 265.0].map(|left| share(&both, INK, [left, -20.0, left + 40.0, 20.0]));
        assert!((start - end).abs() < 0.02, "{head:?}: {start} and {end}");
        assert!(triangles(&both)[0].0.vertices.iter().all(|at| both.bounds().inflate(0.1).contains(Vec2::from(*at))));
    }
    assert_eq!(
        share(&arrow(Head::None, Head::HollowTriangle), INK, [287.0, -1.0, 292.0, 1.0]),
        0.0,
        "the line ends before it"
    );
}

#[test]
fn every_kind_of_line_leaves_a_gap_for_its_label() {
    for (line, is_sketchy) in
        [LineStyle::Solid, LineStyle::Dashed, LineStyle::Dotted].into_iter().flat_map(|it| [(it, false), (it, true)])
    {
        let look = Look { line, is_sketchy, label_color: Some([9; 3]), ..LOOK };
        let bent = through(ShapeKind::Line, &[(0.0, 0.0), (150.0, 90.0), (300.0, 0.0)], Bends::Curved, look);
        for drawn in [shape(ShapeKind::Arrow, 0.0, look, ""), bent] {
            let Vec2 { x, y } = drawn.label_center();
            let (labelled, behind) =
                (drawn.saying(Content::tidied("calls")).unwrap(), [x - 20.0, y - 9.0, x + 20.0, y + 9.0]);
            assert!(share(&drawn, INK, behind) > 0.0 && share(&labelled, INK, behind) == 0.0, "{look:?}");
            assert!([x - 70.0, x + 30.0].iter().all(|left| share(
                &labelled,
                INK,
                [*left, y - 25.0, left + 40.0, y + 9.0]
            ) > 0.0));
            assert_eq!([hits(&drawn, x, y + 10.0), hits(&labelled, x, y + 10.0)], [(false, false), (true, true)]);
        }
    }
}

#[test]
fn a_frame_hides_what_sticks_out_from_eyes_and_tools() {
    let clipped =
        Drawn { clip: Some(area(-50.0, -50.0, 100.0, 150.0)), ..shape(ShapeKind::Rectangle, 100.0, BLUE, "Label") };
    assert_eq!(share(&clipped, FILL, [20.0, 20.0, 100.0, 80.0]), 1.0);
    assert!(triangles(&clipped).iter().flat_map(|(triangles, _)| &triangles.vertices).all(|[x, _]| *x < 100.01));
    assert_eq!([hits(&clipped, 80.0, 0.0), hits(&clipped, 120.0, 0.0)], [(true, true), (false, false)]);
    assert_eq!(super::clip::visible_area(&clipped), Rect::new(0.0, 0.0, 100.0, 100.0));
    let across = hit::touched([(ElementId(1), &record(&clipped))], Vec2::new(50.0, -40.0), Vec2::new(250.0, 5.0), 2.0);
    assert_eq!(across, []);
}

#[test]
fn no_line_or_polygon_is_much_more_expensive_than_estimated() {
    arbtest::arbtest(|u| {
        let reach = *u.choose(&[1.0_f32, 300.0, 900_000.0])?;
        let corners = (0..*u.choose(&[2, 5, ROUTE_POINTS_MAX])?).map(|_| u.arbitrary::<(u8, u8)>());
        let corners: Vec<_> = corners
            .map(|at| at.map(|(x, y)| (f32::from(x) / 255.0 * reach, f32::from(y) / 255.0 * reach)))
            .collect::<Result<_, _>>()?;
        let look = Look {
            line: *u.choose(&[LineStyle::Solid, LineStyle::Dashed, LineStyle::Dotted])?,
            fill_style: *u.choose(&[FillStyle::Solid, FillStyle::CrossHatch, FillStyle::Zigzag])?,
            start_head: Some(*u.choose(&HEADS)?),
            end_head: Some(*u.choose(&HEADS)?),
            is_sketchy: u.arbitrary()?,
            width: *u.choose(&[1, 16, 2048])?,
            ..BLUE
        };
        let (kind, bends) = (
            *u.choose(&[ShapeKind::Arrow, ShapeKind::Polygon])?,
            *u.choose(&[Bends::Sharp, Bends::Curved, Bends::Elbows])?,
        );
        let drawn = through(kind, &corners, bends, look).saying(Content::tidied(u.choose(&["", "Label"])?)).unwrap();
        if drawn.is_affordable() {
            let vertices: usize = triangles(&drawn).iter().map(|(triangles, _)| triangles.vertices.len()).sum();
            assert!(
                vertices as u64 <= 3 * drawn.cost() + 1_500,
                "{vertices} for {} of {kind:?}, {look:?}",
                drawn.cost()
            );
        }
        Ok(())
    });
}
