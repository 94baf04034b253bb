//! Players wave to each other over plain TCP, without a server or WebRTC. Run `cargo run --example tcp`, then run the
//! command that it prints in other terminals.

use bevy::{app::*, log::LogPlugin, prelude::*, time::common_conditions::on_timer};
use bevy_quorum::{link::Route, prelude::*};
use bevy_quorum_examples::tcp::transport;
use clap::Parser;
use serde::{Deserialize, Serialize};
use std::{
    net::{SocketAddr, TcpListener, TcpStream},
    time::Duration,
};
use transport::Tcp;

#[derive(Parser, Resource)]
struct Arguments {
    /// The room's link. Without one, a new room is opened.
    #[arg(requires = "peers")]
    link: Option<String>,
    /// The players to connect to. They forward for those that they are connected to.
    peers: Vec<SocketAddr>,
    /// Where others can connect.
    #[arg(long, default_value = "127.0.0.1:0")]
    listen: SocketAddr,
}

#[derive(Serialize, Deserialize, Portable)]
struct Wave;

fn main() -> Result<AppExit, String> {
    let mut arguments = Arguments::parse();
    let listener = TcpListener::bind(arguments.listen).map_err(|error| format!("can't listen: {error}"))?;
    arguments.listen = listener.local_addr().unwrap_or(arguments.listen);
    let connect = |peer| TcpStream::connect(peer).map_err(|error| format!("can't reach {peer}: {error}"));
    let tcp = Tcp::new(arguments.peers.iter().map(connect).collect::<Result<_, _>>()?, Some(listener));
    let room = match &arguments.link {
        Some(link) => Room::join(link).over(tcp),
        None => Room::solo().over(tcp),
    };
    let frames = MinimalPlugins.set(ScheduleRunnerPlugin::run_loop(Duration::from_millis(16)));
    let mut app = App::new();
    app.add_plugins((frames, LogPlugin::default(), TerminalCtrlCHandlerPlugin, QuorumPlugins))
        .insert_resource(arguments)
        .add_command(|_: In<Decided<Wave>>| Ok(()))
        .add_observer(show)
        .add_systems(Update, (watch, wave.run_if(on_timer(Duration::from_secs(1)))));
    app.world_mut().spawn(room);
    Ok(app.run())
}

fn watch(
    room: Single<(&Room, &RoomState), Changed<RoomState>>,
    arguments: Res<Arguments>,
    mut exit: MessageWriter<AppExit>,
) {
    let players: String = arguments.peers.iter().chain([&arguments.listen]).map(|it| format!(" {it}")).collect();
    match (room.1, room.0.invitation()) {
        (RoomState::Open, Some(link)) => println!("To join: cargo run --example tcp '{link}'{players}"),
        (RoomState::Failed(_), _) => _ = exit.write(AppExit::error()),
        _ => {}
    }
}

fn wave(room: Single<&Room>) {
    let _ = room.propose(&Wave);
}

fn show(wave: On<Committed<Wave>>, peers: Query<(&Peer, &Route)>) {
    if let Some((peer, route)) = peers.iter().find(|(peer, _)| peer.node == wave.author) {
        println!("{} waves, and is reached {route}", peer.node);
    }
}
