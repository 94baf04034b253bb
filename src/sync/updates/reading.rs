//! Reads encoded values by their schemas, and converts their numbers.

use super::conversion::Refusal;
use crate::{
    state::schema::{Leaf, Member, Node, Part},
    wire,
};
use serde::{Serialize, de::DeserializeOwned};

/// The maximum number of values within each other.
const DEPTH_MAX: usize = 128;
/// The maximum number of parts in a value: these, and some more for each of its bytes. A part may take no bytes at all.
const PARTS_MAX: usize = 16 * 1024;
const PARTS_PER_BYTE_MAX: usize = 64;

/// The rest of an encoded value. A peer or a file may have chosen both its bytes and its schema.
#[derive(Clone, Copy)]
pub(super) struct Reader<'a> {
    pub rest: &'a [u8],
    depth: usize,
    pub parts_left: usize,
}

impl<'a> Reader<'a> {
    pub fn new(bytes: &'a [u8]) -> Self {
        Self {
            rest: bytes,
            depth: 0,
            parts_left: PARTS_MAX.saturating_add(bytes.len().saturating_mul(PARTS_PER_BYTE_MAX)),
        }
    }

    pub fn take<T: DeserializeOwned>(&mut self) -> Result<T, Refusal> {
        let (value, rest) = wire::decode_front(self.rest).ok_or(Refusal::Damaged)?;
        self.rest = rest;
        Ok(value)
    }

    /// Reads a part of the current value.
    pub fn within<T>(&mut self, read: impl FnOnce(&mut Self) -> Result<T, Refusal>) -> Result<T, Refusal> {
        if self.depth == DEPTH_MAX || self.parts_left == 0 {
            return Err(Refusal::TooLarge);
        }
        self.parts_left -= 1;
        self.depth += 1;
        let result = read(self);
        self.depth -= 1;
        result
    }

    pub fn is_outermost(&self) -> bool {
        self.depth == 1
    }

    pub fn variant<'b>(&mut self, variants: &'b [Member]) -> Result<&'b Member, Refusal> {
        variants.get(self.take::<u32>()? as usize).ok_or(Refusal::Damaged)
    }

    /// Takes a value, and returns its bytes.
    pub fn skip(&mut self, part: Part) -> Result<&'a [u8], Refusal> {
        let before = self.rest;
        self.within(|reader| reader.skip_parts(part))?;
        Ok(&before[..before.len() - self.rest.len()])
    }

    fn skip_parts(&mut self, part: Part) -> Result<(), Refusal> {
        let (count, indexes) = match part.node() {
            Node::Unknown => return Err(Refusal::Undescribed),
            Node::Leaf(leaf) => return self.skip_leaf(*leaf).map(drop),
            Node::Fields(fields) => {
                return fields.iter().try_for_each(|field| self.skip(part.at(field.node)).map(drop));
            }
            Node::Option(item) => (self.take::<bool>()?.into(), [Some(*item), None]),
            Node::List(item) | Node::Set(item) => (self.take::<u64>()?, [Some(*item), None]),
            Node::Map { key, value } => (self.take()?, [Some(*key), Some(*value)]),
            Node::Array { item, length } => ((*length).into(), [Some(*item), None]),
            Node::Variants(variants) => (1, [Some(self.variant(variants)?.node), None]),
        };
        for _ in 0..count {
            indexes.into_iter().flatten().try_for_each(|index| self.skip(part.at(index)).map(drop))?;
        }
        Ok(())
    }

    /// Takes a value without parts, and returns its bytes.
    pub fn skip_leaf(&mut self, leaf: Leaf) -> Result<&'a [u8], Refusal> {
        let before = self.rest;
        match leaf {
            Leaf::Bool | Leaf::U8 | Leaf::I8 => self.take::<u8>().map(drop),
            Leaf::F32 => self.take::<f32>().map(drop),
            Leaf::F64 => self.take::<f64>().map(drop),
            Leaf::Char => self.take::<char>().map(drop),
            Leaf::Text | Leaf::Bytes => {
                let length: usize = self.take()?;
                self.rest.split_off(..length).map(drop).ok_or(Refusal::Damaged)
            }
            // All larger integers have the same encoding.
            _ => self.take::<u128>().map(drop),
        }?;
        Ok(&before[..before.len() - self.rest.len()])
    }

    /// Takes a number, and writes it as one of another type. Returns `None` unless that can hold it exactly.
    pub fn convert_number(&mut self, from: Leaf, to: Leaf, bytes: &mut Vec<u8>) -> Option<()> {
        let whole: i128 = match from {
            Leaf::U8 => self.take::<u8>().ok()?.into(),
            Leaf::I8 => self.take::<i8>().ok()?.into(),
            Leaf::U16 | Leaf::U32 | Leaf::U64 | Leaf::U128 => self.take::<u128>().ok()?.try_into().ok()?,
            Leaf::I16 | Leaf::I32 | Leaf::I64 | Leaf::I128 => self.take().ok()?,
            Leaf::F32 => return write_fraction(self.take::<f32>().ok()?.into(), to, bytes),
            Leaf::F64 => return write_fraction(self.take().ok()?, to, bytes),
            _ => return None,
        };
        match to {
            Leaf::U8 => write_whole::<u8>(whole, bytes),
            Leaf::U16 => write_whole::<u16>(whole, bytes),
            Leaf::U32 => write_whole::<u32>(whole, bytes),
            Leaf::U64 => write_whole::<u64>(whole, bytes),
            Leaf::U128 => write_whole::<u128>(whole, bytes),
            Leaf::I8 => write_whole::<i8>(whole, bytes),
            Leaf::I16 => write_whole::<i16>(whole, bytes),
            Leaf::I32 => write_whole::<i32>(whole, bytes),
            Leaf::I64 => write_whole::<i64>(whole, bytes),
            Leaf::I128 => write_whole::<i128>(whole, bytes),
            _ => write_fraction(Some(whole as f64).filter(|number| *number as i128 == whole)?, to, bytes),
        }
    }
}

fn write_whole<T: TryFrom<i128> + Serialize>(number: i128, bytes: &mut Vec<u8>) -> Option<()> {
    write(&T::try_from(number).ok()?, bytes);
    Some(())
}

fn write_fraction(number: f64, to: Leaf, bytes: &mut Vec<u8>) -> Option<()> {
    match to {
        Leaf::F64 => write(&number, bytes),
        Leaf::F32 if f64::from(number as f32) == number => write(&(number as f32), bytes),
        _ => return None,
    }
    Some(())
}

pub(super) fn write(number: &impl Serialize, bytes: &mut Vec<u8>) {
    wire::encode_onto(number, bytes).expect("numbers can always be encoded");
}
