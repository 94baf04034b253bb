//! One terminal for all processes.

use std::{
    env,
    io::{self, BufRead, BufReader, IsTerminal, Read, Write},
    thread::{self, JoinHandle},
};

/// A longer line is split.
const LINE_BYTES_MAX: u64 = 64 * 1024;

/// Prints what the supervisor does.
pub fn say(text: &str) {
    // The playtest goes on if nobody reads.
    let _ = writeln!(io::stderr(), "{}{text}", prefix("Playtest", [255; 3], io::stderr().is_terminal()));
}

fn prefix(name: &str, [red, green, blue]: [u8; 3], is_terminal: bool) -> String {
    let is_set = |variable| env::var_os(variable).is_some_and(|value| !value.is_empty());
    if (is_terminal || is_set("CLICOLOR_FORCE")) && !is_set("NO_COLOR") {
        format!("\x1b[1;38;2;{red};{green};{blue}m{name:<9}|\x1b[0m ")
    } else {
        format!("{name:<9}| ")
    }
}

/// Copies a player's output line by line, each with its name. A line of JSON stays as it is, for programs to read.
pub fn forward(
    number: usize,
    from: impl Read + Send + 'static,
    mut to: impl Write + IsTerminal + Send + 'static,
) -> JoinHandle<()> {
    let name = if number == 0 { "New build".into() } else { crate::name(number) };
    let prefix = prefix(&name, crate::color(number), to.is_terminal());
    thread::spawn(move || {
        let (mut from, mut line) = (BufReader::new(from), Vec::new());
        while from.by_ref().take(LINE_BYTES_MAX).read_until(b'\n', &mut line).is_ok_and(|length| length > 0) {
            let is_json = line.starts_with(b"{") && serde_json::from_slice::<serde::de::IgnoredAny>(&line).is_ok();
            let prefix = if is_json { "" } else { &prefix };
            let _ = to.write_all(&[prefix.as_bytes(), line.trim_ascii_end(), b"\n"].concat());
            line.clear();
        }
    })
}
