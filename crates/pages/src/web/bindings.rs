//! Runs wasm-bindgen, which turns a compiled module into one that a browser can load and a script that loads it.

use super::{Game, Profile};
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
pub fn generator_for(version: &str, game: &Game) -> Result<Generator, Failure> {
    let is_understood =
        version == own_version() || game.source_of("wasm-bindgen-shared")?.is_some_and(|it| has_own_schema(&it));
    if is_understood { Ok(generate) } else { installed_generator(version) }
}

/// Versions of wasm-bindgen work together if they describe bindings in the same way.
fn has_own_schema(shared_crate: &Path) -> bool {
    let declaration = format!("const SCHEMA_VERSION: &str = {:?};", wasm_bindgen_shared::SCHEMA_VERSION);
    std::fs::read_to_string(shared_crate.join("src/lib.rs")).is_ok_and(|source| source.contains(&declaration))
}

fn installed_generator(version: &str) -> Result<Generator, Failure> {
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

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::fs;

    #[test]
    fn only_another_schema_needs_another_generator() {
        let folder = tempfile::tempdir().unwrap();
        fs::create_dir(folder.path().join("src")).unwrap();
        let fits = |schema: &str| {
            fs::write(folder.path().join("src/lib.rs"), format!("pub const SCHEMA_VERSION: &str = \"{schema}\";"))
                .unwrap();
            has_own_schema(folder.path())
        };
        assert!(fits(wasm_bindgen_shared::SCHEMA_VERSION) && !fits("0.2.1"));
        let message = installed_generator("0.2.1").unwrap_err().to_string();
        assert!(message.ends_with("cargo install wasm-bindgen-cli --locked --version 0.2.1"), "{message}");
    }
}
