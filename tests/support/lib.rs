//! What the tests and benchmarks of several packages share. It depends on neither the library nor Bevy.
#![allow(missing_docs, clippy::unwrap_used, clippy::new_without_default, reason = "only tests use this library")]

pub mod console;
pub mod line;
pub mod log;
pub mod peers;
pub mod program;
pub mod relay;
pub mod requirement;
pub mod seeds;
pub mod sources;
pub mod stores;

use std::path::{Path, PathBuf};

/// Resolves a path from the repository's top folder. Cargo runs each test in the folder of its own package.
pub fn in_repository(path: impl AsRef<Path>) -> PathBuf {
    let top = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).unwrap();
    top.join(path)
}
