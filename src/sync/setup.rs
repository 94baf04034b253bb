//! Makes a game's own start-up system its level, and one of its entities the model for every player's.

use super::{Synced, watch::Noticed};
use crate::{
    lifecycle::OnAdd,
    realtime::{LoadLevel, Placed, Player, RealtimeAppExt, Scenery},
    replicate::{QuorumSystems, SharedIn},
};
use bevy_app::prelude::*;
use bevy_ecs::{
    bundle::InsertMode,
    entity::EntityHashSet,
    entity_disabling::Disabled,
    prelude::*,
    resource::IsResource,
    system::{SystemId, SystemIdMarker},
};

/// The game's start-up systems, in order.
#[derive(Resource, Default)]
struct Setups(Vec<SystemId>);

/// Marks the disabled entity whose components every player gets.
#[derive(Component)]
#[component(clone_behavior = Ignore)]
struct Model;

/// Marks a player that has got them.
#[derive(Component)]
struct Modelled;

pub(super) fn register_setup(app: &mut App, setup: SystemId) {
    if !app.world().contains_resource::<Setups>() {
        app.share_levels().init_resource::<Setups>().add_observer(|load: On<LoadLevel>, mut commands: Commands| {
            commands.queue(run_setups);
            commands.queue(load.finish(""));
        });
    }
    app.world_mut().resource_mut::<Setups>().0.push(setup);
}

fn run_setups(world: &mut World) -> Result {
    let mut entities =
        world.query_filtered::<Entity, (Without<IsResource>, Without<SystemIdMarker>, Allow<Disabled>)>();
    let before: EntityHashSet = entities.iter(world).collect();
    let earlier = std::mem::take(&mut world.resource_mut::<Noticed>().spawned);
    for setup in world.resource::<Setups>().0.clone() {
        world.run_system(setup)?;
    }
    for (number, entity) in super::watch::take_spawned(world).into_iter().enumerate() {
        world.entity_mut(entity).insert(Placed::key(number.to_string()));
    }
    world.resource_mut::<Noticed>().spawned = earlier;
    let new: Vec<_> = entities.iter(world).filter(|entity| !before.contains(entity)).map(|it| (it, Scenery)).collect();
    world.insert_batch(new);
    Ok(())
}

pub(super) fn register_model<T: Component + Clone>(app: &mut App) {
    app.spawn_players(|_| Synced)
        .add_observer(set_aside::<T>)
        .add_systems(PreUpdate, dress_players.after(QuorumSystems::Apply).before(super::SyncSystems::Begin));
}

fn set_aside<T: Component>(
    added: OnAdd<T>,
    local: Query<(), Without<SharedIn>>,
    former: Query<Entity, (With<Model>, With<Disabled>)>,
    mut commands: Commands,
) {
    if local.contains(added.entity) {
        former.iter().for_each(|model| commands.entity(model).try_despawn());
        commands.entity(added.entity).remove::<Synced>().insert((Model, Disabled));
    }
}

fn dress_players(
    model: Single<(Entity, Option<Ref<Children>>), (With<Model>, With<Disabled>)>,
    players: Query<Entity, (With<Player>, Without<Modelled>)>,
    mut commands: Commands,
) {
    let (model, children) = model.into_inner();
    if children.is_some_and(|children| children.is_changed()) {
        commands.entity(model).insert_recursive::<Children>(Disabled);
    }
    for player in &players {
        commands.queue(move |world: &mut World| dress(world, model, player));
    }
}

/// A player keeps the values that the room has for it.
fn dress(world: &mut World, model: Entity, player: Entity) {
    world.entity_mut(player).insert(Modelled);
    world.entity_mut(model).clone_with_opt_out(player, |cloner| {
        cloner.without_required_by_components(|cloner| _ = cloner.deny::<(Disabled, Scenery, Synced)>());
        cloner.insert_mode(InsertMode::Keep).linked_cloning(true);
    });
    let player = world.entity(player);
    let own = [world.component_id::<Model>(), world.component_id::<Disabled>(), world.component_id::<Scenery>()];
    let components = world.inspect_entity(model).into_iter().flatten().filter(|info| !own.contains(&Some(info.id())));
    for info in components.filter(|info| !player.contains_id(info.id())) {
        if matches!(info.clone_behavior(), bevy_ecs::component::ComponentCloneBehavior::Default) {
            tracing::warn!("players don't get `{}` of their model; derive `Clone` for all its components", info.name());
        }
    }
}
