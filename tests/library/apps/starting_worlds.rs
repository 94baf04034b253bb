//! Rooms on disk that begin with a save.

use bevy_app::App;
use bevy_ecs::prelude::*;
use bevy_quorum::{
    prelude::*,
    replicate::{PlayerKey, RoomSave, Saved},
};
use serde::{Deserialize, Serialize};
use std::time::{Duration, Instant};

/// Far longer than any step takes. Only a failed test waits this long.
const TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Resource, Default, Serialize, Deserialize, Portable)]
struct Evenings(u32);

#[derive(Component, Serialize, Deserialize, Portable)]
struct Dragon;

#[derive(Serialize, Deserialize, Portable)]
struct Play;

#[derive(Resource)]
struct LastSave(RoomSave);

struct Evening {
    number: u32,
    node: NodeId,
    save: RoomSave,
}

fn run_until(app: &mut App, condition: impl Fn(&World) -> bool) {
    let start = Instant::now();
    while !condition(app.world()) {
        assert!(start.elapsed() < TIMEOUT, "the condition was not met within {TIMEOUT:?}");
        app.update();
        std::thread::yield_now();
    }
}

/// Starts the game, plays once, saves, and quits. An edition with dragons can't read the other's saves, and the reverse.
fn play_edition(room: Room, has_dragons: bool) -> Result<Evening, RoomError> {
    let play = move |_: In<Decided<Play>>, mut evenings: ResMut<Evenings>| {
        evenings.0 += 1;
        Ok(())
    };
    let mut app = App::new();
    app.add_plugins(QuorumPlugins).replicate_resource::<Evenings>().add_command(play);
    app.add_observer(|saved: On<Saved>, mut commands: Commands| commands.insert_resource(LastSave(saved.save.clone())));
    if has_dragons {
        let hatch = |_: In<Decided<Joined>>, mut room: RoomCommands| {
            room.spawn(Dragon);
            Ok(())
        };
        app.replicate::<Dragon>().add_command(hatch);
    }
    let room = app.world_mut().spawn(room).id();
    let failure = |world: &World| match world.get::<RoomState>(room) {
        Some(RoomState::Failed(error)) => Some(error.clone()),
        _ => None,
    };
    run_until(&mut app, |world| failure(world).is_some() || world.get::<Room>(room).unwrap().is_caught_up());
    failure(app.world()).map_or(Ok(()), Err)?;

    let number = app.world().resource::<Evenings>().0 + 1;
    app.world().get::<Room>(room).unwrap().propose(&Play).unwrap();
    run_until(&mut app, |world| world.resource::<Evenings>().0 == number);
    app.world().get::<Room>(room).unwrap().save().unwrap();
    run_until(&mut app, World::contains_resource::<LastSave>);
    let node = app.world().get::<Room>(room).unwrap().status().node.unwrap();
    app.world_mut().write_message(bevy_app::AppExit::Success);
    app.update();
    Ok(Evening { number, node, save: app.world().resource::<LastSave>().0.clone() })
}

fn play(room: Room) -> Evening {
    play_edition(room, false).unwrap()
}

#[test]
fn a_starting_world_is_used_only_on_the_first_evening() {
    let shipped = play(Room::solo()).save;
    for is_profile in [false, true] {
        let folder = tempfile::tempdir().unwrap();
        for number in 2..5 {
            let room = Room::solo().or_resume(folder.path()).starting_from(shipped.clone());
            assert_eq!(play(if is_profile { room.profile(folder.path()) } else { room }).number, number);
        }
    }
}

#[test]
fn an_unreadable_starting_world_stops_only_a_new_room() {
    let foreign = play_edition(Room::solo(), true).unwrap().save;
    let folder = tempfile::tempdir().unwrap();
    let room = || Room::solo().or_resume(folder.path());
    assert!(matches!(play_edition(room().starting_from(foreign.clone()), false), Err(RoomError::Save(_))));
    assert_eq!(play(room()).number, 1);
    assert_eq!(play(room().starting_from(foreign)).number, 2);
}

#[test]
fn the_key_in_a_store_makes_the_same_player_in_a_new_one() {
    let [old, new, profile] = [(); 3].map(|()| tempfile::tempdir().unwrap());
    assert!(PlayerKey::of_store(old.path()).is_err());
    let first = play(Room::solo().or_resume(old.path()));
    let key = PlayerKey::of_store(old.path()).unwrap();
    let room = || Room::solo().starting_from(first.save.clone()).as_player(key.clone());
    assert_eq!(play(room().store(new.path())).node, first.node);
    assert_eq!(play(room().profile(profile.path())).node, first.node);
}
