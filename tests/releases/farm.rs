//! The farm of `b3dbea96` opens that release's branches, its kept copy and its save.

use crate::{
    player::{Game, Player, changed, wait_for_lines, wait_until},
    programs::farm_b3dbea96::{Content, Farmer, Plot, Task, plugin},
    stores::{FIFTH, Stored, folder_of},
    support::Lab,
};
use bevy::prelude::*;
use bevy_quorum::{prelude::*, replicate::RoomSave};

const FARM: Game = Game { plugin, describe };

fn describe(world: &mut World, room: Entity) -> Vec<String> {
    let mut lines = Vec::new();
    let mut things = world.query::<(&SharedIn, &SharedId, AnyOf<(&Farmer, &Plot)>)>();
    for (_, id, (farmer, plot)) in things.iter(world).filter(|(shared_in, ..)| shared_in.0 == room) {
        lines.extend(farmer.map(|it| format!("farmer {} has {} gold, rested at {}", it.node, it.gold, it.rested_at)));
        lines.extend(plot.map(|it| format!("plot {:02} is {id}: {:?}", it.number, it.content)));
    }
    lines.sort();
    lines
}

fn resume(lab: &Lab, name: &str) -> Player {
    Player::start(FARM, Room::open(lab.url()).or_resume(lab.path(name)).saved())
}

/// Opens a store, and waits until it shows what the release showed.
fn open(lab: &Lab, name: &str) -> (Player, Stored) {
    let stored = Stored::unpack(FIFTH, name, &lab.path(name));
    let mut player = resume(lab, name);
    wait_for_lines(&mut [&mut player], &stored.get::<Vec<String>>("shown"));
    (player, stored)
}

/// Waits until a new room shows a stored world. Its opener has a new id, and so becomes another farmer.
fn wait_in_new_room(opener: &mut Player, stored: &Stored) {
    wait_until(&mut [opener], "the new room", |_| true);
    let farmer = format!("farmer {} has 0 gold, rested at 0", opener.room().status().node.unwrap());
    wait_for_lines(&mut [opener], &changed(&stored.get::<Vec<String>>("shown"), &[], &[&farmer]));
}

fn has_crop(player: &mut Player, plot: u8) -> bool {
    let world = player.app.world_mut();
    world.query::<&Plot>().iter(world).any(|it| it.number == plot && matches!(it.content, Content::Crop { .. }))
}

/// Lets the first player plant on a free plot, and waits until all see the crop.
fn plant(players: &mut [&mut Player]) {
    const FREE_PLOT: u8 = 47;
    players[0].room().propose(&Task::Plant { plot: FREE_PLOT }).unwrap();
    wait_until(players, "the new crop", |player| has_crop(player, FREE_PLOT));
}

fn read_save() -> RoomSave {
    RoomSave::read(folder_of(FIFTH).join("farm.save")).unwrap()
}

#[test]
fn two_branches_open_alone_and_then_meet_with_the_work_of_both() {
    let lab = Lab::new();
    let names = ["farm-ada", "farm-bob"];
    for name in names {
        let (player, stored) = open(&lab, name);
        assert_eq!(player.room().status().node.unwrap().to_string(), stored.get::<String>("node"));
        player.close();
    }

    let [mut ada, mut bob] = names.map(|name| resume(&lab, name));
    wait_for_lines(&mut [&mut ada, &mut bob], &Stored::expected(FIFTH, "farm-met").get::<Vec<String>>("shown"));
    plant(&mut [&mut bob, &mut ada]);
    assert_eq!([&ada, &bob].map(|player| player.room().copies().len()), [0, 1], "only the stored copy is kept");
}

#[test]
fn a_kept_copy_opens_as_a_new_room() {
    let lab = Lab::new();
    let (mut bob, _) = open(&lab, "farm-bob");
    let expected = Stored::expected(FIFTH, "farm-copy");
    let [copy] = bob.room().copies() else { panic!("Bob has the copies {:?}", bob.room().copies()) };
    assert_eq!(copy.missing(), expected.get::<usize>("missing"));

    bob.enter(bob.room().open_copy(copy, lab.url()).store(lab.path("copy")));
    wait_until(&mut [&mut bob], "the new room", |_| true);
    // Bob has his own farmer, so no other one joins.
    wait_for_lines(&mut [&mut bob], &expected.get::<Vec<String>>("shown"));
    plant(&mut [&mut bob]);
}

#[test]
fn an_owner_loads_the_save() {
    let lab = Lab::new();
    let (mut ada, _) = open(&lab, "farm-ada");
    ada.room().load(&read_save()).unwrap();
    wait_for_lines(&mut [&mut ada], &Stored::expected(FIFTH, "farm-save").get::<Vec<String>>("shown"));
    plant(&mut [&mut ada]);
}

#[test]
fn a_new_room_starts_from_the_save() {
    let lab = Lab::new();
    let mut cleo = Player::start(FARM, Room::open(lab.url()).lasting().starting_from(read_save()));
    wait_in_new_room(&mut cleo, &Stored::expected(FIFTH, "farm-save"));
    plant(&mut [&mut cleo]);
}
