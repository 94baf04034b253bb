//! Rooms with their own threads and on-disk stores: leaving and re-entering them, several in one app, and exiting.

use bevy_app::{App, AppExit, Last};
use bevy_ecs::prelude::*;
use bevy_quorum::prelude::*;
use serde::{Deserialize, Serialize};
use std::{
    path::Path,
    sync::{
        Arc,
        mpsc::{Receiver, RecvTimeoutError, Sender, channel},
    },
    task::{Wake, Waker},
    time::{Duration, Instant},
};

/// Far longer than any step takes. Only a failed test waits this long.
const TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Serialize, Deserialize, Clone, Debug, PartialEq)]
struct Note(u32);

impl Portable for Note {
    const NAME: &'static str = "note";
}

#[derive(Resource, Default)]
struct Seen {
    notes: Vec<(Entity, u32)>,
    settled: Vec<(Entity, Outcome)>,
    proposals: Vec<(Entity, Proposal)>,
}

/// Sends a message for every wake-up.
struct ChannelWaker(Sender<()>);

impl Wake for ChannelWaker {
    fn wake(self: Arc<Self>) {
        // The receiver is gone once the test ends.
        let _ = self.0.send(());
    }
}

fn record_note(note: On<Committed<Note>>, mut seen: ResMut<Seen>) {
    seen.notes.push((note.room, note.value.0));
}

fn app() -> (App, Receiver<()>) {
    let (sender, wakeups) = channel();
    let mut app = App::new();
    app.add_plugins(QuorumPlugins)
        .insert_resource(AppWaker::new(Waker::from(Arc::new(ChannelWaker(sender)))))
        .init_resource::<Seen>()
        .add_command(|_: In<Decided<Note>>| Ok(()))
        .add_observer(record_note)
        .add_observer(|settled: On<Settled>, mut seen: ResMut<Seen>| {
            seen.settled.push((settled.room, settled.outcome.clone()));
            seen.proposals.push((settled.room, settled.proposal));
        });
    (app, wakeups)
}

/// Opens a room with only one member, because there is no signaling server at its address.
fn open(folder: &Path) -> Room {
    Room::open("ws://127.0.0.1:9").store(folder)
}

/// Updates the app at every wake-up until `condition` is met.
fn run_until(app: &mut App, wakeups: &Receiver<()>, mut condition: impl FnMut(&mut World) -> bool) {
    let start = Instant::now();
    loop {
        app.update();
        if condition(app.world_mut()) {
            return;
        }
        assert!(start.elapsed() < TIMEOUT, "the condition was not met within {TIMEOUT:?}");
        match wakeups.recv_timeout(Duration::from_secs(1)) {
            Ok(()) | Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => panic!("the app keeps its waker"),
        }
    }
}

fn state(world: &World, room: Entity) -> &RoomState {
    world.get::<RoomState>(room).unwrap()
}

fn is_open(world: &World, room: Entity) -> bool {
    assert!(!matches!(state(world, room), RoomState::Failed(_)), "{:?}", state(world, room));
    matches!(state(world, room), RoomState::Open)
}

fn propose(app: &App, room: Entity, number: u32) -> Proposal {
    app.world().get::<Room>(room).unwrap().propose(&Note(number)).unwrap()
}

#[test]
fn commands_proposed_while_the_store_opens_are_applied() {
    let folder = tempfile::tempdir().unwrap();
    let (mut app, wakeups) = app();
    let room = app.world_mut().spawn(open(folder.path())).id();
    propose(&app, room, 1);
    propose(&app, room, 2);
    run_until(&mut app, &wakeups, |world| world.resource::<Seen>().settled.len() == 2);
    assert_eq!(app.world().resource::<Seen>().notes, [(room, 1), (room, 2)]);
}

#[test]
fn commands_proposed_to_a_room_that_fails_to_open_are_settled_as_undecided() {
    let folder = tempfile::tempdir().unwrap();
    let (mut app, wakeups) = app();
    let room = app.world_mut().spawn(Room::resume(folder.path().join("nothing"))).id();
    // The room may already have failed. Then it doesn't accept the command.
    let _ = app.world().get::<Room>(room).unwrap().propose(&Note(1));
    run_until(&mut app, &wakeups, |world| matches!(state(world, room), RoomState::Failed(_)));
    let settled = &app.world().resource::<Seen>().settled;
    assert!(settled.iter().all(|it| *it == (room, Outcome::Undecided)), "{settled:?}");
    assert_eq!(settled.len(), app.world().get::<Room>(room).unwrap().status().pending);
}

#[test]
fn a_blob_that_cannot_be_written_fails_the_room_before_its_command_is_stored() {
    let folder = tempfile::tempdir().unwrap();
    let (mut app, wakeups) = app();
    let obstacle = folder.path().join("blobs");
    std::fs::write(&obstacle, "").unwrap();
    let room = app.world_mut().spawn(open(folder.path())).id();
    run_until(&mut app, &wakeups, |world| is_open(world, room));
    app.world().get::<Room>(room).unwrap().add_blob("a picture", "png").unwrap();
    propose(&app, room, 1);
    run_until(&mut app, &wakeups, |world| matches!(state(world, room), RoomState::Failed(RoomError::Storage(_))));
    app.world_mut().despawn(room);

    std::fs::remove_file(obstacle).unwrap();
    let room = app.world_mut().spawn(Room::resume(folder.path())).id();
    run_until(&mut app, &wakeups, |world| is_open(world, room));
    app.world().get::<Room>(room).unwrap().add_blob("another picture", "png").unwrap();
    propose(&app, room, 2);
    run_until(&mut app, &wakeups, |world| !world.resource::<Seen>().notes.is_empty());
    assert_eq!(app.world().resource::<Seen>().notes, [(room, 2)]);
    let files = std::fs::read_dir(folder.path().join("blobs")).unwrap();
    assert!(files.map(|file| std::fs::read(file.unwrap().path()).unwrap()).any(|bytes| bytes == b"another picture"));
}

#[test]
fn a_room_that_was_just_left_can_be_entered_again() {
    let folder = tempfile::tempdir().unwrap();
    let (mut app, wakeups) = app();
    for number in 0..3 {
        let room = if number == 0 { open(folder.path()) } else { Room::resume(folder.path()) };
        let room = app.world_mut().spawn(room).id();
        // The last room's note may be restored, and be settled first.
        let proposal = propose(&app, room, number);
        run_until(&mut app, &wakeups, |world| {
            is_open(world, room) && world.resource::<Seen>().proposals.contains(&(room, proposal))
        });
        app.world_mut().despawn(room);
    }
    let last: Vec<_> = app.world().resource::<Seen>().notes.iter().rev().take(3).map(|(_, number)| *number).collect();
    assert_eq!(last, [2, 1, 0], "each room applied the earlier notes again");
}

#[test]
fn a_room_can_replace_another_on_the_same_entity() {
    let (folder, other) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (mut app, wakeups) = app();
    let room = app.world_mut().spawn(Room::join("no invitation")).id();
    assert!(matches!(state(app.world(), room), RoomState::Failed(_)));
    for folder in [&folder, &other] {
        app.world_mut().entity_mut(room).insert(open(folder.path()));
        propose(&app, room, 7);
        let settled = app.world().resource::<Seen>().settled.len() + 1;
        run_until(&mut app, &wakeups, |world| {
            is_open(world, room) && world.resource::<Seen>().settled.len() == settled
        });
    }
}

#[test]
fn two_rooms_in_one_app_keep_their_commands_apart() {
    let (one, two) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (mut app, wakeups) = app();
    let rooms = [&one, &two].map(|folder| app.world_mut().spawn(open(folder.path())).id());
    for number in 0..20 {
        propose(&app, rooms[number as usize % 2], number);
    }
    run_until(&mut app, &wakeups, |world| world.resource::<Seen>().settled.len() == 20);
    for (parity, room) in rooms.into_iter().enumerate() {
        let notes = app.world().resource::<Seen>().notes.iter().filter(|(it, _)| *it == room);
        let numbers: Vec<_> = notes.map(|(_, number)| *number as usize).collect();
        assert_eq!(numbers, (0..20).filter(|number| number % 2 == parity).collect::<Vec<_>>());
    }
}

#[test]
fn the_store_is_flushed_before_the_app_exits() {
    let folder = tempfile::tempdir().unwrap();
    let (mut app, wakeups) = app();
    let room = app.world_mut().spawn(open(folder.path())).id();
    run_until(&mut app, &wakeups, |world| is_open(world, room));
    propose(&app, room, 5);
    // Bevy exits this late in the frame after the last window is closed.
    let close_window = |_: &mut World| {};
    let exit = |mut exit: MessageWriter<AppExit>| _ = exit.write(AppExit::Success);
    app.add_systems(Last, (close_window, exit).chain()).update();
    let opened = bevy_quorum::storage::DiskStorage::open(folder.path()).unwrap();
    let is_stored = opened.durable.outbox.values().any(|command| command.ends_with(b"note\0\0\x05"));
    assert!(is_stored, "the proposal is stored: {:?}", opened.durable);
}

#[test]
fn a_returning_member_stores_the_new_address_of_its_invitation() {
    let folder = tempfile::tempdir().unwrap();
    let (mut app, wakeups) = app();
    let room = app.world_mut().spawn(open(folder.path())).id();
    run_until(&mut app, &wakeups, |world| is_open(world, room));
    let invitation = app.world().get::<Room>(room).unwrap().invitation().unwrap().clone();
    app.world_mut().despawn(room);
    let moved = invitation.with_rendezvous(["ws://127.0.0.1:10"]).unwrap();
    let viewing = moved.clone().with_permission(Permission::Viewer).unwrap();
    for entrance in [Room::join(viewing.to_string()).store(folder.path()), Room::resume(folder.path())] {
        let room = app.world_mut().spawn(entrance).id();
        run_until(&mut app, &wakeups, |world| is_open(world, room));
        assert_eq!(app.world().get::<Room>(room).unwrap().invitation(), Some(&moved), "and it can still edit");
        app.world_mut().despawn(room);
    }
}
