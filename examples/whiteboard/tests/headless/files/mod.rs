//! Opens and saves files on the command line. `cases/` has a small drawing for each way in which that can go wrong.

mod documents;
mod image_options;
mod page_contents;
mod pdf;
mod pictures;
mod refusals;
mod saving;

use crate::support::{
    Lab,
    export::{Export, json},
};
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

fn elements(file: &[u8]) -> Vec<Value> {
    json(file)["elements"].as_array().unwrap().clone()
}
