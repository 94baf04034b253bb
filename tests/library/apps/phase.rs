//! `RoomPhase` follows the room that an app is in.

use bevy::{prelude::*, state::app::StatesPlugin};
use bevy_quorum::{playtest::Party, prelude::*};
use std::time::Duration;

/// The phases that the app has been in.
#[derive(Resource, Default)]
struct Phases(Vec<RoomPhase>);

fn game(app: &mut App) {
    app.add_plugins(StatesPlugin).init_state::<RoomPhase>().init_resource::<Phases>().add_systems(
        Update,
        |phase: Res<State<RoomPhase>>, mut phases: ResMut<Phases>| {
            if phase.is_changed() {
                phases.0.push(*phase.get());
            }
        },
    );
}

#[test]
fn an_app_enters_a_room_and_leaves_it() {
    use RoomPhase::{Entering, Inside, Outside};
    let mut party = Party::new(3, game);
    let [_, guest] = party.gather();
    assert_eq!(party.app(guest).world().resource::<Phases>().0, [Entering, Inside]);
    let world = party.app(guest).world_mut();
    let room = world.query_filtered::<Entity, With<Room>>().single(world).unwrap();
    world.despawn(room);
    party.run_for(Duration::from_secs(5));
    assert_eq!(party.app(guest).world().resource::<Phases>().0, [Entering, Inside, Outside]);
}
