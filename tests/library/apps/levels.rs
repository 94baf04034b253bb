//! Levels from the apps' own files, and the director.

use crate::room_kinds::{self, trio};
use crate::things::*;
use bevy::ecs::system::RunSystemOnce;

/// An app's files: the number of things in each level, and how many frames it takes to load one.
#[derive(Resource)]
struct Files(u32, u32);

#[derive(Resource)]
struct Request(LoadLevel, u32);

#[derive(Resource)]
struct Differs;

#[derive(Serialize, Deserialize, Portable)]
struct Next;

#[derive(Serialize, Deserialize, Portable)]
struct Wave;

fn game(app: &mut App) {
    things(app);
    app.share_levels()
        .insert_resource(Files(3, 0))
        .add_observer(|load: On<LoadLevel>, mut commands: Commands| commands.insert_resource(Request(*load, 0)))
        .add_observer(|_: On<LevelDiffers>, mut commands: Commands| commands.insert_resource(Differs))
        .add_systems(Update, load.run_if(resource_exists::<Request>))
        .add_command(|_: In<Decided<Next>>, mut levels: Levels| {
            levels.begin(levels.current() + 1);
            Ok(())
        })
        .add_command(|wave: In<Decided<Wave>>, directing: Directing, mut room: RoomCommands| {
            directing.require(wave.author)?;
            room.spawn((Thing(99), Transform::default(), Directed));
            Ok(())
        });
}

/// The first thing of each level is a monster.
fn load(mut request: ResMut<Request>, files: Res<Files>, mut commands: Commands) {
    request.1 += 1;
    if request.1 > files.1 {
        for number in 0..files.0 {
            let thing = (Thing(request.0.number * 1_000 + number), Transform::default(), Glide(10.0));
            commands.spawn((thing, Placed::key(format!("thing {number}")))).insert_if(Directed, || number == 0);
        }
        commands.spawn(Scenery);
        commands.queue(request.0.finish("version 1"));
        commands.remove_resource::<Request>();
    }
}

/// Returns the numbers of the loaded entities that are shared, and counts all things and all scenery.
fn contents(world: &mut World) -> (Vec<u32>, usize, usize) {
    let mut shared: Vec<_> =
        world.query_filtered::<&Thing, (With<SharedId>, With<Glide>)>().iter(world).map(|it| it.0).collect();
    shared.sort_unstable();
    (shared, world.query::<&Thing>().iter(world).count(), world.query::<&Scenery>().iter(world).count())
}

fn has_started(party: &mut Party, guest: Guest) -> bool {
    party.world(guest).run_system_once(everybody_has_loaded).unwrap()
}

#[test]
fn a_newcomer_and_a_restarted_player_revive_nothing() {
    let mut party = room_kinds::new_party(7, game);
    let [ada, bob] = room_kinds::gather(&mut party);
    party.run_for(ms(1_000));
    party.propose(bob, Do::All(vec![Do::Destroy(1), Do::Put(2, Vec2::X)]));
    party.run_for(ms(500));
    party.kill(ada);
    party.restart(ada);
    let newcomer = party.join();
    party.run_for(ms(5_000));
    assert_eq!((party.agree(contents), party.at(newcomer, 2)), ((vec![0, 2], 2, 3), Vec3::X));
}

#[test]
fn a_large_level_is_placed_once_even_if_its_first_loader_crashes() {
    let (mut party, guests @ [ada, bob, _]) = trio(game);
    guests
        .into_iter()
        .for_each(|guest| party.world(guest).insert_resource(Files(3_000, if guest == bob { 0 } else { 60 })));
    party.propose(ada, Next);
    party.run_for(ms(160));
    party.kill(bob);
    party.run_for(ms(4_000));
    assert_eq!(party.agree(contents), ((1_000..4_000).collect(), 3_000, 3_001));
}

#[test]
fn a_slow_loader_is_awaited_and_keeps_its_things_but_not_for_ever() {
    for (seconds, keeps) in [(8, true), (36, false)] {
        let (mut party, [ada, bob, _]) = trio(game);
        party.spawn(bob, 50, Vec2::ZERO);
        party.propose(ada, Next);
        party.freeze(bob, ms(1_000) * seconds);
        party.run_for(ms(1_000) * (seconds - 1));
        assert_eq!(has_started(&mut party, ada), !keeps);
        party.run_for(ms(3_000));
        assert!(has_started(&mut party, ada) && has_started(&mut party, bob));
        assert_eq!(party.owners(50) == [bob], keeps);
    }
}

/// A player pushes a thing while a newcomer loads. `push` gets both, and lets the time of the push pass. Checks that they
/// see the thing in the same place, `settling_ms` after the newcomer has loaded.
fn check_push_while_loading(settling_ms: u64, push: impl FnOnce(&mut Party, Guest, Guest)) {
    let (mut party, [_, pusher, _]) = trio(game);
    let newcomer = party.join();
    party.world(newcomer).insert_resource(Files(3, u32::MAX));
    party.run_for(ms(1_500));

    party.propose(pusher, Guess(Do::Take(1)));
    push(&mut party, pusher, newcomer);
    party.thing(pusher, 1).remove::<Glide>();
    party.run_for(ms(600));
    party.world(newcomer).insert_resource(Files(3, 0));
    party.run_for(ms(settling_ms));

    let end = party.at(pusher, 1);
    let shown = party.at(newcomer, 1);
    assert!(end.x > 2.0 && shown.distance(end) < 0.1, "{shown} instead of {end}");
}

/// The first samples of a predicted take wait for their entity, unlike the later ones and the checkpoint.
#[test]
fn a_thing_that_is_pushed_while_a_newcomer_loads_ends_in_the_same_place_for_it() {
    check_push_while_loading(3_000, |party, _, _| party.run_for(ms(300)));
}

#[test]
fn a_sample_of_a_push_that_arrives_seconds_late_leaves_the_thing_in_its_place() {
    check_push_while_loading(5_000, |party, pusher, newcomer| {
        party.run_for(ms(150));
        party.set_conditions_between(pusher, newcomer, Conditions::round_trip(ms(6_000)));
        party.run_for(ms(60));
        party.set_conditions_between(pusher, newcomer, Conditions::default());
        party.run_for(ms(90));
    });
}

#[test]
fn a_player_with_another_file_is_told_and_gets_the_rooms_entities() {
    let (mut party, guests @ [ada, bob, _]) = trio(game);
    party.world(bob).insert_resource(Files(2, 30));
    party.propose(ada, Next);
    party.run_for(ms(2_000));
    assert_eq!(guests.map(|guest| party.world(guest).contains_resource::<Differs>()), [false, true, false]);
    assert_eq!(contents(party.world(bob)), (vec![1_000, 1_001], 3, 3));
}

#[test]
fn only_the_director_spawns_monsters_and_its_successor_runs_them_within_two_seconds() {
    let (mut party, guests @ [ada, bob, cleo]) = trio(game);
    guests.into_iter().for_each(|guest| party.propose(guest, Wave));
    party.run_for(ms(1_000));
    assert_eq!((party.agree(contents).1, party.owners(99)), (4, vec![ada]));
    party.kill(ada);
    for film in party.follow(4_000, [bob, cleo], 0) {
        let still = film.windows(2).filter(|pair| pair[0] == pair[1]).count();
        assert!(still <= 120, "{still} frames");
    }
    let directors: Vec<_> =
        party.players().into_iter().filter(|it| party.world(*it).run_system_once(is_director).unwrap()).collect();
    assert!(directors.len() == 1 && party.owners(0) == directors && party.owners(99) == directors);
}

#[test]
fn a_player_that_has_gone_on_apart_gets_the_others_level_with_its_local_components() {
    let rule = bevy_quorum::replicate::GoOn::after(ms(2_000)).even_offline().drop_commands();
    let mut party = Party::new(7, game).without_restores().rooms(move |room| room.go_on(rule));
    let [ada, _, cleo] = party.gather();
    party.run_for(ms(2_000));
    crate::coins::cut_off(&party, cleo);
    party.propose(ada, Do::Destroy(1));
    party.propose(cleo, Do::Destroy(2));
    assert!(party.run_until(ms(20_000), |party| party.find(cleo, 2).is_none()));
    party.network().heal();
    party.run_for(ms(12_000));
    assert_eq!((party.agree(contents), party.owners(0).len()), ((vec![0, 2], 2, 3), 1));
}

#[test]
fn a_level_that_ends_while_it_loads_leaves_nothing_behind() {
    let (mut party, [ada, bob, _]) = trio(game);
    party.world(bob).insert_resource(Files(3, 90));
    for _ in 0..2 {
        party.propose(ada, Next);
        party.run_for(ms(500));
    }
    assert_eq!(party.world(bob).resource::<Request>().0.number, 1, "it loads one level at a time");
    party.run_for(ms(4_000));
    assert_eq!(party.agree(contents), ((2_000..2_003).collect(), 3, 4));
}

#[test]
fn placed_children_vanish_with_their_parent_unless_they_have_left_it() {
    let mut party = room_kinds::new_party(7, |app| {
        app.add_plugins(things).share_levels().add_observer(|load: On<LoadLevel>, mut commands: Commands| {
            let thing = |number: u32| (Thing(number), Glide(0.0), Placed::key(number.to_string()));
            commands.spawn((thing(0), children![thing(1), (thing(2), children![thing(3)])]));
            commands.queue(load.finish(""));
        });
    });
    let [ada] = room_kinds::gather(&mut party);
    party.run_for(ms(1_000));
    party.propose(ada, Do::All(vec![Do::Attach(2, None, None), Do::Destroy(0)]));
    party.run_for(ms(500));
    let newcomer = party.join();
    party.run_for(ms(3_000));
    assert_eq!(party.agree(contents), (vec![2, 3], 2, 2));
    assert_eq!(party.find(newcomer, 2), party.thing(newcomer, 3).get::<ChildOf>().map(ChildOf::parent));
}

#[test]
fn a_repeated_key_and_an_oversized_entity_stay_local_and_the_level_starts() {
    #[derive(Component, Serialize, Deserialize, Portable)]
    struct Sign(String);
    let (mut party, [_, bob, _]) = trio(|app| {
        app.add_plugins(things).replicate::<Sign>().share_levels();
        app.add_observer(|load: On<LoadLevel>, mut commands: Commands| {
            for (number, key, letters) in [(0, "a", 1), (1, "a", 1), (2, "b", 4_000), (3, "c", 3_700)] {
                commands.spawn((Thing(number), Glide(0.0), Placed::key(key), Sign("x".repeat(letters))));
            }
            commands.queue(load.finish(""));
        });
    });
    assert_eq!((party.agree(contents), has_started(&mut party, bob)), ((vec![0, 3], 4, 4), true));
}

room_kinds::in_every_kind_of_room!(
    a_newcomer_and_a_restarted_player_revive_nothing,
    a_slow_loader_is_awaited_and_keeps_its_things_but_not_for_ever,
    a_player_with_another_file_is_told_and_gets_the_rooms_entities,
    only_the_director_spawns_monsters_and_its_successor_runs_them_within_two_seconds,
    a_level_that_ends_while_it_loads_leaves_nothing_behind,
    placed_children_vanish_with_their_parent_unless_they_have_left_it,
    a_repeated_key_and_an_oversized_entity_stay_local_and_the_level_starts,
);
