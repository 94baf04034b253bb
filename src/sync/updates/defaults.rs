//! Finds the value of a field that a stored value lacks.

use super::reflected::Reflected;
use crate::{
    state::schema::{Leaf, Member, Node, NodeIndex},
    sync::values::codec,
};
use bevy_ecs::prelude::*;
use bevy_reflect::{
    PartialReflect, ReflectFromReflect, ReflectRef, TypeInfo, std_traits::ReflectDefault, structs::DynamicStruct,
};

/// The maximum number of types within each other. An enum's first variant may contain the enum again.
const DEPTH_MAX: usize = 32;

pub(super) struct Defaults<'a> {
    pub world: &'a World,
    pub own: &'a Reflected,
}

/// What becomes of an enum without a default.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Enums {
    Fail,
    TakeFirstVariant,
}

impl Defaults<'_> {
    /// Returns the encoded default of a field: that of its struct, or else that of its type, or else zero or nothing.
    pub fn of_field(&self, parent: NodeIndex, field: &Member) -> Option<Vec<u8>> {
        let mut bytes = Vec::new();
        let from_struct = self.own.type_of(parent).and_then(|info| {
            let whole = self.registered(info).or_else(|| self.without_field(parent, info, &field.name))?;
            let value = match whole.reflect_ref() {
                ReflectRef::Struct(whole) => whole.field(&field.name)?,
                ReflectRef::TupleStruct(whole) => whole.field(field.name.parse().ok()?)?,
                _ => return None,
            };
            codec::encode(self.world, value, &mut bytes).ok()
        });
        from_struct.or_else(|| self.write(field.node, Enums::Fail, 0, &mut bytes)).map(|()| bytes)
    }

    /// Returns the default of a type with `#[reflect(Default)]`.
    fn registered(&self, info: &TypeInfo) -> Option<Box<dyn PartialReflect>> {
        let types = self.world.resource::<AppTypeRegistry>().read();
        Some(types.get_type_data::<ReflectDefault>(info.type_id())?.default().into_partial_reflect())
    }

    /// Builds a struct without giving it one of its fields. That succeeds if the field has `#[reflect(default)]`.
    fn without_field(&self, index: NodeIndex, info: &TypeInfo, name: &str) -> Option<Box<dyn PartialReflect>> {
        let mut bytes = Vec::new();
        self.write(index, Enums::TakeFirstVariant, 0, &mut bytes)?;
        let any = codec::decode_reflected(self.world, info.type_id(), &bytes)?;
        let mut others = DynamicStruct::default();
        for (other, value) in any.reflect_ref().as_struct().ok()?.iter_fields().filter(|(other, _)| *other != name) {
            others.insert_boxed(other, value.to_dynamic().ok()?);
        }
        let types = self.world.resource::<AppTypeRegistry>().read();
        Some(types.get_type_data::<ReflectFromReflect>(info.type_id())?.from_reflect(&others)?.into_partial_reflect())
    }

    fn write(&self, index: NodeIndex, enums: Enums, depth: usize, bytes: &mut Vec<u8>) -> Option<()> {
        if let Some(value) = self.own.type_of(index).and_then(|info| self.registered(info))
            && codec::encode(self.world, &*value, bytes).is_ok()
        {
            return Some(());
        }
        let depth = Some(depth + 1).filter(|depth| *depth < DEPTH_MAX)?;
        match self.own.schema.root().at(index).node() {
            Node::Leaf(Leaf::F32) => bytes.extend(0_f32.to_le_bytes()),
            Node::Leaf(Leaf::F64) => bytes.extend(0_f64.to_le_bytes()),
            Node::Leaf(_) | Node::Option(_) | Node::List(_) | Node::Set(_) | Node::Map { .. } => bytes.push(0),
            Node::Array { item, length } => (0..*length).try_for_each(|_| self.write(*item, enums, depth, bytes))?,
            Node::Fields(fields) => fields.iter().try_for_each(|field| self.write(field.node, enums, depth, bytes))?,
            Node::Variants(variants) if enums == Enums::TakeFirstVariant => {
                bytes.push(0);
                self.write(variants.first()?.node, enums, depth, bytes)?;
            }
            Node::Variants(_) | Node::Unknown => return None,
        }
        Some(())
    }
}
