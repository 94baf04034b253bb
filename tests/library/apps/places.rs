//! Moving things keep their places, and find owners who are near them.

use crate::{syncing::bank::Look, things::*};

#[test]
fn the_nearest_player_adopts_and_a_thing_that_interests_nobody_waits() {
    let game = |app: &mut App| things_with(app, Stream::transform_2d(2_048.0).interest(100.0, 500.0));
    let (mut party, [ada, bob, cleo]) = trio(game);
    party.the::<With<Room>>(ada).insert(Focus([0.0; 3]));
    party.the::<With<Room>>(cleo).insert(Focus([400.0, 0.0, 0.0]));
    party.propose(bob, Do::Spawn(0..8, Vec2::X * 390.0));
    party.spawn(bob, 8, Vec2::X * -900.0);
    party.kill(bob);
    party.run_for(ms(6_000));
    assert!((0..8).all(|thing| party.owners(thing) == [cleo]) && party.owners(8).is_empty());
    party.the::<With<Room>>(ada).insert(Focus([-800.0, 0.0, 0.0]));
    party.run_for(ms(1_000));
    assert_eq!(party.owners(8), [ada]);
}

#[test]
fn a_pairs_survivor_adopts_at_once_and_the_former_leaders_hero_keeps_its_place() {
    let game =
        |app: &mut App| things(app.spawn_players(|player| (Thing(10 + player.number as u32), Transform::default())));
    let mut party = Party::new(7, game)
        .over(Conditions::round_trip(ms(100)))
        .rooms(|it| it.go_on(bevy_quorum::game::GoOn::after(ms(3_000))));
    let [ada, bob] = party.gather();
    party.spawn(ada, 0, Vec2::ZERO);
    party.run_for(ms(2_000));
    party.cut_off(ada);
    party.thing(ada, 10).insert(Transform::from_xyz(80.0, 0.0, 0.0));
    assert!(party.run_until(ms(9_000), |party| party.room(bob).status().role == Role::Leader));
    party.run_for(ms(400));
    assert!(party.thing(bob, 0).contains::<Mine>());
    party.network().heal();
    party.run_for(ms(9_000));
    assert_eq!([ada, bob].map(|guest| party.at(guest, 10).x.round()), [80.0; 2]);
}

#[test]
fn a_moving_thing_whose_predicted_despawn_is_rejected_keeps_its_place() {
    let (mut party, guests @ [ada, bob, _]) = trio(things);
    (0..2).for_each(|thing| party.spawn(bob, thing, Vec2::ZERO));
    party.thing(bob, 0).insert(Glide(100.0));
    party.run_for(ms(1_800));
    party.propose(ada, Do::Destroy(1));
    party.propose(bob, Guess(Do::All(vec![Do::Destroy(0), Do::Destroy(1)])));
    for film in party.follow(2_000, guests, 0) {
        assert!(range(film.iter().copied()).0 > 160.0, "{film:?}");
    }
}
