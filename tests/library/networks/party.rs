//! The peers of a room and its signaling server, as the test sees and controls them.

use crate::{
    network::{self, Host, Losses},
    peer::{Reply, Report, Request, State, Status},
    process::{Output, Process},
};
use bevy_quorum::prelude::{NodeId, Term};
use std::{
    collections::{BTreeMap, VecDeque},
    fs::File,
    io::Write,
    path::PathBuf,
    sync::mpsc::{self, Receiver, Sender},
    thread,
    time::{Duration, Instant},
};

/// How long the test waits for a condition.
const TIMEOUT: Duration = Duration::from_secs(60);
/// The port of the signaling server.
const PORT: u16 = 3536;
/// The number of recent events printed after a failure.
const EVENTS_MAX: usize = 80;

/// One peer.
#[derive(Default)]
pub struct Seat {
    process: Option<Process>,
    /// The number of times the peer has started.
    life: u32,
    is_suspended: bool,
    /// The latest status since the last start.
    pub status: Option<Status>,
    /// The peer's answer to the latest request for its state.
    pub state: Option<State>,
}

impl Seat {
    /// Returns whether the peer is neither killed nor suspended.
    pub fn is_running(&self) -> bool {
        self.is_alive() && !self.is_suspended
    }

    /// Returns whether the peer is running or suspended.
    pub fn is_alive(&self) -> bool {
        self.process.is_some()
    }
}

pub struct Party {
    folder: PathBuf,
    invitation: String,
    rendezvous: Option<Process>,
    relays: bool,
    losses: Losses,
    pub seats: Vec<Seat>,
    /// The leader of each term.
    pub leaders: BTreeMap<Term, NodeId>,
    /// The number of times any peer restored a snapshot.
    pub restored: usize,
    /// The longest journal that any peer has reported.
    journal: Vec<u64>,
    sender: Sender<Output>,
    outputs: Receiver<Output>,
    start: Instant,
    log: File,
    /// The last lines of the log.
    last_events: VecDeque<String>,
}

impl Party {
    /// Sets up the network, starts all processes and waits until every peer is a voter.
    pub fn start(folder: PathBuf, size: usize) -> Self {
        Self::start_all(folder, size, false)
    }

    /// Does the same with a signaling server that relays.
    pub fn start_with_relay(folder: PathBuf, size: usize) -> Self {
        Self::start_all(folder, size, true)
    }

    fn start_all(folder: PathBuf, size: usize, relays: bool) -> Self {
        let peers = (0..size).map(Host::Peer);
        network::set_up(&[Host::Rendezvous].into_iter().chain(peers).collect::<Vec<_>>());
        let (sender, outputs) = mpsc::channel();
        let mut party = Self {
            log: File::create(folder.join("events.log")).unwrap(),
            last_events: VecDeque::new(),
            folder,
            invitation: String::new(),
            rendezvous: None,
            relays,
            losses: Losses::default(),
            seats: (0..size).map(|_| Seat::default()).collect(),
            leaders: BTreeMap::new(),
            restored: 0,
            journal: Vec::new(),
            sender,
            outputs,
            start: Instant::now(),
        };
        party.start_rendezvous();
        let url = format!("ws://{}:{PORT}", Host::Rendezvous.address());
        party.start_peer(0, Some(url));
        party.wait_until("there is an invitation", |party| !party.invitation.is_empty());
        for peer in 1..size {
            party.start_peer(peer, Some(party.invitation.clone()));
        }
        party.wait_until("all peers are voters", Self::is_complete);
        party
    }

    /// Returns whether there is a leader and every peer reports that all peers are voters.
    pub fn is_complete(&self) -> bool {
        let sees_all = |seat: &Seat| seat.status.as_ref().is_some_and(|status| status.voters == self.seats.len());
        self.seats.iter().all(sees_all) && self.leader().is_some()
    }

    /// Returns the running peer that leads in the latest term.
    pub fn leader(&self) -> Option<usize> {
        let term_led = |seat: &Seat| seat.status.as_ref().filter(|status| status.leads).map(|status| status.term);
        let running = (0..self.seats.len()).filter(|peer| self.seats[*peer].is_running());
        running.filter_map(|peer| Some((term_led(&self.seats[peer])?, peer))).max().map(|(_, peer)| peer)
    }

    /// Starts a peer. `address` is needed only the first time.
    fn start_peer(&mut self, peer: usize, address: Option<String>) {
        let seat = &mut self.seats[peer];
        seat.life += 1;
        seat.status = None;
        seat.process = Some(Process::peer(&self.folder, peer, seat.life, address.as_deref(), self.sender.clone()));
    }

    pub fn restart(&mut self, peer: usize) {
        self.log(&format!("{} is restarted", Host::Peer(peer).name()));
        self.start_peer(peer, None);
    }

    pub fn kill(&mut self, peer: usize) {
        self.log(&format!("{} is killed", Host::Peer(peer).name()));
        let seat = &mut self.seats[peer];
        (seat.status, seat.is_suspended) = (None, false);
        seat.process.take().expect("the peer is alive").kill();
    }

    pub fn suspend(&mut self, peer: usize) {
        self.log(&format!("{} is suspended", Host::Peer(peer).name()));
        let seat = &mut self.seats[peer];
        seat.process.as_ref().expect("the peer is alive").suspend();
        seat.is_suspended = true;
    }

    /// Resumes a suspended peer, unless it was killed in the meantime.
    pub fn resume(&mut self, peer: usize) {
        let seat = &mut self.seats[peer];
        if let Some(process) = seat.process.as_ref().filter(|_| seat.is_suspended) {
            process.resume();
            seat.is_suspended = false;
            self.log(&format!("{} is resumed", Host::Peer(peer).name()));
        }
    }

    pub fn start_rendezvous(&mut self) {
        self.log("the signaling server is started");
        self.rendezvous = Some(Process::rendezvous(&self.folder, PORT, self.relays));
    }

    pub fn kill_rendezvous(&mut self) {
        self.log("the signaling server is killed");
        self.rendezvous.take().expect("the server is running").kill();
    }

    /// Sets which frames the network drops.
    pub fn set_losses(&mut self, losses: Losses) {
        if self.losses != losses {
            self.log(&format!("the network has {losses:?}"));
            network::set_losses(&losses);
            self.losses = losses;
        }
    }

    pub fn send(&mut self, peer: usize, request: &Request) {
        if let Some(process) = &mut self.seats[peer].process {
            process.send(request);
        }
    }

    /// Asks every peer for its state.
    pub fn request_states(&mut self) {
        self.seats.iter_mut().for_each(|seat| seat.state = None);
        (0..self.seats.len()).for_each(|peer| self.send(peer, &Request::ReportState));
    }

    /// Handles the peers' reports until an operation gets its reply. Returns `None` at the deadline.
    pub fn receive(&mut self, deadline: Instant) -> Option<(u64, Reply)> {
        while let Ok(output) = self.outputs.recv_timeout(deadline.saturating_duration_since(Instant::now())) {
            let reply = self.handle(output);
            if reply.is_some() {
                return reply;
            }
        }
        None
    }

    fn handle(&mut self, Output { peer, life, report }: Output) -> Option<(u64, Reply)> {
        let name = Host::Peer(peer).name();
        let is_current = self.seats[peer].life == life && self.seats[peer].is_alive();
        match report {
            None => assert!(!is_current, "{name} ended unexpectedly"),
            Some(Report::Failed(reason)) => panic!("{name} failed: {reason}"),
            Some(Report::Reply(number, reply)) => return Some((number, reply)),
            Some(Report::Invitation(link)) => self.invitation = link,
            Some(Report::Status(status)) => self.handle_status(peer, status, is_current),
            Some(Report::Restored) => {
                self.log(&format!("{name} restored a snapshot"));
                self.restored += 1;
            }
            Some(Report::State(state)) => self.handle_state(peer, state, is_current),
        }
        None
    }

    /// Checks that no term has two leaders. That includes reports from before a peer was killed.
    fn handle_status(&mut self, peer: usize, status: Status, is_current: bool) {
        self.log(&format!("{} reports {status:?}", Host::Peer(peer).name()));
        if status.leads {
            let leader = *self.leaders.entry(status.term).or_insert(status.node);
            assert_eq!(leader, status.node, "term {} has two leaders", status.term);
        }
        if is_current {
            self.seats[peer].status = Some(status);
        }
    }

    /// Checks that all peers apply the same operations in the same order.
    fn handle_state(&mut self, peer: usize, state: State, is_current: bool) {
        let difference = self.journal.iter().zip(&state.journal).position(|(one, other)| one != other);
        assert_eq!(difference, None, "{} applied other operations: {:?}", Host::Peer(peer).name(), state.journal);
        if self.journal.len() < state.journal.len() {
            self.journal.clone_from(&state.journal);
        }
        if is_current {
            self.seats[peer].state = Some(state);
        }
    }

    pub fn wait_until(&mut self, what: &str, condition: impl Fn(&Self) -> bool) {
        let deadline = Instant::now() + TIMEOUT;
        while !condition(self) {
            assert!(Instant::now() < deadline, "not within {TIMEOUT:?}: {what}");
            self.receive(Instant::now() + Duration::from_millis(20));
        }
    }

    pub fn log(&mut self, event: &str) {
        let event = format!("{:8.3} {event}", self.start.elapsed().as_secs_f64());
        writeln!(self.log, "{event}").unwrap();
        if self.last_events.len() == EVENTS_MAX {
            self.last_events.pop_front();
        }
        self.last_events.push_back(event);
    }
}

impl Drop for Party {
    fn drop(&mut self) {
        if thread::panicking() {
            eprintln!("The last events:");
            self.last_events.iter().for_each(|event| eprintln!("{event}"));
        }
    }
}
