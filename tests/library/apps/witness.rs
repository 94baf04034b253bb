//! Witnesses, which keep a room without its game, in virtual time.

use crate::number_board::{Board, Draw, Outcomes, board, numbers, record_outcomes};
use bevy_app::{App, AppExit};
use bevy_quorum::{
    playtest::{Guest, Party},
    prelude::*,
    raft::{Config, NotAccepted},
};
use std::time::Duration;

const SECOND: Duration = Duration::from_secs(1);

/// Creates two players and a witness, all of them voters, with a snapshot every 20 entries.
fn pair_with_witness(seed: u64) -> (Party, [Guest; 2], Guest) {
    let often = Config { mark_entries: 20, tail_bytes: 256, ..Config::default() };
    let mut party = Party::new(seed, board).config(often);
    let players = [party.open(), party.join()];
    party.run_for(SECOND * 3);
    let witness = party.join_as_witness();
    let all_vote = |party: &mut Party| party.room(witness).status().voters.len() == 3;
    assert!(party.run_until(SECOND * 10, all_vote));
    (party, players, witness)
}

fn draw_all(party: &mut Party, guest: Guest, numbers: std::ops::Range<u32>) {
    for number in numbers {
        party.room(guest).propose(&Draw(number)).unwrap();
        party.run_for(SECOND / 50);
    }
    let settled = |party: &mut Party| party.room(guest).status().pending == 0;
    assert!(party.run_until(SECOND * 10, settled), "{:?}", party.room(guest).status());
}

/// Exits an app normally.
fn leave(party: &mut Party, guest: Guest) {
    party.app(guest).world_mut().write_message(AppExit::Success);
    party.run_for(SECOND);
    party.kill(guest);
}

#[test]
fn either_player_may_leave_while_the_other_keeps_drawing() {
    for leaving in [0, 1] {
        let (mut party, players, witness) = pair_with_witness(leaving as u64);
        let (gone, stays) = (players[leaving], players[1 - leaving]);
        draw_all(&mut party, gone, 0..10);
        party.kill(gone);
        draw_all(&mut party, stays, 10..20);
        party.restart(gone);
        let whole = |party: &mut Party| numbers(party, gone) == (0..20).collect::<Vec<_>>();
        assert!(party.run_until(SECOND * 10, whole));
        assert!(party.room(witness).is_witness());
    }
}

#[test]
fn a_witness_keeps_the_room_after_both_players_left() {
    let (mut party, players, witness) = pair_with_witness(3);
    draw_all(&mut party, players[0], 0..100);
    for player in players {
        leave(&mut party, player);
    }
    let alone = |party: &mut Party| party.room(witness).status().voters == [party.room(witness).status().node.unwrap()];
    assert!(party.run_until(SECOND * 10, alone), "{:?}", party.room(witness).status());
    party.kill(witness);
    party.restart(witness);
    party.run_for(SECOND * 2);

    let newcomers = [party.join(), party.join()];
    for newcomer in newcomers {
        let whole = |party: &mut Party| numbers(party, newcomer) == (0..100).collect::<Vec<_>>();
        assert!(party.run_until(SECOND * 10, whole), "{:?}", party.room(newcomer).status());
    }
    draw_all(&mut party, newcomers[1], 100..120);
    let player_leads = |party: &mut Party| {
        let status = party.room(witness).status();
        status.leader.is_some() && status.leader != status.node
    };
    assert!(party.run_until(SECOND * 20, player_leads), "a witness leads only until a player can");
}

#[test]
fn a_witness_keeps_the_room_after_both_players_crashed() {
    let (mut party, players, _) = pair_with_witness(4);
    draw_all(&mut party, players[0], 0..30);
    players.into_iter().for_each(|player| party.kill(player));
    party.run_for(SECOND * 30);
    party.restart(players[1]);
    let whole = |party: &mut Party| numbers(party, players[1]) == (0..30).collect::<Vec<_>>();
    assert!(party.run_until(SECOND * 10, whole));
    draw_all(&mut party, players[1], 30..40);
}

#[test]
fn a_witness_compacts_its_log() {
    let (mut party, players, witness) = pair_with_witness(5);
    draw_all(&mut party, players[0], 0..200);
    party.run_for(SECOND * 3);
    let (kept, player) = (party.room(witness).status().clone(), party.room(players[0]).status().clone());
    assert_eq!((kept.commit, kept.applied, kept.snapshot), (player.commit, player.commit, player.snapshot));
    assert!(kept.snapshot > LogIndex(100) && kept.state_error.is_none());
}

#[test]
fn a_witness_can_neither_propose_nor_continue_the_room() {
    let (mut party, _, witness) = pair_with_witness(6);
    record_outcomes(party.app(witness));
    party.room(witness).propose(&Draw(1)).unwrap();
    party.run_for(SECOND);
    let outcomes = &party.app(witness).world().resource::<Outcomes>().0;
    assert_eq!(*outcomes, [Outcome::NotAccepted(NotAccepted::Witness)]);
    assert!(!party.room(witness).can_be_continued());
}

#[test]
fn a_witness_does_not_touch_the_state_of_its_app() {
    let mut app = App::new();
    app.add_plugins(QuorumPlugins).replicate_resource::<Board>();
    app.world_mut().spawn(Room::join("no invitation"));
    app.insert_resource(Board(vec![7]));
    app.world_mut().spawn(Room::join("no invitation").witness());
    assert_eq!(app.world().resource::<Board>().0, [7]);
    app.world_mut().spawn(Room::open("ws://127.0.0.1:9"));
    assert_eq!(app.world().resource::<Board>().0, [0; 0], "a room of players starts with the initial state");
}
