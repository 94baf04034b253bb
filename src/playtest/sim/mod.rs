//! Randomized simulation: one seed determines a cluster, its clients and all faults, for ten minutes of virtual time.
//!
//! The seed decides the number of members, their settings, and how often each fault happens. Meanwhile, clients swap
//! and read registers, members come and go, and the referee checks every event. Then the faults end. The room must
//! converge and serve every node, and must not lose anything it confirmed.
//!
//! # Modelled faults
//!
//! - **Network**, in each direction: loss, duplication, delay, reordering, cuts, held-back messages. For each pair:
//!   broken connections, which lose the messages in transit.
//! - **Disk**: see `playtest/disk.rs`. Every configuration that may be in force keeps a majority of its stores. Only
//!   simulations that end in a disaster lose more: in those, the survivors must refuse to continue.
//! - **Process**: crashes and restarts with a different clock, pauses of 1 ms to 10 min, clocks at half to double
//!   speed, and hidden tabs that run once a second.
//! - **Members**: joins, leaves, removals, new permissions, new invitations, viewers, witnesses. A hostile viewer sends
//!   any well-formed message.

mod convergence;
mod coverage;
mod faults;
mod history;
mod plan;
mod workload;

use super::{Cluster, trace::Detail};
use crate::raft::{Dice, Moment, Mutant};
pub use coverage::Coverage;
use faults::Recovery;
pub use history::{Action, History, Operation, Reply};
use plan::Plan;
use std::{collections::BTreeSet, time::Duration};
use workload::Workload;

/// A simulated room, its clients and its faults, determined by a seed.
///
/// ```
/// use bevy_quorum::playtest::Simulation;
///
/// let outcome = Simulation::of(7).run();
/// assert!(outcome.coverage.commits > 0);
/// ```
pub struct Simulation {
    plan: Plan,
    dice: Dice,
    cluster: Cluster,
    workload: Workload,
    history: History,
    coverage: Coverage,
    /// How and when each active fault ends.
    recoveries: Vec<(Moment, Recovery)>,
    /// The nodes that are leaving the room.
    leaving: BTreeSet<u64>,
}

/// The result of a simulation in which every check passed.
#[derive(Debug)]
pub struct Outcome {
    /// The clients' operations.
    pub history: History,
    /// The number of events of each kind.
    pub coverage: Coverage,
    /// The virtual time that passed.
    pub elapsed: Duration,
}

impl Simulation {
    /// Creates the simulation for a seed.
    pub fn of(seed: u64) -> Self {
        Self::with(seed, None)
    }

    /// Creates the simulation for a seed, with all nodes making the same mistake.
    pub fn with(seed: u64, mutant: Option<Mutant>) -> Self {
        let mut dice = Dice::new(seed.wrapping_mul(0x2545_f491_4f6c_dd1d));
        let plan = Plan::new(&mut dice);
        let mut config = plan.config.clone();
        config.mutant = mutant;
        let cluster = if plan.formed { Cluster::of(plan.members) } else { Cluster::open() };
        let mut cluster = cluster.seed(seed).config(config).conditions(plan.conditions.clone());
        (cluster.game_latency, cluster.ballast) = (plan.game_latency, plan.ballast);
        cluster.trace.detail = Detail::Off;
        let mut simulation = Self {
            plan,
            dice,
            cluster,
            workload: Workload::default(),
            history: History::default(),
            coverage: Coverage::default(),
            recoveries: Vec::new(),
            leaving: BTreeSet::new(),
        };
        simulation.start_members();
        simulation
    }

    /// Records a detailed trace, which a failure prints. This makes the run slower.
    #[must_use]
    pub fn traced(mut self) -> Self {
        self.cluster.trace.detail = Detail::Decisions;
        self
    }

    /// Has the run [observed](Cluster::observe).
    #[must_use]
    pub fn observed(mut self, observe: impl FnMut(&Cluster, super::Observation) + Send + 'static) -> Self {
        self.cluster.observe(observe);
        self
    }

    /// Runs the whole simulation.
    ///
    /// # Panics
    /// Panics if a [`Check`](super::Check) fails. The message begins with its name.
    pub fn run(mut self) -> Outcome {
        self.run_with_faults();
        if self.plan.disaster && self.lose_majority() {
            self.refuse();
        } else {
            self.recover();
        }
        self.count();
        Outcome { history: self.history, coverage: self.coverage, elapsed: self.cluster.elapsed() }
    }

    fn start_members(&mut self) {
        for node in self.cluster.numbers() {
            self.cluster.set_disk_latency(node, self.plan.disk_latency, self.plan.disk_jitter);
        }
        while (self.cluster.numbers().count() as u64) < self.plan.members {
            let node = self.cluster.join(crate::raft::Permission::Editor);
            self.cluster.set_disk_latency(node, self.plan.disk_latency, self.plan.disk_jitter);
        }
    }

    /// Runs clients and faults at random times.
    fn run_with_faults(&mut self) {
        let end = self.cluster.now + self.plan.duration;
        let mut fault_at = self.after(self.plan.fault_interval);
        let mut operation_at = self.after(self.plan.operation_interval);
        loop {
            let recovery = (0..self.recoveries.len()).min_by_key(|index| self.recoveries[*index].0);
            let recovery_at = recovery.map_or(Moment::NEVER, |index| self.recoveries[index].0);
            let next = recovery_at.min(fault_at).min(operation_at);
            if next > end {
                return self.cluster.run_to(end);
            }
            self.cluster.run_to(next);
            self.collect_outcomes();
            if let Some(index) = recovery.filter(|_| recovery_at == next) {
                let (_, recovery) = self.recoveries.swap_remove(index);
                self.recover_from(recovery);
            } else if next == fault_at {
                fault_at = self.after(self.plan.fault_interval);
                if self.recoveries.len() < self.plan.faults_max {
                    self.inject_fault();
                }
            } else {
                operation_at = self.after(self.plan.operation_interval);
                self.operate();
            }
        }
    }

    /// Returns a random time in the future, after `mean` on average.
    fn after(&mut self, mean: Duration) -> Moment {
        self.cluster.now + self.dice.between(mean / 4, mean * 7 / 4)
    }

    /// Returns a random item.
    fn pick<'a, T>(&mut self, among: &'a [T]) -> Option<&'a T> {
        let index = self.dice.roll() % (among.len() as u64).max(1);
        among.get(usize::try_from(index).expect("a slice's length fits in usize"))
    }

    /// Returns a random node, running or not, whose store isn't destroyed.
    fn random_node(&mut self) -> u64 {
        let nodes: Vec<u64> = self.cluster.numbers().filter(|node| !self.cluster.is_ruined(*node)).collect();
        *self.pick(&nodes).expect("a majority of the stores is left")
    }

    fn count(&mut self) {
        self.collect_outcomes();
        let answered = |operation: &&Operation| operation.answered.is_some();
        let swaps = |operation: &&Operation| matches!(operation.action, Action::Swap(_));
        let operations = self.history.operations.iter();
        let coverage = &mut self.coverage;
        coverage.swaps = operations.clone().filter(swaps).filter(answered).count() as u64;
        coverage.reads = operations.clone().filter(|it| !swaps(it)).filter(answered).count() as u64;
        coverage.open_operations = operations.filter(|it| it.answered.is_none() && !it.refused).count() as u64;
        self.cluster.count(coverage);
    }
}
