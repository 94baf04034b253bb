//! A short split is like a delay, and a long one ends in a copy.

use super::hamlet::*;

#[test]
fn the_messages_of_both_sides_of_a_split_take_effect_once_and_leave_no_copy() {
    for rule in [Room::lasting, Room::saved] {
        for (seconds, offline) in [(1, 1), (3, 0), (3, 1), (8, 2), (60, 0)] {
            let mut party = party(hamlet, rule);
            let friends: [Guest; 3] = party.friends();
            party.go_offline(friends[offline]);
            party.host().is_down = true;
            for second in 0..seconds {
                (0..).zip(friends).for_each(|(number, friend)| party.wish_house(friend, 3 * second + number));
                party.wait(1);
            }
            party.host().is_down = false;
            party.meet();
            for friend in friends {
                let seen = (party.plots(friend), party.wood(friend), party.told(friend).copies);
                assert_eq!(seen, (Vec::from_iter(0..3 * seconds), Some(seconds), 0), "{seconds} s without {offline}");
            }
        }
    }
}

#[test]
fn players_who_reach_only_the_host_get_each_others_messages() {
    let mut party = party(hamlet, Room::saved);
    let [ada, bob] = party.friends();
    party.cut(&[bob]);
    (0..50).for_each(|plot| party.build([ada, bob][plot as usize % 2], [plot]));
    party.wait(40);
    assert_eq!([party.plots(ada), party.plots(bob)], [(); 2].map(|()| Vec::from_iter(0..50)));
}

#[test]
fn the_rules_find_the_hero_of_a_player_whose_messages_arrive_while_it_enters() {
    let mut party = party(hamlet_that_hides_heroes, Room::lasting);
    let [ada, bob] = party.friends();
    party.night();
    party.evening(ada, 0..5);
    party.evening(bob, [5, 6]);
    party.come(ada);
    party.reunite(&[bob]);
    assert_eq!((party.plots(ada), party.wood(bob)), (Vec::from_iter(0..7), Some(2)));
}

#[test]
fn the_hero_of_an_absent_player_is_enabled_only_while_the_rules_read_its_messages() {
    let mut party = party(hamlet_that_hides_heroes, Room::lasting);
    let [ada, bob, cleo] = party.friends();
    party.night();
    party.evening(ada, 0..5);
    // Cleo brings Bob's messages along.
    party.come(cleo);
    party.evening(bob, [5, 6]);
    party.come(ada);
    party.reunite(&[cleo]);
    assert_eq!(party.plots(ada), Vec::from_iter(0..7));
    for friend in [ada, cleo] {
        let world = party.world(friend);
        assert_eq!(world.query::<&Hero>().iter(world).count(), 2);
    }
}

#[test]
fn a_long_split_ends_in_a_copy_and_announces_no_work() {
    let mut party = party(hamlet, Room::lasting);
    let [ada, bob] = party.friends();
    party.split(&[bob]);
    for plot in 0..LONG_EVENING {
        party.wish_house(bob, 1_000 + plot);
        party.build(ada, [plot]);
    }
    party.build(ada, [LONG_EVENING]);
    party.meet();
    assert_eq!(party.plots(bob), Vec::from_iter(0..=LONG_EVENING));
    assert_eq!((party.told(bob).copies, party.told(bob).carried, party.told(ada).carried), (1, 0, 0));
    assert_eq!(party.plots_in_copies(bob), [Vec::from_iter(1_000..1_000 + LONG_EVENING)]);
}

#[test]
fn what_a_crash_has_kept_from_the_host_arrives_days_later_and_also_stays_in_a_copy() {
    let mut party = party(hamlet, Room::saved);
    let [ada, bob, cleo] = party.friends();
    party.night();
    party.come(bob);
    party.host().is_down = true;
    party.build(bob, [9]);
    assert_eq!(party.plots(bob), [9]);
    party.kill(bob);
    party.host().is_down = false;
    party.evening(ada, [1, 2]);
    party.come(cleo);
    party.come(bob);

    // The world that has got his messages gives way in turn.
    party.wait(1);
    party.go_offline(bob);
    party.build(cleo, 3..9);
    party.meet();
    assert_eq!((party.plots(bob), party.wood(bob)), (Vec::from_iter(1..10), Some(1)));
    assert_eq!(party.plots_in_copies(bob), [[9]]);
}

/// A new director names each waiting message before it reads it, in case that message crashes the rules.
#[test]
fn a_world_that_was_saved_while_its_director_read_waiting_messages_loses_none() {
    let mut party = party(hamlet, Room::saved).frame(ms(500));
    let [ada, bob] = party.friends();
    party.night();
    party.host().is_down = true;
    party.evening(bob, 0..8);
    party.host().is_down = false;
    party.evening(ada, 8..20);
    party.restart(bob);
    assert!(party.run_until(ms(20_000), |party| party.directs(bob)));
    party.build(bob, [20]);
    assert!(party.run_until(ms(5_000), |party| party.saving(bob) == Some(SaveStatus::Saved)));
    assert!(party.plots(bob).len() < 20, "he has read all of his earlier messages already");
    party.kill(bob);
    party.come(ada);
    party.wait(8);
    assert_eq!(party.plots(ada), Vec::from_iter(0..=20));
}

#[test]
fn late_messages_reach_the_next_director_too_if_their_new_world_gives_way() {
    let mut party = party(hamlet, Room::lasting);
    let [ada, bob, cleo] = party.friends();
    party.night();
    party.evening(ada, [1, 2]);
    party.evening(bob, [0]);
    party.evening(cleo, 3..9);
    party.reunite(&[ada, bob]);
    party.quit(ada);
    party.reunite(&[cleo]);
    assert_eq!((party.plots(bob), party.wood(bob)), (Vec::from_iter(0..9), Some(1)));
}

#[test]
fn a_message_that_the_rules_answer_with_a_command_is_answered_once() {
    #[derive(Resource, Clone, Default, Serialize, Deserialize, Portable)]
    struct Fame(u32);
    #[derive(Serialize, Deserialize, Portable)]
    struct Praise;
    let game = |app: &mut App| {
        let answer = |mut wishes: MessageReader<FromPlayer<Wish>>, room: Single<&Room>| {
            wishes.read().for_each(|_| _ = room.propose(&Praise).unwrap());
        };
        hamlet(app.replicate_resource::<Fame>().add_systems(Update, answer.run_if(is_director)));
        app.add_command(|_: In<Decided<Praise>>, mut fame: ResMut<Fame>| {
            fame.0 += 1;
            Ok(())
        });
    };
    let mut party = party(game, Room::lasting);
    let [ada, bob] = party.friends();
    party.split(&[bob]);
    party.build(ada, [1, 2]);
    party.build(bob, [3]);
    assert_eq!([ada, bob].map(|friend| party.get::<Fame>(friend).0), [4, 2]);
    party.meet();
    assert_eq!(party.plots(ada), [1, 2]);
    assert_eq!((party.get::<Fame>(ada).0, party.plots_in_copies(bob)), (6, vec![vec![3]]));
}

#[test]
fn a_load_is_carried_only_with_the_play_that_followed_it() {
    for seconds in [2, LONG_EVENING] {
        let mut party = party(hamlet, Room::lasting);
        let [ada, bob] = party.friends();
        party.build(ada, [0]);
        party.room(ada).save().unwrap();
        party.wait(1);
        let save = party.told(ada).save.unwrap();
        party.night();
        party.come(ada);
        party.room(ada).load(&save).unwrap();
        party.wait(3);
        party.build(ada, 1..=seconds);
        party.night();
        let bobs = Vec::from_iter(1_000..1_010 + seconds);
        party.evening(bob, bobs.clone());
        party.reunite(&[ada, bob]);

        let adas = Vec::from_iter(0..=seconds);
        let bobs = [vec![0], bobs].concat();
        let (world, copy, loser) = if seconds == LONG_EVENING { (bobs, adas, ada) } else { (adas, bobs, bob) };
        assert_eq!(party.plots(ada), world);
        assert!(party.plots_in_copies(loser).contains(&copy));
    }
}
