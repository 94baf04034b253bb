//! Keeps a player's commands in its outbox while it sends more than its share.
//!
//! A fixed rate alone would stall a game that needs more. So beyond its share, a player may still have a little on its way.
//! That goes as fast as the room commits, and builds no queue in front of the others' commands.

use super::{super::components::*, Strangers};
use crate::{
    link::budget::Budget,
    raft::{Moment, Node, Serial},
};
use bevy_ecs::prelude::*;
use std::time::Duration;

/// 32 KiB a second.
const SHARE: Budget = Budget::new(8 * 1024, Duration::from_millis(250));
/// What a small command counts as, in bytes. The share has about a hundred a second.
const COST_MIN: usize = 320;
/// A player with less than this on its way may always send another command.
const UNSETTLED_BYTES: usize = 4 * 1024;

pub struct Pace(Budget);

impl Default for Pace {
    fn default() -> Self {
        Self(SHARE)
    }
}

impl Pace {
    /// Returns the last command that may be sent, and when the next one may.
    fn advance(&mut self, now: Moment, node: &Node) -> (Serial, Moment) {
        let (mut last, waiting) = node.waiting_commands();
        let mut unsettled = 0;
        for (serial, body) in waiting {
            let cost = body.len().max(COST_MIN);
            let is_free = Some(serial) <= node.send_limit() || self.0.take(now, cost) || unsettled < UNSETTLED_BYTES;
            if !is_free {
                return (last, self.0.available_at(cost));
            }
            unsettled += cost;
            last = serial;
        }
        (last, Moment::NEVER)
    }
}

/// Runs before the node sends, and again afterwards, because commands that have settled make way for others.
pub fn pace<const HAS_SENT: bool>(mut clock: ResMut<Clock>, mut nodes: Query<(&mut ConsensusNode, &mut Strangers)>) {
    for (mut node, mut strangers) in nodes.iter_mut().filter(|(_, strangers)| strangers.is_public) {
        let (last, due) = strangers.pace.advance(clock.now, &node.0);
        if HAS_SENT && node.0.send_limit() != Some(last) {
            clock.waker.wake_by_ref();
        }
        node.0.set_send_limit(last);
        clock.wake_at(due);
    }
}
