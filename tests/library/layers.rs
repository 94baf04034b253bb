//! The library's modules are layers, as `DESIGN.md` shows: a module imports only from those below it.

use crate::sources::upward_imports;
use bevy_quorum_test_support::in_repository;

/// From the bottom up. Modules in one row don't import each other.
const LAYERS: [&[&str]; 13] = [
    &["raft", "lifecycle", "mutex", "LOG_FILTER"],
    &["wire"],
    &["blobs", "link", "storage"],
    &["feed", "signaling"],
    &["saved"],
    &["room"],
    &["lobby", "state"],
    &["replicate"],
    &["inspect", "replay"],
    &["page", "realtime"],
    &["sync"],
    &["game", "playtest"],
    &["compat", "guide"],
];

#[test]
fn imports_point_only_downwards_except_for_the_first_releases_names_and_handlers() {
    let may_use_compat = ["raft/mod.rs", "link/mod.rs", "room/mod.rs", "replicate/", "playtest/rehearsal.rs"];
    let mut upwards = upward_imports(&in_repository("src"), &LAYERS);
    upwards
        .retain(|import| !(import.ends_with(" compat") && may_use_compat.iter().any(|file| import.starts_with(file))));
    assert_eq!(upwards, [""; 0]);
}
