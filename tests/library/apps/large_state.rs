//! A large state appears over several frames, so that none of them takes long.

use bevy_app::{App, Last};
use bevy_ecs::prelude::*;
use bevy_quorum::{
    playtest::{FRAME, Party},
    prelude::*,
    raft::Config,
};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeSet, time::Duration};

const ENTITIES: usize = 1_000;

#[derive(Component, Serialize, Deserialize, Portable)]
struct Health(u32);

#[derive(Component, Serialize, Deserialize, Portable)]
struct Name(String);

#[derive(Serialize, Deserialize, Portable)]
struct Fill;

#[derive(Serialize, Deserialize, Portable)]
struct Heal;

/// What the app saw before the state was restored.
#[derive(Resource, Default)]
struct Progress {
    /// The number of complete entities at the end of each frame.
    complete: Vec<usize>,
    healths: BTreeSet<u32>,
    is_restored: bool,
}

fn fill(_: In<Decided<Fill>>, mut room: RoomCommands) -> Result<(), Reject> {
    (0..ENTITIES).for_each(|number| _ = room.spawn((Health(7), Name(number.to_string()))));
    Ok(())
}

fn heal(_: In<Decided<Heal>>, mut healths: Shared<&mut Health>) -> Result<(), Reject> {
    healths.iter_mut().for_each(|(_, mut health)| health.0 += 1);
    Ok(())
}

fn watch(healths: Query<(&Health, Has<Name>)>, mut progress: ResMut<Progress>) {
    assert!(healths.iter().all(|(_, has_name)| has_name), "an entity's components appear together");
    if !progress.is_restored {
        progress.complete.push(healths.iter().len());
        progress.healths.extend(healths.iter().map(|(health, _)| health.0));
    }
}

fn game(app: &mut App) {
    app.replicate::<Health>().replicate::<Name>().add_command(fill).add_command(heal);
    app.init_resource::<Progress>().add_systems(Last, watch);
    app.add_observer(|_: On<StateRestored>, healths: Query<&Health>, mut progress: ResMut<Progress>| {
        assert_eq!(healths.iter().len(), ENTITIES);
        progress.is_restored = true;
    });
}

#[test]
fn a_large_state_appears_over_several_frames() {
    let config = Config { mark_entries: 4, tail_bytes: 0, ..Config::default() };
    let mut party = Party::new(3, game).config(config);
    let host = party.open();
    party.run_for(Duration::from_secs(2));
    party.room(host).propose(&Fill).unwrap();
    // Enough commands for another snapshot.
    (0..8).for_each(|_| _ = party.room(host).propose(&Heal).unwrap());
    party.run_for(Duration::from_secs(10));
    let newcomer = party.join();
    // Each frame does as little as possible.
    party.app(newcomer).insert_resource(ApplyBudget(Duration::ZERO));
    let mut has_healed = false;
    for _ in 0..1_000 {
        party.run_for(FRAME);
        let has_begun = !party.app(newcomer).world().resource::<Progress>().healths.is_empty();
        if has_begun && !has_healed {
            party.room(host).propose(&Heal).unwrap();
            has_healed = true;
        }
    }
    let Progress { complete, healths, is_restored } = party.app(newcomer).world().resource();
    let steps = complete.chunk_by(|one, next| one == next).count();
    assert!(has_healed && *is_restored && complete.is_sorted() && steps > 5, "{complete:?}");
    assert_eq!(healths.len(), 1, "no command takes effect in the meantime");
    let world = party.app(newcomer).world_mut();
    assert!(world.query::<&Health>().iter(world).all(|health| health.0 == 16), "the command takes effect afterwards");
}
