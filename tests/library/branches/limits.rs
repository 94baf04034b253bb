//! A store that reaches a limit loses nothing.

use crate::lab::*;
use bevy_quorum::replicate::RoomCopy;

#[test]
fn commands_that_a_full_journal_has_dropped_are_kept_in_a_copy() {
    let mut lab = Lab::with(1, Config { mark_entries: 500, ..compacting() }, |room| room.go_on(board()));
    let [_, _, cleo] = lab.gather();
    lab.split(&[cleo]);
    lab.write(cleo, [1]);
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
fn a_player_with_too_many_copies_stays_apart_until_it_deletes_one() {
    let mut lab = Lab::new(2, board());
    let [ada, bob, cleo] = lab.gather();
    for _ in 0..RoomCopy::COUNT_MAX {
        // The winner refuses the work of a stranger with an old link.
        let stranger = lab.invite(cleo);
        lab.split(&[ada, bob]);
        lab.room(ada).renew_invitation().unwrap();
        lab.write(stranger, [66]);
        lab.until(20, |lab| lab.numbers(cleo) == [66]);
        lab.kill(stranger);
        lab.meet();
    }
    assert_eq!(lab.room(cleo).copies().len(), RoomCopy::COUNT_MAX);
    lab.split(&[cleo]);
    lab.write(cleo, [1]);
    lab.wait(5);
    lab.network().heal();
    lab.wait(20);
    assert_ne!(lab.branch(cleo), lab.branch(ada));
    lab.room(cleo).delete_copy(&lab.room(cleo).copies()[0]);
    assert_eq!(lab.meet(), [1]);
}
