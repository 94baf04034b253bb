//! The program in the README does what the README says.

use crate::{console::Console, program::program};
use bevy_quorum_test_support::in_repository;
use std::{fs, process::Command};

#[test]
fn the_readme_shows_the_counter_example() {
    let [readme, example] =
        ["README.md", "examples/counter.rs"].map(|file| fs::read_to_string(in_repository(file)).unwrap());
    let (_, program) = example.split_once("\n\n").unwrap();
    assert!(readme.contains(program), "copy examples/counter.rs, without its first comment, into README.md");
}

#[test]
fn two_counters_show_both_scores() {
    let host = Console::start(&mut Command::new(program("counter")));
    let command = host.after("cargo run --example counter ");
    let guest = Console::start(Command::new(program("counter")).arg(command.trim_matches('\'')));
    for player in [&host, &guest] {
        player.find("two players with points", |line| {
            let scores: Vec<u32> = serde_json::from_str(line.strip_prefix("points: ")?).unwrap();
            scores.into_iter().filter(|points| *points > 0).nth(1)
        });
    }
}
