//! A room's clock as its apps see it, in virtual time.

use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{
    link::in_process::Conditions,
    playtest::{Guest, Party},
    prelude::*,
};
use serde::{Deserialize, Serialize};
use std::time::Duration;

#[derive(Serialize, Deserialize)]
struct Tick;

impl Portable for Tick {
    const NAME: &'static str = "tick";
}

/// The time of the last command.
#[derive(Resource, Default)]
struct LastTick(LogTime);

fn record_tick(tick: On<Committed<Tick>>, room: Query<&Room>, mut last: ResMut<LastTick>) {
    assert!(room.get(tick.room).unwrap().time() >= tick.time, "no command comes from the future");
    last.0 = tick.time;
}

fn three(seed: u64) -> (Party, [Guest; 3]) {
    let conditions = Conditions { delay: Duration::from_millis(20), ..Conditions::default() };
    let game = |app: &mut App| {
        app.init_resource::<LastTick>().add_command(|_: In<Decided<Tick>>| Ok(())).add_observer(record_tick);
    };
    let mut party = Party::new(seed, game).over(conditions);
    let guests = [party.open(), party.join(), party.join()];
    let all = |party: &mut Party| guests.iter().all(|guest| party.room(*guest).status().voters.len() == 3);
    assert!(party.run_until(Duration::from_secs(10), all));
    (party, guests)
}

#[test]
fn time_passes_between_commands() {
    let (mut party, guests) = three(1);
    party.room(guests[1]).propose(&Tick).unwrap();
    party.run_for(Duration::from_secs(5));
    for guest in guests {
        let since = party.room(guest).time().0 - party.app(guest).world().resource::<LastTick>().0.0;
        assert!((4_800..=5_000).contains(&since), "{since} ms");
    }
}

#[test]
fn time_never_runs_backwards_when_the_leader_changes() {
    let (mut party, guests) = three(2);
    party.run_for(Duration::from_secs(5));
    let leads = |guest: &&Guest| party.room(**guest).status().role == Role::Leader;
    let leader = *guests.iter().find(leads).unwrap();
    let observer = *guests.iter().find(|guest| **guest != leader).unwrap();
    party.kill(leader);
    let mut last = party.room(observer).time();
    for _ in 0..600 {
        party.run_for(Duration::from_millis(20));
        let now = party.room(observer).time();
        assert!(now >= last, "{now} after {last}");
        last = now;
    }
    party.room(observer).propose(&Tick).unwrap();
    party.run_for(Duration::from_secs(1));
    assert!(party.app(observer).world().resource::<LastTick>().0 > LogTime(0));
}
