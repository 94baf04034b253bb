//! The process that runs one peer. It reads requests from standard input and writes reports to standard output.

use crate::register::{Action, Operation, Register};
use bevy_app::prelude::*;
use bevy_ecs::prelude::*;
use bevy_quorum::{
    link::Route,
    prelude::*,
    raft::{Config, Mutant},
};
use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeMap,
    env,
    io::{self, BufRead, Write},
    sync::{Arc, Mutex, mpsc},
    task::Wake,
    thread::{self, Thread},
    time::Duration,
};

/// The first argument of this process. The second is a folder. If the folder doesn't contain a room yet, the third is
/// an invitation or a signaling server to open a room at.
pub const FLAG: &str = "--peer";
/// The environment variable that names a mistake for the core to make, to test whether the checks notice.
const MUTANT: &str = "BEVY_QUORUM_MUTANT";
/// Low enough that peers take many snapshots in every trial.
const MARK_ENTRIES: u64 = 50;
/// Low enough that a peer returning after a while receives a snapshot.
const TAIL_BYTES: usize = 2_048;
/// The app sleeps until its waker is called, but never longer than this, so a lost wake-up only slows down the trial.
const SLEEP_MAX: Duration = Duration::from_secs(1);

/// A line that the peer reads.
#[derive(Debug, Serialize, Deserialize)]
pub enum Request {
    Run(Operation),
    /// Asks for a [`Report::State`].
    ReportState,
}

/// A line that the peer writes.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Report {
    Invitation(String),
    /// Sent whenever it changes.
    Status(Status),
    /// The reply to the operation with this number.
    Reply(u64, Reply),
    State(State),
    /// A snapshot replaced the peer's state.
    Restored,
    /// The peer can't continue.
    Failed(String),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Status {
    pub node: NodeId,
    pub leads: bool,
    pub term: Term,
    pub voters: usize,
    pub rendezvous: bool,
    /// The number of linked peers.
    pub links: usize,
    pub routes: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Reply {
    /// The operation took effect. The register held this value before.
    Value(u64),
    /// The operation never takes effect.
    NotAccepted,
    /// The operation took effect, or may do so later.
    Unknown,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct State {
    pub applied: LogIndex,
    pub pending: usize,
    /// The numbers of all applied operations, in order.
    pub journal: Vec<u64>,
    pub registers: BTreeMap<u64, u64>,
}

/// The replicated state.
#[derive(Resource, Default, Serialize, Deserialize)]
struct Registers {
    registers: BTreeMap<u64, Register>,
    journal: Vec<u64>,
    /// What the last operation found.
    previous: u64,
}

impl Portable for Registers {
    const NAME: &'static str = "state";
}

/// This peer's unanswered operations and the replies to those it has applied.
#[derive(Resource, Default)]
struct Pending {
    proposals: BTreeMap<Proposal, u64>,
    replies: BTreeMap<u64, u64>,
    reads: BTreeMap<Read, Operation>,
}

#[derive(Resource)]
struct Requests(Mutex<mpsc::Receiver<Request>>);

struct ThreadWaker(Thread);

impl Wake for ThreadWaker {
    fn wake(self: Arc<Self>) {
        self.0.unpark();
    }
}

pub fn run(arguments: &[String]) {
    let waker = Arc::new(ThreadWaker(thread::current()));
    let requests = read_requests(waker.clone());
    let mut app = App::new();
    app.add_plugins((
        QuorumPlugins,
        bevy::log::LogPlugin { filter: "warn,bevy_quorum=debug".into(), ..Default::default() },
    ))
    .insert_resource(AppWaker::new(waker.into()))
    .insert_resource(Requests(Mutex::new(requests)))
    .replicate_resource::<Registers>()
    .init_resource::<Pending>()
    .add_command(apply)
    .add_observer(operation_committed)
    .add_observer(operation_restored)
    .add_observer(operation_settled)
    .add_observer(read_done)
    .add_observer(state_restored)
    .add_systems(Update, (handle_requests, report_invitation, report_status).chain());
    app.finish();
    app.cleanup();
    let room = match arguments {
        [folder, address] if address.starts_with("ws") => Room::open(address).store(folder),
        [folder, invitation] => Room::join(invitation).store(folder),
        [folder] => Room::resume(folder),
        _ => panic!("{FLAG} takes a folder and an optional address or invitation"),
    };
    app.world_mut().spawn(room.config(config()));
    loop {
        app.update();
        thread::park_timeout(SLEEP_MAX);
    }
}

/// Returns the default settings with more frequent snapshots, shorter logs and the requested mistake.
fn config() -> Config {
    let wanted = env::var(MUTANT).ok();
    let mutant = wanted.map(|name| {
        let known = Mutant::ALL.iter().find(|mutant| mutant.name() == name);
        *known.unwrap_or_else(|| panic!("{MUTANT}={name} is none of {:?}", Mutant::ALL))
    });
    Config { mark_entries: MARK_ENTRIES, tail_bytes: TAIL_BYTES, mutant, ..Config::default() }
}

fn read_requests(waker: Arc<ThreadWaker>) -> mpsc::Receiver<Request> {
    let (sender, requests) = mpsc::channel();
    thread::spawn(move || {
        for line in io::stdin().lock().lines().map_while(Result::ok) {
            sender.send(serde_json::from_str(&line).unwrap()).unwrap();
            waker.wake_by_ref();
        }
    });
    requests
}

fn apply(operation: In<Decided<Operation>>, mut state: ResMut<Registers>) -> Result<(), Reject> {
    let Operation { number, key, action } = **operation;
    state.previous = state.registers.entry(key).or_default().apply(action);
    state.journal.push(number);
    Ok(())
}

fn operation_committed(operation: On<Committed<Operation>>, state: Res<Registers>, mut pending: ResMut<Pending>) {
    // An app that is catching up already shows the effects of later operations.
    if operation.own.is_some() && !operation.replayed {
        pending.replies.insert(operation.value.number, state.previous);
    }
}

fn operation_restored(operation: On<Restored<Operation>>, mut pending: ResMut<Pending>) {
    pending.proposals.insert(operation.proposal, operation.value.number);
}

fn state_restored(restored: On<StateRestored>) {
    write(&match restored.differed.as_slice() {
        [] => Report::Restored,
        differed => Report::Failed(format!("the same commands gave a different {differed:?}")),
    });
}

fn operation_settled(settled: On<Settled>, mut pending: ResMut<Pending>) {
    let number = pending.proposals.remove(&settled.proposal).expect("every proposal is recorded");
    let reply = match &settled.outcome {
        Outcome::Committed(_) => pending.replies.remove(&number).map_or(Reply::Unknown, Reply::Value),
        Outcome::NotAccepted(_) => Reply::NotAccepted,
        Outcome::Rejected { reason, .. } => {
            return write(&Report::Failed(format!("operation {number} was rejected: {reason}")));
        }
        _ => Reply::Unknown,
    };
    write(&Report::Reply(number, reply));
}

fn read_done(done: On<ReadDone>, state: Res<Registers>, mut pending: ResMut<Pending>) {
    let Operation { number, key, .. } = pending.reads.remove(&done.read).expect("every read is recorded");
    let value = state.registers.get(&key).copied().unwrap_or_default().0;
    write(&Report::Reply(number, done.outcome.map_or(Reply::NotAccepted, |_| Reply::Value(value))));
}

fn handle_requests(
    requests: Res<Requests>,
    rooms: Query<&Room>,
    state: Res<Registers>,
    mut pending: ResMut<Pending>,
) -> Result {
    let room = rooms.single()?;
    while let Ok(request) = requests.0.lock().unwrap().try_recv() {
        match request {
            Request::Run(operation) if operation.action == Action::Read => {
                pending.reads.insert(room.read()?, operation);
            }
            Request::Run(operation) => {
                pending.proposals.insert(room.propose(&operation)?, operation.number);
            }
            Request::ReportState => write(&Report::State(State {
                applied: room.status().applied,
                pending: room.status().pending,
                journal: state.journal.clone(),
                registers: state.registers.iter().map(|(key, register)| (*key, register.0)).collect(),
            })),
        }
    }
    Ok(())
}

fn report_invitation(rooms: Query<&Room>, mut is_reported: Local<bool>) -> Result {
    let room = rooms.single()?;
    if let Some(invitation) = room.invitation()
        && room.status().rendezvous == RendezvousState::Connected
        && !*is_reported
    {
        *is_reported = true;
        write(&Report::Invitation(invitation.to_string()));
    }
    Ok(())
}

fn report_status(rooms: Query<(&Room, &RoomState)>, routes: Query<&Route>, mut last: Local<Option<Status>>) -> Result {
    let (room, state) = rooms.single()?;
    if let RoomState::Failed(error) = state {
        write(&Report::Failed(error.to_string()));
    }
    let status = room.status();
    let Some(node) = status.node else { return Ok(()) };
    let status = Status {
        node,
        leads: status.role == Role::Leader,
        term: status.term,
        voters: status.voters.len(),
        rendezvous: status.rendezvous == RendezvousState::Connected,
        links: status.peers.len(),
        routes: routes.iter().map(|route| route.name().to_owned()).collect(),
    };
    if last.as_ref() != Some(&status) {
        write(&Report::Status(status.clone()));
        *last = Some(status);
    }
    Ok(())
}

fn write(report: &Report) {
    let line = serde_json::to_string(report).unwrap();
    // Writing fails once the test has ended.
    if writeln!(io::stdout(), "{line}").is_err() {
        std::process::exit(0);
    }
}
