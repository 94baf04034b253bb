//! Opens and saves files on the command line. `cases/` has a small drawing for each way in which that can go wrong.

mod documents;
mod image_options;
mod page_contents;
mod pdf;
mod pictures;
mod refusals;
mod saving;
mod secrets;

use crate::support::Lab;
use serde_json::Value;
use std::{
    fs,
    path::{Path, PathBuf},
};

/// Returns the path of a file in `cases/`. Its ending is `.excalidraw`, unless the name has another.
fn case(name: &str) -> PathBuf {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/headless/files/cases").join(name);
    if name.contains('.') { path } else { path.with_extension("excalidraw") }
}

/// What a run of the whiteboard has left behind.
struct Export {
    code: Option<i32>,
    messages: String,
    /// Empty if nothing was saved.
    file: Vec<u8>,
}

impl Export {
    /// Adds a file to a new board with this flag, and saves the board in the format with this ending.
    fn of(flag: &str, file: &Path, ending: &str) -> Self {
        Self::with(&[], flag, file, ending)
    }

    /// Does the same with further options.
    fn with(options: &[&str], flag: &str, file: &Path, ending: &str) -> Self {
        let lab = Lab::new();
        let saved = lab.path(&format!("saved.{ending}"));
        let arguments = ["--signal", lab.url(), flag, file.to_str().unwrap(), "--export", saved.to_str().unwrap()];
        let (code, messages) = lab.whiteboard("board", &[&arguments, options].concat()).end();
        Self { code, messages, file: fs::read(saved).unwrap_or_default() }
    }

    /// Does the same for a file with these contents.
    fn of_contents(contents: &[u8], ending: &str) -> Self {
        let lab = Lab::new();
        fs::write(lab.path("file"), contents).unwrap();
        Self::of("--open", &lab.path("file"), ending)
    }

    /// Returns the saved file, after checking that there was nothing to say about it.
    #[track_caller]
    fn flawless(self, name: &str) -> Vec<u8> {
        assert_eq!((self.code, self.messages.as_str()), (Some(0), ""), "{name}");
        self.file
    }

    /// Does the same, but allows the warning that a document's comments are shared.
    #[track_caller]
    fn flawless_but_for_comments(self, name: &str) -> Vec<u8> {
        let messages = self.messages.lines().filter(|line| !line.contains("There are comments on")).collect();
        Self { messages, ..self }.flawless(name)
    }
}

/// Parses a file. As in JavaScript, 1 and 1.0 are the same.
fn json(file: &[u8]) -> Value {
    fn with_floats(value: Value) -> Value {
        match value {
            Value::Number(number) => number.as_f64().into(),
            Value::Array(values) => values.into_iter().map(with_floats).collect(),
            Value::Object(fields) => fields.into_iter().map(|(name, value)| (name, with_floats(value))).collect(),
            other => other,
        }
    }
    with_floats(serde_json::from_slice(file).unwrap())
}

fn elements(file: &[u8]) -> Vec<Value> {
    json(file)["elements"].as_array().unwrap().clone()
}
