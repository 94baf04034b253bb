//! The players of a playtest, and what can be done to them.

use super::{
    super::{
        PLAYERS_MAX,
        network::Network,
        protocol::{Order, Report, Seat},
        script::Action,
    },
    process::Process,
    program::Program,
    recordings::Recordings,
    terminal::say,
};
use crate::{figures::Figures, settings::StartError};
use bevy_quorum::{prelude::*, signaling::SignalingServer};
use std::{
    collections::BTreeMap,
    env, io,
    net::{Ipv4Addr, SocketAddr},
    process::ExitStatus,
};
use tempfile::TempDir;

/// All players, with their room's server and stores.
pub struct Players {
    /// Dropped first, so that nobody uses the rest any longer.
    pub all: Vec<Player>,
    pub network: Network,
    /// What has gone wrong, for the exit code.
    pub failures: Vec<String>,
    pub program: Program,
    pub is_scripted: bool,
    pub recordings: Option<Recordings>,
    has_room: bool,
    /// The snapshot of the last rebuild, if a player has missed it. New handlers then run its old commands, so its state may
    /// differ until the next one.
    missed_snapshot: Option<u64>,
    invitation: Invitation,
    folder: TempDir,
    _server: SignalingServer,
}

/// One player, over all of its restarts.
#[derive(Default)]
pub struct Player {
    pub number: usize,
    pub process: Option<Process>,
    /// Why it doesn't run.
    pub end: Option<End>,
    /// The last figures of its process.
    pub figures: Figures,
    pub node: Option<NodeId>,
    pub is_cut_off: bool,
    /// Zero unless it has been split off.
    pub group: u8,
    pub is_frozen: bool,
    panic: Option<String>,
}

/// How a player's process has ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum End {
    Killed,
    Quit,
    Crashed(String),
}

impl Players {
    pub fn new(is_scripted: bool, recordings: Option<Recordings>) -> Result<Self, StartError> {
        let server =
            SignalingServer::start((Ipv4Addr::LOCALHOST, 0)).map_err(StartError::system("start its server"))?;
        let invitation = Invitation::new([server.url()], Permission::Editor).expect("the server's address is valid");
        let folder = tempfile::Builder::new().prefix("quorum-playtest-").tempdir();
        let folder = folder.map_err(StartError::system("create a temporary folder"))?;
        let program = env::current_exe().and_then(Program::open).map_err(StartError::system("open its own program"))?;
        let (all, network, failures) = Default::default();
        Ok(Self {
            program,
            all,
            network,
            failures,
            is_scripted,
            recordings,
            has_room: false,
            missed_snapshot: None,
            invitation,
            folder,
            _server: server,
        })
    }

    pub fn running(&self) -> impl Iterator<Item = &Player> {
        self.all.iter().filter(|player| player.process.is_some())
    }

    /// Returns the number of the leader. A frozen one can't say so itself, and one that is cut off may be outdated.
    pub fn leader(&self) -> Option<usize> {
        let latest = self.running().map(|player| (player.figures.term, player.figures.leader)).max()?;
        self.running().find(|player| latest.1.is_some() && player.node == latest.1).map(|player| player.number)
    }

    pub fn order_all(&mut self, order: &Order) {
        self.all.iter_mut().for_each(|player| player.order(order.clone()));
    }

    pub fn carry_out(&mut self, action: Action) {
        let chosen =
            |number: Option<usize>| move |player: &&mut Player| number.is_none_or(|number| number == player.number);
        match action {
            Action::Network(network) => {
                say(&format!("The network is now {}.", network.name()));
                self.network = network;
                self.order_all(&Order::Network(network));
            }
            Action::KillLeader => {
                self.leader().into_iter().for_each(|number| self.all[number - 1].kill(" (the leader)"))
            }
            Action::Kill(number) => self.all[number - 1].kill(""),
            Action::Restart(Some(number)) => self.start(number),
            Action::Restart(None) => (1..=self.all.len()).for_each(|number| {
                if self.all[number - 1].process.is_none() {
                    self.start(number);
                }
            }),
            Action::CutOff(number) => self.all[number - 1].set_cut_off(true),
            Action::Reconnect(number) => {
                self.all.iter_mut().filter(chosen(number)).for_each(|it| it.set_cut_off(false))
            }
            Action::Split(chosen) => {
                let free = (1..=u8::MAX).find(|group| self.all.iter().all(|it| it.group != *group)).unwrap_or_default();
                self.regroup(|player| if chosen >> player.number & 1 == 1 { free } else { player.group });
            }
            Action::Join if self.is_split() => self.regroup(|_| 0),
            Action::Freeze(number) => self.all[number - 1].set_frozen(true),
            Action::Thaw(number) => self.all.iter_mut().filter(chosen(number)).for_each(|it| it.set_frozen(false)),
            Action::Add => self.add(1),
            Action::Join | Action::Rebuild | Action::NewMatch | Action::End => {}
        }
    }

    pub fn is_split(&self) -> bool {
        self.all.iter().any(|player| player.group > 0)
    }

    fn regroup(&mut self, group_of: impl Fn(&Player) -> u8) {
        self.all.iter_mut().for_each(|player| player.group = group_of(player));
        let (is_split, mut groups) = (self.is_split(), BTreeMap::<_, Vec<_>>::new());
        for player in &mut self.all {
            player.order(Order::Group(is_split.then_some(player.group)));
            groups.entry(player.group).or_default().push(player.number.to_string());
        }
        match &Vec::from_iter(groups.into_values().map(|numbers| numbers.join(" ")))[..] {
            [_] => say("The groups are joined."),
            groups => say(&format!("The players are split: {}.", groups.join(" | "))),
        }
    }

    pub fn add(&mut self, count: usize) {
        let numbers = self.all.len() + 1..=PLAYERS_MAX.min(self.all.len() + count);
        self.all.extend(numbers.clone().map(|number| Player { number, ..Player::default() }));
        self.order_all(&Order::Tile(self.all.len()));
        numbers.for_each(|number| self.start(number));
    }

    /// Returns the index of the running players' snapshot, if they all have the same.
    pub fn common_snapshot(&self) -> Option<u64> {
        let indexes = || self.running().map(|player| player.figures.snapshot);
        indexes().min().filter(|index| Some(*index) == indexes().max())
    }

    /// Makes the next processes play in a new room.
    pub fn forget_room(&mut self) {
        self.invitation =
            Invitation::new(self.invitation.rendezvous(), Permission::Editor).expect("it was valid before");
        self.has_room = false;
        self.carry_out(Action::Join);
    }

    /// Starts all players again, so that two builds never meet. Nobody says goodbye, which would change the state.
    pub fn restart_all(&mut self, program: Option<Program>) {
        let is_missed = self.has_room && self.running().count() < self.all.len();
        self.missed_snapshot = self.all.iter().map(|player| player.figures.snapshot).max().filter(|_| is_missed);
        self.all.iter_mut().for_each(|player| player.process = None);
        match self.recordings.as_ref().map(Recordings::set_aside) {
            Some(Ok(path)) => say(&format!("The recording so far is in {}.", path.display())),
            Some(Err(error)) => say(&format!("The recording so far can't be saved: {error}")),
            None => {}
        }
        if let Some(program) = program {
            self.program = program;
        }
        self.carry_out(Action::Restart(None));
    }

    /// Starts a process that only reports its types.
    pub fn probe(&self, program: &Program) -> io::Result<Process> {
        let seat = self.seat(1);
        Process::start(program, |address, token| Seat { is_probe: true, is_scripted: true, ..seat(address, token) })
    }

    fn seat(&self, number: usize) -> impl FnOnce(SocketAddr, u64) -> Seat + use<> {
        let (opens, is_scripted, network) = (number == 1 && !self.has_room, self.is_scripted, self.network);
        let (invitation, folder) = (self.invitation.to_string(), self.folder.path().to_owned());
        move |supervisor, token| Seat {
            number,
            is_scripted,
            is_probe: false,
            supervisor,
            token,
            invitation,
            opens,
            folder,
            recording: None,
            network,
        }
    }

    /// Starts a player's process. If it has one, that is killed first.
    fn start(&mut self, number: usize) {
        self.all[number - 1].kill("");
        let recording = self.recordings.as_mut().map(Recordings::add);
        let seat = self.seat(number);
        let seat = |address, token| Seat { recording, ..seat(address, token) };
        let (tiles, is_split) = (self.all.len(), self.is_split());
        let player = &mut self.all[number - 1];
        *player = Player { number, node: player.node, group: player.group, ..Player::default() };
        match Process::start(&self.program, seat) {
            Ok(process) => {
                say(&format!("{} starts as process {}.", player.name(), process.id()));
                player.process.insert(process).order(Order::Tile(tiles));
                player.order(Order::Group(is_split.then_some(player.group)));
            }
            Err(error) => {
                let failure = format!("{} can't start: {error}", player.name());
                player.end = Some(End::Crashed(error.to_string()));
                self.fail(failure);
            }
        }
    }

    pub fn fail(&mut self, failure: String) {
        if !self.failures.contains(&failure) {
            say(&failure);
            self.failures.push(failure);
        }
    }

    /// Notes the players' figures and ends, and returns their reports. `excuse` says which ends are no failure.
    pub fn poll(&mut self, excuse: impl Fn(ExitStatus) -> bool) -> Vec<(usize, Report)> {
        let (mut all, mut failures) = (Vec::new(), Vec::new());
        for player in &mut self.all {
            let Some((reports, status)) = player.process.as_mut().map(Process::poll) else { continue };
            let counts = |report: &&Report| !(self.missed_snapshot.is_some() && matches!(report, Report::Diverged));
            failures.extend(reports.iter().filter(counts).filter_map(|report| player.note(report)));
            all.extend(reports.into_iter().map(|report| (player.number, report)));
            failures.extend(status.and_then(|status| player.note_end(status, excuse(status))));
        }
        self.missed_snapshot = self.missed_snapshot.filter(|missed| self.common_snapshot() <= Some(*missed));
        self.has_room |= self.all.iter().any(|player| player.figures.is_inside);
        failures.into_iter().for_each(|failure| self.fail(failure));
        all
    }
}

impl Player {
    pub fn name(&self) -> String {
        crate::name(self.number)
    }

    pub fn order(&mut self, order: Order) {
        self.process.iter_mut().zip([order]).for_each(|(process, order)| process.order(order));
    }

    fn kill(&mut self, role: &str) {
        if self.process.take().is_some() {
            say(&format!("{}{role} is killed.", self.name()));
            self.end = Some(End::Killed);
        }
    }

    fn set_cut_off(&mut self, is_cut_off: bool) {
        if self.process.is_some() && std::mem::replace(&mut self.is_cut_off, is_cut_off) != is_cut_off {
            say(&format!("{} is {}.", self.name(), if is_cut_off { "cut off" } else { "connected again" }));
            self.order(Order::CutOff(is_cut_off));
        }
    }

    fn set_frozen(&mut self, is_frozen: bool) {
        if self.process.is_some() && std::mem::replace(&mut self.is_frozen, is_frozen) != is_frozen {
            say(&format!("{} {}.", self.name(), if is_frozen { "is frozen" } else { "draws frames again" }));
            self.order(Order::Freeze(is_frozen));
        }
    }

    /// Returns a failure, if the report is one.
    fn note(&mut self, report: &Report) -> Option<String> {
        match report {
            Report::Figures(figures) => {
                if figures.is_leader && (!self.figures.is_leader || self.figures.term != figures.term) {
                    say(&format!("{} leads in term {}.", self.name(), figures.term.in_branch()));
                }
                if let Some(branch) = figures.branch().filter(|branch| Some(branch) != self.figures.branch().as_ref()) {
                    say(&format!("{} is on {branch}.", self.name()));
                }
                (self.figures, self.node) = ((**figures).clone(), figures.node.or(self.node));
                let problem = figures.problem.as_ref().filter(|_| figures.has_failed)?;
                return Some(format!("The room of {} has failed: {problem}", self.name()));
            }

            Report::Diverged => {
                return Some(format!("The states differ: {} has noticed that during the game.", self.name()));
            }
            // The game may survive it, as it does the panic of a handler.
            Report::Panic(message) if self.panic.is_none() => {
                self.panic = Some(format!("panicked: {message}"));
                return Some(format!("{} panicked: {message}", self.name()));
            }
            _ => {}
        }
        None
    }

    fn note_end(&mut self, status: ExitStatus, is_excused: bool) -> Option<String> {
        let reason = self.panic.clone().unwrap_or_else(|| format!("has ended too early, with {status}"));
        let failure = format!("{} {reason}", self.name());
        (self.process, self.end) =
            (None, Some(if is_excused || status.success() { End::Quit } else { End::Crashed(reason) }));
        (!is_excused).then_some(failure)
    }
}
