//! What the log decides shows at its moment in a movement.

use crate::things::*;

fn bullets(app: &mut App) {
    things(app);
    app.add_observer(|add: On<Add<Thing>>, mut commands: Commands| {
        _ = commands.entity(add.entity).insert(Glide(600.0))
    });
}

#[test]
fn a_rolling_ball_never_goes_backwards_when_it_changes_hands() {
    for (taker, is_predicted) in [(2, true), (0, true), (2, false), (0, false)] {
        let (mut party, guests) = trio(bullets);
        party.spawn(guests[1], 0, Vec2::ZERO);
        party.run_for(ms(600));
        if is_predicted {
            party.propose(guests[taker], Guess(Do::Take(0)))
        } else {
            party.propose(guests[taker], Do::Take(0))
        }
        for film in party.follow(1_000, guests, 0) {
            assert_steps(&film, 0.0..20.0);
            assert!(film[59] - film[0] > 400.0, "{film:.0?}");
        }
    }
}

#[test]
fn a_thing_stays_in_place_when_its_owner_is_removed() {
    for way in ["committed", "predicted", "after a crash"] {
        let (mut party, [ada, bob, cleo]) = trio(bullets);
        party.spawn(bob, 0, Vec2::ZERO);
        party.run_for(ms(1_500));
        match way {
            "committed" => party.propose(bob, Do::Park(0)),
            "predicted" => party.propose(bob, Guess(Do::Park(0))),
            _ => {
                party.kill(bob);
                party.propose(ada, Do::Park(0));
            }
        }
        let last = party.players()[1];
        party.follow(2_500, [ada, last, cleo], 0).iter().for_each(|film| assert_steps(film, -0.1..20.0));
        let newcomer = party.join();
        party.run_for(ms(2_000));
        assert_eq!([last, newcomer].map(|guest| party.at(guest, 0)), [party.at(ada, 0); 2], "{way}");
    }
}

#[test]
fn a_former_owner_does_not_undo_what_a_handler_has_written() {
    let steps = vec![Do::Park(0), Do::Put(0, Vec2::NEG_X)];
    for commands in [vec![Do::All(steps.clone())], steps] {
        let (mut party, guests @ [ada, bob, _]) = trio(bullets);
        party.spawn(bob, 0, Vec2::ZERO);
        for command in commands {
            party.propose(ada, command);
            party.run_for(FRAME * 2);
        }
        party.run_for(ms(200));
        assert_eq!(range(party.follow(2_000, guests, 0).concat()), (-1.0, -1.0));
    }
}

#[test]
fn a_bullet_reaches_its_target_before_it_explodes_and_vanishes() {
    #[derive(Resource)]
    struct Crater(f32);
    for frames in [30, 31] {
        let (mut party, [ada, bob, _]) = trio(bullets);
        party.world(bob).add_observer(
            |_: On<Exploded>, at: Single<&Transform, With<Departing>>, mut commands: Commands| {
                commands.insert_resource(Crater(at.translation.x));
            },
        );
        party.spawn(ada, 0, Vec2::ZERO);
        party.run_for(FRAME * frames);
        let target = party.at(ada, 0).x;
        party.propose(ada, Guess(Do::All(vec![Do::Destroy(0), Do::SpawnDebris])));
        let [film] = party.follow(600, [bob], 0);
        assert!(film.len() < 15 && (target - film.last().unwrap()).abs() < 1.0, "{target}: {film:?}");
        assert!((party.world(bob).resource::<Crater>().0 - target).abs() < 1.0);
    }
}

#[test]
fn a_predicted_bullet_flies_evenly_for_the_others() {
    let (mut party, guests) = trio(bullets);
    for bullet in 0..6 {
        party.propose(guests[bullet as usize % 3], Guess(Do::Spawn(bullet..bullet + 1, Vec2::ZERO)));
        for film in party.follow(820, guests, bullet) {
            // A leader's spawn arrives as early as its first sample.
            assert_steps(&film[if bullet % 3 == 0 { 8 } else { 0 }..], 5.0..15.0);
            assert!(film[0] < 50.0, "{film:?}");
        }
    }
}

#[test]
fn only_so_many_samples_wait_for_a_decision_and_not_for_long() {
    let (mut party, [ada, bob, cleo]) = trio(bullets);
    party.world(bob).insert_resource(StreamBudget(1_000_000));
    party.set_conditions_between(bob, ada, Conditions { loss_permille: 1_000, ..default() });
    party.propose(bob, Guess(Do::Spawn(0..300, Vec2::ZERO)));
    let waiting = |party: &mut Party| {
        let world = party.world(cleo);
        world.query::<&Streams>().single(world).unwrap().waiting_samples()
    };
    assert_eq!(party.film(800, waiting).into_iter().max(), Some(WAITING_SAMPLES_MAX));
    party.kill(bob);
    assert_eq!(party.film(1_200, waiting).pop(), Some(0));
}

#[test]
fn four_hundred_units_keep_their_formation_on_a_thin_line() {
    let line = Conditions { loss_permille: 20, jitter: ms(25), ..Conditions::round_trip(ms(120)) };
    let mut party = Party::new(7, things).without_restores().over(line).frame(FRAME * 2);
    let [ada, bob, _] = party.gather();
    party.propose(bob, Do::Spawn(0..400, Vec2::ZERO));
    party.run_for(ms(1_500));
    (0..400).for_each(|unit| _ = party.thing(bob, unit).insert(Glide(100.0)));
    party.run_for(ms(3_000));
    party.network().limit_uplink(party.address(bob), 30_000);
    party.run_for(ms(4_000));
    let film = party.film(4_000, |party| {
        let world = party.world(ada);
        world.query::<&Transform>().iter(world).map(|at| at.translation.x).collect::<Vec<_>>()
    });
    (0..400)
        .for_each(|unit| assert_steps(&film.iter().step_by(2).map(|frame| frame[unit]).collect::<Vec<_>>(), 0.0..7.0));
    let depths: Vec<_> = film.into_iter().map(range).map(|(low, high)| high - low).collect();
    assert!(depths.iter().all(|depth| *depth < 30.0), "{depths:.0?}");
}

#[test]
fn two_cars_side_by_side_are_shown_side_by_side_and_stop_in_the_right_place() {
    let (mut party, [_, bob, cleo]) = trio(|app| things_with(app, Stream::transform_2d(512.0).ahead(ms(200))));
    party.spawn(bob, 0, Vec2::ZERO);
    party.spawn(cleo, 1, Vec2::Y);
    party.thing(bob, 0).insert(Glide(50.0));
    party.thing(cleo, 1).insert(Glide(50.0));
    party.run_for(ms(1_000));
    assert_steps(&party.follow(1_000, [bob], 1)[0], 0.7..1.0);
    let leads = [bob, cleo].map(|guest| party.at(guest, 0).x - party.at(guest, 1).x);
    assert!(leads.iter().all(|metres| metres.abs() < 2.0), "{leads:?}");
    party.thing(cleo, 1).remove::<Glide>();
    party.run_for(ms(500));
    assert!(party.at(bob, 1).distance(party.at(cleo, 1)) < 0.02);
}

#[test]
fn what_a_tick_moves_is_shown_smoothly_and_what_a_command_moves_at_once() {
    let (mut party, guests @ [_, bob, _]) = trio(|app| {
        things_with(app, Stream::transform_2d(512.0).between_ticks());
        app.add_tick(ms(100), |_: In<Decided<Tick>>, mut units: Shared<&mut Transform>, mut room: RoomCommands| {
            if units.is_empty() {
                room.spawn((Thing(0), Transform::default()));
            }
            units.iter_mut().filter(|(_, at)| at.translation.x < 1e3).for_each(|(_, mut at)| at.translation.x += 6.0);
            Ok(())
        });
    });
    party.run_for(ms(2_000));
    party.follow(2_000, guests, 0).iter().for_each(|film| assert_steps(film, 0.5..1.5));
    party.propose(bob, Do::Put(0, vec2(970.0, 0.0)));
    let [film] = party.follow(1_500, [bob], 0);
    assert!(film.iter().all(|x| !(800.0..970.0).contains(x)) && film[89] == 1e3, "{film:?}");
}

#[test]
fn a_respawn_never_shows_two_copies() {
    let (mut party, [ada, bob, _]) = trio(bullets);
    party.spawn(ada, 0, Vec2::ZERO);
    party.world(bob).add_observer(|_: On<Exploded>, mut commands: Commands| _ = commands.spawn(Thing(2)));
    party.propose(ada, Do::All(vec![Do::Destroy(0), Do::Spawn(1..2, Vec2::ZERO)]));
    let film = party.film(500, |party| [0, 1, 2].map(|thing| party.find(bob, thing).is_some()));
    assert!(film.iter().all(|[old, new, crater]| old != new && crater == new) && film[29][1], "{film:?}");
}

#[test]
fn two_things_of_a_slow_owner_are_shown_no_later_than_one() {
    let [one, two] = [1, 2].map(|count| {
        let (mut party, [ada, bob, _]) = trio(bullets);
        party.propose(bob, Do::Spawn(0..count, vec2(-2_000.0, 0.0)));
        for _ in 0..40 {
            party.freeze(bob, ms(130));
            party.run_for(ms(130));
        }
        party.at(bob, 0).x - party.at(ada, 0).x
    });
    assert!(one > 0.0 && (two - one).abs() < 10.0, "{one} and {two}");
}
