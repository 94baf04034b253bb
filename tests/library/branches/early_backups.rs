//! Stores that were copied before they knew that their room goes on. Both outboxes then use the same serials.

use crate::{lab::*, upgrades::strict};
use bevy_quorum::{
    raft::{Entry, Node, Payload},
    storage::MemoryDisk,
};

fn boards() -> impl Iterator<Item = Lab> {
    [Config::default(), compacting()].into_iter().map(|config| Lab::with(1, config, |room| room.go_on(board())))
}

/// Returns a newcomer that is cut off and has written 1 to 10, and its backup, which has 1 and 2.
fn newcomer_with_backup(lab: &mut Lab, friend: Guest) -> (Guest, MemoryDisk) {
    let newcomer = lab.invite(friend);
    lab.cut(&[newcomer]);
    lab.write(newcomer, 1..=2);
    lab.wait(1);
    let backup = lab.disk(newcomer).backup();
    lab.write(newcomer, 3..=10);
    (newcomer, backup)
}

/// Restores a backup, which writes 11 to 13 while it is cut off.
fn restore_offline(lab: &mut Lab, backup: MemoryDisk) -> Guest {
    let restored = lab.resume(backup);
    lab.cut(&[restored]);
    lab.write(restored, 11..=13);
    lab.wait(1);
    restored
}

/// Restarts a guest after this many more writes to its disk. Returns whether it has made that many.
fn crash_while_joining(lab: &mut Lab, guest: Guest, writes: usize) -> bool {
    lab.disk(guest).hold();
    let mut remaining = writes;
    for _ in 0..400 {
        lab.step();
        let completed = remaining.min(lab.disk(guest).waiting());
        lab.disk(guest).complete(completed);
        remaining -= completed;
        if remaining == 0 {
            break;
        }
    }
    lab.kill(guest);
    lab.disk(guest).release();
    lab.restart(guest);
    remaining == 0
}

#[test]
fn a_newcomer_learns_the_outcomes_of_its_first_commands() {
    for rule in [board(), arena()] {
        let mut lab = Lab::new(1, rule);
        let [ada, _] = lab.gather();
        let (newcomer, _) = newcomer_with_backup(&mut lab, ada);
        assert_eq!(lab.meet(), Vec::from_iter(1..=10));
        let outcomes = lab.told(newcomer).outcomes;
        assert_eq!(outcomes.len(), 10);
        assert!(outcomes.iter().all(|outcome| matches!(outcome, Outcome::Committed(_))), "{outcomes:?}");
    }
}

#[test]
fn a_newcomers_backup_keeps_its_work_in_order_through_a_crash_at_any_write() {
    for config in [Config::default(), compacting()] {
        for writes in 0.. {
            let mut lab = Lab::with(1, config.clone(), |room| room.go_on(board()));
            let [ada, _] = lab.gather();
            let (newcomer, backup) = newcomer_with_backup(&mut lab, ada);
            lab.network().heal();
            lab.until(10, |lab| lab.numbers(ada).len() == 10);

            let restored = restore_offline(&mut lab, backup);
            lab.split(&[newcomer]);
            let was_writing = crash_while_joining(&mut lab, restored, writes);
            lab.write(restored, [14]);
            lab.until(10, |lab| lab.numbers(restored).contains(&14));
            assert_eq!(lab.meet(), Vec::from_iter(1..=14), "after {writes} writes");
            assert_eq!(lab.room(restored).status().pending, 0);
            if !was_writing {
                assert!(writes > 5, "the backup hasn't joined");
                break;
            }
        }
    }
}

#[test]
fn a_newcomer_and_its_backup_join_different_groups_of_a_split_room() {
    for mut lab in boards() {
        let [ada, bob] = lab.gather();
        lab.split(&[bob]);
        lab.wait(10);
        let (newcomer, backup) = newcomer_with_backup(&mut lab, ada);
        let restored = restore_offline(&mut lab, backup);
        lab.split(&[bob, restored]);
        lab.until(15, |lab| lab.numbers(newcomer).len() == 10 && lab.numbers(bob) == [1, 2, 11, 12, 13]);
        assert_eq!(sorted(lab.meet()), Vec::from_iter(1..=13));
    }
}

#[test]
fn a_newcomer_and_its_backup_meet_each_other_before_the_room() {
    for mut lab in boards() {
        let [ada, _] = lab.gather();
        let (newcomer, backup) = newcomer_with_backup(&mut lab, ada);
        let restored = restore_offline(&mut lab, backup);
        lab.split(&[newcomer, restored]);
        lab.until(15, |lab| lab.id(newcomer) != lab.id(restored));
        lab.write(restored, [14]);
        assert_eq!(sorted(lab.meet()), Vec::from_iter(1..=14));
        assert_eq!(lab.told(restored).outcomes.len(), 6);
    }
}

#[test]
fn a_backup_between_an_id_and_its_command_does_not_use_that_id() {
    for mut lab in boards() {
        let [ada, _] = lab.gather();
        let (newcomer, _) = newcomer_with_backup(&mut lab, ada);
        lab.wait(1);
        lab.disk(newcomer).hold();
        lab.write(newcomer, [14]);
        lab.until(1, |lab| lab.disk(newcomer).waiting() == 2);
        lab.disk(newcomer).complete(1);
        let backup = lab.disk(newcomer).backup();
        lab.disk(newcomer).release();
        restore_offline(&mut lab, backup);
        assert_eq!(sorted(lab.meet()), Vec::from_iter(1..=14));
    }
}

#[test]
fn a_backup_from_before_the_room_had_the_rule_adds_its_work_once() {
    for has_met_room in [false, true] {
        let (mut lab, rule) = strict(1, Config::default());
        let [owner] = lab.gather();
        let (guest, mut backup) = newcomer_with_backup(&mut lab, owner);
        lab.meet();
        if has_met_room {
            backup = lab.disk(guest).backup();
        }
        lab.toil(guest, 10);
        lab.wait(2);
        lab.kill(guest);
        lab.kill(owner);
        rule.set(Some(board()));
        lab.restart(owner);
        lab.until(10, |lab| lab.room(owner).goes_on());

        let restored = restore_offline(&mut lab, backup);
        assert_eq!(lab.meet(), Vec::from_iter(1..=13), "has met the room: {has_met_room}");
        assert_eq!(lab.room(restored).status().pending, 0);
    }
}

#[test]
fn commands_that_waited_in_a_members_store_and_in_its_backup_count_once() {
    for config in [Config::default(), compacting()] {
        let (mut lab, rule) = strict(1, config);
        let [owner, guest] = lab.gather();
        lab.kill(guest);
        lab.kill(owner);
        rule.set(Some(board()));
        lab.restart(owner);
        lab.until(10, |lab| lab.room(owner).goes_on());

        lab.restart(guest);
        lab.cut(&[guest]);
        lab.write(guest, 1..=2);
        lab.wait(1);
        let backup = lab.disk(guest).backup();
        lab.write(guest, 3..=10);
        lab.meet();
        lab.kill(guest);

        let restored = restore_offline(&mut lab, backup);
        lab.kill(restored);
        lab.restart(restored);
        lab.write(restored, [14]);
        assert_eq!(lab.meet(), Vec::from_iter(1..=14));
        assert_eq!(lab.room(restored).status().pending, 0);
    }
}

#[test]
fn a_member_that_crashes_at_any_write_while_it_learns_of_the_rule_adds_its_work_once() {
    for writes in 0.. {
        let (mut lab, rule) = strict(1, Config::default());
        let [owner, guest] = lab.gather();
        lab.kill(guest);
        lab.kill(owner);
        rule.set(Some(board()));
        lab.restart(owner);
        lab.until(10, |lab| lab.room(owner).goes_on());

        lab.restart(guest);
        lab.cut(&[guest]);
        lab.write(guest, 1..=3);
        lab.wait(1);
        lab.network().heal();
        let was_writing = crash_while_joining(&mut lab, guest, writes);
        lab.write(guest, [4]);
        assert_eq!(lab.meet(), [1, 2, 3, 4], "after {writes} writes");
        if !was_writing {
            assert!(writes > 5, "the member hasn't joined");
            break;
        }
    }
}

#[test]
fn a_command_that_was_held_back_but_sent_before_the_rule_counts_once() {
    let (mut lab, rule) = strict(1, Config::default());
    let [owner, _, guest] = lab.gather();
    lab.kill(guest);
    lab.restart(guest);
    lab.write(guest, [1]);
    let id = lab.id(guest);
    let last = lab.node(owner, Node::last);
    let is_from_guest = |entry: &Entry| matches!(&entry.payload, Payload::Command(command) if command.author == id);
    lab.until(5, |lab| {
        lab.node(owner, |node| node.last() > last && node.entry(node.last()).is_some_and(is_from_guest))
    });
    lab.cut(&[guest]);
    lab.until(2, |lab| lab.numbers(owner) == [1]);
    assert_eq!(lab.room(guest).status().pending, 1);

    lab.kill(owner);
    rule.set(Some(board()));
    lab.restart(owner);
    lab.cut(&[guest]);
    lab.until(10, |lab| lab.room(owner).goes_on());
    assert_eq!(lab.meet(), [1]);
}
