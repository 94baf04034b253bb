//! Finds the example programs that tests start.
//!
//! `cargo test` builds the examples, unless it is given a test's name or a target. Then a program may be missing or
//! older than its sources.

use std::{
    env, fs,
    path::{Path, PathBuf},
    process::Command,
    sync::LazyLock,
};

/// Returns the path to an example. `QUORUM_WHITEBOARD` can name a prebuilt whiteboard, which has the other examples
/// next to it.
///
/// Panics with the command that builds the example if it is missing or out of date.
pub fn program(name: &str) -> PathBuf {
    let file = format!("{name}{}", env::consts::EXE_SUFFIX);
    if let Some(whiteboard) = env::var_os("QUORUM_WHITEBOARD") {
        return PathBuf::from(whiteboard).with_file_name(file);
    }
    let profile = profile_folder();
    let program = profile.join("examples").join(file);
    if let Err(problem) = check_up_to_date(&program) {
        let release = if profile.ends_with("release") { " --release" } else { "" };
        // Without `--workspace`, the dependencies would have other features, and Bevy would be built again.
        panic!("the example {name} {problem}; run `cargo build{release} --workspace --all-features --example {name}`");
    }
    program
}

/// Returns the folder with the programs of the profile that this test or benchmark was built with, such as `target/debug`.
pub fn profile_folder() -> PathBuf {
    // A test can't start from its own path: the layout around it is Cargo's business, and `build.build-dir` moves it.
    static TARGET: LazyLock<PathBuf> = LazyLock::new(|| {
        let output =
            Command::new(env!("CARGO")).args(["metadata", "--format-version=1", "--no-deps"]).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        let metadata: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
        metadata["target_directory"].as_str().unwrap().into()
    });
    TARGET.join(if cfg!(debug_assertions) { "debug" } else { "release" })
}

/// Compares a program's age with that of its sources, which Cargo lists beside it as a rule for `make`.
fn check_up_to_date(program: &Path) -> Result<(), String> {
    let modified = |path: &Path| fs::metadata(path).and_then(|file| file.modified()).ok();
    let (built, rule) =
        modified(program).zip(fs::read_to_string(program.with_extension("d")).ok()).ok_or("isn't built")?;
    // A backslash precedes the spaces within a path.
    let rule = rule.replace("\\ ", "\0");
    let mut sources = rule.split_whitespace().skip(1).map(|source| source.replace('\0', " "));
    match sources.find(|source| modified(Path::new(source)).is_none_or(|changed| changed > built)) {
        Some(source) => Err(format!("was built before {source} changed")),
        None => Ok(()),
    }
}
