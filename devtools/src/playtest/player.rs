//! A player's side of a playtest: it enters the supervisor's room, reports, and obeys.

use super::{
    conditioner::Conditioner,
    protocol::{self, Order, Report, Seat},
};
use crate::{
    Playtest,
    figures::{Figures, FiguresPlugin, INTERVAL, Measure},
    replay::change_first_room,
    settings::StartError,
};
use bevy::prelude::*;
use bevy_quorum::{
    inspect::{Digested, Redirection, SharedTypes},
    prelude::*,
    realtime::ShownValue,
    replicate::Diverged,
};
use std::{
    fs::{self, File},
    io::BufReader,
    net::TcpStream,
    panic,
    path::Path,
    sync::{
        Arc, Mutex, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    thread,
    time::Duration,
};

/// The longest message of a panic that is passed on, in characters.
const PANIC_CHARS_MAX: usize = 2_000;
/// This many streamed values fit into a report.
const SHOWN_AT_ONCE: usize = 1_000;

/// The connection to the supervisor.
#[derive(Resource, Clone)]
struct Supervisor(Arc<Connection>);

struct Connection {
    socket: Mutex<TcpStream>,
    /// The orders that need a frame.
    orders: Mutex<Vec<Order>>,
    is_frozen: AtomicBool,
}

impl Supervisor {
    /// If this fails, the supervisor is gone, and this process is about to end.
    fn report(&self, report: &Report) {
        let _ = protocol::write(&*self.0.socket.lock().unwrap_or_else(PoisonError::into_inner), report);
    }
}

pub fn play(app: &mut App, seat: Seat) -> Result<(), StartError> {
    let connect = || {
        let socket = TcpStream::connect(seat.supervisor)?;
        protocol::write(&socket, &seat.token)?;
        Ok((socket.try_clone()?, socket))
    };
    let (orders, socket) = connect().map_err(StartError::system("reach its supervisor"))?;
    let connection = Connection { socket: socket.into(), orders: Mutex::default(), is_frozen: AtomicBool::new(false) };
    let (supervisor, conditioner) = (Supervisor(connection.into()), Conditioner::default());
    conditioner.set_network(seat.network);
    redirect(app, &seat, conditioner.clone())?;
    let told = supervisor.clone();
    report_panics(move |text| told.report(&Report::Panic(text)));
    let (listener, folder) = (supervisor.clone(), seat.folder);
    thread::spawn(move || listen(orders, &listener, &conditioner, &folder));
    FiguresPlugin::add_to(app);
    app.insert_resource(supervisor)
        .insert_resource(Playtest { number: seat.number, duration: None, compared_at: None })
        .add_plugins(PlayerPlugin { is_probe: seat.is_probe });
    Ok(())
}

fn redirect(app: &mut App, seat: &Seat, conditioner: Conditioner) -> Result<(), StartError> {
    let invitation: Invitation = seat.invitation.parse().map_err(|_| StartError::Seat)?;
    let store = seat.folder.join(format!("{}-{}", invitation.cluster, seat.number));
    let to = if seat.opens { Redirection::open(invitation, store) } else { Redirection::join(invitation, store) };
    let file = seat.recording.as_ref().map(File::create).transpose().map_err(StartError::system("record"))?;
    change_first_room(app, |room| {
        let room = room.redirect(to).wrap_link(|link| conditioner.wrap(link));
        file.into_iter().fold(room, Room::record)
    });
    Ok(())
}

/// Calls `report` with the message and the place of each panic.
pub fn report_panics(report: impl Fn(String) + Send + Sync + 'static) {
    let former = panic::take_hook();
    panic::set_hook(Box::new(move |info| {
        let message: String =
            info.payload_as_str().unwrap_or("a panic without a message").chars().take(PANIC_CHARS_MAX).collect();
        let place = info.location().map_or(String::new(), |place| format!(" (at {place})"));
        // The library catches these, and connects again.
        if !place.contains("matchbox_socket") {
            report(message + &place);
        }
        former(info);
    }));
}

/// Takes orders, even while the game's frames hang. Ends the process once the supervisor is gone.
fn listen(socket: TcpStream, supervisor: &Supervisor, conditioner: &Conditioner, folder: &Path) -> ! {
    let mut socket = BufReader::new(socket);
    while let Some(order) = protocol::read(&mut socket) {
        match order {
            Order::Network(network) => conditioner.set_network(network),
            Order::CutOff(is_cut_off) => conditioner.set_cut_off(is_cut_off),
            Order::Group(group) => conditioner.set_group(group),
            Order::Freeze(is_frozen) => supervisor.0.is_frozen.store(is_frozen, Ordering::Relaxed),
            order => supervisor.0.orders.lock().unwrap_or_else(PoisonError::into_inner).push(order),
        }
    }
    // Another player may be doing the same.
    let _ = fs::remove_dir_all(folder);
    // The usual exit runs the graphics driver's handlers, which can hang while another thread draws.
    signal_hook::low_level::exit(1)
}

struct PlayerPlugin {
    is_probe: bool,
}

impl Plugin for PlayerPlugin {
    fn build(&self, app: &mut App) {
        app.add_observer(|it: On<Digested>, to: Res<Supervisor>| {
            to.report(&Report::Digest(it.index, it.digest.to_string()))
        })
        .add_observer(|_: On<Diverged>, supervisor: Res<Supervisor>| supervisor.report(&Report::Diverged))
        .add_systems(Startup, keep_awake)
        .add_systems(First, obey)
        .add_systems(Last, report.after(Measure));
    }

    fn finish(&self, app: &mut App) {
        #[cfg(not(feature = "window"))]
        let has_window = false;
        #[cfg(feature = "window")]
        let has_window = app.is_plugin_added::<bevy::winit::WinitPlugin>();
        #[cfg(feature = "window")]
        app.add_systems(Update, super::tiling::place_player.run_if(resource_exists::<super::tiling::Tiles>));
        app.world().resource::<Supervisor>().report(&Report::Started { has_window });
    }

    fn cleanup(&self, app: &mut App) {
        app.world().resource::<Supervisor>().report(&Report::Types(SharedTypes::of(app.world())));
        if self.is_probe {
            // The supervisor ends the process.
            loop {
                thread::park();
            }
        }
    }
}

/// A game that sleeps between events still has to report.
fn keep_awake(waker: Option<Res<AppWaker>>) {
    if let Some(waker) = waker.map(|waker| AppWaker::clone(&waker)) {
        thread::spawn(move || {
            loop {
                thread::sleep(INTERVAL);
                waker.wake();
            }
        });
    }
}

fn obey(world: &mut World) {
    let supervisor = world.resource::<Supervisor>().clone();
    // Consensus and handlers go on, as in a hidden tab.
    while supervisor.0.is_frozen.load(Ordering::Relaxed) {
        thread::sleep(Duration::from_millis(10));
    }
    let orders = std::mem::take(&mut *supervisor.0.orders.lock().unwrap_or_else(PoisonError::into_inner));
    for order in orders {
        match order {
            #[cfg(feature = "window")]
            Order::Tile(players) => world.insert_resource(super::tiling::Tiles(players)),
            Order::RequestDigest => world.query::<&Room>().iter(world).take(1).for_each(Room::request_digest),
            Order::RequestSnapshot => world.query::<&Room>().iter(world).take(1).for_each(Room::request_snapshot),
            Order::RequestShown => {
                ShownValue::all(world)
                    .chunks(SHOWN_AT_ONCE)
                    .for_each(|part| supervisor.report(&Report::Shown(part.into(), false)));
                supervisor.report(&Report::Shown(Vec::new(), true));
            }
            Order::Quit(compared_at) => {
                world.resource_mut::<Playtest>().compared_at = compared_at;
                world.write_message(AppExit::Success);
            }
            _ => {}
        }
    }
}

fn report(supervisor: Res<Supervisor>, figures: Res<Figures>, playtest: Res<Playtest>) {
    if let Some(duration) = playtest.duration.filter(|_| playtest.is_changed()) {
        supervisor.report(&Report::EndAfter(duration));
    }
    if figures.is_changed() {
        supervisor.report(&Report::Figures(figures.clone().into()));
    }
}
