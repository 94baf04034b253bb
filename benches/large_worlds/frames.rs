//! The longest frame while a player joins, leaves and reopens a very large world.

use crate::{game, player::Player};
use bevy_quorum::{prelude::*, signaling::SignalingServer};
use std::{net::Ipv4Addr, time::Duration};

const THINGS: usize = 500_000;
/// Enough for the work that follows in the background.
const PAUSE: Duration = Duration::from_secs(4);

pub fn measure() {
    let server = SignalingServer::start((Ipv4Addr::LOCALHOST, 0)).expect("a port is free");
    let folder = tempfile::tempdir().expect("a temporary folder can be created");
    let mut owner = Player::enter(Room::open(server.url()).lasting().config(game::short_log()));
    owner.wait_for_things(0);
    game::add_things(owner.room(), THINGS);
    owner.run_until(|owner| owner.room().status().snapshot > LogIndex(0));
    owner.run_for(PAUSE);

    let link = owner.link();
    let room = || Room::join(&link).lasting().store(folder.path());
    visit("joining", room());
    owner.leave();
    owner.run_for(PAUSE);
    visit("reopening", room());
}

/// The first edit counts too, because it could pay for what loading has put off.
fn visit(what: &str, room: Room) {
    let mut player = Player::enter(room);
    let time = player.wait_for_things(THINGS);
    player.run_for(PAUSE);
    let thing = game::any_thing(player.app.world_mut());
    player.room().propose(&game::Rename(thing)).expect("the room is open");
    report(what, time, &mut player);
    let time = player.leave();
    report("leaving", time, &mut player);
}

fn report(what: &str, time: Duration, player: &mut Player) {
    player.run_for(PAUSE);
    println!(
        "{what} 500,000 things: {time:.1?}; the longest frame takes {:.0?}",
        std::mem::take(&mut player.longest_frame)
    );
}
