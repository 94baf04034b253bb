//! Encodes reflected values. An `Entity` becomes what all apps call it, and a `Handle` becomes its asset's path.

use crate::{
    realtime::tokens,
    state::catch_decoding,
    wire::{self, WireError},
};
#[cfg(feature = "assets")]
use bevy_asset::{AssetServer, EphemeralHandleBehavior, HandleDeserializeProcessor, HandleSerializeProcessor};
use bevy_ecs::prelude::*;
use bevy_reflect::{
    FromReflect, PartialReflect, TypeRegistration, TypeRegistry,
    serde::{
        ReflectDeserializerProcessor, ReflectSerializerProcessor, TypedReflectDeserializer, TypedReflectSerializer,
    },
};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::any::TypeId;

/// Appends an encoded value to `bytes`.
pub(super) fn encode(world: &World, value: &dyn PartialReflect, bytes: &mut Vec<u8>) -> Result<(), WireError> {
    let types = world.resource::<AppTypeRegistry>().read();
    wire::encode_onto(&TypedReflectSerializer::with_processor(value, &types, &Translator(world)), bytes)
}

/// Returns `None` if the bytes don't encode a `T`.
pub(super) fn decode<T: FromReflect>(world: &World, bytes: &[u8]) -> Option<T> {
    T::take_from_reflect(decode_reflected(world, TypeId::of::<T>(), bytes)?).ok()
}

fn decode_reflected(world: &World, type_id: TypeId, bytes: &[u8]) -> Option<Box<dyn PartialReflect>> {
    let types = world.resource::<AppTypeRegistry>().read();
    let registration = types.get(type_id)?;
    catch_decoding((registration.type_info().type_path(), bytes), || {
        wire::decode_with(TypedReflectDeserializer::with_processor(registration, &types, &mut Translator(world)), bytes)
    })?
}

/// Replaces the fields that mean something else in every app.
struct Translator<'a>(&'a World);

impl ReflectSerializerProcessor for Translator<'_> {
    fn try_serialize<S: Serializer>(
        &self,
        value: &dyn PartialReflect,
        types: &TypeRegistry,
        serializer: S,
    ) -> Result<Result<S::Ok, S>, S::Error> {
        if let Some(entity) = value.try_downcast_ref::<Entity>() {
            return tokens::of(self.0, *entity).serialize(serializer).map(Ok);
        }
        // Otherwise, it would need Bevy's feature `serialize`.
        if let Some(name) = value.try_downcast_ref::<Name>() {
            return serializer.serialize_str(name).map(Ok);
        }
        #[cfg(feature = "assets")]
        let handles = HandleSerializeProcessor { ephemeral_handle_behavior: EphemeralHandleBehavior::Error };
        #[cfg(not(feature = "assets"))]
        let handles = &();
        handles.try_serialize(value, types, serializer)
    }
}

impl ReflectDeserializerProcessor for Translator<'_> {
    #[cfg_attr(not(feature = "assets"), expect(unused_variables))]
    fn try_deserialize<'de, D: Deserializer<'de>>(
        &mut self,
        registration: &TypeRegistration,
        types: &TypeRegistry,
        deserializer: D,
    ) -> Result<Result<Box<dyn PartialReflect>, D>, D::Error> {
        if registration.type_id() == TypeId::of::<Entity>() {
            return Ok(Ok(Box::new(tokens::find(self.0, u64::deserialize(deserializer)?))));
        }
        if registration.type_id() == TypeId::of::<Name>() {
            return Ok(Ok(Box::new(Name::new(String::deserialize(deserializer)?))));
        }
        #[cfg(feature = "assets")]
        if let Some(mut server) = self.0.get_resource::<AssetServer>() {
            let mut handles = HandleDeserializeProcessor { load_from_path: &mut server };
            return handles.try_deserialize(registration, types, deserializer);
        }
        Ok(Err(deserializer))
    }
}
