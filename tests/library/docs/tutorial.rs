//! The tutorial's diffs lead from each of its programs to the next, and every step compiles in a project from the tool.

use bevy_quorum_test_support::in_repository;
use std::fs;

/// The number of diffs for the first game.
const BERRY_STEPS: usize = 5;

fn read(file: &str) -> String {
    fs::read_to_string(in_repository(file)).unwrap()
}

/// Returns the tutorial's code blocks in one language.
fn blocks(language: &str) -> Vec<String> {
    let tutorial = read("docs/tutorial.md");
    let start = format!("```{language}\n");
    tutorial.split(&start).skip(1).map(|rest| rest.split("```").next().unwrap().to_owned()).collect()
}

fn patched(mut program: String, block: &str) -> String {
    for hunk in block.split("…\n") {
        let [before, after] = ['+', '-'].map(|other| {
            let lines = hunk.lines().filter(|line| !line.starts_with(other));
            String::from_iter(lines.flat_map(|line| [line.get(1..).unwrap_or(""), "\n"]))
        });
        assert_eq!(program.matches(&before).count(), 1, "{before}");
        program = program.replace(&before, &after);
    }
    program
}

#[test]
fn the_changes_lead_from_each_step_to_the_next() {
    let diffs = blocks("diff");
    let (berries, slimes) = diffs.split_at(BERRY_STEPS);
    let mut program = read("examples/tutorial/step1.rs");
    for (block, step) in berries.iter().zip(2..) {
        program = patched(program, block);
        assert_eq!(program, read(&format!("examples/tutorial/step{step}.rs")));
    }
    let ported = slimes.iter().fold(read("examples/slimes/alone.rs"), |program, block| patched(program, block));
    assert_eq!(ported, read("examples/slimes/together.rs"));
}

#[cfg(unix)]
#[test]
#[ignore = "checks Bevy again with a new game's features; `.ci/run` runs it"]
fn every_step_compiles_in_a_project_from_the_tool() {
    use bevy_quorum_test_support::program::profile_folder;
    use std::{env, os::unix::fs::symlink, path::Path, process::Command};

    // The same paths in every run let Cargo keep its work.
    let top = Path::new(env!("CARGO_TARGET_TMPDIR")).join("tutorial");
    let beside_checkout = top.join("projects");
    let _ = fs::remove_dir_all(&beside_checkout);
    fs::create_dir_all(&beside_checkout).unwrap();
    symlink(in_repository(""), beside_checkout.join("bevy_quorum")).unwrap();
    let run = |folder: &Path, script: &str| {
        let mut shell = Command::new("sh");
        shell.args(["-ec", script]).current_dir(folder).env("CARGO_TARGET_DIR", top.join("target"));
        shell.env("PATH", format!("{}:{}", profile_folder().display(), env::var("PATH").unwrap()));
        assert!(shell.status().unwrap().success(), "{script}");
    };
    let game = beside_checkout.join("berries");
    let follow = |file: &str, diffs: &[String]| {
        for diff in diffs {
            let program = fs::read_to_string(game.join(file)).unwrap();
            fs::write(game.join(file), patched(program, diff)).unwrap();
            run(&game, "cargo check --quiet");
        }
    };
    let diffs = blocks("diff");
    let (berries, slimes) = diffs.split_at(BERRY_STEPS);

    // `cargo run` would open a window.
    run(&beside_checkout, &blocks("console")[0].replace("$ ", "").replace("cargo run", "cargo check --quiet"));
    follow("src/main.rs", berries);

    // The second game is an example, so its steps need a project too. Its programs differ only in `alone.rs`.
    let physics = format!(
        "[dependencies]\n\
         avian2d = {{ version = \"*\", default-features = false, features = [\"2d\", \"parry-f32\"] }}\n\
         bevy_quorum_avian = {{ path = {:?}, features = [\"2d\"] }}\n\
         fastrand = \"*\"\n",
        in_repository("avian"),
    );
    let manifest = fs::read_to_string(game.join("Cargo.toml")).unwrap();
    fs::write(game.join("Cargo.toml"), manifest.replace("[dependencies]\n", &physics)).unwrap();
    run(&game, "cp ../bevy_quorum/examples/slimes/*.rs src && cargo check --quiet");
    follow("src/alone.rs", slimes);
}
