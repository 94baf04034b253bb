//! A newcomer catches up with a busy room over a slow line that loses packets, in virtual time.

use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{link::in_process::Conditions, playtest::Party, prelude::*, raft::Config};
use bytes::Bytes;
use serde::{Deserialize, Serialize};
use std::time::Duration;

const SECOND: Duration = Duration::from_secs(1);
const TIMEOUT: Duration = Duration::from_secs(120);
const PARTS: usize = 25;

#[derive(Component, Serialize, Deserialize, Portable)]
struct Part(Bytes);

/// Adds a part of this size.
#[derive(Serialize, Deserialize, Portable)]
struct Build(u32);

/// Changes nothing, but takes space in the log.
#[derive(Serialize, Deserialize, Portable)]
struct Chat(Bytes);

fn game(app: &mut App) {
    let build = |build: In<Decided<Build>>, mut room: RoomCommands| {
        room.spawn(Part((0..build.0.value.0).map(|number| (number.wrapping_mul(2_654_435_761) >> 24) as u8).collect()));
        Ok(())
    };
    app.replicate::<Part>().add_command(build).add_command(|_: In<Decided<Chat>>| Ok(()));
}

/// Returns how long a newcomer takes to catch up with a state and a log of these sizes, while the members propose
/// twenty commands a second. The round trip takes 200 ms, and a tenth of the packets is lost.
fn catch_up(seed: u64, state_bytes: usize, log_bytes: usize) -> Duration {
    let mark_entries = if state_bytes > 0 { 200 } else { 10_000 };
    let config = Config { mark_entries, tail_bytes: 0, ..Config::default() };
    let mut party = Party::new(seed, game).config(config).without_restores();
    let guests: [_; 3] = party.gather();
    let room = party.room(guests[0]);
    (0..PARTS).for_each(|_| _ = room.propose(&Build((state_bytes / PARTS) as u32)).unwrap());
    (0..250).for_each(|_| _ = room.propose(&Chat(vec![0; log_bytes / 250].into())).unwrap());
    let is_stored =
        |status: &RoomStatus| status.applied > LogIndex(275) && (status.snapshot > LogIndex(0)) == (state_bytes > 0);
    assert!(party.run_until(SECOND * 30, |party| guests.iter().all(|guest| is_stored(party.room(*guest).status()))));
    party.network().condition_all(Conditions { delay: SECOND / 10, loss_permille: 100, ..Conditions::default() });
    party.run_for(SECOND * 3);
    let (start, newcomer) = (party.now(), party.join());
    for guest in guests.iter().cycle() {
        if party.room(newcomer).is_caught_up() || party.now() - start > TIMEOUT {
            break;
        }
        party.room(*guest).propose(&Chat(vec![0; 100].into())).unwrap();
        party.run_for(SECOND / 20);
    }
    party.now() - start
}

fn check(what: &str, seeds: u64, state_bytes: usize, log_bytes: usize) {
    let mut times: Vec<Duration> = (1..=seeds).map(|seed| catch_up(seed, state_bytes, log_bytes)).collect();
    times.sort_unstable();
    println!("{what}: {times:.1?}");
    assert!(times.iter().all(|time| *time < TIMEOUT));
}

#[test]
fn a_newcomer_catches_up_on_a_megabyte_over_a_lossy_line() {
    check("a state of 1 MB", 9, 1_000_000, 0);
    check("a log of 1 MB", 9, 0, 1_000_000);
}

#[test]
fn a_newcomer_catches_up_on_twenty_megabytes_over_a_lossy_line() {
    check("a state of 20 MB", 1, 20_000_000, 0);
}
