//! Commands that expire.
//!
//! Two clocks watch over each. It carries a deadline in log time, which every peer checks. But log time stands still while
//! the room has no leader, so its author also withdraws it by its own clock.

use super::components::*;
use crate::{
    raft::{LogTime, Moment, Node, NotAccepted, Serial},
    wire::Expiring,
};
use bevy_ecs::prelude::*;
use bytes::Bytes;
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// No command waits longer than this.
const LIFETIME_MAX: Duration = Duration::from_secs(365 * 24 * 60 * 60);

/// When this node's commands expire.
#[derive(Component, Default)]
pub struct Expiry(BTreeSet<(Moment, Serial)>);

impl Expiry {
    /// Proposes a command. `log_time` is `None` if this node's estimate of it may be far behind.
    pub fn propose(
        &mut self,
        (now, log_time): (Moment, Option<LogTime>),
        node: &mut Node,
        command: &[u8],
        lifetime: Duration,
    ) -> Result<Serial, NotAccepted> {
        let lifetime = lifetime.min(LIFETIME_MAX);
        let deadline = LogTime(log_time.map_or(u64::MAX, |time| time.0.saturating_add(lifetime.as_millis() as u64)));
        let serial = node.propose(now, Expiring { deadline, command }.seal())?;
        self.0.insert((now + lifetime, serial));
        Ok(serial)
    }

    pub fn deadline(&self) -> Moment {
        self.0.first().map_or(Moment::NEVER, |(due, _)| *due)
    }
}

/// Withdraws the commands of an earlier process, because nobody knows how old they are.
pub fn withdraw_stored(outbox: &mut BTreeMap<Serial, Bytes>) {
    outbox.values_mut().filter(|body| Expiring::open(body).is_some()).for_each(|body| *body = Expiring::expired());
}

pub fn withdraw(clock: Res<Clock>, mut nodes: Query<(&mut ConsensusNode, &mut Expiry)>) {
    for (mut node, mut expiry) in &mut nodes {
        if node.0.waiting() == 0 {
            expiry.0.clear();
        }
        while expiry.deadline() <= clock.now
            && let Some((_, serial)) = expiry.0.pop_first()
        {
            node.0.withdraw(serial, Expiring::expired());
        }
    }
}
