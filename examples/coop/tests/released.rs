//! The game opens a level that a release stored.

use bevy::prelude::*;
use bevy_quorum::{prelude::*, realtime::SharedLevel};
use bevy_quorum_coop::{Kind, plugin, with_rules};
use bevy_quorum_test_support::stores::{FOURTH, Stored};
use std::{
    collections::BTreeMap,
    thread,
    time::{Duration, Instant},
};

#[test]
fn a_stored_level_has_the_same_things_and_its_crates_lie_where_they_were_left() {
    let folder = tempfile::tempdir().unwrap();
    let stored = Stored::unpack(FOURTH, "coop", folder.path());
    let expected: BTreeMap<String, Vec2> = stored.get("things");

    let mut app = App::new();
    app.add_plugins((MinimalPlugins, TransformPlugin, QuorumPlugins, plugin));
    app.finish();
    app.world_mut().spawn(with_rules(Room::resume(folder.path())));

    // The monsters never rest, and neither does the lift with its crate.
    let (_, lift) = expected.iter().find(|(name, _)| name.starts_with("Lift")).unwrap();
    let moves = |name: &str| name.starts_with("Monster") || expected[name].distance(*lift) < 2.0;
    let is_as_stored = |found: BTreeMap<String, Vec2>| {
        found.keys().eq(expected.keys())
            && found.iter().all(|(name, place)| moves(name) || place.distance(expected[name]) < 0.1)
    };
    let deadline = Instant::now() + Duration::from_secs(90);
    while !is_as_stored(things(app.world_mut())) {
        assert!(Instant::now() < deadline, "the level has {:?}", things(app.world_mut()));
        app.update();
        thread::sleep(Duration::from_millis(10));
    }
    assert_eq!(app.world().resource::<SharedLevel>().number(), stored.get::<u32>("level"));
}

/// Returns the place of each thing, by its kind and its id.
fn things(world: &mut World) -> BTreeMap<String, Vec2> {
    let mut things = world.query::<(&Kind, &SharedId, &Transform)>();
    things.iter(world).map(|(kind, id, place)| (format!("{kind:?} {id}"), place.translation.xy())).collect()
}
