//! An orchard whose rules are the director's systems. It wrote the synced worlds in `../stores/b14225a9`.
//!
//! A world knows its rules by their full names, so this module has to stay `releases::programs::orchard`.

use bevy::{ecs::entity_disabling::Disabled, prelude::*};
use bevy_quorum::game::*;
use std::hash::{BuildHasher, RandomState};

const TREES: usize = 5;

/// Isn't synced, so it shows which of the setup's entities has got a stored value.
#[derive(Component, Clone)]
pub struct Sign(pub String);

#[derive(Component, Reflect)]
struct Tree {
    apples: u32,
}

#[derive(Component, Clone, Reflect)]
pub struct Hero;

/// A synced child of each hero.
#[derive(Component, Clone, Reflect)]
struct Basket {
    apples: u32,
}

/// While it is closed, the changes of the trees are the backlog of `count_trees`.
#[derive(Resource, Reflect, Default)]
struct Office {
    is_open: bool,
}

/// Gets a line for each tree that `count_trees` sees as changed.
#[derive(Resource, Reflect, Default)]
struct Accounts(Vec<String>);

#[derive(Message, Reflect)]
pub enum Wish {
    Pick { tree: Entity, apples: u32 },
    Fall,
    OpenOffice,
    CloseOffice,
}

pub fn plugin(app: &mut App) {
    let is_open = |office: Res<Office>| office.is_open;
    app.init_resource::<Office>()
        .init_resource::<Accounts>()
        .sync_resource::<Office>()
        .sync_resource::<Accounts>()
        .sync::<Tree>()
        .sync::<Basket>()
        .sync::<Transform>()
        .stream(Stream::transform())
        .sync_hero::<Hero>()
        .allow_couch()
        .add_player_message::<Wish>()
        .sync_setup(plant_trees)
        .add_systems(Startup, spawn_model)
        .add_systems(Update, (grant_wishes, count_trees.run_if(is_open)).chain().run_if(is_director));
}

fn spawn_model(mut commands: Commands) {
    let basket = (Basket { apples: 0 }, Sign("wicker basket".into()), Sprite::default(), Synced);
    commands.spawn((Hero, Sprite::default(), children![basket]));
}

/// The trees have no names, and other places and values in every run. So only their types tell a world what they are.
fn plant_trees(mut commands: Commands) {
    let random = |limit: u64| RandomState::new().hash_one(()) % limit;
    for number in 0..TREES {
        let place = Transform::from_xyz(random(1_000) as f32, random(1_000) as f32, 0.0);
        let tree = Tree { apples: 100 + random(900) as u32 };
        commands.spawn((Sign(format!("tree {number}")), tree, place, Sprite::default(), Synced));
    }
}

fn grant_wishes(
    mut wishes: MessageReader<FromPlayer<Wish>>,
    mut trees: Query<&mut Tree>,
    mut baskets: Query<(&mut Basket, &ChildOf)>,
    mut office: ResMut<Office>,
    mut commands: Commands,
) -> Result {
    for wish in wishes.read() {
        match wish.value {
            Wish::Pick { tree, apples } => {
                trees.get_mut(tree)?.apples -= apples;
                let own = baskets.iter_mut().find(|(_, child_of)| child_of.parent() == wish.player);
                own.ok_or("the hero has no basket")?.0.apples += apples;
            }
            Wish::Fall => commands.entity(wish.player).despawn(),
            Wish::OpenOffice => office.is_open = true,
            Wish::CloseOffice => office.is_open = false,
        }
    }
    Ok(())
}

fn count_trees(trees: Query<(&Sign, &Tree), Changed<Tree>>, mut accounts: ResMut<Accounts>) {
    let mut lines = Vec::from_iter(trees.iter().map(|(sign, tree)| format!("{} with {}", sign.0, tree.apples)));
    lines.sort();
    if !lines.is_empty() {
        accounts.0.extend(lines);
    }
}

/// Returns a line for everything that this app shows, and for the heroes of absent players, in alphabetical order.
pub fn describe(world: &mut World) -> Vec<String> {
    let mut lines = world.run_system_cached(describe_entities).expect("queries are always valid");
    lines.push(format!("the office is {}", if world.resource::<Office>().is_open { "open" } else { "closed" }));
    let accounts = world.resource::<Accounts>().0.iter().enumerate();
    lines.extend(accounts.map(|(number, account)| format!("account {number:02}: {account}")));
    lines.sort();
    lines
}

fn describe_entities(
    trees: Query<(Option<&Sign>, &Tree, &Transform, Has<Sprite>)>,
    heroes: Query<(&RoomPlayer, &Transform, Has<Couch>), (With<Hero>, Allow<Disabled>)>,
    baskets: Query<(Option<&Sign>, &Basket, &ChildOf, Has<Sprite>), Allow<Disabled>>,
) -> Vec<String> {
    let name = |sign: Option<&Sign>, has_sprite: bool| match sign {
        Some(sign) if has_sprite => sign.0.clone(),
        _ => "something without its local components".to_owned(),
    };
    let place = |transform: &Transform| transform.translation.xy().round().as_ivec2();

    let mut lines = Vec::new();
    for (sign, tree, transform, has_sprite) in trees {
        lines.push(format!("{} at {} has {} apples", name(sign, has_sprite), place(transform), tree.apples));
    }
    for (player, transform, is_on_couch) in heroes {
        let seat = if is_on_couch { "on a couch" } else { "with an app" };
        lines.push(format!("hero {} {seat} is at {}", player.number, place(transform)));
    }
    for (sign, basket, child_of, has_sprite) in baskets {
        // The model's basket belongs to no player.
        if let Ok((player, ..)) = heroes.get(child_of.parent()) {
            lines.push(format!("hero {} has {} apples in a {}", player.number, basket.apples, name(sign, has_sprite)));
        }
    }
    lines
}
