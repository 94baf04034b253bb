//! Crates in three dimensions.

use crate::{Kind::*, build, things::*};
use avian3d::prelude::*;
use bevy_quorum_avian::dim3::QuorumPhysicsPlugin;

fn game(app: &mut App) {
    app.add_plugins((crate::rules, PhysicsPlugins::default(), QuorumPhysicsPlugin::new(128.0)));
    app.add_observer(|add: On<Add<Thing>>, mut commands: Commands| {
        commands.entity(add.entity).insert(Collider::cuboid(1.0, 1.0, 1.0));
    });
    app.world_mut().spawn((
        RigidBody::Static,
        Collider::cuboid(200.0, 1.0, 200.0),
        Transform::from_xyz(0.0, -1.0, 0.0),
    ));
}

#[test]
fn a_stack_that_another_player_knocks_over_comes_to_rest_in_the_same_places_for_all() {
    let (mut party, guests @ [ada, bob, cleo]) = trio(game);
    let crates = (0..10).map(|height| (cleo, Loose, 0.0, height as f32));
    build(&mut party, &crates.chain([(bob, Hero, -4.0, 0.0)]).collect::<Vec<_>>());
    assert!(party.at(ada, 9).y > 8.8 && party.owners(9) == [cleo]);
    party.set_conditions(Conditions { loss_permille: 50, ..Conditions::round_trip(ms(100)) });
    party.thing(bob, 10).insert((LinearVelocity(vec3(12.0, 6.0, 1.0)), Mass(5.0)));
    party.run_for(ms(8_000));
    let newcomer = party.join();
    party.run_for(ms(4_000));
    assert!(party.at(ada, 9).y < 3.0 && party.owners(9) == [bob]);
    for (thing, guest) in (0..11).flat_map(|thing| guests.map(|guest| (thing, guest))) {
        let [one, other] = [guest, newcomer].map(|guest| *party.thing(guest, thing).get::<Transform>().unwrap());
        let is_same = one.to_matrix().abs_diff_eq(other.to_matrix(), 0.002);
        assert!(is_same && one.translation.y > -0.05, "{thing}: {one:?} and {other:?}");
    }
}

#[test]
fn another_players_hero_presses_nothing_through_a_thin_wall() {
    let (mut party, [ada, bob, _]) = trio(game);
    build(&mut party, &[(bob, Hero, -3.0, 0.0), (ada, Hero, -1.0, 0.0), (ada, Hero, 0.0, 0.0)]);
    party.world(ada).spawn((RigidBody::Static, Collider::cuboid(0.2, 99.0, 99.0), Transform::from_xyz(0.6, 0.0, 0.0)));
    [1, 2].into_iter().for_each(|thing| _ = party.thing(bob, thing).insert(ColliderDisabled));
    let film = party.film(2_000, |party| {
        party.thing(bob, 0).insert(LinearVelocity(Vec3::X * 3.0));
        [1, 2].map(|thing| party.at(ada, thing).x)
    });
    assert!(range(film.concat()).1 < 0.3 && party.at(ada, 0).x > 1.0, "{film:?}");
}
