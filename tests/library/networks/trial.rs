//! One trial: clients work while faults are injected. Then the faults end, all peers must agree and serve again, and
//! the results are checked.

use crate::{
    clients::Clients,
    faults::Faults,
    invariants,
    party::{Party, Seat},
    peer::State,
};
use std::{
    env,
    io::{self, Read},
    path::PathBuf,
    thread,
    time::{Duration, Instant},
};

/// The first argument of the process that runs a trial. The rest are a [`Plan`].
pub const FLAG: &str = "--trial";
/// The environment variable that names the folder for stores and logs.
pub const FOLDER: &str = "BEVY_QUORUM_TEST_DIR";
/// How long each phase may take.
const TIMEOUT: Duration = Duration::from_secs(90);
/// The interval between requests for the peers' state.
const STATE_INTERVAL: Duration = Duration::from_millis(250);
/// The number of operations that must be answered after the faults.
const ANSWERS_AFTER_MIN: usize = 60;
/// The number of operations per peer that must be answered during the faults.
const ANSWERS_MIN: usize = 60;
/// The minimum number of leaders. If there are fewer, the faults were too mild.
const LEADERS_MIN: usize = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Plan {
    pub peers: usize,
    pub seed: u64,
    /// The number of times each kind of fault happens.
    pub rounds: u32,
}

impl Plan {
    pub fn arguments(self) -> [String; 3] {
        [self.peers.to_string(), self.seed.to_string(), self.rounds.to_string()]
    }

    fn parse(arguments: &[String]) -> Self {
        let [peers, seed, rounds] = arguments else { panic!("{FLAG} takes peers, a seed and rounds") };
        Self { peers: peers.parse().unwrap(), seed: seed.parse().unwrap(), rounds: rounds.parse().unwrap() }
    }
}

pub fn run(arguments: &[String]) {
    let plan = Plan::parse(arguments);
    thread::spawn(end_with_parent);
    let folder = PathBuf::from(env::var_os(FOLDER).unwrap());
    let start = Instant::now();
    let party = Party::start(folder, plan.peers);
    let mut trial = Trial { clients: Clients::new(plan.peers, plan.seed), faults: Faults::new(plan.seed), party };

    trial.run_with_faults(plan.rounds);
    let faults_end = Instant::now();
    trial.faults.end_all(&mut trial.party, &mut trial.clients);
    trial.wait_for_agreement();
    let agreed_after = faults_end.elapsed();
    trial.run_without_faults();
    trial.restart_all();
    let state = trial.wait_for_agreement();

    let check_start = Instant::now();
    invariants::check(&trial.clients.history, &state);
    let (faults, leaders) = (trial.faults.counts().values().sum::<u32>(), trial.party.leaders.len());
    assert!(leaders >= LEADERS_MIN, "there were only {leaders} leaders");
    let restored = trial.party.restored;
    assert!(restored > 0, "no peer restored a snapshot");
    eprintln!(
        "peers={} seed={} operations={} answered={} faults={faults} terms_led={leaders} restored={restored} agreed_after={:.1}s \
         checked_in={:.1}s took={:.0}s",
        plan.peers,
        plan.seed,
        trial.clients.started(),
        trial.clients.answered(),
        agreed_after.as_secs_f64(),
        check_start.elapsed().as_secs_f64(),
        start.elapsed().as_secs_f64(),
    );
}

/// Ends this process, and everything in its namespaces, when its parent closes the pipe to its standard input.
pub fn end_with_parent() {
    // This blocks until the pipe closes, because the parent never writes to it.
    let _ = io::stdin().read(&mut [0]);
    std::process::exit(1);
}

pub struct Trial {
    pub party: Party,
    pub clients: Clients,
    pub faults: Faults,
}

impl Trial {
    /// Runs clients until every kind of fault has happened `rounds` times and enough operations have been answered.
    fn run_with_faults(&mut self, rounds: u32) {
        let deadline = Instant::now() + TIMEOUT * rounds;
        let answers_min = ANSWERS_MIN * self.party.seats.len();
        while !self.faults.have_all_happened(rounds) || self.clients.answered() < answers_min {
            let answered = self.clients.answered();
            assert!(Instant::now() < deadline, "only {answered} answers, after {:?}", self.faults.counts());
            let next = self.faults.update(&mut self.party, &mut self.clients);
            self.run_clients_until(next);
        }
    }

    fn run_without_faults(&mut self) {
        let (before, deadline) = (self.clients.answered(), Instant::now() + TIMEOUT);
        while self.clients.answered() < before + ANSWERS_AFTER_MIN {
            assert!(Instant::now() < deadline, "too few operations are answered after the faults");
            self.run_clients_until(Instant::now() + STATE_INTERVAL);
        }
    }

    /// Kills and restarts all peers while no operation is open, so that their states come from their stores alone.
    fn restart_all(&mut self) {
        self.wait_for_agreement();
        let peers = 0..self.party.seats.len();
        peers.clone().for_each(|peer| self.party.kill(peer));
        peers.for_each(|peer| self.party.restart(peer));
    }

    pub fn run_clients_until(&mut self, end: Instant) {
        while Instant::now() < end {
            let next = self.clients.start_due(&mut self.party);
            if let Some(reply) = self.party.receive(next.min(end)) {
                self.clients.receive(reply);
            }
        }
    }

    /// Stops starting operations and waits until all are answered and all peers are voters with the same state. Returns
    /// that state.
    pub fn wait_for_agreement(&mut self) -> State {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            // The states could otherwise be older than a reply that arrives later in the round.
            let were_all_answered = self.clients.waiting() == 0;
            self.party.request_states();
            let round = Instant::now() + STATE_INTERVAL;
            while let Some(reply) = self.party.receive(round) {
                self.clients.receive(reply);
            }
            if let Some(state) = self.common_state().filter(|_| were_all_answered) {
                return state;
            }
            assert!(Instant::now() < deadline, "the peers still differ: {}", self.differences());
        }
    }

    fn common_state(&self) -> Option<State> {
        let state = self.party.seats[0].state.clone()?;
        let same = self.party.seats.iter().all(|seat| seat.state.as_ref() == Some(&state));
        (same && state.pending == 0 && self.party.is_complete()).then_some(state)
    }

    fn differences(&self) -> String {
        let describe = |(peer, seat): (usize, &Seat)| {
            let state = seat.state.as_ref();
            let state = state.map(|state| (state.applied, state.pending, state.journal.len(), state.journal.last()));
            format!("peer{peer}: applied, pending, journal {state:?}, {:?}", seat.status)
        };
        let all: Vec<String> = self.party.seats.iter().enumerate().map(describe).collect();
        format!("{} clients are waiting; {}", self.clients.waiting(), all.join("; "))
    }
}
