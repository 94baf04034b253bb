//! Controls one process in its network namespace.

use crate::{
    network::{Host, program_on},
    peer::{self, Report, Request},
    rendezvous,
};
use std::{
    fs::{File, OpenOptions},
    io::{BufRead, BufReader, Write},
    path::Path,
    process::{Child, ChildStdin, Command, Stdio},
    sync::mpsc::Sender,
    thread,
};

/// A line of a peer's output, or its end.
pub struct Output {
    pub peer: usize,
    /// The peer's start count. It tells a killed process's late output from its successor's.
    pub life: u32,
    /// `None` if the output has ended.
    pub report: Option<Report>,
}

pub struct Process {
    child: Child,
    stdin: ChildStdin,
}

impl Process {
    /// Starts a signaling server.
    pub fn rendezvous(logs: &Path, port: u16, relays: bool) -> Self {
        let mut command = program_on(Host::Rendezvous);
        command.args([rendezvous::FLAG, &format!("{}:{port}", Host::Rendezvous.address()), &relays.to_string()]);
        Self::start(command.stdout(Stdio::null()), log(logs, Host::Rendezvous))
    }

    /// Starts a peer with its store in `folder`. `address` is a signaling server to open a room at, an invitation to
    /// join one, or `None` if the store already holds a room.
    pub fn peer(folder: &Path, peer: usize, life: u32, address: Option<&str>, outputs: Sender<Output>) -> Self {
        let host = Host::Peer(peer);
        let mut command = program_on(host);
        command.arg(peer::FLAG).arg(folder.join(host.name())).args(address).stdout(Stdio::piped());
        let mut process = Self::start(&mut command, log(folder, host));
        let stdout = process.child.stdout.take().unwrap();
        thread::spawn(move || {
            // Sending fails once the test has ended.
            let send = |report| _ = outputs.send(Output { peer, life, report });
            for line in BufReader::new(stdout).lines().map_while(Result::ok) {
                // The last line of a killed process may be incomplete.
                let Ok(report) = serde_json::from_str(&line) else { break };
                send(Some(report));
            }
            send(None);
        });
        process
    }

    fn start(command: &mut Command, log: File) -> Self {
        let mut child = command.stdin(Stdio::piped()).stderr(log).spawn().unwrap();
        let stdin = child.stdin.take().unwrap();
        Self { child, stdin }
    }

    pub fn send(&mut self, request: &Request) {
        let line = serde_json::to_string(request).unwrap();
        // Writing fails if the process was killed.
        let _ = self.stdin.write_all(format!("{line}\n").as_bytes());
    }

    /// Sends SIGKILL.
    pub fn kill(mut self) {
        assert_eq!(self.child.try_wait().unwrap(), None, "the process has already ended");
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }

    /// Sends SIGSTOP.
    pub fn suspend(&self) {
        self.signal("-STOP");
    }

    /// Sends SIGCONT.
    pub fn resume(&self) {
        self.signal("-CONT");
    }

    fn signal(&self, signal: &str) {
        let status = Command::new("sh").args(["-c", &format!("kill {signal} {}", self.child.id())]).status().unwrap();
        assert!(status.success(), "kill {signal}");
    }
}

/// Opens the file that collects a host's standard error across restarts.
fn log(folder: &Path, host: Host) -> File {
    OpenOptions::new().create(true).append(true).open(folder.join(format!("{}.log", host.name()))).unwrap()
}
