//! The arena's rounds and seats.

use super::game::{self, AddBot, Autopilot, Bot, FIGHTERS_MAX, Fighter, Match, Phase, Start};
use bevy::prelude::*;
use bevy_quorum::{
    playtest::{Party, Rehearsal},
    prelude::*,
    realtime::Mine,
};
use std::time::Duration;

fn pass(arena: &mut Rehearsal, seconds: u64) -> (Phase, u32) {
    (0..seconds).for_each(|_| arena.advance(Duration::from_secs(1)));
    let game = arena.app().world().resource::<Match>();
    (game.phase, game.round)
}

fn count<C: Component>(arena: &mut Rehearsal) -> usize {
    let world = arena.app().world_mut();
    world.query::<&C>().iter(world).count()
}

#[test]
fn rounds_follow_each_other_while_there_are_two_fighters() {
    let mut arena = Rehearsal::new(game::plugin);
    arena.join(NodeId(1));
    assert_eq!(arena.play(NodeId(1), &Start), Err(Reject::because("a fight needs two fighters")));
    arena.join(NodeId(2));
    arena.play(NodeId(1), &Start).unwrap();
    assert_eq!([1, 91, 6].map(|it| pass(&mut arena, it)), [(Phase::Fight, 1), (Phase::Results, 1), (Phase::Fight, 2)]);
    arena.leave(NodeId(1));
    assert_eq!((pass(&mut arena, 100), count::<Fighter>(&mut arena)), ((Phase::Lobby, 2), 1));
}

#[test]
fn a_player_takes_the_seat_of_a_bot() {
    let mut arena = Rehearsal::new(game::plugin);
    arena.join(NodeId(1));
    (1..FIGHTERS_MAX).for_each(|_| arena.play(NodeId(1), &AddBot).unwrap());
    assert_eq!(arena.play(NodeId(1), &AddBot), Err(Reject::because("the arena is full")));
    arena.join(NodeId(2));
    pass(&mut arena, 1);
    assert_eq!((count::<Fighter>(&mut arena), count::<Bot>(&mut arena)), (FIGHTERS_MAX, FIGHTERS_MAX - 2));
}

#[test]
fn the_survivor_of_a_duel_fights_on_against_the_bot_of_the_crashed_host_while_a_spectator_watches() {
    let game = |app: &mut App| _ = app.add_plugins(game::plugin).insert_resource(Autopilot(true));
    let mut party = Party::new(7, game).rooms(game::with_rules);
    let [host, guest] = party.gather();
    party.room(host).propose(&AddBot).unwrap();
    let link = party.room(host).invitation().unwrap().clone().with_permission(Permission::Viewer).unwrap();
    let spectator = party.join_with(&link);
    party.run_for(Duration::from_secs(5));
    assert_eq!(party.kill_leader(), Some(host));
    party.run_for(Duration::from_secs(8));
    let before = party.app(guest).world().resource::<Match>().hits;
    party.run_for(Duration::from_secs(10));
    for (player, owned) in [(guest, 3), (spectator, 0)] {
        let world = party.app(player).world_mut();
        assert!(world.resource::<Match>().hits > before + 5);
        assert_eq!(world.query::<&Mine>().iter(world).count(), owned);
    }
}

#[test]
fn no_two_players_have_one_colour_however_many_come_and_go() {
    let mut arena = Rehearsal::new(game::plugin);
    for node in 1..=30 {
        if node > 7 {
            arena.leave(NodeId(node - 7));
        }
        arena.join(NodeId(node));
        pass(&mut arena, 1);
        let world = arena.app().world_mut();
        let names: std::collections::BTreeSet<_> = world.query::<&Fighter>().iter(world).map(Fighter::name).collect();
        assert_eq!(names.len(), count::<Fighter>(&mut arena));
    }
}

#[test]
fn two_halves_fight_on_apart_and_then_together() {
    let game = |app: &mut App| _ = app.add_plugins(game::plugin).insert_resource(Autopilot(true));
    let mut party = Party::new(8, game).rooms(game::with_rules).frame(Duration::from_millis(33));
    let players = party.gather::<4>();
    party.run_for(Duration::from_secs(5));
    party.network().partition(&[party.address(players[0]), party.address(players[1])]);
    for balls in [2, 1] {
        let [before, after] = [(); 2].map(|()| {
            party.run_for(Duration::from_secs(10));
            players.map(|player| party.app(player).world().resource::<Match>().hits)
        });
        assert!(before.iter().zip(after).all(|(before, after)| *before < after), "{before:?} {after:?}");
        let owned = players.map(|player| {
            let world = party.app(player).world_mut();
            world.query::<&Mine>().iter(world).count()
        });
        assert_eq!(owned.iter().sum::<usize>(), 4 + balls, "{owned:?}");
        party.network().heal();
    }
}
