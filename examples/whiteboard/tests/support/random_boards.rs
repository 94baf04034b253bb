//! Seeded drawings with random elements in random order. Each lies in a frame, so it becomes one page of an export.

use super::{
    dice::Dice,
    random_pages::{Secret, Variant, side_by_side},
};
use base64::{Engine, engine::general_purpose::STANDARD};
use serde_json::{Map, Value, json};

pub const FRAME_SIZE: [i32; 2] = [320, 200];
/// How far the frames are from each other, and how many are in a row.
pub const SPACING: i32 = 700;
pub const ROW_LENGTH: i32 = 10;
const COLORS: [&str; 5] = ["#000000", "#ffffff", "#e03131", "#1971c2", "#000000"];

#[derive(Default)]
pub struct RandomBoards {
    elements: Vec<Value>,
    files: Map<String, Value>,
    frames: i32,
}

impl RandomBoards {
    pub fn add(&mut self, seed: u64, variant: Variant) -> Vec<Secret> {
        let [left, top] = [self.frames % ROW_LENGTH * SPACING, self.frames / ROW_LENGTH * SPACING];
        let frame = format!("frame{}", self.frames);
        self.frames += 1;
        let [width, height] = FRAME_SIZE;
        self.elements.push(
            json!({ "type": "frame", "id": frame, "name": "-", "x": left, "y": top, "width": width, "height": height }),
        );
        let mut dice = Dice::new(seed);
        let mut secrets = Vec::new();
        for _ in 0..dice.between(6, 11) {
            let color = dice.one_of(&COLORS);
            let mut element = json!({
                "id": format!("element{}", self.elements.len()),
                "frameId": frame,
                "x": left + dice.between(-20, 220),
                "y": top + dice.between(-10, 160),
                "width": dice.between(80, 220),
                "height": dice.between(40, 130),
                "strokeColor": color,
                "roughness": 0,
                "opacity": dice.one_of(&[100, 100, 100, 100, 100, 100, 50, 0]),
                "angle": dice.one_of(&[0.0, 0.0, 0.0, 0.3]),
            });
            let number = secrets.len();
            let own = match dice.below(if number > 13 { 4 } else { 9 }) {
                kind @ 0..3 => {
                    let kind = ["rectangle", "rectangle", "ellipse"][kind];
                    json!({ "type": kind, "backgroundColor": color, "fillStyle": dice.one_of(&["solid", "solid", "hachure"]) })
                }
                3 => json!({ "type": "freedraw", "strokeWidth": 12, "points": [[0, 0], [70, 9], [140, 0], [200, 20]] }),
                4..7 => {
                    let words =
                        [0, 1].map(|place| secrets.push_mut(Secret::new(number + place, seed, true)).token.clone());
                    // The font has one width, so the other word keeps its place.
                    let shown = |place: usize| match variant {
                        Variant::Changed(changed) if changed == number + place => " ".repeat(7),
                        Variant::Alone(alone) if alone != number + place => " ".repeat(7),
                        _ => words[place].clone(),
                    };
                    if let Variant::Alone(_) = variant {
                        let place = json!({ "x": left + 30, "y": top + 90, "strokeColor": "#000000", "opacity": 100 });
                        element.as_object_mut().unwrap().extend(place.as_object().unwrap().clone());
                    }
                    let text = format!(".{} {}.", shown(0), shown(1));
                    json!({ "type": "text", "text": text, "fontSize": 20, "fontFamily": 3, "width": 199, "height": 24 })
                }
                _ => {
                    let halves = [0, 1].map(|half| {
                        secrets
                            .push_mut(Secret::new(number + half, seed, false))
                            .pixels(variant == Variant::Changed(number + half))
                    });
                    let [x, width] = dice.one_of(&[[0, 32], [0, 32], [0, 15], [17, 15]]);
                    let crop = json!({ "x": x, "y": 0, "width": width, "height": 16, "naturalWidth": 32, "naturalHeight": 16 });
                    json!({ "type": "image", "fileId": self.add_file(side_by_side(halves)), "crop": crop })
                }
            };
            element.as_object_mut().unwrap().extend(own.as_object().unwrap().clone());
            if !matches!(variant, Variant::Alone(alone) if !(number..secrets.len()).contains(&alone)) {
                self.elements.push(element);
            }
        }
        secrets
    }

    fn add_file(&mut self, pixels: Vec<u8>) -> String {
        let mut file = std::io::Cursor::new(Vec::new());
        image::GrayImage::from_raw(32, 16, pixels).unwrap().write_to(&mut file, image::ImageFormat::Png).unwrap();
        let id = format!("file{}", self.files.len());
        self.files.insert(
            id.clone(),
            json!({ "dataURL": format!("data:image/png;base64,{}", STANDARD.encode(file.get_ref())) }),
        );
        id
    }

    pub fn finish(mut self) -> Vec<u8> {
        // An image would begin at a frame's line, half a pixel off the grid of the pages.
        let file = self.add_file(vec![0; 32 * 16]);
        self.elements.push(json!({ "type": "image", "fileId": file, "x": -100, "y": -100, "width": 32, "height": 16 }));
        json!({ "type": "excalidraw", "elements": self.elements, "files": self.files }).to_string().into_bytes()
    }
}
