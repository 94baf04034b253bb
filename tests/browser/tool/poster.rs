//! A blob for the new game, to which `.ci/install tool` adds this file. The owner shares it, and everybody loads it.

use bevy::prelude::*;
use bevy_quorum::prelude::*;

#[derive(serde::Serialize, serde::Deserialize, Portable)]
struct HangUp(Blob);

pub fn plugin(app: &mut App) {
    app.replicate::<Blob>()
        .add_command(|it: In<Decided<HangUp>>, mut room: RoomCommands| {
            room.spawn(it.value.0.clone());
            Ok(())
        })
        .add_observer(|_: On<CaughtUp>, room: Single<&Room>| {
            if room.status().permission == Some(Permission::Owner) {
                room.propose(&HangUp(room.add_blob("poster ".repeat(20_000), "txt").unwrap())).unwrap();
            }
        })
        .add_observer(|added: On<Add<Blob>>, blobs: Query<&Blob>, room: Single<&Room>| {
            room.load_blob(blobs.get(added.entity).unwrap().id()).unwrap();
        })
        .add_observer(|it: On<BlobLoaded>| println!("The poster has {} bytes.", it.bytes.len()));
}
