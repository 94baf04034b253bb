//! Holds back proposals that name a predicted spawn until that has its real id. Later ones wait behind them.

use super::{Proposal, RoomHandle};
use crate::{
    raft::Moment,
    room::Request,
    state::{RealIds, Reseal, SharedId},
};
use bytes::Bytes;
use std::{sync::Arc, time::Duration};

/// The maximum number of proposals that wait here.
pub(super) const WITHHELD_MAX: usize = 1_024;

/// A proposal that the driver hasn't got yet.
pub(super) struct Withheld {
    pub proposal: Proposal,
    pub body: Bytes,
    /// Set if it has provisional ids.
    pub reseal: Option<Reseal>,
    pub made_at: Moment,
    pub lifetime: Option<Duration>,
}

impl RoomHandle {
    /// Sends the proposals that no longer name an undecided spawn.
    pub(super) fn release(&self, real: &RealIds, is_undecided: impl Fn(SharedId) -> bool) {
        let mut pending = self.pending();
        let mut is_blocked = false;
        pending.withheld.retain_mut(|it| {
            let remaining = it.replace_ids(real);
            is_blocked |= remaining.iter().any(|id| is_undecided(*id));
            if !is_blocked {
                it.replace_ids(&Arc::new(remaining.into_iter().map(|id| (id, id.void())).collect()));
                let lifetime = it.lifetime.map(|lifetime| lifetime.saturating_sub(self.shared().now() - it.made_at));
                self.send(Request::Propose { ticket: it.proposal.0, body: it.body.clone(), lifetime });
            }
            is_blocked
        });
    }

    /// Sends all of them, without the spawns that are undecided.
    pub(super) fn release_all(&self) {
        self.release(&RealIds::default(), |_| false);
    }
}

impl Withheld {
    /// Returns the provisional ids that remain.
    fn replace_ids(&mut self, real: &RealIds) -> Vec<SharedId> {
        let Some((body, remaining)) = self.reseal.and_then(|reseal| reseal(&self.body, real)) else {
            return Vec::new();
        };
        self.body = body;
        remaining
    }
}
