//! The fields and variants of a type, in a form that a world stores with its values.
//!
//! The bytes of a value name no fields. With the schema of the build that wrote them, another build can tell whether it would
//! misread them, and can convert those of synced types. `docs/design/schemas.md` explains how.

mod checking;
pub(super) mod descriptions;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
pub(crate) mod tests;

pub(crate) use checking::Converter;

use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The maximum number of newtypes directly within each other.
const NEWTYPES_MAX: usize = 32;
/// The maximum number of fields and variants that are compared. Two larger schemas disagree.
const COMPARED_MEMBERS_MAX: usize = 256 * 1024;

/// The position of a node in its schema.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct NodeIndex(pub u32);

/// A type and all that it contains. It is a graph, because a type may contain itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Schema {
    pub root: NodeIndex,
    pub nodes: Vec<Node>,
}

/// One type in a [`Schema`]. Stores have these, so only append variants.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Node {
    /// A type whose encoding couldn't be found out.
    Unknown,
    Leaf(Leaf),
    Option(NodeIndex),
    List(NodeIndex),
    Set(NodeIndex),
    Map {
        key: NodeIndex,
        value: NodeIndex,
    },
    Array {
        item: NodeIndex,
        length: u32,
    },
    /// A struct, a tuple or the contents of a variant. The fields of a tuple have their positions as names.
    Fields(Vec<Member>),
    Variants(Vec<Member>),
}

/// A field or a variant.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Member {
    pub name: String,
    pub node: NodeIndex,
}

/// A type without parts. Stores have these, so only append variants.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Leaf {
    Bool,
    U8,
    U16,
    U32,
    U64,
    U128,
    I8,
    I16,
    I32,
    I64,
    I128,
    F32,
    F64,
    Char,
    Text,
    Bytes,
    /// The token of an entity, encoded like a `u64`.
    Entity,
}

/// One node of a schema, from which the others can be reached.
#[derive(Clone, Copy)]
pub(crate) struct Part<'a> {
    pub nodes: &'a [Node],
    pub index: NodeIndex,
}

/// How much two schemas have to agree.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Agreement {
    /// They have the same fields and variants, with the same names.
    Exact,
    /// The bytes of one mean the same to the other. Names may differ, unless one has moved, and either may have more variants
    /// at the end.
    Positional,
}

impl Schema {
    pub fn unknown() -> Self {
        Self { root: NodeIndex(0), nodes: vec![Node::Unknown] }
    }

    pub fn root(&self) -> Part<'_> {
        Part { nodes: &self.nodes, index: self.root }
    }
}

impl Node {
    /// Returns its fields or its variants.
    pub fn members(&self) -> &[Member] {
        match self {
            Self::Fields(members) | Self::Variants(members) => members,
            _ => &[],
        }
    }
}

impl Member {
    /// Returns whether this is a field of a tuple.
    pub fn is_positional(&self) -> bool {
        self.name.starts_with(|letter: char| letter.is_ascii_digit())
    }
}

impl<'a> Part<'a> {
    /// A peer or a file may have chosen the index, so a missing node counts as unknown.
    pub fn node(self) -> &'a Node {
        self.nodes.get(self.index.0 as usize).unwrap_or(&Node::Unknown)
    }

    pub fn at(self, index: NodeIndex) -> Self {
        Self { index, ..self }
    }

    /// Returns the field of a tuple that has only one.
    pub fn newtype(self) -> Option<Self> {
        match self.node() {
            Node::Fields(fields) if fields.len() == 1 && fields[0].is_positional() => Some(self.at(fields[0].node)),
            _ => None,
        }
    }

    /// Returns what is inside of all newtypes. It has the same encoding.
    pub fn unwrapped(self) -> Self {
        std::iter::successors(Some(self), |part| part.newtype()).take(NEWTYPES_MAX).last().unwrap_or(self)
    }

    /// Returns the name of a field or a variant in which two types disagree, or `None` if they agree. The name is empty if they
    /// disagree outside of any field.
    pub fn disagreement(self, other: Self, agreement: Agreement) -> Option<&'a str> {
        Comparison { agreement, open: vec![("", self, other)], members_left: Some(COMPARED_MEMBERS_MAX) }.run()
    }

    /// Returns whether two types agree exactly, or `None` if finding that out would use up `members_left`.
    pub fn is_same(self, other: Self, members_left: &mut usize) -> Option<bool> {
        let mut comparison = Comparison {
            agreement: Agreement::Exact,
            open: vec![("", self, other)],
            members_left: Some(*members_left),
        };
        let is_same = comparison.run().is_none();
        *members_left = comparison.members_left.unwrap_or(0);
        comparison.members_left.map(|_| is_same)
    }
}

struct Comparison<'a> {
    agreement: Agreement,
    /// The pairs that have yet to be compared, each with the name of the innermost field around it.
    open: Vec<(&'a str, Part<'a>, Part<'a>)>,
    /// `None` once the comparison has given up.
    members_left: Option<usize>,
}

impl<'a> Comparison<'a> {
    fn run(&mut self) -> Option<&'a str> {
        let mut seen = BTreeSet::new();
        while let Some((name, one, other)) = self.open.pop() {
            let one = one.unwrapped();
            let other = other.unwrapped();
            if seen.insert((one.index, other.index))
                && let Err(name) = self.compare(name, one, other)
            {
                return Some(name);
            }
        }
        None
    }

    fn compare(&mut self, name: &'a str, one: Part<'a>, other: Part<'a>) -> Result<(), &'a str> {
        let is_positional = self.agreement == Agreement::Positional;
        let members = 1 + one.node().members().len() + other.node().members().len();
        self.members_left = self.members_left.and_then(|left| left.checked_sub(members));
        self.members_left.ok_or(name)?;
        let mut add = |first: NodeIndex, second: NodeIndex| self.open.push((name, one.at(first), other.at(second)));
        match (one.node(), other.node()) {
            (Node::Unknown, Node::Unknown) => {}
            (Node::Unknown, _) | (_, Node::Unknown) if is_positional => {}
            (Node::Leaf(first), Node::Leaf(second)) if first == second => {}
            // Serde doesn't tell these apart.
            (Node::Leaf(Leaf::Entity | Leaf::U64), Node::Leaf(Leaf::Entity | Leaf::U64)) if is_positional => {}
            (Node::List(first) | Node::Set(first), Node::List(second) | Node::Set(second))
            | (Node::Option(first), Node::Option(second)) => add(*first, *second),
            (Node::Map { key, value }, Node::Map { key: other_key, value: other_value }) => {
                add(*key, *other_key);
                add(*value, *other_value);
            }
            (Node::Array { item, length }, Node::Array { item: other_item, length: other_length })
                if length == other_length =>
            {
                add(*item, *other_item);
            }
            // For serde, an array is a tuple.
            (Node::Array { item, length }, Node::Fields(fields))
                if is_positional && fields.len() == *length as usize =>
            {
                fields.iter().for_each(|field| add(*item, field.node));
            }
            (Node::Fields(fields), Node::Array { item, length })
                if is_positional && fields.len() == *length as usize =>
            {
                fields.iter().for_each(|field| add(field.node, *item));
            }
            (Node::Fields(first), Node::Fields(second)) | (Node::Variants(first), Node::Variants(second)) => {
                let may_grow = is_positional && matches!(one.node(), Node::Variants(_));
                if let Some(member) = self.misplaced(first, second, may_grow) {
                    return Err(if member.is_positional() { name } else { &member.name });
                }
                for (first, second) in first.iter().zip(second) {
                    let name = if first.is_positional() { name } else { &first.name };
                    self.open.push((name, one.at(first.node), other.at(second.node)));
                }
            }
            _ => return Err(name),
        }
        Ok(())
    }

    /// Returns a member that only one of the lists has, or that has another position there.
    fn misplaced(&self, first: &'a [Member], second: &'a [Member], may_grow: bool) -> Option<&'a Member> {
        let first_names = BTreeSet::from_iter(first.iter().map(|member| &member.name));
        let second_names = BTreeSet::from_iter(second.iter().map(|member| &member.name));
        let is_in_both = |member: &Member| first_names.contains(&member.name) && second_names.contains(&member.name);
        if first.len() != second.len() && !may_grow {
            let longer = if first.len() > second.len() { first } else { second };
            return longer.iter().find(|member| !is_in_both(member)).or(longer.last());
        }
        let is_misplaced = |(one, other): &(&Member, &Member)| {
            one.name != other.name && (self.agreement == Agreement::Exact || is_in_both(one) || is_in_both(other))
        };
        first.iter().zip(second).find(is_misplaced).map(|(member, _)| member)
    }
}
