//! The arena's program, without a window.

use crate::program::program;
use serde_json::Value;
use std::process::Command;

/// Returns the lines of JSON that the arena prints, which must be all that it prints there.
fn results(variables: &[(&str, &str)], arguments: &str) -> Vec<Value> {
    let mut arena = Command::new(program("arena"));
    let output =
        arena.env_remove("DISPLAY").envs(variables.iter().copied()).args(arguments.split(' ')).output().unwrap();
    let printed = String::from_utf8(output.stdout).unwrap();
    assert!(output.status.success(), "{printed}{}", String::from_utf8_lossy(&output.stderr));
    printed.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

#[test]
fn four_players_print_the_same_digest_and_hits_after_their_leader_was_killed() {
    let playtest = [("QUORUM_PLAYERS", "4"), ("QUORUM_SCRIPT", "2s network mobile, 4s kill-leader, 7s restart")];
    let results = results(&playtest, "--headless --bots --seconds 14");
    assert_eq!(results.len(), 4);
    assert!(results.iter().all(|it| (&it["digest"], &it["hits"]) == (&results[0]["digest"], &results[0]["hits"])));
    assert!(results[0]["hits"].as_u64().unwrap() > 0 && results[0]["digest"].as_str().unwrap().len() == 64);
}

#[test]
fn two_of_four_drop_out_together_and_the_others_fight_on() {
    let playtest = [("QUORUM_PLAYERS", "4"), ("QUORUM_SCRIPT", "3s kill 1, 3s kill 2")];
    let results = results(&playtest, "--headless --bots --seconds 20");
    assert!(results.len() == 2 && results[0]["digest"] == results[1]["digest"], "{results:?}");
    assert!(results[0]["hits"].as_u64().unwrap() > 0);
}

#[test]
fn a_script_needs_no_display() {
    assert_eq!(results(&[("QUORUM_PLAYERS", "2"), ("QUORUM_SCRIPT", "1s end")], "--seconds 1").len(), 2);
}

#[test]
fn one_player_fights_a_bot() {
    let results = results(&[], "--headless --bots --seconds 12");
    assert!(results.len() == 1 && results[0]["hits"].as_u64().unwrap() > 0, "{results:?}");
}
