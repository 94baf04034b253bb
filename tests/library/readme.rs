//! The program in the README does what the README says.

use crate::program;
use std::{
    fs,
    io::{BufRead, BufReader, Lines},
    process::{Child, ChildStdout, Command, Stdio},
};

/// A running counter. Dropping it kills the process.
struct Counter {
    child: Child,
    lines: Lines<BufReader<ChildStdout>>,
}

impl Counter {
    fn start(arguments: &[&str]) -> Self {
        let mut command = Command::new(program::program("counter"));
        let mut child = command.args(arguments).stdout(Stdio::piped()).spawn().unwrap();
        let lines = BufReader::new(child.stdout.take().unwrap()).lines();
        Self { child, lines }
    }

    /// Waits for a line that contains `start` and returns the rest of it.
    fn after(&mut self, start: &str) -> String {
        let line = |line: std::io::Result<String>| Some(line.unwrap().split_once(start)?.1.to_owned());
        self.lines.by_ref().find_map(line).expect("the program runs until the test ends")
    }

    /// Waits until two players have points.
    fn wait_for_two_scores(&mut self) {
        while serde_json::from_str::<Vec<u32>>(&self.after("points: ")).unwrap().iter().filter(|it| **it > 0).count()
            < 2
        {}
    }
}

impl Drop for Counter {
    fn drop(&mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }
}

#[test]
fn the_readme_shows_the_counter_example() {
    let [readme, example] = ["README.md", "examples/counter.rs"].map(|file| fs::read_to_string(file).unwrap());
    let (_, program) = example.split_once("\n\n").unwrap();
    assert!(readme.contains(program), "copy examples/counter.rs, without its first comment, into README.md");
}

#[test]
fn two_counters_show_both_scores() {
    let mut host = Counter::start(&[]);
    let command = host.after("cargo run --example counter ");
    let mut guest = Counter::start(&[command.trim_matches('\'')]);
    host.wait_for_two_scores();
    guest.wait_for_two_scores();
}
