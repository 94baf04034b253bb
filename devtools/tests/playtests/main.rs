//! Playtests with real processes. This executable is also their game, so list each test in `main`.
#![allow(clippy::unwrap_used)]

mod editions;
mod game;

use bevy::prelude::AppExit;
use editions::*;
use libtest_mimic::{Arguments, Trial};
use std::{
    env, fs,
    io::{self, BufRead, BufReader},
    path::Path,
    process::{Child, Command, ExitCode},
    sync::mpsc::{Receiver, RecvTimeoutError, channel},
    thread,
    time::{Duration, Instant},
};
use tempfile::TempDir;

/// Only a failing test waits this long.
const TIMEOUT: Duration = Duration::from_secs(150);

fn main() -> ExitCode {
    if let Ok(kind) = env::var("GAME") {
        let exit = if kind.ends_with(".rs") { editions::run(&kind) } else { game::run(&kind) };
        return if let AppExit::Error(code) = exit { code.get().into() } else { ExitCode::SUCCESS };
    }
    macro_rules! tests {
        ($($test:ident,)*) => {
            vec![$(Trial::test(stringify!($test), || {
                $test();
                Ok(())
            })),*]
        };
    }
    let mut trials = tests! {
        a_script_kills_restarts_and_adds_players_and_all_agree,
        the_network_cuts_and_freezes_reach_the_players,
        split_groups_go_on_apart_and_agree_once_they_are_joined,
        different_states_fail_the_script,
        a_hero_that_sinks_out_of_the_others_sight_fails_the_script,
        a_panic_is_shown_under_its_players_name,
        a_handler_that_panics_and_a_player_that_quits_fail_the_script,
        without_a_variable_the_plugin_does_nothing,
        mistakes_in_the_variables_start_nothing,
        a_playtest_is_recorded_and_replayed_by_the_same_build_only,
    };
    if cfg!(target_os = "linux") {
        trials.extend(tests! {
            nothing_outlives_a_killed_supervisor,
            a_rebuild_keeps_the_match_and_runs_no_old_command_again,
            after_a_failed_build_the_old_one_goes_on,
            a_changed_type_without_a_migration_needs_a_new_match,
            saving_a_file_starts_a_rebuild_even_after_all_players_have_crashed,
        });
    }
    libtest_mimic::run(&Arguments::from_args(), trials).exit_code()
}

/// The game's process, with a folder for its temporary files. Dropping it kills the process.
struct Run {
    child: Child,
    lines: Receiver<String>,
    printed: Vec<String>,
    folder: TempDir,
}

impl Run {
    fn start(kind: &str, variables: &[(&str, &str)]) -> Self {
        Self::of(&mut Command::new(env::current_exe().unwrap()), kind, variables)
    }

    fn of(command: &mut Command, kind: &str, variables: &[(&str, &str)]) -> Self {
        let ((output, input), folder) = (io::pipe().unwrap(), tempfile::tempdir().unwrap());
        command.env("GAME", kind).env("TMPDIR", folder.path()).env("NO_COLOR", "1").envs(variables.iter().copied());
        let child = command.stdout(input.try_clone().unwrap()).stderr(input).spawn().unwrap();
        let (sender, lines) = channel();
        thread::spawn(move || {
            BufReader::new(output).lines().map_while(Result::ok).try_for_each(|line| sender.send(line))
        });
        Self { child, lines, printed: Vec::new(), folder }
    }

    /// Returns the next line, or `None` once the process has ended.
    fn next(&mut self, end: Instant) -> Option<&String> {
        match self.lines.recv_timeout(end.saturating_duration_since(Instant::now())) {
            Ok(line) if Instant::now() < end => self.printed.push(line),
            Err(RecvTimeoutError::Disconnected) => return None,
            _ => panic!("it doesn't end: {:#?}", self.printed),
        }
        self.printed.last()
    }

    fn wait_for(&mut self, text: &str) {
        let end = Instant::now() + TIMEOUT;
        while !self.next(end).unwrap_or_else(|| panic!("it ends without {text:?}")).contains(text) {}
    }

    /// Waits for the end, and checks the exit code and that these texts were printed in this order.
    #[track_caller]
    fn ends(mut self, code: i32, texts: &[&str]) -> Vec<String> {
        let end = Instant::now() + TIMEOUT;
        while self.next(end).is_some() {}
        let printed = std::mem::take(&mut self.printed);
        assert_eq!(self.child.wait().unwrap().code(), Some(code), "{printed:#?}");
        let mut lines = printed.iter();
        texts.iter().for_each(|text| assert!(lines.any(|line| line.contains(text)), "no {text:?} in {printed:#?}"));
        assert_eq!(fs::read_dir(self.folder.path()).unwrap().count(), 0, "the stores are gone");
        printed
    }
}

impl Drop for Run {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Returns the values that a player has printed under a name.
fn values(lines: &[String], player: &str, name: &str) -> Vec<u64> {
    let words = lines.iter().filter(|line| line.starts_with(player)).flat_map(|line| line.split(' '));
    words.filter_map(|word| word.strip_prefix(name)?.strip_prefix('=')?.parse().ok()).collect()
}

fn a_script_kills_restarts_and_adds_players_and_all_agree() {
    let script = [("QUORUM_PLAYERS", "4"), ("QUORUM_SCRIPT", "2s kill-leader, 5s restart, 5s add, 7s restart 3")];
    let texts = ["are in the room", "(the leader) is killed", "Player 5 | started as Some(5)", "5 of 5 players have"];
    let printed = Run::start("", &script).ends(0, &texts);
    assert!(printed.iter().all(|line| line.starts_with("Play")), "each line has a name: {printed:#?}");
    assert!(printed.iter().filter(|line| line.contains(" leads in term ")).count() >= 2);
    assert!(values(&printed, "Player 5", "total").last() > Some(&20));
}

fn the_network_cuts_and_freezes_reach_the_players() {
    let script = "0s network awful, 8s network lan, 8s cut-off 3, 16s reconnect, 16s freeze 2, 20s end";
    let printed = Run::start("", &[("QUORUM_SCRIPT", script)]).ends(0, &["3 of 3 players have"]);
    let position = |text| printed.iter().position(|line| line.contains(text)).unwrap();
    let cut = &printed[position("is cut off")..position("is connected again")];
    assert!(values(&printed, "Player 1", "round_trip").iter().any(|time| *time > 250));
    assert!(
        values(cut, "Player 3", "pending").last() > Some(&10) && values(cut, "Player 3", "links").last() == Some(&0)
    );
    assert!(values(cut, "Player 1", "total").last() > values(cut, "Player 3", "total").last());
    let frozen = &printed[position("is frozen")..position("draws frames again")];
    assert!(values(frozen, "Player 2", "total").len() <= 2 && values(frozen, "Player 1", "total").len() > 5);
}

fn split_groups_go_on_apart_and_agree_once_they_are_joined() {
    let script = [("QUORUM_PLAYERS", "4"), ("QUORUM_SCRIPT", "4s split 3 4, 18s join")];
    let printed =
        Run::start("goes on", &script).ends(0, &["are split: 1 2 | 3 4", "are joined", "4 of 4 players have"]);
    let position = |text| printed.iter().position(|line| line.contains(text)).unwrap();
    let (split, joined) = (position("are split"), position("are joined"));
    let [one, two, three, four] = [1, 2, 3, 4].map(|number| {
        let totals = values(&printed[split..joined], &format!("Player {number}"), "total");
        assert!(totals[totals.len() - 1] > totals[0] + 40, "player {number} stands still: {printed:#?}");
        printed[..joined].iter().rev().find_map(|line| Some(line.split_once(&format!("{number} is on branch"))?.1))
    });
    assert!(one == two && two != three && three == four, "{printed:#?}");
}

fn a_hero_that_sinks_out_of_the_others_sight_fails_the_script() {
    let variables = [("QUORUM_PLAYERS", "2"), ("QUORUM_SCRIPT", "2s end")];
    Run::start("falls 5", &variables).ends(0, &["The states agree"]);
    Run::start("falls 1e9", &variables).ends(1, &["The streams differ"]);
}

fn different_states_fail_the_script() {
    Run::start("differs", &[("QUORUM_SCRIPT", "2s end")]).ends(1, &["The states differ at index", "has failed"]);
}

fn a_panic_is_shown_under_its_players_name() {
    let texts = ["Playtest | Player 3 panicked: the dragon is missing (at "];
    let printed = Run::start("panics", &[("QUORUM_SCRIPT", "6s end")]).ends(1, &texts);
    // A player's output and its reports take different ways, so either may come first.
    assert!(printed.iter().any(|line| line == "Player 3 | the dragon is missing"), "{printed:#?}");
}

fn a_handler_that_panics_and_a_player_that_quits_fail_the_script() {
    let script = [("QUORUM_SCRIPT", "3s end")];
    Run::start("has a bad handler", &script).ends(1, &["panicked: the total is too large", "The states agree"]);
    Run::start("ends", &script).ends(1, &["Player 2 has ended too early"]);
}

fn without_a_variable_the_plugin_does_nothing() {
    let printed = Run::start("ends", &[]).ends(0, &["started as None"]);
    assert!(!printed.iter().any(|line| line.starts_with("Play")), "{printed:#?}");
}

fn mistakes_in_the_variables_start_nothing() {
    for (variables, error) in [
        (&[("QUORUM_PLAYERS", "many")][..], "QUORUM_PLAYERS is \"many\""),
        (&[("QUORUM_SCRIPT", "5s dance")], "in \"5s dance\""),
        (&[("QUORUM_PLAYERS", "2"), ("QUORUM_RECORD", "no/such/folder")], "can't write the recording no/such/folder"),
        (&[("QUORUM_REPLAY", "no-such-file")], "no-such-file: the recording can't be read"),
        (&[("QUORUM_REPLAY", "Cargo.toml")], "isn't a recording"),
    ] {
        assert_eq!(Run::start("", variables).ends(2, &[error]).len(), 1);
    }
}

fn a_playtest_is_recorded_and_replayed_by_the_same_build_only() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("match.replay");
    let [record, replay] = ["QUORUM_RECORD", "QUORUM_REPLAY"].map(|name| (name, path.to_str().unwrap()));
    let played = Run::start("", &[("QUORUM_SCRIPT", "2s kill 1"), record]).ends(0, &["The recording is in"]);
    assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1, "the other players' recordings are gone");
    let replayed = values(&Run::start("", &[replay]).ends(0, &[]), "", "total");
    let at_the_kill = values(&played, "Player 1", "total").pop();
    assert!(replayed.is_sorted() && replayed.len() > 10 && replayed.last().copied() > at_the_kill, "{replayed:?}");
    Run::start("counts twice", &[replay]).ends(2, &["match.replay: the recording is from another build"]);

    let mut bytes = fs::read(&path).unwrap();
    bytes.truncate(bytes.len() / 2);
    fs::write(&path, &bytes).unwrap();
    Run::start("", &[replay]).ends(0, &["ends early"]);
    bytes[100] ^= 1;
    fs::write(&path, &bytes).unwrap();
    Run::start("", &[replay]).ends(2, &["the recording is damaged after byte"]);

    Run::start("ends", &[record]).ends(0, &[]);
    assert!(values(&Run::start("", &[replay]).ends(0, &[]), "", "total").last() >= Some(&3));
}

fn nothing_outlives_a_killed_supervisor() {
    let mut run = Run::start("", &[("QUORUM_SCRIPT", "0s freeze 1, 0s cut-off 2, 1000s end")]);
    run.wait_for("is cut off");
    let ids = run.printed.iter().filter_map(|line| line.split_once(" starts as process ")?.1.strip_suffix('.'));
    let players: Vec<_> = ids.map(|id| Path::new("/proc").join(id).join("exe")).collect();
    assert!(players.len() == 3 && players.iter().all(|player| player.exists()));
    run.child.kill().unwrap();
    let end = Instant::now() + TIMEOUT;
    while players.iter().any(|player| player.exists()) {
        assert!(Instant::now() < end, "a player is still running");
        thread::sleep(Duration::from_millis(20));
    }
    assert_eq!(fs::read_dir(run.folder.path()).unwrap().count(), 0, "the stores are gone");
}
