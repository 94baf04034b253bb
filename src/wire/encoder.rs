//! Writes bincode's standard format: variable-length, little-endian integers.

use serde::ser::{
    Error, Serialize, SerializeMap, SerializeSeq, SerializeStruct, SerializeStructVariant, SerializeTuple,
    SerializeTupleStruct, SerializeTupleVariant, Serializer,
};
use std::fmt;

/// Appends an encoded value to a sink. The flag is cleared by a number that isn't finite.
pub(super) struct Encoder<'a, S>(pub &'a mut S, pub bool);

/// Takes encoded bytes. `()` drops them.
pub(super) trait Sink {
    #[inline]
    fn push(&mut self, _byte: u8) {}

    #[inline]
    fn extend_from_slice(&mut self, _bytes: &[u8]) {}
}

impl Sink for () {}

impl Sink for Vec<u8> {
    #[inline]
    fn push(&mut self, byte: u8) {
        self.push(byte);
    }

    #[inline]
    fn extend_from_slice(&mut self, bytes: &[u8]) {
        self.extend_from_slice(bytes);
    }
}

/// The value can't be encoded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("unencodable")]
pub(super) struct Unencodable;

impl Error for Unencodable {
    fn custom<T: fmt::Display>(_: T) -> Self {
        Self
    }
}

impl<S: Sink> Encoder<'_, S> {
    /// Writes numbers up to 250 as one byte, and larger ones after a byte that tells their size.
    #[inline]
    fn unsigned(&mut self, number: u64) {
        let bytes = number.to_le_bytes();
        match number {
            0..=250 => self.0.push(bytes[0]),
            251..=0xffff => self.0.extend_from_slice(&[251, bytes[0], bytes[1]]),
            0x1_0000..=0xffff_ffff => self.0.extend_from_slice(&[252, bytes[0], bytes[1], bytes[2], bytes[3]]),
            _ => {
                self.0.push(253);
                self.0.extend_from_slice(&bytes);
            }
        }
    }

    fn large(&mut self, number: u128) {
        if let Ok(number) = u64::try_from(number) {
            return self.unsigned(number);
        }
        self.0.push(254);
        self.0.extend_from_slice(&number.to_le_bytes());
    }

    #[inline]
    fn length(&mut self, length: usize) {
        self.unsigned(length as u64);
    }
}

/// Encodes numbers and other values that always fit.
macro_rules! values {
    ($($method:ident($value:ident: $kind:ty) |$encoder:ident| $write:expr;)+) => {
        $(#[inline]
        fn $method(self, $value: $kind) -> Result<(), Unencodable> {
            let $encoder = self;
            $write;
            Ok(())
        })+
    };
}

impl<S: Sink> Serializer for &mut Encoder<'_, S> {
    type Ok = ();
    type Error = Unencodable;
    type SerializeSeq = Self;
    type SerializeTuple = Self;
    type SerializeTupleStruct = Self;
    type SerializeTupleVariant = Self;
    type SerializeMap = Self;
    type SerializeStruct = Self;
    type SerializeStructVariant = Self;

    // Signed numbers are interleaved: 0, -1, 1, -2, 2, and so on.
    values! {
        serialize_bool(value: bool) |encoder| encoder.0.push(value.into());
        serialize_u8(value: u8) |encoder| encoder.0.push(value);
        serialize_u16(value: u16) |encoder| encoder.unsigned(value.into());
        serialize_u32(value: u32) |encoder| encoder.unsigned(value.into());
        serialize_u64(value: u64) |encoder| encoder.unsigned(value);
        serialize_u128(value: u128) |encoder| encoder.large(value);
        serialize_i8(value: i8) |encoder| encoder.0.push(value as u8);
        serialize_i16(value: i16) |encoder| encoder.unsigned(((value << 1) ^ (value >> 15)) as u16 as u64);
        serialize_i32(value: i32) |encoder| encoder.unsigned(((value << 1) ^ (value >> 31)) as u32 as u64);
        serialize_i64(value: i64) |encoder| encoder.unsigned(((value << 1) ^ (value >> 63)) as u64);
        serialize_i128(value: i128) |encoder| encoder.large(((value << 1) ^ (value >> 127)) as u128);
        serialize_f32(value: f32) |encoder| {
            encoder.1 &= value.is_finite();
            encoder.0.extend_from_slice(&value.to_le_bytes());
        };
        serialize_f64(value: f64) |encoder| {
            encoder.1 &= value.is_finite();
            encoder.0.extend_from_slice(&value.to_le_bytes());
        };
        serialize_char(value: char) |encoder| encoder.0.extend_from_slice(value.encode_utf8(&mut [0; 4]).as_bytes());
        serialize_str(value: &str) |encoder| {
            encoder.length(value.len());
            encoder.0.extend_from_slice(value.as_bytes());
        };
        serialize_bytes(value: &[u8]) |encoder| {
            encoder.length(value.len());
            encoder.0.extend_from_slice(value);
        };
    }

    fn serialize_none(self) -> Result<(), Unencodable> {
        self.serialize_bool(false)
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<(), Unencodable> {
        self.0.push(1);
        value.serialize(self)
    }

    fn serialize_unit(self) -> Result<(), Unencodable> {
        Ok(())
    }

    fn serialize_unit_struct(self, _: &'static str) -> Result<(), Unencodable> {
        Ok(())
    }

    fn serialize_unit_variant(self, _: &'static str, variant: u32, _: &'static str) -> Result<(), Unencodable> {
        self.serialize_u32(variant)
    }

    #[inline]
    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, _: &'static str, value: &T) -> Result<(), Unencodable> {
        value.serialize(self)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        variant: u32,
        _: &'static str,
        value: &T,
    ) -> Result<(), Unencodable> {
        self.unsigned(variant.into());
        value.serialize(self)
    }

    fn serialize_seq(self, length: Option<usize>) -> Result<Self, Unencodable> {
        self.length(length.ok_or(Unencodable)?);
        Ok(self)
    }

    #[inline]
    fn serialize_tuple(self, _: usize) -> Result<Self, Unencodable> {
        Ok(self)
    }

    #[inline]
    fn serialize_tuple_struct(self, _: &'static str, _: usize) -> Result<Self, Unencodable> {
        Ok(self)
    }

    fn serialize_tuple_variant(
        self,
        _: &'static str,
        variant: u32,
        _: &'static str,
        _: usize,
    ) -> Result<Self, Unencodable> {
        self.unsigned(variant.into());
        Ok(self)
    }

    fn serialize_map(self, length: Option<usize>) -> Result<Self, Unencodable> {
        self.serialize_seq(length)
    }

    #[inline]
    fn serialize_struct(self, _: &'static str, _: usize) -> Result<Self, Unencodable> {
        Ok(self)
    }

    fn serialize_struct_variant(
        self,
        _: &'static str,
        variant: u32,
        _: &'static str,
        _: usize,
    ) -> Result<Self, Unencodable> {
        self.unsigned(variant.into());
        Ok(self)
    }

    fn is_human_readable(&self) -> bool {
        false
    }
}

/// Encodes the parts of collections and structs one after the other.
macro_rules! parts {
    ($($access:ident::$method:ident($($name:ty)?);)+) => {
        $(impl<S: Sink> $access for &mut Encoder<'_, S> {
            type Ok = ();
            type Error = Unencodable;

            #[inline]
            fn $method<T: Serialize + ?Sized>(&mut self, $(_: $name,)? value: &T) -> Result<(), Unencodable> {
                value.serialize(&mut **self)
            }

            #[inline]
            fn end(self) -> Result<(), Unencodable> {
                Ok(())
            }
        })+
    };
}

parts! {
    SerializeSeq::serialize_element();
    SerializeTuple::serialize_element();
    SerializeTupleStruct::serialize_field();
    SerializeTupleVariant::serialize_field();
    SerializeStruct::serialize_field(&'static str);
    SerializeStructVariant::serialize_field(&'static str);
}

impl<S: Sink> SerializeMap for &mut Encoder<'_, S> {
    type Ok = ();
    type Error = Unencodable;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result<(), Unencodable> {
        key.serialize(&mut **self)
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Unencodable> {
        value.serialize(&mut **self)
    }

    fn end(self) -> Result<(), Unencodable> {
        Ok(())
    }
}
