//! What the board keeps of a file's element, so that it is saved as it came.
//!
//! [`FileFields`] hold the values that differ from [the board's own](super::own), with checksums of the latter. While a
//! checksum still matches, nobody has edited that field, and the file's value is restored. The fields of an element's
//! shape only make sense together, so they share one checksum, which doesn't change when the element is moved.

use super::{
    names::Wish,
    own::{self, CONSTANT},
    points,
};
use crate::{
    board::{Drawn, FileFields, Kind, STEPS_PER_PX},
    formats::{
        Item,
        json::{self, Object},
    },
};
use bevy::math::{Rect, Vec2};
use crc32fast::{Hasher, hash};

/// The names of the parts. They are short, because every element has most of them.
///
/// The element's id, the file's values, and the checksums of the board's own.
pub const ID: &str = "i";
pub const VALUES: &str = "v";
const SUMS: &str = "s";
/// The checksum of the shape, and the first corner of the area.
const SHAPE: &str = "h";
/// A bit for each of the [`OPTIONAL`] fields that the file lacks, and their checksum.
const ABSENT: &str = "a";
pub const GROUPS: &str = "g";
/// The number of items that a long stroke has become.
pub const PIECES: &str = "n";
/// The same parts for the label.
pub const LABEL: &str = "l";
/// What the file says about a picture's data. One element also keeps the fields of the file itself.
pub const FILE: &str = "f";
pub const SCENE: &str = "d";

/// The fields of any element's shape, and the further ones of lines and strokes.
#[rustfmt::skip]
const OF_SHAPE: [&str; 11] = [
    "x", "y", "width", "height", "angle", "points", "text", "baseline", "font", "lastCommittedPoint", "fixedSegments",
];
#[rustfmt::skip]
const OF_LINE: [&str; 8] = [
    "type", "pressures", "simulatePressure", "strokeOptions", "roundness", "strokeSharpness", "elbowed", "polygon",
];
/// The fields that the board writes, and that files may lack. Stored boards depend on this order.
#[rustfmt::skip]
const OPTIONAL: [&str; 44] = [
    "x", "y", "width", "height", "angle", "strokeColor", "backgroundColor", "fillStyle", "strokeWidth", "strokeStyle",
    "roughness", "opacity", "groupIds", "frameId", "roundness", "boundElements", "locked", "seed", "version",
    "versionNonce", "index", "isDeleted", "updated", "link", "points", "polygon", "elbowed", "startArrowhead",
    "endArrowhead", "startBinding", "endBinding", "originalText", "fontSize", "fontFamily", "textAlign", "verticalAlign",
    "containerId", "autoResize", "lineHeight", "name", "status", "scale", "simulatePressure", "strokeOptions",
];
/// The lists that are packed, and how many numbers each of their entries has.
const LISTS: [(&str, usize); 2] = [("points", 2), ("pressures", 1)];
/// The smallest visible part of a picture, as a share of its width or height.
const PART_MIN: f32 = 1e-3;

/// The form and the place of an element on the board.
#[derive(Clone, Copy)]
pub struct Form {
    sum: u32,
    corner: [i32; 2],
    has_points: bool,
    /// Whether the meaning of `strokeWidth` depends on the fields of the shape.
    has_pen: bool,
}

impl Form {
    /// Returns the form of an item, or of the pieces of a stroke. Only integers count, which all devices agree on.
    pub fn of(pieces: &[Item]) -> Self {
        let first = &pieces[0].drawn;
        let has_pen = first.kind == Kind::Stroke || own::is_polygon(first);
        let (corner, mut numbers) = ([first.area.x, first.area.y], Vec::new());
        for Item { drawn: Drawn { area, look, line, route, .. }, .. } in pieces {
            numbers.extend([area.x - corner[0], area.y - corner[1], area.width, area.height, area.turn.into()]);
            numbers.extend([first.bends() as i32, i32::from(has_pen) * i32::from(look.width)]);
            numbers.push((look.color == first.look.color && look.opacity == first.look.opacity).into());
            let stroke = (first.kind == Kind::Stroke).then(|| line.grid());
            let points = route.as_ref().map(|route| &route.points[..]).or(stroke).unwrap_or_default();
            numbers.extend(points.iter().flat_map(|at| [at.x - points[0].x, at.y - points[0].y]));
        }
        let sum = hash(&numbers.into_iter().flat_map(i32::to_le_bytes).collect::<Vec<_>>());
        let form = Self { sum, corner, has_points: has_pen || first.is_line(), has_pen }.with(own::kind(first));
        if first.is_solid() { form.with_text(first) } else { form }
    }

    /// Returns the form of the element's label.
    pub fn of_label(self, drawn: &Drawn) -> Self {
        let look = &drawn.look;
        let align = look.text_align.map_or(-1, |align| align as i32);
        let form = self.with(&format!("{} {align} {}", look.text_size, look.vertical_align as i32));
        Self { has_points: false, has_pen: false, ..form.with_text(drawn) }
    }

    fn with_text(self, drawn: &Drawn) -> Self {
        let (family, _) = super::style::family(drawn.look.shown_typeface());
        self.with(drawn.text.as_ref().map_or("", |text| text.as_str())).with(&family.to_string())
    }

    fn with(self, text: &str) -> Self {
        let mut sum = Hasher::new_with_initial(self.sum);
        sum.update(text.as_bytes());
        Self { sum: sum.finalize(), ..self }
    }

    fn has(self, field: &str) -> bool {
        OF_SHAPE.contains(&field)
            || self.has_points && OF_LINE.contains(&field)
            || self.has_pen && field == "strokeWidth"
    }

    /// Returns how far the element has moved since it was opened, unless its shape has changed.
    pub fn shift(self, kept: &Object) -> Option<[f64; 2]> {
        let (sum, x, y): (u32, f64, f64) = serde_json::from_str(kept.get(SHAPE)?).ok()?;
        let shift = [f64::from(self.corner[0]) - x, f64::from(self.corner[1]) - y];
        (sum == self.sum).then(|| shift.map(|steps| steps / f64::from(STEPS_PER_PX)))
    }
}

/// Returns what has to be kept of an element. Unless `is_exact`, that excludes its shape.
pub fn keep(original: &Object, own: &Object, form: Form, is_exact: bool) -> Object<'static> {
    let (mut kept, mut values, mut sums) = (Object::default(), Object::default(), Object::default());
    for (name, value) in original.fields().filter(|(name, _)| *name != "id" && (is_exact || !form.has(name))) {
        let list = LISTS.iter().find(|(list, _)| *list == name && own.get(name) != Some(value));
        let value =
            list.and_then(|(_, width)| points::pack(value, *width)).map_or_else(|| json::compact(value), Into::into);
        if own.get(name) != Some(&value) {
            values.set_json(name, value);
            if let Some(own) = own.get(name).filter(|_| is_editable(name, form)) {
                sums.set(name, hash(own.as_bytes()));
            }
        }
    }
    let is_absent = |name: &&str| original.get(name).is_none() && own.get(name).is_some();
    let absent =
        OPTIONAL.iter().enumerate().filter(|(_, name)| is_absent(name)).fold(0, |bits, (bit, _)| bits | 1 << bit);
    kept.set_json(ID, own.get("id").unwrap_or("null").to_owned());
    for (part, fields) in [(VALUES, values), (SUMS, sums)] {
        if fields.fields().next().is_some() {
            kept.set_json(part, fields.to_json());
        }
    }
    if absent != 0 {
        kept.set(ABSENT, (absent, absent_sum(absent, own, form)));
    }
    if is_exact {
        kept.set(SHAPE, (form.sum, form.corner[0], form.corner[1]));
    }
    kept
}

/// Restores the fields that nobody has edited. `kept` comes from a peer, and can contain anything.
pub fn restore(element: &mut Object, kept: &Object, form: Form) {
    let (shift, values, sums) = (form.shift(kept), kept.object(VALUES), kept.object(SUMS));
    let (absent, sum): (u64, u32) = kept.get(ABSENT).and_then(|it| serde_json::from_str(it).ok()).unwrap_or_default();
    let is_rest_same = absent_sum(absent, element, form) == sum;
    let is_same = |name: &str| match sums.number(name) {
        _ if form.has(name) => shift.is_some(),
        sum => sum.is_none_or(|sum| element.get(name).is_some_and(|own| f64::from(hash(own.as_bytes())) == sum)),
    };
    let restored: Vec<_> = values.fields().filter(|(name, _)| *name != "id" && is_same(name)).collect();
    let is_absent = |name: &&str| match *name {
        "x" | "y" => shift == Some([0.0; 2]),
        _ if form.has(name) => shift.is_some(),
        _ => is_rest_same || !is_editable(name, form),
    };
    let absent: Vec<_> = names_of(absent).filter(is_absent).collect();
    element.retain(|name| !absent.contains(&name));
    for (name, value) in restored {
        let moved = ["x", "y"].iter().zip(shift.unwrap_or_default()).find(|(axis, by)| **axis == name && *by != 0.0);
        let value = match (moved, LISTS.iter().find(|(list, _)| *list == name && value.starts_with('"'))) {
            (Some((_, by)), _) => Some(json::to_json(values.number(name).unwrap_or(0.0) + by)),
            (_, Some((_, width))) => points::unpack(value, *width),
            _ => None,
        }
        .unwrap_or_else(|| value.to_owned());
        element.set_json(name.to_owned(), value);
    }
    // Excalidraw would round the corners again.
    if element.get("roundness") == Some("null") && values.get("roundness").is_none() && !is_rest_same {
        element.retain(|name| name != "strokeSharpness");
    }
}

/// Returns whether a field has a checksum of its own.
fn is_editable(name: &str, form: Form) -> bool {
    !form.has(name) && name != "seed" && !CONSTANT.iter().any(|(constant, _)| *constant == name)
}

fn names_of(bits: u64) -> impl Iterator<Item = &'static str> {
    OPTIONAL.into_iter().enumerate().filter(move |(bit, _)| bits >> bit & 1 == 1).map(|(_, name)| name)
}

/// The type is part of it, because it decides what the absence of a field means.
fn absent_sum(absent: u64, own: &Object, form: Form) -> u32 {
    let mut sum = Hasher::new();
    let names = names_of(absent).filter(|name| is_editable(name, form)).chain(["type"]);
    names.filter_map(|name| own.get(name)).for_each(|value| sum.update(value.as_bytes()));
    sum.finalize()
}

/// Returns the parts of an item's fields. There are none if an [earlier](super::earlier) version wrote them.
pub fn parts(item: &Item) -> Object<'_> {
    item.fields.as_ref().and_then(|fields| Object::parse(fields.as_str())).unwrap_or_default()
}

pub fn wish(kept: &Object) -> Wish {
    Wish {
        id: kept.text(ID).map(Into::into),
        label: kept.object(LABEL).text(ID).map(Into::into),
        groups: kept.get(GROUPS).and_then(|groups| serde_json::from_str(groups).ok()).unwrap_or_default(),
    }
}

/// Returns which part of a picture is visible, as shares of its width and height. Returns `None` if it is all of it.
pub fn visible_part(kept: &FileFields) -> Option<Rect> {
    // Few pictures are cropped, and the board asks for the others in every frame.
    let (_, rest) = kept.as_str().split_once("\"crop\":")?;
    let crop = Object::parse(rest.trim_start_matches('[').split_inclusive('}').next()?)?;
    let [x, y, width, height, whole_width, whole_height] =
        ["x", "y", "width", "height", "naturalWidth", "naturalHeight"].map(|name| crop.number(name));
    let whole = Vec2::new(whole_width? as f32, whole_height? as f32);
    let corner = Vec2::new(x? as f32, y? as f32) / whole;
    let part = Rect::from_corners(corner, corner + Vec2::new(width? as f32, height? as f32) / whole);
    let part = part.intersect(Rect::new(0.0, 0.0, 1.0, 1.0));
    (part.min.is_finite() && part.max.is_finite() && part.size().min_element() > PART_MIN).then_some(part)
}
