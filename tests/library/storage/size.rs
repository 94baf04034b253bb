//! A closed store isn't much larger than its contents.

use crate::rooms::{entry, identity, snapshot, wait_for};
use bevy_quorum::{
    raft::{Durable, LogIndex, Snapshot, WriteId},
    storage::{DiskStorage, Opened},
};
use std::{fs, path::Path, sync::Arc};

fn with_state(bytes: usize) -> Durable {
    let snapshot = Snapshot { state: vec![7; bytes].into(), ..snapshot(1, 1) };
    Durable { snapshot: Some(Arc::new(snapshot)), log: vec![entry(1, 1)], commit: LogIndex(1), ..Durable::default() }
}

fn file_bytes(dir: &Path) -> u64 {
    fs::metadata(dir.join("room.redb")).unwrap().len()
}

/// As when a member opens a saved room, the store has its former world and the new one for a moment.
#[test]
fn a_store_gives_back_the_space_of_former_worlds() {
    let dir = tempfile::tempdir().unwrap();
    let durable = with_state(1_000_000);
    drop(DiskStorage::create(dir.path(), &identity(), &durable).unwrap());
    for visit in 1..=5 {
        let Opened { mut storage, .. } = DiskStorage::open(dir.path()).unwrap();
        storage.shelve(0, Some(vec![1; 2_200_000].into()));
        storage.replace(WriteId(1), &durable).unwrap();
        wait_for(&mut *storage, WriteId(1));
        storage.shelve(visit, Some(vec![2; 30_000].into()));
        storage.shelve(0, None);
    }
    let bytes = file_bytes(dir.path());
    assert!(bytes < 1_500_000, "1,150,000 bytes take {bytes}");

    let mut opened = DiskStorage::open(dir.path()).unwrap();
    assert!(opened.durable == durable);
    assert!(opened.storage.take_shelf().into_values().eq([[2; 30_000].as_slice(); 5]));
}
