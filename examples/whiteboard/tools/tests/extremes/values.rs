//! Seeded values at and beyond every limit of the board.

use crate::board::{
    Area, COORDINATE_MAX, ElementId, FIELDS_BYTES_MAX, GAP_MAX_PX, GROUPS_MAX, Groups, Hold, Holds, Look,
    NAME_BYTES_MAX, Point, Pressure, Route, Stroke, TEXT_BYTES_MAX,
};
use bevy_quorum::{prelude::Blob, wire};
use serde::de::DeserializeOwned;
use serde_json::{Map, Value, json};

/// Letters that are wide, invisible, stacked, missing from the fonts, or written from right to left.
const LETTERS: &str = "aW \n\u{a0}\u{301}\u{200b}\u{200d}\u{202e}\u{2029}\u{fe0f}⸻﷽שع\u{94d}ि\u{e49}漢。😀\u{10ffff}";
/// The fields of Excalidraw's elements that the whiteboard reads.
const FIELDS: &str = "id type x y width height angle points pressures crop boundElements containerId frameId groupIds \
                      startBinding endBinding startArrowhead fixedSegments elbowed $file";

/// Draws values. Most are barely valid, so that they get past the decoders. The others are invalid.
pub struct Extremes {
    state: u64,
    last_id: u64,
    /// The elements on the board.
    pub ids: Vec<ElementId>,
    /// The latest text that can be continued.
    pub short_text: ElementId,
    /// A picture that the room has.
    pub picture: Blob,
}

impl Extremes {
    pub fn new(seed: u64, picture: Blob) -> Self {
        Self { state: seed, last_id: 0, ids: Vec::new(), short_text: ElementId(0), picture }
    }

    pub fn below(&mut self, sides: usize) -> usize {
        self.state = self.state.wrapping_mul(0x5851_f42d_4c95_7f2d).wrapping_add(0x1405_7b7e_f767_814f);
        (self.state >> 33) as usize % sides
    }

    pub fn flip(&mut self) -> bool {
        self.below(2) == 0
    }

    pub fn rarely(&mut self) -> bool {
        self.below(10) == 0
    }

    pub fn pick<T: Clone>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len())].clone()
    }

    pub fn maybe<T>(&mut self, value: impl FnOnce(&mut Self) -> T) -> Option<T> {
        self.flip().then(|| value(self))
    }

    /// Returns a list that is usually short, and otherwise has one of these lengths.
    pub fn list<T>(&mut self, lengths: &[usize], mut item: impl FnMut(&mut Self) -> T) -> Vec<T> {
        let length = if self.rarely() { self.pick(lengths) } else { 1 + self.below(5) };
        (0..length).map(|_| item(self)).collect()
    }

    /// Returns any variant of an enum without fields, including those that are added later.
    pub fn variant<T: DeserializeOwned + Clone>(&mut self) -> T {
        self.pick(&(0..=u8::MAX).map_while(|index| wire::decode(&[index], 1).ok()).collect::<Vec<T>>())
    }

    pub fn byte(&mut self) -> u8 {
        self.pick(&[0, 1, 50, 100, 100, 101, u8::MAX])
    }

    pub fn short(&mut self) -> u16 {
        self.pick(&[0, 0, 1, 160, 1 << 14, 1 << 15, u16::MAX])
    }

    pub fn long(&mut self) -> u64 {
        self.pick(&[0, 1, 1 << 63, u64::MAX])
    }

    pub fn integer(&mut self) -> i32 {
        self.pick(&[i32::MIN, i32::MIN + 1, -COORDINATE_MAX - 1, -1, 0, COORDINATE_MAX + 1, i32::MAX])
    }

    pub fn new_id(&mut self) -> ElementId {
        self.last_id += 1;
        if self.rarely() { self.id() } else { ElementId(self.last_id) }
    }

    pub fn id(&mut self) -> ElementId {
        if self.ids.is_empty() || self.rarely() { ElementId(self.long()) } else { self.pick(&self.ids.clone()) }
    }

    /// Returns a list that is usually sorted by ids, as commands need it.
    pub fn by_id<T>(&mut self, lengths: &[usize], mut item: impl FnMut(&mut Self) -> T) -> Vec<(ElementId, T)> {
        let mut list = self.list(lengths, |any| (any.id(), item(any)));
        if !self.rarely() {
            list.sort_by_key(|(id, _)| *id);
            list.dedup_by_key(|(id, _)| *id);
        }
        list
    }

    /// Returns a point on the board, either anywhere or next to the previous one.
    fn point_after(&mut self, previous: Point) -> Point {
        let is_near = self.below(3) > 0;
        let [x, y] = [previous.x, previous.y].map(|at| match is_near {
            true => (at + self.pick(&[-900, -9, -1, 0, 1, 2, 800, 1 << 17])).clamp(-COORDINATE_MAX, COORDINATE_MAX),
            false => self.pick(&[-COORDINATE_MAX, 0, 800, COORDINATE_MAX]),
        });
        Point { x, y }
    }

    fn points(&mut self, lengths: &[usize]) -> Vec<Point> {
        let mut last = Point { x: self.pick(&[-COORDINATE_MAX, 800]), y: self.pick(&[800, COORDINATE_MAX]) };
        self.list(lengths, |any| {
            last = any.point_after(last);
            last
        })
    }

    pub fn area(&mut self) -> Area {
        let (points, turn) = (self.points(&[1]), self.short());
        let (Point { x, y }, to) = (points[0], self.point_after(points[0]));
        match self.rarely() {
            true => Area { x: self.integer(), y: self.integer(), width: self.integer(), height: self.integer(), turn },
            false => Area { x, y, width: to.x - x, height: to.y - y, turn },
        }
    }

    pub fn look(&mut self) -> Look {
        Look {
            color: [self.byte(); 3],
            width: if self.rarely() { self.short() } else { self.pick(&[1, 16, 2048]) },
            fill: self.maybe(|any| [any.byte(); 3]),
            opacity: self.byte(),
            line: self.variant(),
            is_sketchy: self.flip(),
            has_sharp_corners: self.flip(),
            text_size: self.short(),
            fill_style: self.variant(),
            fill_opacity: self.byte(),
            text_align: self.maybe(Self::variant),
            vertical_align: self.variant(),
            label_color: self.maybe(|any| [any.byte(); 3]),
            typeface: self.maybe(Self::variant),
            start_head: self.maybe(Self::variant),
            end_head: self.maybe(Self::variant),
            bends: self.maybe(Self::variant),
        }
    }

    pub fn route(&mut self) -> Route {
        let mut points = self.points(&[0, 256, 257]);
        if self.rarely() {
            points.push(Point { x: self.integer(), y: self.integer() });
        }
        let gaps_px = [self.pick(&[0, GAP_MAX_PX]), if self.rarely() { u8::MAX } else { 0 }];
        Route { points, bends: self.variant(), heads: [self.flip(), self.flip()], gaps_px }
    }

    pub fn hold(&mut self) -> Hold {
        let near = self.points(&[1])[0];
        let at = if self.rarely() { Point { x: self.integer(), y: self.integer() } } else { near };
        Hold { shape: self.id(), seen: self.area(), at, from: self.point_after(near) }
    }

    pub fn holds(&mut self) -> Holds {
        [self.maybe(Self::hold), self.maybe(Self::hold)]
    }

    pub fn groups(&mut self) -> Groups {
        self.list(&[0, GROUPS_MAX], Self::long).into_iter().collect()
    }

    /// Returns an encoded stroke.
    pub fn stroke(&mut self) -> Vec<u8> {
        if self.below(4) == 0 {
            return self.forged_stroke();
        }
        let mut points = self.points(&[40, 96, 300]);
        points.dedup();
        let pressures = self.maybe(|any| points.iter().map(|_| Pressure(any.byte())).collect());
        let stroke = Stroke::from_grid([0; 3], self.pick(&[1, 16, 2048]), points, pressures.unwrap_or_default());
        wire::decode(&wire::encode(&stroke.unwrap()).unwrap(), usize::MAX).unwrap()
    }

    /// Returns a stroke with numbers that its encoder never writes.
    fn forged_stroke(&mut self) -> Vec<u8> {
        let (width, count) = (self.pick(&[0, 16, 16, 16, 65_535, 1 << 34]), self.pick(&[0, 1, 2, 3, 4_096, 1 << 34]));
        let coordinates = [0, 1 << 24, u32::MAX.into(), (u32::MAX - 1).into(), (1 << 35) - 1];
        let mut bytes = stroke_header([width, count, self.pick(&coordinates), self.pick(&coordinates)]);
        bytes.push(self.pick(&[0, 27, 31]) | self.pick(&[0, 1 << 5, 1 << 6, 1 << 7]));
        bytes.extend(self.list(&[0, 900], |any| any.pick(&[0, 0x7f, 0xfe, 0xff])));
        bytes
    }

    fn letters(&mut self, bytes_max: usize) -> String {
        let letters: Vec<_> = LETTERS.chars().collect();
        let mut text: String = self.list(&[0, 12], |any| any.pick(&letters)).into_iter().collect();
        if self.rarely() {
            text = text.repeat(bytes_max / text.len().max(1) + self.below(2));
        }
        text
    }

    pub fn text(&mut self) -> String {
        if self.rarely() { "\n".repeat(TEXT_BYTES_MAX - 1) + "W" } else { self.letters(TEXT_BYTES_MAX) }
    }

    pub fn name(&mut self) -> String {
        self.letters(NAME_BYTES_MAX)
    }

    /// Returns what a file could say about an element and its label.
    pub fn fields(&mut self) -> String {
        if self.rarely() {
            return "[".repeat(FIELDS_BYTES_MAX + self.below(2));
        }
        let names: Vec<_> = FIELDS.split(' ').collect();
        let mut element = || {
            let field = |any: &mut Self| (any.pick(&names).to_owned(), any.list(&[0], Self::json).into());
            self.list(&[0], field).into_iter().collect::<Map<_, _>>()
        };
        json!([element(), element()]).to_string()
    }

    fn json(&mut self) -> Value {
        let number = self.pick(&[json!(0), json!(1), json!(-1), json!(1e-300), json!(f64::MAX), json!(u64::MAX)]);
        match self.below(8) {
            0 => self.pick(&[Value::Null, json!(true), json!("element-0"), json!("arrow"), json!([]), json!({})]),
            1 => json!([[number, number], number]),
            2 => json!([{ "index": number, "type": "text", "id": number }, number]),
            3 => json!({ "elementId": "element-0", "focus": number }),
            4 => json!({ "x": 0, "y": 0, "width": number, "height": 1, "naturalWidth": 1, "naturalHeight": number }),
            _ => number,
        }
    }

    /// Overwrites a part of an encoded value with the largest number of some size. This also reaches new fields.
    pub fn damage(&mut self, bytes: &mut Vec<u8>) {
        let (at, (marker, size)) = (self.below(bytes.len() + 1), self.pick(&[(251, 2), (252, 4), (253, 8)]));
        bytes.splice(at..bytes.len().min(at + 1), [marker].into_iter().chain([u8::MAX].repeat(size)));
    }
}

/// Returns the beginning of a black stroke: its width, its number of points, and its zigzagged first point.
pub fn stroke_header(numbers: [u64; 4]) -> Vec<u8> {
    let mut bytes = vec![0; 3];
    for mut number in numbers {
        while number >= 0x80 {
            bytes.push(number as u8 | 0x80);
            number >>= 7;
        }
        bytes.push(number as u8);
    }
    bytes
}
