//! Whole apps roll dice together.

use crate::coins::{node, secs};
use crate::room_kinds;
use bevy_app::{App, Update};
use bevy_ecs::prelude::*;
use bevy_quorum::{
    playtest::{Guest, Party},
    prelude::*,
    replicate::Roller,
    state::{JointRoll, RollStep, Rolled},
};
use serde::{Deserialize, Serialize};

type Outcomes = Vec<Result<u64, Vec<NodeId>>>;

#[derive(Resource, Default, Serialize, Deserialize, Portable)]
struct Table(Vec<JointRoll>, Outcomes);

#[derive(Serialize, Deserialize, Portable)]
enum Play {
    Begin(Vec<NodeId>),
    Shake(RollStep),
}

/// The number of steps after which a player withholds.
#[derive(Resource)]
struct Steps(u32);

fn game(app: &mut App) {
    app.replicate_resource::<Table>().add_command(|play: In<Decided<Play>>, mut table: ResMut<Table>| {
        let Table(rolls, outcomes) = &mut *table;
        match &*play.value {
            Play::Begin(players) => rolls.push(JointRoll::among(players.clone(), &play, secs(10))?),
            Play::Shake(step) => {
                outcomes.extend(rolls.iter_mut().filter_map(|it| it.take(&play, step)).map(|it| match it {
                    Rolled::Fair(mut random) => Ok(random.below(6)),
                    Rolled::Withheld(late) => Err(late),
                }))
            }
        }
        Ok(())
    });
    let shake = |room: Single<&Room>, table: Res<Table>, mut left: ResMut<Steps>, mut roller: Local<Roller>| {
        for step in table.0.iter().filter_map(|roll| roller.step(&room, roll)).take(left.0 as usize) {
            left.0 -= 1;
            room.propose(&Play::Shake(step)).unwrap();
        }
    };
    // A roll takes two steps.
    app.insert_resource(Steps(80)).add_systems(Update, shake);
}

fn begin(party: &Party, players: &[Guest]) {
    party.room(players[0]).propose(&Play::Begin(players.iter().map(|it| node(party, *it)).collect())).unwrap();
}

fn outcomes(party: &mut Party, seconds: u64) -> Outcomes {
    party.run_for(secs(seconds));
    party.agree(|world| world.resource::<Table>().1.clone())
}

#[test]
fn forty_joint_rolls_at_once_show_all_sides() {
    let mut party = room_kinds::new_party(7, game).without_restores();
    let players = room_kinds::gather::<3>(&mut party);
    (0..40).for_each(|_| begin(&party, &players));
    let all = outcomes(&mut party, 2);
    assert!(all.len() == 40 && (0..6).all(|side| all.contains(&Ok(side))), "{all:?}");
}

#[test]
fn a_withholder_is_named_but_a_restarted_player_goes_on() {
    for (steps, restarts) in [(0, false), (1, false), (1, true)] {
        let mut party = room_kinds::new_party(7, game);
        let players @ [.., cleo] = room_kinds::gather::<3>(&mut party);
        party.app(cleo).insert_resource(Steps(steps));
        begin(&party, &players);
        assert_eq!(outcomes(&mut party, 3), []);
        if restarts {
            party.kill(cleo);
            party.restart(cleo);
        }
        let late = Vec::from_iter(outcomes(&mut party, 12).into_iter().map(Result::err));
        assert_eq!(late, [(!restarts).then(|| vec![node(&party, cleo)])]);
    }
}

room_kinds::in_every_kind_of_room!(
    forty_joint_rolls_at_once_show_all_sides,
    a_withholder_is_named_but_a_restarted_player_goes_on,
);
