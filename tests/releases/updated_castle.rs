//! A later build of the castle, with other types and another setup, opens the world of `b3dbea96`.

use crate::{
    player::{Game, Player, wait_for_lines},
    stores::{FIFTH, Stored},
    support::{Lab, TIMEOUT},
};
use bevy::{prelude::*, state::app::StatesPlugin};
use bevy_quorum::{game::*, realtime::Placed, replicate::RoomState};
use std::time::Instant;

/// Copies of the types that have changed.
mod former {
    use super::*;

    #[derive(Reflect)]
    pub enum Daytime {
        Day,
        Night,
    }

    #[derive(Reflect)]
    pub struct Chest {
        pub gold: u32,
    }

    #[derive(Reflect)]
    pub struct Pet {
        pub name: String,
        pub owner: Entity,
    }
}

#[derive(States, Reflect, Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
enum Daytime {
    #[default]
    Day,
    Dusk,
    Night,
}

#[derive(Component)]
struct Sign(&'static str);

#[derive(Component, Reflect)]
struct Chest {
    cents: u32,
}

#[derive(Component, Reflect)]
struct Door {
    is_open: bool,
}

#[derive(Component, Reflect)]
struct Lever {
    door: Entity,
}

#[derive(Component, Clone, Reflect)]
struct Hero {
    gold: u32,
    pet: Option<Entity>,
}

#[derive(Component, Clone, Reflect)]
struct Stamina(u32);

#[derive(Component, Reflect)]
struct Companion {
    owner: Entity,
    level: u8,
    name: String,
}

#[derive(Component, Reflect)]
struct Torch;

fn without_migrations(app: &mut App) {
    app.add_plugins(StatesPlugin).init_state::<Daytime>().sync_state::<Daytime>();
    app.sync::<Chest>().sync::<Door>().sync::<Lever>().sync::<Hero>().sync::<Companion>().sync::<Torch>();
    app.sync::<Stamina>().sync::<Transform>().stream(Stream::position_2d(512.0)).one_per_player::<Hero>();
    app.rename_type::<Companion>("Pet").retire("chronicle").sync_setup(build_castle);
    app.add_systems(Startup, |mut commands: Commands| {
        commands.spawn((Hero { gold: 0, pet: None }, Stamina(100), Transform::default()));
    });
}

fn with_migrations(app: &mut App) {
    without_migrations(app);
    app.add_migration(|old: former::Chest| Chest { cents: 100 * old.gold });
    app.add_migration(|old: former::Pet| Companion { owner: old.owner, level: 1, name: old.name });
    app.add_migration(|old: former::Daytime| match old {
        former::Daytime::Day => Daytime::Day,
        former::Daytime::Night => Daytime::Night,
    });
}

fn build_castle(mut commands: Commands) {
    commands.spawn((Sign("new chest"), Chest { cents: 1 }, Placed::key("new chest"), Synced));
    let gate = commands.spawn((Sign("gate"), Door { is_open: false }, Synced)).id();
    let hatch = commands.spawn((Sign("hatch"), Door { is_open: false }, Synced)).id();
    commands.spawn((Sign("left lever"), Lever { door: hatch }, Synced));
    commands.spawn((Sign("right lever"), Lever { door: gate }, Synced));
    for (sign, x) in [("oak chest", -100.0), ("iron chest", 50.0), ("rotten chest", 200.0)] {
        commands.spawn((Sign(sign), Chest { cents: 10_000 }, Transform::from_xyz(x, 80.0, 0.0), Synced));
    }
}

fn describe(world: &mut World, _: Entity) -> Vec<String> {
    let mut lines = vec![format!("it is {:?}", world.resource::<State<Daytime>>().get())];
    for (sign, chest) in world.query::<(&Sign, &Chest)>().iter(world) {
        lines.push(format!("{} has {} cents", sign.0, chest.cents));
    }
    for pet in world.query::<&Companion>().iter(world) {
        let owner = world.get::<RoomPlayer>(pet.owner).map(|player| player.number);
        let stamina = world.get::<Stamina>(pet.owner).map(|stamina| stamina.0);
        lines.push(format!("{} of level {} follows hero {owner:?} with stamina {stamina:?}", pet.name, pet.level));
    }
    for until in world.query_filtered::<&DespawnOnExit<Daytime>, With<Torch>>().iter(world) {
        lines.push(format!("a torch burns through the {:?}", until.0));
    }
    lines.sort();
    lines
}

#[test]
fn a_castle_opens_in_a_build_with_changed_types_once_that_has_the_former_ones() {
    let lab = Lab::new();
    for store in ["castle", "castle-killed"] {
        Stored::unpack(FIFTH, store, &lab.path(store));
        let start = |plugin| {
            Player::start(Game { plugin, describe }, Room::open(lab.url()).or_resume(lab.path(store)).lasting())
        };

        let mut refused = start(without_migrations);
        let deadline = Instant::now() + TIMEOUT;
        let error = loop {
            refused.app.update();
            if let Some(RoomState::Failed(error)) = refused.get() {
                break error.to_string();
            }
            assert!(Instant::now() < deadline, "the castle isn't refused");
        };
        assert!(error.contains("`add_migration` with a copy of the former type"), "{error}");
        refused.close();

        let world = [
            "Rex of level 1 follows hero Some(1) with stamina Some(100)",
            "Tom of level 1 follows hero Some(0) with stamina Some(100)",
            "a torch burns through the Night",
            "iron chest has 8800 cents",
            "it is Night",
            "new chest has 1 cents",
            "oak chest has 7000 cents",
        ];
        for _ in 0..2 {
            let mut ada = start(with_migrations);
            wait_for_lines(&mut [&mut ada], &world.map(String::from));
            ada.close();
        }
    }
}
