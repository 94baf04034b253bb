//! Rooms whose games keep their history, in virtual time.

use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{
    playtest::{Guest, Party, Rehearsal},
    prelude::*,
    raft::Config,
    replicate::Archive,
    state::Archived,
    storage::MemoryDisk,
};
use serde::{Deserialize, Serialize};
use std::{cell::Cell, collections::BTreeMap, rc::Rc, time::Duration};

const SECOND: Duration = Duration::from_secs(1);

/// Marks the entities that refer to the room's old commands.
#[derive(Component, Serialize, Deserialize, Clone, Debug, PartialEq, Portable)]
struct Chapter;

/// A throw of dice, and who threw them when.
#[derive(Component, Serialize, Deserialize, Clone, Debug, PartialEq, Portable)]
struct Thrown(NodeId, LogTime, u64);

#[derive(Serialize, Deserialize, Portable)]
struct Throw;

fn throw(throw: In<Decided<Throw>>, mut room: RoomCommands) -> Result<(), Reject> {
    let eyes = throw.random().below(6) + 1;
    if eyes == 6 {
        return Err(Reject::because("nobody throws a six here"));
    }
    room.spawn(Thrown(throw.author, throw.time, eyes));
    Ok(())
}

fn joined(joined: In<Decided<Joined>>, mut room: RoomCommands) -> Result<(), Reject> {
    room.spawn(Thrown(joined.node, joined.time, 0));
    Ok(())
}

fn keep(archived: In<Decided<Archived>>, mut room: RoomCommands) -> Result<(), Reject> {
    room.spawn((Chapter, archived.commands.clone()));
    Ok(())
}

/// The blobs that an app has loaded.
#[derive(Resource, Default)]
struct Loaded(Vec<Vec<u8>>);

fn old_game(app: &mut App) {
    app.replicate::<Thrown>().add_command(throw).add_command(joined);
}

fn game(app: &mut App) {
    old_game(app);
    app.replicate::<Chapter>()
        .replicate::<Blob>()
        .add_command(keep)
        .init_resource::<Loaded>()
        .add_observer(|restored: On<StateRestored>| {
            assert!(restored.differed.is_empty(), "a peer had to be repaired: {:?}", restored.differed);
        })
        .add_observer(|loaded: On<BlobLoaded>, mut all: ResMut<Loaded>| all.0.push(loaded.bytes.to_vec()));
}

fn frequent_snapshots() -> Config {
    Config { mark_entries: 20, tail_bytes: 256, ..Config::default() }
}

fn play(party: &mut Party, guests: &[Guest], count: usize) {
    for turn in 0..count {
        party.room(guests[turn % guests.len()]).propose(&Throw).unwrap();
        party.run_for(SECOND / 30);
    }
    party.run_for(SECOND / 2);
}

/// Returns everything that the room's entities contain.
fn state(app: &mut App) -> BTreeMap<SharedId, (Option<Thrown>, Option<Blob>)> {
    let world = app.world_mut();
    let mut entities = world.query::<(&SharedId, Option<&Thrown>, Option<&Blob>)>();
    entities.iter(world).map(|(id, thrown, blob)| (*id, (thrown.cloned(), blob.cloned()))).collect()
}

/// Loads the whole history on one peer and plays it again. Returns the number of blobs.
fn check_history(party: &mut Party, who: Guest) -> usize {
    let mut chapters: Vec<_> = state(party.app(who)).into_iter().filter_map(|(_, (_, blob))| blob).collect();
    let mut rehearsal = Rehearsal::new(game);
    for chapter in &mut chapters {
        party.room(who).load_blob(chapter.id()).unwrap();
        let is_loaded = |party: &mut Party| !party.app(who).world().resource::<Loaded>().0.is_empty();
        assert!(party.run_until(10 * SECOND, is_loaded), "{chapter} arrives");
        let bytes = party.app(who).world_mut().resource_mut::<Loaded>().0.remove(0);
        rehearsal.replay(&Archive::read(&bytes).unwrap());
    }
    let world = party.app(who).world_mut();
    let latest = world.query::<&Archive>().single(world).unwrap().clone();
    rehearsal.replay(&latest);
    assert_eq!(state(rehearsal.app()), state(party.app(who)));
    chapters.len()
}

#[test]
fn the_history_of_a_room_leads_to_its_state_on_every_peer() {
    check_histories(frequent_snapshots());
}

#[test]
fn peers_that_replay_the_log_past_several_marks_get_the_same_history() {
    check_histories(Config { tail_bytes: 1_000_000, ..frequent_snapshots() });
}

fn check_histories(config: Config) {
    let mut party = Party::new(1, game).config(config);
    let guests = [party.open(), party.join(), party.join()];
    party.run_for(2 * SECOND);
    play(&mut party, &guests, 70);
    party.kill(guests[2]);
    play(&mut party, &guests[..2], 30);
    party.restart(guests[2]);
    play(&mut party, &guests, 30);
    let newcomer = party.join();
    party.run_for(3 * SECOND);
    play(&mut party, &guests, 30);
    let chapters = guests.map(|guest| check_history(&mut party, guest));
    assert!(chapters[0] >= 5, "{chapters:?}");
    assert_eq!(check_history(&mut party, newcomer), chapters[0]);
    let trouble = guests.map(|guest| party.room(guest).status().trouble);
    assert_eq!(trouble, [None, None, None], "all take the same snapshots");
}

#[test]
fn a_room_that_continues_another_one_has_its_history_too() {
    let mut party = Party::new(2, game).config(frequent_snapshots());
    let guests = [party.open(), party.join(), party.join()];
    party.run_for(2 * SECOND);
    play(&mut party, &guests, 50);
    party.kill(guests[1]);
    party.kill(guests[2]);
    party.run_for(3 * SECOND);
    let before = check_history(&mut party, guests[0]);
    party.continue_as_new(guests[0], MemoryDisk::new()).unwrap();
    party.run_for(2 * SECOND);
    assert_eq!(check_history(&mut party, guests[0]), before + 1);
    let newcomer = party.join();
    party.run_for(3 * SECOND);
    play(&mut party, &[guests[0], newcomer], 30);
    assert!(check_history(&mut party, newcomer) > before + 1);
}

#[test]
fn nothing_is_archived_while_somebody_plays_a_version_that_does_not_know_it() {
    let installed = Rc::new(Cell::new(game as fn(&mut App)));
    let version = installed.clone();
    let mut party = Party::new(3, move |app| version.get()(app)).config(frequent_snapshots());
    let host = party.open();
    party.run_for(SECOND);
    installed.set(old_game);
    let old = party.join();
    party.run_for(3 * SECOND);
    play(&mut party, &[host, old], 60);
    let blobs = |party: &mut Party| state(party.app(host)).values().filter(|(_, blob)| blob.is_some()).count();
    assert_eq!(blobs(&mut party), 0);
    for guest in [host, old] {
        let status = party.room(guest).status();
        assert!(status.snapshot > LogIndex(40) && status.trouble.is_none(), "{status:?}");
    }
}
