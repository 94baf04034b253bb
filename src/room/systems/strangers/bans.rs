//! The players who may not return. Members that merge each other's lists end up with the same one.

use crate::{
    raft::NodeId,
    wire::{Ban, Moderation},
};
use std::{cmp::Reverse, collections::BTreeSet};

/// The latest comes first.
#[derive(Default)]
pub struct Bans(Vec<Ban>);

impl Bans {
    pub fn list(&self) -> &[Ban] {
        &self.0
    }

    pub fn nodes(&self) -> impl Iterator<Item = NodeId> {
        self.0.iter().map(|ban| ban.node)
    }

    pub fn contains(&self, node: NodeId) -> bool {
        self.nodes().any(|banned| banned == node)
    }

    pub fn add(&mut self, node: NodeId) {
        let number = self.0.first().map_or(0, |latest| latest.number.saturating_add(1));
        self.merge(&[Ban { number, node }]);
    }

    pub fn merge(&mut self, others: &[Ban]) {
        let mut seen = BTreeSet::new();
        self.0.extend(others);
        self.0.sort_by_key(|ban| Reverse((ban.number, ban.node)));
        self.0.retain(|ban| seen.insert(ban.node));
        self.0.truncate(Moderation::BANS_MAX);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_full_lists_agree_on_the_latest_bans() {
        let [mut first, mut second] = [0..100, 90..180].map(|nodes| {
            let mut bans = Bans::default();
            nodes.for_each(|node| bans.add(NodeId(node)));
            bans
        });
        let sent = first.list().to_vec();
        first.merge(second.list());
        second.merge(&sent);
        assert_eq!(first.list(), second.list());
        assert_eq!(first.list().len(), Moderation::BANS_MAX);
        assert_eq!([0, 99, 179].map(|node| first.contains(NodeId(node))), [false, true, true]);
    }
}
