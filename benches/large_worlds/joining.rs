//! Downloads from other players, in virtual time.

use crate::{BYTES_PER_SECOND, DELAY, TIMEOUT, game};
use bevy_quorum::{
    link::in_process::Conditions,
    playtest::{Guest, Party},
    prelude::*,
};
use std::time::Duration;

const PAUSE: Duration = Duration::from_secs(12);

fn party() -> Party {
    Party::new(1, game::plugin)
        .rooms(Room::lasting)
        .over(Conditions { delay: DELAY, ..Conditions::default() })
        .without_restores()
}

/// Waits until these guests show `count` things, and prints what that took.
fn load(what: &str, party: &mut Party, leader: Guest, guests: &[Guest], count: usize) {
    for guest in party.players() {
        party.network().limit_uplink(party.address(guest), BYTES_PER_SECOND);
    }
    let start = party.now();
    let before = party.network().bytes_sent_by(party.address(leader));
    let is_inside = |party: &mut Party, guest: Guest| {
        party.room(guest).is_caught_up() && game::count(party.app(guest).world_mut()) == count
    };
    assert!(party.run_until(TIMEOUT, |party| guests.iter().all(|guest| is_inside(party, *guest))));
    let sent = party.network().bytes_sent_by(party.address(leader)) - before;
    let state = party.node(leader, |node| node.snapshot().map_or(0, |snapshot| snapshot.state.len()));
    println!(
        "{what}: {:.1?}; the leader sends {} kB for a state of {} kB",
        party.now() - start,
        sent / 1_000,
        state / 1_000
    );
}

pub fn class() {
    let mut party = party();
    let [tutor] = party.gather();
    game::draw_strokes(party.room(tutor), 10_000);
    party.run_for(PAUSE);
    let pupils = Vec::from_iter((0..30).map(|_| party.join()));
    load("thirty newcomers to 10,000 strokes", &mut party, tutor, &pupils, 10_000);
}

pub fn returning() {
    const THINGS: usize = 500_000;
    let mut party = party().config(game::short_log());
    let [owner] = party.gather();
    game::add_things(party.room(owner), THINGS);
    party.run_for(PAUSE);
    let friend = party.join();
    load("a newcomer to 500,000 things", &mut party, owner, &[friend], THINGS);

    party.run_for(PAUSE);
    party.leave(friend);
    let thing = game::any_thing(party.app(owner).world_mut());
    party.room(owner).propose(&game::Rename(thing)).expect("the room is open");
    game::add_things(party.room(owner), 0);
    party.run_for(PAUSE);
    party.restart(friend);
    load("returning after one edit and a snapshot", &mut party, owner, &[friend], THINGS);
    assert_eq!(party.room(friend).status().snapshot, party.room(owner).status().snapshot);
}

/// Returns the state of a world with this many things.
pub fn state_of(count: usize) -> bytes::Bytes {
    let mut party = party().config(game::short_log());
    let [owner] = party.gather();
    game::add_things(party.room(owner), count);
    party.run_for(PAUSE);
    party.node(owner, |node| node.snapshot().expect("the log is short").state.clone())
}
