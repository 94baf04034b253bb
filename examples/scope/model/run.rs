//! A run: a cluster, what was done to it, and a frame for each step so far.
//!
//! The same set-up and the same acts always give the same frames. So stepping back only looks at an earlier frame, and
//! changing the past runs the cluster again up to there.

use super::{Act, Frame, failure::attempt, frame::Camera, sentence::with_names};
use bevy_quorum::{
    playtest::{Cluster, Conditions, Simulation},
    raft::{Config, Mutant},
};
use serde::{Deserialize, Serialize};
use std::{
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

/// The maximum numbers of events and of acts in a run.
const EVENTS_MAX: u32 = 20_000;
const ACTS_MAX: usize = 1_000;
/// The number of a simulation's last observations that become frames.
const OBSERVED_MAX: u64 = 4_000;
pub const TOO_LONG: &str = "The run ends here: it has reached 20,000 events or 1,000 actions.";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Setup {
    pub nodes: u64,
    pub seed: u64,
    /// As in the paper's figures: each message has one entry, and silent nodes keep their votes.
    pub is_textbook: bool,
}

/// An act, after this number of events.
pub type TimedAct = (u32, Act);

#[derive(Default)]
pub struct Run {
    /// `None` for a simulation, which can't be changed.
    pub setup: Option<Setup>,
    pub acts: Vec<TimedAct>,
    /// Invariant: not empty, and ordered by time.
    pub frames: Vec<Frame>,
    /// Which guarantee the last frame has broken.
    pub verdict: Option<String>,
    /// `None` once a check has failed.
    cluster: Option<Cluster>,
    camera: Arc<Mutex<Camera>>,
    events: u32,
}

impl Run {
    pub fn new(setup: Setup, mutant: Option<Mutant>) -> Self {
        let voters_max = super::NODES_MAX;
        let mut config =
            Config { mutant, voters_max, makes_snapshots: true, mark_entries: 10, tail_bytes: 0, ..Config::default() };
        if setup.is_textbook {
            (config.append_bytes_max, config.silence) = (100, Duration::from_secs(3_600));
        }
        let network =
            Conditions { delay: Duration::from_millis(24), jitter: Duration::from_millis(8), ..Conditions::default() };
        let mut cluster = Cluster::of(setup.nodes).seed(setup.seed).config(config).conditions(network);
        let camera = Arc::<Mutex<Camera>>::default();
        let sentence = format!("{} nodes start as followers, and each waits for a leader.", setup.nodes);
        let (frames, observer) = (vec![Frame { sentence, ..lock(&camera).take(&cluster) }], camera.clone());
        cluster.observe(move |cluster, seen| lock(&observer).observe(cluster, &seen));
        Self { setup: Some(setup), frames, cluster: Some(cluster), camera, ..Self::default() }
    }

    /// Runs up to the last of these acts, or until one is impossible.
    pub fn replay(setup: Setup, mutant: Option<Mutant>, acts: &[TimedAct]) -> Self {
        let mut run = Self::new(setup, mutant);
        let _ = acts.iter().try_for_each(|act| run.act_at(*act));
        run
    }

    /// Runs a seed of the simulator twice: once to find its end, and once to take the last frames.
    pub fn of_simulation(seed: u64, mutant: Option<Mutant>) -> Self {
        let (mut run, total) = (Self::default(), Arc::<AtomicU64>::default());
        let (counter, camera) = (total.clone(), run.camera.clone());
        let _ = attempt(move || {
            Simulation::with(seed, mutant).observed(move |_, _| _ = counter.fetch_add(1, Ordering::Relaxed)).run()
        });
        let mut skipped = total.load(Ordering::Relaxed).saturating_sub(OBSERVED_MAX);
        let observe = move |cluster: &Cluster, seen| match skipped.checked_sub(1) {
            Some(left) => skipped = left,
            None => lock(&camera).observe(cluster, &seen),
        };
        let outcome = attempt(move || Simulation::with(seed, mutant).observed(observe).run());
        run.collect(outcome.err());
        run
    }

    pub fn last(&self) -> &Frame {
        self.frames.last().expect("a run has frames")
    }

    pub fn is_too_long(&self) -> bool {
        self.events >= EVENTS_MAX || self.acts.len() >= ACTS_MAX
    }

    /// Runs until there is a frame with this index. Returns `false` if the run ends before.
    pub fn reach(&mut self, step: usize) -> bool {
        while self.frames.len() <= step && self.advance() {}
        step < self.frames.len()
    }

    /// Carries out an act after the last frame. Returns why that isn't possible.
    pub fn act(&mut self, act: Act) -> Result<(), String> {
        self.act_at((self.events, act))
    }

    pub fn act_at(&mut self, (events, act): TimedAct) -> Result<(), String> {
        while self.events < events && self.advance() {}
        if self.is_too_long() {
            return Err(TOO_LONG.into());
        }
        let mut cluster = self.cluster.take().ok_or("The referee has ended the run. Step back to change it.")?;
        let proposals = self.acts.iter().filter(|(_, act)| matches!(act, Act::Propose(_))).count();
        let mut failure = None;
        match attempt(move || (act.carry_out(&mut cluster, proposals), cluster)) {
            Ok((sentence, cluster)) => {
                let (cluster, mut camera) = (self.cluster.insert(cluster), lock(&self.camera));
                let effects = camera.frames.drain(..).map(|frame| frame.sentence);
                let sentence = [sentence?].into_iter().chain(effects).collect::<Vec<_>>().join(" ");
                camera.frames = vec![Frame { sentence, ..camera.take(cluster) }];
            }
            Err(message) => failure = Some(message),
        }
        self.acts.push((self.events, act));
        self.collect(failure);
        Ok(())
    }

    /// Handles one event, which may give no frame. Returns `false` if there is none.
    fn advance(&mut self) -> bool {
        let is_too_long = self.is_too_long();
        let Some(mut cluster) = self.cluster.take_if(|_| !is_too_long) else { return false };
        let outcome = attempt(move || (cluster.advance(), cluster));
        let has_advanced = !matches!(outcome, Ok((false, _)));
        self.events += u32::from(has_advanced);
        let failure = outcome.map(|(_, cluster)| self.cluster = Some(cluster)).err();
        self.collect(failure);
        has_advanced
    }

    /// Takes the camera's frames. A failure gets a frame of its own.
    fn collect(&mut self, failure: Option<String>) {
        let (events, acts) = (self.events, self.acts.len());
        self.frames.extend(lock(&self.camera).frames.drain(..).map(|frame| Frame { events, acts, ..frame }));
        if let Some(failure) = failure {
            let (sentence, last) =
                ("The referee stops the run.".to_owned(), self.frames.last().cloned().unwrap_or_default());
            self.frames.push(Frame { sentence, is_routine: false, events, acts, ..last });
            self.verdict = Some(with_names(&failure));
        }
    }
}

fn lock(camera: &Mutex<Camera>) -> MutexGuard<'_, Camera> {
    camera.lock().unwrap_or_else(PoisonError::into_inner)
}
