//! Sets `cfg(packaged)` if the tool is built from its package instead of a checkout of the repository.
//!
//! The tool contains the repository's two lock files, which are outside this folder. `locks/` has symbolic links to them,
//! which `cargo package` replaces with copies. A checkout doesn't use those links, because Git on Windows usually writes
//! a link as a text file that holds only a path.

use std::{fs, path::Path};

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-check-cfg=cfg(packaged)");
    if Path::new("../bevy_0_20/Cargo.lock").exists() {
        return;
    }
    println!("cargo::rustc-cfg=packaged");
    for file in ["locks/bevy_0_19.lock", "locks/bevy_0_20.lock"] {
        if !fs::read_to_string(file).is_ok_and(|text| text.contains("[[package]]")) {
            println!("cargo::error={file} isn't a lock file; package the tool in a checkout that has symbolic links");
        }
    }
}
