//! Trucks with cabins and passengers.

use crate::{Destroy, Kind::*, build, things::*};
use avian3d::prelude::*;
use bevy_quorum_avian::{CharacterBody, dim3::QuorumPhysicsPlugin};

const TRUCK: u32 = 0;
const HERO: u32 = 1;

#[derive(Serialize, Deserialize, Portable)]
struct Seat {
    hero: SharedId,
    truck: Option<SharedId>,
    at: Vec3,
}

fn game(app: &mut App) {
    app.add_plugins((crate::rules, PhysicsPlugins::default(), QuorumPhysicsPlugin::new(512.0)));
    app.replicate::<SharedChildOf>().add_command(|seat: In<Decided<Seat>>, mut room: RoomCommands| {
        match seat.truck {
            Some(truck) => room.insert(seat.hero, SharedChildOf(truck)),
            None => room.remove::<SharedChildOf>(seat.hero),
        }
        room.insert(seat.hero, Transform::from_translation(seat.at));
        Ok(())
    });
    app.add_observer(|add: On<Add<Thing>>, things: Query<&Thing>, mut commands: Commands| {
        let length = if things.get(add.entity).unwrap().0 == TRUCK { 8.0 } else { 1.0 };
        commands
            .entity(add.entity)
            .insert((Collider::cuboid(length, 1.0, length), LockedAxes::ROTATION_LOCKED))
            .with_child((Collider::sphere(0.3), Transform::from_xyz(0.0, 0.6, 0.0)));
    });
    app.add_systems(FixedUpdate, |mut own: Query<(&mut LinearVelocity, &Glide), With<Mine>>| {
        own.iter_mut().for_each(|(mut velocity, glide)| velocity.x = (velocity.x + 0.05).min(glide.0));
    });
    let ice = Friction::ZERO.with_combine_rule(CoefficientCombine::Min);
    app.world_mut().spawn((
        RigidBody::Static,
        ice,
        Collider::cuboid(400.0, 1.0, 400.0),
        Transform::from_xyz(0.0, -1.0, 0.0),
    ));
}

fn id(party: &mut Party, thing: u32) -> SharedId {
    *party.thing(Guest(0), thing).get().unwrap()
}

fn drive(party: &mut Party, driver: Guest) {
    let truck = party.thing(driver, TRUCK).insert(Glide(10.0)).id();
    let hold = |In(truck): In<Entity>, mut ownership: Ownership| ownership.hold(truck);
    assert!(party.world(driver).run_system_cached_with(hold, truck).unwrap());
    party.run_for(ms(4_000));
}

#[test]
fn a_moving_truck_with_a_cabin_can_be_despawned() {
    let (mut party, guests @ [_, bob, _]) = trio(game);
    build(&mut party, &[(bob, Loose, 0.0, 0.0)]);
    drive(&mut party, bob);
    let truck = id(&mut party, TRUCK);
    party.propose(bob, Destroy(truck));
    party.run_for(ms(1_000));
    assert_eq!(guests.map(|guest| party.find(guest, TRUCK)), [None; 3]);
}

#[test]
fn a_passenger_rides_along_and_gets_out_at_rest_where_the_handler_says() {
    let (mut party, guests @ [_, bob, cleo]) = trio(game);
    build(&mut party, &[(bob, Loose, 0.0, 0.0), (cleo, Hero, -9.0, 0.0)]);
    party.thing(cleo, HERO).insert(LinearVelocity(Vec3::Z * 6.0));
    let [truck, hero] = [TRUCK, HERO].map(|thing| id(&mut party, thing));
    party.propose(cleo, Seat { hero, truck: Some(truck), at: Vec3::X });
    drive(&mut party, bob);
    assert!(party.at(cleo, HERO).x > 15.0);
    let door = vec3(5.0, 0.0, 9.0);
    party.propose(cleo, Seat { hero, truck: None, at: door });
    party.run_for(ms(1_500));
    for place in guests.map(|guest| party.at(guest, HERO)) {
        assert!(place.distance(door) < 0.1, "{place}");
    }
}

#[test]
fn everybody_sees_a_hero_in_the_same_place_on_a_friends_truck() {
    let (mut party, guests @ [_, bob, cleo]) = trio(game);
    build(&mut party, &[(bob, Loose, 0.0, 0.0), (cleo, Hero, -1.5, 1.0)]);
    drive(&mut party, bob);
    let places = guests.map(|guest| party.at(guest, HERO) - party.at(guest, TRUCK));
    assert!(places.iter().all(|place| place.distance(places[2]) < 0.3 && place.y > 0.9), "{places:?}");
}

#[test]
fn a_hero_is_not_swung_around_a_truck_that_tips_over() {
    let (mut party, [_, bob, cleo]) = trio(game);
    build(&mut party, &[(bob, Loose, 0.0, 0.0), (cleo, Hero, -1.5, 1.0)]);
    drive(&mut party, bob);
    assert!(party.thing(cleo, HERO).contains::<RelativeTo>());
    let floating = (CollisionLayers::NONE, GravityScale(0.0), LockedAxes::new());
    party.thing(bob, TRUCK).insert((floating, AngularVelocity(Vec3::Z * 2.0)));
    party.run_for(ms(400));
    assert!(!party.thing(cleo, HERO).contains::<RelativeTo>());
}

#[test]
fn a_kinematic_hero_stays_kinematic_and_blocks_no_road_while_it_is_away() {
    let (mut party, [_, bob, cleo]) = trio(|app| {
        game(app);
        app.spawn_players(|it| (CharacterBody, Transform::from_xyz(8.0, 0.0, 20.0 * it.number as f32)));
        app.add_observer(|add: On<Add<Player>>, mut commands: Commands| {
            commands.entity(add.entity).insert((RigidBody::Kinematic, Collider::sphere(0.5)));
        });
    });
    let world = party.world(cleo);
    assert_eq!(world.query_filtered::<&RigidBody, With<Mine>>().single(world).unwrap(), &RigidBody::Kinematic);
    build(&mut party, &[(bob, Loose, 0.0, 0.0)]);
    party.leave(Guest(0));
    drive(&mut party, bob);
    assert!(party.at(bob, TRUCK).x > 15.0);
}
