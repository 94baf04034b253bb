//! Moves values of registered types between worlds and bytes.

use super::entity_fields::{self, MapWith, is_dangling, localise};
use crate::{
    room::StateError,
    state::{
        Arrival, Envelope, Layout, Portable, Streamed, ValueRef, execution::fingerprint::mix_bytes, is_later,
        layout::Mistake,
    },
    wire::{self, DECODE_BYTES_MAX, WireError},
};
use bevy_ecs::{
    change_detection::Tick,
    component::{Immutable, Mutable},
    prelude::*,
};
use serde::{Serialize, de::DeserializeOwned};
use std::{
    any::{Any, TypeId},
    ops::Deref,
    sync::Arc,
};

/// A component or a resource that can be part of a room's shared state. Every type that implements serde's `Serialize`
/// and `Deserialize`, and owns its data, implements this trait automatically.
#[diagnostic::on_unimplemented(
    message = "`{Self}` can't be part of a room's shared state",
    note = "derive `Serialize` and `Deserialize` for it, and register it with `replicate` or `replicate_resource`"
)]
pub trait SharedValue: Serialize + DeserializeOwned + Send + Sync + 'static {}

#[diagnostic::do_not_recommend]
impl<T: Serialize + DeserializeOwned + Send + Sync + 'static> SharedValue for T {}

/// A registered type of component or resource.
#[derive(Clone)]
pub(crate) struct ValueType {
    pub name: &'static str,
    /// The same in every build, unlike the type's number in the registry.
    pub name_hash: u64,
    /// The version that this build writes, and the earliest that it reads.
    pub version: u16,
    pub oldest: u16,
    pub type_id: TypeId,
    pub is_resource: bool,
    /// Whether the director's systems may write it.
    pub is_synced: bool,
    /// Whether only apps decode it. The room keeps its bytes, and handlers can't use it.
    pub is_opaque: bool,
    pub layout: Layout,
    pub access: Arc<dyn Access>,
    /// Set if owners stream it.
    pub stream: Option<Arc<dyn Streamed>>,
}

/// Reads and writes the values of one type in a world. For resources, `entity` doesn't matter. The defaults suit opaque types.
pub(crate) trait Access: Send + Sync {
    /// Returns whether a value has changed after `since`.
    fn has_changed(&self, _world: &World, _entity: Entity, _since: Tick) -> bool {
        false
    }
    /// Appends an encoded value to `bytes`. Returns `false` if there is none.
    fn encode(&self, world: &World, entity: Entity, bytes: &mut Vec<u8>) -> Result<bool, WireError>;
    /// Appends an encoded value to `bytes` if it has changed after `since`, and decodes it again. Returns whether it has
    /// changed.
    fn recode(
        &self,
        _world: &mut World,
        _entity: Entity,
        _since: Tick,
        _bytes: &mut Vec<u8>,
    ) -> Result<bool, WireError> {
        Ok(false)
    }
    /// Replaces a value. Returns `false` and changes nothing if the new one can't be decoded.
    fn set(&self, world: &mut World, entity: Entity, value: ValueRef) -> bool;
    /// Changes a component in place, so that no hook or observer runs. Returns `false` if it has to be [set](Self::set).
    fn overwrite(&self, _world: &mut World, _entity: Entity, _bytes: &[u8]) -> bool {
        false
    }
    /// Returns whether an app can decode a value.
    fn can_decode(&self, _world: &World, _bytes: &[u8]) -> bool {
        true
    }
    /// Returns whether the type has a `Timer` or a `Stopwatch` that [`has_only_run`](Self::has_only_run) finds.
    fn has_timers(&self) -> bool {
        false
    }
    /// Returns whether two values differ only in how long their timers have run.
    fn has_only_run(&self, _before: &[u8], _after: &[u8]) -> bool {
        false
    }
    /// Gives an app's entity a component, together with others. Does nothing if the value can't be decoded.
    fn arrive(&self, _arrival: &mut Arrival, _value: ValueRef) {}
    /// Returns an encoded component with other `#[entities]`, or `None` if the type maps its entities itself.
    fn map_entities(&self, _value: ValueRef, _map: &dyn Fn(Entity) -> Entity) -> Option<Vec<u8>> {
        None
    }

    /// Decodes a component. Returns `None` for resources.
    fn decode(&self, _value: ValueRef) -> Option<Box<dyn Any>> {
        None
    }
    /// Removes a component, or resets a resource to its default.
    fn remove(&self, world: &mut World, entity: Entity);
    /// Returns whether the value is encoded the same way again after it is decoded.
    fn is_canonical(&self, _value: ValueRef) -> bool {
        true
    }
    /// Returns the types of the components that this one requires.
    fn required(&self, _world: &mut World) -> Vec<TypeId> {
        Vec::new()
    }
}

/// Replaces the values of mutable or immutable components. Both kinds of [`Component::Mutability`] implement it, so
/// every component can be replicated.
pub trait ReplaceComponent<T> {
    /// Borrows a component, unless it has to be inserted again to change it.
    #[doc(hidden)]
    fn borrow<'a>(entity: &'a mut EntityWorldMut) -> Option<Mut<'a, T>>;

    /// Borrows a mutable component as a query would, even if inserting it again would run hooks or observers.
    #[doc(hidden)]
    fn borrow_always<'a>(_entity: &'a mut EntityWorldMut) -> Option<Mut<'a, T>> {
        None
    }
}

impl<T: Component<Mutability = Mutable>> ReplaceComponent<T> for Mutable {
    fn borrow_always<'a>(entity: &'a mut EntityWorldMut) -> Option<Mut<'a, T>> {
        entity.get_mut::<T>()
    }

    fn borrow<'a>(entity: &'a mut EntityWorldMut) -> Option<Mut<'a, T>> {
        let archetype = entity.archetype();
        let is_observed = archetype.has_insert_hook()
            || archetype.has_insert_observer()
            || archetype.has_discard_hook()
            || archetype.has_discard_observer();
        // Inserting takes several times as long.
        if is_observed { None } else { entity.get_mut::<T>() }
    }
}

impl<T: Component<Mutability = Immutable>> ReplaceComponent<T> for Immutable {
    fn borrow<'a>(_: &'a mut EntityWorldMut) -> Option<Mut<'a, T>> {
        None
    }
}

/// Decodes a value that any supported version of its type wrote.
type Decode<T> = fn(ValueRef) -> Option<T>;

struct Components<T>(Decode<T>);

struct Resources<T>(Decode<T>);

impl ValueType {
    pub fn component<T: Component<Mutability: ReplaceComponent<T>> + Portable>() -> Self {
        Self { oldest: T::OLDEST, ..Self::new::<T>(T::NAME, T::VERSION, false, Components::<T>(decode)) }
            .allowing_mapped::<T>()
    }

    /// Registers a component of another crate, which can't implement [`Portable`]. It has only one version.
    pub fn foreign_component<T: Component<Mutability: ReplaceComponent<T>> + SharedValue>(name: &'static str) -> Self {
        Self::new::<T>(name, 0, false, Components::<T>(decode_foreign)).allowing_mapped::<T>()
    }

    pub fn resource<T: Resource + Portable + Default>() -> Self {
        Self { oldest: T::OLDEST, ..Self::new::<T>(T::NAME, T::VERSION, true, Resources::<T>(decode)) }
    }

    fn new<T: SharedValue>(name: &'static str, version: u16, is_resource: bool, access: impl Access + 'static) -> Self {
        let (type_id, layout, access) = (TypeId::of::<T>(), Layout::of::<T>(), Arc::new(access));
        Self {
            name,
            name_hash: 0,
            version,
            oldest: version,
            type_id,
            is_resource,
            is_synced: false,
            is_opaque: false,
            layout,
            access,
            stream: None,
        }
        .named(name)
    }

    fn allowing_mapped<T: Component + SharedValue>(mut self) -> Self {
        if self.layout.mistakes.contains(&Mistake::Entity) && entity_fields::are_mapped::<T>() {
            self.layout.mistakes.remove(&Mistake::Entity);
        }
        self
    }

    pub fn opaque<T: 'static>(
        name: &'static str,
        version: u16,
        is_resource: bool,
        access: impl Access + 'static,
    ) -> Self {
        let layout = Layout::unknown(std::any::type_name::<T>());
        Self {
            type_id: TypeId::of::<T>(),
            is_opaque: true,
            layout,
            ..Self::new::<()>(name, version, is_resource, access)
        }
    }

    /// Returns the error for a value of this type that can't be decoded.
    pub(in crate::state) fn unreadable(&self, version: u16) -> StateError {
        let name = self.name;
        if is_later(version, self.version) {
            return StateError::LaterVersion { name, version, own: self.version };
        }
        StateError::Unreadable { name, version }
    }

    /// Returns whether this is a resource in the handlers' world.
    pub fn is_typed_resource(&self) -> bool {
        self.is_resource && !self.is_opaque
    }

    /// Returns whether this is a component, and not one that the room itself keeps in order.
    pub fn is_games_component(&self) -> bool {
        !self.is_resource && !self.name.starts_with(wire::RESERVED)
    }

    pub(in crate::state) fn named(self, name: &'static str) -> Self {
        Self { name, name_hash: mix_bytes(0, name.as_bytes()), ..self }
    }
}

fn decode<T: Portable>(value: ValueRef) -> Option<T> {
    Envelope { name: T::NAME, version: value.version, body: value.bytes }.open()
}

fn decode_foreign<T: SharedValue>(value: ValueRef) -> Option<T> {
    (value.version == 0).then(|| wire::decode(value.bytes, value.bytes.len()).ok())?
}

fn is_canonical<T: SharedValue>(value: ValueRef, decode: Decode<T>) -> bool {
    decode(value).and_then(|value| wire::encode(&value).ok()).is_some_and(|bytes| bytes == value.bytes)
}

/// Encodes a value that has changed after `since`, and returns what its bytes decode to.
fn recode<T: SharedValue>(
    value: &(impl DetectChanges + Deref<Target = T>),
    since: Tick,
    now: Tick,
    bytes: &mut Vec<u8>,
) -> Result<Option<T>, WireError> {
    if !value.last_changed().is_newer_than(since, now) {
        return Ok(None);
    }
    let start = bytes.len();
    wire::encode_onto(&**value, bytes)?;
    wire::decode(&bytes[start..], DECODE_BYTES_MAX).map(Some)
}

impl<T: Component<Mutability: ReplaceComponent<T>> + SharedValue> Access for Components<T> {
    fn has_changed(&self, world: &World, entity: Entity, since: Tick) -> bool {
        let ticks = world.get_entity(entity).ok().and_then(|entity| entity.get_change_ticks::<T>());
        ticks.is_some_and(|ticks| ticks.is_changed(since, world.read_change_tick()))
    }

    fn encode(&self, world: &World, entity: Entity, bytes: &mut Vec<u8>) -> Result<bool, WireError> {
        let value = world.get::<T>(entity);
        value.map(|value| wire::encode_onto(value, bytes)).transpose().map(|encoded| encoded.is_some())
    }

    fn recode(&self, world: &mut World, entity: Entity, since: Tick, bytes: &mut Vec<u8>) -> Result<bool, WireError> {
        let now = world.change_tick();
        let Ok(mut entity) = world.get_entity_mut(entity) else { return Ok(false) };
        if let Some(mut component) = T::Mutability::borrow(&mut entity) {
            let recoded = recode(&component, since, now, bytes)?;
            return Ok(recoded.map(|value| *component = value).is_some());
        }
        let component = entity.get_ref::<T>();
        let recoded = component.map(|component| recode(&component, since, now, bytes)).transpose()?.flatten();
        Ok(recoded.map(|value| _ = entity.insert(value)).is_some())
    }

    fn set(&self, world: &mut World, entity: Entity, value: ValueRef) -> bool {
        let Some((value, mut entity)) = (self.0)(value).zip(world.get_entity_mut(entity).ok()) else { return false };
        let mut value = localise(value, entity.world());
        if is_dangling(&mut value, entity.world()) {
            entity.remove::<T>();
            return true;
        }
        match T::Mutability::borrow(&mut entity) {
            Some(mut component) => *component = value,
            None => _ = entity.insert(value),
        }
        true
    }

    fn arrive(&self, arrival: &mut Arrival, value: ValueRef) {
        let Some(mut value) = (self.0)(value).map(|value| localise(value, arrival.world())) else { return };
        if is_dangling(&mut value, arrival.world()) {
            return;
        }
        if let Some(mut entity) = arrival.entity()
            && let Some(mut component) = T::Mutability::borrow(&mut entity)
        {
            *component = value;
        } else {
            arrival.add(value);
        }
    }

    fn map_entities(&self, value: ValueRef, map: &dyn Fn(Entity) -> Entity) -> Option<Vec<u8>> {
        let mut value = (self.0)(value)?;
        let mut bytes = Vec::new();
        T::map_entities(&mut value, &mut MapWith(map));
        wire::encode_onto(&value, &mut bytes).ok().map(|()| bytes)
    }

    fn decode(&self, value: ValueRef) -> Option<Box<dyn Any>> {
        Some(Box::new((self.0)(value)?))
    }

    fn remove(&self, world: &mut World, entity: Entity) {
        if let Ok(mut entity) = world.get_entity_mut(entity) {
            entity.remove::<T>();
        }
    }

    fn is_canonical(&self, value: ValueRef) -> bool {
        is_canonical(value, self.0)
    }

    fn required(&self, world: &mut World) -> Vec<TypeId> {
        required_by::<T>(world)
    }
}

/// Returns the types of the components that `T` requires in this world.
pub(crate) fn required_by<T: Component>(world: &mut World) -> Vec<TypeId> {
    let id = world.register_component::<T>();
    let required = world.get_required_components_by_id(id).into_iter().flat_map(|required| required.iter_ids());
    required.filter_map(|component| world.components().get_info(component)?.type_id()).collect()
}

impl<T: Resource + SharedValue + Default> Access for Resources<T> {
    fn has_changed(&self, world: &World, _: Entity, since: Tick) -> bool {
        let ticks = world.get_resource_change_ticks::<T>();
        ticks.is_some_and(|ticks| ticks.is_changed(since, world.read_change_tick()))
    }

    fn encode(&self, world: &World, _: Entity, bytes: &mut Vec<u8>) -> Result<bool, WireError> {
        let value = world.get_resource::<T>();
        value.map(|value| wire::encode_onto(value, bytes)).transpose().map(|encoded| encoded.is_some())
    }

    fn recode(&self, world: &mut World, _: Entity, since: Tick, bytes: &mut Vec<u8>) -> Result<bool, WireError> {
        let now = world.change_tick();
        let resource = world.get_resource_ref::<T>();
        let recoded = resource.map(|resource| recode(&resource, since, now, bytes)).transpose()?.flatten();
        Ok(recoded.map(|value| world.insert_resource(value)).is_some())
    }

    fn set(&self, world: &mut World, _: Entity, value: ValueRef) -> bool {
        let value = (self.0)(value);
        let is_decoded = value.is_some();
        value.into_iter().for_each(|value| world.insert_resource(value));
        is_decoded
    }

    fn remove(&self, world: &mut World, _: Entity) {
        world.insert_resource(T::default());
    }

    fn is_canonical(&self, value: ValueRef) -> bool {
        is_canonical(value, self.0)
    }
}
