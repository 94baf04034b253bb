//! Talks to a program through its terminal.

use std::{
    io::{BufRead, BufReader, Write},
    process::{Child, Command, Stdio},
    sync::mpsc::{Receiver, channel},
    thread,
    time::{Duration, Instant},
};

/// Only a failing test waits this long.
const TIMEOUT: Duration = Duration::from_secs(90);

/// A running program. Dropping it kills the process.
pub struct Console {
    child: Child,
    lines: Receiver<String>,
}

impl Console {
    pub fn start(command: &mut Command) -> Self {
        let (output, input) = std::io::pipe().unwrap();
        let child = command.stdin(Stdio::piped()).stdout(input.try_clone().unwrap()).stderr(input).spawn().unwrap();
        let (id, (sender, lines)) = (child.id(), channel());
        let printed = BufReader::new(output).lines().map_while(Result::ok);
        thread::spawn(move || printed.inspect(|line| println!("{id}: {line}")).try_for_each(|line| sender.send(line)));
        Self { child, lines }
    }

    /// Waits for a line for which `find` returns something. Other lines don't extend the deadline.
    #[track_caller]
    pub fn find<T>(&self, what: &str, find: impl Fn(&str) -> Option<T>) -> T {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let time_left = deadline.checked_duration_since(Instant::now()).expect(what);
            if let Some(found) = find(&self.lines.recv_timeout(time_left).expect(what)) {
                return found;
            }
        }
    }

    /// Waits for a line that contains `start` and returns the rest of it.
    #[track_caller]
    pub fn after(&self, start: &str) -> String {
        self.find(start, |line| Some(line.split_once(start)?.1.to_owned()))
    }

    pub fn type_in(&self, line: &str) {
        writeln!(self.child.stdin.as_ref().unwrap(), "{line}").unwrap();
    }
}

impl Drop for Console {
    fn drop(&mut self) {
        let _ = self.child.kill().and_then(|()| self.child.wait());
    }
}
