//! Runs through every cell of the table in `docs/choosing.md`, with a newcomer, a crash and a split.

mod cell;
mod games;

use bevy_quorum::{playtest::Guest, prelude::NodeId};
use cell::{ADA, BOB, CLEO, Cell, FRIENDS, Kind, Steps};
use games::{CoinOwner, Game, TakeCoin};

/// The number of steps in a long split.
const LONG_SPLIT: u32 = 70;

#[test]
fn the_directors_systems_keep_what_the_table_says() {
    run_through_row(Game::Director);
}

#[test]
fn handlers_keep_what_the_table_says() {
    run_through_row(Game::Handlers);
}

#[test]
fn streams_keep_what_the_table_says() {
    run_through_row(Game::Streams);
}

#[test]
fn physics_keeps_what_the_table_says() {
    run_through_row(Game::Physics);
}

fn run_through_row(game: Game) {
    for kind in Kind::ALL {
        let mut cell = Cell::new(game, kind);
        a_newcomer_joins(&mut cell);
        the_leader_crashes(&mut cell);
        the_network_splits(&mut cell);
        the_network_heals(&mut cell);
        a_newcomer_finds_nobody(&mut cell);
    }
}

fn a_newcomer_joins(cell: &mut Cell) {
    let newcomer = cell.party.join();
    assert!(cell.gets_inside(newcomer));
    cell.assert_all_see([1, 1, 1]);

    cell.step(&[newcomer]);
    let node = cell.party.room(newcomer).status().node.unwrap();
    assert_eq!(FRIENDS.map(|friend| cell.steps_of(friend, node)), [1, 1, 1]);
    cell.quit(newcomer);
    cell.wait(2);
}

fn the_leader_crashes(cell: &mut Cell) {
    assert_eq!(cell.party.kill_leader(), Some(ADA));
    // The others take this step before they have elected a new leader.
    cell.step(&[BOB, CLEO]);
    cell.wait(3);
    cell.assert_all_see([1, 2, 2]);

    cell.party.restart(ADA);
    assert!(cell.gets_inside(ADA));
    cell.assert_all_see([1, 2, 2]);
}

fn the_network_splits(cell: &mut Cell) {
    cell.cut_off(ADA);
    cell.step(&FRIENDS);
    assert_eq!([BOB, CLEO].map(|friend| cell.seen_by(friend)), [[1, 3, 3]; 2]);

    let needs_commit = matches!(cell.game, Game::Director | Game::Handlers);
    let waits = cell.kind == Kind::Majority && needs_commit;
    assert_eq!(cell.seen_by(ADA), if waits { [1, 2, 2] } else { [2, 2, 2] });
    if cell.game == Game::Physics {
        assert_eq!(FRIENDS.map(|friend| cell.crates_seen_by(friend)), [[2, 2, 2], [1, 3, 3], [1, 3, 3]]);
    }
}

fn the_network_heals(cell: &mut Cell) {
    const KEPT: Steps = [2, 3, 3];
    const DISCARDED: Steps = [1, 3, 3];

    cell.heal();
    assert_eq!(cell.copies(), [0, 0, 0]);
    match (cell.game, cell.kind) {
        (Game::Director | Game::Handlers, Kind::Match) => cell.assert_all_see(DISCARDED),
        (Game::Director | Game::Handlers, _) => cell.assert_all_see(KEPT),
        (Game::Streams, _) => cell.assert_all_see(KEPT),
        // Ada's crate returns to where she stands now, and pushes her back.
        (Game::Physics, Kind::Majority | Kind::Match) => cell.assert_all_see(DISCARDED),
        (Game::Physics, Kind::Lasting | Kind::Saved) => cell.assert_all_see(KEPT),
    }
}

fn a_newcomer_finds_nobody(cell: &mut Cell) {
    let link = cell.party.room(BOB).invitation().unwrap().clone();
    let last_seen = cell.seen_by_all();
    for friend in FRIENDS {
        cell.quit(friend);
    }
    let newcomer = cell.party.join_with(&link);
    assert_eq!(cell.gets_inside(newcomer), cell.kind == Kind::Saved);
    if cell.kind == Kind::Saved {
        assert_eq!(cell.seen_by(newcomer), last_seen);
    }
}

#[test]
fn a_coin_that_both_sides_of_a_split_take_goes_to_one_player() {
    fn owner(cell: &mut Cell, viewer: Guest) -> Option<NodeId> {
        cell.party.app(viewer).world().resource::<CoinOwner>().0
    }

    for kind in Kind::ALL {
        let mut cell = Cell::new(Game::Handlers, kind);
        let [_, bob, cleo] = cell.nodes;
        cell.cut_off(CLEO);
        for rival in [BOB, CLEO] {
            cell.party.room(rival).propose(&TakeCoin).unwrap();
        }
        cell.step(&FRIENDS);
        assert_eq!(owner(&mut cell, BOB), Some(bob));
        assert_eq!(owner(&mut cell, CLEO), (kind != Kind::Majority).then_some(cleo));

        cell.heal();
        assert_eq!(FRIENDS.map(|friend| owner(&mut cell, friend)), [Some(bob); 3]);
        if matches!(kind, Kind::Lasting | Kind::Saved) {
            assert_eq!(cell.copies(), [0, 0, 1]);
            let reader = cell.open_copy(CLEO);
            assert_eq!(owner(&mut cell, reader), Some(cleo));
        } else {
            assert_eq!(cell.copies(), [0, 0, 0]);
        }
    }
}

#[test]
fn a_long_split_leaves_one_directors_world_and_a_copy_of_the_other() {
    for kind in [Kind::Lasting, Kind::Saved] {
        let mut cell = Cell::new(Game::Director, kind);
        cell.cut_off(CLEO);
        for _ in 0..LONG_SPLIT {
            cell.step(&FRIENDS);
        }
        cell.heal();
        cell.assert_all_see([1 + LONG_SPLIT, 1 + LONG_SPLIT, 1]);
        assert_eq!(cell.copies(), [0, 0, 1]);
        let reader = cell.open_copy(CLEO);
        assert_eq!(cell.seen_by(reader), [1, 1, 1 + LONG_SPLIT]);
    }
}

/// Each side adopts the other side's crates, which then settle a little.
#[test]
fn every_crate_stays_where_one_side_of_a_split_has_pushed_it() {
    for lonely in [ADA, CLEO] {
        let mut cell = Cell::new(Game::Physics, Kind::Lasting);
        cell.cut_off(lonely);
        cell.step(&FRIENDS);
        cell.step(&FRIENDS);
        cell.heal();
        cell.assert_all_see([3, 3, 3]);
    }
}
