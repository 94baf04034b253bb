//! Hooks, required components, states, clones and `Disabled` on shared entities.

use crate::{log::Log, syncing::bank::Look, things::*};
use bevy::ecs::{entity_disabling::Disabled, lifecycle::HookContext, world::DeferredWorld};

#[derive(Serialize, Deserialize, Portable)]
struct Go;

#[derive(Resource, Default)]
struct Count(u32);

fn count(mut world: DeferredWorld, _: HookContext) {
    world.resource_mut::<Count>().0 += 1;
}

#[derive(Component, Default)]
#[component(on_add = count)]
struct Model;

#[derive(Component, Serialize, Deserialize, Portable)]
#[component(on_add = count)]
#[require(Model)]
struct Goblin;

#[derive(Component, Default, Serialize, Deserialize, Portable)]
struct Club;

/// `Go` spawns a goblin, unless handlers see a club.
fn goblins(app: &mut App) {
    app.init_resource::<Count>().replicate::<Goblin>().replicate::<Club>();
    app.add_command(|_: In<Decided<Go>>, clubs: Shared<&Club>, mut room: RoomCommands| {
        clubs.iter().next().is_none().then(|| _ = room.spawn(Goblin)).or_reject("too dangerous")
    });
}

#[test]
fn hooks_run_only_in_apps_and_registered_requirements_reach_handlers() {
    let (mut party, [ada, ..]) = trio(|app| goblins(app.replicate_required::<Goblin, Club>()));
    (0..2).for_each(|_| party.propose(ada, Go));
    assert_eq!(party.agree(|world| world.resource::<Count>().0), 2, "one goblin and its model");
}

#[test]
fn a_requirement_that_only_the_app_has_is_reported() {
    let problems = Log::problems(|| _ = trio(|app| goblins(app.register_required_components::<Goblin, Club>())));
    assert!(problems[0].contains("Club`") && problems[0].contains("replicate_required"), "{problems:?}");
}

#[derive(States, Resource, Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, Portable)]
struct IsOver(bool);

/// `Go` ends a round or begins the next one. The count is that of the things when the round began, plus 100 for each round.
fn rounds(app: &mut App) {
    things(app.init_resource::<Count>().replicate_state::<IsOver>());
    app.add_command(|_: In<Decided<Go>>, mut is_over: ResMut<IsOver>| {
        is_over.0 = !is_over.0;
        Ok(())
    });
    app.add_observer(|it: On<Add<Thing>>, mut commands: Commands| {
        _ = commands.entity(it.entity).insert(DespawnOnExit(IsOver(false)))
    });
    app.add_systems(OnEnter(IsOver(false)), |all: Query<&Thing>, mut count: ResMut<Count>| {
        count.0 += 100 + all.count() as u32
    });
}

#[test]
fn the_second_round_has_what_despawn_on_exit_removed_also_for_a_newcomer() {
    let (mut party, [ada, ..]) = trio(rounds);
    party.spawn(ada, 0, Vec2::ZERO);
    party.run_for(ms(1_000));
    for things in [0, 1] {
        party.propose(ada, Go);
        party.run_for(ms(500));
        assert_eq!(party.count::<(With<Thing>, With<Mine>)>(ada), things);
    }
    party.join();
    party.run_for(ms(2_000));
    assert_eq!(
        party.agree(|world| (world.resource::<Count>().0, world.query::<&Thing>().iter(world).count())),
        (201, 1)
    );
}

#[test]
fn next_state_is_reported_and_runs_no_setup() {
    let (mut party, [ada, ..]) = trio(rounds);
    party.world(ada).resource_mut::<NextState<IsOver>>().set(IsOver(true));
    assert!(Log::problems(|| party.run_for(ms(200)))[0].contains("`NextState` has no effect"));
    assert_eq!(party.world(ada).resource::<Count>().0, 100);
}

#[test]
fn a_clone_is_local_and_a_despawned_entity_returns_when_it_changes() {
    let (mut party, [ada, bob, _]) = trio(things);
    party.spawn(ada, 0, Vec2::ZERO);
    party.thing(ada, 0).clone_and_spawn();
    party.thing(bob, 0).despawn();
    party.propose(ada, Do::Put(0, Vec2::X * 8.0));
    party.run_for(ms(500));
    assert_eq!(party.count::<(With<Thing>, Without<SharedId>, Without<Owner>, Without<Mine>)>(ada), 1);
    assert_eq!(party.at(bob, 0).x.round(), 8.0);
}

#[test]
fn a_disabled_entity_follows_its_movement_and_its_new_owner() {
    let (mut party, [ada, bob, cleo]) = trio(things);
    party.spawn(ada, 0, Vec2::ZERO);
    party.thing(bob, 0).insert(Disabled);
    party.propose(cleo, Do::Take(0));
    party.thing(cleo, 0).insert(Glide(10.0));
    party.run_for(ms(3_000));
    party.the::<With<Disabled>>(bob).remove::<Disabled>();
    let [film] = party.follow(500, [bob], 0);
    assert!(film[5] > 24.0 && film[29] > film[5] + 3.0, "{film:?}");
}

#[test]
fn a_levels_disabled_entities_are_shared_and_end_with_it() {
    let (mut party, [ada, ..]) = trio(|app| {
        things(app);
        app.share_levels().add_observer(|load: On<LoadLevel>, mut commands: Commands| {
            commands.spawn((Thing(0), Placed::key("ambush"), Disabled));
            commands.spawn((Scenery, Disabled));
            commands.queue(load.finish(""));
        });
    });
    assert_eq!(party.count::<(With<SharedId>, With<Disabled>)>(ada), 1);
    party.leave(ada);
    assert_eq!(party.count::<With<Disabled>>(ada), 0);
}

#[test]
fn a_levels_lever_names_each_apps_own_door() {
    /// Bevy's feature `serialize` would do without the conversions.
    #[derive(Component, Clone, Serialize, Deserialize, Portable)]
    #[serde(from = "u64", into = "u64")]
    struct Opens(#[entities] Entity);
    impl From<u64> for Opens {
        fn from(bits: u64) -> Self {
            Self(Entity::try_from_bits(bits).unwrap_or(Entity::PLACEHOLDER))
        }
    }
    impl From<Opens> for u64 {
        fn from(opens: Opens) -> Self {
            opens.0.to_bits()
        }
    }
    let (mut party, guests) = trio(|app| {
        things(app);
        app.replicate::<Opens>().share_levels().add_observer(|load: On<LoadLevel>, mut commands: Commands| {
            let door = commands.spawn((Thing(0), Placed::key("door"))).id();
            commands.spawn((Opens(door), Placed::key("lever")));
            commands.queue(load.finish(""));
        });
    });
    for guest in guests {
        assert_eq!(party.find(guest, 0), party.the::<With<Opens>>(guest).get::<Opens>().map(|opens| opens.0));
    }
}

#[test]
fn a_placed_entity_that_was_disabled_and_despawned_returns_with_its_local_components() {
    #[derive(Component)]
    struct Costume;
    let (mut party, [ada, bob, _]) = trio(|app| {
        things(app);
        app.share_levels().add_observer(|load: On<LoadLevel>, mut commands: Commands| {
            commands.spawn((Thing(0), Costume, Placed::key("crate")));
            commands.queue(load.finish(""));
        });
    });
    let mut thing = party.thing(bob, 0);
    thing.insert(Disabled);
    thing.despawn();
    party.propose(ada, Do::Put(0, Vec2::X * 8.0));
    party.run_for(ms(1_000));
    assert!(party.thing(bob, 0).contains::<Costume>());
}
