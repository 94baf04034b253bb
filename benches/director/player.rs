//! One player's process. It presses keys, and prints how long each takes until the director's answer is in its world.

use super::turn;
use bevy::{prelude::*, time::TimePlugin};
use bevy_quorum::{game::*, prelude::*};
use std::{
    io::{self, BufRead},
    process,
    sync::atomic::{AtomicBool, Ordering},
    thread,
    time::{Duration, Instant, SystemTime},
};

/// The first argument of such a process.
pub const MARK: &str = "--player";
/// The lines that such a process understands on its standard input.
pub const CRASH_IF_DIRECTING: &str = "crash if directing";
pub const DESPAWN_FORMER_ANSWERS: &str = "despawn former answers";
const FRAME: Duration = Duration::from_nanos(16_666_667);
const FRAMES_PER_KEY: u32 = 13;

static IS_DIRECTING: AtomicBool = AtomicBool::new(false);
static DESPAWNS_FORMER_ANSWERS: AtomicBool = AtomicBool::new(false);

#[derive(Message, Reflect, Clone, Copy)]
struct Key {
    process: u32,
    pressed: f64,
}

/// The entity with which the rules answer a key.
#[derive(Component, Reflect)]
struct Answer(Key);

/// Arguments: a signaling server or an invitation, the TURN server, and the store's folder.
pub fn run(arguments: &[String]) -> ! {
    let [target, server, store] = arguments else { panic!("{MARK} takes three arguments") };
    thread::spawn(obey_parent);
    let mut app = App::new();
    app.add_plugins((TimePlugin, QuorumPlugins))
        .sync::<Answer>()
        .add_player_message::<Key>()
        .add_systems(Update, (press, answer, print_takeover.run_if(is_director), print_entry))
        .add_systems(PostUpdate, print_answers);
    let room = if target.starts_with("ws") { Room::open(target) } else { Room::join(target) };
    let relay = IceServer::relay(server, turn::USERNAME, turn::CREDENTIAL);
    let rules = GoOn::after(Duration::from_secs(2)).drop_commands();
    app.world_mut().spawn(room.store(store).go_on(rules).ice_servers([relay]).relay_only());
    let mut due = Instant::now();
    loop {
        app.update();
        due = Instant::now().max(due + FRAME);
        thread::sleep(due - Instant::now());
    }
}

/// Ends this process when its parent ends or asks for a crash. Either way, the other players aren't told.
fn obey_parent() {
    for line in io::stdin().lock().lines().map_while(Result::ok) {
        if line == DESPAWN_FORMER_ANSWERS {
            DESPAWNS_FORMER_ANSWERS.store(true, Ordering::Relaxed);
        } else if line == CRASH_IF_DIRECTING && IS_DIRECTING.load(Ordering::Relaxed) {
            println!("crashing {}", now());
            break;
        }
    }
    process::exit(0);
}

/// Returns the time that all processes share, in milliseconds.
fn now() -> f64 {
    SystemTime::UNIX_EPOCH.elapsed().expect("the clock is set").as_secs_f64() * 1e3
}

fn press(room: Single<&Room>, mut keys: MessageWriter<Key>, mut frames: Local<u32>) {
    *frames += 1;
    if room.is_caught_up() && frames.is_multiple_of(FRAMES_PER_KEY) {
        keys.write(Key { process: process::id(), pressed: now() });
    }
}

fn answer(mut keys: MessageReader<FromPlayer<Key>>, answers: Query<(Entity, &Answer)>, mut commands: Commands) {
    for key in keys.read() {
        if DESPAWNS_FORMER_ANSWERS.load(Ordering::Relaxed) {
            for (former, _) in answers.iter().filter(|(_, answer)| answer.0.process == key.process) {
                commands.entity(former).try_despawn();
            }
        }
        commands.spawn((Answer(key.value), Synced));
    }
}

fn print_answers(answers: Query<&Answer, Added<Answer>>) {
    let role = if IS_DIRECTING.load(Ordering::Relaxed) { "director_ms" } else { "guest_ms" };
    for Answer(key) in answers.iter().filter(|answer| answer.0.process == process::id()) {
        println!("{role} {}", now() - key.pressed);
    }
}

fn print_takeover() {
    if !IS_DIRECTING.swap(true, Ordering::Relaxed) {
        println!("directing {}", now());
    }
}

fn print_entry(room: Single<(&Room, &RoomState)>, mut is_inside: Local<bool>) {
    let (room, state) = *room;
    if let RoomState::Failed(error) = state {
        panic!("{error}");
    }
    if !*is_inside
        && room.is_caught_up()
        && room.status().rendezvous == RendezvousState::Connected
        && let Some(invitation) = room.invitation()
    {
        *is_inside = true;
        println!("inside {invitation}");
    }
}
