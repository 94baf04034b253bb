//! Notices when a field that is gone and a field that is new may be the same one, renamed or moved.
//!
//! Converting such a value by its names would lose what was stored, so the game has to say what has happened.

use super::conversion::Refusal;
use crate::state::{
    mix_bytes,
    schema::{Leaf, Member, Node, Part},
};
use std::collections::BTreeSet;

/// The maximum numbers of nodes and of inner fields that count for one field. A peer or a file may have chosen the schema.
const NODES_MAX: usize = 1_024;
const INNER_FIELDS_MAX: usize = 4_096;

/// A field that only the stored value has, or only this build's type.
pub(super) struct LoneField {
    /// This build's type that has the field, or had it.
    pub owner: &'static str,
    pub name: String,
    /// The hashes of its own name, and of those of all fields in it.
    names: BTreeSet<u64>,
    contents: BTreeSet<Content>,
}

/// The kinds of values between which a change of type is conceivable.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Content {
    Number,
    Variant,
    Other(Leaf),
}

impl LoneField {
    pub fn new(owner: &'static str, field: &Member, schema: Part) -> Self {
        let mut lone =
            Self { owner, name: field.name.clone(), names: [hash(&field.name)].into(), contents: BTreeSet::new() };
        let mut seen = BTreeSet::new();
        let mut fields_left = INNER_FIELDS_MAX;
        let mut open = vec![field.node];
        while let Some(index) = open.pop().filter(|_| seen.len() < NODES_MAX) {
            match schema.at(index).node() {
                _ if !seen.insert(index) => {}
                Node::Unknown => {}
                Node::Leaf(leaf @ (Leaf::Bool | Leaf::Char | Leaf::Text | Leaf::Bytes | Leaf::Entity)) => {
                    lone.contents.insert(Content::Other(*leaf));
                }
                Node::Leaf(_) => _ = lone.contents.insert(Content::Number),
                Node::Variants(_) => _ = lone.contents.insert(Content::Variant),
                Node::Option(item) | Node::List(item) | Node::Set(item) | Node::Array { item, .. } => open.push(*item),
                Node::Map { key, value } => open.extend([*key, *value]),
                Node::Fields(fields) => {
                    let fields = fields.iter().take(fields_left);
                    fields_left -= fields.len();
                    lone.names.extend(fields.clone().filter(|it| !it.is_positional()).map(|it| hash(&it.name)));
                    open.extend(fields.map(|field| field.node));
                }
            }
        }
        lone
    }

    /// Returns whether the field contains one with this name.
    pub fn contains(&self, name: &str) -> bool {
        self.names.contains(&hash(name))
    }

    fn may_be(&self, other: &Self) -> bool {
        !self.names.is_disjoint(&other.names)
            || (self.owner == other.owner && !self.contents.is_disjoint(&other.contents))
    }
}

fn hash(name: &str) -> u64 {
    mix_bytes(0, name.as_bytes())
}

pub(super) fn check(gone: &[LoneField], new: &[LoneField]) -> Result<(), Refusal> {
    for gone in gone {
        if let Some(new) = new.iter().find(|new| gone.may_be(new)) {
            return Err(Refusal::MayBeRenamed { owner: gone.owner, gone: gone.name.clone(), new: new.name.clone() });
        }
    }
    Ok(())
}
