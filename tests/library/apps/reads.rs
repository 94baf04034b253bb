//! Linearizable reads in complete apps, in virtual time.

use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{
    link::in_process::Conditions,
    playtest::{Guest, Party},
    prelude::*,
    raft::Blocked,
};
use serde::{Deserialize, Serialize};
use std::time::Duration;

#[derive(Serialize, Deserialize, Clone, Debug, PartialEq)]
struct Add(u32);

impl Portable for Add {
    const NAME: &'static str = "add";
}

/// The total, and its value at each finished read.
#[derive(Resource, Default)]
struct Seen {
    total: u32,
    read: Vec<(Read, Result<u32, ReadError>)>,
}

fn record_add(add: On<Committed<Add>>, mut seen: ResMut<Seen>) {
    seen.total += add.value.0;
}

fn game(app: &mut App) {
    app.init_resource::<Seen>().add_command(|_: In<Decided<Add>>| Ok(())).add_observer(record_add).add_observer(
        |done: On<ReadDone>, mut seen: ResMut<Seen>| {
            let total = seen.total;
            seen.read.push((done.read, done.outcome.map(|_| total)));
        },
    );
}

fn three(seed: u64) -> (Party, [Guest; 3]) {
    let delay = Duration::from_millis(20);
    let mut party = Party::new(seed, game).over(Conditions { delay, ..Conditions::default() });
    let guests = [party.open(), party.join(), party.join()];
    let all = |party: &mut Party| guests.iter().all(|guest| party.room(*guest).status().voters.len() == 3);
    assert!(party.run_until(Duration::from_secs(10), all));
    (party, guests)
}

fn seen(party: &mut Party, guest: Guest) -> &Seen {
    party.app(guest).world().resource::<Seen>()
}

#[test]
fn a_read_sees_everything_committed_before_it() {
    let (mut party, [host, guest, _]) = three(1);
    party.room(host).propose(&Add(3)).unwrap();
    let decided = |party: &mut Party| party.room(host).status().pending == 0;
    assert!(party.run_until(Duration::from_secs(1), decided));
    assert_eq!(seen(&mut party, guest).total, 0, "the guest lags behind");
    let read = party.room(guest).read().unwrap();
    let done = |party: &mut Party| !seen(party, guest).read.is_empty();
    assert!(party.run_until(Duration::from_millis(150), done), "after one round trip and a few frames");
    assert_eq!(seen(&mut party, guest).read, [(read, Ok(3))]);
}

#[test]
fn a_read_of_a_stalled_app_finishes_after_it_has_caught_up() {
    let (mut party, [host, guest, _]) = three(2);
    party.freeze(guest, Duration::from_secs(1));
    party.room(host).propose(&Add(3)).unwrap();
    party.run_for(Duration::from_millis(500));
    let read = party.room(guest).read().unwrap();
    party.run_for(Duration::from_secs(1));
    assert_eq!(seen(&mut party, guest).read, [(read, Ok(3))]);
}

#[test]
fn a_read_without_a_majority_fails_with_the_reason() {
    let (mut party, guests) = three(3);
    let address = party.address(guests[2]);
    party.network().partition(&[address]);
    party.run_for(Duration::from_secs(2));
    let read = party.room(guests[2]).read().unwrap();
    let done = |party: &mut Party| !seen(party, guests[2]).read.is_empty();
    assert!(party.run_until(Duration::from_secs(30), done));
    assert_eq!(seen(&mut party, guests[2]).read, [(read, Err(ReadError::Blocked(Blocked::NoLeader)))]);
    party.network().heal();
    party.run_for(Duration::from_secs(3));
    party.room(guests[2]).read().unwrap();
    party.run_for(Duration::from_secs(1));
    assert_eq!(seen(&mut party, guests[2]).read[1].1, Ok(0), "reads work again");
}

#[test]
fn reads_of_a_failed_room_fail() {
    let (mut party, guests) = three(4);
    let address = party.address(guests[2]);
    party.network().partition(&[address]);
    let read = party.room(guests[2]).read().unwrap();
    party.disk(guests[2]).fail();
    party.room(guests[2]).propose(&Add(1)).unwrap();
    party.run_for(Duration::from_secs(1));
    assert_eq!(seen(&mut party, guests[2]).read, [(read, Err(ReadError::Closed))]);
    assert_eq!(party.room(guests[2]).read(), Err(ReadError::Closed));
}
