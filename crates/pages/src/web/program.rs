//! A game's executable, and the dynamic libraries that it needs with Bevy's `dynamic_linking`.

use super::{
    compiler::printed_path,
    game::{list, text},
};
use serde_json::Value;
use std::{
    env::consts::{DLL_PREFIX, DLL_SUFFIX},
    fs,
    path::{Path, PathBuf},
    process::Command,
};

/// What cargo has built.
pub struct Program {
    /// The game itself.
    pub executable: PathBuf,
    /// Only `cargo run` tells the game where these are.
    pub libraries: Vec<PathBuf>,
}

impl Program {
    /// Reads cargo's messages.
    pub(super) fn of(messages: &[Value]) -> Option<Self> {
        let executable = messages.iter().rev().find_map(|message| message["executable"].as_str())?.into();
        let dynamic =
            messages.iter().filter(|message| list(&message["target"]["crate_types"]).any(|kind| kind == "dylib"));
        let files =
            dynamic.flat_map(|message| list(&message["filenames"])).map(text).filter(|file| file.ends_with(DLL_SUFFIX));
        let mut libraries: Vec<_> = files.map(PathBuf::from).collect();
        if !libraries.is_empty() {
            let folder = printed_path(Command::new("rustc").args(["--print", "target-libdir"]));
            libraries.extend(libraries_in(&folder.unwrap_or_default(), &format!("{DLL_PREFIX}std-")));
        }
        Some(Self { executable, libraries })
    }
}

fn libraries_in(folder: &Path, prefix: &str) -> Vec<PathBuf> {
    let is_wanted = |name: &str| name.starts_with(prefix) && name.ends_with(DLL_SUFFIX);
    let files = fs::read_dir(folder).into_iter().flatten().flatten();
    files.filter(|file| is_wanted(&file.file_name().to_string_lossy())).map(|file| file.path()).collect()
}
