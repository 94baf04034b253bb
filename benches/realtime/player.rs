//! One player's process. It sends the machine's time, as a whisper or as the place of entities on a circle. It prints how
//! old the time is that it sees from the others.

use super::{PLAYERS, turn};
use bevy::{prelude::*, time::TimePlugin};
use bevy_quorum::{prelude::*, realtime::*};
use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeMap,
    f64::consts::TAU,
    io::{self, BufRead},
    sync::atomic::{AtomicBool, Ordering},
    thread,
    time::{Duration, Instant, SystemTime},
};

/// The first argument of such a process.
pub const MARK: &str = "--player";
const FRAME: Duration = Duration::from_nanos(16_666_667);
/// A whisper is sent in every second frame, and a command in every twelfth.
const WHISPERS_PER_SECOND: usize = 30;
const FRAMES_PER_COMMAND: u32 = 12;
/// Entities go round in this many milliseconds.
const ORBIT: f64 = 16_000.0;
const RADIUS: f32 = 1_000.0;

static IS_PLAYING: AtomicBool = AtomicBool::new(false);

#[derive(Serialize, Deserialize, Portable)]
struct Pose {
    sent: f64,
    ballast: Vec<u8>,
}

#[derive(Serialize, Deserialize, Portable)]
struct Shoot;

#[derive(Resource, Default)]
struct Notes {
    whisper_bytes: usize,
    frames: u32,
    newest: BTreeMap<NodeId, f64>,
    proposed: BTreeMap<Proposal, Instant>,
}

/// Arguments: a signaling server or an invitation, the TURN server, and the traffic.
pub fn run(arguments: &[String]) -> ! {
    let [target, server, traffic] = arguments else { panic!("{MARK} takes three arguments") };
    let amount = |name: &str| traffic.strip_prefix(name).map(|amount| amount.parse::<usize>().expect("a number"));
    thread::spawn(|| {
        // This process ends with its parent.
        io::stdin().lock().lines().map_while(Result::ok).for_each(|_| IS_PLAYING.store(true, Ordering::Relaxed));
        std::process::exit(0);
    });
    let whisper_bytes = amount("whispers=").map_or(0, |bytes| bytes / WHISPERS_PER_SECOND);
    let mut app = App::new();
    app.add_plugins((TimePlugin, QuorumPlugins))
        .insert_resource(Notes { whisper_bytes, ..default() })
        .add_whisper::<Pose>()
        .add_command(|_: In<Decided<Shoot>>| Ok(()))
        .add_observer(|pose: On<Whispered<Pose>>, mut notes: ResMut<Notes>| {
            notes.newest.insert(pose.from, pose.value.sent);
        })
        .add_observer(|settled: On<Settled>, mut notes: ResMut<Notes>| {
            let since = notes.proposed.remove(&settled.proposal);
            since.iter().for_each(|since| println!("commit {}", since.elapsed().as_secs_f64() * 1e3));
        })
        .add_systems(Update, (print_status, play.run_if(|| IS_PLAYING.load(Ordering::Relaxed))));
    if let Some(count) = amount("entities=") {
        app.stream(Stream::position_2d(1_024.0)).add_systems(Update, orbit);
        app.add_command(move |joined: In<Decided<Joined>>, mut room: RoomCommands| {
            (0..count).for_each(|_| _ = room.spawn((Transform::default(), Owner::fixed(joined.node))));
            Ok(())
        });
    }
    let room = if target.starts_with("ws") { Room::open(target) } else { Room::join(target) };
    let relay = IceServer::relay(server, turn::USERNAME, turn::CREDENTIAL);
    app.world_mut().spawn(room.ice_servers([relay]).relay_only());
    let mut due = Instant::now();
    loop {
        app.update();
        due = Instant::now().max(due + FRAME);
        thread::sleep(due - Instant::now());
    }
}

/// Returns the time that all processes share, in milliseconds.
fn now() -> f64 {
    SystemTime::UNIX_EPOCH.elapsed().expect("the clock is set").as_secs_f64() * 1e3
}

fn play(room: Single<&Room>, mut notes: ResMut<Notes>) -> Result {
    notes.frames += 1;
    if notes.whisper_bytes > 0 && notes.frames.is_multiple_of(2) {
        room.whisper(&Pose { sent: now(), ballast: vec![7; notes.whisper_bytes] })?;
    }
    if notes.frames.is_multiple_of(FRAMES_PER_COMMAND) {
        notes.proposed.insert(room.propose(&Shoot)?, Instant::now());
    }
    notes.newest.values().for_each(|sent| println!("age {}", now() - sent));
    Ok(())
}

/// Moves this player's entities, and prints the age of one in ten of the others.
fn orbit(mut all: Query<(&mut Transform, Has<Mine>)>, time: Res<Time<Real>>) {
    let frame_began = now() - time.last_update().map_or(0.0, |began| began.elapsed().as_secs_f64() * 1e3);
    let place = Vec2::from_angle((frame_began % ORBIT / ORBIT * TAU) as f32) * RADIUS;
    for (number, (mut transform, is_mine)) in all.iter_mut().enumerate() {
        if is_mine {
            transform.translation = place.extend(0.0);
        } else if number.is_multiple_of(10) && IS_PLAYING.load(Ordering::Relaxed) {
            println!("age {}", f64::from(transform.translation.xy().angle_to(place)).rem_euclid(TAU) / TAU * ORBIT);
        }
    }
}

/// Prints the invitation, that everybody is connected, and each new term.
fn print_status(room: Single<(&Room, &RoomState)>, mut stage: Local<u8>, mut term: Local<Term>) {
    let (room, state) = *room;
    if let RoomState::Failed(error) = state {
        panic!("{error}");
    }
    let status = room.status();
    match (*stage, room.invitation()) {
        (0, Some(invitation)) if status.rendezvous == RendezvousState::Connected => {
            println!("invite {invitation}");
            *stage = 1;
        }
        (1, _) if status.voters.len() == PLAYERS && status.peers.len() == PLAYERS - 1 => {
            println!("ready");
            *stage = 2;
        }
        _ => {}
    }
    if std::mem::replace(&mut *term, status.term) != status.term {
        println!("term {}", term.0);
    }
}
