//! Controls a whiteboard process and reads its output.

use super::{TIMEOUT, program};
use serde::Deserialize;
use std::{
    collections::BTreeMap,
    io::{BufRead, BufReader},
    path::Path,
    process::{Child, ChildStdout, Command, Stdio},
    sync::{Arc, Condvar, Mutex, MutexGuard},
    thread::{self, JoinHandle},
    time::{Duration, Instant},
};

/// One line of `--status-json`.
#[derive(Clone, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Status {
    pub node: String,
    pub role: String,
    pub leader: Option<String>,
    pub term: u64,
    pub commit: u64,
    pub applied: u64,
    pub voters: Vec<String>,
    pub learners: Vec<String>,
    pub peers: Vec<String>,
    pub pending: usize,
    pub strokes: usize,
    pub digest: String,
    pub relayed: Vec<String>,
    pub rendezvous: String,
    pub permission: Option<String>,
    pub blobs: Blobs,
    /// The number of shown elements of each kind.
    pub elements: BTreeMap<String, usize>,
    pub routes: BTreeMap<String, String>,
    pub audience: Option<serde_json::Value>,
    pub branch: Option<u64>,
    pub saving: Option<String>,
    pub unsaved: Option<bool>,
    pub upload_percent: Option<u8>,
    pub saving_problem: Option<String>,
}

/// The number of pictures whose files are here, and of those that are still missing.
#[derive(Clone, Copy, Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Blobs {
    pub held: usize,
    pub wanted: usize,
}

/// One line of `--controls`.
#[derive(Clone, Debug, Default, Deserialize)]
pub struct Controls {
    pub targets: Vec<(String, (i32, i32))>,
    pub pings: usize,
    pub is_writing: bool,
    pub notice: Option<String>,
    #[serde(default)]
    pub texts: Vec<String>,
}

impl Status {
    pub fn is_saved(&self) -> bool {
        self.pending == 0 && self.saving.as_deref() == Some("saved")
    }

    pub fn leads(&self) -> bool {
        self.role == "leader"
    }
}

/// A running whiteboard. Dropping it kills the process.
pub struct Whiteboard {
    /// The name of its data folder.
    pub name: String,
    child: Child,
    output: Arc<Output>,
    errors: Option<JoinHandle<String>>,
}

/// What a whiteboard has written to standard output.
#[derive(Default)]
struct Output {
    latest: Mutex<Latest>,
    changed: Condvar,
}

#[derive(Default)]
struct Latest {
    invitation: Option<String>,
    watch_link: Option<String>,
    status: Option<Status>,
    /// The text of that status.
    line: String,
    controls: Controls,
    errors: String,
    ended: bool,
}

impl Whiteboard {
    pub fn start(arguments: &[&str]) -> Self {
        Self::start_on(None, arguments)
    }

    /// Starts a whiteboard on an X display.
    pub fn start_on(display: Option<&str>, arguments: &[&str]) -> Self {
        Self::start_in(display.map(|display| ("DISPLAY", display)), arguments)
    }

    /// Starts a whiteboard with these environment variables. Without a display, it has no window.
    pub fn start_in<'a>(environment: impl IntoIterator<Item = (&'a str, &'a str)>, arguments: &[&str]) -> Self {
        let data = arguments.iter().skip_while(|argument| **argument != "--data").nth(1);
        let name = data.and_then(|data| Path::new(data).file_name()).map(|name| name.to_string_lossy().into_owned());
        let mut command = Command::new(program("whiteboard"));
        command.env_remove("WAYLAND_DISPLAY").envs(environment);
        let mut child =
            command.args(arguments).stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        let output = Arc::<Output>::default();
        let (stdout, stderr) = (child.stdout.take().unwrap(), child.stderr.take().unwrap());
        let reader = output.clone();
        thread::spawn(move || reader.read(stdout));
        let reader = output.clone();
        let errors = thread::spawn(move || {
            for line in BufReader::new(stderr).lines() {
                reader.latest().errors += &(line.unwrap() + "\n");
                reader.changed.notify_all();
            }
            reader.latest().errors.clone()
        });
        Self { name: name.unwrap_or_default(), child, output, errors: Some(errors) }
    }

    /// Waits for the invitation, which the whiteboard prints once others can join.
    pub fn invitation(&self) -> String {
        self.wait_for("an invitation", |latest| latest.invitation.clone())
    }

    /// Waits for another invitation than this one.
    pub fn invitation_after(&self, former: &str) -> String {
        self.wait_for("a new invitation", |latest| latest.invitation.clone().filter(|link| link != former))
    }

    /// Waits for the link of the board's broadcast.
    pub fn watch_link(&self) -> String {
        self.wait_for("a broadcast", |latest| latest.watch_link.clone())
    }

    /// Waits for a status that meets a condition. `what` describes the condition in the timeout message.
    pub fn wait(&self, what: &str, condition: impl Fn(&Status) -> bool) -> Status {
        self.wait_for(what, |latest| latest.status.clone().filter(&condition))
    }

    /// Does the same, but returns the status as it was printed.
    pub fn wait_for_line(&self, what: &str, condition: impl Fn(&Status) -> bool) -> String {
        self.wait_for(what, |latest| latest.status.as_ref().is_some_and(&condition).then(|| latest.line.clone()))
    }

    /// Waits until `find` returns something for the window's controls.
    pub fn controls<T>(&self, what: &str, find: impl Fn(&Controls) -> Option<T>) -> T {
        self.wait_for(what, |latest| find(&latest.controls))
    }

    /// Waits until the status line or another changing label contains this text.
    pub fn reads(&self, text: &str) {
        self.controls(text, |controls| controls.texts.iter().find_map(|shown| shown.find(text)));
    }

    pub fn wait_for_error(&self, text: &str) {
        self.wait_for(text, |latest| latest.errors.contains(text).then_some(()));
    }

    /// Returns the latest status.
    pub fn status(&self) -> Status {
        self.wait("any status", |_| true)
    }

    fn wait_for<T>(&self, what: &str, find: impl Fn(&Latest) -> Option<T>) -> T {
        let deadline = Instant::now() + TIMEOUT;
        let mut latest = self.output.latest();
        loop {
            if let Some(found) = find(&latest) {
                return found;
            }
            let time_left = deadline.saturating_duration_since(Instant::now());
            if latest.ended || time_left.is_zero() {
                let (ended, status, controls) = (latest.ended, latest.status.clone(), latest.controls.clone());
                drop(latest);
                panic!("{}: waited for {what}; ended: {ended}; last status: {status:?}; {controls:?}", self.name);
            }
            latest = self.output.changed.wait_timeout(latest, time_left).unwrap().0;
        }
    }

    /// Sends SIGKILL.
    pub fn kill(mut self) -> Killed {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
        self.output.wait_for_end();
        let last = self.output.latest().status.clone();
        Killed { name: self.name.clone(), last }
    }

    /// Sends SIGTERM. Returns the exit code and the text from standard error.
    #[cfg(unix)]
    pub fn leave(mut self) -> (Option<i32>, String) {
        self.signal("-TERM");
        self.end()
    }

    /// Stops the process while something happens, so that its next frame gets all of the input at once.
    #[cfg(unix)]
    pub fn stall(&self, meanwhile: impl FnOnce()) {
        self.signal("-STOP");
        meanwhile();
        self.signal("-CONT");
    }

    #[cfg(unix)]
    fn signal(&self, signal: &str) {
        assert!(
            Command::new("sh").args(["-c", &format!("kill {signal} {}", self.child.id())]).status().unwrap().success()
        );
    }

    /// Waits until the process ends. Returns the exit code and the text from standard error.
    pub fn end(&mut self) -> (Option<i32>, String) {
        let deadline = Instant::now() + TIMEOUT;
        let status = loop {
            if let Some(status) = self.child.try_wait().unwrap() {
                break status;
            }
            assert!(Instant::now() < deadline, "{} doesn't end", self.name);
            thread::sleep(Duration::from_millis(5));
        };
        (status.code(), self.errors.take().unwrap().join().unwrap())
    }
}

impl Drop for Whiteboard {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
        if let (true, Some(errors)) = (thread::panicking(), self.errors.take()) {
            eprintln!("{} wrote to standard error: {}", self.name, errors.join().unwrap_or_default());
        }
    }
}

/// A killed whiteboard.
pub struct Killed {
    /// The name of its data folder.
    pub name: String,
    /// The last status it printed.
    pub last: Option<Status>,
}

impl Output {
    fn latest(&self) -> MutexGuard<'_, Latest> {
        self.latest.lock().unwrap()
    }

    fn read(&self, stdout: ChildStdout) {
        for line in BufReader::new(stdout).lines() {
            let Ok(line) = line else { break };
            let mut latest = self.latest();
            match line.split_once(": ") {
                Some(("invite", link)) => latest.invitation = Some(link.to_owned()),
                Some(("audience", link)) => latest.watch_link = Some(link.to_owned()),
                Some(("controls", json)) => latest.controls = serde_json::from_str(json).unwrap_or_default(),
                // The last line of a killed process may be incomplete.
                _ => {
                    if let Ok(status) = serde_json::from_str(&line) {
                        (latest.status, latest.line) = (Some(status), line);
                    }
                }
            }
            self.changed.notify_all();
        }
        self.latest().ended = true;
        self.changed.notify_all();
    }

    fn wait_for_end(&self) {
        let latest = self.latest();
        drop(self.changed.wait_while(latest, |latest| !latest.ended).unwrap());
    }
}

/// Runs a whiteboard that must refuse to start. Returns its exit code and its one-line error message.
pub fn run_and_fail(arguments: &[&str]) -> (Option<i32>, String) {
    let mut whiteboard = Whiteboard::start(arguments);
    let (code, text) = whiteboard.end();
    assert_eq!(text.lines().count(), 1, "one line was expected: {text}");
    assert_ne!(code, Some(0), "{text}");
    (code, text)
}
