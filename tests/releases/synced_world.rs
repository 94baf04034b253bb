//! The castle for `b3dbea96` opens what that release's director committed, and reads the message that it left unread.

use crate::{
    console::Console,
    player::{Game, Player, changed, wait_for_lines, wait_until},
    programs::castle_b3dbea96::{self as castle, Hero, Sign, Wish},
    stores::{FIFTH, Stored},
    support::Lab,
};
use bevy::prelude::*;
use bevy_quorum::{game::*, wire::Invitation};
use bevy_quorum_test_support::program::profile_folder;
use std::process::Command;

const CASTLE: Game = Game { plugin, describe: |world, _| castle::describe(world) };

/// The number of wishes that this app's director has been given.
#[derive(Resource, Default)]
struct Delivered(usize);

fn plugin(app: &mut App) {
    let count = |_: On<FromPlayer<Wish>>, mut delivered: ResMut<Delivered>| delivered.0 += 1;
    app.add_plugins(castle::plugin).init_resource::<Delivered>().add_observer(count);
}

fn delivered(player: &Player) -> usize {
    player.app.world().resource::<Delivered>().0
}

fn resume(lab: &Lab, name: &str) -> Player {
    Player::start(CASTLE, Room::open(lab.url()).or_resume(lab.path(name)).lasting())
}

fn with_sign(player: &mut Player, text: &str) -> Entity {
    let world = player.app.world_mut();
    world.query::<(Entity, &Sign)>().iter(world).find(|(_, sign)| sign.0 == text).unwrap().0
}

/// Waits until the player steers a hero, and returns its number.
fn own_hero(player: &mut Player) -> usize {
    let number = |player: &mut Player| {
        let world = player.app.world_mut();
        world.query_filtered::<&RoomPlayer, (With<Hero>, With<Mine>)>().single(world).ok().map(|it| it.number)
    };
    wait_until(&mut [player], "the own hero", |player| number(player).is_some());
    number(player).unwrap()
}

/// Returns the stored world after its unread message, in which Ada takes 5 gold from the iron chest.
fn after_adas_message(stored: &Stored) -> Vec<String> {
    changed(
        &stored.get::<Vec<String>>("shown"),
        &["hero 0 at [-120, 40] has 30 gold and Tom", "iron chest at [50, 80] has 88 gold"],
        &["hero 0 at [-120, 40] has 35 gold and Tom", "iron chest at [50, 80] has 83 gold", "deed 07: hero 0 loots"],
    )
}

/// The same for the stores in which that message is Bob's.
fn after_bobs_message(stored: &Stored) -> Vec<String> {
    changed(
        &stored.get::<Vec<String>>("shown"),
        &["hero 1 at [200, -60] has 12 gold and Rex", "iron chest at [50, 80] has 88 gold"],
        &["hero 1 at [200, -60] has 17 gold and Rex", "iron chest at [50, 80] has 83 gold", "deed 07: hero 1 loots"],
    )
}

/// Lets a player pull the right lever and sleep. That needs the lever's stored door, and the torch's stored state.
/// Returns the world that has to follow.
fn play_on(player: &mut Player, world: &[String]) -> Vec<String> {
    let hero = own_hero(player);
    let lever = with_sign(player, "right lever");
    player.app.world_mut().write_message_batch([Wish::Pull { lever }, Wish::WaitForDay]);
    changed(
        world,
        &["gate is shut", "it is Night", "hero 1 holds a torch"],
        &["gate is open", "it is Day", &format!("deed 08: hero {hero} pulls"), &format!("deed 09: hero {hero} sleeps")],
    )
}

#[test]
fn a_closed_castle_reads_its_unread_message_once_and_goes_on() {
    let lab = Lab::new();
    let stored = Stored::unpack(FIFTH, "castle", &lab.path("ada"));
    let mut ada = resume(&lab, "ada");
    let world = after_adas_message(&stored);
    wait_for_lines(&mut [&mut ada], &world);
    assert_eq!(delivered(&ada), 1);
    assert_eq!(own_hero(&mut ada), 0);
    ada.close();

    let mut ada = resume(&lab, "ada");
    wait_for_lines(&mut [&mut ada], &world);
    let world = play_on(&mut ada, &world);
    wait_for_lines(&mut [&mut ada], &world);
    assert_eq!(delivered(&ada), 2, "only the two new wishes are left to read");
}

#[test]
fn a_killed_director_reads_her_guests_message_once_and_the_guest_returns() {
    let lab = Lab::new();
    let stored = Stored::unpack(FIFTH, "castle-killed", &lab.path("ada"));
    let mut ada = resume(&lab, "ada");
    let world = after_bobs_message(&stored);
    wait_for_lines(&mut [&mut ada], &world);
    assert_eq!(delivered(&ada), 1);

    Stored::unpack(FIFTH, "castle-guest", &lab.path("bob"));
    let mut bob = resume(&lab, "bob");
    wait_until(&mut [&mut ada, &mut bob], "two voters", |player| player.room().status().voters.len() == 2);
    wait_for_lines(&mut [&mut ada, &mut bob], &world);
    assert_eq!(own_hero(&mut bob), 1);
    let world = play_on(&mut bob, &world);
    wait_for_lines(&mut [&mut ada, &mut bob], &world);
}

#[test]
fn a_killed_guest_takes_over_and_reads_his_own_message_once() {
    let lab = Lab::new();
    let stored = Stored::unpack(FIFTH, "castle-guest", &lab.path("bob"));
    let mut bob = resume(&lab, "bob");
    let world = after_bobs_message(&stored);
    wait_for_lines(&mut [&mut bob], &world);
    let world = play_on(&mut bob, &world);
    wait_for_lines(&mut [&mut bob], &world);
    assert_eq!(delivered(&bob), 3, "the stored wish, and two new ones");
}

/// Starts a host with a release's saved rooms. Also returns a room's link at that host.
pub fn start_host(lab: &Lab, release: &str, room: &Stored) -> (Console, String) {
    Stored::unpack(release, "saves", &lab.path("saves"));
    let mut command = Command::new(profile_folder().join("host"));
    let host = Console::start(command.args(["--listen", "127.0.0.1:0", "--saves"]).arg(lab.path("saves")));
    let server = format!("ws{}", host.after("serving: http"));
    let link = room.link().parse::<Invitation>().unwrap().with_rendezvous([server]).unwrap().to_string();
    (host, link)
}

#[test]
fn a_newcomer_gets_a_saved_castle_from_the_host_alone_and_reads_its_message() {
    let lab = Lab::new();
    let stored = Stored::expected(FIFTH, "saved-castle");
    let (_host, link) = start_host(&lab, FIFTH, &stored);

    let mut cleo = Player::start(CASTLE, Room::join(&link).saved());
    let world = changed(&after_adas_message(&stored), &[], &["hero 2 at [0, 0] has 0 gold and no pet"]);
    wait_for_lines(&mut [&mut cleo], &world);
    assert_eq!(delivered(&cleo), 1);
    let world = play_on(&mut cleo, &world);
    wait_for_lines(&mut [&mut cleo], &world);
    cleo.close();

    let mut dan = Player::start(CASTLE, Room::join(&link).saved());
    wait_for_lines(&mut [&mut dan], &changed(&world, &[], &["hero 3 at [0, 0] has 0 gold and no pet"]));
    assert_eq!(delivered(&dan), 0);
}
