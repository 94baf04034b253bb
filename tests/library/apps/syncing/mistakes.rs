//! What development builds say about the things that a game has forgotten.
#![cfg(debug_assertions)]

use super::range::*;
use crate::log::Log;
use std::collections::HashMap;

#[derive(Component, Reflect, Clone)]
struct Knight;

#[derive(Component, Reflect)]
struct Wolf;

#[derive(Component)]
struct Fading;

#[derive(Resource, Reflect, Default)]
struct Gold(u32);

#[derive(Resource, Default)]
struct Wave(u32);

#[derive(Resource, Reflect, Default)]
struct Board {
    rows: Vec<Row>,
}

#[derive(Reflect, Default)]
struct Row {
    width: u8,
    #[reflect(ignore)]
    taken: HashMap<u32, u32>,
}

/// Its encoding lacks what its decoding needs.
#[derive(Component, Reflect, Serialize, Deserialize)]
#[reflect(Serialize, Deserialize)]
struct Riddle {
    #[serde(skip_serializing)]
    answer: u32,
}

#[derive(Message)]
struct Slain;

#[derive(Event)]
struct Roar;

/// Plays for a few seconds with one wolf. Returns the warnings and errors of both apps.
fn problems(game: fn(&mut App)) -> Vec<String> {
    Log::problems(|| {
        let game = move |app: &mut App| {
            app.sync_hero::<Knight>().sync::<Wolf>().init_resource::<Gold>().sync_resource::<Gold>();
            app.init_resource::<Wave>().add_message::<Slain>().add_plugins(game);
            app.world_mut().spawn(Knight);
            app.world_mut().spawn((Wolf, Synced));
        };
        seat(7, 2, game, for_a_match).run_for(ms(5_000));
    })
}

#[track_caller]
fn assert_named_once(words: &[&str], game: fn(&mut App)) {
    let problems = problems(game);
    assert!(matches!(&problems[..], [one] if words.iter().all(|word| one.contains(word))), "{problems:#?}");
}

fn next_wave(mut wave: ResMut<Wave>) {
    wave.0 += 1;
}

fn earn(mut gold: ResMut<Gold>) {
    gold.0 += 1;
}

#[test]
fn what_a_rule_writes_is_named_with_the_rule_unless_it_is_local_on_purpose() {
    assert_named_once(&["`next_wave`", "app.sync_resource::<Wave>()"], |app| {
        app.add_systems(Update, next_wave.run_if(is_director));
    });
    let on_purpose = problems(|app| _ = app.keep_local::<Wave>().add_systems(Update, next_wave.run_if(is_director)));
    let in_guests = problems(|app| _ = app.add_systems(Update, next_wave.run_if(not(is_director))));
    assert_eq!([on_purpose, in_guests], [[""; 0]; 2]);
}

#[test]
fn what_commands_and_observers_do_only_in_the_director_is_named() {
    assert_named_once(&["`Wolf`", "app.sync::<Fading>()"], |app| {
        let fade = |wolf: Single<Entity, With<Wolf>>, mut commands: Commands| _ = commands.entity(*wolf).insert(Fading);
        app.add_systems(Update, fade.run_if(is_director));
    });
    assert_named_once(&["app.sync_resource::<Wave>()"], |app| {
        app.keep_local::<Roar>().add_observer(|_: On<Roar>, mut wave: ResMut<Wave>| wave.0 += 1);
        app.add_systems(Update, (|mut commands: Commands| commands.trigger(Roar)).run_if(is_director));
    });
    let dressed = problems(|app| {
        app.add_observer(|wolf: On<Add<Wolf>>, mut commands: Commands| _ = commands.entity(wolf.entity).insert(Fading));
    });
    assert_eq!(dressed, [""; 0]);
}

#[test]
fn what_only_the_director_hides_is_named() {
    fn hide(wolf: Single<Entity, With<Wolf>>, mut commands: Commands) {
        commands.entity(*wolf).insert(Visibility::Hidden);
    }
    assert_named_once(&["`Wolf`", "app.sync::<Visibility>()"], |app| {
        app.register_type::<Visibility>().add_systems(Update, hide.run_if(is_director));
    });
    let synced = problems(|app| _ = app.sync::<Visibility>().add_systems(Update, hide.run_if(is_director)));
    let in_every_app = problems(|app| _ = app.register_type::<Visibility>().add_systems(Update, hide));
    assert_eq!([synced, in_every_app], [[""; 0]; 2]);
}

#[test]
fn an_entity_without_its_marker_is_named() {
    assert_named_once(&["`Wolf`", "isn't `Synced`"], |app| {
        app.add_systems(Update, (|mut commands: Commands| _ = commands.spawn(Wolf)).run_if(is_director));
    });
}

#[test]
fn a_parent_that_only_the_director_has_is_named() {
    assert_named_once(&["`Wolf`", "a parent that isn't `Synced`"], |app| {
        let den = app.world_mut().spawn_empty().id();
        app.world_mut().spawn((Wolf, Synced, ChildOf(den)));
    });
}

#[test]
fn an_ignored_field_of_a_changing_value_is_named() {
    assert_named_once(&["`Board`", "keep_local::<Row>()"], |app| {
        let take = |mut board: ResMut<Board>| _ = board.rows[0].taken.insert(1, 1);
        app.insert_resource(Board { rows: vec![Row::default()] }).sync_resource::<Board>();
        app.add_systems(Update, take.run_if(is_director));
    });
}

#[test]
fn a_single_that_finds_two_heroes_is_named() {
    fn follow(_: Single<&Knight>) {}
    fn wait_for_boss(_: Query<&Knight>, _: Single<&Fading>) {}
    assert_named_once(&["`follow`", "`Knight`", "use a `Query`"], |app| {
        app.add_systems(Update, (follow, wait_for_boss).run_if(is_director));
    });
    let problems = problems(|app| _ = app.add_systems(Update, follow));
    assert!(problems.len() == 2 && problems[0].contains("With<Mine>"), "{problems:#?}");
}

#[test]
fn a_guests_change_that_is_taken_back_is_named() {
    assert_named_once(&["`earn`", "`Gold`", "run_if(is_director)"], |app| _ = app.add_systems(Update, earn));
}

#[test]
fn a_guests_button_that_sets_a_synced_state_is_named() {
    #[derive(States, Reflect, Clone, Debug, Default, PartialEq, Eq, Hash)]
    struct Round(u32);
    fn play_again(mut next: ResMut<NextState<Round>>, time: Res<Time>) {
        if time.elapsed_secs() > 2.0 && time.elapsed_secs() < 2.1 {
            next.set(Round(1));
        }
    }
    assert_named_once(&["`play_again`", "`Round`", "add_player_message"], |app| {
        app.add_plugins(bevy::state::app::StatesPlugin).init_state::<Round>().sync_state::<Round>();
        app.add_systems(Update, play_again);
    });
}

#[test]
fn a_type_that_cannot_be_decoded_is_named_before_a_guest_joins() {
    let problems = Log::problems(|| {
        seat(7, 1, |app| _ = app.sync::<Riddle>().world_mut().spawn((Riddle { answer: 42 }, Synced)), for_a_match);
    });
    assert!(matches!(&problems[..], [one] if one.contains("`Riddle` can't be decoded")), "{problems:#?}");
}

#[test]
fn messages_that_miss_their_readers_are_named() {
    fn slay(mut slain: MessageWriter<Slain>) {
        slain.write(Slain);
    }
    fn pay(mut slain: MessageReader<Slain>) {
        slain.clear();
    }
    assert_named_once(&["`slay`", "`pay`", "sync_message::<Slain>()"], |app| {
        app.add_systems(Update, (slay.run_if(is_director), pay).chain());
    });
    assert_named_once(&["add_player_message::<Slain>()"], |app| {
        app.add_systems(Update, (slay, pay.run_if(is_director)).chain());
    });
    assert_named_once(&["`pay`", "order that rule after"], |app| {
        app.add_systems(Update, (pay, slay).chain().run_if(is_director));
    });
}

#[test]
#[should_panic(expected = "app.sync_resource::<Wave>()")]
fn a_test_with_takeovers_fails_with_the_mistakes() {
    let mut party = Party::new(7, |app| {
        app.sync::<Wolf>().init_resource::<Wave>().add_systems(Update, next_wave.run_if(is_director));
    });
    party.gather::<2>();
    party.play_with_takeovers(2, |_, _, _| {});
}

#[test]
fn what_a_successor_has_changed_as_a_guest_is_no_mistake() {
    let log = Log::problems(|| {
        let mut party = Party::new(7, |app| _ = app.sync::<Wolf>().init_resource::<Wave>());
        let [ada, bob] = party.gather();
        party.run_for(ms(3_000));
        party.world(bob).resource_mut::<Wave>().0 += 1;
        party.run_for(ms(1_000));
        party.world(ada).commands().hand_over_direction();
        party.run_for(ms(8_000));
        assert!(party.directs(bob));
    });
    assert_eq!(log, [""; 0]);
}
