//! Parents and platforms.

use crate::things::*;

fn pick_up(thing: u32, carrier: u32) -> Do {
    Do::All(vec![Do::Take(thing), Do::Attach(thing, Some(carrier), Some(Vec2::Y))])
}

fn stand(party: &mut Party, guest: Guest, rider: u32, platform: u32) {
    let platform = party.find(guest, platform).unwrap();
    party.thing(guest, rider).insert(RelativeTo(platform));
}

#[test]
fn a_picked_up_thing_stays_near_its_carrier_and_is_thrown_only_once() {
    let (mut party, guests @ [ada, bob, _]) = trio(things);
    party.spawn(bob, 0, vec2(500.0, 0.0));
    party.spawn(ada, 1, vec2(510.0, 0.0));
    party.propose(bob, Guess(pick_up(1, 0)));
    let (low, high) = range(party.follow(1_000, guests, 1).concat());
    assert!(low > 499.0 && high < 511.0, "{low} to {high}");
    party.propose(bob, Guess(Do::Attach(1, None, Some(vec2(500.0, 1.0)))));
    party.thing(bob, 1).insert(Glide(60.0));
    for film in party.follow(1_000, guests, 1) {
        assert_steps(&film, -0.1..2.5);
        assert!(film[0] > 499.0 && film[59] > 550.0, "{film:?}");
    }
}

#[test]
fn a_thing_returns_if_picking_it_up_is_rejected() {
    for owner in [0, 1] {
        let (mut party, guests @ [ada, bob, _]) = trio(things);
        party.spawn(bob, 0, vec2(500.0, 0.0));
        party.spawn(ada, 2, Vec2::ZERO);
        party.spawn(guests[owner], 1, vec2(510.0, 0.0));
        party.propose(ada, Do::Destroy(2));
        party.propose(bob, Guess(Do::All(vec![pick_up(1, 0), Do::Take(2)])));
        let films = party.follow(1_500, guests, 1);
        let (low, high) = range(films.concat());
        assert!((low - 500.0).abs() < 1.0 && high < 511.0 && films.iter().all(|it| it[89] > 509.9), "{films:.0?}");
    }
}

#[test]
fn a_rider_that_gets_a_parent_stays_in_place() {
    let (mut party, guests @ [ada, bob, _]) = trio(|app| {
        things(app);
        app.add_observer(|add: On<Add<ChildOf>>, mut riders: Query<&mut Transform, With<Mine>>| {
            riders.get_mut(add.entity).into_iter().for_each(|mut at| at.translation.x -= 500.0);
        });
    });
    party.spawn(ada, 0, vec2(500.0, 0.0));
    // The parent arrives at each point between two checkpoints.
    for rider in 1..12 {
        party.spawn(bob, rider, vec2(500.0, 10.0));
        party.thing(bob, rider).insert(Glide(3.0));
        party.run_for(ms(100) * rider);
        party.propose(bob, Do::Attach(rider, Some(0), None));
        let (low, high) = range(party.follow(600, guests, rider).concat());
        assert!(low > 499.0 && high < 510.0, "{rider}: {low} to {high}");
    }
}

#[test]
fn riders_are_shown_on_the_platforms_that_they_stand_on() {
    let (mut party, guests @ [ada, bob, cleo]) = trio(|app| {
        things(app);
        app.add_systems(Update, |riders: Query<(Entity, &RelativeTo)>, mut places: Query<&mut Transform>| {
            for (rider, platform) in &riders {
                let [mut rider, platform] = places.get_many_mut([rider, platform.0]).unwrap();
                rider.translation.x = platform.translation.x;
            }
        });
    });
    [(cleo, 2), (bob, 1), (ada, 0)].into_iter().for_each(|(guest, thing)| party.spawn(guest, thing, Vec2::ZERO));
    stand(&mut party, bob, 1, 0);
    stand(&mut party, cleo, 2, 1);
    party.thing(ada, 0).insert(Glide(50.0));
    party.run_for(ms(1_000));
    let film = party.film(2_000, |party| guests.map(|guest| party.at(guest, 0).distance(party.at(guest, 2))));
    assert!(range(film.concat()).1 < 0.1 && party.at(ada, 2).x > 140.0, "{film:.1?}");
    party.thing(ada, 0).remove::<Glide>();
    let newcomer = party.join();
    party.run_for(ms(3_000));
    assert!(party.at(newcomer, 2).distance(party.at(ada, 0)) < 0.1);
}

#[test]
fn platforms_that_form_a_cycle_or_vanish_disturb_nobody() {
    let (mut party, [ada, bob, _]) = trio(things);
    party.spawn(bob, 0, vec2(100.0, 0.0));
    party.spawn(bob, 1, vec2(200.0, 0.0));
    party.thing(bob, 0).insert(Glide(6.0));
    for platform in [0, 1] {
        stand(&mut party, bob, 0, platform);
        stand(&mut party, bob, 1, 0);
        assert_steps(&party.follow(500, [ada], 0)[0], -0.1..0.2);
    }
    party.propose(ada, Do::Destroy(1));
    party.run_for(ms(1_000));
    assert!(party.at(ada, 0).distance(party.at(bob, 0)) < 1.0);
}

#[test]
fn a_rider_moves_evenly_on_platforms_of_any_scale_and_distance() {
    let (mut party, [ada, bob, _]) = trio(things);
    party.spawn(bob, 0, vec2(1_500.0, 0.0));
    party.thing(bob, 0).insert(Glide(6.0));
    for (platform, x, scale) in [(1, 1_400.0, 200.0), (2, 1_400.0, 0.001), (3, -1_500.0, 1.0)] {
        party.spawn(bob, platform, vec2(x, 0.0));
        party.thing(bob, platform).get_mut::<Transform>().unwrap().scale *= scale;
        stand(&mut party, bob, 0, platform);
        assert_steps(&party.follow(1_000, [ada], 0)[0], -0.1..0.3);
        assert!(party.at(ada, 0).distance(party.at(bob, 0)) < 1.0);
    }
}

#[test]
fn a_rider_stays_in_place_if_it_changes_platforms_after_a_fixed_step() {
    let (mut party, [ada, bob, _]) = trio(|app| things_with(app, Stream::transform_2d(512.0).in_fixed_steps()));
    (0..3).for_each(|thing| party.spawn(bob, thing, Vec2::X * 100.0 * thing as f32));
    let [rider, one, other] = [0, 1, 2].map(|thing| party.find(bob, thing).unwrap());
    let board = |platform| move |mut commands: Commands| _ = commands.entity(rider).insert(RelativeTo(platform));
    party.app(bob).add_systems(First, board(one)).add_systems(Update, board(other));
    assert_steps(&party.follow(1_000, [ada], 0)[0], -0.1..0.1);
}
