//! The supervisor: it starts the players, follows the script or its buttons, and ends the playtest.

mod comparison;
mod players;
mod process;
mod program;
mod rebuild;
mod recordings;
mod terminal;
mod views;
#[cfg(feature = "window")]
mod window;

use super::{
    protocol::{Order, Report},
    script::{Action, Script},
};
use crate::settings::{Plan, StartError};
use bevy::prelude::App;
use comparison::{Comparison, Verdict};
use players::{End, Players};
use rebuild::Rebuild;
use recordings::Recordings;
use signal_hook::consts::signal;
use std::{
    process::ExitStatus,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    thread,
    time::{Duration, Instant},
};
use terminal::say;

#[cfg(unix)]
const END_SIGNALS: &[i32] = &[signal::SIGINT, signal::SIGTERM, signal::SIGHUP];
#[cfg(not(unix))]
const END_SIGNALS: &[i32] = &[signal::SIGINT, signal::SIGTERM];
const STEP_INTERVAL: Duration = Duration::from_millis(20);
/// How long a playtest that ends by itself waits for its players to enter the room, and for a leader to kill.
const PATIENCE: Duration = Duration::from_secs(90);
/// How long the game goes on after the last action of a script.
const AFTERMATH: Duration = Duration::from_secs(3);
/// How long players may take to leave the room at the end.
const QUIT_TIMEOUT: Duration = Duration::from_secs(10);

struct Supervisor {
    players: Players,
    rebuild: Rebuild,
    script: Option<Script>,
    launched: Instant,
    stepped_at: Instant,
    /// When all players had entered the room.
    began: Option<Instant>,
    /// How long after that the playtest ends, unless the script has steps left.
    duration: Option<Duration>,
    /// Whether the players have windows, once the first has said so.
    has_windows: Option<bool>,
    comparison: Option<Comparison>,
    verdict: Option<Verdict>,
    /// Whether the comparison is the last one, and whether the playtest is over.
    is_ending: bool,
    is_over: bool,
    is_interrupted: Arc<AtomicBool>,
    #[cfg(feature = "window")]
    log: crate::panels::Log,
}

/// Runs the playtest, and ends the process.
pub fn supervise(game: &App, plan: Plan) -> Result<(), StartError> {
    #[cfg(feature = "window")]
    let may_open_window = !game.is_plugin_added::<bevy::winit::WinitPlugin>();
    #[cfg(feature = "window")]
    if !may_open_window && plan.script.is_none() {
        return Err(StartError::TooLate);
    }
    #[cfg(not(feature = "window"))]
    let _ = game;
    let mut supervisor = Supervisor::start(plan)?;
    supervisor.run_while(|supervisor| supervisor.has_windows.is_none());
    #[cfg(feature = "window")]
    if may_open_window && supervisor.has_windows == Some(true) && !supervisor.is_over {
        window::run(supervisor);
    }
    supervisor.run_while(|_| true);
    std::process::exit(supervisor.finish())
}

impl Supervisor {
    fn start(Plan { players: count, script, recording, build, watches }: Plan) -> Result<Self, StartError> {
        let recordings = recording.map(Recordings::new).transpose()?;
        let is_interrupted = Arc::default();
        for &signal in END_SIGNALS {
            signal_hook::flag::register(signal, Arc::clone(&is_interrupted))
                .map_err(StartError::system("handle Ctrl+C"))?;
        }
        let mut players = Players::new(script.is_some(), recordings)?;
        players.add(count);
        Ok(Self {
            players,
            duration: script.as_ref().map(|_| Duration::ZERO),
            script,
            rebuild: Rebuild::new(build, watches),
            launched: Instant::now(),
            stepped_at: Instant::now(),
            began: None,
            has_windows: None,
            comparison: None,
            verdict: None,
            is_ending: false,
            is_over: false,
            is_interrupted,
            #[cfg(feature = "window")]
            log: crate::panels::Log::default(),
        })
    }

    fn run_while(&mut self, condition: fn(&Self) -> bool) {
        while !self.is_over && condition(self) {
            self.step();
            thread::sleep(STEP_INTERVAL);
        }
    }

    fn step(&mut self) {
        let passed = std::mem::replace(&mut self.stepped_at, Instant::now()).elapsed();
        self.take_reports();
        let has_restartable = self.players.all.iter().any(|player| match player.end {
            // The next build may mend what this one has broken.
            Some(End::Crashed(_)) => self.rebuild.is_in_use() && self.began.is_some() && self.duration.is_none(),
            _ => player.end == Some(End::Killed),
        });
        let is_deserted = self.players.running().next().is_none() && !has_restartable;
        self.is_over |= is_deserted || self.is_interrupted.load(Ordering::Relaxed);
        match self.began {
            _ if self.is_over => return,
            None => self.wait_for_players(),
            // The script's clock stands still meanwhile.
            Some(began) if self.rebuild.is_busy() => self.began = Some(began + passed),
            Some(began) => self.follow_script(began.elapsed()),
        }
        if self.began.is_some() && self.comparison.is_none() {
            self.rebuild.step(&mut self.players);
        }
        if let Some(verdict) = self.comparison.as_mut().and_then(|comparison| comparison.step(&mut self.players)) {
            if verdict.is_good || (verdict.index.is_none() && !self.is_ending) {
                say(&verdict.text);
            } else {
                self.players.fail(verdict.text.clone());
            }
            (self.comparison, self.verdict, self.is_over) = (None, Some(verdict), self.is_ending);
        }
    }

    fn take_reports(&mut self) {
        // Ctrl+C reaches the players too. In a playtest that ends by itself, one that quits would escape the comparison.
        let may_quit = self.is_over || self.duration.is_none();
        let excuse = |status: ExitStatus| (status.success() && may_quit) || self.is_interrupted.load(Ordering::Relaxed);
        for (player, report) in self.players.poll(excuse) {
            match report {
                Report::Started { has_window } => _ = self.has_windows.get_or_insert(has_window),
                Report::Types(types) => self.rebuild.note(types),
                Report::EndAfter(duration) => self.duration = self.duration.max(Some(duration)),
                Report::Shown(values, is_last) => {
                    self.comparison.iter_mut().for_each(|it| it.views.answer(player, &values, is_last))
                }
                Report::Digest(index, digest) => {
                    self.comparison.iter_mut().for_each(|it| it.answer(player, index, digest.clone()))
                }
                #[cfg(feature = "window")]
                Report::Figures(figures) => self.log.add(&figures.log),
                _ => {}
            }
        }
    }

    fn wait_for_players(&mut self) {
        let mut outside = self.players.running().filter(|it| !it.figures.is_inside && !it.figures.has_failed);
        let Some(player) = outside.next() else {
            say("The players are in the room.");
            return self.began = Some(Instant::now());
        };
        // People may take their time in a game's menu.
        if self.duration.is_some() && self.launched.elapsed() > PATIENCE {
            let problem = player.figures.problem.as_deref().unwrap_or("it draws no frames");
            let failure = format!("{} hasn't entered the room within {PATIENCE:?}: {problem}", player.name());
            drop(outside);
            self.players.fail(failure);
            self.is_over = true;
        }
    }

    fn follow_script(&mut self, now: Duration) {
        while let Some(Script(steps)) = &mut self.script
            && let Some(&(time, action)) = steps.front()
        {
            let lacks_leader = action == Action::KillLeader && self.players.leader().is_none();
            if now < time || (lacks_leader && now < time + PATIENCE) {
                return;
            }
            if lacks_leader {
                self.players.fail(format!("There has been no leader to kill for {PATIENCE:?}."));
            }
            steps.pop_front();
            self.carry_out(action);
            self.duration = self.duration.max(Some(if action == Action::End { now } else { now + AFTERMATH }));
            if self.rebuild.is_busy() {
                return;
            }
        }
        if self.duration.is_some_and(|duration| now >= duration) && !self.is_ending {
            self.is_ending = true;
            self.compare();
        }
    }

    fn carry_out(&mut self, action: Action) {
        #[cfg(feature = "window")]
        if action == Action::NewMatch {
            self.log = crate::panels::Log::default();
        }
        match action {
            Action::Rebuild => self.rebuild.begin(&mut self.players),
            Action::NewMatch => self.rebuild.new_match(&mut self.players),
            _ => self.players.carry_out(action),
        }
    }

    /// Everybody who runs has to answer, so nobody stays apart, cut off or frozen.
    fn compare(&mut self) {
        Action::GATHER.into_iter().for_each(|action| self.players.carry_out(action));
        (self.comparison, self.verdict) = (Some(Comparison::new()), None);
    }

    /// Lets the players leave, saves the recording, and returns the exit code.
    fn finish(mut self) -> i32 {
        std::mem::take(&mut self.rebuild).finish(&mut self.players);
        let verdict = self.verdict.take().filter(|_| self.is_ending);
        if self.duration.is_some() && verdict.is_none() && self.players.failures.is_empty() {
            self.players.fail("The playtest has ended before the states were compared.".into());
        }
        self.players.order_all(&Order::Freeze(false));
        self.players.order_all(&Order::Quit(verdict.and_then(|verdict| verdict.index)));
        let end = Instant::now() + QUIT_TIMEOUT;
        while self.players.running().next().is_some() && Instant::now() < end {
            self.take_reports();
            thread::sleep(STEP_INTERVAL);
        }
        self.players.all.clear();
        if let Some(recordings) = self.players.recordings.take() {
            let path = &recordings.target;
            match recordings.finish() {
                Ok(()) => say(&format!("The recording is in {0}. Watch it with QUORUM_REPLAY={0}.", path.display())),
                Err(error) => self.players.fail(format!("The recording {} can't be saved: {error}", path.display())),
            }
        }
        self.players
            .failures
            .first()
            .into_iter()
            .for_each(|failure| say(&format!("The playtest has failed. {failure}")));
        i32::from(!self.players.failures.is_empty())
    }
}
