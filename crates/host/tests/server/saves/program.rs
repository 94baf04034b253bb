//! The host's own program with storage for saved rooms, and players who use it.

use crate::feeds::game::Apps;
use bevy_quorum::{prelude::*, saved::SaveStatus};
use std::{
    io::{BufRead, BufReader, Read, Write},
    net::TcpStream,
    process::{Child, Command, Stdio},
};

pub fn command(flags: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_host"));
    command.args(flags);
    command
}

/// A host that is killed when it is dropped.
pub struct Running {
    child: Child,
    pub address: String,
}

impl Running {
    pub fn start(flags: &[&str]) -> Self {
        Self::start_at("127.0.0.1:0", flags)
    }

    /// Returns after the first sweep.
    fn start_at(address: &str, flags: &[&str]) -> Self {
        let mut command = command(flags);
        command.args(["--listen", address]).env("RUST_LOG", "info");
        let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        let mut log =
            BufReader::new(child.stderr.take().unwrap()).lines().map_while(Result::ok).inspect(|it| println!("{it}"));
        assert!(flags.is_empty() || log.any(|line| line.contains("swept")), "the host doesn't start");
        std::thread::spawn(move || log.count());
        let line = BufReader::new(child.stdout.take().unwrap()).lines().next().unwrap().unwrap();
        Self { child, address: line.trim_start_matches("serving: http://").trim_end_matches('/').into() }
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

    pub fn metric(&self, name: &str) -> u64 {
        let mut stream = TcpStream::connect(&self.address).unwrap();
        write!(stream, "GET /metrics HTTP/1.1\r\nHost: test\r\nConnection: close\r\n\r\n").unwrap();
        let mut answer = String::new();
        stream.read_to_string(&mut answer).unwrap();
        answer.lines().find_map(|line| line.strip_prefix(&format!("quorum_host_{name} "))?.parse().ok()).unwrap()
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
