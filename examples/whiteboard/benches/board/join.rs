//! Measures how long a newcomer waits for a board behind a slow line.

use super::{
    Whiteboard,
    line::{Direction, Lines},
    turn,
};
use std::{path::Path, time::Duration};

/// Each peer's line: 10 Mbit/s. A round trip passes four of them, and takes 50 ms.
const LINE: Direction = Direction { bytes_per_second: 1_250_000.0, delay: Duration::from_micros(12_500), loss: 0.0 };

/// Opens the board in `folder` without a window, and joins it with one.
pub fn measure(program: &Path, folder: &Path, signaling: &str) {
    let Some(server) = turn::Relay::start() else { return };
    let lines = Lines::new(server.address());
    let start = |name: &str, options: &[&str]| {
        let url = format!("turn:{}?transport=udp", lines.add(LINE, LINE, 0).expect("a port is free"));
        let account = ["--ice-username", turn::USERNAME, "--ice-credential", turn::CREDENTIAL];
        let options = [options, &["--relay-only", "--ice-server", &url], &account].concat();
        Whiteboard::start(program, &folder.join(name), &options)
    };
    let mut member = start("board", &["--headless", "--signal", signaling]);
    let link = member.lines().find_map(|line| Some(line.strip_prefix("invite: ")?.to_owned()));
    let mut newcomer = start("newcomer", &[&link.expect("the whiteboard prints its link"), "--measure"]);
    println!("  joining: {}", newcomer.reports().next().expect("the newcomer receives the board"));
}
