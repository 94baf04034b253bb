//! The program in the README does what the README says.

use crate::{console::Console, program::program};
use bevy_quorum_test_support::in_repository;
use std::{fs, process::Command};

#[test]
fn the_readme_shows_its_example() {
    let [readme, example] =
        ["README.md", "examples/points.rs"].map(|file| fs::read_to_string(in_repository(file)).unwrap());
    let (_, program) = example.split_once("\n\n").unwrap();
    assert!(readme.contains(program), "copy examples/points.rs, without its first comment, into README.md");
}

#[test]
fn two_players_see_both_scores_with_handlers_and_with_a_director() {
    show_both_scores("counter", "cargo run --example counter ");
    show_both_scores("points", "with the argument ");
}

fn show_both_scores(example: &str, before_link: &str) {
    let host = Console::start(&mut Command::new(program(example)));
    let command = host.after(before_link);
    let guest = Console::start(Command::new(program(example)).arg(command.trim_matches('\'')));
    for player in [&host, &guest] {
        player.find("two players with points", |line| {
            let scores: Vec<u32> = serde_json::from_str(line.strip_prefix("points: ")?).unwrap();
            scores.into_iter().filter(|points| *points > 0).nth(1)
        });
    }
}
