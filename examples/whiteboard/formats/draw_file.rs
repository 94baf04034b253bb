//! Reads the JSON stroke files that `--draw` accepts.

use super::{
    colors::css_color,
    json::{self, JsonError, Object},
    open::decode,
};
use crate::board::{Pressure, Stroke, StrokeError};

/// The maximum number of strokes in a file. A board holds no more.
const STROKES_MAX: usize = 100_000;
/// The maximum size of a stroke in the file, in bytes. That is enough for the most points that a stroke can have.
const STROKE_BYTES_MAX: usize = 1024 * 1024;
const FIELDS: [&str; 4] = ["color", "width", "points", "pressures"];

#[derive(Debug, thiserror::Error)]
pub enum DrawFileError {
    #[error("it isn't a list of strokes")]
    OtherKind,
    #[error(transparent)]
    Json(JsonError),
    #[error("stroke {stroke} in line {line} can't be drawn: {reason}")]
    Stroke {
        /// The stroke's position in the list, counting from 1.
        stroke: usize,
        line: usize,
        reason: String,
    },
}

pub fn parse(file: &[u8]) -> Result<Vec<Stroke>, DrawFileError> {
    let text = decode(file).ok().filter(|text| text.trim_start().starts_with('[')).ok_or(DrawFileError::OtherKind)?;
    let read = |(number, json): (usize, &str)| {
        stroke(json).map_err(|reason| {
            let before = &text[..json.as_ptr().addr() - text.as_ptr().addr()];
            DrawFileError::Stroke { stroke: number, line: 1 + before.matches('\n').count(), reason }
        })
    };
    (1..).zip(json::list(&text, STROKES_MAX).map_err(DrawFileError::Json)?).map(read).collect()
}

fn stroke(json: &str) -> Result<Stroke, String> {
    if json.len() > STROKE_BYTES_MAX {
        return Err(format!("it has {} bytes, but the limit is {STROKE_BYTES_MAX}", json.len()));
    }
    let stroke = Object::parse(json).ok_or("it must be an object with `color`, `width` and `points`")?;
    if let Some((name, _)) = stroke.fields().find(|(name, _)| !FIELDS.contains(name)) {
        return Err(format!("it has the field `{name:.40}`, but strokes have only {}", FIELDS.join(", ")));
    }
    let color = stroke.text("color").ok_or("it needs a `color`, such as \"#1971c2\"")?;
    let Some((color, u8::MAX)) = css_color(&color) else {
        return Err(format!("\"{color:.40}\" isn't an opaque colour; write it as #rrggbb"));
    };
    let width = stroke.number("width").ok_or("it needs a number as its `width`")? as f32;
    let points = stroke.get("points").and_then(|points| serde_json::from_str::<Vec<(f32, f32)>>(points).ok());
    let points = points.ok_or("it needs `points` as a list of [x, y]")?;
    let pressures = serde_json::from_str::<Vec<f32>>(stroke.present("pressures").unwrap_or("[]"));
    let pressures = pressures.map_err(|_| "its `pressures` must be a list of numbers")?;
    let stroke = match (points.len(), pressures.len()) {
        (_, 0) => Stroke::new(color, width, points),
        (points, pressures) if points != pressures => Err(StrokeError::Pressures { points, pressures }),
        _ => Stroke::pressed(color, width, points.into_iter().zip(pressures.into_iter().map(Pressure::of_share))),
    };
    stroke.map_err(|error| error.to_string())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn error_message(json: &str) -> String {
        parse(json.as_bytes()).unwrap_err().to_string()
    }

    #[test]
    fn strokes_are_read_as_written() {
        let strokes = parse(br##"[{"color":"#1E90ff","width":2.5,"points":[[0,1],[-3.5,4]]}]"##).unwrap();
        let expected = Stroke::new([0x1e, 0x90, 0xff], 2.5, [(0.0, 1.0), (-3.5, 4.0)]).unwrap();
        assert_eq!(strokes, [expected]);
        assert_eq!(parse(b"[]").unwrap(), []);
    }

    #[test]
    fn pen_pressures_are_read_with_the_points() {
        let json = |pressures: &str| {
            let stroke = r##""color":"#112233","width":4,"points":[[0,0],[9,0]]"##;
            format!(r#"[{{{stroke},"pressures":{pressures}}}]"#)
        };
        let strokes = parse(json("[0, 1]").as_bytes()).unwrap();
        assert_eq!(strokes[0].pressures(), [Pressure(0), Pressure(255)]);
        assert!(error_message(&json("[0.5]")).contains("1 pressures don't fit 2 points"));
    }

    #[test]
    fn errors_say_what_is_wrong_and_where() {
        assert!(error_message("[\n{\"color\":}]").contains("line 2, column 10"));
        let red = "[\n{\"color\":\"reed\",\"width\":2,\"points\":[[0,0]]}]";
        assert!(
            error_message(red).contains("\"reed\"") && error_message(red).contains("line 2"),
            "{}",
            error_message(red)
        );
        assert!(error_message(r##"[{"color":"#+12345","width":2,"points":[]}]"##).contains("#rrggbb"));
        assert!(error_message(r##"[{"color":"#112233","width":2}]"##).contains("`points`"));
        assert!(error_message(r##"[{"color":"#112233","width":2,"points":[[0]]}]"##).contains("line 1"));
    }

    #[test]
    fn strokes_that_cannot_be_drawn_are_an_error() {
        let stroke = |width: &str, points: &str| {
            let good = r##"{"color":"#112233","width":1,"points":[[0,0]]}"##;
            error_message(&format!(r##"[{good},{{"color":"#112233","width":{width},"points":{points}}}]"##))
        };
        assert!(stroke("1", "[]").contains("stroke 2 "));
        assert!(stroke("0", "[[0,0]]").contains("width"));
        assert!(stroke("1", "[[0,0],[1e300,0]]").contains("point 1 "));
    }
}
