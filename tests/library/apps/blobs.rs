//! Large data in apps, in virtual time.

use bevy_app::{App, AppExit};
use bevy_ecs::prelude::*;
use bevy_quorum::{
    blobs::BlobProblem,
    playtest::{Guest, Party},
    prelude::*,
    raft::{Config, Permission},
    storage::MemoryDisk,
    wire::{BLOB_BYTES_MAX, BlobId},
};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, time::Duration};

const SECOND: Duration = Duration::from_secs(1);

#[derive(Serialize, Deserialize, Portable)]
enum Picture {
    HangUp(Blob),
    Straighten,
    TakeDown,
}

fn picture(picture: In<Decided<Picture>>, pictures: Shared<&Blob>, mut room: RoomCommands) -> Result<(), Reject> {
    match &**picture {
        Picture::HangUp(picture) => _ = room.spawn(picture.clone()),
        Picture::Straighten => {}
        Picture::TakeDown => pictures.iter().for_each(|(id, _)| room.despawn(id)),
    }
    Ok(())
}

/// The blobs that an app has loaded, and those that it can't get.
#[derive(Resource, Default)]
struct Album(BTreeMap<BlobId, Vec<u8>>, Vec<(BlobId, BlobProblem)>);

fn game(app: &mut App) {
    app.replicate::<Blob>()
        .add_command(picture)
        .init_resource::<Album>()
        .add_observer(|added: On<Add<Blob>>, blobs: Query<(&Blob, &SharedIn)>, rooms: Query<&Room>| -> Result {
            let (blob, room) = blobs.get(added.entity)?;
            rooms.get(room.0)?.load_blob(blob.id())?;
            Ok(())
        })
        .add_observer(|loaded: On<BlobLoaded>, mut album: ResMut<Album>| {
            album.0.insert(loaded.blob, loaded.bytes.to_vec());
        })
        .add_observer(|missing: On<BlobUnavailable>, mut album: ResMut<Album>| {
            album.1.push((missing.blob, missing.problem));
        });
}

fn hang_up(party: &mut Party, who: Guest, bytes: &[u8]) -> Blob {
    let room = party.room(who);
    let blob = room.add_blob(bytes.to_vec(), "png").unwrap();
    room.propose(&Picture::HangUp(blob.clone())).unwrap();
    blob
}

fn has(party: &mut Party, who: Guest, blob: &Blob, bytes: &[u8]) -> bool {
    let album = party.app(who).world().resource::<Album>();
    album.0.get(&blob.id()).is_some_and(|loaded| loaded == bytes)
}

#[test]
fn a_picture_is_there_for_everybody_even_after_its_author_has_left() {
    let mut party = Party::new(1, game);
    let [host, guest] = party.gather();
    let bytes: Vec<u8> = (0..300_000).map(|byte| (byte / 3) as u8).collect();
    let blob = hang_up(&mut party, guest, &bytes);
    for player in [host, guest] {
        assert!(party.run_until(SECOND * 10, |party| has(party, player, &blob, &bytes)));
    }
    party.kill(guest);
    let newcomer = party.join();
    assert!(party.run_until(SECOND * 20, |party| has(party, newcomer, &blob, &bytes)));
}

#[test]
fn a_room_that_continues_another_keeps_its_pictures() {
    let mut party = Party::new(5, game);
    let [host, guest] = party.gather();
    let bytes = vec![7; 2_000_000];
    let blob = hang_up(&mut party, host, &bytes);
    assert!(party.run_until(SECOND * 10, |party| has(party, guest, &blob, &bytes)));
    party.kill(host);
    party.continue_as_new(guest, MemoryDisk::new()).unwrap();
    party.run_for(SECOND);
    party.app(guest).world_mut().resource_mut::<Album>().0.clear();
    party.room(guest).load_blob(blob.id()).unwrap();
    assert!(party.run_until(SECOND * 10, |party| has(party, guest, &blob, &bytes)));
}

#[test]
fn every_attempt_to_load_a_missing_blob_gets_an_answer() {
    let mut party = Party::new(3, game);
    let [host] = party.gather();
    let [shown, unknown] = [b"shown", b"other"].map(|bytes| Blob::of(bytes, "png").unwrap());
    party.room(host).propose(&Picture::HangUp(shown.clone())).unwrap();
    party.run_for(SECOND * 20);
    for blob in [shown, unknown] {
        party.app(host).world_mut().resource_mut::<Album>().1.clear();
        party.room(host).load_blob(blob.id()).unwrap();
        party.run_for(SECOND * 20);
        assert_eq!(party.app(host).world().resource::<Album>().1, [(blob.id(), BlobProblem::Missing)]);
    }
}

#[test]
fn a_picture_that_nobody_has_is_reported() {
    let mut elsewhere = Party::new(2, game);
    let stranger = elsewhere.open();
    elsewhere.run_for(SECOND);
    let blob = elsewhere.room(stranger).add_blob("somewhere else", "txt").unwrap();

    let mut party = Party::new(3, game);
    let [host, guest] = party.gather();
    party.room(host).propose(&Picture::HangUp(blob.clone())).unwrap();
    for player in [host, guest] {
        let is_reported =
            |party: &mut Party| party.app(player).world().resource::<Album>().1 == [(blob.id(), BlobProblem::Missing)];
        assert!(party.run_until(SECOND * 20, is_reported));
    }
    assert!(party.room(host).downloads().contains_key(&blob.id()));
    party.room(guest).propose(&Picture::TakeDown).unwrap();
    party.run_for(SECOND);
    assert!(party.room(host).downloads().is_empty());
}

#[test]
fn unsuitable_blobs_are_refused() {
    let mut party = Party::new(4, game);
    let host = party.open();
    party.run_for(SECOND);
    let room = party.room(host);
    for kind in ["", "PNG", "../x", "a-kind-that-is-far-too-long"] {
        assert_eq!(room.add_blob("text", kind), Err(BlobError::BadKind { kind: kind.into() }));
    }
    let bytes = BLOB_BYTES_MAX + 1;
    assert_eq!(room.add_blob(vec![0; bytes], "bin"), Err(BlobError::TooLarge { bytes }));
}

/// Lets everybody exit normally, except for the witness.
fn leave_all(party: &mut Party) {
    for player in party.players() {
        party.app(player).world_mut().write_message(AppExit::Success);
        party.run_for(SECOND);
        party.kill(player);
    }
}

#[test]
fn a_witness_gives_newcomers_the_pictures_of_everybody_who_has_left() {
    // Snapshots after every few commands replace the log, so the first picture is known only from the state.
    let often = Config { mark_entries: 20, tail_bytes: 256, ..Config::default() };
    let mut party = Party::new(6, game).config(often);
    let [host, guest] = party.gather();
    let (old, new) = (vec![1; 300_000], vec![2; 100_000]);
    let before = hang_up(&mut party, host, &old);
    for _ in 0..60 {
        party.room(host).propose(&Picture::Straighten).unwrap();
        party.run_for(SECOND / 20);
    }
    assert!(party.room(guest).status().snapshot > LogIndex(20));
    let witness = party.join_as_witness();
    party.run_for(SECOND * 5);
    let after = hang_up(&mut party, guest, &new);
    party.run_for(SECOND * 5);
    leave_all(&mut party);

    let newcomer = party.join();
    let has_both = |party: &mut Party| has(party, newcomer, &before, &old) && has(party, newcomer, &after, &new);
    assert!(party.run_until(SECOND * 20, has_both), "{:?}", party.room(witness).status());
}

#[test]
fn a_witness_stores_nothing_for_viewers() {
    for permission in [Permission::Editor, Permission::Viewer] {
        let mut party = Party::new(7, game);
        let host = party.open();
        party.run_for(SECOND * 3);
        party.join_as_witness();
        party.run_for(SECOND * 3);
        let invitation = party.room(host).invitation().unwrap().clone().with_permission(permission).unwrap();
        let guest = party.join_with(&invitation);
        party.run_for(SECOND * 3);
        let blob = party.room(guest).add_blob("a secret diary", "txt").unwrap();
        party.run_for(SECOND * 3);
        party.kill(guest);
        // Only the witness could have it now.
        party.room(host).propose(&Picture::HangUp(blob.clone())).unwrap();
        party.run_for(SECOND * 10);
        assert_eq!(has(&mut party, host, &blob, b"a secret diary"), permission.may_edit(), "{permission:?}");
    }
}
