//! A store that reaches a limit keeps what it can.

use crate::lab::*;
use bevy_quorum::replicate::RoomCopy;

#[test]
fn commands_that_a_full_journal_has_dropped_are_kept_in_a_copy() {
    let mut lab = Lab::with(1, Config { mark_entries: 500, ..compacting() }, |room| room.go_on(board()));
    let [ada, _, cleo] = lab.gather();
    lab.split(&[cleo]);
    lab.write(cleo, [1]);
    lab.toil(ada, 10_100);
    lab.wait(5);
    for _ in 0..100 {
        (0..100).for_each(|_| _ = lab.room(cleo).propose(&Do::Pad(vec![0; 4_000])).unwrap());
        lab.wait(1);
    }
    lab.meet();
    lab.write(cleo, [2]);
    assert_eq!((lab.meet(), lab.told(cleo).copies), (vec![2], 1));
    let room = lab.room(cleo).open_copy(&lab.room(cleo).copies()[0], "ws://in.process");
    let copy = lab.enter(room);
    lab.until(5, |lab| lab.numbers(copy) == [1]);
}

#[test]
fn one_copy_too_many_replaces_the_oldest_and_locks_nobody_out() {
    let mut lab = Lab::new(2, board());
    let [ada, bob, cleo] = lab.gather();
    for number in 0..=RoomCopy::COUNT_MAX as u32 {
        // The winner refuses the work of a stranger with an old link.
        let stranger = lab.invite(cleo);
        lab.split(&[ada, bob]);
        lab.room(ada).renew_invitation().unwrap();
        lab.write(stranger, [number]);
        lab.until(20, |lab| lab.numbers(cleo) == [number]);
        lab.kill(stranger);
        lab.meet();
    }
    assert_eq!(lab.numbers_in_copies(cleo), Vec::from_iter(1..=RoomCopy::COUNT_MAX as u32));
}
