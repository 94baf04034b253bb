//! Reads Excalidraw files.

use super::{Difference, EVEN_WIDENING, KIND, PEN_SIZE, WIDENING, fields, widening, write::elements_of};
use crate::{
    board::{
        Area, Bends, Content, Drawn, GAP_MAX_PX, Kind, LineStyle, Look, Point, Pressure, Rgb, Route, STEPS_PER_PX,
        ShapeKind, Stroke, Ties, steps,
    },
    drawing::{FRAME_TEXT_PX, letters::Font},
    formats::{Item, Scene, picture_file::is_picture},
};
use base64::{Engine, engine::general_purpose::STANDARD};
use bevy::math::{Rot2, Vec2};
use serde_json::Value;
use std::collections::BTreeMap;

/// An arrow that ends this close to its shape is attached to it even without a route.
const SMALL_GAP_PX: u8 = 6;
/// The numbers of Excalidraw's fonts that look written by hand.
const HANDWRITING_FONTS: [u64; 3] = [5, 1, 8];
/// The maximum number of pictures in a file, and their size in bytes. Any number of elements can refer to the same data.
const PICTURES_MAX: usize = 100;
const PICTURES_BYTES_MAX: usize = 256 * 1024 * 1024;
/// The colour of a transparent line around nothing. People can still find it.
const FAINT: Rgb = [0xe9, 0xec, 0xef];

#[derive(Debug, thiserror::Error)]
pub enum SceneError {
    #[error("{0}")]
    Malformed(#[from] serde_json::Error),
    #[error(transparent)]
    Unreadable(#[from] std::io::Error),
    #[error("the file has {bytes} bytes, which is too many")]
    #[cfg_attr(target_arch = "wasm32", expect(dead_code, reason = "pages open only dropped files"))]
    TooLarge { bytes: u64 },
    #[error("this isn't an Excalidraw file")]
    OtherKind,
}

/// Returns whether this can be an Excalidraw file. Files with only strokes are lists.
pub fn is_scene(file: &[u8]) -> bool {
    file.trim_ascii_start().starts_with(b"{")
}

/// Reads a file. The scene says what the board can't show or keep.
pub fn read(file: &[u8]) -> Result<Scene, SceneError> {
    let scene: Value = serde_json::from_slice(file)?;
    let kind = scene["type"].as_str().unwrap_or_default();
    let elements = scene["elements"].as_array().filter(|_| kind.starts_with(KIND)).ok_or(SceneError::OtherKind)?;
    let mut reader = Reader {
        files: &scene["files"],
        scene: Scene::default(),
        originals: Vec::new(),
        shapes: BTreeMap::new(),
        arrows: BTreeMap::new(),
        groups: BTreeMap::new(),
        pictures: 0,
        pictures_bytes: 0,
    };
    for element in elements.iter().filter(|element| element["isDeleted"] != true) {
        if reader.add(element).is_none() {
            reader.scene.unknown += 1;
        }
    }
    let mut of_file = fields::of_file(&scene);
    for (item, originals) in reader.scene.items.iter_mut().zip(&reader.originals) {
        let (fields, is_shortened) = fields::beyond(originals, &elements_of(item, 0), of_file.take());
        item.fields = fields;
        reader.scene.shortened += usize::from(is_shortened);
    }
    reader.scene.differences.extend(Difference::of_background(&scene));
    Ok(reader.scene)
}

struct Reader<'a> {
    files: &'a Value,
    scene: Scene,
    /// What the file says about each item: an element, and perhaps the text inside it.
    originals: Vec<Vec<&'a Value>>,
    /// The shapes that can contain a text, by their ids in the file.
    shapes: BTreeMap<&'a str, usize>,
    /// The middles of the arrows, by their ids in the file.
    arrows: BTreeMap<&'a str, Vec2>,
    /// The groups, by their ids in the file.
    groups: BTreeMap<&'a str, u64>,
    pictures: usize,
    pictures_bytes: usize,
}

impl<'a> Reader<'a> {
    /// Adds an element. Returns `None` if the board can't show it.
    fn add(&mut self, element: &'a Value) -> Option<()> {
        let kind = element["type"].as_str()?;
        let around = element["containerId"].as_str().and_then(|id| self.shapes.get(id));
        if let Some(index) = around.filter(|_| kind == "text") {
            let item = &mut self.scene.items[*index];
            item.drawn = with_text(&item.drawn, self.originals[*index][0], element)?;
            self.scene.differences.extend(Difference::of_label(element, &item.drawn));
            self.originals[*index].push(element);
            return Some(());
        }
        let (mut drawn, ties) = (drawn(kind, element)?, self.ties(element));
        // Excalidraw draws a label in the middle of its arrow, wherever the file says that it is.
        if let Some(middle) = element["containerId"].as_str().and_then(|id| self.arrows.get(id)) {
            drawn = drawn.placed(drawn.area.moved_to(middle - drawn.area.px().half_size())?).ok()?;
        }
        if let Some(id) = element["id"].as_str().filter(|_| kind == "arrow" && drawn.kind != Kind::Stroke) {
            self.arrows.insert(id, drawn.middle_in(drawn.area));
        }
        let picture = if kind == "image" { Some(self.picture_file(element)?) } else { None };
        if let (Some(id), Kind::Shape(kind)) = (element["id"].as_str(), drawn.kind)
            && kind.is_closed()
        {
            self.shapes.insert(id, self.scene.items.len());
        }
        self.scene.differences.extend(Difference::of_element(element, &drawn));
        self.scene.items.push(Item { ties, picture, ..Item::from(drawn) });
        self.originals.push(vec![element]);
        Some(())
    }

    fn picture_file(&mut self, element: &Value) -> Option<Vec<u8>> {
        let url = self.files[element["fileId"].as_str()?]["dataURL"].as_str()?;
        if self.pictures >= PICTURES_MAX || self.pictures_bytes + url.len() > PICTURES_BYTES_MAX {
            return None;
        }
        self.pictures_bytes += url.len();
        let file = STANDARD.decode(url.strip_prefix("data:image/")?.split_once(";base64,")?.1).ok();
        file.filter(|file| is_picture(file)).inspect(|_| self.pictures += 1)
    }

    /// The board has no groups of groups, so only the outermost one counts.
    fn ties(&mut self, element: &'a Value) -> Ties {
        let group = element["groupIds"].as_array().and_then(|groups| groups.last()?.as_str());
        let group = group.map(|group| *self.groups.entry(group).or_insert_with(|| crate::board::ElementId::random().0));
        Ties { group, is_locked: element["locked"] == true }
    }
}

/// Writes a text inside a shape. Both have one colour, which is the text's if the shape has no visible line.
fn with_text(shape: &Drawn, container: &Value, text: &Value) -> Option<Drawn> {
    let original = text["originalText"].as_str().or(text["text"].as_str())?;
    let text_size = steps(number(text, "fontSize", 20.0).clamp(1.0, 2_000.0));
    let color = if is_transparent(&container["strokeColor"]) { look(text, 1.0).color } else { shape.look.color };
    let styled = shape.styled(Look { color, text_size, ..shape.look }).ok()?;
    styled.saying(Content::tidied(original))
}

fn drawn(kind: &str, element: &Value) -> Option<Drawn> {
    let kind = match kind {
        // Embedded pages look like rectangles here. Saved files still contain the originals.
        "rectangle" | "embeddable" | "iframe" => ShapeKind::Rectangle,
        "frame" | "magicframe" => ShapeKind::Frame,
        "ellipse" => ShapeKind::Ellipse,
        "diamond" => ShapeKind::Diamond,
        "text" => ShapeKind::Text,
        "line" | "draw" => return line(element, [false; 2]),
        "arrow" => {
            let has_end = element.get("endArrowhead") != Some(&Value::Null);
            return line(element, [!element["startArrowhead"].is_null(), has_end]);
        }
        "freedraw" => return stroke(element),
        "image" => return picture(element),
        _ => return placeholder(element),
    };
    let (area, look) = (area(element)?, look(element, 1.0));
    if kind == ShapeKind::Frame {
        let look = Look { text_size: steps(FRAME_TEXT_PX), is_sketchy: false, ..look };
        return Drawn::shape(kind, area, look, element["name"].as_str().and_then(Content::tidied)).ok();
    }
    if kind != ShapeKind::Text {
        // Every shape has a line, but the thinnest one is hardly visible.
        let look = if is_transparent(&element["strokeColor"]) { Look { width: 1, ..look } } else { look };
        return Drawn::shape(kind, area, look, None).ok();
    }
    let text = Content::tidied(element["text"].as_str()?)?;
    // The board's letters are a bit wider or narrower.
    let size = Font::of(&look).measure(text.as_str()) * number(element, "fontSize", 20.0).clamp(1.0, 2_000.0);
    let (corner, box_size) = box_of(element);
    let (center, free) = (corner + box_size / 2.0, (box_size - size) / 2.0);
    let shift = match element["textAlign"].as_str() {
        Some("center") => 0.0,
        Some("right") => free.x,
        _ => -free.x,
    };
    let center = center + Rot2::radians(area.angle()) * Vec2::new(shift, 0.0);
    let area = Area::between(center - size / 2.0, center + size / 2.0)?.turned_to(area.angle());
    Drawn::shape(kind, area, look, Some(text)).ok()
}

/// Returns a dashed box for an unknown kind of element. Saved files still contain the original.
fn placeholder(element: &Value) -> Option<Drawn> {
    let area = area(element).filter(|area| area.width != 0 || area.height != 0)?;
    Drawn::shape(ShapeKind::Rectangle, area, Look { line: LineStyle::Dashed, ..look(element, 1.0) }, None).ok()
}

/// Arrows and straight lines are shapes. Bent lines, and arrows with too many bends, become strokes. `heads` are those at
/// the start and the end.
fn line(element: &Value, heads: [bool; 2]) -> Option<Drawn> {
    let (look, mut route) = (look(element, 1.0), route(element, heads)?);
    let is_straight = route.points.len() == 2 && route.bends != Bends::Elbows;
    if is_straight && heads != [true; 2] && route.gaps_px.iter().all(|gap| *gap <= SMALL_GAP_PX) {
        if heads[0] {
            route.points.reverse();
        }
        let kind = if heads.contains(&true) { ShapeKind::Arrow } else { ShapeKind::Line };
        return Drawn::shape(kind, route.area(), look, None).ok();
    }
    let stroke = Drawn::stroke(route.outline(route.area(), &look).ok()?).with_opacity(look.opacity);
    let arrow = Drawn::shape(ShapeKind::Arrow, route.area(), look, None).ok()?.along(Some(route.into())).ok();
    Some(arrow.filter(|arrow| element["type"] == "arrow" && arrow.is_affordable()).unwrap_or(stroke))
}

fn route(element: &Value, heads: [bool; 2]) -> Option<Route> {
    let mut points: Vec<_> =
        turned_points(element)?.iter().map(|at| Point::nearest(at.x, at.y)).collect::<Option<_>>()?;
    points.dedup();
    points.resize(points.len().max(2), points[0]);
    let bends = match element["elbowed"] == true {
        true => Bends::Elbows,
        false if points.len() > 2 && !element["roundness"].is_null() => Bends::Curved,
        false => Bends::Sharp,
    };
    let gaps_px = ["startBinding", "endBinding"].map(|end| GAP_MAX_PX.min(number(&element[end], "gap", 0.0) as u8));
    Some(Route { points, bends, heads, gaps_px })
}

fn stroke(element: &Value) -> Option<Drawn> {
    let is_even = element["strokeOptions"]["variability"] == "constant";
    let look = look(element, if is_even { EVEN_WIDENING } else { WIDENING });
    let points = points(element)?;
    let pressures = match &element["pressures"] {
        _ if is_even => Vec::new(),
        _ if element["simulatePressure"] == true => simulated_pressures(&points, look.width_px() / WIDENING * PEN_SIZE),
        pressures => pressures.as_array().into_iter().flatten().map(to_f32).collect(),
    };
    let pressures = pressures.into_iter().map(|pressure| Pressure::of_widening(widening(pressure)));
    let pressures = pressures.chain(std::iter::repeat(Pressure::EVEN));
    let points = points.into_iter().map(|at| (at.x, at.y));
    let stroke = Stroke::pressed(look.color, look.width_px(), points.zip(pressures)).ok()?;
    let drawn = Drawn::stroke(stroke).with_opacity(look.opacity);
    Some(Drawn { area: drawn.area.turned_to(number(element, "angle", 0.0)), ..drawn })
}

/// Returns the pressures that Excalidraw computes for a mouse: the faster, the lighter.
fn simulated_pressures(points: &[Vec2], pen_size: f32) -> Vec<f32> {
    let distances = std::iter::once(0.0).chain(points.windows(2).map(|ends| ends[0].distance(ends[1])));
    let pressures = distances.scan(0.25, |pressure, distance| {
        let speed = (distance / pen_size).min(1.0);
        *pressure = (*pressure + (1.0 - speed - *pressure) * speed * 0.275).min(1.0);
        Some(*pressure)
    });
    pressures.collect()
}

fn picture(element: &Value) -> Option<Drawn> {
    let (corner, size) = box_of(element);
    let is_mirrored = Vec2::new(to_f32(&element["scale"][0]), to_f32(&element["scale"][1])).cmplt(Vec2::ZERO);
    let from = Vec2::select(is_mirrored, corner + size, corner);
    let to = Vec2::select(is_mirrored, corner, corner + size);
    let area = Area::between(from, to)?.turned_to(number(element, "angle", 0.0));
    Drawn::picture(area, Look { opacity: look(element, 1.0).opacity, ..Look::PICTURE }).ok()
}

/// Returns an element's points on the board, before it is turned.
fn points(element: &Value) -> Option<Vec<Vec2>> {
    let corner = Vec2::new(number(element, "x", 0.0), number(element, "y", 0.0));
    let points = element["points"].as_array()?.iter().map(|at| corner + Vec2::new(to_f32(&at[0]), to_f32(&at[1])));
    Some(points.filter(|at| at.is_finite()).collect()).filter(|points: &Vec<_>| !points.is_empty())
}

fn turned_points(element: &Value) -> Option<Vec<Vec2>> {
    let points = points(element)?;
    let (low, high) = points.iter().fold((points[0], points[0]), |(low, high), at| (low.min(*at), high.max(*at)));
    let (middle, turn) = ((low + high) / 2.0, Rot2::radians(number(element, "angle", 0.0)));
    Some(points.into_iter().map(|at| middle + turn * (at - middle)).collect())
}

/// Returns the top left corner and the size.
fn box_of(element: &Value) -> (Vec2, Vec2) {
    let [x, y, width, height] = ["x", "y", "width", "height"].map(|name| number(element, name, 0.0));
    (Vec2::new(x, y), Vec2::new(width, height))
}

fn area(element: &Value) -> Option<Area> {
    let (corner, size) = box_of(element);
    Some(Area::between(corner, corner + size)?.turned_to(number(element, "angle", 0.0)))
}

fn look(element: &Value, widening: f32) -> Look {
    let steps = number(element, "strokeWidth", 2.0) * widening * STEPS_PER_PX;
    let color_of = |name| color(&element[name]);
    let width = steps.round().clamp(1.0, 2_000.0) as u16;
    let line = match element["strokeStyle"].as_str() {
        Some("dashed") => LineStyle::Dashed,
        Some("dotted") => LineStyle::Dotted,
        _ => LineStyle::Solid,
    };
    let is_sketchy = match element["type"].as_str() {
        Some("text") => is_handwriting(element),
        _ => number(element, "roughness", 1.0) > 0.0,
    };
    let fill = color_of("backgroundColor");
    let fallback = if is_transparent(&element["strokeColor"]) { fill.unwrap_or(FAINT) } else { [0x1e; 3] };
    Look {
        fill,
        opacity: number(element, "opacity", 100.0).clamp(0.0, 100.0) as u8,
        line,
        is_sketchy,
        has_sharp_corners: element["type"] == "rectangle" && element["roundness"].is_null(),
        ..Look::plain(color_of("strokeColor").unwrap_or(fallback), width)
    }
}

pub fn is_handwriting(text: &Value) -> bool {
    text["fontFamily"].as_u64().is_none_or(|font| HANDWRITING_FONTS.contains(&font))
}

pub fn is_transparent(color: &Value) -> bool {
    color == "transparent"
}

/// Reads `#rgb` and `#rrggbb`. Other colours, such as `transparent`, are `None`.
pub fn color(value: &Value) -> Option<Rgb> {
    let digits = value.as_str()?.strip_prefix('#')?;
    let digits =
        if digits.len() == 3 { digits.chars().flat_map(|digit| [digit; 2]).collect() } else { digits.to_owned() };
    let part = |at: usize| u8::from_str_radix(digits.get(at..at + 2)?, 16).ok();
    Some([part(0)?, part(2)?, part(4)?])
}

fn number(element: &Value, name: &str, default: f32) -> f32 {
    element[name].as_f64().map_or(default, |number| number as f32)
}

fn to_f32(value: &Value) -> f32 {
    value.as_f64().unwrap_or(f64::NAN) as f32
}
