//! A public room with a player whose release has no votes.

use crate::{
    console::Console,
    stores::{FOURTH, released_program},
    support::{Lab, TIMEOUT},
};
use bevy::prelude::*;
use bevy_quorum::{
    lobby::Listing,
    prelude::*,
    realtime::{RealtimeAppExt, Stream},
};
use std::{
    process::Command,
    thread,
    time::{Duration, Instant},
};

struct Peer {
    app: App,
    room: Entity,
}

impl Peer {
    fn enter(room: Room) -> Self {
        let mut app = App::new();
        app.add_plugins((MinimalPlugins, QuorumPlugins));
        app.stream(Stream::transform_2d(2_048.0)).spawn_players(|_| Transform::default());
        let room = app.world_mut().spawn(room.without_local_discovery()).id();
        Self { app, room }
    }

    fn room(&self) -> &Room {
        self.app.world().get(self.room).unwrap()
    }
}

#[track_caller]
fn run_until(peers: &mut [Peer], holds: impl Fn(&Room) -> bool) {
    let deadline = Instant::now() + TIMEOUT;
    while !peers.iter().all(|peer| holds(peer.room())) {
        assert!(Instant::now() < deadline, "{:?}", peers[0].room().status());
        peers.iter_mut().for_each(|peer| peer.app.update());
        thread::sleep(Duration::from_millis(10));
    }
}

#[test]
#[ignore = "needs the release's own programs, which .ci/older-peers builds"]
fn the_fourth_release_is_voted_out_and_stays_out() {
    let lab = Lab::new();
    let mut peers = vec![Peer::enter(Room::open(lab.url()).listed(Listing::new("ships", "")))];
    run_until(&mut peers, Room::is_public);
    let link = peers[0].room().invitation().unwrap().to_string();
    peers.push(Peer::enter(Room::join(&link)));
    let program = released_program(FOURTH, "game_d793ea7");
    let start_older = || Console::start(Command::new(&program).arg("profile").arg(lab.path("cleo")).arg(&link));
    let older = start_older();
    run_until(&mut peers, |room| room.is_public() && room.status().voters.len() == 3);

    let is_older = |node: &&NodeId| peers.iter().all(|peer| peer.room().status().node != Some(**node));
    let target = *peers[0].room().status().voters.iter().find(is_older).unwrap();
    run_until(&mut peers, |room| room.vote_out(target).is_ok());
    run_until(&mut peers, |room| !room.status().voters.contains(&target));
    older.after("Failed(Uninvited");
    drop(older);
    start_older().after("Failed(Uninvited");
}
