//! The run that is shown, and the person's place in it.

use super::{
    Act, Frame, STORIES, Setup,
    failure::attempt,
    link::{Link, OTHER_VERSION, bug_named},
    run::{Run, TOO_LONG, TimedAct},
    stories::Chapter,
};
use bevy::ecs::resource::Resource;
use bevy_quorum::{playtest::Simulation, raft::Mutant};
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The number of heartbeats and answers that one step skips at most.
const SKIPPED_MAX: usize = 300;
/// The number of seeds in which a bug is looked for.
const SEEDS_MAX: u64 = 300;

/// Where a run comes from.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Source {
    Story(u8),
    Free(Setup, Vec<TimedAct>),
    Simulation(u64),
}

#[derive(Resource)]
pub struct Session {
    pub source: Source,
    pub bug: Option<Mutant>,
    pub run: Run,
    pub chapters: Vec<Chapter>,
    /// The index of the frame that is shown.
    pub step: usize,
    /// Invariant: between the time of that frame and of the next one.
    pub time: Duration,
    /// While playing, the step at which to pause.
    plays_until: Option<usize>,
    /// The next seed to try, while one that fails is looked for.
    pub search: Option<u64>,
    pub notice: Option<String>,
}

impl Session {
    pub fn new(source: Source, bug: Option<Mutant>) -> Self {
        let (run, chapters) = match &source {
            Source::Story(number) => STORIES[usize::from(*number)].tell(bug),
            Source::Free(setup, acts) => (Run::replay(*setup, bug, acts), Vec::new()),
            Source::Simulation(seed) => (Run::of_simulation(*seed, bug), Vec::new()),
        };
        let step = if chapters.is_empty() { run.frames.len() - 1 } else { 0 };
        let time = run.frames[step].time;
        Self { source, bug, run, chapters, step, time, plays_until: None, search: None, notice: None }
    }

    /// Opens a link. If that isn't possible, shows the first story and says why.
    pub fn from_link(text: &str) -> Self {
        let opened = Link::read(text).and_then(|Link { source, bug, step, time }| {
            let mut session = Self::new(source, bug.as_deref().map(bug_named).transpose().map_err(|_| OTHER_VERSION)?);
            (session.go_to(step as usize) && session.time == time).then_some(session).ok_or(OTHER_VERSION)
        });
        opened.unwrap_or_else(|problem| Self { notice: Some(problem.into()), ..Self::new(Source::Story(0), None) })
    }

    pub fn link(&self) -> String {
        let bug = self.bug.map(|bug| bug.name().to_owned());
        Link { source: self.source.clone(), bug, step: self.step as u32, time: self.frame().time }.write()
    }

    pub fn frame(&self) -> &Frame {
        &self.run.frames[self.step]
    }

    /// Returns which guarantee is broken at this step.
    pub fn verdict(&self) -> Option<&str> {
        self.run.verdict.as_deref().filter(|_| self.step + 1 == self.run.frames.len())
    }

    /// Returns the number and the text of the chapter that this step belongs to.
    pub fn chapter(&self) -> Option<(usize, &'static str)> {
        let number =
            self.chapters.partition_point(|it| it.last_step < self.step).min(self.chapters.len().checked_sub(1)?);
        Some((number, self.chapters[number].text))
    }

    /// Returns the step at which the story pauses next, unless it is over.
    pub fn next_stop(&self) -> Option<usize> {
        self.chapters.iter().map(|chapter| chapter.last_step).find(|last| *last > self.step)
    }

    pub fn is_playing(&self) -> bool {
        self.plays_until.is_some()
    }

    /// Pauses, or plays to the end of the chapter or for ever.
    pub fn toggle(&mut self) {
        (self.plays_until, self.notice) = ((!self.is_playing()).then(|| self.next_stop().unwrap_or(usize::MAX)), None);
    }

    /// Lets time pass, if the run is playing.
    pub fn play(&mut self, passed: Duration) {
        let Some(last) = self.plays_until else { return };
        self.time += passed;
        while self.step < last && self.run.reach(self.step + 1) {
            if self.run.frames[self.step + 1].time > self.time {
                return;
            }
            self.step += 1;
        }
        self.go_to(last.min(self.step + 1));
    }

    /// Pauses at a step. Returns `false` if the run ends before it.
    pub fn go_to(&mut self, step: usize) -> bool {
        let exists = self.run.reach(step);
        self.step = step.min(self.run.frames.len() - 1);
        (self.time, self.plays_until) = (self.frame().time, None);
        self.notice = (!exists && self.run.is_too_long()).then(|| TOO_LONG.into());
        exists
    }

    /// Goes one step forward or back.
    pub fn step_by(&mut self, direction: isize, skips_heartbeats: bool) {
        for _ in 0..SKIPPED_MAX {
            if !(self.go_to(self.step.saturating_add_signed(direction)) && skips_heartbeats && self.frame().is_routine)
            {
                break;
            }
        }
    }

    /// Changes the run at this step. What followed is gone, and so is the story.
    pub fn act(&mut self, act: Act) {
        let Some(setup) = self.run.setup else {
            return self.notice = Some("A run of the simulator can't be changed. Start a story or a free run.".into());
        };
        let mut run = Run::replay(setup, self.bug, &self.run.acts[..self.frame().acts]);
        self.notice = run.act_at((self.frame().events, act)).err();
        if self.notice.is_none() {
            (self.source, self.chapters) = (Source::Free(setup, run.acts.clone()), Vec::new());
            (self.step, self.time, self.run) = (run.frames.len() - 1, run.last().time, run);
            self.plays_until = self.plays_until.and(Some(usize::MAX));
        }
    }

    /// Tries the next seed of a search, and opens it if it fails.
    pub fn continue_search(&mut self) {
        let (Some(seed), bug) = (self.search, self.bug) else { return };
        self.search = Some(seed + 1).filter(|next| *next < SEEDS_MAX);
        if attempt(move || Simulation::with(seed, bug).run()).is_err() {
            *self = Self::new(Source::Simulation(seed), bug);
        } else if self.search.is_none() {
            self.notice = Some(format!("None of {SEEDS_MAX} seeds fails. This bug needs a rarer order of events."));
        }
    }
}
