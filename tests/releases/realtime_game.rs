//! The game for `d793ea7` opens what that release stored, and runs in its playtests.

use crate::{
    console::Console,
    program::program,
    stores::{SIXTH, Stored, THIRD, folder_of},
    support::Lab,
};
use bevy_quorum::wire::Invitation;
use std::{path::Path, process::Command};

const GAME: &str = "game_d793ea7";

fn start(program: &Path, kind: &str, folder: &Path, place: &str) -> Console {
    Console::start(Command::new(program).arg(kind).arg(folder).arg(place))
}

/// Opens a store at the test's own signaling server.
fn open(lab: &Lab, release: &str, kind: &str, name: &str) -> (Console, Stored) {
    let stored = Stored::unpack(release, name, &lab.path(name));
    let link = stored.link().parse::<Invitation>().unwrap().with_rendezvous([lab.url()]).unwrap();
    (start(&program(GAME), kind, &lab.path(name), &link.to_string()), stored)
}

#[test]
fn a_store_and_a_profile_have_the_same_player_with_its_streamed_place() {
    for (kind, name) in [("store", "game"), ("profile", "profile")] {
        let lab = Lab::new();
        let (ada, stored) = open(&lab, THIRD, kind, name);
        ada.after(&format!("ships=[300] coins=12 predicted=0 voters=1 node={}", stored.get::<String>("node")));
        ada.type_in("fly -40\ntake 1");
        ada.after("ships=[-40] coins=13");
    }
}

#[test]
fn a_profile_is_the_same_player_in_a_new_room() {
    let lab = Lab::new();
    let stored = Stored::unpack(THIRD, "profile", &lab.path("ada"));
    let bob = start(&program(GAME), "store", &lab.path("bob"), lab.url());
    let ada = start(&program(GAME), "profile", &lab.path("ada"), &bob.after("state=Open link="));
    ada.after(&format!("coins=0 predicted=0 voters=2 node={}", stored.get::<String>("node")));
}

#[test]
fn a_survivor_keeps_its_game_and_its_rules_and_the_former_leader_rejoins_it() {
    let lab = Lab::new();
    let (bob, _) = open(&lab, THIRD, "store", "game-survivor");
    bob.after("ships=[-200, 300] coins=32 predicted=0 voters=1");
    let (ada, _) = open(&lab, THIRD, "store", "game-leader");
    let [link, _] = [&ada, &bob].map(|player| player.after("ships=[-200, 300] coins=32 predicted=0 voters=2"));
    start(&program(GAME), "store", &lab.path("cleo"), link.split_once("link=").unwrap().1).after("Failed(Full");
}

/// The leader's 7 coins are at an index that the survivor's log has too.
#[test]
fn a_pair_whose_players_have_both_gone_on_alone_gets_the_coins_of_both() {
    for names in [["game-leader", "game-survivor"], ["game-survivor", "game-leader"]] {
        let lab = Lab::new();
        let players = names.map(|name| {
            let (player, _) = open(&lab, SIXTH, "store", name);
            player.after(if name == "game-leader" { "coins=12 " } else { "coins=65 " });
            player
        });
        for player in &players {
            player.after("ships=[-200, 300] coins=72 predicted=0 voters=2");
        }
    }
}

#[test]
fn a_recording_plays() {
    let file = folder_of(THIRD).join("game.replay");
    Console::start(Command::new(program(GAME)).env("QUORUM_REPLAY", file)).after("ships=[300] coins=12");
}

/// People's scripts contain these words. Add to them, but don't change them.
#[test]
fn a_playtest_takes_every_released_variable_and_command() {
    let script = "0s network wifi, 0s network home, 0s network mobile, 0s network awful, 0s network lan; 1s freeze 2\n\
        1200ms thaw 2, 1.2s thaw, 1.2s cut-off 2, 1.5s reconnect 2, 1.5s reconnect, 2s kill 2, 2.5s restart 2, \
        5s kill-leader, 6s restart, 6s add, 7s end";
    let lab = Lab::new();
    let variables = [("QUORUM_PLAYERS", "4"), ("QUORUM_SCRIPT", script)];
    let mut game = Command::new(program(GAME));
    let output = game.envs(variables).env("QUORUM_RECORD", lab.path("match")).output().unwrap();
    let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert!(output.status.success() && printed.contains("5 of 5 players have"), "{printed}");
    assert!(lab.path("match").is_file());
}

#[test]
fn the_examples_keep_their_flags() {
    for (example, flags) in [
        ("arena", "--server ws://127.0.0.1:9 --headless --online --bots --seconds 3"),
        ("arena", "--quick"),
        ("coop", "--server ws://127.0.0.1:9"),
        ("tcp", "--listen 127.0.0.1:0"),
        ("scope", "--seed 1 --mutant NoPreVote --status-json"),
        ("simulate", "--first 1 --seeds 2 --mutants --mutant NoPreVote"),
    ] {
        // An unknown flag is an error before `--help` ends the program.
        let output = Command::new(program(example)).args(flags.split(' ')).arg("--help").output().unwrap();
        assert!(output.status.success(), "{example}: {}", String::from_utf8_lossy(&output.stderr));
    }
}
