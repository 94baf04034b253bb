//! What the room itself tells its game: who comes and goes, and that time passes. In virtual time.

use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{
    playtest::{Guest, Party, Rehearsal},
    prelude::*,
};
use serde::{Deserialize, Serialize};
use std::time::Duration;

const SECOND: Duration = Duration::from_secs(1);

#[derive(Component, Serialize, Deserialize, Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[component(immutable)]
struct Player(NodeId);

impl Portable for Player {
    const NAME: &'static str = "player";
}

/// The number of each tick, its time, and a random number.
#[derive(Resource, Serialize, Deserialize, Clone, Debug, Default, PartialEq)]
struct Ticks(Vec<(u64, u64, u64)>);

impl Portable for Ticks {
    const NAME: &'static str = "ticks";
}

fn joined(joined: In<Decided<Joined>>, players: Lookup<Player>, mut room: RoomCommands) -> Result<(), Reject> {
    assert!(players.get(&Player(joined.node)).is_none(), "nobody joins twice");
    room.spawn(Player(joined.node));
    Ok(())
}

fn left(left: In<Decided<Left>>, players: Lookup<Player>, mut room: RoomCommands) -> Result<(), Reject> {
    room.despawn(players.get(&Player(left.node)).or_reject("nobody leaves twice")?);
    Ok(())
}

fn tick(tick: In<Decided<Tick>>, mut ticks: ResMut<Ticks>) -> Result<(), Reject> {
    ticks.0.push((tick.number, tick.time.0, tick.random().below(1_000_000)));
    Ok(())
}

/// Who has joined and left, in order, as this app saw it.
#[derive(Resource, Default)]
struct Arrivals(Vec<(NodeId, bool)>);

fn game(app: &mut App) {
    app.init_resource::<Arrivals>()
        .add_observer(|joined: On<Committed<Joined>>, mut seen: ResMut<Arrivals>| {
            seen.0.push((joined.value.node, true))
        })
        .add_observer(|left: On<Committed<Left>>, mut seen: ResMut<Arrivals>| seen.0.push((left.value.node, false)));
    app.replicate::<Player>()
        .replicate_resource::<Ticks>()
        .add_command(joined)
        .add_command(left)
        .add_tick(SECOND / 2, tick);
}

fn players(party: &mut Party, who: Guest) -> Vec<NodeId> {
    let world = party.app(who).world_mut();
    let mut players: Vec<_> = world.query::<&Player>().iter(world).map(|player| player.0).collect();
    players.sort_unstable();
    players
}

fn ids(party: &Party, guests: &[Guest]) -> Vec<NodeId> {
    let mut ids: Vec<_> = guests.iter().map(|guest| party.room(*guest).status().node.unwrap()).collect();
    ids.sort_unstable();
    ids
}

#[test]
fn every_app_knows_who_is_in_the_room() {
    let mut party = Party::new(1, game);
    let mut guests = vec![party.open()];
    party.run_for(SECOND);
    assert_eq!(players(&mut party, guests[0]), ids(&party, &guests), "who opens the room is in it");
    guests.extend([party.join(), party.join(), party.join_as_witness()]);
    party.run_for(SECOND * 8);
    let everybody = ids(&party, &guests[..3]);
    for guest in &guests[..3] {
        assert_eq!(players(&mut party, *guest), everybody, "a witness doesn't play");
    }
    // The host leaves, which also changes the leader. Later it returns.
    party.kill(guests[0]);
    party.run_for(SECOND * 40);
    let rest = ids(&party, &guests[1..3]);
    assert_eq!(players(&mut party, guests[1]), rest);
    party.restart(guests[0]);
    party.run_for(SECOND * 10);
    for guest in &guests[..3] {
        assert_eq!(players(&mut party, *guest), everybody);
    }
    let witness = party.room(guests[3]).status().node.unwrap();
    let arrivals = &party.app(guests[1]).world().resource::<Arrivals>().0;
    assert!(arrivals.len() == 5 && arrivals.iter().all(|(node, _)| *node != witness), "{arrivals:?}");
}

#[test]
fn ticks_follow_log_time_and_are_the_same_on_every_peer() {
    let mut party = Party::new(2, game);
    let guests = [party.open(), party.join(), party.join()];
    party.run_for(SECOND * 20);
    let ticks = |party: &mut Party, who| party.app(who).world().resource::<Ticks>().0.clone();
    let own = ticks(&mut party, guests[0]);
    assert!((30..=41).contains(&own.len()), "{} ticks in 20 s", own.len());
    assert!(
        own.iter().enumerate().all(|(index, tick)| (tick.0, tick.1) == (index as u64 + 1, (index as u64 + 1) * 500))
    );
    assert!(own.windows(2).all(|pair| pair[0].2 != pair[1].2), "random numbers differ");
    party.kill(guests[0]);
    party.run_for(SECOND * 10);
    let (one, other) = (ticks(&mut party, guests[1]), ticks(&mut party, guests[2]));
    let common = one.len().min(other.len());
    assert!(common > own.len() + 10 && one[..common] == other[..common], "{common} ticks");
    assert_eq!(one[..own.len()], own);
}

#[test]
fn only_the_room_itself_can_say_who_joined() {
    let mut rehearsal = Rehearsal::new(game);
    let (ada, bob) = (NodeId(1), NodeId(2));
    let refused = rehearsal.play(ada, &Joined { node: bob }).unwrap_err();
    assert_eq!(refused.to_string(), "only the room itself can give this command");
    let count = |rehearsal: &mut Rehearsal| {
        let world = rehearsal.app().world_mut();
        world.query::<&Player>().iter(world).count()
    };
    assert_eq!(count(&mut rehearsal), 0);
    rehearsal.join(ada);
    rehearsal.join(bob);
    rehearsal.leave(ada);
    assert_eq!(count(&mut rehearsal), 1);
    rehearsal.advance(SECOND * 3);
    assert_eq!(rehearsal.app().world().resource::<Ticks>().0.len(), 6);
}
