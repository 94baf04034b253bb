//! The tool as a program. `.ci/install tool` also builds and plays its game.
#![allow(clippy::unwrap_used)]

use std::{
    collections::BTreeSet,
    fs,
    path::Path,
    process::{Command, Output},
};

fn quorum(folder: &Path, arguments: &[&str]) -> Output {
    let mut command = Command::new(env!("CARGO_BIN_EXE_cargo-quorum"));
    command.arg("quorum").args(arguments).current_dir(folder).env("CARGO_TARGET_DIR", folder.join("target"));
    command.output().unwrap()
}

fn errors(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).into_owned()
}

/// Checks that the tool understands these command lines.
fn assert_accepted(lines: &[&str]) {
    let empty = tempfile::tempdir().unwrap();
    for line in lines {
        // Each fails with 1, because `test` is no name for a game, and the folder has none. A refused line fails with 2.
        let output = quorum(empty.path(), &Vec::from_iter(line.split(' ')));
        assert_eq!(output.status.code(), Some(1), "{line}: {}", errors(&output));
    }
}

/// People's scripts contain these lines. Add to them, but don't change them.
#[test]
fn the_command_lines_of_3097101_are_accepted() {
    assert_accepted(&[
        "new test --library ../bevy_quorum",
        "new test --library https://a.example/quorum",
        "web --profile web --out site --package game --bin game --features a,b --no-default-features",
        "web --profile quick -p game --example demo -F a -F b",
        "web --profile web-test",
        "playtest --profile web --release --listen 127.0.0.1:0 --public-url https://a.example -p game -- --fast",
        "summary",
        "summary --folder playtests/1",
        "replay 2.1",
        "replay 2/1 --folder playtests/1 --rebuild --bin game",
    ]);
    assert!(quorum(Path::new("."), &["--version"]).status.success());
}

/// The same goes for these.
#[test]
fn the_command_lines_of_b3dbea96_are_accepted() {
    assert_accepted(&[
        "run",
        "run --players 16 --watch --release --package game --bin game --features a,b --no-default-features -- --fast",
        "run --players 1 -p game --example demo -F a -F b",
        "playtest --listen 127.0.0.1:0 --stun stun:127.0.0.1:9 --stun stun:localhost:9",
    ]);
}

/// Returns the names and versions of a lock file's crates from the registry.
fn locked_crates(file: &Path) -> BTreeSet<String> {
    let lock: toml::Table = fs::read_to_string(file).unwrap().parse().unwrap();
    let crates = lock["package"].as_array().unwrap().iter().filter(|package| package.get("source").is_some());
    crates.map(|package| format!("{} {}", package["name"], package["version"])).collect()
}

#[test]
fn a_new_game_gets_the_newest_bevy_by_default() {
    let folder = tempfile::tempdir().unwrap();
    assert_eq!(errors(&quorum(folder.path(), &["new", "coins"])), "");
    let manifest: toml::Table = fs::read_to_string(folder.path().join("coins/Cargo.toml")).unwrap().parse().unwrap();
    assert_eq!(manifest["dependencies"]["bevy"]["version"].as_str(), Some("0.20"));
}

#[test]
fn a_new_game_gets_only_tested_versions() {
    let folder = tempfile::tempdir().unwrap();
    assert!(quorum(folder.path(), &["new", "coins"]).status.success());
    let game = folder.path().join("coins");
    let tested = locked_crates(Path::new("../Cargo.lock"));
    assert_eq!(locked_crates(&game.join("Cargo.lock")), tested);

    // This changes the lock file as the first build does.
    let update = ["update", "--workspace", "--offline"];
    let output = Command::new(env!("CARGO")).args(update).current_dir(&game).output().unwrap();
    assert!(output.status.success(), "{}", errors(&output));
    let used = locked_crates(&game.join("Cargo.lock"));
    assert!(used.is_subset(&tested), "untested: {:?}", Vec::from_iter(used.difference(&tested)));
}

/// The generator rejects modules that were built with a different version of `wasm-bindgen`.
#[test]
fn wasm_bindgen_and_its_generator_have_the_same_version() {
    let lock = fs::read_to_string("../Cargo.lock").unwrap();
    let version = |name: &str| lock.split(&format!("name = \"{name}\"\nversion = ")).nth(1)?.lines().next();
    assert!(version("wasm-bindgen").is_some());
    assert_eq!(version("wasm-bindgen"), version("wasm-bindgen-cli-support"));
}

/// Writes a program that prints how it was started. Its feature `tools` adds an empty crate named like the playtest tools.
fn write_probe(folder: &Path) {
    let manifest = r#"
        workspace = {}
        package = { name = "probe", edition = "2024" }
        features = { tools = ["dep:bevy_quorum_devtools"], sound = [] }
        dependencies.bevy_quorum_devtools = { path = "tools", optional = true }"#;
    let program = r#"fn main() {
        for name in ["QUORUM_PLAYERS", "QUORUM_WATCH", "QUORUM_TAKEOVERS", "QUORUM_BUILD"] {
            println!("{}", std::env::var(name).unwrap_or_default());
        }
        println!("{:?}", Vec::from_iter(std::env::args().skip(1)));
    }"#;
    for (name, text) in [
        ("Cargo.toml", manifest),
        ("src/main.rs", program),
        ("tools/Cargo.toml", r#"package = { name = "bevy_quorum_devtools", edition = "2024" }"#),
        ("tools/src/lib.rs", ""),
    ] {
        let file = folder.join(name);
        fs::create_dir_all(file.parent().unwrap()).unwrap();
        fs::write(file, text).unwrap();
    }
}

#[test]
fn run_starts_a_playtest_that_rebuilds_with_the_same_options() {
    let folder = tempfile::tempdir().unwrap();
    let game = folder.path().join("my game");
    write_probe(&game);
    let options = ["run", "--players", "3", "--watch", "--takeovers", "--release", "-F", "tools sound", "--", "a b"];
    let output = quorum(&game, &options);
    let printed = String::from_utf8_lossy(&output.stdout);
    let [players, watch, takeovers, build, arguments] = Vec::from_iter(printed.lines())[..] else {
        panic!("{}", errors(&output))
    };
    assert_eq!([players, watch, takeovers, arguments], ["3", "1", "5", r#"["a b"]"#]);

    // The supervisor splits the command at spaces. With the same options, cargo has nothing to do.
    let words = Vec::from_iter(build.split_whitespace());
    let mut rebuild = Command::new(words[0]);
    let output = rebuild.args(&words[1..]).current_dir(&game).env_remove("CARGO_TARGET_DIR").output().unwrap();
    assert!(output.status.success() && !errors(&output).contains("Compiling"), "{}", errors(&output));
}

#[test]
fn run_names_a_mistake_before_it_builds_anything() {
    let game = tempfile::tempdir().unwrap();
    write_probe(game.path());
    for (line, cause) in [
        ("run", "needs the crate bevy_quorum_devtools"),
        ("run -F tools --players 0", "--players"),
        ("run -F tools --players 17", "--players"),
        ("run -F tools --takeovers=0", "--takeovers"),
    ] {
        let output = quorum(game.path(), &Vec::from_iter(line.split(' ')));
        assert!(!output.status.success() && errors(&output).contains(cause), "{line}: {}", errors(&output));
    }
    assert!(!game.path().join("target/debug").exists());
}

#[test]
fn web_names_a_feature_that_pages_cannot_have_before_it_builds_anything() {
    let game = tempfile::tempdir().unwrap();
    write_probe(game.path());
    let manifest = r#"
        workspace = {}
        package = { name = "probe", edition = "2024" }
        dependencies.bevy_asset = { path = "tools", features = ["file_watcher"] }"#;
    let assets = r#"
        package = { name = "bevy_asset", edition = "2024" }
        features = { file_watcher = [] }"#;
    fs::write(game.path().join("Cargo.toml"), manifest).unwrap();
    fs::write(game.path().join("tools/Cargo.toml"), assets).unwrap();
    let output = quorum(game.path(), &["web"]);
    assert!(errors(&output).contains(r#"default = ["bevy/file_watcher"]"#), "{}", errors(&output));
    assert!(!output.status.success() && !errors(&output).contains("Compiling"));
}
