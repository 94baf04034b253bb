//! Commands that expire.
//!
//! Two clocks watch over each. It carries a deadline in log time, which every peer checks. But log time stands still while
//! the room has no leader, so its author also withdraws it by its own clock.

use super::components::*;
use crate::{
    raft::{Kept, LogTime, Moment, Node, NotAccepted, Serial},
    room::branches::Branches,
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
        branches: &mut Branches,
        command: &[u8],
        lifetime: Duration,
    ) -> Result<Serial, NotAccepted> {
        let lifetime = lifetime.min(LIFETIME_MAX);
        let deadline = LogTime(log_time.map_or(u64::MAX, |time| time.0.saturating_add(lifetime.as_millis() as u64)));
        let serial = branches.propose(now, node, Expiring { deadline, command }.seal())?;
        self.0.insert((now + lifetime, serial));
        Ok(serial)
    }

    pub fn deadline(&self) -> Moment {
        self.0.first().map_or(Moment::NEVER, |(due, _)| *due)
    }
}

/// Withdraws the commands of an earlier process, because nobody knows how old they are.
pub fn withdraw_stored(outbox: &mut BTreeMap<Serial, Bytes>) {
    for body in outbox.values_mut().filter(|body| can_expire(body)) {
        *body =
            Kept::open(body).map_or_else(Expiring::expired, |kept| Kept { body: Expiring::expired(), ..kept }.seal());
    }
}

/// Returns whether a command in an outbox has a time limit. A carried one has met its limit already.
pub fn can_expire(body: &[u8]) -> bool {
    let start = Kept::header(body).map_or(0, |(_, length)| length);
    Expiring::open(&body[start..]).is_some()
}

pub fn withdraw(clock: Res<Clock>, mut nodes: Query<(&mut ConsensusNode, &mut Branches, &mut Expiry)>) {
    for (mut node, mut branches, mut expiry) in &mut nodes {
        if node.0.waiting() == 0 && !branches.holds_commands() {
            expiry.0.clear();
        }
        while expiry.deadline() <= clock.now
            && let Some((_, serial)) = expiry.0.pop_first()
        {
            branches.expire(&mut node.0, serial);
        }
    }
}
