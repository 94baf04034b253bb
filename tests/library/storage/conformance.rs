//! The behaviour shared by all stores, in memory and on disk.

use crate::rooms::{Diary, entry, identity, snapshot, wait_for};
use bevy_quorum::{
    raft::{Ballot, Durable, LogIndex, LogPosition, NodeId, Serial, Term, Write, WriteId},
    storage::{DiskStorage, Identity, MemoryDisk, Opened, Storage, StorageError},
};
use bytes::Bytes;
use std::{
    panic::{AssertUnwindSafe, catch_unwind},
    sync::Arc,
};
use tempfile::TempDir;

/// A location that can contain a store.
trait Location {
    fn create(&self, identity: &Identity, founding: &Durable) -> Result<Opened, StorageError>;
    fn open(&self) -> Result<Opened, StorageError>;
}

impl Location for MemoryDisk {
    fn create(&self, identity: &Identity, founding: &Durable) -> Result<Opened, StorageError> {
        self.create(identity, founding)
    }

    fn open(&self) -> Result<Opened, StorageError> {
        self.open()
    }
}

impl Location for TempDir {
    fn create(&self, identity: &Identity, founding: &Durable) -> Result<Opened, StorageError> {
        DiskStorage::create(self.path(), identity, founding)
    }

    fn open(&self) -> Result<Opened, StorageError> {
        DiskStorage::open(self.path())
    }
}

/// Runs a test for each kind of store.
fn everywhere(test: impl Fn(&dyn Location)) {
    test(&MemoryDisk::new());
    test(&tempfile::tempdir().unwrap());
}

fn create(location: &dyn Location) -> Box<dyn Storage> {
    location.create(&identity(), &Durable::default()).unwrap().storage
}

fn submit(storage: &mut dyn Storage, id: u64, write: Write) {
    storage.submit(WriteId(id), write);
}

#[test]
fn a_new_store_contains_its_founding_state() {
    everywhere(|location| {
        let founding = Durable {
            ballot: Ballot { term: Term(1), vote: Some(NodeId(7)) },
            snapshot: Some(Arc::new(snapshot(1, 8))),
            base: LogPosition { term: Term(1), index: LogIndex(6) },
            log: vec![entry(1, 7), entry(1, 8), entry(1, 9)],
            commit: LogIndex(8),
            session: Some(LogIndex(7)),
            outbox: [(Serial(4), Bytes::from_static(b"draw"))].into(),
            last_serial: Serial(4),
        };
        let identity = identity();
        let created = location.create(&identity, &founding).unwrap();
        assert_eq!((&created.identity, &created.durable), (&identity, &founding));
        drop(created);
        let opened = location.open().unwrap();
        assert_eq!((&opened.identity, &opened.durable), (&identity, &founding));
    });
}

#[test]
fn all_writes_survive_a_restart() {
    everywhere(|location| {
        let (mut storage, mut diary) = (create(location), Diary::default());
        for _ in 0..300 {
            let (id, write) = diary.next();
            storage.submit(id, write);
        }
        wait_for(&mut *storage, WriteId(300));
        drop(storage);
        assert_eq!(location.open().unwrap().durable, Diary::after(300).0);
    });
}

#[test]
fn writing_continues_after_a_restart() {
    everywhere(|location| {
        drop(create(location));
        for restart in 1..=5 {
            let (durable, mut diary) = Diary::after((restart - 1) * 20);
            let mut opened = location.open().unwrap();
            assert_eq!(opened.durable, durable);
            while diary.written < restart * 20 {
                let (id, write) = diary.next();
                opened.storage.submit(id, write);
            }
        }
        assert_eq!(location.open().unwrap().durable, Diary::after(100).0);
    });
}

#[test]
fn writes_complete_in_order_and_once() {
    everywhere(|location| {
        let mut storage = create(location);
        assert_eq!(storage.poll().unwrap(), None);
        let (mut diary, mut seen) = (Diary::default(), None);
        for _ in 0..50 {
            let (id, write) = diary.next();
            storage.submit(id, write);
            if let Some(id) = storage.poll().unwrap() {
                assert!(seen < Some(id));
                seen = Some(id);
            }
        }
        if seen < Some(WriteId(50)) {
            wait_for(&mut *storage, WriteId(50));
        }
        assert_eq!(storage.poll().unwrap(), None);
    });
}

#[test]
fn a_write_can_replace_the_end_of_the_log() {
    everywhere(|location| {
        let mut storage = create(location);
        submit(&mut *storage, 1, Write { entries: (1..=9).map(|index| entry(1, index)).collect(), ..Write::default() });
        let write = Write {
            truncate_from: Some(LogIndex(4)),
            entries: vec![entry(2, 4), entry(2, 5)].into(),
            ..Write::default()
        };
        submit(&mut *storage, 2, write);
        drop(storage);
        let log = location.open().unwrap().durable.log;
        assert_eq!(log, [entry(1, 1), entry(1, 2), entry(1, 3), entry(2, 4), entry(2, 5)]);
    });
}

#[test]
fn settled_commands_are_removed_but_their_serials_are_not_reused() {
    everywhere(|location| {
        let mut storage = create(location);
        let bodies = (1..=3).map(|serial| (Serial(serial), Bytes::from_static(b"draw"))).collect();
        submit(&mut *storage, 1, Write { outbox_put: bodies, ..Write::default() });
        submit(&mut *storage, 2, Write { outbox_settled: Some(Serial(3)), ..Write::default() });
        drop(storage);
        let durable = location.open().unwrap().durable;
        assert!(durable.outbox.is_empty());
        assert_eq!(durable.last_serial, Serial(3));
    });
}

#[test]
fn a_commit_index_alone_completes_and_survives_a_clean_close() {
    everywhere(|location| {
        let mut storage = create(location);
        submit(&mut *storage, 1, Write { entries: vec![entry(1, 1)].into(), ..Write::default() });
        submit(&mut *storage, 2, Write { commit: Some(LogIndex(1)), ..Write::default() });
        wait_for(&mut *storage, WriteId(2));
        drop(storage);
        assert_eq!(location.open().unwrap().durable.commit, LogIndex(1));
    });
}

#[test]
fn an_empty_write_completes() {
    everywhere(|location| {
        let mut storage = create(location);
        submit(&mut *storage, 1, Write::default());
        wait_for(&mut *storage, WriteId(1));
    });
}

#[test]
fn a_changed_invitation_is_stored() {
    everywhere(|location| {
        let mut opened = location.create(&identity(), &Durable::default()).unwrap();
        let moved = opened.identity.invitation.clone().with_rendezvous(["wss://elsewhere.example"]).unwrap();
        opened.storage.set_invitation(&moved);
        drop(opened);
        assert_eq!(location.open().unwrap().identity.invitation, moved);
    });
}

#[test]
fn a_store_cannot_be_overwritten_or_opened_by_two_owners() {
    everywhere(|location| {
        assert!(matches!(location.open(), Err(StorageError::NotFound { .. })));
        let storage = create(location);
        assert!(matches!(location.open(), Err(StorageError::InUse { .. })));
        drop(storage);
        assert!(matches!(location.create(&identity(), &Durable::default()), Err(StorageError::Occupied { .. })));
        drop(location.open().unwrap());
        drop(location.open().unwrap());
    });
}

#[test]
fn a_write_that_contradicts_earlier_ones_panics() {
    let outbox_put = |serial| vec![(Serial(serial), Bytes::new())];
    let contradictions = [
        Write { entries: vec![entry(1, 3)].into(), ..Write::default() },
        Write { commit: Some(LogIndex(2)), ..Write::default() },
        Write { truncate_from: Some(LogIndex(1)), ..Write::default() },
        Write { outbox_put: outbox_put(1), ..Write::default() },
    ];
    everywhere(|location| {
        let mut storage = create(location);
        let write = Write {
            entries: vec![entry(1, 1)].into(),
            commit: Some(LogIndex(1)),
            outbox_put: outbox_put(1),
            ..Write::default()
        };
        submit(&mut *storage, 1, write);
        for (id, write) in (2..).zip(contradictions.clone()) {
            let submitted = catch_unwind(AssertUnwindSafe(|| submit(&mut *storage, id, write.clone())));
            assert!(submitted.is_err(), "{write:?}");
        }
    });
}

#[test]
fn held_writes_complete_on_request() {
    let disk = MemoryDisk::new();
    let mut storage = create(&disk);
    disk.hold();
    let mut diary = Diary::default();
    for _ in 0..3 {
        let (id, write) = diary.next();
        storage.submit(id, write);
    }
    assert_eq!((disk.waiting(), storage.poll().unwrap()), (3, None));
    disk.complete(2);
    assert_eq!(storage.poll().unwrap(), Some(WriteId(2)));
    disk.release();
    assert_eq!(storage.poll().unwrap(), Some(WriteId(3)));
}

#[test]
fn a_crash_loses_only_held_writes() {
    let disk = MemoryDisk::new();
    let mut stale = create(&disk);
    disk.hold();
    let mut diary = Diary::default();
    for _ in 0..3 {
        let (id, write) = diary.next();
        stale.submit(id, write);
    }
    disk.complete(2);
    disk.crash();
    let reopened = disk.open().unwrap();
    assert_eq!(reopened.durable, Diary::after(2).0);
    let (id, write) = diary.next();
    stale.submit(id, write);
    assert_eq!((disk.waiting(), stale.poll().unwrap()), (0, None));
    drop(stale);
    assert!(matches!(disk.open(), Err(StorageError::InUse { .. })));
}

#[test]
fn a_store_keeps_failing_after_a_failed_write() {
    let disk = MemoryDisk::new();
    let mut storage = create(&disk);
    disk.fail();
    submit(&mut *storage, 1, Write { entries: vec![entry(1, 1)].into(), ..Write::default() });
    for _ in 0..2 {
        assert!(matches!(storage.poll(), Err(StorageError::Io { .. })));
    }
    drop(storage);
    assert_eq!(disk.open().unwrap().durable, Durable::default());
}

#[test]
fn the_shelf_outlasts_a_snapshot_and_a_replacement_with_another_key() {
    everywhere(|location| {
        let (mut storage, large) = (create(location), Bytes::from(vec![7; 3_000_000]));
        for (number, item) in [(0, Some("old".into())), (1, Some("gone".into())), (u32::MAX, Some(large.clone()))] {
            storage.shelve(number, item);
        }
        let (key, snapshot) = (ed25519_dalek::SigningKey::from_bytes(&[9; 32]), Arc::new(snapshot(1, 8)));
        let (ballot, base) = (Ballot { term: Term(1), vote: None }, snapshot.position);
        let durable = Durable { ballot, snapshot: Some(snapshot), base, commit: base.index, ..Durable::default() };
        storage.replace_node(WriteId(1), &key, &durable).unwrap();
        storage.shelve(0, Some("new".into()));
        storage.shelve(1, None);
        drop(storage);
        let mut opened = location.open().unwrap();
        assert!(opened.storage.take_shelf() == [(0, "new".into()), (u32::MAX, large)].into());
        assert_eq!((&opened.identity.key, &opened.durable), (&key, &durable));
    });
}
