//! Sets `cfg(packaged)` if the tool is built from its package instead of a checkout of the repository.
//!
//! The tool contains the repository's lock file, which is outside this folder. `locks/` has a symbolic link to it, which
//! `cargo package` replaces with a copy. A checkout doesn't use that link, because Git on Windows usually writes a link as
//! a text file that holds only a path.

use std::{fs, path::Path};

const LOCK_FILE: &str = "locks/workspace.lock";

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-check-cfg=cfg(packaged)");
    if Path::new("../crates/pages/Cargo.toml").exists() {
        return;
    }
    println!("cargo::rustc-cfg=packaged");
    if !fs::read_to_string(LOCK_FILE).is_ok_and(|text| text.contains("[[package]]")) {
        println!("cargo::error={LOCK_FILE} isn't a lock file; package the tool in a checkout that has symbolic links");
    }
}
