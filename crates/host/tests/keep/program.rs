//! Starts the processes of a test and reads their output.

use serde_json::Value;
use std::{
    io::{BufRead, BufReader, Read, Write},
    net::{SocketAddr, TcpStream},
    path::Path,
    process::{Child, Command, Stdio},
    sync::{Arc, Condvar, Mutex},
    thread::{self, JoinHandle},
    time::{Duration, Instant},
};

/// The environment variable that tells this test program to run as a player.
pub const PLAYER: &str = "QUORUM_HOST_TEST_PLAYER";
/// Far longer than any step should take, even on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(90);

/// A child process that is killed when the test ends.
pub struct Program {
    child: Child,
    output: Arc<(Mutex<Output>, Condvar)>,
    errors: Option<JoinHandle<String>>,
}

#[derive(Default)]
struct Output {
    lines: Vec<String>,
    ended: bool,
}

impl Program {
    fn start(command: &mut Command) -> Self {
        let command = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().unwrap();
        let (stdout, mut stderr) = (child.stdout.take().unwrap(), child.stderr.take().unwrap());
        let output = Arc::<(Mutex<Output>, Condvar)>::default();
        let reader = output.clone();
        thread::spawn(move || {
            for line in BufReader::new(stdout).lines().map_while(Result::ok) {
                reader.0.lock().unwrap().lines.push(line);
                reader.1.notify_all();
            }
            reader.0.lock().unwrap().ended = true;
            reader.1.notify_all();
        });
        let errors = thread::spawn(move || {
            let mut text = String::new();
            let _ = stderr.read_to_string(&mut text);
            text
        });
        Self { child, output, errors: Some(errors) }
    }

    /// Waits until `find` returns `Some` for the lines printed so far.
    fn wait<T>(&self, what: &str, find: impl Fn(&[String]) -> Option<T>) -> T {
        let deadline = Instant::now() + TIMEOUT;
        let mut output = self.output.0.lock().unwrap();
        loop {
            if let Some(found) = find(&output.lines) {
                return found;
            }
            let remaining = deadline.saturating_duration_since(Instant::now());
            if output.ended || remaining.is_zero() {
                let last = output.lines.last().cloned();
                drop(output);
                panic!("gave up waiting for {what}; the last line was {last:?}");
            }
            output = self.output.1.wait_timeout(output, remaining).unwrap().0;
        }
    }

    /// Sends SIGKILL.
    pub fn kill(mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }

    /// Sends SIGTERM. Returns the exit code and everything the process wrote to standard error.
    pub fn terminate(self) -> (Option<i32>, String) {
        let id = self.child.id().to_string();
        assert!(Command::new("sh").args(["-c", &format!("kill -TERM {id}")]).status().unwrap().success());
        self.wait_for_exit()
    }

    /// Waits for the process to exit. Returns the exit code and everything it wrote to standard error.
    pub fn wait_for_exit(mut self) -> (Option<i32>, String) {
        let output = self.output.0.lock().unwrap();
        let (output, result) = self.output.1.wait_timeout_while(output, TIMEOUT, |output| !output.ended).unwrap();
        drop(output);
        assert!(!result.timed_out(), "the process didn't exit within {TIMEOUT:?}");
        let code = self.child.wait().unwrap().code();
        (code, self.errors.take().unwrap().join().unwrap())
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
        if let (true, Some(errors)) = (thread::panicking(), self.errors.take()) {
            eprintln!("the process wrote to standard error: {}", errors.join().unwrap_or_default());
        }
    }
}

/// A running host program.
pub struct Host(pub Program);

impl Host {
    /// Starts a host on a free port.
    pub fn start(flags: &[&str]) -> Self {
        Self::start_keeping("", flags)
    }

    /// Starts a host with the link of a room to keep in its environment.
    pub fn start_keeping(link: &str, flags: &[&str]) -> Self {
        let mut command = Command::new(env!("CARGO_BIN_EXE_host"));
        Self(Program::start(
            command.env("QUORUM_KEEP", link).args(["--listen", "127.0.0.1:0", "--admin", "127.0.0.1:0"]).args(flags),
        ))
    }

    pub fn address(&self) -> SocketAddr {
        self.address_after("serving: http://")
    }

    fn address_after(&self, prefix: &str) -> SocketAddr {
        self.0.wait("an address", |lines| {
            let url = lines.iter().find_map(|line| line.strip_prefix(prefix))?;
            url.trim_end_matches('/').parse().ok()
        })
    }

    /// Waits until the response from `/health` meets a condition.
    pub fn wait_for_health(&self, what: &str, condition: impl Fn(&Value) -> bool) -> Value {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let health = self.health();
            if condition(&health) {
                return health;
            }
            assert!(Instant::now() < deadline, "timed out waiting for {what}: {health}");
            thread::sleep(Duration::from_millis(20));
        }
    }

    fn health(&self) -> Value {
        let mut stream = TcpStream::connect(self.address_after("admin: http://")).unwrap();
        write!(stream, "GET /health HTTP/1.1\r\nHost: test\r\nConnection: close\r\n\r\n").unwrap();
        let mut answer = String::new();
        stream.read_to_string(&mut answer).unwrap();
        serde_json::from_str(answer.split_once("\r\n\r\n").unwrap().1).unwrap()
    }
}

/// A player's process.
pub struct Player(Program);

impl Player {
    /// Starts a player with a store. `address` is an invitation, or a signaling server on which to open a new room.
    pub fn start(folder: &Path, address: &str) -> Self {
        let mut command = Command::new(std::env::current_exe().unwrap());
        Self(Program::start(command.env(PLAYER, "1").arg(folder).arg(address)))
    }

    pub fn link(&self) -> String {
        self.wait("a link", |status| status["link"].is_string())["link"].as_str().unwrap().to_owned()
    }

    pub fn draw(&mut self, count: u64) {
        self.order(&format!("draw {count}"));
    }

    /// Hangs up a picture of this size.
    pub fn hang(&mut self, bytes: usize) {
        self.order(&format!("hang {bytes}"));
    }

    /// Leaves the room before the process exits, unlike [`kill`](Self::kill).
    pub fn leave(mut self) {
        self.order("leave");
        assert_eq!(self.0.wait_for_exit().0, Some(0));
    }

    pub fn kill(self) {
        self.0.kill();
    }

    /// Waits until the player's status meets a condition.
    pub fn wait(&self, what: &str, condition: impl Fn(&Value) -> bool) -> Value {
        self.0.wait(what, |lines| lines.last().and_then(|line| serde_json::from_str(line).ok()).filter(&condition))
    }

    fn order(&mut self, order: &str) {
        writeln!(self.0.child.stdin.as_mut().unwrap(), "{order}").unwrap();
    }
}
