//! Rooms that the host keeps alive: it joins each as a witness, which votes and stores what the other members commit,
//! but doesn't need the game's code.
//!
//! All rooms are entities of one app without a window. Its thread sleeps until a room has something to report. Each
//! room has its own threads for consensus, links and the disk.

use crate::{Failure, settings::RoomToKeep};
use bevy_app::{App, AppExit};
use bevy_ecs::prelude::*;
use bevy_quorum::{
    prelude::{AppWaker, QuorumPlugins, Role, Room, RoomState},
    room::RoomError,
};
use serde::Serialize;
use std::{
    io,
    path::PathBuf,
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicBool, Ordering},
        mpsc::{Receiver, SyncSender, sync_channel},
    },
    task::{Wake, Waker},
    thread::{self, JoinHandle},
};

/// The status of a kept room.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct KeptRoom {
    /// The room's cluster. It also names its folder, unless the room has been upgraded.
    pub name: String,
    /// How far the host has joined the room.
    pub state: State,
    /// Whether the host leads the room, which it does only while no player can.
    pub leads: bool,
    /// The number of voters.
    pub voters: usize,
    /// The commit index.
    pub commit: u64,
    /// The last log entry that the snapshot covers.
    pub snapshot: u64,
    /// The size of the log since the snapshot.
    pub log_bytes: usize,
    /// The number of pictures and files that the host is still downloading.
    pub downloads: usize,
    /// Why the room failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failure: Option<String>,
}

/// How far the host has joined a room.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum State {
    /// The host is opening the room's store.
    Opening,
    /// The host is waiting for a leader to add it.
    Joining,
    /// The host is a member.
    Open,
    /// The room can't continue here.
    Failed,
    /// The host has left the room.
    Closed,
}

impl KeptRoom {
    /// Returns the host's role in the room, for metrics.
    pub fn role(&self) -> &'static str {
        match (self.state, self.leads) {
            (State::Failed, _) => "failed",
            (State::Open, true) => "leader",
            (State::Open, false) => "follower",
            _ => "waiting",
        }
    }
}

/// The rooms that the host keeps. Dropping this leaves them.
pub struct KeptRooms {
    status: Arc<Mutex<Vec<KeptRoom>>>,
    waker: Arc<ThreadWaker>,
    thread: Option<JoinHandle<()>>,
}

/// The name and the folder of an entity's room.
#[derive(Component)]
struct Location {
    name: String,
    folder: PathBuf,
}

impl KeptRooms {
    /// Joins the rooms. Returns once their stores are open, which can be long before another member is connected.
    ///
    /// # Errors
    /// Returns an error if a store can't be opened.
    pub fn join(rooms: Vec<RoomToKeep>, stun: &[String]) -> Result<Self, Failure> {
        let (wake, wakes) = sync_channel(1);
        let waker = Arc::new(ThreadWaker { wake, stopping: AtomicBool::new(false) });
        let status = Arc::<Mutex<Vec<KeptRoom>>>::default();
        let (send_opened, opened) = sync_channel(1);
        let (thread_waker, thread_status, stun) = (waker.clone(), status.clone(), stun.to_vec());
        let run = move || run(rooms, &stun, &thread_waker, &wakes, &thread_status, &send_opened);
        let thread = thread::Builder::new().name("kept rooms".into()).spawn(run).map_err(Failure::Runtime)?;
        let kept = Self { status, waker, thread: Some(thread) };
        opened.recv().map_err(|_| Failure::Runtime(io::Error::other("the thread of kept rooms ended")))??;
        Ok(kept)
    }

    /// Returns the status of each room.
    pub fn status(&self) -> Vec<KeptRoom> {
        self.status.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

impl Drop for KeptRooms {
    /// Leaves the rooms: transfers leadership and flushes the stores.
    fn drop(&mut self) {
        self.waker.stop();
        if let Some(thread) = self.thread.take() {
            let _panicked = thread.join();
        }
    }
}

/// Wakes the app's thread. Several calls before it wakes count as one.
struct ThreadWaker {
    wake: SyncSender<()>,
    stopping: AtomicBool,
}

impl ThreadWaker {
    fn stop(self: &Arc<Self>) {
        self.stopping.store(true, Ordering::SeqCst);
        self.wake_by_ref();
    }

    fn is_stopping(&self) -> bool {
        self.stopping.load(Ordering::SeqCst)
    }
}

impl Wake for ThreadWaker {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        let _woken_already = self.wake.try_send(());
    }
}

/// Runs the app until the waker stops it. Sends one result as soon as all stores are open or one has failed.
fn run(
    rooms: Vec<RoomToKeep>,
    stun: &[String],
    waker: &Arc<ThreadWaker>,
    wakes: &Receiver<()>,
    status: &Mutex<Vec<KeptRoom>>,
    send_opened: &SyncSender<Result<(), Failure>>,
) {
    let mut app = App::new();
    app.add_plugins(QuorumPlugins).insert_resource(AppWaker::new(Waker::from(waker.clone())));
    for RoomToKeep { invitation, folder } in rooms {
        let room = Room::join(invitation.to_string()).store(&folder).ice_servers(stun).witness();
        app.world_mut().spawn((room, Location { name: invitation.cluster.to_string(), folder }));
    }
    let mut is_opening = true;
    loop {
        app.update();
        if is_opening && let Some(result) = opened(app.world_mut()) {
            is_opening = false;
            let _receiver_is_gone = send_opened.send(result);
        }
        update_status(app.world_mut(), status);
        if waker.is_stopping() {
            break;
        }
        let _ = wakes.recv();
    }
    app.world_mut().write_message(AppExit::Success);
    app.update();
    update_status(app.world_mut(), status);
}

/// Returns whether all stores could be opened, or `None` while one is still being opened.
fn opened(world: &mut World) -> Option<Result<(), Failure>> {
    let mut rooms = world.query::<(&Room, &RoomState, &Location)>();
    let failed = rooms.iter(world).find_map(|(_, state, location)| match state {
        RoomState::Failed(error) => Some(Failure::Keep { folder: location.folder.clone(), error: error.clone() }),
        _ => None,
    });
    if let Some(failure) = failed {
        return Some(Err(failure));
    }
    rooms.iter(world).all(|(room, ..)| room.status().node.is_some()).then_some(Ok(()))
}

/// Publishes the status of the rooms and logs new failures.
fn update_status(world: &mut World, status: &Mutex<Vec<KeptRoom>>) {
    let mut rooms = world.query::<(&Room, &RoomState, &Location)>();
    let current: Vec<_> = rooms.iter(world).map(|(room, state, location)| describe(room, state, location)).collect();
    let mut status = status.lock().unwrap_or_else(PoisonError::into_inner);
    for room in &current {
        let is_logged = status.iter().any(|last| last.name == room.name && last.failure == room.failure);
        if let (Some(failure), false) = (&room.failure, is_logged) {
            tracing::error!("can't keep the room {}: {failure}", room.name);
        }
    }
    *status = current;
}

fn describe(room: &Room, state: &RoomState, location: &Location) -> KeptRoom {
    let status = room.status();
    let failure = |error: &RoomError| Some(error.to_string());
    let (state, failure) = match state {
        RoomState::Opening => (State::Opening, None),
        RoomState::Joining => (State::Joining, None),
        RoomState::Open => (State::Open, None),
        RoomState::Failed(error) => (State::Failed, failure(error)),
        RoomState::Closed => (State::Closed, None),
    };
    KeptRoom {
        name: location.name.clone(),
        state,
        leads: status.role == Role::Leader,
        voters: status.voters.len(),
        commit: status.commit.0,
        snapshot: status.snapshot.0,
        log_bytes: status.log_bytes,
        downloads: room.downloads().len(),
        failure,
    }
}
