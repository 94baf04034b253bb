//! Tests of which players go on, and which branch wins.

use crate::lab::*;

#[test]
fn an_owner_reopens_without_her_guest_and_a_newcomer_leaves_before_he_returns() {
    for seed in 0..6 {
        let mut lab = Lab::new(seed, board());
        let [owner, guest] = lab.gather();
        lab.write(owner, [1]);
        lab.wait(1);
        lab.leave(owner);
        lab.write(guest, [2]);
        lab.wait(2);
        lab.leave(guest);
        lab.restart(owner);
        lab.write(owner, [3]);
        let newcomer = lab.join();
        lab.write(newcomer, [4]);
        lab.until(4, |lab| lab.numbers(newcomer) == [1, 3, 4]);
        lab.leave(newcomer);
        lab.restart(guest);
        assert_eq!(sorted(lab.meet()), [1, 2, 3, 4]);
    }
}

#[test]
fn two_of_four_drop_out_and_wait_while_the_others_go_on() {
    let mut lab = Lab::new(1, arena());
    let [ada, bob, cleo, dan] = lab.gather();
    lab.write(ada, [1]);
    lab.wait(1);
    let entities = [ada, cleo, dan].map(|player| lab.entity_of(player, 1));
    lab.network().take_offline(&[lab.address(ada), lab.address(bob)]);
    lab.write(ada, [4]);
    lab.write(cleo, [2]);
    lab.write(dan, [3]);
    lab.until(5, |lab| sorted(lab.numbers(dan)) == [1, 2, 3]);
    lab.wait(30);
    assert_eq!(lab.numbers(ada), [1]);
    assert_eq!(sorted(lab.meet()), [1, 2, 3, 4]);
    assert_eq!([ada, cleo, dan].map(|player| lab.entity_of(player, 1)), entities, "nobody is rolled back");
}

#[test]
fn nine_of_twelve_close_their_laptops_and_reopen_together() {
    let mut lab = Lab::new(2, board());
    let everybody = lab.gather::<12>();
    let (nine, three) = everybody.split_at(9);
    nine.iter().for_each(|player| lab.kill(*player));
    three.iter().zip(1..).for_each(|(player, number)| lab.write(*player, [number]));
    lab.until(5, |lab| three.iter().all(|player| lab.numbers(*player).len() == 3));
    nine.iter().for_each(|player| lab.restart(*player));
    lab.split(three);
    lab.write(nine[0], [4]);
    // With equal work, the larger group wins.
    lab.toil(nine[0], 2);
    lab.wait(6);
    let numbers = lab.meet();
    assert_eq!((numbers[0], sorted(numbers)), (4, vec![1, 2, 3, 4]));
}

#[test]
fn one_returns_from_a_tunnel_while_seven_hold_an_election() {
    catches(&[BranchMutant::RankWithoutEditors], |mutant| {
        let mut lab = Lab::with(3, Config::default(), move |room| room.go_on(board()).branch_mutant(mutant));
        let [leader, seven @ .., one] = lab.gather::<9>();
        lab.split(&[one]);
        lab.write(one, [2]);
        lab.write(leader, [1]);
        lab.wait(10);
        lab.kill(leader);
        assert_eq!(lab.meet(), [1, 2]);
        assert_eq!(seven.map(|player| lab.told(player).rejoined.len()), [0; 7]);
    });
}

#[test]
fn a_voter_that_returns_to_a_branch_without_its_log_has_no_vote() {
    catches(&[BranchMutant::WelcomeAsVoter], |mutant| {
        let patient = Config { silence: ms(600_000), ..Config::default() };
        let mut lab = Lab::with(4, patient, move |room| room.go_on(board()).branch_mutant(mutant));
        let [ada, _, cleo] = lab.gather();
        lab.split(&[cleo]);
        lab.write(cleo, [1]);
        lab.toil(ada, 2);
        lab.wait(5);
        assert_eq!(lab.room(ada).status().voters.len(), 3);
        assert_eq!(lab.meet(), [1]);
    });
}

#[test]
fn a_mover_crashes_and_the_winner_vanishes() {
    let mut lab = Lab::new(5, board());
    let [ada, bob, cleo] = lab.gather();
    lab.split(&[cleo]);
    lab.write(ada, [1]);
    lab.write(cleo, [2]);
    lab.wait(5);
    let left = lab.branch(cleo);
    lab.network().heal();
    lab.until(10, |lab| lab.is_moving(cleo));
    [ada, bob, cleo].into_iter().for_each(|player| lab.kill(player));
    lab.restart(cleo);
    lab.write(cleo, [3]);
    lab.until(4, |lab| lab.numbers(cleo) == [2, 3]);
    assert_ne!(lab.branch(cleo), left);
    lab.restart(ada);
    assert_eq!(sorted(lab.meet()), [1, 2, 3]);
}

#[test]
fn a_crash_between_any_two_writes_of_a_move_loses_and_repeats_nothing() {
    for writes in 0..24 {
        let mut lab = Lab::new(6, board());
        let [ada, _, cleo] = lab.gather();
        lab.split(&[cleo]);
        lab.write(ada, [1]);
        lab.write(cleo, [2, 3]);
        lab.toil(ada, 3);
        lab.wait(5);
        lab.disk(cleo).hold();
        lab.network().heal();
        for _ in 0..writes {
            lab.run_until(ms(5_000), |party| party.disk(cleo).waiting() > 0);
            lab.disk(cleo).complete(1);
        }
        lab.kill(cleo);
        lab.disk(cleo).release();
        lab.restart(cleo);
        lab.write(cleo, [4]);
        assert_eq!(lab.meet(), [1, 2, 3, 4], "after {writes} writes");
        assert!(lab.room(cleo).copies().is_empty() && lab.told(cleo).former_ids.is_empty());
    }
}

#[test]
fn a_survivor_wins_against_a_leader_that_went_on_alone_and_restarted() {
    for seed in 0..6 {
        let mut lab = Lab::new(seed, arena());
        let [leader, survivor] = lab.gather();
        lab.split(&[leader]);
        lab.write(leader, [1]);
        lab.write(survivor, [2]);
        lab.wait(6);
        lab.kill(leader);
        lab.restart(leader);
        assert_eq!(lab.meet(), [2]);
        assert_eq!(lab.told(leader).rejoined[0].dropped, 1);
    }
}

#[test]
fn a_player_that_restarts_alone_waits_unless_the_room_goes_on_offline() {
    let mut lab = Lab::new(7, arena());
    let players = lab.gather::<3>();
    players.into_iter().for_each(|player| lab.kill(player));
    lab.restart(players[1]);
    lab.wait(30);
    assert_eq!(lab.room(players[1]).status().leader, None);
}

#[test]
fn a_witness_goes_on_alone_and_carries_what_it_has_seen() {
    let mut lab = Lab::new(8, board());
    let [ada, bob, cleo] = lab.gather();
    let witness = lab.join_as_witness();
    lab.wait(3);
    lab.split(&[witness]);
    lab.wait(5);
    let dan = lab.join();
    lab.split(&[ada, bob, cleo]);
    lab.write(dan, [1]);
    lab.toil(ada, 2);
    lab.until(5, |lab| lab.numbers(dan) == [1]);
    lab.wait(1);
    lab.kill(dan);
    assert_eq!(lab.meet(), [1]);
}

#[test]
fn a_room_that_never_splits_sends_no_notices_about_branches() {
    let frames = [None, Some(board())].map(|rule| {
        let mut lab = Lab::with(9, Config::default(), move |room| rule.into_iter().fold(room, Room::go_on));
        let [leader, ..] = lab.gather::<4>();
        let mut count_after = |seconds| {
            lab.wait(seconds);
            let world = lab.app(leader).world_mut();
            world.query::<&LinkStats>().iter(world).map(|link| link.frames_in + link.frames_out).sum::<u64>()
        };
        let before = count_after(10);
        count_after(60) - before
    });
    assert!(frames[1] * 100 <= frames[0] * 102, "{frames:?}");
}
