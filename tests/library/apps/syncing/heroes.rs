//! Heroes with lives, and rules that move and give away other players' things.

use super::range::*;
use crate::log::Log;
use bevy::{ecs::entity_disabling::Disabled, state::app::StatesPlugin};
use std::collections::HashMap;

const ADA: Guest = Guest(0);
const BOB: Guest = Guest(1);
const CLEO: Guest = Guest(2);

#[derive(States, Reflect, Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
enum Round {
    #[default]
    Fight,
    Lost,
}

#[derive(Component, Reflect, Clone)]
struct Knight {
    hearts: u32,
    falls: u32,
}

#[derive(Component, Reflect, Clone)]
struct Sword(u32);

/// Nobody syncs these two.
#[derive(Component, Clone)]
struct Picture;

#[derive(Component, Clone)]
struct Shadow;

#[derive(Component, Reflect)]
struct Level;

#[derive(EntityEvent)]
struct Poke(Entity);

#[derive(Resource, Default)]
struct Pokes(u32);

fn knight() -> impl Bundle {
    (Knight { hearts: 3, falls: 0 }, Picture, Transform::default())
}

fn basics(app: &mut App) {
    app.add_plugins(StatesPlugin).init_state::<Round>().sync_state::<Round>();
    app.sync_hero::<Knight>().stream(Stream::transform()).add_player_message::<Key>();
}

fn knights(app: &mut App) {
    app.add_plugins(basics).world_mut().spawn(knight());
}

fn hero(party: &mut Party, of: Guest, at: Guest) -> EntityWorldMut<'_> {
    let node = party.room(of).status().node.unwrap();
    let world = party.world(at);
    let mut heroes = world.query_filtered::<(Entity, &RoomPlayer), Allow<Disabled>>();
    let (hero, _) = heroes.iter(world).find(|(_, player)| player.node == node).unwrap();
    world.entity_mut(hero)
}

fn x(party: &mut Party, of: Guest, at: Guest) -> f32 {
    hero(party, of, at).get::<Transform>().unwrap().translation.x
}

/// Returns each hero's number and hearts, which all apps must agree on.
fn hearts(party: &mut Party) -> Vec<(usize, u32)> {
    party.run_for(ms(1_000));
    party.agree(|world| {
        let mut heroes = world.query_filtered::<(&RoomPlayer, &Knight), With<Picture>>();
        let mut all = Vec::from_iter(heroes.iter(world).map(|(player, knight)| (player.number, knight.hearts)));
        all.sort_unstable();
        all
    })
}

fn go(party: &mut Party, round: Round) {
    let director = party.director().unwrap();
    party.world(director).resource_mut::<NextState<Round>>().set(round);
    party.run_for(ms(500));
}

#[test]
fn each_round_has_new_heroes_however_the_game_spawns_its_own() {
    let ways: [fn(Commands); 4] = [
        |mut commands| _ = commands.spawn(knight()),
        |mut commands| _ = commands.spawn((knight(), DespawnOnExit(Round::Fight))),
        |mut commands| _ = commands.spawn((Level, DespawnOnExit(Round::Fight), children![knight()])),
        |mut commands| _ = commands.spawn((Level, Synced, DespawnOnExit(Round::Fight), children![knight()])),
    ];
    for spawn in ways {
        let game = move |app: &mut App| {
            let judge = |heroes: Query<&Knight>| assert!(!heroes.is_empty());
            app.add_plugins(basics).sync::<Level>().add_systems(OnEnter(Round::Fight), spawn);
            app.add_systems(Update, judge.run_if(is_director).run_if(in_state(Round::Fight)));
        };
        let mut party = seat(7, 3, game, for_a_match);
        hero(&mut party, BOB, ADA).get_mut::<Knight>().unwrap().hearts = 1;
        hero(&mut party, ADA, ADA).despawn();
        assert_eq!(hearts(&mut party), [(1, 1), (2, 3)]);
        party.kill(ADA);
        party.run_for(ms(8_000));
        go(&mut party, Round::Lost);
        go(&mut party, Round::Fight);
        assert_eq!(hearts(&mut party), [(1, 3), (2, 3)]);
        assert_eq!([BOB, CLEO].map(|guest| party.count::<(With<Knight>, With<Mine>)>(guest)), [1, 1]);
    }
}

#[test]
fn a_dead_hero_returns_alone_with_its_number() {
    let mut party = seat(7, 3, knights, for_a_match);
    hero(&mut party, ADA, ADA).get_mut::<Knight>().unwrap().hearts = 1;
    [BOB, CLEO].into_iter().for_each(|guest| hero(&mut party, guest, ADA).despawn());
    assert_eq!(hearts(&mut party), [(0, 1)]);

    let cleo = party.room(CLEO).status().node.unwrap();
    party.world(ADA).commands().respawn_hero(cleo);
    assert_eq!(hearts(&mut party), [(0, 1), (2, 3)]);
    party.world(ADA).spawn(knight());
    assert_eq!(hearts(&mut party), [(0, 1), (1, 3), (2, 3)]);
    hero(&mut party, BOB, BOB).insert(Transform::from_xyz(1e6, 0.0, 0.0));
    party.run_for(ms(500));
    assert_eq!(x(&mut party, BOB, CLEO), 1e6);
}

#[test]
fn a_newcomer_takes_no_fallen_players_number_and_all_get_heroes_in_a_game_that_predicts() {
    let game = |app: &mut App| {
        let spawn = |mut commands: Commands| _ = commands.spawn((knight(), DespawnOnExit(Round::Fight)));
        app.add_plugins(basics).allow_taking().add_systems(OnEnter(Round::Fight), spawn);
    };
    let mut party = seat(7, 2, game, for_a_match);
    go(&mut party, Round::Lost);
    party.join();
    party.run_for(ms(2_000));
    go(&mut party, Round::Fight);
    assert_eq!(hearts(&mut party).len(), 3);
    assert_eq!([ADA, BOB, CLEO].map(|of| hero(&mut party, of, ADA).get::<RoomPlayer>().unwrap().number), [0, 1, 2]);
}

#[test]
fn a_late_model_replaces_required_defaults_and_brings_its_unsynced_components() {
    #[derive(Component, Reflect, Clone)]
    #[require(Transform)]
    struct Banner;
    fn model() -> impl Bundle {
        (Knight { hearts: 3, falls: 0 }, Banner, Transform::from_xyz(20.0, 0.0, 0.0), Sword(1), Unsynced::of::<Sword>())
    }
    let mut party = seat(7, 1, |app| _ = app.add_plugins(basics).sync::<Banner>().sync::<Sword>(), for_a_match);
    party.world(ADA).spawn(model());
    party.join();
    party.run_for(ms(3_000));
    party.world(BOB).spawn(model());
    party.run_for(ms(3_000));
    assert_eq!([ADA, BOB].map(|at| (x(&mut party, BOB, at), party.count::<With<Sword>>(at))), [(20.0, 2); 2]);
}

#[test]
fn a_hero_that_is_spawned_just_as_its_player_leaves_is_away() {
    for frames in 0..12 {
        let mut party = seat(7, 3, knights, for_a_match);
        let bob = party.room(BOB).status().node.unwrap();
        party.the::<With<Room>>(BOB).despawn();
        party.run_for(FRAME * frames);
        party.world(ADA).commands().respawn_hero(bob);
        party.run_for(ms(3_000));
        assert_eq!(party.count::<With<Knight>>(CLEO), 2, "after {frames} frames");
    }
}

#[test]
fn a_player_whose_hero_is_despawned_just_as_it_returns_gets_a_new_one() {
    let is_away = |party: &mut Party, bob| {
        let world = party.world(ADA);
        let mut away = world.query_filtered::<(Entity, &RoomPlayer), (With<Away>, Allow<Disabled>)>();
        away.iter(world).find(|(_, player)| player.node == bob).map(|(hero, _)| hero)
    };
    let bring_back = || {
        let mut party = seat(7, 3, knights, for_a_match);
        let bob = party.room(BOB).status().node.unwrap();
        party.leave(BOB);
        party.run_for(ms(2_000));
        party.restart(BOB);
        (party, bob)
    };
    let (mut party, bob) = bring_back();
    let mut frames_away = 0;
    while is_away(&mut party, bob).is_some() {
        party.run_for(FRAME);
        frames_away += 1;
    }
    for frames in frames_away - 10..frames_away {
        let (mut party, bob) = bring_back();
        (0..frames).for_each(|_| party.run_for(FRAME));
        let hero = is_away(&mut party, bob).unwrap();
        party.world(ADA).despawn(hero);
        party.run_for(ms(3_000));
        assert_eq!(party.count::<With<Knight>>(CLEO), 3, "after {frames} frames");
    }
}

#[test]
fn heroes_have_the_models_children_and_observers_once() {
    let game = |app: &mut App| {
        app.add_plugins(basics).sync::<Sword>().init_resource::<Pokes>();
        app.add_observer(|added: On<Add<Knight>>, mut commands: Commands| {
            commands.spawn((Shadow, ChildOf(added.entity)));
        });
        let mut model = app.world_mut().spawn((knight(), children![(Sword(1), Picture, Synced), Picture]));
        model.observe(|_: On<Poke>, mut pokes: ResMut<Pokes>| pokes.0 += 1);
    };
    let mut party = seat(7, 2, game, for_a_match);
    let world = party.world(ADA);
    world.query::<&mut Sword>().iter_mut(world).for_each(|mut sword| sword.0 = 9);
    party.join();
    party.run_for(ms(3_000));
    for guest in party.players() {
        let world = party.world(guest);
        let edges = Vec::from_iter(world.query_filtered::<&Sword, With<Picture>>().iter(world).map(|sword| sword.0));
        assert_eq!((edges.len(), edges.iter().sum::<u32>()), (3, 19));
        assert_eq!([party.count::<With<Shadow>>(guest), party.count::<With<Picture>>(guest)], [3, 9]);
        hero(&mut party, BOB, guest).trigger(Poke);
        assert_eq!(party.world(guest).resource::<Pokes>().0, 1);
    }
}

#[test]
fn ignored_fields_keep_the_models_values_also_in_lists_and_maps() {
    #[derive(Reflect, Clone, Debug, PartialEq)]
    struct Spell {
        charges: u32,
        #[reflect(ignore)]
        sound: u32,
    }
    #[derive(Component, Reflect, Clone, Debug, PartialEq)]
    struct Book(Vec<Option<Spell>>, HashMap<(u8, u8), Spell>);
    fn book(listed: &[(u32, u32)], mapped: u32) -> Book {
        let list = listed.iter().map(|&(charges, sound)| Some(Spell { charges, sound })).collect();
        Book(list, [((1, 2), Spell { charges: mapped, sound: 5 })].into())
    }
    let game = |app: &mut App| {
        app.add_plugins(basics).sync::<Book>().world_mut().spawn((knight(), book(&[(1, 7), (1, 8)], 1)));
    };
    let mut party = seat(7, 2, game, for_a_match);
    hero(&mut party, ADA, ADA).insert(book(&[(2, 7), (3, 8), (4, 9)], 2));
    party.run_for(ms(500));
    assert_eq!(hero(&mut party, ADA, BOB).get(), Some(&book(&[(2, 7), (3, 8), (4, 0)], 2)));
    hero(&mut party, ADA, ADA).insert(book(&[(5, 7)], 3));
    party.run_for(ms(500));
    assert_eq!(hero(&mut party, ADA, BOB).get(), Some(&book(&[(5, 7)], 3)));
}

#[test]
fn a_hero_appears_when_its_player_can_steer_it_and_goes_when_it_leaves() {
    let game = |app: &mut App| {
        let welcome = |new: Query<&mut Knight, Added<Knight>>| new.into_iter().for_each(|mut it| it.hearts += 10);
        let name = |mut keys: MessageReader<FromPlayer<Key>>, mut heroes: Query<&mut Knight>| {
            keys.read().for_each(|key| heroes.get_mut(key.player).unwrap().hearts += key.0);
        };
        app.add_plugins(basics).add_systems(Update, (welcome, name).run_if(is_director));
    };
    let mut party = seat(7, 2, game, for_a_match);
    [ADA, BOB].into_iter().for_each(|guest| _ = party.world(guest).spawn(knight()));
    party.run_for(ms(500));
    party.join();
    party.run_for(ms(3_000));
    party.world(CLEO).write_message(Key(100));
    party.run_for(ms(500));
    assert_eq!(party.count::<With<Knight>>(ADA), 2);
    party.world(CLEO).spawn(knight());
    assert_eq!(hearts(&mut party), [(0, 13), (1, 13), (2, 113)]);

    party.leave(CLEO);
    assert_eq!(hearts(&mut party), [(0, 13), (1, 13)]);
    party.restart(CLEO);
    party.world(CLEO).spawn(knight());
    party.run_for(ms(3_000));
    assert_eq!(hearts(&mut party), [(0, 13), (1, 13), (2, 113)]);
}

#[test]
fn a_newcomer_is_welcomed_once_whenever_the_director_changes() {
    for frames in (21..54).step_by(3) {
        let game = |app: &mut App| {
            let welcome = |new: Query<&mut Knight, Added<Knight>>| new.into_iter().for_each(|mut it| it.hearts += 10);
            app.add_plugins(basics).sync::<Sword>().add_systems(Update, welcome.run_if(is_director));
            app.world_mut().spawn((knight(), children![(Sword(1), Synced)]));
        };
        let mut party = seat(7, 2, game, for_a_match);
        party.join();
        party.run_for(FRAME * frames);
        party.freeze(ADA, ms(2_000));
        party.run_for(ms(3_000));
        assert_eq!(hearts(&mut party), [(0, 13), (1, 13), (2, 13)], "after {frames} frames");
        assert_eq!(party.count::<With<Sword>>(CLEO), 3, "after {frames} frames");
    }
}

#[test]
fn a_rule_sends_a_fallen_hero_back_once_even_while_its_tab_is_hidden() {
    let game = |app: &mut App| {
        let rescue = |heroes: Query<(&mut Knight, &mut Transform)>| {
            for (mut knight, mut place) in heroes.into_iter().filter(|(_, place)| place.translation.x > 100.0) {
                knight.falls += 1;
                place.translation.x = 0.0;
            }
        };
        app.add_plugins(knights).add_systems(Update, rescue.run_if(is_director));
    };
    let mut party = seat(7, 3, game, for_a_match);
    for (falls, hidden) in [(1, 0), (2, 15_000)] {
        hero(&mut party, BOB, BOB).insert((Transform::from_xyz(200.0, 0.0, 0.0), Teleport));
        party.run_for(3 * FRAME);
        party.freeze(BOB, ms(hidden));
        party.run_for(ms(hidden + 2_000));
        for at in party.players() {
            assert_eq!(
                (x(&mut party, BOB, at), hero(&mut party, BOB, at).get::<Knight>().unwrap().falls),
                (0.0, falls)
            );
        }
    }
    hero(&mut party, BOB, BOB).insert(Transform::from_xyz(50.0, 0.0, 0.0));
    party.run_for(ms(500));
    assert_eq!(x(&mut party, BOB, ADA), 50.0);
}

#[test]
fn a_system_that_is_no_rule_moves_nobody_elses_hero() {
    let game = |app: &mut App| {
        let drift = |heroes: Query<&mut Transform, Without<Mine>>| {
            heroes.into_iter().for_each(|mut it| it.translation.x += 1.0)
        };
        app.add_plugins(knights).add_systems(Update, drift);
    };
    let mut party = seat(7, 2, game, for_a_match);
    hero(&mut party, BOB, BOB).insert(Transform::default());
    party.run_for(ms(1_000));
    assert_eq!(x(&mut party, BOB, BOB), 0.0);
}

#[test]
fn the_rules_seat_a_hero_in_a_cart_and_give_the_cart_away() {
    let mut party = seat(7, 3, |app| _ = app.add_plugins(knights).sync::<Level>(), for_a_match);
    let problems = Log::problems(|| {
        let cart = party.world(ADA).spawn((Level, Synced, Directed, Transform::from_xyz(500.0, 0.0, 0.0))).id();
        hero(&mut party, BOB, BOB).insert(Transform::from_xyz(490.0, 0.0, 0.0));
        party.run_for(ms(1_000));
        hero(&mut party, BOB, ADA).insert((ChildOf(cart), Transform::from_xyz(2.0, 0.0, 0.0)));
        let cleo = party.room(CLEO).status().node.unwrap();
        party.world(ADA).entity_mut(cart).insert(Owner::adoptable(cleo));
        for _ in 0..90 {
            party.run_for(FRAME);
            for at in party.players() {
                let is_seated = hero(&mut party, BOB, at).contains::<ChildOf>();
                assert_eq!(x(&mut party, BOB, at), if is_seated { 2.0 } else { 490.0 });
            }
        }
        party.the::<(With<Level>, With<Mine>)>(CLEO).insert(Transform::from_xyz(600.0, 0.0, 0.0));
        party.run_for(ms(2_000));
    });
    assert!(problems.is_empty(), "{problems:?}");
    assert!(hero(&mut party, BOB, BOB).contains::<ChildOf>());
    assert_eq!(party.the::<(With<Level>, Without<Mine>)>(ADA).get::<Transform>().unwrap().translation.x, 600.0);
}
