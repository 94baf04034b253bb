//! A player's own screens, pauses and slow frames beside the shared game.

use super::range::*;
use crate::log::Log;
use bevy::state::app::StatesPlugin;
use bevy_quorum::replicate::{ApplyBudget, Behind};

const ADA: Guest = Guest(0);
const BOB: Guest = Guest(1);
const CLEO: Guest = Guest(2);

#[derive(States, Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
enum Screen {
    #[default]
    Playing,
    Title,
}

#[derive(SubStates, Reflect, Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[source(Screen = Screen::Playing)]
enum Turn {
    #[default]
    Deal,
    Bid,
}

#[derive(Resource, Reflect, Default)]
struct Gold(u32);

#[derive(Component, Reflect)]
#[require(Synced)]
struct Wolf;

fn earn(mut gold: ResMut<Gold>) {
    gold.0 += 1;
}

fn basics(app: &mut App) {
    app.add_plugins(StatesPlugin).init_state::<Screen>().init_resource::<Gold>().sync_resource::<Gold>().sync::<Wolf>();
}

fn with_menu(app: &mut App) {
    app.add_plugins(basics).add_systems(Update, earn.run_if(in_state(Screen::Playing).and_then(is_director)));
}

fn go<S: bevy::state::state::FreelyMutableState>(party: &mut Party, guest: Guest, state: S) {
    party.world(guest).resource_mut::<NextState<S>>().set(state);
}

fn earns(party: &mut Party, guest: Guest) -> bool {
    party.run_for(ms(2_000));
    let before = party.world(guest).resource::<Gold>().0;
    party.run_for(ms(500));
    party.world(guest).resource::<Gold>().0 > before + 20
}

#[test]
fn the_job_goes_to_whoever_is_not_in_a_menu_and_rests_while_all_are() {
    let mut party = seat(7, 3, with_menu, for_a_match);
    [ADA, BOB].into_iter().for_each(|guest| go(&mut party, guest, Screen::Title));
    assert!(earns(&mut party, ADA) && party.directs(CLEO));

    go(&mut party, CLEO, Screen::Title);
    assert!(!earns(&mut party, ADA));
    let director = party.director();
    assert!(director.is_some() && !party.run_until(ms(5_000), |party| party.director() != director));
    go(&mut party, BOB, Screen::Playing);
    assert!(earns(&mut party, ADA) && party.directs(BOB));
}

#[test]
fn a_menu_is_noticed_at_two_frames_a_second() {
    let mut party = Party::new(7, with_menu).frame(ms(500)).rooms(for_a_match);
    party.gather::<2>();
    party.run_for(ms(10_000));
    assert!(party.directs(ADA));
    go(&mut party, ADA, Screen::Title);
    assert!(party.run_until(ms(6_000), |party| party.directs(BOB)));
}

#[test]
fn a_director_that_pauses_its_own_time_hands_over_and_a_shared_pause_ends_with_its_player() {
    let game =
        |app: &mut App| _ = app.add_plugins(basics).share_pause().add_systems(FixedUpdate, earn.run_if(is_director));
    let mut party = seat(7, 3, game, for_a_match);
    party.room(CLEO).set_paused(true).unwrap();
    assert!(!earns(&mut party, BOB) && party.directs(ADA));
    party.leave(CLEO);
    assert!(earns(&mut party, BOB) && party.directs(ADA));
    party.world(ADA).resource_mut::<Time<Virtual>>().pause();
    assert!(earns(&mut party, BOB) && party.directs(BOB));
}

#[test]
fn rules_that_stop_for_a_shared_reason_keep_their_director() {
    let game = |app: &mut App| {
        app.add_plugins(basics).add_sub_state::<Turn>().sync_state::<Turn>();
        let rules = (earn.run_if(in_state(Turn::Deal)), earn.run_if(any_with_component::<Wolf>));
        app.add_systems(Update, rules.run_if(in_state(Screen::Playing)).run_if(is_director));
    };
    let mut party = seat(7, 3, game, for_a_match);
    let wolf = party.world(ADA).spawn(Wolf).id();
    party.run_for(ms(1_000));
    go(&mut party, ADA, Turn::Bid);
    party.run_for(ms(1_000));
    party.world(ADA).despawn(wolf);
    assert!(!party.run_until(ms(3_000), |party| !party.directs(ADA)));
}

#[test]
fn a_director_that_quits_to_its_title_leaves_the_world_to_the_others() {
    for frames_until_leaving in [0, 1, 20, 200] {
        let mut party = seat(7, 3, with_menu, for_a_match);
        (0..5).for_each(|_| _ = party.world(ADA).spawn((Wolf, DespawnOnExit(Screen::Playing))));
        party.run_for(ms(500));
        go(&mut party, ADA, Screen::Title);
        party.run_for(FRAME * frames_until_leaving);
        party.leave(ADA);
        assert!(earns(&mut party, BOB));
        assert_eq!(party.count::<With<Wolf>>(BOB), 5, "after {frames_until_leaving} frames");
    }
}

#[test]
fn a_local_state_that_drives_the_rules_still_despawns_for_all_and_is_reported() {
    let mut party = seat(7, 2, basics, for_a_match);
    party.world(ADA).spawn((Wolf, DespawnOnExit(Screen::Playing)));
    party.run_for(ms(500));
    go(&mut party, ADA, Screen::Title);
    let problems = Log::problems(|| party.run_for(ms(1_500)));
    assert!(matches!(&problems[..], [problem] if problem.contains("sync_state")), "{problems:?}");
    assert_eq!(party.count::<With<Wolf>>(BOB), 0);
}

#[test]
fn a_player_on_another_screen_never_resets_a_shared_sub_state() {
    let game = |app: &mut App| _ = app.add_plugins(basics).add_sub_state::<Turn>().sync_state::<Turn>();
    let mut party = seat(7, 3, game, for_a_match);
    go(&mut party, ADA, Turn::Bid);
    party.run_for(ms(500));
    [BOB, CLEO].into_iter().for_each(|guest| go(&mut party, guest, Screen::Title));
    party.run_for(ms(500));
    party.kill(ADA);
    party.run_for(ms(6_000));
    let guest = if party.directs(BOB) { CLEO } else { BOB };
    go(&mut party, guest, Screen::Playing);
    party.run_for(ms(2_000));
    assert!(party.directs(guest));
    assert_eq!(*party.world(guest).resource::<State<Turn>>().get(), Turn::Bid);
}

#[test]
fn a_setup_that_only_the_director_runs_finds_one() {
    let game = |app: &mut App| {
        let setup = |mut commands: Commands| _ = commands.spawn(Wolf);
        app.add_plugins(basics).init_state::<RoomPhase>();
        app.add_systems(OnEnter(RoomPhase::Inside), setup.run_if(is_director));
    };
    let mut party = Party::new(7, game);
    assert_eq!(party.gather::<3>().map(|guest| party.count::<With<Wolf>>(guest)), [1; 3]);
}

#[test]
fn a_guest_that_cannot_keep_up_is_told() {
    let mut party = seat(7, 2, basics, |room| room);
    // That allows one command in each frame.
    party.app(BOB).insert_resource(ApplyBudget(ms(0)));
    let problems = Log::problems(|| {
        for _ in 0..150 {
            party.stall(BOB, ms(49));
            for _ in 0..3 {
                party.world(ADA).spawn(Wolf);
                party.run_for(FRAME);
            }
        }
    });
    assert!(matches!(&problems[..], [problem] if problem.contains("behind its room")), "{problems:?}");
    assert_eq!(party.count::<With<Behind>>(BOB), 1);
    party.run_for(ms(30_000));
    assert_eq!((party.count::<With<Behind>>(BOB), party.count::<With<Wolf>>(BOB)), (0, 450));
}

#[test]
fn a_guest_with_long_frames_gets_a_larger_budget() {
    let mut party = seat(7, 2, basics, for_a_match);
    // Each wolf takes at least this long, so the usual budget shows at most four in a frame.
    party.app(BOB).insert_resource(ApplyBudget::default()).add_observer(|_: On<Add<Wolf>>| std::thread::sleep(ms(1)));
    for _ in 0..20 {
        party.stall(BOB, ms(499));
        for _ in 0..30 {
            party.world(ADA).spawn(Wolf);
            party.run_for(FRAME);
        }
    }
    assert!(party.count::<With<Wolf>>(BOB) > 150);
}
