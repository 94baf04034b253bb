//! Nobody gains a right by going on without the others.

use crate::lab::*;
use bevy_quorum::raft::ChangeForbidden;

#[test]
fn a_viewer_founds_no_branch_and_follows_the_next_one() {
    let mut lab = Lab::new(1, board());
    let [owner] = lab.gather();
    let link = lab.room(owner).invitation().unwrap().clone().with_permission(Permission::Viewer).unwrap();
    let viewer = lab.join_with(&link);
    lab.wait(3);
    let branch = lab.branch(viewer);
    lab.kill(owner);
    lab.wait(30);
    assert_eq!((lab.branch(viewer), lab.room(viewer).status().leader), (branch, None));
    lab.restart(owner);
    lab.write(owner, [1]);
    assert_eq!(lab.meet(), [1]);
}

#[test]
fn a_member_that_has_never_stored_the_log_learns_that_its_link_is_old() {
    let mut lab = Lab::new(1, board());
    let [owner] = lab.gather();
    let newcomer = lab.invite(owner);
    lab.until(5, |lab| lab.node(owner, |node| node.membership().members.len()) == 2);
    assert_eq!(lab.node(newcomer, |node| node.last()), LogIndex(0));
    lab.kill(newcomer);
    lab.room(owner).renew_invitation().unwrap();
    lab.wait(1);
    lab.restart(newcomer);
    lab.wait(12);
    lab.assert_knows_it_is_outside(newcomer);
}

#[test]
fn only_owners_remove_and_renew_but_an_editor_can_continue_as_a_new_room() {
    let mut lab = Lab::new(2, board());
    let [owner, editor, other] = lab.gather();
    lab.write(owner, [1]);
    lab.wait(1);
    let (room, other_id) = (lab.room(editor), lab.id(other));
    let tries = [
        room.renew_invitation(),
        room.remove(other_id),
        room.remove(lab.id(editor)),
        room.set_permission(other_id, Permission::Viewer),
    ];
    assert_eq!(tries, [Err(ChangeForbidden::NotOwner.into()); 4]);
    [owner, other].into_iter().for_each(|player| lab.kill(player));
    lab.continue_as_new(editor, Default::default()).unwrap();
    lab.wait(1);
    lab.room(editor).renew_invitation().unwrap();
    lab.write(editor, [2]);
    assert_eq!(lab.meet(), [1, 2]);
}

#[test]
fn a_removed_editor_does_not_return_with_an_absent_member_and_new_keys() {
    catches(&[BranchMutant::RankWithoutEpoch], |mutant| {
        let mut lab = Lab::with(3, Config::default(), move |room| room.go_on(board()).branch_mutant(mutant));
        let [owner, absent, eve] = lab.gather();
        lab.split(&[owner]);
        lab.room(owner).remove(lab.id(eve)).unwrap();
        let eves = [eve, lab.invite(eve), lab.invite(eve)];
        lab.split(&[owner]);
        lab.wait(8);
        eves.into_iter().zip(66..).for_each(|(player, number)| lab.write(player, [number]));
        lab.write(absent, [1]);
        lab.wait(2);
        // Eve ignores the owner, who would tell her to stop.
        lab.network().heal();
        eves.into_iter().for_each(|player| lab.network().cut(lab.address(owner), lab.address(player)));
        lab.wait(25);
        assert_eq!([owner, absent].map(|player| lab.numbers(player)), [[1], [1]]);
        assert_eq!(eves.map(|player| lab.permission(owner, lab.id(player))), [None; 3]);
        assert_eq!(lab.room(absent).copies().len(), 1);
    });
}

#[test]
fn an_editor_that_was_made_a_viewer_brings_nothing_along_and_keeps_a_copy() {
    let mut lab = Lab::new(4, board());
    let [owner, friend, eve] = lab.gather();
    lab.split(&[friend, eve]);
    lab.room(owner).set_permission(lab.id(eve), Permission::Viewer).unwrap();
    lab.write(eve, [66]);
    lab.wait(8);
    assert_eq!(lab.meet(), [0; 0]);
    assert_eq!(lab.room(eve).copies().len(), 1);
}

#[test]
fn a_removal_that_waits_during_a_move_holds_although_the_winner_lacks_the_member() {
    let mut lab = Lab::with(6, Config::default(), |room| room.go_on(GoOn::after(ms(10_000)).even_offline()));
    let [owner, friend, bob, cleo, dan] = lab.gather();
    lab.split(&[owner, friend]);
    lab.wait(15);
    let eve = lab.invite(owner);
    lab.split(&[bob, cleo, dan]);
    lab.wait(5);
    let id = lab.id(eve);
    [friend, eve].into_iter().for_each(|player| lab.kill(player));
    lab.wait(2);
    lab.room(owner).remove(id).unwrap();
    lab.meet();
    lab.restart(eve);
    lab.wait(20);
    assert_eq!(lab.permission(bob, id), None);
}

#[test]
fn a_viewer_that_sends_anything_splits_no_room() {
    let mut lab = Lab::new(7, board());
    let editors = lab.gather::<3>();
    let link = lab.room(editors[0]).invitation().unwrap().clone().with_permission(Permission::Viewer).unwrap();
    let (viewer, branch) = (lab.join_with(&link), lab.branch(editors[0]));
    lab.wait(3);
    for (number, editor) in (0..).zip(editors.repeat(100)) {
        lab.forge(viewer, editor);
        lab.write(editor, [number]);
        lab.step();
    }
    lab.kill(viewer);
    assert_eq!((sorted(lab.meet()), lab.branch(editors[0])), (Vec::from_iter(0..300), branch));
}

#[test]
fn two_owners_remove_somebody_each_and_both_removals_hold() {
    for seed in 0..4 {
        let mut lab = Lab::new(seed, board());
        let [ada, bob, eve, mallory] = lab.gather();
        lab.room(ada).set_permission(lab.id(bob), Permission::Owner).unwrap();
        lab.wait(2);
        let removed = [eve, mallory].map(|player| lab.id(player));
        [eve, mallory].into_iter().for_each(|player| lab.kill(player));
        lab.split(&[ada]);
        lab.room(ada).remove(removed[0]).unwrap();
        lab.room(bob).remove(removed[1]).unwrap();
        lab.write(ada, [1]);
        lab.write(bob, [2]);
        lab.wait(8);
        assert_eq!(sorted(lab.meet()), [1, 2]);
        assert_eq!(removed.map(|member| lab.permission(ada, member)), [None; 2]);
        assert_eq!(lab.room(ada).invitation(), lab.room(bob).invitation());
    }
}

#[test]
fn a_player_whose_seat_was_given_away_is_told_and_the_winners_stay() {
    let mut lab = Lab::with(5, Config::default(), |room| room.go_on(arena()).max_players(2));
    let [ada, bob] = lab.gather();
    lab.split(&[ada]);
    lab.wait(8);
    let cleo = lab.join();
    lab.split(&[ada]);
    lab.wait(4);
    lab.network().heal();
    lab.wait(15);
    assert!(matches!([ada, bob, cleo].map(|it| lab.failure(it)), [Some(RoomError::Full { .. }), None, None]));
}
