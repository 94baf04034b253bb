//! Handlers that take `In<Committed<T>>` work as they did in the first release.

use crate::programs::game_49ecc69::{Bank, Purses, Receipt, Withdraw, game};
use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{
    playtest::{Guest, Party, Rehearsal},
    prelude::*,
    raft::Config,
    storage::MemoryDisk,
};
use serde::{Deserialize, Serialize};
use std::time::Duration;

#[derive(Serialize, Deserialize, Portable)]
struct Double;

fn with_snapshots(game: impl Fn(&mut App) + 'static) -> Party {
    Party::new(3, game).config(Config { mark_entries: 8, tail_bytes: 0, ..Config::default() })
}

fn withdraw(party: &mut Party, player: Guest, coins: u32, times: usize) {
    for _ in 0..times {
        party.room(player).propose(&Withdraw { coins }).unwrap();
        party.run_for(Duration::from_millis(200));
    }
}

fn bank(party: &mut Party) -> u32 {
    party.agree(|world| (world.resource::<Bank>().0, world.resource::<Purses>().clone())).0
}

#[test]
fn a_handler_uses_commands_and_queries_and_may_reject() {
    #[derive(Resource, Default)]
    struct Seen(Vec<String>);
    let mut party = Party::new(1, |app| {
        game(app.init_resource::<Seen>());
        app.add_observer(|_: On<Committed<Withdraw>>, receipt: Single<&Receipt>, mut seen: ResMut<Seen>| {
            seen.0.push(receipt.0.to_string());
        });
        app.add_observer(|settled: On<Settled>, mut seen: ResMut<Seen>| {
            if let Outcome::Rejected { reason, .. } = &settled.outcome {
                seen.0.push(reason.to_string());
            }
        });
    });
    let [_, guest] = party.gather();
    [10, 5_000, 20].into_iter().for_each(|coins| withdraw(&mut party, guest, coins, 1));
    assert_eq!(bank(&mut party), 970, "the room starts with the inserted value, not with the default");
    assert_eq!(party.app(guest).world().resource::<Seen>().0, ["10", "the bank has less", "20"]);
}

#[test]
fn snapshots_contain_the_resources_of_the_app() {
    let mut party = with_snapshots(game);
    let [host, guest] = party.gather();
    withdraw(&mut party, guest, 1, 30);
    let late = party.join();
    party.kill(guest);
    party.restart(guest);
    party.run_for(Duration::from_secs(5));
    withdraw(&mut party, late, 1, 30);
    assert_eq!(bank(&mut party), 940);
    for player in [host, guest, late] {
        assert!(party.room(player).status().snapshot > LogIndex(50) && party.room(player).status().trouble.is_none());
    }
}

#[test]
fn a_resource_that_differs_is_repaired_and_named() {
    #[derive(Resource, Default)]
    struct Differed(Vec<String>);
    let mut party = with_snapshots(|app| {
        game(app.init_resource::<Differed>());
        app.add_observer(|restored: On<StateRestored>, mut all: ResMut<Differed>| {
            all.0.extend(restored.differed.clone())
        });
    });
    let [host, _, odd] = party.gather();
    party.app(odd).world_mut().resource_mut::<Bank>().0 = 77;
    withdraw(&mut party, host, 1, 30);
    assert_eq!(bank(&mut party), 970);
    assert_eq!(party.app(odd).world().resource::<Differed>().0, ["bank"]);
}

#[test]
fn a_continued_room_has_the_resources_in_every_frame() {
    let mut party = Party::new(1, game);
    let [host, guest] = party.gather();
    withdraw(&mut party, guest, 10, 3);
    party.kill(host);
    party.continue_as_new(guest, MemoryDisk::new()).unwrap();
    let changed = party.run_until(Duration::from_secs(2), |party| party.app(guest).world().resource::<Bank>().0 != 970);
    assert!(!changed);
    withdraw(&mut party, guest, 10, 1);
    assert_eq!(bank(&mut party), 960);
}

#[test]
fn the_next_room_starts_with_the_inserted_value_again() {
    let mut party = Party::new(1, game);
    let [host] = party.gather();
    withdraw(&mut party, host, 10, 1);
    let (lab, world) = (crate::support::Lab::new(), party.app(host).world_mut());
    let room = world.query_filtered::<Entity, With<Room>>().single(world).unwrap();
    world.despawn(room);
    world.spawn(Room::open(lab.url()));
    world.flush();
    assert_eq!((world.resource::<Bank>().0, world.resource::<Purses>().0.len()), (1_000, 0));
}

#[test]
fn a_game_can_convert_one_handler_after_the_other() {
    let mut party = with_snapshots(|app| {
        game(app);
        app.add_command(|_: In<Decided<Double>>, mut bank: ResMut<Bank>| {
            bank.0 *= 2;
            Ok(())
        });
    });
    let [host, guest] = party.gather();
    withdraw(&mut party, guest, 10, 10);
    party.room(guest).propose(&Double).unwrap();
    withdraw(&mut party, guest, 10, 10);
    party.join();
    party.run_for(Duration::from_secs(5));
    withdraw(&mut party, host, 1, 1);
    assert_eq!(bank(&mut party), 1_699);
}

#[test]
fn a_handler_may_take_the_whole_world() {
    fn double(_: In<Committed<Double>>, world: &mut World) -> Result<(), Reject> {
        world.resource_mut::<Bank>().0 *= 2;
        Ok(())
    }
    let mut rehearsal = Rehearsal::new(|app| game(app.add_command(double)));
    assert_eq!(rehearsal.play(NodeId(1), &Double), Ok(()));
    assert_eq!(rehearsal.app().world().resource::<Bank>().0, 2_000);
}
