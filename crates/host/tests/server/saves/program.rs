//! The host's own program with storage for saved rooms, and players who use it.

use crate::{feeds::game::Apps, support::TIMEOUT};
use bevy_quorum::{prelude::*, saved::SaveStatus};
use serde_json::Value;
use std::{
    io::{BufRead, BufReader, Read, Write},
    net::TcpStream,
    process::{Child, ChildStdout, Command, Stdio},
    sync::{Arc, Mutex},
    time::{Duration, Instant},
};

pub const HOST: &str = env!("CARGO_BIN_EXE_host");
pub const ANY_PORT: &str = "127.0.0.1:0";
pub const SWEPT: &str = "swept the saved rooms";

pub fn command(flags: &[&str]) -> Command {
    let mut command = Command::new(HOST);
    command.args(flags);
    command
}

pub fn wait_for(what: &str, condition: impl Fn() -> bool) {
    Apps::default().until(what, |_| condition());
}

/// Takes the request's method and path, and further header lines. Returns the answer's status and its body.
pub fn ask(address: &str, request: &str, headers: &str, body: &[u8]) -> (u16, Vec<u8>) {
    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(TIMEOUT)).unwrap();
    let length = body.len();
    write!(
        stream,
        "{request} HTTP/1.1\r\nHost: test\r\nConnection: close\r\nContent-Length: {length}\r\n{headers}\r\n"
    )
    .unwrap();
    stream.write_all(body).unwrap();
    let mut answer = Vec::new();
    stream.read_to_end(&mut answer).unwrap();
    let end = answer.windows(4).position(|four| four == b"\r\n\r\n").unwrap();
    (str::from_utf8(&answer[9..12]).unwrap().parse().unwrap(), answer[end + 4..].to_vec())
}

/// A host that is killed when it is dropped.
pub struct Running {
    child: Child,
    output: BufReader<ChildStdout>,
    log: Arc<Mutex<Vec<String>>>,
    pub address: String,
    /// The address with health and metrics.
    pub admin: String,
}

impl Running {
    pub fn start(flags: &[&str]) -> Self {
        Self::start_at(ANY_PORT, flags)
    }

    /// Returns after the first sweep.
    fn start_at(address: &str, flags: &[&str]) -> Self {
        let host = Self::launch(command(flags), address);
        if !flags.is_empty() {
            host.logs(SWEPT);
        }
        host
    }

    /// Returns as soon as the host listens.
    pub fn launch(mut command: Command, address: &str) -> Self {
        command.args(["--listen", address]).env_remove("RUST_LOG").env("NO_COLOR", "1");
        let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        let log = Arc::new(Mutex::new(Vec::new()));
        let lines = BufReader::new(child.stderr.take().unwrap()).lines().map_while(Result::ok);
        let collected = log.clone();
        std::thread::spawn(move || {
            for line in lines {
                println!("{line}");
                collected.lock().unwrap().push(line);
            }
        });
        let output = BufReader::new(child.stdout.take().unwrap());
        let mut host = Self { child, output, log, address: String::new(), admin: String::new() };
        host.address = host.next_address();
        host.admin =
            if command.get_args().any(|it| it == "--admin") { host.next_address() } else { host.address.clone() };
        host
    }

    fn next_address(&mut self) -> String {
        let mut line = String::new();
        self.output.read_line(&mut line).unwrap();
        line.split_once("http://").expect("the host doesn't start").1.trim_end().trim_end_matches('/').into()
    }

    #[cfg(target_os = "linux")]
    pub fn id(&self) -> u32 {
        self.child.id()
    }

    pub fn kill(&mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }

    pub fn restart(&mut self, flags: &[&str]) {
        self.kill();
        *self = Self::start_at(&self.address, flags);
    }

    pub fn url(&self) -> String {
        format!("ws://{}", self.address)
    }

    pub fn lines_with(&self, text: &str) -> usize {
        self.log.lock().unwrap().iter().filter(|line| line.contains(text)).count()
    }

    pub fn logs(&self, text: &str) {
        wait_for(text, || self.lines_with(text) > 0);
    }

    /// Adds up all values with this name. It may include labels.
    pub fn metric(&self, name: &str) -> u64 {
        let text = String::from_utf8(ask(&self.admin, "GET /metrics", "", &[]).1).unwrap();
        let rests = text.lines().filter_map(|line| line.strip_prefix("quorum_host_")?.strip_prefix(name));
        let values = rests.filter(|rest| rest.starts_with([' ', '{'])).map(|rest| rest.rsplit_once(' ').unwrap().1);
        values.map(|value| value.parse().unwrap()).reduce(u64::saturating_add).expect(name)
    }

    /// Returns the status in `/health`, and the code of `/health/saves`.
    pub fn health(&self) -> (String, u16) {
        let (code, body) = ask(&self.admin, "GET /health", "", &[]);
        assert_eq!(code, 200, "a load balancer has to keep the host in service");
        let status = serde_json::from_slice::<Value>(&body).unwrap()["status"].as_str().unwrap().to_owned();
        (status, ask(&self.admin, "GET /health/saves", "", &[]).0)
    }

    pub fn becomes_degraded(&self) {
        wait_for("bad health", || self.health() == ("degraded".into(), 503));
    }

    pub fn becomes_healthy(&self) {
        wait_for("good health", || self.health() == ("ok".into(), 200));
    }

    /// Returns the most memory that it has used, in kB. Only Linux tells that.
    pub fn peak_memory(&self) -> u64 {
        let status = std::fs::read_to_string(format!("/proc/{}/status", self.child.id())).unwrap();
        status.lines().find_map(|line| line.strip_prefix("VmHWM:")?.trim_end_matches("kB").trim().parse().ok()).unwrap()
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.kill();
    }
}

impl Apps {
    pub fn enter_saved(&mut self, room: Room) -> usize {
        self.enter(room.saved().without_local_discovery())
    }

    pub fn play_for(&mut self, time: Duration) {
        let end = Instant::now() + time;
        self.until("some time", |_| Instant::now() >= end);
    }

    pub fn shows(&mut self, who: usize, status: SaveStatus) {
        self.until(&status.to_string(), |apps| apps.room(who).status().pending == 0 && apps.get(who) == Some(&status));
    }

    /// Waits until these numbers are saved, and until the player's room has ended. Returns its link.
    pub fn save_and_leave(&mut self, who: usize, numbers: std::ops::Range<u32>) -> String {
        self.put(who, numbers.clone());
        self.sees(who, 0..numbers.end);
        self.shows(who, SaveStatus::Saved);
        let link = self.invitation(who);
        self.exit(who);
        link
    }
}
