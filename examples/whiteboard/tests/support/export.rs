//! Adds a file to a board on the command line, exports the board, and looks at the result.

use super::Lab;
use base64::{Engine, engine::general_purpose::STANDARD};
use image::RgbImage;
use serde_json::Value;
use std::{fs, path::Path};

/// What a run of the whiteboard has left behind.
pub struct Export {
    pub code: Option<i32>,
    pub messages: String,
    /// Empty if nothing was saved.
    pub file: Vec<u8>,
}

impl Export {
    /// Adds a file to a new board with this flag, and saves the board in the format with this ending.
    pub fn of(flag: &str, file: &Path, ending: &str) -> Self {
        Self::with(&[], flag, file, ending)
    }

    /// Does the same with further options.
    pub fn with(options: &[&str], flag: &str, file: &Path, ending: &str) -> Self {
        let lab = Lab::new();
        let saved = lab.path(&format!("saved.{ending}"));
        let arguments = ["--signal", lab.url(), flag, file.to_str().unwrap(), "--export", saved.to_str().unwrap()];
        let (code, messages) = lab.whiteboard("board", &[&arguments, options].concat()).end();
        Self { code, messages, file: fs::read(saved).unwrap_or_default() }
    }

    /// Does the same for a file with these contents.
    pub fn of_contents(contents: &[u8], ending: &str) -> Self {
        let lab = Lab::new();
        fs::write(lab.path("file"), contents).unwrap();
        Self::of("--open", &lab.path("file"), ending)
    }

    /// Returns the saved file, after checking that there was nothing to say about it.
    #[track_caller]
    pub fn flawless(self, name: &str) -> Vec<u8> {
        assert_eq!((self.code, self.messages.as_str()), (Some(0), ""), "{name}");
        self.file
    }

    /// Does the same, but allows the warning that a document's comments are shared.
    #[track_caller]
    pub fn flawless_but_for_comments(self, name: &str) -> Vec<u8> {
        let messages = self.messages.lines().filter(|line| !line.contains("There are comments on")).collect();
        Self { messages, ..self }.flawless(name)
    }
}

/// Parses a file. As in JavaScript, 1 and 1.0 are the same.
pub fn json(file: &[u8]) -> Value {
    pub fn with_floats(value: Value) -> Value {
        match value {
            Value::Number(number) => number.as_f64().into(),
            Value::Array(values) => values.into_iter().map(with_floats).collect(),
            Value::Object(fields) => fields.into_iter().map(|(name, value)| (name, with_floats(value))).collect(),
            other => other,
        }
    }
    with_floats(serde_json::from_slice(file).unwrap())
}

pub fn first_page(document: &[u8]) -> RgbImage {
    image::load_from_memory(&first_picture(document)).unwrap().into_rgb8()
}

pub fn first_picture(document: &[u8]) -> Vec<u8> {
    let drawing = json(&Export::of_contents(document, "excalidraw").flawless_but_for_comments("the document"));
    let url = drawing["files"][drawing["elements"][0]["fileId"].as_str().unwrap()]["dataURL"].as_str().unwrap();
    STANDARD.decode(url.split_once(',').unwrap().1).unwrap()
}

/// Counts the pixels that aren't white between these shares of the width and height.
pub fn ink(page: &RgbImage, [left, top, right, bottom]: [f32; 4]) -> usize {
    let is_inside = |x: u32, y: u32| {
        (left..right).contains(&(x as f32 / page.width() as f32))
            && (top..bottom).contains(&(y as f32 / page.height() as f32))
    };
    page.enumerate_pixels().filter(|(x, y, pixel)| pixel[2] < 128 && is_inside(*x, *y)).count()
}
