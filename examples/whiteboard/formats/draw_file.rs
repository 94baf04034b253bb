//! Reads the JSON stroke files that `--draw` accepts.

use crate::board::{Pressure, Stroke, StrokeError};
use serde::Deserialize;
use std::io;
#[cfg(not(target_arch = "wasm32"))]
use std::{fs, path::Path};

#[cfg(not(target_arch = "wasm32"))]
pub const FILE_BYTES_MAX: u64 = 256 * 1024 * 1024;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct FileStroke {
    color: Rgb,
    width: f32,
    points: Vec<(f32, f32)>,
    /// The pen pressure at each point, from 0 to 1. Optional.
    #[serde(default)]
    pressures: Vec<f32>,
}

impl FileStroke {
    fn into_stroke(self) -> Result<Stroke, StrokeError> {
        let (points, pressures) = (self.points.len(), self.pressures.len());
        if pressures == 0 {
            return Stroke::new(self.color.0, self.width, self.points);
        }
        if points != pressures {
            return Err(StrokeError::Pressures { points, pressures });
        }
        let pressures = self.pressures.into_iter().map(Pressure::of_share);
        Stroke::pressed(self.color.0, self.width, self.points.into_iter().zip(pressures))
    }
}

/// A colour, written `#rrggbb`.
#[derive(Deserialize)]
#[serde(try_from = "String")]
struct Rgb([u8; 3]);

impl TryFrom<String> for Rgb {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let wrong = || format!("the colour {text:?} isn't written as #rrggbb");
        let digits = text.strip_prefix('#').filter(|digits| digits.len() == 6).ok_or_else(wrong)?;
        if !digits.bytes().all(|digit| digit.is_ascii_hexdigit()) {
            return Err(wrong());
        }
        let number = u32::from_str_radix(digits, 16).map_err(|_| wrong())?;
        let [_, red, green, blue] = number.to_be_bytes();
        Ok(Self([red, green, blue]))
    }
}

#[derive(Debug, thiserror::Error)]
pub enum DrawFileError {
    #[error(transparent)]
    Unreadable(#[from] io::Error),
    #[cfg(not(target_arch = "wasm32"))]
    #[error("the file has {bytes} bytes, but the limit is {FILE_BYTES_MAX}")]
    TooLarge { bytes: u64 },
    #[error("{0}")]
    Malformed(#[from] serde_json::Error),
    #[error("stroke {stroke} can't be drawn: {error}")]
    Stroke {
        /// The stroke's position in the list, counting from 1.
        stroke: usize,
        error: StrokeError,
    },
}

#[cfg(not(target_arch = "wasm32"))]
pub fn read(path: &Path) -> Result<Vec<Stroke>, DrawFileError> {
    let bytes = fs::metadata(path)?.len();
    if bytes > FILE_BYTES_MAX {
        return Err(DrawFileError::TooLarge { bytes });
    }
    parse(&fs::read(path)?)
}

pub fn parse(json: &[u8]) -> Result<Vec<Stroke>, DrawFileError> {
    let strokes: Vec<FileStroke> = serde_json::from_slice(json)?;
    let convert = |(number, stroke): (usize, FileStroke)| {
        stroke.into_stroke().map_err(|error| DrawFileError::Stroke { stroke: number, error })
    };
    (1..).zip(strokes).map(convert).collect()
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
        assert!(error_message("[\n{\"color\":}]").contains("line 2 column 10"));
        let red = "[\n{\"color\":\"red\",\"width\":2,\"points\":[[0,0]]}]";
        assert!(
            error_message(red).contains("\"red\"") && error_message(red).contains("line 2"),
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
