//! A world with Bevy's own types, saved on Bevy 0.19.

use bevy::{prelude::*, state::app::StatesPlugin};
use bevy_quorum::{game::*, playtest::Party, room::RoomSave};
use std::time::Duration;

const SAVE: &[u8] = include_bytes!("bevy_0_19.save");

#[derive(States, Reflect, Clone, Debug, Default, PartialEq, Eq, Hash)]
enum Weather {
    #[default]
    Dry,
    Rain,
}

#[derive(Component, Reflect, Clone, Debug, PartialEq)]
struct Mill {
    grinding: Timer,
    sails: Rot2,
    wind: Dir3,
    plot: IRect,
    miller: Entity,
}

#[derive(Component, Reflect, Clone)]
struct Hero;

#[derive(Component)]
struct Gate;

#[derive(Component, Reflect)]
struct Toll(u32);

const PLACE: Transform = Transform::from_xyz(1.0, 2.0, 3.0).with_scale(Vec3::splat(2.0));

fn game(app: &mut App) {
    app.add_plugins(StatesPlugin);
    app.init_state::<Weather>()
        .sync_state::<Weather>()
        .sync::<Transform>()
        .sync::<Name>()
        .sync::<Mill>()
        .sync::<Toll>();
    app.sync::<Hero>().one_per_player::<Hero>();
    app.add_systems(Startup, |mut commands: Commands| _ = commands.spawn(Hero));
    app.sync_setup(|mut commands: Commands| {
        _ = commands.spawn((Gate, Toll(0), Transform::from_xyz(9.0, 0.0, 0.0), Synced))
    });
}

fn mill(miller: Entity) -> Mill {
    let mut grinding = Timer::from_seconds(8.0, TimerMode::Repeating);
    grinding.tick(Duration::from_secs(3));
    Mill { grinding, sails: Rot2::FRAC_PI_2, wind: Dir3::NEG_X, plot: IRect::new(-1, -2, 3, 4), miller }
}

#[test]
fn a_world_that_was_saved_on_bevy_0_19_opens() {
    let mut party = Party::new(7, game);
    let player = party.open_save(RoomSave::from_bytes(SAVE).unwrap()).unwrap();
    let world = party.app(player).world_mut();
    let mut mills = world.query::<(&Mill, &Transform, &ChildOf, &DespawnOnExit<Weather>)>();
    let (stored, place, parent, until) = mills.single(world).unwrap();
    assert_eq!(*stored, mill(stored.miller));
    assert_eq!(*place, PLACE);
    assert_eq!(until.0, Weather::Rain);
    assert_eq!(world.get::<Name>(stored.miller).map(Name::as_str), Some("Ada"));
    assert!(world.entity(stored.miller).contains::<Hero>());
    assert!(world.entity(parent.0).contains::<Gate>());
    assert_eq!(world.get::<Toll>(parent.0).unwrap().0, 5);
    assert_eq!(*world.resource::<State<Weather>>(), Weather::Rain);
}

#[test]
#[ignore = "shows how the file was written; it must never change"]
fn save_the_world_with_bevys_types() {
    let mut party = Party::new(7, game);
    let [player] = party.gather();
    party.run_for(Duration::from_secs(1));
    let world = party.app(player).world_mut();
    let miller = world.query_filtered::<Entity, With<Hero>>().single(world).unwrap();
    let gate = world.query_filtered::<Entity, With<Gate>>().single(world).unwrap();
    world.entity_mut(miller).insert(Name::new("Ada"));
    world.entity_mut(gate).insert(Toll(5)).with_child((mill(miller), PLACE, DespawnOnExit(Weather::Rain), Synced));
    world.resource_mut::<NextState<Weather>>().set(Weather::Rain);
    party.run_for(Duration::from_secs(1));
    std::fs::write(std::env::temp_dir().join("bevy_0_19.save"), party.save(player).to_bytes()).unwrap();
}
