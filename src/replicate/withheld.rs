//! Holds back proposals that name a predicted spawn until that has its real id. Later ones wait behind them.

use super::{Proposal, RoomHandle};
use crate::{
    raft::Moment,
    room::Request,
    state::{RealIds, Reseal, SharedId},
};
use bytes::Bytes;
use std::{sync::Arc, time::Duration};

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
        while let Some(first) = pending.withheld.front() {
            let reseal =
                |body: &Bytes, real| first.reseal.and_then(|it| it(body, real)).unwrap_or((body.clone(), Vec::new()));
            let (body, remaining) = reseal(&first.body, real);
            if remaining.iter().any(|id| is_undecided(*id)) {
                return;
            }
            let void = Arc::new(remaining.into_iter().map(|id| (id, id.void())).collect());
            let lifetime = first.lifetime.map(|lifetime| lifetime.saturating_sub(self.shared().now() - first.made_at));
            self.send(Request::Propose { ticket: first.proposal.0, body: reseal(&body, &void).0, lifetime });
            pending.withheld.pop_front();
        }
    }
}
