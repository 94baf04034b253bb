//! Measures how quickly the whiteboard draws large boards, and how much memory they take.
//!
//! First build the whiteboard with `cargo build --release --all-features --example whiteboard`. Then run
//! `cargo bench --all-features --bench board -- [PROGRAM [ELEMENTS]]`, to measure another whiteboard, or only boards up
//! to a size. This needs a display; `xvfb-run -a` provides one. Joining a board is measured if coturn is installed.
//!
//! `cargo bench --all-features --bench board -- --drawing ELEMENTS` prints such a board as an Excalidraw file.

mod drawing;
mod join;

use bevy_quorum::signaling::SignalingServer;
use bevy_quorum_test_support::{line, program::profile_folder, relay as turn};
use serde_json::Value;
use std::{
    env, fs,
    io::{BufRead, BufReader},
    net::Ipv4Addr,
    path::{Path, PathBuf},
    process::{Child, ChildStdout, Command, Stdio},
};

/// The number of elements on each board.
const BOARDS: [usize; 4] = [0, 1_000, 10_000, 100_000];

fn main() {
    let arguments: Vec<String> = env::args().skip(1).filter(|argument| argument != "--bench").collect();
    if let [option, count] = &arguments[..]
        && option == "--drawing"
    {
        println!("{}", drawing::of(count.parse().expect("ELEMENTS is a number")));
        return;
    }
    let program = match arguments.first() {
        Some(path) => PathBuf::from(path),
        None => built_whiteboard(),
    };
    println!("{}", program.display());
    let limit = arguments.get(1).map_or(usize::MAX, |limit| limit.parse().expect("ELEMENTS is a number"));
    let signaling = SignalingServer::start((Ipv4Addr::LOCALHOST, 0)).expect("a port is free");
    let url = signaling.url();
    for count in BOARDS.into_iter().filter(|count| *count <= limit) {
        let folder = tempfile::tempdir().expect("a temporary folder can be created");
        let drawn = if count > 0 { draw(&program, folder.path(), &url, count) } else { 0 };
        println!("{drawn} elements");
        measure(&program, folder.path(), &url);
        join::measure(&program, folder.path(), &url);
    }
}

/// Returns the whiteboard that was built with the same profile as this benchmark.
fn built_whiteboard() -> PathBuf {
    profile_folder().join("examples").join(format!("whiteboard{}", env::consts::EXE_SUFFIX))
}

/// Fills a board without a window. Returns how many elements it has then.
fn draw(program: &Path, folder: &Path, signaling: &str, count: usize) -> u64 {
    let file = folder.join("board.excalidraw");
    fs::write(&file, drawing::of(count).to_string()).expect("the temporary folder is writable");
    let options = ["--headless", "--status-json", "--signal", signaling, "--open", &file.to_string_lossy()];
    let drawn = Whiteboard::start(program, &folder.join("board"), &options).reports().find_map(|status| {
        let elements = status["elements"].as_object().into_iter().flatten();
        let drawn = elements.filter_map(|(_, count)| count.as_u64()).sum();
        (status["pending"] == 0 && drawn > 0).then_some(drawn)
    });
    drawn.expect("the whiteboard draws the file")
}

/// Opens the board in a window and prints what the whiteboard reports.
fn measure(program: &Path, folder: &Path, signaling: &str) {
    let mut whiteboard = Whiteboard::start(program, &folder.join("board"), &["--measure", "--signal", signaling]);
    whiteboard.reports().for_each(|report| println!("  {report}"));
    assert!(whiteboard.process.wait().expect("the whiteboard ends").success(), "the whiteboard failed");
}

/// A running whiteboard. Dropping it kills the process.
struct Whiteboard {
    process: Child,
    output: BufReader<ChildStdout>,
}

impl Whiteboard {
    fn start(program: &Path, folder: &Path, options: &[&str]) -> Self {
        let mut process = Command::new(program)
            .args(options)
            .arg("--data")
            .arg(folder)
            .stdout(Stdio::piped())
            .spawn()
            .expect("`cargo build --release --all-features --example whiteboard` has built the whiteboard");
        Self { output: BufReader::new(process.stdout.take().expect("stdout is piped")), process }
    }

    fn lines(&mut self) -> impl Iterator<Item = String> {
        (&mut self.output).lines().map_while(Result::ok)
    }

    /// Returns the JSON lines that it prints.
    fn reports(&mut self) -> impl Iterator<Item = Value> {
        self.lines().filter_map(|line| serde_json::from_str(&line).ok())
    }
}

impl Drop for Whiteboard {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}
