//! The process of one player, and the connection to it.

use super::{
    super::protocol::{self, Order, Report, Seat},
    program::Program,
    terminal,
};
use crate::settings::{PLAYERS, RECORD, SCRIPT, SEAT};
use std::{
    env,
    io::{self, BufReader},
    net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream},
    process::{Child, ExitStatus, Stdio},
    sync::mpsc::{Receiver, channel},
    thread::{self, JoinHandle},
    time::{Duration, Instant},
};

/// How long a connection may take to say its token.
const GREETING_TIMEOUT: Duration = Duration::from_secs(2);
/// How long to wait for the last words of a process that has ended. Its own children may keep the pipes open.
const LAST_WORDS: Duration = Duration::from_millis(500);
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// A running game. Dropping it kills the game.
pub struct Process {
    child: Child,
    token: u64,
    listener: TcpListener,
    /// Set once the player has connected. Until then, orders wait.
    connection: Option<(TcpStream, Receiver<Report>)>,
    waiting: Vec<Order>,
    readers: Vec<JoinHandle<()>>,
}

impl Process {
    /// Starts the game with the supervisor's arguments. `seat` gets the address and the token for it.
    pub fn start(program: &Program, seat: impl FnOnce(SocketAddr, u64) -> Seat) -> io::Result<Self> {
        let (listener, token) =
            (TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?, getrandom::u64().map_err(io::Error::other)?);
        listener.set_nonblocking(true)?;
        let seat = seat(listener.local_addr()?, token);
        let mut command = program.command();
        command.args(env::args_os().skip(1)).env(SEAT, serde_json::to_string(&seat)?);
        [PLAYERS, SCRIPT, RECORD].into_iter().for_each(|variable| _ = command.env_remove(variable));
        if seat.is_probe {
            // Only the reason for an early end is of interest. It runs without a renderer, which Bevy logs as an error.
            command.env("RUST_LOG", "error,bevy_render=off");
        }
        let mut child = command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
        let number = if seat.is_probe { 0 } else { seat.number };
        let output = child.stdout.take().map(|output| terminal::forward(number, output, io::stdout()));
        let errors = child.stderr.take().map(|errors| terminal::forward(number, errors, io::stderr()));
        let readers = output.into_iter().chain(errors).collect();
        Ok(Self { child, token, listener, connection: None, waiting: Vec::new(), readers })
    }

    pub fn id(&self) -> u32 {
        self.child.id()
    }

    pub fn order(&mut self, order: Order) {
        match &self.connection {
            // If this fails, the process is about to end.
            Some((socket, _)) => _ = protocol::write(socket, &order),
            None => self.waiting.push(order),
        }
    }

    /// Returns what the player has reported since the last call, and how it has ended if it has.
    pub fn poll(&mut self) -> (Vec<Report>, Option<ExitStatus>) {
        let status = self.child.try_wait().ok().flatten();
        while self.connection.is_none()
            && let Ok((socket, _)) = self.listener.accept()
        {
            self.greet(socket);
        }
        if status.is_some() {
            self.wait_for_readers();
        }
        (self.connection.iter().flat_map(|(_, reports)| reports.try_iter()).collect(), status)
    }

    fn greet(&mut self, socket: TcpStream) -> Option<()> {
        socket.set_nonblocking(false).and_then(|()| socket.set_read_timeout(Some(GREETING_TIMEOUT))).ok()?;
        let mut reader = BufReader::new(socket.try_clone().ok()?);
        protocol::read(&mut reader).filter(|token: &u64| *token == self.token)?;
        // On Windows, each handle of a socket has its own timeout.
        reader.get_ref().set_read_timeout(None).ok()?;
        let (sender, reports) = channel();
        let read = move || while protocol::read(&mut reader).is_some_and(|report| sender.send(report).is_ok()) {};
        self.readers.push(thread::spawn(read));
        self.connection = Some((socket, reports));
        std::mem::take(&mut self.waiting).into_iter().for_each(|order| self.order(order));
        Some(())
    }

    fn wait_for_readers(&mut self) {
        let end = Instant::now() + LAST_WORDS;
        while !self.readers.iter().all(JoinHandle::is_finished) && Instant::now() < end {
            thread::sleep(POLL_INTERVAL);
        }
        self.readers.clear();
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // These fail only if it has ended.
        let _ = self.child.kill();
        let _ = self.child.wait();
        self.wait_for_readers();
    }
}
