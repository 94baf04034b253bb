//! Draws the marks that a document only describes. Many programs leave that to the reader.

use crate::{annotations, copier::name_in, fields::Field, output};
use hayro::{
    hayro_syntax::object::{Array, Dict, Name},
    kurbo::{Ellipse, PathEl, Point, Rect, Shape, Vec2},
};
use lopdf::{Stream, dictionary};

/// How far a curve may be from its exact shape, in points.
const TOLERANCE: f64 = 0.05;
/// The smallest side of a comment's icon, in points.
const NOTE_SIDE_MIN: f64 = 18.0;
/// The length of an arrowhead, as a multiple of the line's width.
const BARB_LENGTH: f64 = 6.0;
const YELLOW: &str = "1 1 0 rg";

/// Returns a form in the page's coordinates, or `None` for an unknown kind of annotation.
pub fn draw(annotation: &Dict, field: &Field) -> Option<Stream> {
    let kind = name_in(annotation, "Subtype");
    let area = annotations::area(annotation);
    let width = line_width(annotation);
    let inside = area.inset(-width / 2.0);
    let marker = fill_color(annotation, "C").unwrap_or_else(|| YELLOW.to_owned());
    let paint = if fill_color(annotation, "IC").is_some() { "b" } else { "s" };
    let mut resources = dictionary! {};
    let shape = match &*kind {
        "Highlight" => {
            let areas = quads(annotation).into_iter().map(|[a, b, c, d]| polyline(&[a, b, d, c]) + " f\n");
            format!("{marker} {}", String::from_iter(areas))
        }
        "Underline" | "Squiggly" => lines_through_text(annotation, 0.92),
        "StrikeOut" => lines_through_text(annotation, 0.5),
        "Ink" => annotation.get::<Array>("InkList")?.iter().map(|line| polyline(&points(line)) + " S\n").collect(),
        "Line" => line_with_ends(annotation, &points(annotation.get("L")?), width)?,
        "PolyLine" => line_with_ends(annotation, &points(annotation.get("Vertices")?), width)?,
        "Polygon" => format!("{} {paint}", polyline(&points(annotation.get("Vertices")?))),
        "Square" => format!("{} {paint}", path(inside)),
        "Circle" => format!("{} {paint}", path(Ellipse::from_rect(inside))),
        "Text" => format!("{marker} 0.3 G {}", note(extent(annotation).inset(-width / 2.0))),
        "FreeText" | "Widget" => field.draw(area, &mut resources),
        _ => return None,
    };

    let opacity = annotation.get::<f32>("CA").unwrap_or(1.0);
    let blending = if kind == "Highlight" { "Multiply" } else { "Normal" };
    resources
        .set("ExtGState", dictionary! { "Mark" => dictionary! { "CA" => opacity, "ca" => opacity, "BM" => blending } });
    let colors = [line_color(annotation, "C"), fill_color(annotation, "IC")].map(Option::unwrap_or_default).join(" ");
    Some(output::form(extent(annotation), resources, format!("/Mark gs {width} w 1 J 1 j {colors}\n{shape}").into()))
}

/// Returns the area that [`draw`] needs. Some programs write a wrong one, and readers draw the mark all the same.
pub fn extent(annotation: &Dict) -> Rect {
    let stated = annotations::area(annotation);
    let lists = match &*name_in(annotation, "Subtype") {
        "Text" => {
            return stated.union(Rect::new(stated.x0, stated.y1 - NOTE_SIDE_MIN, stated.x0 + NOTE_SIDE_MIN, stated.y1));
        }
        "Ink" => annotation.get::<Array>("InkList").unwrap_or_default().iter().collect(),
        _ => ["QuadPoints", "L", "Vertices"].iter().filter_map(|key| annotation.get::<Array>(key)).collect::<Vec<_>>(),
    };
    let around = lists.into_iter().flat_map(points).map(|point| Rect::from_points(point, point));
    let reach = line_width(annotation) * if annotation.contains_key("LE") { BARB_LENGTH } else { 1.0 };
    around.reduce(|all, one| all.union(one)).map_or(stated, |all| all.inflate(reach, reach))
}

/// Returns the instruction that chooses the colour in an entry, unless that is transparent.
pub fn fill_color(owner: &Dict, key: &str) -> Option<String> {
    match owner.get::<Array>(key)?.iter::<f32>().collect::<Vec<_>>()[..] {
        [grey] => Some(format!("{grey} g")),
        [red, green, blue] => Some(format!("{red} {green} {blue} rg")),
        [cyan, magenta, yellow, black] => Some(format!("{cyan} {magenta} {yellow} {black} k")),
        _ => None,
    }
}

pub fn line_color(owner: &Dict, key: &str) -> Option<String> {
    fill_color(owner, key).map(|instruction| instruction.to_uppercase())
}

fn line_width(annotation: &Dict) -> f64 {
    let styled = annotation.get::<Dict>("BS").and_then(|style| style.get("W"));
    styled.or_else(|| annotation.get::<Array>("Border")?.iter().nth(2)).unwrap_or(1.0)
}

fn points(coordinates: Array) -> Vec<Point> {
    let numbers: Vec<f64> = coordinates.iter().collect();
    numbers.as_chunks().0.iter().map(|&[x, y]| Point::new(x, y)).collect()
}

/// Returns the marked pieces of text, each with its upper corners and then its lower ones.
fn quads(annotation: &Dict) -> Vec<[Point; 4]> {
    let Rect { x0, y0, x1, y1 } = annotations::area(annotation);
    let whole = || [(x0, y1), (x1, y1), (x0, y0), (x1, y0)].map(Point::from).into();
    annotation.get("QuadPoints").map_or_else(whole, points).as_chunks().0.to_vec()
}

/// `depth` is a share of the text's height, from its top.
fn lines_through_text(annotation: &Dict, depth: f64) -> String {
    let line = |[top_left, top_right, bottom_left, bottom_right]: [Point; 4]| {
        polyline(&[top_left.lerp(bottom_left, depth), top_right.lerp(bottom_right, depth)]) + " S\n"
    };
    quads(annotation).into_iter().map(line).collect()
}

/// Every kind of arrowhead becomes an open one.
fn line_with_ends(annotation: &Dict, points: &[Point], width: f64) -> Option<String> {
    let [first, second] = *points.first_chunk()?;
    let [last_but_one, last] = *points.last_chunk()?;
    let mut line = polyline(points);
    let kinds = annotation.get::<Array>("LE").unwrap_or_default();
    for (kind, (tip, from)) in kinds.iter::<Name>().zip([(first, second), (last, last_but_one)]) {
        if kind.as_str().ends_with("Arrow") {
            let barb = |turn: f64| tip + Vec2::from_angle((from - tip).angle() + turn) * BARB_LENGTH * width;
            line += &polyline(&[barb(0.5), tip, barb(-0.5)]);
        }
    }
    Some(line + " S")
}

/// Draws a sheet with three lines.
fn note(area: Rect) -> String {
    let lines = [0.3, 0.5, 0.7].map(|height| polyline(&[within(area, 0.2, height), within(area, 0.8, height)]));
    format!("{} b {} S", path(area), lines.concat())
}

/// Returns the point at these shares of an area's width and height.
pub fn within(area: Rect, right: f64, up: f64) -> Point {
    Point::new(area.x0 + right * area.width(), area.y0 + up * area.height())
}

pub fn polyline(points: &[Point]) -> String {
    let operators = std::iter::once('m').chain(std::iter::repeat('l'));
    points.iter().zip(operators).map(|(point, operator)| format!("{:.3} {:.3} {operator} ", point.x, point.y)).collect()
}

pub fn path(shape: impl Shape) -> String {
    let mut points = Vec::new();
    hayro::kurbo::flatten(shape.path_elements(TOLERANCE), TOLERANCE, |piece: PathEl| points.extend(piece.end_point()));
    polyline(&points)
}
