//! The world with more work wins.

use super::hamlet::*;
use bevy_quorum::raft::Permission;

/// Returns two friends. Bob has built for a long evening, and Ada has just opened her old world.
fn with_an_old_world(rule: fn(Room) -> Room) -> (Party, [Guest; 2]) {
    let mut party = party(hamlet, rule);
    let friends @ [ada, bob] = party.friends();
    party.night();
    party.come(bob);
    for plot in 0..20 {
        party.build(bob, [plot]);
        party.wait(5);
    }
    party.night();
    party.host().is_down = true;
    party.come(ada);
    (party, friends)
}

#[test]
fn a_stroll_gives_way_to_an_evening_of_building_and_stays_as_a_copy() {
    let (mut party, friends @ [ada, _]) = with_an_old_world(Room::saved);
    party.stroll(ada, 120);
    party.night();
    party.reunite(&friends);
    assert_eq!((party.plots(ada).len(), party.told(ada).copies), (20, 1));
}

#[test]
fn busy_seconds_that_were_never_saved_give_way_to_a_long_and_quiet_evening() {
    for crashes in [false, true] {
        let mut party = party(hamlet, Room::saved);
        let friends @ [ada, bob] = party.friends();
        party.night();
        party.come(ada);
        party.host().is_down = true;
        party.build(ada, 0..20);
        if crashes {
            party.kill(ada);
        }
        party.night();
        party.host().is_down = false;
        party.come(bob);
        party.build(bob, [20, 21]);
        party.stroll(bob, LONG_EVENING + 20);
        party.night();

        party.come(ada);
        party.wait(20);
        assert_eq!(party.plots(ada), Vec::from_iter(0..22));
        party.night();
        party.reunite(&friends);
        assert_eq!(party.plots(bob), Vec::from_iter(0..22));
        assert_eq!(party.told(bob).copies, 0);
    }
}

#[test]
fn friends_who_return_together_with_unsaved_seconds_continue_from_the_long_evening() {
    let mut party = party(hamlet, Room::saved);
    let friends @ [ada, bob, cy] = party.friends();
    party.night();
    party.come(ada);
    party.come(cy);
    party.host().is_down = true;
    party.build(ada, 0..10);
    party.build(cy, 10..20);
    party.night();
    party.host().is_down = false;
    party.come(bob);
    party.build(bob, [20, 21]);
    party.stroll(bob, LONG_EVENING + 20);
    party.night();

    // The host answers only once one of the two leads the other.
    party.host().is_down = true;
    party.come(ada);
    party.come(cy);
    party.host().is_down = false;
    party.wait(60);
    for friend in [ada, cy] {
        assert_eq!(party.plots(friend), Vec::from_iter(0..22));
    }
    party.night();
    party.reunite(&friends);
    assert_eq!(party.plots(bob), Vec::from_iter(0..22));
    assert_eq!(party.told(bob).copies, 0);
}

#[test]
fn a_changed_permission_holds_in_the_world_with_more_work() {
    for rule in [Room::lasting, Room::saved] {
        let (mut party, friends @ [ada, bob]) = with_an_old_world(rule);
        let status = party.room(ada).status().clone();
        let bobs = status.voters.iter().chain(&status.learners).find(|member| Some(**member) != status.node);
        party.room(ada).set_permission(*bobs.unwrap(), Permission::Owner).unwrap();
        party.wait(3);
        party.night();
        party.reunite(&friends);
        assert_eq!((party.plots(ada).len(), party.told(bob).copies), (20, 0));
        assert_eq!(party.room(bob).status().permission, Some(Permission::Owner));
    }
}

#[test]
fn a_world_in_which_somebody_has_only_walked_outranks_an_idle_one() {
    for walker in 0..2 {
        let mut party = party(hamlet, Room::lasting);
        let friends: [Guest; 2] = party.friends();
        party.split(&friends[..1]);
        party.stroll(friends[walker], 3);
        party.meet();
        assert_eq!(friends.map(|friend| party.told(friend).copies), [0; 2]);
    }
}
