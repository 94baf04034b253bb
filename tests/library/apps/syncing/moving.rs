//! Synced entities with streams, a setup that is a level, and an entity for each player.

use super::bank::*;
use crate::{
    log::Log,
    things::{assert_steps, trio},
};

#[derive(Component, Clone)]
#[require(Synced)]
struct Bat;

#[derive(Component)]
struct Ball;

#[derive(Component)]
struct Door;

#[derive(Component, Reflect)]
struct Opens(Entity);

#[derive(Component)]
struct Lamp;

fn game(app: &mut App) {
    app.stream(Stream::position_2d(512.0)).sync::<Opens>().sync::<Purse>().one_per_player::<Bat>();
    app.sync_setup(|mut commands: Commands| {
        let door = commands.spawn((Door, Synced, Transform::default())).id();
        commands.spawn((Ball, Synced, Opens(door), Transform::default()));
        commands.spawn((Bat, Purse(3), Transform::from_xyz(5.0, 0.0, 0.0), children![Name::new("grip")]));
        commands.spawn(Lamp);
    });
}

fn x<F: QueryFilter>(party: &mut Party, guest: Guest) -> f32 {
    party.the::<F>(guest).get::<Transform>().unwrap().translation.x
}

#[test]
fn what_the_director_moves_is_streamed_and_what_rests_has_no_owner() {
    let problems = Log::problems(|| {
        let (mut party, [ada, bob, _]) = trio(game);
        let film = party.film(2_000, |party| {
            party.the::<With<Ball>>(ada).get_mut::<Transform>().unwrap().translation.x += 1.0;
            [ada, bob].map(|guest| x::<With<Ball>>(party, guest))
        });
        assert_steps(&Vec::from_iter(film.iter().map(|frame| frame[0])), 0.99..1.01);
        assert_steps(&Vec::from_iter(film[60..].iter().map(|frame| frame[1])), 0.7..1.3);
        assert!(!party.the::<With<Door>>(bob).contains::<Owner>());
        party.kill(ada);
        party.run_for(ms(3_000));
        let next = party.director().unwrap();
        assert!(x::<(With<Ball>, With<Mine>)>(&mut party, next) > 110.0);
    });
    assert_eq!(problems, [""; 0]);
}

#[test]
fn each_player_gets_the_model_and_keeps_its_values_after_a_restart() {
    let (mut party, [ada, bob, _]) = trio(game);
    type Own = (With<Bat>, With<Mine>);
    assert_eq!(x::<Own>(&mut party, bob).round(), 5.0);
    party.the::<Own>(bob).get_mut::<Transform>().unwrap().translation.x = 40.0;
    let world = party.world(ada);
    world.query::<&mut Purse>().iter_mut(world).for_each(|mut purse| purse.0 += 1);
    party.run_for(ms(1_000));
    party.leave(bob);
    party.restart(bob);
    party.run_for(ms(3_000));
    assert_eq!((x::<Own>(&mut party, bob).round(), party.the::<Own>(bob).get()), (40.0, Some(&Purse(4))));
    assert_eq!([party.count::<With<Bat>>(bob), party.count::<With<Name>>(bob)], [3, 3]);
}

#[test]
fn a_placed_entity_whose_despawn_is_taken_back_has_its_local_components_again() {
    let (mut party, guests @ [ada, ..]) = trio(game);
    party.cut_off(ada);
    party.the::<With<Door>>(ada).despawn();
    party.run_for(ms(4_000));
    party.network().heal();
    party.run_for(ms(4_000));
    for guest in guests {
        let door = party.the::<(With<Door>, With<SharedId>)>(guest).id();
        assert_eq!(party.the::<With<Ball>>(guest).get::<Opens>().unwrap().0, door);
        assert_eq!([party.count::<With<Lamp>>(guest), party.count::<With<Name>>(guest)], [1, 3]);
    }
    let director = party.director().unwrap();
    party.the::<With<Door>>(director).despawn();
    let dan = party.join();
    party.run_for(ms(3_000));
    assert_eq!([party.count::<With<Door>>(dan), party.count::<With<Ball>>(dan)], [0, 1]);
}

#[test]
fn what_the_director_has_taken_from_a_player_does_not_return_from_the_model() {
    let mut party = Party::new(7, game);
    let [ada] = party.gather();
    party.the::<With<Purse>>(ada).remove::<Purse>();
    party.run_for(ms(400));
    party.leave(ada);
    party.restart(ada);
    party.run_for(ms(2_000));
    assert_eq!(party.count::<(With<Bat>, Without<Purse>)>(ada), 1);
}

#[test]
fn a_message_begins_one_level_whose_setup_counts_once_also_for_a_newcomer() {
    let levels = |app: &mut App| {
        app.init_resource::<Till>().sync_resource::<Till>().sync_setup(|mut till: ResMut<Till>| till.0 += 1);
        app.add_player_message::<Order>().add_command(|_: In<Decided<Deposit>>, mut levels: Levels| {
            levels.begin(levels.current() + 1);
            Ok(())
        });
        app.add_observer(|_: On<FromPlayer<Order>>, room: Single<&Room>| _ = room.propose(&Deposit));
    };
    let mut party = Party::new(7, levels).frame(ms(4));
    let [ada] = party.gather();
    for _ in 0..3 {
        party.world(ada).write_message(Order(0));
        party.run_for(ms(300));
    }
    party.join();
    party.run_for(ms(1_000));
    assert_eq!(party.agree(|world| world.resource::<Till>().0), 4);
}
