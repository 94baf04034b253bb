//! Stories about browser stores.

use super::{
    rooms::{Diary, identity},
    show::show,
};
use bevy_quorum::{
    raft::{Ballot, Durable, LogIndex, LogPosition, NodeId, Serial, Term, WriteId},
    storage::{BrowserPlace, Storage, StorageError},
};
use bytes::Bytes;
use std::{future::poll_fn, sync::Arc, task::Poll, time::Duration};

/// The name of the store that several pages open in turn.
const SHARED: &str = "kept";
/// The number of writes in flight. When the page is killed, there are some in every state, and the store may be halfway
/// through writing a group of them.
const IN_FLIGHT: u64 = 40;

/// Returns the name of a new store.
fn unique_name() -> String {
    format!("store {}", js_sys::Math::random())
}

async fn place(name: &str) -> BrowserPlace {
    BrowserPlace::take(name, Duration::from_secs(5)).await.unwrap()
}

/// Waits until the write `id` is durable. Returns the last durable write.
async fn durable(storage: &mut dyn Storage, id: WriteId) -> Result<WriteId, StorageError> {
    poll_fn(|context| {
        storage.wake(context.waker().clone());
        match storage.poll() {
            Ok(Some(done)) if done >= id => Poll::Ready(Ok(done)),
            Ok(_) => Poll::Pending,
            Err(error) => Poll::Ready(Err(error)),
        }
    })
    .await
}

/// Runs the story with this name.
pub async fn run(name: &str) {
    match name {
        "conformance" => conformance().await,
        "write" => write_until_the_page_closes().await,
        "check" => check().await,
        "hold" => hold().await,
        "try" => try_to_open().await,
        "fill" => fill().await,
        other => panic!("there is no story {other:?}"),
    }
}

/// Checks what every kind of store must do.
async fn conformance() {
    a_new_store_has_its_initial_state().await;
    every_write_survives_a_restart().await;
    writing_continues_after_a_restart().await;
    a_room_exists_only_where_one_was_created().await;
    a_store_is_open_only_once().await;
}

async fn a_new_store_has_its_initial_state() {
    let name = unique_name();
    let initial = Durable {
        ballot: Ballot { term: Term(1), vote: Some(NodeId(7)) },
        snapshot: Some(Arc::new(super::rooms::snapshot(1, 8))),
        base: LogPosition { term: Term(1), index: LogIndex(6) },
        log: [7, 8, 9].map(|index| super::rooms::entry(1, index)).into(),
        commit: LogIndex(8),
        session: Some(LogIndex(7)),
        outbox: [(Serial(4), Bytes::from_static(b"draw"))].into(),
        last_serial: Serial(4),
    };
    let identity = identity();
    let created = place(&name).await.create(&identity, &initial).await.unwrap();
    assert_eq!((&created.identity, &created.durable), (&identity, &initial));
    drop(created);
    let opened = place(&name).await.open().unwrap();
    assert_eq!((&opened.identity, &opened.durable), (&identity, &initial));
}

async fn every_write_survives_a_restart() {
    let name = unique_name();
    let mut opened = place(&name).await.create(&identity(), &Durable::default()).await.unwrap();
    let mut diary = Diary::default();
    for _ in 0..300 {
        let (id, write) = diary.next();
        opened.storage.submit(id, write);
    }
    assert_eq!(durable(&mut *opened.storage, WriteId(300)).await.unwrap(), WriteId(300));
    drop(opened);
    assert_eq!(place(&name).await.open().unwrap().durable, Diary::after(300).0);
}

async fn writing_continues_after_a_restart() {
    let name = unique_name();
    drop(place(&name).await.create(&identity(), &Durable::default()).await.unwrap());
    for restart in 1..=5 {
        let (expected, mut diary) = Diary::after((restart - 1) * 20);
        let mut opened = place(&name).await.open().unwrap();
        assert_eq!(opened.durable, expected);
        while diary.written < restart * 20 {
            let (id, write) = diary.next();
            opened.storage.submit(id, write);
        }
    }
    assert_eq!(place(&name).await.open().unwrap().durable, Diary::after(100).0);
}

async fn a_room_exists_only_where_one_was_created() {
    let name = unique_name();
    assert!(!place(&name).await.holds_a_room());
    assert!(matches!(place(&name).await.open(), Err(StorageError::NotFound { .. })));
    drop(place(&name).await.create(&identity(), &Durable::default()).await.unwrap());
    let again = place(&name).await.create(&identity(), &Durable::default()).await;
    assert!(matches!(again, Err(StorageError::Occupied { .. })));
}

async fn a_store_is_open_only_once() {
    let name = unique_name();
    let opened = place(&name).await.create(&identity(), &Durable::default()).await.unwrap();
    let second = BrowserPlace::take(&name, Duration::ZERO).await;
    assert!(matches!(second, Err(StorageError::InUse { .. })));
    drop(opened);
    drop(place(&name).await);
}

/// Writes until the page is closed and shows the last durable write.
async fn write_until_the_page_closes() {
    let place = place(SHARED).await;
    let mut opened = if place.holds_a_room() {
        place.open().unwrap()
    } else {
        place.create(&identity(), &Durable::default()).await.unwrap()
    };
    let (expected, mut diary) = Diary::after(opened.durable.ballot.term.0);
    assert_eq!(opened.durable, expected);
    let mut done = WriteId(diary.written);
    loop {
        let (id, write) = diary.next();
        opened.storage.submit(id, write);
        let due = WriteId(id.0.saturating_sub(IN_FLIGHT));
        if due > done {
            done = durable(&mut *opened.storage, due).await.unwrap();
            show("reached", done);
        }
    }
}

/// Checks that the store's state matches its first N writes, and shows N.
async fn check() {
    let stored = place(SHARED).await.open().unwrap().durable;
    let Term(written) = stored.ballot.term;
    assert_eq!(stored, Diary::after(written).0);
    // The store is free again once its unfinished writes are done.
    drop(place(SHARED).await);
    show("written", written);
}

/// Keeps the store open until the page is closed.
async fn hold() {
    let place = place(SHARED).await;
    show("held", "yes");
    std::future::pending::<()>().await;
    drop(place);
}

/// Shows the error from opening a store that another page has open.
async fn try_to_open() {
    match BrowserPlace::take(SHARED, Duration::ZERO).await {
        Ok(_) => panic!("two pages hold the same store"),
        Err(error) => show("failure", error),
    }
}

/// Writes until the browser has no space left and shows the store's error.
async fn fill() {
    let name = unique_name();
    let mut opened = place(&name).await.create(&identity(), &Durable::default()).await.unwrap();
    let mut diary = Diary::default();
    let error = loop {
        let (id, write) = diary.next();
        opened.storage.submit(id, write);
        if let Err(error) = durable(&mut *opened.storage, id).await {
            break error;
        }
    };
    assert!(opened.storage.poll().is_err(), "a failed store keeps failing");
    show("failure", error);
}
