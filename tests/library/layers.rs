//! The library's modules are layers, as `DESIGN.md` shows: a module imports only from those below it.

use crate::sources::{files, upward_imports};
use bevy_quorum_test_support::in_repository;

/// From the bottom up. Modules in one row don't import each other.
const LAYERS: [&[&str]; 14] = [
    &["raft", "mutex", "LOG_FILTER"],
    &["wire"],
    &["link", "storage"],
    &["blobs"],
    &["feed", "signaling"],
    &["saved"],
    &["room"],
    &["lobby", "state"],
    &["replicate"],
    &["inspect", "replay"],
    &["page", "realtime"],
    &["sync"],
    &["game", "playtest"],
    &["migrate", "guide"],
];

#[test]
fn imports_point_only_downwards_except_for_migrations() {
    let mut upwards = upward_imports(&in_repository("src"), &LAYERS);
    // Each layer reads its own stored data, and a migration needs that layer's types.
    upwards.retain(|import| !import.ends_with(" migrate") || import.starts_with("raft/"));
    assert_eq!(upwards, [""; 0]);
}

#[test]
fn every_public_export_is_listed_by_name() {
    for file in files(&in_repository("src"), "rs") {
        let source = std::fs::read_to_string(&file).unwrap();
        for export in source.split("pub use ").skip(1).filter_map(|rest| rest.split(';').next()) {
            assert!(!export.contains('*'), "{}: list the items of `pub use {export}`", file.display());
        }
    }
}
