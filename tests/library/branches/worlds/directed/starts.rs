//! Friends who start together share one world, and a player who can't know that is warned.

use super::hamlet::*;

#[test]
fn friends_who_start_a_saved_world_at_about_the_same_time_share_one_branch() {
    // Bob has played last, so he has the newest world already.
    for (first, second) in [(0, 1), (1, 0)] {
        for delay_ms in [0, 400, 800, 900, 1_000, 1_200, 2_400] {
            let mut party = party(hamlet, Room::saved);
            let friends @ [_, bob, _] = party.friends();
            party.night();
            party.evening(bob, [0]);
            party.restart(friends[first]);
            party.run_for(ms(delay_ms));
            party.restart(friends[second]);
            let mut branches = std::collections::BTreeSet::new();
            for _ in 0..50 {
                party.run_for(ms(100));
                let inside = party.players().into_iter().filter(|friend| party.room(*friend).is_caught_up());
                branches.extend(Vec::from_iter(inside).into_iter().map(|friend| party.branch(friend)));
            }
            assert_eq!(branches.len(), 1, "{second} starts {delay_ms} ms after {first}");
            assert_eq!([first, second].map(|friend| party.plots(friends[friend])), [[0]; 2]);
        }
    }
}

#[test]
fn the_rules_start_at_once_in_a_world_whose_last_director_has_left() {
    for rule in [Room::lasting, Room::saved] {
        let mut party = party(hamlet, rule);
        let [ada, bob] = party.friends();
        for (evening, friend) in [ada, bob, ada, bob, ada].into_iter().enumerate() {
            party.night();
            party.restart(friend);
            assert!(party.run_until(ms(20_000), |party| party.room(friend).is_caught_up()));
            assert!(party.run_until(ms(1_000), |party| party.directs(friend)), "evening {evening}");
            party.build(friend, [evening as u32]);
        }
    }
}

#[test]
fn a_world_may_be_outdated_until_every_editor_has_been_there() {
    let mut party = party(hamlet, Room::lasting);
    let [ada] = party.friends();
    assert!(!party.room(ada).may_be_outdated());
    let [bob, cleo] = [(); 2].map(|()| party.invite(ada));
    party.wait(5);
    party.night();
    for (friend, may_be_outdated) in [(ada, true), (bob, true), (cleo, false)] {
        party.come(friend);
        party.wait(3);
        assert_eq!([ada, friend].map(|it| party.room(it).may_be_outdated()), [may_be_outdated; 2]);
    }
    party.quit(cleo);
    party.wait(3);
    assert!(!party.room(ada).may_be_outdated());
}

#[test]
fn a_saved_world_may_be_outdated_only_while_its_host_is_down() {
    let mut party = party(hamlet, Room::saved);
    let [ada, _] = party.friends();
    for is_down in [false, true] {
        party.night();
        party.host().is_down = is_down;
        party.restart(ada);
        assert!(party.run_until(ms(10_000), |party| party.room(ada).is_caught_up()));
        assert_eq!(party.room(ada).may_be_outdated(), is_down);
    }
    party.host().is_down = false;
    party.wait(10);
    assert!(!party.room(ada).may_be_outdated());
}
