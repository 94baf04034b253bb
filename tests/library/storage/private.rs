//! Only the owner of a store can read it, and its lock isn't followed elsewhere.

use crate::rooms::identity;
use bevy_quorum::{raft::Durable, storage::DiskStorage};
use std::{
    fs::{self, Permissions},
    os::unix::fs::{PermissionsExt, symlink},
    path::Path,
};

const FILES: [&str; 2] = ["room.redb", "room.lock"];

fn mode(path: &Path) -> u32 {
    fs::metadata(path).unwrap().permissions().mode() & 0o777
}

#[test]
fn only_the_owner_can_read_a_store() {
    let place = tempfile::tempdir().unwrap();
    let dir = place.path().join("board");
    drop(DiskStorage::create(&dir, &identity(), &Durable::default()).unwrap());
    assert_eq!((mode(&dir), FILES.map(|name| mode(&dir.join(name)))), (0o700, [0o600; 2]));
}

#[test]
fn a_store_that_others_could_read_becomes_private_when_it_is_opened() {
    let dir = tempfile::tempdir().unwrap();
    drop(DiskStorage::create(dir.path(), &identity(), &Durable::default()).unwrap());
    for name in FILES {
        fs::set_permissions(dir.path().join(name), Permissions::from_mode(0o644)).unwrap();
    }
    drop(DiskStorage::open(dir.path()).unwrap());
    assert_eq!(FILES.map(|name| mode(&dir.path().join(name))), [0o600; 2]);
}

#[test]
fn a_link_in_place_of_the_lock_is_not_followed() {
    let place = tempfile::tempdir().unwrap();
    let (dir, other, missing) = (place.path().join("board"), place.path().join("other"), place.path().join("missing"));
    fs::create_dir(&dir).unwrap();
    fs::write(&other, "something else").unwrap();
    for target in [&other, &missing] {
        symlink(target, dir.join("room.lock")).unwrap();
        let error = DiskStorage::create(&dir, &identity(), &Durable::default()).unwrap_err().to_string();
        assert!(error.contains("room.lock") && error.contains("symbolic link"), "{error}");
        fs::remove_file(dir.join("room.lock")).unwrap();
    }
    assert_eq!(fs::read_to_string(&other).unwrap(), "something else");
    assert!(!missing.exists());
}
