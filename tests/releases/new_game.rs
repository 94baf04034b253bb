//! The game that `cargo quorum new` wrote in `3097101` opens what it stored, and today's runs in a playtest.

use crate::{
    program::program,
    programs::game_3097101::{Coin, Phase, Points, plugin, with_rules},
    stores::{FOURTH, Stored, folder_of},
    support::{Lab, TIMEOUT},
};
use bevy::prelude::*;
use bevy_quorum::{prelude::*, replay::Recording};
use std::{
    fs::File,
    process::Command,
    thread,
    time::{Duration, Instant},
};

fn shows(world: &mut World, stored: &Stored) -> bool {
    let is_at = |place: &Transform, field: &str| place.translation.xy().distance(stored.get(field)) < 0.1;
    let mut players = world.query::<(&Points, &Transform)>();
    let mut coins = world.query_filtered::<&Transform, With<Coin>>();
    world.get_resource() == Some(&Phase::Playing)
        && coins.single(world).is_ok_and(|place| is_at(place, "coin"))
        && players
            .single(world)
            .is_ok_and(|(points, place)| points.0 == stored.get::<u32>("points") && is_at(place, "player"))
}

fn assert_comes_to_show(room: Room, stored: &Stored) {
    let mut app = App::new();
    app.add_plugins((MinimalPlugins, QuorumPlugins, plugin));
    let room = app.world_mut().spawn(room).id();
    let deadline = Instant::now() + TIMEOUT;
    while !shows(app.world_mut(), stored) {
        assert!(Instant::now() < deadline, "the match differs; its room is {:?}", app.world().get::<RoomState>(room));
        app.update();
        thread::sleep(Duration::from_millis(10));
    }
}

#[test]
fn a_stored_match_has_its_points_its_player_and_its_coin() {
    let lab = Lab::new();
    let stored = Stored::unpack(FOURTH, "game", &lab.path("ada"));
    assert_comes_to_show(with_rules(Room::open(lab.url()).or_resume(lab.path("ada"))), &stored);
}

#[test]
fn its_recording_leads_to_the_same_state() {
    let file = File::open(folder_of(FOURTH).join("game.replay")).unwrap();
    assert_comes_to_show(Room::replay(Recording::read(file).unwrap()), &Stored::expected(FOURTH, "game"));
}

/// People's scripts contain these words. Add to them, but don't change them.
#[test]
fn a_playtest_takes_the_variables_and_commands_for_splits_and_rebuilds() {
    let mut game = Command::new(program("starter"));
    game.env("QUORUM_SCRIPT", "0s split 1 2, 1s join, 2s rebuild, 3s new-match");
    let output = game.env("QUORUM_BUILD", "echo nothing to build").env("QUORUM_WATCH", "1").output().unwrap();
    let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert!(output.status.success(), "{printed}");
    assert!(printed.contains("nothing to build") && printed.contains("3 of 3 players have"), "{printed}");
}
