//! Makes up boards: half of the elements are pen strokes, a quarter shapes and arrows, and a quarter texts.

use serde_json::{Value, json};

/// The part of the board that the window shows at 10 %, in board pixels.
const SIZE: [f32; 2] = [12_800.0, 8_000.0];
/// The number of elements that fill this part with a hundred in sight at 100 %.
const FULL: f32 = 10_000.0;
/// The number of points of a stroke.
const POINTS: usize = 60;
const COLORS: [&str; 5] = ["#1e1e1e", "#e03131", "#2f9e44", "#1971c2", "#f08c00"];

/// Returns an Excalidraw file. Boards with more than [`FULL`] elements are denser instead of larger.
pub fn of(count: usize) -> Value {
    let side = (count as f32 / FULL).sqrt().min(1.0);
    let mut random = Random(7);
    let elements: Vec<_> = (0..count)
        .map(|number| {
            let [x, y] = SIZE.map(|length| random.below(length * side));
            element(number, x, y, &mut random)
        })
        .collect();
    json!({ "type": "excalidraw", "elements": elements, "files": {} })
}

fn element(number: usize, x: f32, y: f32, random: &mut Random) -> Value {
    let color = COLORS[number / 4 % COLORS.len()];
    match number % 4 {
        0 | 2 => {
            let (radius, turn) = (8.0 + random.below(20.0), 0.1 + random.below(0.2));
            let points: Vec<_> = (0..POINTS)
                .map(|point| (point as f32 * turn, point as f32 * 2.0))
                .map(|(angle, along)| [along + radius * angle.sin(), radius * angle.cos()])
                .collect();
            json!({ "type": "freedraw", "x": x, "y": y, "points": points, "strokeColor": color, "strokeWidth": 2 })
        }
        1 if number % 8 == 1 => {
            let end = [random.below(200.0) - 100.0, random.below(200.0) + 20.0];
            json!({ "type": "arrow", "x": x, "y": y, "points": [[0, 0], end], "strokeColor": color, "strokeWidth": 2 })
        }
        1 => {
            let kind = ["rectangle", "ellipse", "diamond"][number / 8 % 3];
            let fill = if number % 16 == 5 { "#a5d8ff" } else { "transparent" };
            let (width, height) = (40.0 + random.below(120.0), 40.0 + random.below(80.0));
            json!({ "type": kind, "x": x, "y": y, "width": width, "height": height, "strokeColor": color,
                "backgroundColor": fill, "strokeWidth": 2 })
        }
        _ => json!({ "type": "text", "x": x, "y": y, "width": 170, "height": 25, "text": "Notes for Monday",
            "fontSize": 20, "strokeColor": color }),
    }
}

/// A linear congruential generator, so that every run draws the same board.
struct Random(u64);

impl Random {
    /// Returns a number from zero to below `limit`.
    fn below(&mut self, limit: f32) -> f32 {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 40) as f32 / (1 << 24) as f32 * limit
    }
}
