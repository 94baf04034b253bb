//! Builds the game again, and moves the running match to the new build.
//!
//! The players go on until the new build has started once and can read their state. Then they take a snapshot, or the new
//! handlers would run all old commands again.

use super::{
    super::{
        protocol::{Order, Report},
        script::Action,
    },
    players::Players,
    process::Process,
    program::Program,
    terminal::say,
};
use crate::{figures::INTERVAL, settings::BUILD};
use bevy_quorum::inspect::SharedTypes;
use std::{
    error::Error,
    process::Child,
    time::{Duration, Instant, SystemTime},
};

/// How long a new build may take to start, and the players to take a snapshot.
const PATIENCE: Duration = Duration::from_secs(30);

#[derive(Default)]
pub struct Rebuild {
    command: Option<String>,
    pub watches: bool,
    /// What is happening, or how the last attempt has ended.
    pub news: String,
    /// The types of every build that has played in this match. A value keeps its version until it changes.
    played: Vec<SharedTypes>,
    stage: Stage,
    /// When the sources were last looked at, and the latest change then.
    looked_at: Option<Instant>,
    saved_at: Option<SystemTime>,
}

#[derive(Default)]
enum Stage {
    #[default]
    Idle,
    Compiling(Compiler),
    Probing(Program, Process, Instant),
    /// Until every player has the same snapshot, of a later index than this one.
    Saving {
        next: (Program, SharedTypes),
        after: u64,
        since: Instant,
        ask_at: Instant,
    },
    Entering(Instant),
    /// This build needs a new match.
    Offered(Program),
}

/// Dropping this stops the build.
struct Compiler(Child);

impl Drop for Compiler {
    fn drop(&mut self) {
        // These fail only if it has ended.
        let _ = (self.0.kill(), self.0.wait());
    }
}

impl Rebuild {
    pub fn new(command: Option<String>, watches: bool) -> Self {
        Self { command, watches, ..Self::default() }
    }

    pub fn is_busy(&self) -> bool {
        !matches!(self.stage, Stage::Idle | Stage::Offered(_))
    }

    pub fn is_in_use(&self) -> bool {
        self.watches || !self.news.is_empty()
    }

    /// A script fails if its new build has never played.
    pub fn finish(self, players: &mut Players) {
        players.failures.extend((players.is_scripted && matches!(self.stage, Stage::Offered(_))).then_some(self.news));
    }

    /// Records the types of the match's first build.
    pub fn note(&mut self, types: SharedTypes) {
        if self.played.is_empty() {
            self.played.push(types);
        }
    }

    pub fn begin(&mut self, players: &mut Players) {
        if !cfg!(target_os = "linux")
            && let Err(error) = players.program.set_aside()
        {
            return self.give_up(players, &format!("The running program can't be renamed ({error})"));
        }
        let mut command = players.program.build_command(self.command.as_deref());
        self.tell("The game is being built.".into());
        match command.spawn() {
            Ok(child) => self.stage = Stage::Compiling(Compiler(child)),
            Err(error) => {
                self.give_up(players, &format!("{:?} can't start ({error}); check {BUILD}", command.get_program()))
            }
        }
    }

    /// Starts all players in a new room, with the build that is on offer if there is one.
    pub fn new_match(&mut self, players: &mut Players) {
        let offered = match std::mem::replace(&mut self.stage, Stage::Entering(Instant::now())) {
            Stage::Offered(program) => Some(program),
            _ => None,
        };
        self.tell("A new match begins.".into());
        self.played.clear();
        players.forget_room();
        players.restart_all(offered);
    }

    pub fn step(&mut self, players: &mut Players) {
        if self.watches && !self.is_busy() && self.was_saved(&players.program) {
            self.begin(players);
        }
        let stage = std::mem::take(&mut self.stage);
        match self.advance(stage, players) {
            Ok(stage) => self.stage = stage,
            Err(reason) => self.give_up(players, &reason.to_string()),
        }
    }

    fn advance(&mut self, mut stage: Stage, players: &mut Players) -> Result<Stage, Box<dyn Error>> {
        let now = Instant::now();
        Ok(match stage {
            Stage::Compiling(Compiler(ref mut child)) => match child.try_wait()? {
                None => stage,
                Some(status) if status.success() => {
                    let program = Program::open(players.program.path.clone())?;
                    let probe = players.probe(&program)?;
                    Stage::Probing(program, probe, now)
                }
                Some(_) => return Err("The build has failed".into()),
            },
            Stage::Probing(program, mut probe, since) => {
                let (reports, status) = probe.poll();
                match reports.into_iter().find(|report| matches!(report, Report::Types(_))) {
                    Some(Report::Types(types)) => self.judge((program, types), since, players),
                    _ if status.is_some() => return Err("The new build ends as soon as it starts".into()),
                    _ if now < since + PATIENCE => Stage::Probing(program, probe, since),
                    _ => return Err(format!("The new build doesn't report; if it needs features, set {BUILD}").into()),
                }
            }
            Stage::Saving { next, after, since, .. } if players.common_snapshot() > Some(after) => {
                self.switch(next, since, players)
            }
            Stage::Saving { next, since, .. }
                if players.leader().is_none() && 2 * players.running().count() <= players.all.len() =>
            {
                self.tell("Too few players run for a snapshot, so the commands since the last one run again.".into());
                self.switch(next, since, players)
            }
            Stage::Saving { next, since, .. } if now > since + PATIENCE => {
                self.offer(next.0, "its players take no snapshot, for which they need a majority")
            }
            Stage::Saving { after, ref mut ask_at, .. } => {
                if now >= *ask_at && players.running().all(|player| player.figures.snapshot <= after) {
                    players.order_all(&Order::RequestSnapshot);
                    *ask_at = now + 4 * INTERVAL;
                }
                stage
            }
            Stage::Entering(since)
                if players.running().all(|it| it.figures.is_inside) && players.leader().is_some() =>
            {
                self.tell(format!("The players are back after {:.1?}.", now - since));
                Stage::Idle
            }
            // The players' own reports say why.
            Stage::Entering(since) if now > since + 2 * PATIENCE || players.running().next().is_none() => Stage::Idle,
            _ => stage,
        })
    }

    fn judge(&mut self, next: (Program, SharedTypes), since: Instant, players: &mut Players) -> Stage {
        if let Some(conflict) = self.played.iter().find_map(|earlier| next.1.conflict_with(earlier)) {
            return self.offer(next.0, &conflict);
        }

        self.tell("The match moves to the new build.".into());
        Action::GATHER.into_iter().for_each(|action| players.carry_out(action));
        let after = players.all.iter().map(|player| player.figures.commit).max().unwrap_or_default();
        Stage::Saving { next, after, since, ask_at: since }
    }

    fn switch(&mut self, (program, types): (Program, SharedTypes), since: Instant, players: &mut Players) -> Stage {
        self.played.push(types);
        players.restart_all(Some(program));
        Stage::Entering(since)
    }

    fn offer(&mut self, program: Program, reason: &str) -> Stage {
        self.tell(format!("The match stays with the old build: {reason}. Choose New match to play the new one."));
        Stage::Offered(program)
    }

    fn give_up(&mut self, players: &mut Players, reason: &str) {
        self.tell(format!("{reason}. The old build goes on."));
        players.failures.extend(players.is_scripted.then(|| self.news.clone()));
    }

    fn tell(&mut self, news: String) {
        say(&news);
        self.news = news;
    }

    fn was_saved(&mut self, program: &Program) -> bool {
        if self.looked_at.is_some_and(|time| time.elapsed() < INTERVAL) {
            return false;
        }
        let is_first = self.looked_at.replace(Instant::now()).is_none();
        let latest = program.source_times().into_iter().filter(|time| *time <= SystemTime::now()).max();
        if is_first && latest.is_none() {
            self.tell("No source files are known, so none are watched. Start the game with `cargo run`.".into());
        }
        let is_newer = latest > self.saved_at;
        self.saved_at = self.saved_at.max(latest);
        is_newer && !is_first
    }
}
