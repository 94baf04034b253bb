//! Describes the board's elements in Excalidraw's terms, without regard to the files that they came from.

use super::{
    WIDENING,
    element::side,
    names::{Names, has_label},
    points, pressure_of,
    style::{self, ACROSS, DOWN, FILLS, HEADS, LINES},
};
use crate::{
    board::{Align, Area, Bends, Drawn, Hold, Kind, ShapeKind},
    drawing::{font_size, letters::Font, paint::layout},
    formats::{Item, colors::hex, json::Object},
};
use bevy::math::{Rect, Rot2, Vec2};

/// A right angle as an [`Area::turn`].
const QUARTER_TURN: u16 = 1 << 14;
/// The fields that don't depend on the element.
pub const CONSTANT: [(&str, &str); 6] = [
    ("version", "1"),
    ("versionNonce", "1"),
    ("index", "null"),
    ("isDeleted", "false"),
    ("updated", "1"),
    ("link", "null"),
];

/// Returns the element for the item at this place of a file. Strokes still need [`add_points`].
pub fn element<'a>(item: &Item, place: usize, names: &'a Names) -> Object<'a> {
    let drawn = &item.drawn;
    let mut element = common(item, names.item(place), kind(drawn), names);
    let label = has_label(item).then(|| ("text", names.label(place))).filter(|_| !is_polygon(drawn));
    let bound = label.into_iter().chain(names.lines_at(item.id).map(|line| ("arrow", line)));
    let bound: Vec<_> = bound.map(|(kind, id)| format!(r#"{{"id":{id},"type":"{kind}"}}"#)).collect();
    if !bound.is_empty() {
        element.set_json("boundElements", format!("[{}]", bound.join(",")));
    }
    let text = drawn.text.as_ref().map(|text| text.as_str());
    match drawn.kind {
        Kind::Shape(ShapeKind::Line | ShapeKind::Arrow | ShapeKind::Polygon) => line(&mut element, drawn, names),
        Kind::Shape(ShapeKind::Text) => {
            let aligns = [drawn.look.text_align.unwrap_or(Align::Start), Align::Start];
            write_text(&mut element, drawn, text.unwrap_or_default(), drawn.area, aligns);
        }
        Kind::Shape(ShapeKind::Frame) => element.set("name", text),
        Kind::Shape(ShapeKind::Rectangle) if !drawn.look.has_sharp_corners => {
            element.set_json("roundness", r#"{"type":3}"#);
        }
        Kind::Shape(ShapeKind::Diamond) if drawn.bends() == Bends::RoundCorners => {
            element.set_json("roundness", r#"{"type":2}"#);
        }
        Kind::Shape(_) => {}
        Kind::Picture => {
            element.set("status", "saved");
            element.set("scale", [drawn.area.width.signum(), drawn.area.height.signum()]);
        }
        Kind::Stroke => {
            element.set_number("strokeWidth", drawn.look.width_px() / WIDENING);
            element.set("simulatePressure", false);
            element.set_json("strokeOptions", r#"{"variability":"variable","streamline":0.5}"#);
        }
    }
    element
}

/// Returns the text inside a shape or on a line, which is an element of its own.
pub fn label<'a>(item: &Item, place: usize, names: &'a Names) -> Option<Object<'a>> {
    let Drawn { area, look, .. } = &item.drawn;
    let layout = has_label(item).then(|| layout(&item.drawn))??;
    let mut label = common(item, names.label(place), "text", names);
    let (center, half) = (area.turn_point(layout.bounds().center()), layout.bounds().half_size());
    let turn = if item.drawn.is_line() { 0 } else { area.turn };
    let area = Area { turn, ..Area::between(center - half, center + half).unwrap_or(*area) };
    let lines: Vec<_> = layout.lines().map(|line| line.text).collect();
    let aligns = [look.text_align.unwrap_or(Align::Middle), look.vertical_align];
    write_text(&mut label, &item.drawn, &lines.join("\n"), area, aligns);
    label.set("strokeColor", hex(look.label_color.unwrap_or(look.color)));
    label.set("backgroundColor", "transparent");
    // Excalidraw's polygons can't have labels.
    if !is_polygon(&item.drawn) {
        label.set_json("containerId", names.item(place));
    }
    Some(label)
}

/// Adds the points of a stroke. That takes time, and usually those from its file are saved instead.
pub fn add_points(element: &mut Object, drawn: &Drawn) {
    if drawn.kind == Kind::Stroke {
        let corner = drawn.area.px().min;
        element.set_json("points", points::write(drawn.line.points().map(|at| Vec2::from(at) - corner)));
        let pressures = drawn.line.pressures().iter().map(|pressure| pressure_of(pressure.widening()));
        element.set("pressures", pressures.map(|it| (it * 1e4).round() / 1e4).collect::<Vec<_>>());
    }
}

/// Returns an element's `type`. In Excalidraw, only arrows can have labels, bindings and elbows.
pub fn kind(drawn: &Drawn) -> &'static str {
    let needs_arrow = || drawn.text.is_some() || drawn.holds != [None; 2] || drawn.bends() == Bends::Elbows;
    match drawn.kind {
        Kind::Stroke => "freedraw",
        Kind::Picture => "image",
        Kind::Shape(ShapeKind::Line) if needs_arrow() => "arrow",
        Kind::Shape(ShapeKind::Polygon) => "line",
        kind => kind.name(),
    }
}

pub fn is_polygon(drawn: &Drawn) -> bool {
    drawn.kind == Kind::Shape(ShapeKind::Polygon)
}

fn common<'a>(item: &Item, id: &'a str, kind: &str, names: &'a Names) -> Object<'a> {
    let (Drawn { area, look, .. }, mut element) = (&item.drawn, Object::default());
    element.set_json("id", id);
    element.set("type", kind);
    place(&mut element, area.px().min, area.px().size(), area.angle());
    element.set("strokeColor", hex(look.color));
    let fill = look.fill.map(|fill| match look.fill_opacity {
        100.. => hex(fill),
        share => format!("{}{:02x}", hex(fill), u16::from(share) * 255 / 100),
    });
    element.set("backgroundColor", fill.as_deref().unwrap_or("transparent"));
    element.set("fillStyle", FILLS.name(look.fill_style));
    element.set_number("strokeWidth", look.width_px());
    element.set("strokeStyle", LINES.name(look.line));
    element.set("roughness", u8::from(look.is_sketchy));
    element.set("opacity", look.opacity.min(100));
    element.set_json("groupIds", names.groups(item));
    element.set_json("frameId", names.frame(item).unwrap_or("null"));
    element.set_json("roundness", "null");
    element.set_json("boundElements", "null");
    element.set("locked", item.ties.is_locked);
    element.set("seed", crc32fast::hash(id.as_bytes()) >> 1 | 1);
    CONSTANT.into_iter().for_each(|(name, value)| element.set_json(name, value));
    element
}

fn place(element: &mut Object, corner: Vec2, size: Vec2, angle: f32) {
    for (name, value) in [("x", corner.x), ("y", corner.y), ("width", size.x), ("height", size.y)] {
        element.set_number(name, f64::from(value));
    }
    element.set_number("angle", angle);
}

/// Widens the box, because Excalidraw doesn't show the letters that it has no space for. The aligned edge stays.
fn write_text(element: &mut Object, drawn: &Drawn, lines: &str, area: Area, [across, down]: [Align; 2]) {
    let (family, widening) = style::family(drawn.look.shown_typeface());
    let size = area.px().size() * Vec2::new(widening, 1.0);
    let shift = Vec2::new(side(across) * (area.px().width() - size.x) / 2.0, 0.0);
    place(element, area.px().center() + Rot2::radians(area.angle()) * shift - size / 2.0, size, area.angle());
    element.set("text", lines);
    element.set("originalText", drawn.text.as_ref().map(|text| text.as_str()));
    element.set_number("fontSize", (font_size(drawn).unwrap_or(20.0) * 100.0).round() / 100.0);
    element.set("fontFamily", family);
    element.set("textAlign", ACROSS.name(across));
    element.set("verticalAlign", DOWN.name(down));
    element.set_json("containerId", "null");
    element.set("autoResize", true);
    element.set_number("lineHeight", Font::of(&drawn.look).line_height());
}

/// The points are saved as they lie on the board, because Excalidraw would turn them about another centre.
fn line(element: &mut Object, drawn: &Drawn, names: &Names) {
    let mut corners = drawn.corners();
    let start = corners[0];
    if is_polygon(drawn) {
        corners.push(start);
        element.set("polygon", true);
    }
    let size = corners.iter().fold(Rect::from_corners(start, start), |all, at| all.union_point(*at)).size();
    place(element, start, size, 0.0);
    element.set_json("points", points::write(corners.into_iter().map(|at| at - start)));
    if drawn.bends() == Bends::Curved {
        element.set_json("roundness", r#"{"type":2}"#);
    }
    let is_elbowed = drawn.bends() == Bends::Elbows && drawn.area.turn.is_multiple_of(QUARTER_TURN);
    if kind(drawn) == "arrow" {
        element.set("elbowed", is_elbowed);
    }
    for (end, [head, bound]) in [["startArrowhead", "startBinding"], ["endArrowhead", "endBinding"]].iter().enumerate()
    {
        element.set(head, HEADS.name(drawn.heads()[end]));
        let binding = drawn.holds[end].and_then(|hold| Some(binding(hold, names.element(hold.shape)?, is_elbowed)));
        element.set_json(*bound, binding.unwrap_or_else(|| "null".to_owned()));
    }
}

/// `focus` says how far beside the shape's middle the line aims, from -1 to 1.
fn binding(hold: Hold, shape: &str, is_elbowed: bool) -> String {
    let (area, [at, from]) = (hold.seen.px(), [hold.at, hold.from].map(|point| hold.seen.turn_back(point.px().into())));
    let (way, half) = (at - from, area.half_size());
    let focus = (at - area.center()).perp_dot(way) / ((half.x * way.y).abs() + (half.y * way.x).abs()).max(1.0);
    let gap = at.distance(at.clamp(area.min, area.max)).max(1.0);
    let Vec2 { x, y } = (at - area.min) / area.size().max(Vec2::ONE);
    let fixed = if is_elbowed { format!(r#","fixedPoint":[{x:.4},{y:.4}]"#) } else { String::new() };
    format!(r#"{{"elementId":{shape},"focus":{focus:.3},"gap":{gap:.1}{fixed}}}"#)
}
