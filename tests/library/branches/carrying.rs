//! What becomes of the commands of a losing branch.

use crate::lab::*;

#[test]
fn commands_are_carried_twice_without_their_author_and_count_once() {
    catches(&[BranchMutant::ForgetLedger], |mutant| {
        let mut lab = Lab::with(1, compacting(), move |room| room.go_on(board()).branch_mutant(mutant));
        let [author, x, y1, y2, z @ ..] = lab.gather::<8>();
        lab.write(author, [0]);
        lab.wait(1);
        lab.split(&z);
        lab.cut(&[author, x]);
        lab.wait(6);
        lab.write(author, 1..=60);
        lab.toil(y1, 70);
        lab.toil(z[0], 140);
        lab.wait(3);
        lab.kill(author);
        lab.split(&z);
        lab.until(15, |lab| lab.numbers(y1).len() > 60 && lab.numbers(y2).len() > 60);
        z.into_iter().for_each(|player| lab.kill(player));
        z[..].iter().for_each(|player| lab.restart(*player));
        lab.split(&z[..2]);
        lab.cut(&z[2..]);
        lab.wait(6);
        lab.split(&z);
        lab.wait(10);
        assert_eq!(lab.meet(), Vec::from_iter(0..=60));
        assert_eq!(lab.told(z[0]).carried, 60 + 70);
    });
}

#[test]
fn carriers_that_do_not_hear_each_other_repeat_nothing() {
    catches(&[BranchMutant::CountTwice], |mutant| {
        let mut lab = Lab::with(2, Config::default(), move |room| room.go_on(board()).branch_mutant(mutant));
        let [ada, _, _, dan, eve] = lab.gather();
        lab.split(&[dan, eve]);
        lab.write(dan, 0..3_000);
        lab.toil(ada, 3_001);
        lab.wait(8);
        lab.network().heal();
        lab.network().cut(lab.address(dan), lab.address(eve));
        lab.network().cut(lab.address(eve), lab.address(dan));
        [dan, eve].into_iter().for_each(|it| lab.network().limit_uplink(lab.address(it), 20_000));
        lab.wait(30);
        assert!(lab.numbers(ada).into_iter().eq(0..3_000));
    });
}

/// Returns a room in which `late` has only the last commands of an author who is gone, and `early` has all of them.
fn late_and_early() -> (Lab, [Guest; 3]) {
    let mut lab = Lab::with(3, compacting(), |room| room.go_on(board()));
    let [winner, _, _, author, early] = lab.gather();
    lab.split(&[author, early]);
    lab.wait(5);
    let blob = lab.room(author).add_blob(vec![7; 5_000], "bin").unwrap();
    lab.room(author).propose(&Do::Hang(blob)).unwrap();
    lab.write(author, 1..=40);
    // That is more than a newcomer fetches behind its snapshot.
    (0..300).for_each(|_| _ = lab.room(author).propose(&Do::Pad(vec![0; 4_000])).unwrap());
    lab.toil(winner, 500);
    lab.until(30, |lab| lab.room(author).status().pending == 0);
    lab.wait(3);
    lab.toil(author, 60);
    lab.wait(3);
    let late = lab.join();
    lab.split(&[author, early, late]);
    lab.wait(3);
    lab.write(author, 41..=42);
    lab.wait(1);
    lab.kill(author);
    lab.kill(early);
    (lab, [winner, late, early])
}

#[test]
fn a_carrier_with_only_the_later_commands_waits_for_the_earlier_ones() {
    let (mut lab, [_, late, early]) = late_and_early();
    lab.meet();
    lab.write(late, [0]);
    assert_eq!(lab.meet(), [0]);
    lab.restart(early);
    assert_eq!(lab.meet(), Vec::from_iter(0..=42));
    assert_eq!((lab.told(late).copies, lab.room(late).copies().len()), (1, 0));
}

#[test]
fn a_new_command_waits_while_a_friend_may_still_carry_the_authors_earlier_ones() {
    let (mut lab, [winner, late, early]) = late_and_early();
    lab.write(late, [43]);
    lab.until(10, |lab| lab.numbers(late).contains(&43));
    lab.network().heal();
    lab.until(10, |lab| lab.branch(late) == lab.branch(winner));
    lab.write(late, [44]);
    lab.wait(2);
    lab.restart(early);
    assert_eq!(lab.meet(), Vec::from_iter(1..=44));
}

#[test]
fn what_cannot_be_carried_is_kept_as_a_copy_that_opens_with_its_blobs() {
    let (mut lab, [winner, late, _]) = late_and_early();
    lab.meet();
    assert!(lab.told(late).rejoined[0].has_gap);
    assert_eq!([late, winner].map(|player| lab.told(player).copies), [1, 0]);
    let room = lab.room(late).open_copy(&lab.room(late).copies()[0], "ws://in.process");
    let owner = lab.enter(room);
    let guest = lab.invite(owner);
    lab.write(guest, [43]);
    lab.wait(5);
    assert_eq!(lab.numbers(guest), Vec::from_iter(1..=43));
    assert!(lab.room(guest).has_blob(&Blob::of(&[7; 5_000], "bin").unwrap()));
    assert_eq!(lab.permission(guest, lab.id(owner)), Some(Permission::Owner));
    for count in [1, 0] {
        lab.kill(late);
        lab.restart(late);
        lab.wait(1);
        assert_eq!(lab.room(late).copies().len(), count);
        lab.room(late).copies().iter().for_each(|copy| lab.room(late).delete_copy(copy));
        lab.wait(1);
    }
}

#[test]
fn a_part_of_a_branch_that_vanishes_while_it_arrives_is_kept() {
    for is_newcomer in [false, true] {
        let mut lab = Lab::new(6, board());
        let [ada, bob, cleo] = lab.gather();
        lab.split(&[cleo]);
        for number in 0..200 {
            lab.write(ada, [number]);
            lab.room(ada).propose(&Do::Pad(vec![0; 500])).unwrap();
        }
        lab.wait(8);
        [ada, bob].into_iter().for_each(|it| lab.network().limit_uplink(lab.address(it), 20_000));
        let arriving = if is_newcomer { lab.invite(ada) } else { cleo };
        lab.split(&[ada, bob, arriving]);
        lab.until(20, |lab| lab.node(arriving, |node| node.commit() > LogIndex(100)));
        [ada, bob].into_iter().for_each(|player| lab.kill(player));
        assert!((30..200).contains(&lab.meet().len()), "newcomer: {is_newcomer}");
    }
}

#[test]
fn an_author_carries_a_command_whose_outcome_it_has_learnt_from_a_snapshot() {
    let mut lab = Lab::with(7, compacting(), |room| room.go_on(board()));
    let [ada, bob, author, dan, eve] = lab.gather();
    lab.split(&[dan, eve]);
    lab.toil(dan, 200);
    lab.wait(15);
    lab.write(author, [1]);
    let last = lab.node(ada, |node| node.last());
    lab.until(1, |lab| lab.node(ada, |node| node.last() > last));
    lab.kill(author);
    lab.write(ada, 100..200);
    lab.wait(3);
    lab.restart(author);
    lab.split(&[dan, eve]);
    lab.wait(3);
    [ada, bob].into_iter().for_each(|player| lab.kill(player));
    assert_eq!(lab.meet(), Vec::from_iter([1].into_iter().chain(100..200)));
}

#[test]
fn the_ledger_decides_although_the_winner_has_removed_the_idle_author() {
    let forgetful = Config { session_idle: ms(5_000), ..compacting() };
    let mut lab = Lab::with(4, forgetful, |room| room.go_on(board()));
    let [ada, _, _, author, carrier] = lab.gather();
    lab.write(author, [1]);
    lab.wait(1);
    lab.split(&[author, carrier]);
    lab.write(author, [2]);
    lab.toil(ada, 2);
    lab.wait(20);
    assert_eq!(lab.permission(ada, lab.id(author)), None);
    lab.kill(author);
    assert_eq!(lab.meet(), [1, 2]);
}

#[test]
fn carried_entities_keep_their_ids_and_blobs_and_are_the_youngest() {
    for seed in 0..4 {
        let mut lab = Lab::new(seed, board());
        let [ada, bob, cleo] = lab.gather();
        lab.split(&[cleo]);
        lab.write(cleo, [10, 30]);
        lab.toil(ada, 5);
        for (player, number) in [(ada, 1), (bob, 2), (ada, 3)] {
            lab.write(player, [number]);
            lab.wait(2);
        }
        let ((_, id), blob) = (lab.entity_of(cleo, 10), lab.room(cleo).add_blob(vec![7; 50_000], "bin").unwrap());
        for command in [Do::Double(id), Do::Hang(blob.clone()), Do::List] {
            lab.room(cleo).propose(&command).unwrap();
        }
        lab.wait(1);
        assert_eq!(lab.meet(), [1, 2, 3, 20, 30]);
        assert_eq!(lab.entity_of(ada, 20).1, id);
        assert!(lab.room(ada).has_blob(&blob));
        let told = lab.told(cleo);
        assert_eq!((told.rejoined.len(), told.rejoined[0].repeated, told.outcomes.len()), (1, 5, 10));
        assert!(told.outcomes.iter().all(|outcome| matches!(outcome, Outcome::Committed(_))));
    }
}

#[test]
fn the_largest_command_is_carried_and_so_is_one_that_has_met_its_time_limit() {
    let mut lab = Lab::new(5, board());
    let [ada, _, cleo] = lab.gather();
    lab.split(&[cleo]);
    lab.wait(5);
    lab.toil(ada, 3);
    assert!((4_000..4_100).rev().any(|bytes| lab.room(cleo).propose(&Do::Pad(vec![0; bytes])).is_ok()));
    lab.room(cleo).propose_within(ms(500), &Do::Write(1)).unwrap();
    lab.wait(1);
    assert_eq!(lab.meet(), [1]);
    assert_eq!((lab.told(ada).carried, lab.told(cleo).rejoined[0].expired), (2, 0));
}
