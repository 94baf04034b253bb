//! Maps the `#[entities]` of replicated components, which a level or the director has filled with its own entities.
//!
//! In the room's state, such a field has a token in place of the entity. Handlers can copy and compare tokens.

use crate::{
    state::{SharedValue, catch_decoding},
    wire,
};
use bevy_ecs::{entity::EntityMapper, prelude::*};

/// Finds an app's entity for a token. It exists in apps with levels or syncing, and never in the handlers' world.
#[derive(Resource)]
pub(crate) struct FindByToken(pub fn(&World, Entity) -> Entity);

pub(in crate::state) struct MapWith<F>(pub F);

impl<F: FnMut(Entity) -> Entity> EntityMapper for MapWith<F> {
    fn get_mapped(&mut self, source: Entity) -> Entity {
        (self.0)(source)
    }

    fn set_mapped(&mut self, _: Entity, _: Entity) {}
}

/// Replaces the tokens in a component with this world's entities.
pub(in crate::state) fn localise<T: Component>(mut value: T, world: &World) -> T {
    let find = |token| world.get_resource::<FindByToken>().map_or(token, |find| find.0(world, token));
    T::map_entities(&mut value, &mut MapWith(find));
    value
}

/// Returns whether a component is a relationship whose target this app lacks. Bevy would panic if it were inserted.
pub(crate) fn is_dangling<T: Component>(value: &mut T, world: &World) -> bool {
    let mut is_dangling = false;
    if T::relationship_accessor().is_some() && world.contains_resource::<FindByToken>() {
        let check = |target| {
            is_dangling |= world.get_entity(target).is_err();
            target
        };
        T::map_entities(value, &mut MapWith(check));
    }
    is_dangling
}

/// Returns whether a made-up value has mapped entities. With ones for bytes, each option and list in it has one item.
pub(in crate::state) fn are_mapped<T: Component + SharedValue>() -> bool {
    let mut has_any = false;
    if let Some(Some(mut sample)) = catch_decoding(std::any::type_name::<T>(), || wire::decode_prefix::<T>(&[1; 256])) {
        let note = |entity| {
            has_any = true;
            entity
        };
        T::map_entities(&mut sample, &mut MapWith(note));
    }
    has_any
}
