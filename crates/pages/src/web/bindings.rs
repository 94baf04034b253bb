//! Runs wasm-bindgen, which turns a compiled module into one that a browser can load and a script that loads it.

use super::Profile;
use crate::failure::Failure;
use std::{path::Path, process::Command};
use wasm_bindgen_cli_support::Bindgen;

/// A function like [`generate`].
pub type Generator = fn(&Path, &str, Profile, &Path) -> Result<(), Failure>;

/// Returns the version of wasm-bindgen that this program contains.
pub fn own_version() -> String {
    wasm_bindgen_shared::version().split(' ').take(1).collect()
}

/// Returns a generator for modules that were built with this version of wasm-bindgen.
pub fn generator_for(version: &str) -> Result<Generator, Failure> {
    if version == own_version() {
        return Ok(generate);
    }
    let printed = Command::new("wasm-bindgen").arg("--version").output().map(|it| it.stdout).unwrap_or_default();
    let fits = String::from_utf8_lossy(&printed).split_whitespace().nth(1) == Some(version);
    if fits { Ok(run_installed) } else { Err(Failure::NoGenerator(version.into())) }
}

fn run_installed(module: &Path, name: &str, profile: Profile, folder: &Path) -> Result<(), Failure> {
    let mut command = Command::new("wasm-bindgen");
    command.args(["--target", "web", "--no-typescript", "--remove-producers-section", "--out-name", name]);
    command.args((profile == Profile::Web).then_some("--remove-name-section")).arg("--out-dir").args([folder, module]);
    let status = command.status().map_err(|error| Failure::Start { program: "wasm-bindgen".into(), error })?;
    status.success().then_some(()).ok_or(Failure::Ended { program: "wasm-bindgen", status })
}

/// Writes `NAME_bg.wasm`, `NAME.js` and any scripts they import to `folder`.
pub fn generate(module: &Path, name: &str, profile: Profile, folder: &Path) -> Result<(), Failure> {
    let mut bindgen = Bindgen::new();
    bindgen
        .input_path(module)
        .out_name(name)
        // Function names take up megabytes and help only in panic traces.
        .remove_name_section(profile == Profile::Web)
        .remove_producers_section(true);
    bindgen
        .web(true)
        .and_then(|bindgen| bindgen.generate(folder))
        .map_err(|reason| Failure::Bindings { module: module.into(), reason: reason.into() })
}

/// Returns the file name of the module that [`generate`] writes.
pub fn module(name: &str) -> String {
    format!("{name}_bg.wasm")
}

/// Returns the file name of the script that [`generate`] writes.
pub fn script(name: &str) -> String {
    format!("{name}.js")
}
