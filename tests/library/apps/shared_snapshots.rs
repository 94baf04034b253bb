//! A newcomer loads a large state from all members at once, in virtual time.

use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{
    link::in_process::Conditions,
    playtest::{FRAME, Guest, Party},
    prelude::*,
    raft::Config,
};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::time::Duration;

const SECOND: Duration = Duration::from_secs(1);
const REGIONS: usize = 48;
/// How much each of three members can send, in megabytes a second.
const UPLINKS: [u64; 3] = [1, 2, 3];
/// The largest regions that fit into a room when they are spawned. They may grow later.
const SPAWNED_BYTES_MAX: u64 = 1_000_000;

/// A component with a lot of data.
#[derive(Component, Serialize, Deserialize, Portable)]
struct Region(Bytes);

/// Gives all regions this size.
#[derive(Serialize, Deserialize, Portable)]
struct Explore {
    region_bytes: u64,
}

/// Changes nothing.
#[derive(Serialize, Deserialize, Portable)]
struct Step;

fn explore(
    explore: In<Decided<Explore>>,
    mut regions: Shared<&mut Region>,
    mut room: RoomCommands,
) -> Result<(), Reject> {
    let terrain = |region: usize| {
        let numbers = (0..explore.region_bytes / 8).map(|number| number ^ ((region as u64) << 32));
        Region(numbers.flat_map(|number| number.wrapping_mul(0x9e37_79b9_7f4a_7c15).to_le_bytes()).collect())
    };
    if regions.iter().next().is_none() {
        (0..REGIONS).for_each(|region| _ = room.spawn(terrain(region)));
    }
    for (region, (_, mut value)) in regions.iter_mut().enumerate() {
        *value = terrain(region);
    }
    Ok(())
}

fn game(app: &mut App) {
    app.replicate::<Region>().add_command(explore).add_command(|_: In<Decided<Step>>| Ok(()));
}

fn regions(party: &mut Party, guest: Guest) -> usize {
    let world = party.app(guest).world_mut();
    world.query::<&Region>().iter(world).count()
}

/// Lets a guest take a step. Returns how long it takes until all of these guests know that it is committed.
fn step(party: &mut Party, guest: Guest, everybody: &[Guest]) -> Duration {
    let start = party.now();
    let before = party.node(guest, |node| node.commit());
    party.room(guest).propose(&Step).unwrap();
    let is_committed = |party: &mut Party| everybody.iter().all(|it| party.node(*it, |node| node.commit() > before));
    assert!(party.run_until(SECOND * 10, is_committed));
    party.now() - start
}

/// Returns a room of three with a state of this size, which only a snapshot contains.
fn room(region_bytes: u64) -> (Party, [Guest; 3]) {
    let delay = Duration::from_millis(10);
    let config = Config { mark_entries: 150, tail_bytes: 0, ..Config::default() };
    let mut party =
        Party::new(1, game).config(config).over(Conditions { delay, ..Conditions::default() }).without_restores();
    let guests = party.gather();
    for region_bytes in [region_bytes.min(SPAWNED_BYTES_MAX), region_bytes] {
        party.room(guests[0]).propose(&Explore { region_bytes }).unwrap();
    }
    let has_snapshot =
        |party: &mut Party| guests.iter().all(|guest| party.room(*guest).status().snapshot > LogIndex(100));
    for _ in 0..160 {
        step(&mut party, guests[0], &guests);
    }
    assert!(party.run_until(SECOND * 10, has_snapshot));
    for (guest, uplink) in guests.iter().zip(UPLINKS) {
        party.network().limit_uplink(party.address(*guest), uplink * 1_000_000);
    }
    (party, guests)
}

/// What happened while somebody joined.
struct Joining {
    /// The bytes that each member sent, compared with the size of the state.
    shares: [f64; 3],
    /// How long commits took before and in the meantime, in order.
    calm: Vec<Duration>,
    busy: Vec<Duration>,
}

/// Lets somebody join a room with a state of this size while its members play.
fn join_room(region_bytes: u64) -> Joining {
    let (mut party, guests) = room(region_bytes);
    let mut calm: Vec<Duration> = (0..20).map(|_| step(&mut party, guests[1], &guests)).collect();
    let sent = |party: &Party| guests.map(|guest| party.network().bytes_sent_by(party.address(guest)));
    let (before, start) = (sent(&party), party.now());
    let newcomer = party.join();
    let mut busy = Vec::new();
    while regions(&mut party, newcomer) < REGIONS {
        busy.push(step(&mut party, guests[1], &guests));
        party.run_for(Duration::from_millis(20));
        assert!(party.now() - start < SECOND * 120, "the newcomer gets no state");
    }
    let (took, after) = (party.now() - start, sent(&party));
    let bytes = (REGIONS as u64 * region_bytes) as f64;
    let shares = [0, 1, 2].map(|guest| (after[guest] - before[guest]) as f64 / bytes);
    println!("{:.1} MB in {took:.1?}, shares {shares:.2?}, commits {busy:.0?}", bytes / 1e6);
    calm.sort_unstable();
    busy.sort_unstable();
    Joining { shares, calm, busy }
}

/// Checks that every member sends its part of a large state, and that commits hardly take longer.
fn load_from_everybody(region_bytes: u64) {
    let Joining { shares, calm, busy } = join_room(region_bytes);
    for (share, uplink) in shares.iter().zip(UPLINKS) {
        let expected = uplink as f64 / UPLINKS.iter().sum::<u64>() as f64;
        assert!((expected * 0.6..expected * 1.6).contains(share), "{shares:?}");
    }
    // Snapshots that come from the leader alone delay commits by half a second on these connections.
    let (usual, longest) = (busy[busy.len() * 9 / 10], busy[busy.len() - 1]);
    let calm = calm[calm.len() - 1];
    assert!(usual <= calm + FRAME * 5, "nine of ten commits take up to {usual:?} instead of {calm:?}");
    assert!(longest <= calm + FRAME * 12, "a commit takes {longest:?} instead of {calm:?}");
}

#[test]
fn a_newcomer_loads_a_large_state_from_everybody_without_holding_up_commits() {
    load_from_everybody(250_000);
}

#[test]
#[ignore = "takes a minute"]
fn a_newcomer_loads_the_largest_state_from_everybody_without_holding_up_commits() {
    load_from_everybody(1_210_000);
}
