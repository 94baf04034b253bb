//! States whose setups run in every app.

use super::bank::*;
use crate::things::trio;

#[derive(States, Reflect, Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
enum Phase {
    #[default]
    Playing,
    Over,
}

#[derive(Resource, Reflect, Default)]
struct Rounds(u32);

fn game(app: &mut App) {
    app.add_plugins(bevy::state::app::StatesPlugin).init_state::<Phase>().sync_state::<Phase>();
    app.sync::<Purse>().init_resource::<Rounds>().sync_resource::<Rounds>();
    app.add_systems(OnEnter(Phase::Playing), |mut rounds: ResMut<Rounds>, mut commands: Commands| {
        rounds.0 += 1;
        commands.spawn((Purse(rounds.0), DespawnOnExit(Phase::Playing)));
    });
    app.add_systems(
        Update,
        |room: Single<&Room>, phase: Res<State<Phase>>, rounds: Res<Rounds>, purses: Query<&Purse>| {
            let expected = (*phase == Phase::Playing).then_some(rounds.0);
            assert!(!room.is_caught_up() || purses.iter().map(|purse| purse.0).eq(expected));
        },
    );
}

fn set(party: &mut Party, guest: Guest, phase: Phase) {
    party.world(guest).resource_mut::<NextState<Phase>>().set(phase);
    party.run_for(ms(500));
}

fn shown(party: &mut Party) -> (Phase, u32) {
    party.agree(|world| (**world.resource::<State<Phase>>(), world.resource::<Rounds>().0))
}

#[test]
fn only_the_directors_transitions_and_setups_count() {
    let (mut party, [ada, bob, _]) = trio(game);
    set(&mut party, bob, Phase::Over);
    assert_eq!(shown(&mut party), (Phase::Playing, 1));
    party.kill(ada);
    party.run_for(ms(3_000));
    let director = party.director().unwrap();
    for (phase, rounds) in [(Phase::Over, 1), (Phase::Playing, 2)] {
        set(&mut party, director, phase);
        party.join();
        party.run_for(ms(2_000));
        assert_eq!(shown(&mut party), (phase, rounds));
    }
}

#[test]
fn a_deposed_director_returns_to_the_rooms_state() {
    let (mut party, [ada, ..]) = trio(game);
    party.cut_off(ada);
    set(&mut party, ada, Phase::Over);
    party.run_for(ms(3_000));
    party.network().heal();
    party.run_for(ms(4_000));
    assert_eq!(shown(&mut party), (Phase::Playing, 1));
}

#[test]
fn everybody_enters_the_same_state_again_for_a_new_round_and_for_a_second_match() {
    let (mut party, [ada, bob, cleo]) = trio(game);
    party.world(bob).spawn((Name::new("last round's score"), DespawnOnExit(Phase::Playing)));
    set(&mut party, ada, Phase::Playing);
    assert_eq!((shown(&mut party), party.count::<With<Name>>(bob)), ((Phase::Playing, 2), 0));
    [bob, cleo].into_iter().for_each(|guest| party.leave(guest));
    for _ in 0..2 {
        party.enter_next(ada, Room::open("ws://in.process"));
        party.run_for(ms(1_000));
        assert_eq!(party.count::<(With<Purse>, With<SharedId>)>(ada), 1);
    }
}
