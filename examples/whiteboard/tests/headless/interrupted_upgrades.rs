//! An upgrade loses nothing, wherever it is interrupted, and refuses a damaged store.

use crate::{
    released_boards::shows,
    stores::{FIRST, Stored},
    support::{Lab, TIMEOUT},
};
use bevy_quorum::storage::{DiskStorage, StorageError};
use std::{fs, path::Path, time::Instant};

/// Checks that the old file is either still in its place, or kept beside a new one.
fn assert_kept(folder: &Path, old: &[u8]) {
    let is_old = |name: &str| fs::read(folder.join(name)).is_ok_and(|bytes| bytes == old);
    assert!(is_old("room.redb") || is_old("version-2/room.redb"));
}

#[test]
fn a_whiteboard_that_is_killed_during_each_step_upgrades_its_board_the_next_time() {
    for appears in ["version-2", "version-2/room.redb", "room.redb.new"] {
        let lab = Lab::new();
        let folder = lab.path("ada");
        let stored = Stored::unpack(FIRST, "board-killed", &folder);
        let (old, start) = (fs::read(folder.join("room.redb")).unwrap(), Instant::now());
        let is_replaced = || fs::metadata(folder.join("room.redb")).unwrap().len() != old.len() as u64;
        let ada = lab.open("ada");
        // A busy machine may miss a step, which then only makes the kill later.
        while !folder.join(appears).exists() && !is_replaced() && start.elapsed() < TIMEOUT / 10 {
            std::thread::yield_now();
        }
        ada.kill();
        assert_kept(&folder, &old);
        shows(&lab.open("ada"), &stored);
        assert!(fs::read(folder.join("version-2/room.redb")).unwrap() == old);
    }
}

#[test]
fn the_old_file_stays_in_its_place_while_the_new_one_cannot_be_written() {
    let lab = Lab::new();
    let folder = lab.path("ada");
    let stored = Stored::unpack(FIRST, "board-killed", &folder);
    let old = fs::read(folder.join("room.redb")).unwrap();
    fs::create_dir(folder.join("room.redb.new")).unwrap();
    assert!(matches!(DiskStorage::open(&folder), Err(StorageError::Io { .. })));
    assert!(fs::read(folder.join("room.redb")).unwrap() == old);

    // What a power failure could leave of both files.
    fs::remove_dir(folder.join("room.redb.new")).unwrap();
    for name in ["room.redb.new", "version-2/room.redb"] {
        fs::write(folder.join(name), &old[..100]).unwrap();
    }
    shows(&lab.open("ada"), &stored);
    assert_kept(&folder, &old);
}

#[test]
fn a_damaged_store_is_refused_and_left_as_it_is() {
    let lab = Lab::new();
    let folder = lab.path("game");
    Stored::unpack(FIRST, "game", &folder);
    let mut bytes = fs::read(folder.join("room.redb")).unwrap();
    let commands: Vec<_> = (0..bytes.len()).filter(|at| bytes[*at..].starts_with(b"withdraw")).collect();
    commands.into_iter().for_each(|at| bytes[at] ^= 1);
    fs::write(folder.join("room.redb"), &bytes).unwrap();
    let refused = DiskStorage::open(&folder).unwrap_err();
    assert!(matches!(refused, StorageError::Damaged { .. }), "{refused}");
    assert!(fs::read(folder.join("room.redb")).unwrap() == bytes && !folder.join("version-2").exists());
}
