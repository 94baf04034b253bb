//! The first release's names lead to today's items, and nothing becomes public by accident.
#![expect(deprecated)]

use bevy_quorum::{
    link::{self, MISSING_PATIENCE, RETELL_INTERVAL, SessionStats},
    prelude::*,
    raft::{self, Blocked, Deed, Holdup, Load, NotAccepted, Refusal, Rejected, RoleKind, Trouble, Why},
    // A program may import both modules, so the same name must be the same item.
    replicate::*,
    room::{self, LEAVE_PATIENCE},
};
use std::{
    any::TypeId,
    fs,
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    task::Wake,
};

#[test]
fn old_types_are_the_new_ones() {
    fn same<Old: 'static, New: 'static>() {
        assert_eq!(TypeId::of::<Old>(), TypeId::of::<New>());
    }
    same::<(Deed, Holdup, Load, Why), (raft::Action, Blocked, raft::Queue, raft::Reason)>();
    same::<(Refusal, Rejected, RoleKind, room::Role), (raft::Rejection, NotAccepted, Role, Role)>();
    same::<(raft::Sessions, link::Sessions, SessionStats), (raft::ClientSessions, link::PeerSessions, LinkStats)>();
    same::<(Reject, bevy_quorum::replicate::Reject), (bevy_quorum::state::Reject, bevy_quorum::state::Reject)>();
    assert_eq!(<Joined as bevy_quorum::replicate::Portable>::NAME, "room:joined");
    assert_eq!((NAME_BYTES_MAX, REASON_BYTES_MAX), (32, 200));
    assert_eq!([MISSING_PATIENCE, RETELL_INTERVAL, LEAVE_PATIENCE].map(|time| time.as_secs()), [2, 30, 6]);
}

#[test]
fn old_variants_and_fields_are_the_new_ones() {
    assert_eq!(Outcome::NotTaken(Rejected::Witness), Outcome::NotAccepted(NotAccepted::Witness));
    assert_eq!(ProposeError::Rejected(Rejected::Leaving), ProposeError::NotAccepted(NotAccepted::Leaving));
    assert_eq!(ReadError::HeldUp(Holdup::NoLeader), ReadError::Blocked(Blocked::NoLeader));
    assert!(matches!(Trouble::SnapshotMissing, Trouble::Unmade));
    for blocked in [None, Some(Blocked::NoMajority)] {
        assert_eq!(RoomStatus { blocked, ..RoomStatus::default() }.holdup, blocked);
    }
}

#[test]
fn a_bell_wakes_the_app() {
    struct Woken(AtomicBool);
    impl Wake for Woken {
        fn wake(self: Arc<Self>) {
            self.0.store(true, Ordering::Relaxed);
        }
    }
    let woken = Arc::new(Woken(AtomicBool::new(false)));
    AppBell::new(woken.clone().into()).ring();
    assert!(woken.0.load(Ordering::Relaxed));
}

#[test]
fn every_public_export_is_listed_by_name() {
    fn check(path: &Path) {
        if path.is_dir() {
            return fs::read_dir(path).unwrap().for_each(|entry| check(&entry.unwrap().path()));
        }
        let source = String::from_utf8_lossy(&fs::read(path).unwrap()).into_owned();
        for export in source.split("pub use ").skip(1).filter_map(|rest| rest.split(';').next()) {
            assert!(!export.contains('*'), "{}: list the items of `pub use {export}`", path.display());
        }
    }
    check(&bevy_quorum_test_support::in_repository("src"));
}
