//! The played world wins, and the latest decision about somebody's rights holds.

use super::valley::*;
use bevy_quorum::replicate::GoOn;

#[test]
fn idle_friends_give_way_to_the_played_world_and_nothing_is_decided_again() {
    for idlers in 1..=2 {
        let mut party = lasting(valley);
        let [ada, friends @ ..] = party.friends::<3>();
        for plot in 0..3 {
            party.night();
            party.start(&[ada]);
            party.earn_house(ada, plot);
        }
        party.night();
        party.start(&friends[..idlers]);
        party.start(&[ada]);
        party.meet();
        assert_eq!(party.plots(friends[0]), [0, 1, 2]);
        assert_eq!((party.valley(ada).carried, party.told(ada).rejoined), (0, 0));
    }
}

#[test]
fn a_played_world_wins_although_its_player_has_only_just_started() {
    let mut party = strict(valley).rooms(|room| room.go_on(GoOn::after(ms(3_000))));
    let [ada, bob, cleo, dan] = party.friends();
    party.split(&[dan]);
    party.earn_house(bob, 1);
    [ada, bob, cleo].into_iter().for_each(|player| party.kill(player));
    party.restart(bob);
    party.meet();
    assert_eq!((party.plots(dan), party.valley(dan).carried), (vec![1], 0));
}

#[test]
fn two_groups_that_keep_playing_meet_once() {
    let mut party = lasting(valley);
    let friends = party.friends::<4>();
    party.split(&friends[..2]);
    for round in 0..100 {
        if round == 20 {
            party.network().heal();
        }
        // Each group overtakes the other in turn.
        let busy = friends[round % 2 * 2];
        (0..if round == 0 { 5 } else { 10 }).for_each(|_| _ = party.room(busy).propose(&Do::Earn(1)).unwrap());
        party.run_for(ms(150));
    }
    let moves = friends.map(|friend| party.told(friend).rejoined);
    assert!(moves == [1, 1, 0, 0] || moves == [0, 0, 1, 1], "{moves:?}");
    assert_eq!(party.agree(|world| world.resource::<Valley>().gold), 995);
}

#[test]
fn a_player_who_gives_way_keeps_its_entities_and_downloads_only_what_is_new() {
    let mut party = lasting(valley);
    let [ada, bob] = party.friends();
    (0..10_000).for_each(|plot| _ = party.room(ada).propose(&Do::Build(plot)).unwrap());
    party.wait(15);
    party.night();
    [ada, bob].into_iter().for_each(|friend| party.restart(friend));
    party.split(&[ada]);
    party.toil(ada, 2);
    party.act(bob, Do::Build(10_000));
    party.app(bob).add_observer(|_: On<Remove<House>>| -> () { panic!("a house vanishes") });
    party.meet();
    assert_eq!((party.told(bob).rejoined, party.plots(ada).len()), (1, 10_001));
    let world = party.world(bob);
    let received = world.query::<&LinkStats>().single(world).unwrap().bytes_in;
    assert!(received < 100_000, "{received} bytes");
}

#[test]
fn an_owners_old_world_does_not_undo_a_newer_decision() {
    use Permission::{Editor, Owner, Viewer};
    for (earlier, later) in [(Owner, Viewer), (Viewer, Editor), (Owner, Editor)] {
        let mut party = lasting(valley);
        let [ada, bob, cleo, dan] = party.friends();
        let [bobs, dans] = [bob, dan].map(|friend| party.id(friend));
        party.room(ada).set_permission(bobs, Owner).unwrap();
        party.room(ada).set_permission(dans, earlier).unwrap();
        party.wait(5);
        party.quit(ada);
        party.room(bob).set_permission(dans, later).unwrap();
        party.wait(5);
        party.night();
        party.start(&[ada]);
        party.earn_house(ada, 1);
        party.start(&[cleo, dan]);
        party.meet();
        assert_eq!((party.room(dan).status().permission, party.plots(dan)), (Some(later), vec![1]), "{earlier:?}");
    }
}
