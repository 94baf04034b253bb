//! A castle whose rules are the director's systems. It has every kind of synced value, and needs no window.

use bevy::{prelude::*, state::app::StatesPlugin};
use bevy_quorum::game::*;

#[derive(States, Reflect, Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
enum Daytime {
    #[default]
    Day,
    Night,
}

/// Isn't synced, so it shows which of the setup's entities has got a stored value.
#[derive(Component)]
pub struct Sign(pub &'static str);

#[derive(Component, Reflect)]
struct Chest {
    gold: u32,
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
pub struct Hero {
    gold: u32,
    pet: Option<Entity>,
}

#[derive(Component, Reflect)]
struct Pet {
    name: String,
    owner: Entity,
}

/// A hero's child that lasts for one night.
#[derive(Component, Reflect)]
struct Torch;

/// Gets a line for each wish that is read.
#[derive(Resource, Reflect, Default)]
struct Chronicle(Vec<String>);

#[derive(Message, Reflect)]
pub enum Wish {
    Loot { chest: Entity, gold: u32 },
    Smash { chest: Entity },
    Pull { lever: Entity },
    Adopt { name: String },
    WaitForNight,
    WaitForDay,
}

pub fn plugin(app: &mut App) {
    app.add_plugins(StatesPlugin)
        .init_state::<Daytime>()
        .init_resource::<Chronicle>()
        .sync_state::<Daytime>()
        .sync_resource::<Chronicle>()
        .sync::<Chest>()
        .sync::<Door>()
        .sync::<Lever>()
        .sync::<Hero>()
        .sync::<Pet>()
        .sync::<Torch>()
        .sync::<Transform>()
        .stream(Stream::position_2d(512.0))
        .one_per_player::<Hero>()
        .add_player_message::<Wish>()
        .sync_setup(build_castle)
        .add_systems(Startup, spawn_model)
        .add_systems(Update, grant_wishes.run_if(is_director));
}

fn spawn_model(mut commands: Commands) {
    commands.spawn((Hero { gold: 0, pet: None }, Transform::default()));
}

fn build_castle(mut commands: Commands) {
    let gate = commands.spawn((Sign("gate"), Door { is_open: false }, Synced)).id();
    let hatch = commands.spawn((Sign("hatch"), Door { is_open: false }, Synced)).id();
    commands.spawn((Sign("left lever"), Lever { door: hatch }, Synced));
    commands.spawn((Sign("right lever"), Lever { door: gate }, Synced));
    for (sign, x) in [("oak chest", -100.0), ("iron chest", 50.0), ("rotten chest", 200.0)] {
        commands.spawn((Sign(sign), Chest { gold: 100 }, Transform::from_xyz(x, 80.0, 0.0), Synced));
    }
}

fn grant_wishes(
    mut wishes: MessageReader<FromPlayer<Wish>>,
    mut heroes: Query<(&mut Hero, &RoomPlayer)>,
    mut chests: Query<&mut Chest>,
    mut doors: Query<&mut Door>,
    levers: Query<&Lever>,
    mut chronicle: ResMut<Chronicle>,
    mut daytime: ResMut<NextState<Daytime>>,
    mut commands: Commands,
) -> Result {
    for wish in wishes.read() {
        let (mut hero, player) = heroes.get_mut(wish.player)?;
        let deed = match &wish.value {
            Wish::Loot { chest, gold } => {
                chests.get_mut(*chest)?.gold -= gold;
                hero.gold += gold;
                "loots"
            }
            Wish::Smash { chest } => {
                commands.entity(*chest).despawn();
                "smashes"
            }
            Wish::Pull { lever } => {
                let mut door = doors.get_mut(levers.get(*lever)?.door)?;
                door.is_open = !door.is_open;
                "pulls"
            }
            Wish::Adopt { name } => {
                hero.pet = Some(commands.spawn((Pet { name: name.clone(), owner: wish.player }, Synced)).id());
                "adopts"
            }
            Wish::WaitForNight => {
                daytime.set(Daytime::Night);
                commands.spawn((Torch, ChildOf(wish.player), DespawnOnExit(Daytime::Night), Synced));
                "lights a torch"
            }
            Wish::WaitForDay => {
                daytime.set(Daytime::Day);
                "sleeps"
            }
        };
        chronicle.0.push(format!("hero {} {deed}", player.number));
    }
    Ok(())
}

/// Returns a line for everything that this app shows, in alphabetical order.
pub fn describe(world: &mut World) -> Vec<String> {
    let mut lines = world.run_system_cached(describe_entities).expect("queries are always valid");
    lines.push(format!("it is {:?}", world.resource::<State<Daytime>>().get()));
    let deeds = world.resource::<Chronicle>().0.iter().enumerate();
    lines.extend(deeds.map(|(number, deed)| format!("deed {number:02}: {deed}")));
    lines.sort();
    lines
}

fn describe_entities(
    names: Query<AnyOf<(&Sign, &RoomPlayer, &Pet)>>,
    chests: Query<(Entity, &Chest, &Transform)>,
    doors: Query<(Entity, &Door)>,
    levers: Query<(Entity, &Lever)>,
    heroes: Query<(Entity, &Hero, &Transform)>,
    pets: Query<&Pet>,
    torches: Query<&ChildOf, With<Torch>>,
) -> Vec<String> {
    let name = |entity: Entity| match names.get(entity) {
        Ok((Some(sign), ..)) => sign.0.to_owned(),
        Ok((_, Some(player), _)) => format!("hero {}", player.number),
        Ok((.., Some(pet))) => pet.name.clone(),
        _ => "a lost entity".to_owned(),
    };
    let place = |transform: &Transform| transform.translation.xy().round().as_ivec2();

    let mut lines = Vec::new();
    for (entity, chest, transform) in chests {
        lines.push(format!("{} at {} has {} gold", name(entity), place(transform), chest.gold));
    }
    for (entity, door) in doors {
        lines.push(format!("{} is {}", name(entity), if door.is_open { "open" } else { "shut" }));
    }
    for (entity, lever) in levers {
        lines.push(format!("{} moves {}", name(entity), name(lever.door)));
    }
    for (entity, hero, transform) in heroes {
        let pet = hero.pet.map_or("no pet".to_owned(), name);
        lines.push(format!("{} at {} has {} gold and {pet}", name(entity), place(transform), hero.gold));
    }
    lines.extend(pets.iter().map(|pet| format!("{} follows {}", pet.name, name(pet.owner))));
    lines.extend(torches.iter().map(|child_of| format!("{} holds a torch", name(child_of.parent()))));
    lines
}
