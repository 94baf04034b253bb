//! A process with a room and no game. It reads commands from its standard input.

use bevy_app::prelude::*;
use bevy_ecs::prelude::*;
use bevy_quorum::{prelude::*, replicate::GoOn};
use serde::{Deserialize, Serialize};
use std::{
    collections::BTreeMap,
    io::{self, BufRead, Write},
    sync::{Arc, Mutex, mpsc},
    task::Wake,
    thread::{self, Thread},
    time::{Duration, Instant},
};

/// The first argument of a peer's process.
pub const MARK: &str = "--peer";
/// The maximum number of strokes in flight during a burst: proposed, but not settled.
pub const IN_FLIGHT_MAX: usize = 256;
/// The size of a long pen stroke.
const STROKE_BYTES: usize = 300;
/// The longest time between two updates.
const SLEEP_MAX: Duration = Duration::from_millis(5);

#[derive(Serialize, Deserialize)]
struct Stroke(Vec<u8>);

impl Portable for Stroke {
    const NAME: &'static str = "stroke";
}

/// What this peer draws.
#[derive(Default)]
enum Task {
    #[default]
    Nothing,
    /// One stroke after each pause.
    Trickle { pause: Duration, due: Instant },
    /// This many strokes, as fast as possible.
    Burst(usize),
}

#[derive(Resource)]
struct Orders(Mutex<mpsc::Receiver<String>>);

#[derive(Resource, Default)]
struct Work {
    task: Task,
    in_flight: BTreeMap<Proposal, Instant>,
}

/// What this peer has printed.
#[derive(Resource, Default)]
struct Printed {
    invitation: bool,
    status: String,
}

struct ThreadWaker(Thread);

impl Wake for ThreadWaker {
    fn wake(self: Arc<Self>) {
        self.0.unpark();
    }
}

/// Arguments: the folder of the store, and either a signaling server on which to open a room, or an invitation.
pub fn run(arguments: &[String]) {
    let [folder, target] = arguments else { panic!("{MARK} takes a folder, and a server or an invitation") };
    let waker = Arc::new(ThreadWaker(thread::current()));
    let (sender, orders) = mpsc::channel();
    let input_waker = waker.clone();
    thread::spawn(move || {
        for line in io::stdin().lock().lines().map_while(Result::ok) {
            if sender.send(line).is_err() {
                return;
            }
            input_waker.wake_by_ref();
        }
    });
    let mut app = App::new();
    app.add_plugins(QuorumPlugins)
        .insert_resource(AppWaker::new(waker.into()))
        .insert_resource(Orders(Mutex::new(orders)))
        .init_resource::<Work>()
        .init_resource::<Printed>()
        .add_command(|_: In<Decided<Stroke>>| Ok(()))
        .add_observer(settled)
        .add_systems(Update, (read_orders, draw, print_status).chain());
    app.finish();
    app.cleanup();
    let room = if target.starts_with("ws") { Room::open(target) } else { Room::join(target) };
    let rule = std::env::var_os("GO_ON").map(|_| GoOn::after(Duration::from_secs(3)));
    app.world_mut().spawn(rule.into_iter().fold(room, Room::go_on).store(folder));
    loop {
        app.update();
        thread::park_timeout(SLEEP_MAX);
    }
}

fn read_orders(orders: Res<Orders>, mut work: ResMut<Work>) -> Result {
    let orders = orders.0.lock().map_err(|_| "a thread panicked while it held the orders")?;
    while let Ok(order) = orders.try_recv() {
        work.task = match order.split_once(' ') {
            Some(("trickle", rate)) => {
                Task::Trickle { pause: Duration::from_secs(1) / rate.parse::<u32>()?, due: Instant::now() }
            }
            Some(("burst", count)) => Task::Burst(count.parse()?),
            _ => Task::Nothing,
        };
    }
    Ok(())
}

fn draw(rooms: Query<&Room>, mut work: ResMut<Work>) -> Result {
    let (room, work) = (rooms.single()?, &mut *work);
    let now = Instant::now();
    match &mut work.task {
        Task::Nothing => {}
        Task::Trickle { pause, due } => {
            while *due <= now {
                *due += *pause;
                work.in_flight.insert(room.propose(&Stroke(vec![7; STROKE_BYTES]))?, now);
            }
        }
        Task::Burst(left) => {
            while *left > 0 && work.in_flight.len() < IN_FLIGHT_MAX {
                *left -= 1;
                work.in_flight.insert(room.propose(&Stroke(vec![7; STROKE_BYTES]))?, now);
            }
        }
    }
    Ok(())
}

fn settled(settled: On<Settled>, mut work: ResMut<Work>) {
    if let Some(since) = work.in_flight.remove(&settled.proposal) {
        print(&format!("settled {}", since.elapsed().as_micros()));
    }
}

/// Prints the invitation once, and the status whenever it has changed.
fn print_status(rooms: Query<(&Room, &RoomState)>, mut printed: ResMut<Printed>) -> Result {
    let (room, state) = rooms.single()?;
    if let RoomState::Failed(error) = state {
        panic!("{error}");
    }
    let status = room.status();
    if let (false, Some(invitation)) = (printed.invitation, room.invitation())
        && status.rendezvous == RendezvousState::Connected
    {
        printed.invitation = true;
        print(&format!("invite {invitation}"));
    }
    let line = format!("status {} {}", status.role == Role::Leader, status.voters.len());
    if printed.status != line {
        print(&line);
        printed.status = line;
    }
    Ok(())
}

fn print(line: &str) {
    // This process ends with its parent.
    if writeln!(io::stdout(), "{line}").is_err() {
        std::process::exit(0);
    }
}
