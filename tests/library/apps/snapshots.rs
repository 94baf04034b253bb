//! Snapshots of complete apps, in virtual time.

use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{
    link::in_process::Conditions,
    playtest::{Guest, Party},
    prelude::*,
    raft::{Config, Trouble},
    room::StateError,
};
use serde::{Deserialize, Serialize};
use std::{
    collections::HashSet,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

/// Writes a line on the board. An empty line is rejected.
#[derive(Serialize, Deserialize, Clone, Debug, PartialEq)]
struct Write(String);

impl Portable for Write {
    const NAME: &'static str = "write";
}

/// All lines.
#[derive(Resource, Serialize, Deserialize, Clone, Debug, Default, PartialEq)]
struct Board(Vec<String>);

impl Portable for Board {
    const NAME: &'static str = "board";
}

/// The events in this app.
#[derive(Resource, Default)]
struct Events {
    effects: Vec<(String, bool)>,
    restored: Vec<(LogIndex, usize, Vec<String>)>,
    settled: Vec<(Proposal, Outcome)>,
    reads: usize,
}

fn write(write: In<Decided<Write>>, mut board: ResMut<Board>) -> Result<(), Reject> {
    if write.value.0.is_empty() {
        return Err(Reject::because("there is nothing to write"));
    }
    board.0.push(write.value.0.clone());
    Ok(())
}

fn record_events(app: &mut App) {
    app.init_resource::<Events>()
        .add_observer(|write: On<Committed<Write>>, mut events: ResMut<Events>| {
            events.effects.push((write.value.0.clone(), write.replayed));
        })
        .add_observer(|restored: On<StateRestored>, board: Res<Board>, mut events: ResMut<Events>| {
            events.restored.push((restored.index, board.0.len(), restored.differed.clone()));
        })
        .add_observer(|done: On<ReadDone>, mut events: ResMut<Events>| {
            events.reads += usize::from(done.outcome.is_ok())
        })
        .add_observer(|settled: On<Settled>, mut events: ResMut<Events>| {
            events.settled.push((settled.proposal, settled.outcome.clone()));
        });
}

fn game(app: &mut App) {
    app.replicate_resource::<Board>().add_command(write);
    record_events(app);
}

/// Returns a configuration that takes a snapshot every 20 entries and keeps almost none of the log before it.
fn frequent_snapshots() -> Config {
    Config { mark_entries: 20, tail_bytes: 256, ..Config::default() }
}

fn voters<const N: usize>(party: &mut Party) -> [Guest; N] {
    let guests: [Guest; N] = std::array::from_fn(|index| if index == 0 { party.open() } else { party.join() });
    let all = |party: &mut Party| guests.iter().all(|guest| party.room(*guest).status().voters.len() == N);
    assert!(party.run_until(Duration::from_secs(10), all), "{N} voters");
    guests
}

fn write_lines(party: &mut Party, who: Guest, name: &str, count: usize) {
    for line in 0..count {
        party.room(who).propose(&Write(format!("{name} {line}"))).unwrap();
        party.run_for(Duration::from_millis(20));
    }
}

fn board(party: &mut Party, who: Guest) -> Board {
    party.app(who).world().resource::<Board>().clone()
}

fn events(party: &mut Party, who: Guest) -> &Events {
    party.app(who).world().resource::<Events>()
}

fn state(party: &mut Party, who: Guest) -> RoomState {
    let world = party.app(who).world_mut();
    world.query::<&RoomState>().single(world).unwrap().clone()
}

#[test]
fn a_newcomer_receives_a_snapshot_instead_of_compacted_commands() {
    let mut party = Party::new(1, game).config(frequent_snapshots());
    let guests = voters::<3>(&mut party);
    write_lines(&mut party, guests[1], "line", 100);
    party.run_for(Duration::from_secs(1));
    let status = party.room(guests[0]).status().clone();
    assert!(status.snapshot >= LogIndex(80) && status.trouble.is_none(), "{status:?}");
    let newcomer = party.join();
    let same = |party: &mut Party| board(party, newcomer).0.len() == 100;
    assert!(party.run_until(Duration::from_secs(5), same));
    let expected = board(&mut party, guests[0]);
    assert_eq!(board(&mut party, newcomer), expected);
    let events = events(&mut party, newcomer);
    let [(index, lines, differed)] = &events.restored[..] else { panic!("restored once: {:?}", events.restored) };
    assert!(*index >= status.snapshot && differed.is_empty());
    assert_eq!(events.effects.len() + lines, 100, "only commands after the snapshot have effects");
    assert!(events.effects.iter().all(|(_, replayed)| *replayed));
    write_lines(&mut party, newcomer, "mine", 1);
    party.run_for(Duration::from_secs(1));
    let expected = board(&mut party, guests[0]);
    assert_eq!((expected.0.len(), board(&mut party, newcomer)), (101, expected));
}

#[test]
fn a_restarted_peer_replays_only_the_log_after_its_snapshot() {
    let mut party = Party::new(2, game).config(frequent_snapshots());
    let [host] = voters::<1>(&mut party);
    write_lines(&mut party, host, "line", 50);
    party.run_for(Duration::from_secs(1));
    let before = board(&mut party, host);
    party.kill(host);
    party.restart(host);
    party.run_for(Duration::from_secs(1));
    assert_eq!(board(&mut party, host), before);
    let events = events(&mut party, host);
    assert_eq!(events.restored.len(), 1);
    assert!(events.effects.len() < 25, "{}", events.effects.len());
}

#[test]
fn crashes_during_snapshots_neither_lose_nor_repeat_commands() {
    let mut party = Party::new(3, game).config(frequent_snapshots());
    let guests = voters::<3>(&mut party);
    let mut written = 0;
    for round in 0..24 {
        let victim = guests[round % 3];
        write_lines(&mut party, guests[(round + 1) % 3], &format!("round {round}"), 5);
        written += 5;
        party.kill(victim);
        party.run_for(Duration::from_millis(30 * (round as u64 % 5)));
        party.restart(victim);
        party.run_for(Duration::from_secs(3));
    }
    let done = |party: &mut Party| guests.iter().all(|guest| board(party, *guest).0.len() >= written);
    assert!(party.run_until(Duration::from_secs(20), done));
    let expected = board(&mut party, guests[0]);
    assert_eq!(expected.0.len(), written);
    assert!(guests.iter().all(|guest| board(&mut party, *guest) == expected));
    assert!(party.room(guests[0]).status().snapshot >= LogIndex(80));
}

#[test]
fn a_peer_that_was_away_for_long_receives_a_snapshot() {
    let mut party = Party::new(4, game).config(frequent_snapshots());
    let guests = voters::<3>(&mut party);
    let address = party.address(guests[2]);
    party.network().partition(&[address]);
    write_lines(&mut party, guests[0], "line", 100);
    party.network().heal();
    let same = |party: &mut Party| board(party, guests[2]).0.len() == 100;
    assert!(party.run_until(Duration::from_secs(10), same));
    assert_eq!(board(&mut party, guests[2]), board(&mut party, guests[0]));
    assert!(!events(&mut party, guests[2]).restored.is_empty());
}

#[test]
fn a_game_without_replicated_state_keeps_its_whole_log() {
    fn simple(app: &mut App) {
        app.init_resource::<Board>().add_command(|_: In<Decided<Write>>| Ok(()));
        record_events(app);
    }
    let mut party = Party::new(5, simple).config(frequent_snapshots());
    let [host] = voters::<1>(&mut party);
    write_lines(&mut party, host, "line", 60);
    assert_eq!(party.room(host).status().snapshot, LogIndex(0));
    let guest = party.join();
    let same = |party: &mut Party| events(party, guest).effects.len() == 60;
    assert!(party.run_until(Duration::from_secs(5), same), "every command is replayed");
}

#[test]
fn a_build_without_part_of_the_state_fails_and_loses_nothing() {
    #[derive(Resource, Serialize, Deserialize, Default)]
    struct Lamp(bool);
    impl Portable for Lamp {
        const NAME: &'static str = "lamp";
    }
    #[derive(Serialize, Deserialize)]
    struct Light;
    impl Portable for Light {
        const NAME: &'static str = "light";
    }
    fn light(_: In<Decided<Light>>, mut lamp: ResMut<Lamp>) -> Result<(), Reject> {
        lamp.0 = true;
        Ok(())
    }
    let newer = std::cell::Cell::new(true);
    let newer = std::rc::Rc::new(newer);
    let build = newer.clone();
    let mut party = Party::new(6, move |app| {
        game(app);
        if build.get() {
            app.replicate_resource::<Lamp>().add_command(light);
        }
    })
    .config(frequent_snapshots());
    let [host] = voters::<1>(&mut party);
    party.room(host).propose(&Light).unwrap();
    write_lines(&mut party, host, "line", 50);
    party.run_for(Duration::from_secs(1));
    party.kill(host);
    newer.set(false);
    party.restart(host);
    party.run_for(Duration::from_secs(1));
    let RoomState::Failed(reason) = state(&mut party, host) else { panic!("{:?}", state(&mut party, host)) };
    assert!(reason.to_string().contains("\"lamp\""), "{reason}");
    assert_eq!(board(&mut party, host).0.len(), 0, "nothing is applied without the state");
    party.kill(host);
    newer.set(true);
    party.restart(host);
    party.run_for(Duration::from_secs(1));
    assert_eq!(board(&mut party, host).0.len(), 50);
}

#[test]
fn a_state_with_several_encodings_prevents_snapshots() {
    #[derive(Resource, Serialize, Deserialize, Default)]
    struct Words(HashSet<String>);
    impl Portable for Words {
        const NAME: &'static str = "words";
    }
    fn remember(write: In<Decided<Write>>, mut words: ResMut<Words>) -> Result<(), Reject> {
        words.0.insert(write.value.0.clone());
        Ok(())
    }
    let mut party = Party::new(7, |app| {
        app.replicate_resource::<Words>().add_command(remember);
    })
    .config(frequent_snapshots());
    let [host] = voters::<1>(&mut party);
    write_lines(&mut party, host, "line", 50);
    let status = party.room(host).status();
    assert_eq!(status.state_error, Some(StateError::NotCanonical { name: "words" }));
    assert_eq!((status.snapshot, status.pending), (LogIndex(0), 0), "the room continues");
}

#[test]
fn a_diverged_app_learns_which_state_differs_and_is_repaired() {
    /// Makes this app's handler faulty.
    #[derive(Resource, Default, Clone)]
    struct Faulty(Arc<AtomicBool>);
    let mut party = Party::new(8, |app| {
        let Faulty(faulty) = app.init_resource::<Faulty>().world().resource::<Faulty>().clone();
        let write = move |write: In<Decided<Write>>, mut board: ResMut<Board>| {
            let is_faulty = faulty.load(Ordering::Relaxed);
            board.0.push(if is_faulty { "something else".to_owned() } else { write.value.0.clone() });
            Ok(())
        };
        app.replicate_resource::<Board>().add_command(write);
        record_events(app);
    })
    .config(frequent_snapshots())
    .over(Conditions { delay: Duration::from_millis(20), ..Conditions::default() });
    let guests = voters::<3>(&mut party);
    party.app(guests[0]).world().resource::<Faulty>().0.store(true, Ordering::Relaxed);
    write_lines(&mut party, guests[1], "line", 5);
    party.run_for(Duration::from_millis(100));
    party.app(guests[0]).world().resource::<Faulty>().0.store(false, Ordering::Relaxed);
    assert_ne!(board(&mut party, guests[0]), board(&mut party, guests[1]));
    for line in 0..20 {
        party.room(guests[1]).propose(&Write(format!("more {line}"))).unwrap();
    }
    let noticed = |party: &mut Party| party.room(guests[0]).status().trouble == Some(Trouble::Diverged);
    assert!(party.run_until(Duration::from_secs(10), noticed));
    let repaired = |party: &mut Party| !events(party, guests[0]).restored.is_empty();
    assert!(party.run_until(Duration::from_secs(10), repaired));
    party.run_for(Duration::from_secs(2));
    assert_eq!(party.room(guests[0]).status().trouble, None);
    let differed = &events(&mut party, guests[0]).restored[0].2;
    assert!(differed.len() == 1 && differed[0].starts_with("board is"), "{differed:?}");
    assert_eq!(board(&mut party, guests[0]), board(&mut party, guests[1]));
    assert_eq!(events(&mut party, guests[0]).effects.iter().filter(|(_, replayed)| !replayed).count(), 25);
}

#[test]
fn a_snapshot_is_taken_even_without_a_frame_budget() {
    let mut party = Party::new(9, |app| {
        game(app);
        app.insert_resource(ApplyBudget(Duration::ZERO));
    })
    .config(frequent_snapshots());
    let [host] = voters::<1>(&mut party);
    write_lines(&mut party, host, "line", 50);
    party.run_for(Duration::from_secs(3));
    assert!(party.room(host).status().snapshot > LogIndex(0));
    assert_eq!(board(&mut party, host).0.len(), 50);
}

#[test]
fn an_author_learns_the_outcome_of_commands_that_a_snapshot_includes() {
    let mut party = Party::new(10, game)
        .config(frequent_snapshots())
        .over(Conditions { delay: Duration::from_millis(20), ..Conditions::default() });
    let guests = voters::<3>(&mut party);
    let leads = |guest: &&Guest| party.room(**guest).status().role == Role::Leader;
    let leader = *guests.iter().find(leads).unwrap();
    let author = *guests.iter().find(|guest| **guest != leader).unwrap();
    let good = party.room(author).propose(&Write("mine".to_owned())).unwrap();
    let bad = party.room(author).propose(&Write(String::new())).unwrap();
    party.run_for(Duration::from_millis(35));
    let address = party.address(author);
    party.network().partition(&[address]);
    assert_eq!(party.room(author).status().pending, 2, "the leader has them, but the author doesn't know");
    write_lines(&mut party, leader, "line", 100);
    party.run_for(Duration::from_secs(1));
    assert_eq!(board(&mut party, leader).0.len(), 101);
    party.network().heal();
    let settled = |party: &mut Party| events(party, author).settled.len() == 2;
    assert!(party.run_until(Duration::from_secs(10), settled));
    assert!(events(&mut party, author).effects.iter().all(|(line, _)| line != "mine"), "it is in the snapshot");
    let outcomes = events(&mut party, author).settled.clone();
    assert!(matches!(outcomes[0], (it, Outcome::Committed(_)) if it == good), "{outcomes:?}");
    let (it, Outcome::Rejected { reason, .. }) = &outcomes[1] else { panic!("{outcomes:?}") };
    assert_eq!((*it, reason.to_string().as_str()), (bad, "there is nothing to write"));
    assert_eq!(party.room(author).status().pending, 0);
}

#[test]
fn an_app_that_stalled_for_long_learns_every_outcome() {
    let mut party = Party::new(11, game).config(Config { log_bytes_max: 16 * 1024, ..frequent_snapshots() });
    let guests = voters::<3>(&mut party);
    let stalled = guests[2];
    party.freeze(stalled, Duration::from_secs(20));
    let proposals: Vec<_> =
        (0..40).map(|line| party.room(stalled).propose(&Write(format!("mine {line}"))).unwrap()).collect();
    party.room(stalled).read().unwrap();
    write_lines(&mut party, guests[0], "line", 400);
    assert_eq!(events(&mut party, stalled).effects.len(), 0);
    party.run_for(Duration::from_secs(15));
    let expected = board(&mut party, guests[0]);
    assert_eq!((board(&mut party, stalled), expected.0.len()), (expected, 440));
    let events = events(&mut party, stalled);
    assert_eq!((events.restored.len(), events.effects.len()), (0, 440), "its state has followed the log");
    let settled: Vec<_> = events.settled.iter().map(|(proposal, _)| *proposal).collect();
    assert_eq!(settled, proposals, "each once, in order");
    assert!(events.settled.iter().all(|(_, outcome)| matches!(outcome, Outcome::Committed(_))));
    assert_eq!(events.reads, 1);
}
