//! Starts this program again, once for each peer.

use std::{
    env,
    io::{BufRead, BufReader, Write},
    process::{Child, ChildStdin, Command, Stdio},
    sync::mpsc::{self, Receiver, Sender},
    thread,
    time::{Duration, Instant},
};

/// The measurement fails if connecting takes longer.
const TIMEOUT: Duration = Duration::from_secs(60);

/// Processes that end when this is dropped, and what they print.
pub struct Peers {
    processes: Vec<Child>,
    sender: Sender<String>,
    lines: Receiver<String>,
}

impl Peers {
    pub fn new() -> Self {
        let (sender, lines) = mpsc::channel();
        Self { processes: Vec::new(), sender, lines }
    }

    pub fn start(&mut self, arguments: &[&str]) {
        let mut process = Command::new(env::current_exe().expect("this program has a path"))
            .args(arguments)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("this program can start itself");
        let (output, sender) = (process.stdout.take().expect("it is piped"), self.sender.clone());
        thread::spawn(move || {
            BufReader::new(output).lines().map_while(Result::ok).for_each(|line| drop(sender.send(line)));
        });
        self.processes.push(process);
    }

    /// Call this after a process has ended on purpose, because [`Self::tell_all`] fails for such a process.
    pub fn forget_ended(&mut self) {
        self.processes.retain_mut(|process| process.try_wait().expect("it is a child process").is_none());
    }

    pub fn tell_all(&mut self, order: &str) {
        let inputs = self.processes.iter_mut().filter_map(|process| process.stdin.as_mut());
        inputs.for_each(|input: &mut ChildStdin| writeln!(input, "{order}").expect("the peer is running"));
    }

    /// Waits for a line that begins like this. Returns the rest of it.
    pub fn wait_for(&self, start: &str) -> String {
        loop {
            let line = self.lines.recv_timeout(TIMEOUT).unwrap_or_else(|_| panic!("no peer prints {start:?}"));
            if let Some(rest) = line.strip_prefix(start) {
                return rest.to_owned();
            }
        }
    }

    pub fn read_for(&self, time: Duration) -> Vec<String> {
        let end = Instant::now() + time;
        std::iter::from_fn(|| self.lines.recv_timeout(end.saturating_duration_since(Instant::now())).ok()).collect()
    }
}

impl Drop for Peers {
    fn drop(&mut self) {
        for process in &mut self.processes {
            let _ = process.kill();
            let _ = process.wait();
        }
    }
}
