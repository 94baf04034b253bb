//! A world with so many entities that opening and leaving it is spread over threads and frames.
#![cfg(all(feature = "webrtc", feature = "disk", not(target_arch = "wasm32")))]

use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{
    playtest::{Conditions, FRAME, Party},
    prelude::*,
    realtime::RealtimeAppExt,
};
use serde::{Deserialize, Serialize};
use std::time::{Duration, Instant};

const STONES: usize = 50_001;
const SECOND: Duration = Duration::from_secs(1);

#[derive(Component, Serialize, Deserialize, Portable)]
struct Stone;

#[derive(Resource, Default, Serialize, Deserialize, Portable)]
struct Counted(usize);

#[derive(Serialize, Deserialize, Portable)]
struct Fill(usize);

#[derive(Serialize, Deserialize, Portable)]
struct Count;

fn game(app: &mut App) {
    app.replicate::<Stone>().replicate_resource::<Counted>();
    app.add_command(|fill: In<Decided<Fill>>, mut room: RoomCommands| {
        (0..fill.value.0).for_each(|_| _ = room.spawn(Stone));
        Ok(())
    });
    app.add_command(|_: In<Decided<Count>>, stones: Shared<&Stone>, mut counted: ResMut<Counted>| {
        counted.0 = stones.iter().count();
        Ok(())
    });
    app.predict::<Count>();
}

fn stones(world: &mut World) -> usize {
    world.query::<&Stone>().iter(world).len()
}

fn run_until(app: &mut App, mut is_done: impl FnMut(&mut World) -> bool) {
    let start = Instant::now();
    while !is_done(app.world_mut()) {
        assert!(start.elapsed() < SECOND * 120, "nothing happens");
        app.update();
        std::thread::sleep(Duration::from_millis(1));
    }
}

fn enter(app: &mut App, room: Room) -> Entity {
    let room = app.world_mut().spawn(room).id();
    run_until(app, |world| world.get::<Room>(room).unwrap().is_caught_up());
    room
}

fn filled(room: Room) -> (App, Entity) {
    let mut app = App::new();
    app.add_plugins((QuorumPlugins, game));
    let room = enter(&mut app, room);
    app.world().get::<Room>(room).unwrap().propose(&Fill(STONES)).unwrap();
    run_until(&mut app, |world| stones(world) == STONES);
    (app, room)
}

#[test]
fn it_goes_over_several_frames_and_reopens_whole() {
    let folder = tempfile::tempdir().unwrap();
    let (mut app, room) = filled(Room::solo().or_resume(folder.path()));
    app.insert_resource(ApplyBudget(Duration::ZERO));
    app.world_mut().despawn(room);
    app.update();
    assert!((1..STONES).contains(&stones(app.world_mut())));
    run_until(&mut app, |world| stones(world) == 0);
    enter(&mut app, Room::solo().or_resume(folder.path()));
    assert_eq!(stones(app.world_mut()), STONES);
}

#[test]
fn the_next_room_never_has_its_entities() {
    let (mut app, room) = filled(Room::solo());
    app.world_mut().despawn(room);
    app.world_mut().spawn(Room::solo());
    app.world_mut().flush();
    assert_eq!(stones(app.world_mut()), 0);
}

#[test]
fn predictions_build_on_what_was_committed_while_their_world_was_built() {
    let mut party = Party::new(1, game).over(Conditions::round_trip(SECOND / 5)).without_restores();
    let [ada] = party.gather();
    party.room(ada).propose(&Fill(STONES)).unwrap();
    let bob = party.join();
    let mut added = 0;
    while !party.room(bob).is_caught_up() {
        party.room(ada).propose(&Fill(1)).unwrap();
        party.run_for(FRAME);
        added += 1;
        assert!(added < 2_000);
    }
    party.run_for(SECOND);
    party.room(bob).propose(&Count).unwrap();
    party.run_for(FRAME * 2);
    assert_eq!(party.app(bob).world().resource::<Counted>().0, STONES + added);
}
