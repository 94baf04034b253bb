//! Entering a room: what works immediately, and what the errors and the log say.

use crate::log::Log;
use bevy::log::tracing_subscriber::{self, EnvFilter, layer::SubscriberExt};
use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{LOG_FILTER, prelude::*};
use serde::{Deserialize, Serialize};
use std::{
    path::Path,
    sync::{
        Arc,
        mpsc::{Receiver, Sender, channel},
    },
    task::{Wake, Waker},
    time::{Duration, Instant},
};
use tracing::Level;

/// Nothing takes this long, except in a failing test.
const TIMEOUT: Duration = Duration::from_secs(30);
/// An address without a signaling server.
const NOWHERE: &str = "ws://127.0.0.1:9";

#[derive(Serialize, Deserialize)]
struct Note(u32);

impl Portable for Note {
    const NAME: &'static str = "note";
}

/// A command that the game has forgotten to register.
#[derive(Serialize, Deserialize)]
struct Forgotten;

impl Portable for Forgotten {
    const NAME: &'static str = "forgotten";
}

/// A shared entity for each note.
#[derive(Component, Serialize, Deserialize)]
struct Sheet(u32);

impl Portable for Sheet {
    const NAME: &'static str = "sheet";
}

#[derive(Resource, Default)]
struct Notes(Vec<u32>);

fn record_note(note: On<Committed<Note>>, mut notes: ResMut<Notes>) {
    notes.0.push(note.value.0);
}

struct WakeTest(Sender<()>);

impl Wake for WakeTest {
    fn wake(self: Arc<Self>) {
        let _ = self.0.send(());
    }
}

/// A running app with one room.
struct Player {
    app: App,
    room: Entity,
    wake_ups: Receiver<()>,
}

impl Player {
    fn enter(room: Room) -> Self {
        let (wake, wake_ups) = channel();
        let mut app = App::new();
        app.add_plugins(QuorumPlugins)
            .insert_resource(AppWaker::new(Waker::from(Arc::new(WakeTest(wake)))))
            .init_resource::<Notes>()
            .replicate::<Sheet>()
            .add_command(|note: In<Decided<Note>>, mut room: RoomCommands| {
                room.spawn(Sheet(note.value.0));
                Ok(())
            })
            .add_observer(record_note);
        let room = app.world_mut().spawn(room).id();
        Self { app, room, wake_ups }
    }

    fn run_until(&mut self, condition: impl Fn(&World, Entity) -> bool) {
        let start = Instant::now();
        loop {
            self.app.update();
            if condition(self.app.world(), self.room) {
                return;
            }
            assert!(start.elapsed() < TIMEOUT, "{:?}", self.app.world().get::<RoomState>(self.room));
            let _ = self.wake_ups.recv_timeout(Duration::from_secs(1));
        }
    }

    fn room(&self) -> &Room {
        self.app.world().get(self.room).unwrap()
    }

    fn leave(mut self) {
        self.app.world_mut().despawn(self.room);
    }
}

fn resume_or_open(folder: &Path) -> Player {
    let mut player = Player::enter(Room::open(NOWHERE).or_resume(folder));
    player.run_until(|world, room| matches!(world.get(room), Some(RoomState::Open)));
    player
}

#[test]
fn the_same_call_opens_a_room_and_resumes_it() {
    let folder = tempfile::tempdir().unwrap();
    let mut first = resume_or_open(folder.path());
    first.room().propose(&Note(7)).unwrap();
    first.run_until(|world, _| world.resource::<Notes>().0 == [7]);
    let invitation = first.room().invitation().unwrap().clone();
    first.leave();

    let mut second = resume_or_open(folder.path());
    second.run_until(|world, _| world.resource::<Notes>().0 == [7]);
    assert_eq!(second.room().invitation(), Some(&invitation));
    second.leave();

    let mut moved = Player::enter(Room::open("ws://127.0.0.1:10").or_resume(folder.path()));
    moved.run_until(|world, room| matches!(world.get(room), Some(RoomState::Open)));
    let moved = moved.room().invitation().unwrap().clone();
    assert_eq!(
        (moved.cluster, moved.rendezvous()),
        (invitation.cluster, &[NOWHERE.into(), "ws://127.0.0.1:10".into()][..])
    );
}

#[test]
fn opening_a_new_room_never_replaces_a_stored_one() {
    let folder = tempfile::tempdir().unwrap();
    resume_or_open(folder.path()).leave();
    let mut second = Player::enter(Room::open(NOWHERE).store(folder.path()));
    second.run_until(|world, room| matches!(world.get(room), Some(RoomState::Failed(_))));
}

#[test]
fn a_room_that_is_not_spawned_is_not_ready() {
    let room = Room::open(NOWHERE);
    assert_eq!(room.propose(&Note(1)), Err(ProposeError::NotReady));
    assert_eq!(room.read(), Err(ReadError::NotReady));
    assert_eq!(room.whisper(&Note(1)), Err(WhisperError::NotReady));
    let failed = Player::enter(Room::join("no invitation"));
    assert_eq!(failed.room().propose(&Note(1)), Err(ProposeError::Closed));
}

#[test]
fn the_log_says_once_why_a_room_fails() {
    Log::start();
    let mut player = Player::enter(Room::join("http://example.com/#no-invitation"));
    for _ in 0..10 {
        player.app.update();
    }
    let RoomState::Failed(error) = player.app.world().get(player.room).unwrap() else { panic!("it didn't fail") };
    let lines = Log::lines_with(&error.to_string());
    assert!(lines.len() == 1 && lines[0].starts_with("ERROR"), "{lines:?}");
}

#[test]
fn the_log_says_once_that_the_signaling_server_is_unreachable() {
    Log::start();
    let address = "ws://127.0.0.1:11";
    let mut player = Player::enter(Room::open(address));
    player.run_until(|_, _| Log::lines_with(address).iter().any(|line| !line.starts_with("DEBUG")));
    for number in 0..10 {
        player.room().propose(&Note(number)).unwrap();
        player.run_until(|world, _| world.resource::<Notes>().0.len() as u32 == number + 1);
    }
    let mut lines = Log::lines_with(address);
    lines.retain(|line| !line.starts_with("DEBUG"));
    assert!(lines.len() == 1 && lines[0].starts_with("WARN"), "{lines:?}");
}

#[test]
fn the_log_names_a_command_without_a_handler() {
    Log::start();
    let mut player = Player::enter(Room::open(NOWHERE));
    player.run_until(|world, room| matches!(world.get(room), Some(RoomState::Open)));
    player.room().propose(&Forgotten).unwrap();
    player.run_until(|_, _| !Log::lines_with("`forgotten`").is_empty());
    assert!(Log::lines_with("`forgotten`")[0].starts_with("ERROR"));
}

#[cfg(debug_assertions)]
#[test]
fn the_log_says_once_that_a_system_has_changed_shared_state() {
    Log::start();
    let mut player = Player::enter(Room::open(NOWHERE));
    player.run_until(|world, room| matches!(world.get(room), Some(RoomState::Open)));
    for number in 0..3 {
        player.room().propose(&Note(number)).unwrap();
        player.run_until(|world, _| world.resource::<Notes>().0.len() as u32 == number + 1);
        player.app.update();
    }
    assert_eq!(Log::lines_with("`sheet`"), Vec::<String>::new(), "commands may change it");
    player.app.add_systems(bevy_app::Update, |mut sheets: Query<&mut Sheet>| {
        sheets.iter_mut().for_each(|mut sheet| sheet.0 += 1);
    });
    (0..5).for_each(|_| player.app.update());
    let lines = Log::lines_with("`sheet`");
    assert!(lines.len() == 1 && lines[0].contains("propose a command"), "{lines:?}");
}

#[test]
fn the_log_filter_hides_only_the_noise_of_webrtc() {
    let filter: EnvFilter = format!("info,{LOG_FILTER}").parse().unwrap();
    tracing::subscriber::with_default(tracing_subscriber::registry().with(filter), || {
        assert!(!tracing::enabled!(target: "rtc_ice::agent", Level::WARN));
        assert!(!tracing::enabled!(target: "rtc::peer_connection::internal", Level::INFO));
        assert!(tracing::enabled!(target: "rtc_ice::agent", Level::ERROR));
        assert!(tracing::enabled!(target: "bevy_quorum::replicate::log", Level::INFO));
        assert!(tracing::enabled!(target: "my_game", Level::INFO));
    });
}
