//! Sets the hero that a game spawns aside as the model, with its children.

use super::Heroes;
use crate::{realtime::Player, replicate::SharedIn, state::Synced};
use bevy_ecs::{component::ComponentId, entity_disabling::Disabled, prelude::*, world::DeferredWorld};

/// Marks the disabled entity whose components every player gets.
#[derive(Component)]
#[component(clone_behavior = Ignore)]
pub(super) struct Model {
    /// Whether this app has lost the model's parent, because the director's counts instead. The app then can't tell when the
    /// model's level ends.
    pub is_orphan: bool,
}

/// On the model and on its descendants.
#[derive(Component, Clone)]
#[component(clone_behavior = Ignore)]
pub(super) struct ModelPart {
    /// The components that it had before any hook or observer has added more.
    pub first_components: Vec<ComponentId>,
    /// Whether the game has marked it as `Synced`.
    pub is_synced: bool,
}

pub(super) type Models<'w, 's> = Query<'w, 's, (Entity, &'static Model), Allow<Disabled>>;

impl ModelPart {
    fn of(entity: EntityRef) -> Self {
        Self { first_components: entity.archetype().components().to_vec(), is_synced: entity.contains::<Synced>() }
    }
}

pub(super) fn set_aside<T: Component>(added: On<Add<T>>, mut world: DeferredWorld) {
    let model = added.entity;
    let entity = world.entity(model);
    if entity.contains::<SharedIn>() || entity.contains::<Player>() {
        return;
    }
    let part = ModelPart::of(entity);
    world.commands().queue(move |world: &mut World| {
        let former = Vec::from_iter(world.query_filtered::<Entity, (With<Model>, Allow<Disabled>)>().iter(world));
        former.into_iter().filter(|former| *former != model).for_each(|former| _ = world.try_despawn(former));
        if let Ok(mut model) = world.get_entity_mut(model) {
            model.insert(Model { is_orphan: false });
        }
        disable(world, model, part);
        world.resource_mut::<Heroes>().new_model = Some(world.change_tick());
    });
}

pub(super) fn set_child_aside(inserted: On<Insert<ChildOf>>, mut world: DeferredWorld) {
    let child = inserted.entity;
    let entity = world.entity(child);
    let parent = entity.get::<ChildOf>().map(ChildOf::parent);
    if parent.is_some_and(|parent| world.get::<ModelPart>(parent).is_some()) && !entity.contains::<SharedIn>() {
        let part = ModelPart::of(entity);
        world.commands().queue(move |world: &mut World| disable(world, child, part));
    }
}

/// `children!` spawns a child first, and then gives it its components.
pub(super) fn unsync_part(
    added: On<Add<Synced>>,
    mut parts: Query<&mut ModelPart, Allow<Disabled>>,
    mut commands: Commands,
) {
    if let Ok(mut part) = parts.get_mut(added.entity) {
        part.is_synced = true;
        commands.entity(added.entity).try_remove::<Synced>();
    }
}

fn disable(world: &mut World, entity: Entity, part: ModelPart) {
    let Ok(mut entity) = world.get_entity_mut(entity) else { return };
    let children = entity.get::<Children>().map(|children| children.to_vec()).unwrap_or_default();
    entity.remove::<Synced>().insert_if_new((part, Disabled));
    for child in children {
        if let Ok(part) = world.get_entity(child).map(ModelPart::of) {
            disable(world, child, part);
        }
    }
}

/// Detaches the model if it would go with one of these entities, which a guest has spawned and is about to discard.
pub(in crate::sync) fn rescue_from(world: &mut World, discarded: &[Entity]) {
    if discarded.is_empty() || !world.contains_resource::<Heroes>() {
        return;
    }
    let models = Vec::from_iter(world.query_filtered::<Entity, (With<Model>, Allow<Disabled>)>().iter(world));
    for model in models {
        let parent_of = |entity: &Entity| world.get::<ChildOf>(*entity).map(ChildOf::parent);
        if std::iter::successors(parent_of(&model), parent_of).any(|ancestor| discarded.contains(&ancestor)) {
            world.entity_mut(model).remove::<ChildOf>().insert(Model { is_orphan: true });
        }
    }
}
