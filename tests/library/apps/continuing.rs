//! Continuing a room as a new one, in virtual time.

use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{
    playtest::{Guest, Party},
    prelude::*,
    raft::Config,
    replicate::Parent,
    storage::MemoryDisk,
};
use serde::{Deserialize, Serialize};
use std::time::Duration;

#[derive(Serialize, Deserialize, Clone, Debug, PartialEq)]
struct Write(String);

impl Portable for Write {
    const NAME: &'static str = "write";
}

/// All lines, with their index in the log.
#[derive(Resource, Serialize, Deserialize, Clone, Debug, Default, PartialEq)]
struct Board(Vec<(LogIndex, String)>);

impl Portable for Board {
    const NAME: &'static str = "board";
}

#[derive(Resource, Default)]
struct Finished {
    settled: Vec<(Proposal, Outcome)>,
    reads: Vec<Result<LogIndex, ReadError>>,
}

fn write(write: In<Decided<Write>>, mut board: ResMut<Board>) -> Result<(), Reject> {
    board.0.push((write.index, write.value.0.clone()));
    Ok(())
}

fn game(app: &mut App) {
    app.init_resource::<Finished>()
        .replicate_resource::<Board>()
        .add_command(write)
        .add_observer(|done: On<ReadDone>, mut finished: ResMut<Finished>| finished.reads.push(done.outcome))
        .add_observer(|settled: On<Settled>, mut finished: ResMut<Finished>| {
            finished.settled.push((settled.proposal, settled.outcome.clone()));
        });
}

fn board(party: &mut Party, who: Guest) -> Vec<(LogIndex, String)> {
    party.app(who).world().resource::<Board>().0.clone()
}

fn lines(party: &mut Party, who: Guest) -> Vec<String> {
    board(party, who).into_iter().map(|(_, line)| line).collect()
}

fn finished(party: &mut Party, who: Guest) -> &Finished {
    party.app(who).world().resource::<Finished>()
}

fn write_line(party: &mut Party, who: Guest, text: &str) -> Proposal {
    let proposal = party.room(who).propose(&Write(text.to_owned())).unwrap();
    party.run_for(Duration::from_millis(100));
    proposal
}

/// Creates a room with 30 lines and returns its only surviving member. The other two have died.
fn stranded(seed: u64) -> (Party, Guest) {
    let mut party = Party::new(seed, game).config(Config { mark_entries: 20, tail_bytes: 256, ..Config::default() });
    let guests = [party.open(), party.join(), party.join()];
    let all = |party: &mut Party| guests.iter().all(|guest| party.room(*guest).status().voters.len() == 3);
    assert!(party.run_until(Duration::from_secs(10), all));
    for line in 0..30 {
        write_line(&mut party, guests[line % 3], &format!("line {line}"));
    }
    party.kill(guests[1]);
    party.kill(guests[2]);
    party.run_for(Duration::from_secs(3));
    (party, guests[0])
}

#[test]
fn a_new_room_continues_the_committed_state_and_the_peers_own_unsettled_proposals() {
    let (mut party, host) = stranded(1);
    let old = party.room(host).status().clone();
    let old_invitation = party.room(host).invitation().unwrap().clone();
    let pending = [write_line(&mut party, host, "waits"), write_line(&mut party, host, "waits too")];
    party.room(host).read().unwrap();
    assert_eq!((lines(&mut party, host).len(), party.room(host).status().pending), (30, 2));
    let before = finished(&mut party, host).settled.len();

    party.continue_as_new(host, MemoryDisk::new()).unwrap();
    party.run_for(Duration::from_secs(2));
    let status = party.room(host).status().clone();
    assert_eq!((status.role, status.voters.len(), status.pending), (Role::Leader, 1, 0));
    assert_ne!(status.node, old.node);
    let invitation = party.room(host).invitation().unwrap().clone();
    assert!(invitation.cluster != old_invitation.cluster && invitation.secret != old_invitation.secret);
    let parent = Parent { cluster: old_invitation.cluster, index: old.applied };
    assert_eq!(party.room(host).parent(), Some(parent));
    let finished = finished(&mut party, host);
    let settled: Vec<_> = finished.settled[before..].iter().map(|(proposal, _)| *proposal).collect();
    assert_eq!(settled, pending);
    assert_eq!(finished.reads, [Err(ReadError::Closed)]);
    let lines = lines(&mut party, host);
    assert_eq!((lines.len(), &lines[30..]), (32, &["waits".to_owned(), "waits too".to_owned()][..]));
    assert!(board(&mut party, host).is_sorted_by(|a, b| a.0 < b.0), "no index is used twice");
    let world = party.app(host).world_mut();
    assert_eq!(world.query::<&Room>().iter(world).count(), 1, "the old room is left");

    let guest = party.join();
    party.run_for(Duration::from_secs(3));
    assert_eq!(board(&mut party, guest), board(&mut party, host));
    assert_eq!(party.room(guest).parent(), Some(parent), "newcomers know the parent too");
    write_line(&mut party, guest, "goes on");
    party.run_for(Duration::from_secs(1));
    assert_eq!(board(&mut party, host).len(), 33);
}

#[test]
fn the_old_store_stays_unchanged_and_the_new_one_survives_a_crash() {
    let (mut party, host) = stranded(2);
    write_line(&mut party, host, "waits");
    let old = party.disk(host).clone();
    party.continue_as_new(host, MemoryDisk::new()).unwrap();
    party.run_for(Duration::from_secs(1));
    let opened = old.open().unwrap();
    assert_eq!(opened.durable.outbox.len(), 1, "the unsettled command still waits there");
    let parent = party.room(host).parent().unwrap();
    assert_eq!(opened.identity.invitation.cluster, parent.cluster);
    assert!(opened.durable.commit >= parent.index);
    for line in 0..30 {
        write_line(&mut party, host, &format!("new {line}"));
    }
    party.kill(host);
    party.restart(host);
    party.run_for(Duration::from_secs(2));
    assert_eq!((board(&mut party, host).len(), party.room(host).parent()), (61, Some(parent)));
}

#[test]
fn a_room_that_cannot_be_continued_stays_open() {
    let (mut party, host) = stranded(3);
    let occupied = party.disk(host).clone();
    let error = party.continue_as_new(host, occupied).unwrap_err();
    assert!(error.to_string().contains("another folder"), "{error}");
    let waits = party.room(host).propose(&Write("waits".to_owned())).unwrap();
    party.restart(Guest(1));
    party.run_for(Duration::from_secs(5));
    assert_eq!(finished(&mut party, host).settled.last().unwrap().0, waits, "the old room settles it");
    party.kill(host);
    party.restart(host);
    let error = party.continue_as_new(host, MemoryDisk::new()).unwrap_err();
    assert!(error.to_string().contains("hasn't applied yet"), "{error}");
}
