//! openraft 0.10 on a single-threaded runtime, with minimal stores in memory.

mod network;
mod store;

use crate::{
    contender::{Contender, Load, Stuck, Wire},
    machine::{Machine, Supply},
};
use bytes::Bytes;
use futures_util::{
    StreamExt,
    future::{Either, select},
    stream::BoxStream,
};
use network::{Network, Router};
use openraft::{
    Config, OptionalSend, RaftTypeConfig, SnapshotPolicy,
    async_runtime::watch::WatchReceiver,
    raft::{WriteOption, responder::Responder},
};
use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeSet,
    fmt,
    pin::pin,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
    time::Duration,
};
use store::{Log, State};
use tokio::{runtime::Runtime, sync::Notify};

/// Standard Raft: at most one leader per term.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Types;

impl RaftTypeConfig for Types {
    type D = Command;
    type R = ();
    type NodeId = u64;
    type Node = ();
    type Term = u64;
    type LeaderId = openraft::impls::leader_id_std::LeaderId<u64, u64>;
    type Vote = openraft::Vote<Self::LeaderId>;
    type Membership = openraft::impls::Membership<u64, ()>;
    type MembershipEdit = openraft::impls::ChangeMembers<u64, ()>;
    type Payload = openraft::EntryPayload<Command, Self::Membership>;
    type Entry = openraft::Entry<<Self::LeaderId as openraft::vote::RaftLeaderId>::Committed, Self::Payload>;
    type Responder<T: OptionalSend + 'static> = Counter;
    type Batch<T: OptionalSend + 'static> = openraft::impls::InlineBatch<T>;
    type AsyncRuntime = openraft::TokioRuntime;
    type ErrorSource = openraft::impls::BoxedErrorSource;
}

type Raft = openraft::Raft<Types, State>;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Command(Bytes);

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes", self.0.len())
    }
}

/// The pause between checks of a condition.
const POLL: Duration = Duration::from_millis(1);

/// A cluster is stuck if no node applies a command for this long.
const STUCK_AFTER: Duration = Duration::from_secs(5);

/// The settings to try.
#[derive(Clone, Copy, Debug)]
pub struct Settings {
    /// Sends appends without waiting for the previous response.
    stream: bool,
    /// Passes commands in batches instead of one by one.
    batch: bool,
}

pub struct OpenRaft {
    runtime: Runtime,
    router: Router,
    settings: Settings,
    rafts: Vec<Raft>,
    states: Vec<State>,
    leader: usize,
    supply: Supply,
}

impl Contender for OpenRaft {
    const NAME: &'static str = "openraft";
    const SETTINGS: &'static [Settings] = &[
        Settings { stream: false, batch: false },
        Settings { stream: false, batch: true },
        Settings { stream: true, batch: false },
        Settings { stream: true, batch: true },
    ];
    type Settings = Settings;

    fn start(nodes: usize, settings: Settings, wire: Wire) -> Self {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build().expect("a runtime");
        let router = Router::new(nodes, wire);
        let states: Vec<State> = (0..nodes).map(|_| State::default()).collect();
        let rafts = runtime.block_on(start_cluster(&router, &states, settings));
        Self { runtime, router, settings, rafts, states, leader: 0, supply: Supply::default() }
    }

    fn run(&mut self, load: Load) -> Result<(), Stuck> {
        let (raft, supply) = (&self.rafts[self.leader], &mut self.supply);
        self.runtime.block_on(unless_stuck(&self.states, async {
            if self.settings.batch { propose_many(raft, supply, load).await } else { propose(raft, supply, load).await }
        }))
    }

    fn catch_up(&mut self, node: usize, applied: u64) -> Result<(), Stuck> {
        let state = &self.states[node];
        self.runtime.block_on(unless_stuck(&self.states, async {
            while state.machine().applied() < applied {
                state.applied().await;
            }
            Ok(())
        }))
    }

    fn leader(&self) -> usize {
        self.leader
    }

    fn cut(&mut self, node: usize) {
        self.router.cut(node);
    }

    fn heal(&mut self) {
        self.router.heal();
    }

    fn append_uncommitted(&mut self, commands: u64, bytes: usize) {
        let raft = &self.rafts[self.leader];
        self.runtime.block_on(async {
            let before = last_index(raft);
            for _ in 0..commands {
                raft.client_write_ff(Command(self.supply.next(bytes).into()), None).await.expect("the node is running");
            }
            while last_index(raft) < before + commands {
                tokio::time::sleep(POLL).await;
            }
        });
    }

    fn depose(&mut self) {
        let (old, new) = (self.leader, (self.leader + 1) % self.rafts.len());
        let raft = &self.rafts[new];
        self.runtime.block_on(async {
            while raft.current_leader().await != Some(new as u64) {
                raft.trigger().elect(true).await.expect("the node is running");
                tokio::time::sleep(POLL * 50).await;
            }
            until_acknowledged(raft).await;
        });
        assert_ne!(old, new);
        self.leader = new;
    }

    fn machines(&self) -> Vec<Machine> {
        self.states.iter().map(State::machine).collect()
    }

    fn wire_bytes(&self) -> u64 {
        self.router.bytes()
    }

    fn leader_allocations(&self) -> Option<u64> {
        None
    }
}

impl Drop for OpenRaft {
    fn drop(&mut self) {
        self.runtime.block_on(async {
            for raft in &self.rafts {
                raft.shutdown().await.expect("a clean shutdown");
            }
        });
    }
}

/// Starts the nodes and waits until the first of them leads.
async fn start_cluster(router: &Router, states: &[State], settings: Settings) -> Vec<Raft> {
    let config = Config {
        heartbeat_interval: 100,
        election_timeout_min: 2_000,
        election_timeout_max: 4_000,
        max_payload_entries: 4_096,
        snapshot_policy: SnapshotPolicy::Never,
        enable_pre_vote: Some(true),
        ..Config::default()
    };
    let config = Arc::new(config.validate().expect("valid settings"));
    let mut rafts = Vec::new();
    for (node, state) in states.iter().enumerate() {
        let links = Network::factory(router.clone(), node, settings.stream);
        let raft = Raft::new(node as u64, config.clone(), links, Log::default(), state.clone()).await;
        rafts.push(raft.expect("the node can start"));
    }
    router.connect(&rafts);
    let voters: BTreeSet<u64> = (0..rafts.len() as u64).collect();
    rafts[0].initialize(voters).await.expect("a new cluster");
    until_acknowledged(&rafts[0]).await;
    rafts
}

fn last_index(raft: &Raft) -> u64 {
    raft.metrics().borrow_watched().last_log_index.unwrap_or(0)
}

/// A leader refuses commands until a majority has acknowledged it.
async fn until_acknowledged(leader: &Raft) {
    while leader.metrics().borrow_watched().last_quorum_acked.is_none() {
        tokio::time::sleep(POLL).await;
    }
}

/// Proposes commands one by one and counts them when they are applied.
async fn propose(raft: &Raft, supply: &mut Supply, load: Load) -> Result<(), Stuck> {
    let applied = Arc::new(Applied::default());
    for number in 0..load.commands {
        if number >= load.window {
            applied.wait_for(number + 1 - load.window).await;
        }
        let command = Command(supply.next(load.bytes).into());
        raft.client_write_ff(command, Some(Counter(applied.clone()))).await.expect("the node is running");
    }
    applied.wait_for(load.commands).await;
    Ok(())
}

/// Proposes commands in batches of half a window, so that one is in flight while the next is created.
async fn propose_many(raft: &Raft, supply: &mut Supply, load: Load) -> Result<(), Stuck> {
    let half = load.window.div_ceil(2);
    let mut in_flight = None;
    let mut left = load.commands;
    while left > 0 {
        let count = half.min(left);
        left -= count;
        let commands = (0..count).map(|_| Command(supply.next(load.bytes).into()));
        let responses = raft.client_write_many(commands, WriteOption::default()).await.expect("the node is running");
        let previous = if load.window == 1 { Some(responses) } else { in_flight.replace(responses) };
        wait_for_all(previous).await?;
    }
    wait_for_all(in_flight).await
}

async fn wait_for_all<T, E, F>(responses: Option<BoxStream<'_, Result<Result<T, E>, F>>>) -> Result<(), Stuck> {
    let Some(mut responses) = responses else { return Ok(()) };
    while let Some(response) = responses.next().await {
        // A deposed leader drops its commands.
        response.ok().and_then(Result::ok).ok_or(Stuck)?;
    }
    Ok(())
}

/// Runs `work`, but gives up once no more commands are applied.
async fn unless_stuck(states: &[State], work: impl Future<Output = Result<(), Stuck>>) -> Result<(), Stuck> {
    let applied = || states.iter().map(|state| state.machine().applied()).sum::<u64>();
    let mut work = pin!(work);
    loop {
        let before = applied();
        match select(&mut work, pin!(tokio::time::sleep(STUCK_AFTER))).await {
            Either::Left((result, _)) => return result,
            Either::Right(_) if applied() == before => return Err(Stuck),
            Either::Right(_) => {}
        }
    }
}

/// Counts applied commands and wakes the task that waits for a number of them.
#[derive(Default)]
struct Applied {
    count: AtomicU64,
    goal: AtomicU64,
    reached: Notify,
}

impl Applied {
    async fn wait_for(&self, count: u64) {
        self.goal.store(count, Relaxed);
        while self.count.load(Relaxed) < count {
            self.reached.notified().await;
        }
    }
}

/// A responder that only counts.
pub struct Counter(Arc<Applied>);

impl<T: OptionalSend + 'static> Responder<Types, T> for Counter {
    fn on_complete(self, _: T) {
        let count = self.0.count.load(Relaxed) + 1;
        self.0.count.store(count, Relaxed);
        if count == self.0.goal.load(Relaxed) {
            self.0.reached.notify_one();
        }
    }
}
