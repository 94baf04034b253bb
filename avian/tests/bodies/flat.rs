//! Boxes in two dimensions.

use crate::{Kind::*, build, things::*};
use avian2d::prelude::*;
use bevy_quorum_avian::{dim2::QuorumPhysicsPlugin, *};
use bevy_quorum_test_support::log::Log;

/// Has no gravity.
fn game(app: &mut App) {
    app.add_plugins((crate::rules, PhysicsPlugins::default(), QuorumPhysicsPlugin::new(128.0)))
        .insert_resource(Gravity::ZERO);
    app.add_observer(|add: On<Add<Thing>>, platforms: Query<&PlatformBody>, mut commands: Commands| {
        commands
            .entity(add.entity)
            .insert(Collider::rectangle(if platforms.contains(add.entity) { 20.0 } else { 1.0 }, 1.0));
    });
    app.add_systems(FixedUpdate, |mut own: Query<(&mut LinearVelocity, &Glide), With<Mine>>| {
        own.iter_mut().for_each(|(mut velocity, glide)| velocity.x = glide.0);
    });
}

fn launch(party: &mut Party, guest: Guest, thing: u32, speed: f32) {
    party.thing(guest, thing).insert(LinearVelocity(Vec2::X * speed));
}

#[test]
fn a_crashed_players_hero_stays_and_its_ball_rolls_on() {
    let (mut party, [ada, bob, _]) = trio(game);
    build(&mut party, &[(bob, Hero, 0.0, 0.0), (bob, Loose, 0.0, 5.0)]);
    (0..2).for_each(|thing| launch(&mut party, bob, thing, 6.0));
    party.run_for(ms(1_000));
    let last = party.at(bob, 0);
    party.kill(bob);
    let [ball] = party.follow(4_000, [ada], 1);
    assert!(party.thing(ada, 0).contains::<Stale>() && party.at(ada, 0).distance(last) < 1.0);
    assert_steps(&ball, -0.01..0.2);
    assert!((ball[239] - ball[179] - 6.0).abs() < 0.2, "{ball:?}");
}

#[test]
fn a_collider_that_becomes_a_body_later_stays_on_the_floor_that_it_touched() {
    #[derive(Serialize, Deserialize, Portable)]
    struct SpawnCollider;
    #[derive(Serialize, Deserialize, Portable)]
    struct Loosen;
    let (mut party, guests @ [_, bob, _]) = trio(|app| {
        game(app);
        app.insert_resource(Gravity::default());
        app.add_systems(Startup, |mut commands: Commands| {
            commands.spawn((RigidBody::Static, Collider::rectangle(20.0, 1.0), Transform::default()));
        });
        app.add_command(|_: In<Decided<SpawnCollider>>, mut room: RoomCommands| {
            room.spawn((Thing(0), Transform::from_xyz(0.0, 1.0, 0.0)));
            Ok(())
        });
        app.add_command(|loosen: In<Decided<Loosen>>, things: Shared<&Thing>, mut room: RoomCommands| {
            things.iter().for_each(|(id, _)| room.insert(id, (LooseBody, Owner::adoptable(loosen.author))));
            Ok(())
        });
    });
    party.propose(bob, SpawnCollider);
    party.run_for(ms(1_000));
    party.propose(bob, Loosen);
    party.run_for(ms(2_000));
    assert_eq!(party.owners(0), [bob]);
    let heights = guests.map(|guest| party.at(guest, 0).y);
    assert!(heights.iter().all(|height| (height - 1.0).abs() < 0.1), "{heights:?}");
}

#[test]
fn a_remote_body_moves_evenly_at_144_frames_with_and_without_interpolation() {
    for eases in [false, true] {
        let frame = ms(1_000) / 144;
        let mut party = Party::new(7, game).without_restores().frame(frame);
        let guests @ [ada, bob] = party.gather();
        build(&mut party, &[(bob, Loose, 0.0, 0.0)]);
        guests.into_iter().filter(|_| eases).for_each(|guest| _ = party.thing(guest, 0).insert(TransformInterpolation));
        launch(&mut party, bob, 0, 14.4);
        party.run_for(ms(1_000));
        let film = [(); 144].map(|()| {
            party.run_for(frame);
            party.at(ada, 0).x
        });
        assert_steps(&film, 0.07..0.13);
    }
}

#[test]
fn a_kick_moves_another_players_ball_like_ones_own() {
    for (kicker, speed) in [(Hero, 10.0), (Loose, 10.0), (Hero, 60.0)] {
        let [own, other] = [1, 2].map(|owner| {
            let (mut party, guests @ [_, bob, _]) = trio(game);
            build(&mut party, &[(bob, kicker, 0.0, 0.0), (guests[owner], Loose, 3.0, 0.0)]);
            launch(&mut party, bob, 0, speed);
            party.follow(1_200, guests, 1).iter().for_each(|film| assert_steps(film, -0.01..speed / 50.0));
            assert_eq!(party.owners(1), [bob]);
            party.at(bob, 1).x - 3.0
        });
        assert!(own > 4.0 && (other / own - 1.0).abs() < 0.05, "{own} and {other}");
    }
}

#[test]
fn jointed_bodies_change_hands_together() {
    let (mut party, guests @ [ada, bob, cleo]) = trio(game);
    build(&mut party, &[(bob, Hero, 0.0, 0.0), (cleo, Loose, 3.0, 0.0), (cleo, Loose, 9.0, 0.0)]);
    for guest in guests {
        let [one, other] = [1, 2].map(|thing| party.find(guest, thing).unwrap());
        party.world(guest).spawn(DistanceJoint::new(one, other).with_limits(6.0, 6.0));
    }
    launch(&mut party, bob, 0, 10.0);
    let (low, high) = range(party.film(1_500, |party| party.at(ada, 1).distance(party.at(ada, 2))));
    assert!(low > 5.8 && high < 6.2 && party.at(ada, 2).x > 12.0 && party.owners(2) == [bob], "{low} to {high}");
}

#[test]
fn two_players_push_one_crate_without_taking_it_from_each_other() {
    let (mut party, [ada, bob, cleo]) = trio(game);
    build(&mut party, &[(bob, Hero, -1.1, 0.0), (cleo, Hero, 3.0, 0.0), (ada, Loose, 0.0, 0.0)]);
    party.thing(bob, 0).insert(Glide(1.0));
    party.run_for(ms(1_000));
    party.thing(cleo, 1).insert(Glide(-6.0));
    assert!(party.film(3_000, |party| party.owners(2)).iter().all(|owners| *owners == [bob]));
    assert!(party.at(ada, 2).x < 0.0, "the stronger one wins: {}", party.at(ada, 2));
}

#[test]
fn a_stack_is_shown_on_its_moving_platform() {
    let (mut party, guests @ [ada, bob, _]) = trio(game);
    build(&mut party, &[(ada, Platform, 0.0, 0.0), (bob, Hero, 0.0, 1.0), (bob, Loose, 0.0, 2.0)]);
    guests.into_iter().for_each(|guest| party.world(guest).insert_resource(Gravity::default()));
    for speed in 1..=20 {
        launch(&mut party, ada, 0, speed as f32 / 4.0);
        party.run_for(ms(100));
    }
    party.run_for(ms(1_000));
    let offsets = party.film(1_000, |party| guests.map(|guest| party.at(guest, 2).x - party.at(guest, 0).x));
    let (low, high) = range(offsets.concat());
    assert!(high - low < 0.25 && low.abs() < 1.0 && party.at(ada, 2).y > 1.9, "{low} to {high}");
}

#[test]
fn only_one_player_carries_a_thing_and_it_stays_where_its_carrier_crashes() {
    let (mut party, guests @ [ada, bob, cleo]) = trio(game);
    build(&mut party, &[(bob, Hero, 50.0, 0.0), (cleo, Hero, 48.0, -2.0), (ada, Loose, 50.0, -1.5)]);
    for (guest, hero) in [(bob, 0), (cleo, 1)] {
        let carrier = party.find(guest, hero).unwrap();
        party.thing(guest, 2).insert(CarriedBy { carrier, offset: Vec3::Y });
        party.run_for(FRAME * 2);
    }
    party.run_for(ms(1_000));
    party.thing(bob, 0).insert(Glide(5.0));
    let gaps = party.film(1_500, |party| guests.map(|guest| party.at(guest, 2).distance(party.at(guest, 0) + Vec3::Y)));
    assert!(range(gaps.concat()).1 < 0.1 && !party.thing(cleo, 2).contains::<CarriedBy>(), "{gaps:.2?}");
    party.kill(bob);
    assert_steps(&party.follow(3_000, [ada], 2)[0], -0.01..0.2);
    assert!(!party.thing(ada, 2).contains::<Held>());
}

#[test]
fn a_handler_launches_a_body_without_an_owner_and_attaches_it_for_a_while() {
    #[derive(Serialize, Deserialize, Portable)]
    struct Throw;
    let (mut party, [ada, bob, _]) = trio(|app| {
        game(app);
        app.replicate::<SharedChildOf>();
        app.add_command(
            |_: In<Decided<Throw>>, all: Shared<Has<SharedChildOf>, With<Thing>>, mut room: RoomCommands| {
                match all.iter().map(|(id, _)| id).collect::<Vec<_>>()[..] {
                    [_, ball] if all.get(ball)? => {
                        room.remove::<SharedChildOf>(ball);
                        room.insert(ball, (Transform::from_xyz(15.0, 5.0, 0.0), Motion::default()));
                    }
                    [hero, ball] => room.insert(ball, (SharedChildOf(hero), Transform::IDENTITY)),
                    _ => _ = room.spawn((Thing(1), LooseBody, Motion::new(Vec3::X))),
                }
                Ok(())
            },
        );
    });
    build(&mut party, &[(bob, Hero, 0.0, 5.0)]);
    party.propose(bob, Throw);
    party.run_for(ms(2_000));
    assert!(party.at(bob, 1).x > 1.5 && party.owners(1) == [ada]);
    party.propose(bob, Throw);
    launch(&mut party, bob, 0, 5.0);
    party.run_for(ms(2_000));
    assert!([ada, bob].into_iter().all(|guest| party.at(guest, 1).distance(party.at(guest, 0)) < 0.01));
    party.propose(bob, Throw);
    party.run_for(ms(2_000));
    assert!(party.at(ada, 1).x > 16.0 && party.owners(1) == [bob], "it is solid again: {}", party.at(ada, 1));
}

#[test]
fn with_a_length_unit_a_game_in_pixels_lifts_a_box_within_half_a_second() {
    const SIZE: f32 = 32.0;
    let (mut party, guests @ [_, bob, _]) = trio(|app| {
        let physics = PhysicsPlugins::default().with_length_unit(SIZE);
        app.add_plugins((crate::rules, physics, QuorumPhysicsPlugin::new(2_048.0))).insert_resource(Gravity::ZERO);
        app.add_observer(|add: On<Add<Thing>>, mut commands: Commands| {
            commands.entity(add.entity).insert(Collider::rectangle(SIZE, SIZE));
        });
    });
    build(&mut party, &[(bob, Hero, 0.0, 0.0), (bob, Loose, 1.5 * SIZE, 0.0)]);
    let carrier = party.find(bob, 0).unwrap();
    let offset = Vec3::Y * 1.5 * SIZE;
    party.thing(bob, 1).insert(CarriedBy { carrier, offset });
    party.run_for(ms(500));
    for guest in guests {
        let gap = party.at(guest, 1).distance(party.at(guest, 0) + offset);
        assert!(gap < SIZE / 10.0, "{guest:?} sees the box {gap} pixels from its place");
    }
}

#[test]
fn carrying_a_body_that_is_huge_for_the_length_unit_is_reported() {
    for (size, warnings) in [(1.0, 0), (40.0, 1)] {
        let (mut party, [_, bob, _]) = trio(game);
        build(&mut party, &[(bob, Hero, 0.0, 0.0), (bob, Loose, 30.0, 0.0)]);
        party.thing(bob, 1).insert(Collider::rectangle(size, size));
        party.run_for(ms(200));
        let carrier = party.find(bob, 0).unwrap();
        let problems = Log::problems(|| _ = party.thing(bob, 1).insert(CarriedBy { carrier, offset: Vec3::X * 30.0 }));
        assert_eq!(problems.iter().filter(|line| line.contains("with_length_unit(40")).count(), warnings);
    }
}

#[test]
fn a_carrier_that_restarts_at_once_lets_go() {
    let mut party = Party::new(7, game).without_restores();
    let [ada, bob, _] = party.gather();
    build(&mut party, &[(bob, Hero, 0.0, 0.0), (bob, Loose, 0.0, 1.5)]);
    let carrier = party.find(bob, 0).unwrap();
    party.thing(bob, 1).insert(CarriedBy { carrier, offset: Vec3::Y });
    party.run_for(ms(500));
    assert!(party.thing(ada, 1).contains::<Held>());
    party.kill(bob);
    party.restart(bob);
    party.run_for(ms(3_000));
    assert_eq!((party.owners(1), party.thing(ada, 1).contains::<Held>()), (vec![bob], false));
}

#[test]
fn no_push_gives_a_body_an_endless_speed() {
    #[derive(Serialize, Deserialize, Portable)]
    #[portable(name = "avian:pushes")]
    struct Pushes(Vec<(SharedId, Vec3, f32, f32)>);
    let (mut party, [ada, bob, _]) = trio(game);
    build(&mut party, &[(ada, Loose, 0.0, 0.0)]);
    let (id, mut speeds) = (*party.thing(bob, 0).get::<SharedId>().unwrap(), Vec::new());
    for bad in [f32::NAN, f32::INFINITY, f32::MAX, -1.0] {
        for push in [(id, Vec3::X * bad, 1.0, 1.0), (id, Vec3::X, bad, 1.0), (id, Vec3::X, 1.0, bad)] {
            launch(&mut party, ada, 0, 0.0);
            party.room(bob).whisper(&Pushes(vec![push])).unwrap();
            party.run_for(ms(120));
            speeds.push(party.thing(ada, 0).get::<LinearVelocity>().unwrap().length());
        }
    }
    assert!(speeds.iter().all(|speed| *speed <= 100.0) && speeds.contains(&100.0), "{speeds:?}");
}

#[test]
fn another_players_hero_presses_nothing_through_a_thin_wall() {
    let deepest = [3.0, 12.0].map(|speed| {
        let (mut party, [ada, bob, _]) = trio(game);
        build(&mut party, &[(bob, Hero, -3.0, 0.0), (ada, Hero, -1.0, 0.0), (ada, Hero, 0.0, 0.0)]);
        party.world(ada).spawn((RigidBody::Static, Collider::rectangle(0.2, 9.0), Transform::from_xyz(0.6, 0.0, 0.0)));
        // He doesn't know yet that they are in his way.
        [1, 2].into_iter().for_each(|thing| _ = party.thing(bob, thing).insert(ColliderDisabled));
        party.thing(bob, 0).insert(Glide(speed));
        range(party.film(2_000, |party| [1, 2].map(|thing| party.at(ada, thing).x)).concat()).1
    });
    assert!(deepest.iter().all(|depth| *depth < 0.3), "{deepest:?}");
}

#[test]
fn a_departing_body_flies_on_and_collides_with_nothing() {
    let (mut party, [ada, bob, _]) = trio(game);
    build(&mut party, &[(ada, Loose, 0.0, 0.0)]);
    launch(&mut party, ada, 0, 6.0);
    party.run_for(ms(500));
    let id = *party.thing(ada, 0).get().unwrap();
    party.propose(ada, crate::Destroy(id));
    let film = party.film(600, |party| {
        let world = party.world(bob);
        let mut ghosts = world.query_filtered::<&Transform, (With<Departing>, With<ColliderDisabled>)>();
        ghosts.iter(world).map(|at| at.translation.x).collect::<Vec<_>>()
    });
    assert_steps(&film.concat(), -0.01..0.2);
    assert_eq!(party.find(bob, 0), None);
}

#[test]
fn heroes_that_spawn_at_one_point_part_and_come_to_rest() {
    let (mut party, guests @ [ada, ..]) =
        trio(|app| game(app.register_required_components_with::<Thing, _>(|| LinearDamping(1.0))));
    build(&mut party, &guests.map(|guest| (guest, Hero, 0.0, 0.0)));
    party.run_for(ms(6_000));
    let places = [0, 1, 2].map(|thing| party.at(ada, thing));
    for thing in 0..3 {
        assert!(places[thing].length() < 4.0 && places[thing].distance(places[(thing + 1) % 3]) > 0.9, "{places:?}");
    }
}

#[test]
fn a_ball_that_the_directors_systems_throw_flies_at_once() {
    use bevy_quorum::sync::{SyncAppExt, Synced};

    #[derive(Component, Reflect)]
    struct Ball;

    let (mut party, [ada, bob, _]) = trio(|app| game(app.sync::<Ball>()));
    party.run_for(ms(1_000));
    party.world(ada).spawn((Thing(0), Ball, LooseBody, Synced, Transform::default(), LinearVelocity(Vec2::X * 10.0)));
    party.run_for(ms(1_000));
    assert!(party.at(ada, 0).x > 9.0 && party.at(bob, 0).x > 7.0);
}
