//! Reads and writes the values that consist only of structs, numbers and text.
//!
//! Most components are like that. Bevy's reflection would look up each field's type, and put each decoded field into a box.

use crate::wire;
use bevy_reflect::{PartialReflect, ReflectMut, ReflectRef, TypeInfo};
use serde::{Serialize, de::DeserializeOwned};

/// The layout of such a value. It gives the same bytes as the [codec](super::codec).
pub(super) enum Fields {
    Struct(Vec<Self>),
    Leaf {
        encode: fn(&dyn PartialReflect, &mut Vec<u8>) -> Option<()>,
        decode: fn(&mut dyn PartialReflect, &mut &[u8]) -> Option<()>,
    },
}

impl Fields {
    /// Returns `None` for any other type. `is_custom` tells the structs that aren't encoded field by field.
    pub fn of(info: &TypeInfo, is_custom: &dyn Fn(&TypeInfo) -> bool) -> Option<Self> {
        let fields: Vec<_> = match info {
            TypeInfo::Struct(fields) if !is_custom(info) => fields.iter().map(|field| field.type_info()).collect(),
            TypeInfo::TupleStruct(fields) if !is_custom(info) => fields.iter().map(|field| field.type_info()).collect(),
            _ => return LEAVES.iter().find_map(|leaf| leaf(info)),
        };
        fields.into_iter().map(|field| Self::of(field?, is_custom)).collect::<Option<_>>().map(Self::Struct)
    }

    pub fn encode(&self, value: &dyn PartialReflect, bytes: &mut Vec<u8>) -> Option<()> {
        match self {
            Self::Leaf { encode, .. } => encode(value, bytes),
            Self::Struct(fields) => {
                fields.iter().enumerate().try_for_each(|(index, of)| of.encode(field(value, index)?, bytes))
            }
        }
    }

    /// Overwrites a value with the front of `bytes`.
    pub fn decode(&self, value: &mut dyn PartialReflect, bytes: &mut &[u8]) -> Option<()> {
        match self {
            Self::Leaf { decode, .. } => decode(value, bytes),
            Self::Struct(fields) => {
                fields.iter().enumerate().try_for_each(|(index, of)| of.decode(field_mut(value, index)?, bytes))
            }
        }
    }
}

const LEAVES: &[fn(&TypeInfo) -> Option<Fields>] = &[
    leaf::<bool>,
    leaf::<u8>,
    leaf::<u16>,
    leaf::<u32>,
    leaf::<u64>,
    leaf::<usize>,
    leaf::<i32>,
    leaf::<i64>,
    leaf::<f32>,
    leaf::<f64>,
    leaf::<String>,
];

fn leaf<T: Serialize + DeserializeOwned + 'static>(info: &TypeInfo) -> Option<Fields> {
    info.is::<T>().then_some(Fields::Leaf {
        encode: |value, bytes| wire::encode_onto(value.try_downcast_ref::<T>()?, bytes).ok(),
        decode: |value, bytes| {
            let (decoded, rest) = wire::decode_front(bytes)?;
            *value.try_downcast_mut::<T>()? = decoded;
            *bytes = rest;
            Some(())
        },
    })
}

/// Gives a value the reflected fields of another. The fields that its structs hide from reflection stay as they are.
pub(super) fn overwrite(value: &mut dyn PartialReflect, new: &dyn PartialReflect) -> Option<()> {
    if !matches!(new.reflect_ref(), ReflectRef::Struct(_) | ReflectRef::TupleStruct(_)) {
        return value.try_as_reflect_mut()?.set(new.reflect_clone().ok()?).ok();
    }
    let fields = (0..).map_while(|index| field(new, index));
    fields.enumerate().try_for_each(|(index, new)| overwrite(field_mut(value, index)?, new))
}

fn field(value: &dyn PartialReflect, index: usize) -> Option<&dyn PartialReflect> {
    match value.reflect_ref() {
        ReflectRef::Struct(value) => value.field_at(index),
        ReflectRef::TupleStruct(value) => value.field(index),
        _ => None,
    }
}

fn field_mut(value: &mut dyn PartialReflect, index: usize) -> Option<&mut dyn PartialReflect> {
    match value.reflect_mut() {
        ReflectMut::Struct(value) => value.field_at_mut(index),
        ReflectMut::TupleStruct(value) => value.field_mut(index),
        _ => None,
    }
}
