//! Compares the parts of a stored schema with this build's, once for all items of a value.

use super::conversion::Refusal;
use crate::state::schema::{Node, NodeIndex, Part};
use std::collections::BTreeMap;

/// The maximum number of fields and variants that are compared for one value. A peer or a file may have chosen the schema.
const MEMBERS_MAX: usize = 1024 * 1024;

/// The comparisons for one value. Invariant: all stored parts belong to its schema.
pub(super) struct Comparisons {
    known: BTreeMap<Pair, bool>,
    members_left: usize,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Pair {
    stored: NodeIndex,
    /// Tells a type's schema from those of its former types. The history keeps them all in place.
    own_schema: *const Node,
    own: NodeIndex,
}

impl Comparisons {
    pub fn new() -> Self {
        Self { known: BTreeMap::new(), members_left: MEMBERS_MAX }
    }

    pub fn is_same(&mut self, stored: Part, own: Part) -> Result<bool, Refusal> {
        let pair = Pair { stored: stored.index, own_schema: own.nodes.as_ptr(), own: own.index };
        if let Some(is_same) = self.known.get(&pair) {
            return Ok(*is_same);
        }
        let is_same = stored.is_same(own, &mut self.members_left).ok_or(Refusal::TooLarge)?;
        self.known.insert(pair, is_same);
        Ok(is_same)
    }
}
