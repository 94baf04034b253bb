//! Numbers the whispers that this node sends, and puts those that it receives in order.
//!
//! A game may whisper several values of one type in a frame, for example one for each unit. If the network reorders
//! them, the late ones aren't outdated. So a whisper waits a moment for those before it.

use super::components::*;
use crate::{
    link::PeerSessions,
    raft::{Moment, NodeId},
    room::ReceivedWhisper,
    wire::{Payload, Whisper},
};
use bevy_ecs::prelude::*;
use bytes::Bytes;
use std::{collections::BTreeMap, time::Duration};

/// The maximum number of kinds of whispers accepted from one peer. Others are dropped.
const KINDS_MAX: usize = 64;
/// How long a whisper waits for earlier ones. This delays it only after a loss.
const REORDER_PATIENCE: Duration = Duration::from_millis(25);
/// The maximum number of whispers of one kind that wait, and of missing ones that are waited for.
const HELD_MAX: usize = 64;

/// The sequence numbers of whispers in both directions.
#[derive(Component, Default)]
pub struct Whispers {
    /// The last number of each kind, for everybody or for one node.
    sent: BTreeMap<(Option<NodeId>, u64), u32>,
    /// What has arrived over each node's current link, by kind.
    received: BTreeMap<NodeId, BTreeMap<u64, Sequence>>,
    /// When the first waiting whisper is due.
    due: Option<Moment>,
}

/// The whispers of one kind from one node. Their numbers may wrap, so they are compared as in RFC 1982.
#[derive(Default)]
struct Sequence {
    delivered: Option<u32>,
    /// In order, each with the time at which it stops waiting.
    held: Vec<(u32, Moment, ReceivedWhisper)>,
}

impl Whispers {
    pub fn send(&mut self, sessions: &mut PeerSessions, to: Option<NodeId>, kind: u64, body: &Bytes) {
        let sequence = self.sent.entry((to, kind)).or_default();
        *sequence = sequence.wrapping_add(1);
        for node in self.received.keys().filter(|node| to.is_none_or(|to| to == **node)) {
            // Whispers are unreliable: the next one replaces a lost one.
            let _ = sessions.send(*node, Payload::Whisper(Whisper { kind, sequence: *sequence, body: body.clone() }));
        }
    }

    /// Sequence numbers start over with each link.
    pub fn link(&mut self, node: NodeId) {
        self.received.insert(node, BTreeMap::new());
    }

    pub fn unlink(&mut self, node: NodeId) {
        self.received.remove(&node);
    }

    /// Passes a whisper to `deliver` unless it is outdated or has to wait, and those that have waited for it.
    pub fn receive(&mut self, now: Moment, number: u32, whisper: ReceivedWhisper, deliver: impl Fn(ReceivedWhisper)) {
        let Some(kinds) = self.received.get_mut(&whisper.from) else { return };
        if kinds.len() < KINDS_MAX || kinds.contains_key(&whisper.kind) {
            let sequence = kinds.entry(whisper.kind).or_default();
            sequence.hold(now, number, whisper);
            self.due = self.due.into_iter().chain(sequence.release(now, deliver)).min();
        }
    }

    pub fn deadline(&self) -> Moment {
        self.due.unwrap_or(Moment::NEVER)
    }
}

impl Sequence {
    fn hold(&mut self, now: Moment, number: u32, whisper: ReceivedWhisper) {
        let is_after = |other: u32| (1..u32::MAX / 2).contains(&number.wrapping_sub(other));
        if self.delivered.is_none_or(is_after) && self.held.iter().all(|(held, ..)| *held != number) {
            let position = self.held.iter().take_while(|(held, ..)| is_after(*held)).count();
            self.held.insert(position, (number, now + REORDER_PATIENCE, whisper));
        }
    }

    /// Delivers the whispers that needn't wait any longer. Returns when the next one is due.
    fn release(&mut self, now: Moment, deliver: impl Fn(ReceivedWhisper)) -> Option<Moment> {
        loop {
            let due = self.held.iter().map(|(_, due, _)| *due).min()?;
            let missing = self.held[0].0.wrapping_sub(self.delivered.unwrap_or(0)).wrapping_sub(1) as usize;
            let is_hopeless = self.delivered.is_some() && missing > HELD_MAX;
            if missing > 0 && !is_hopeless && now < due && self.held.len() <= HELD_MAX {
                return Some(due);
            }
            let (number, _, whisper) = self.held.remove(0);
            // After a jump of half the numbers, the rest may be out of order.
            if self.delivered.is_none_or(|last| (1..u32::MAX / 2).contains(&number.wrapping_sub(last))) {
                self.delivered = Some(number);
                deliver(whisper);
            }
        }
    }
}

/// Delivers the whispers that have waited in vain.
pub fn release(now: Moment, whispers: &mut Whispers, bridge: &Bridge) {
    let sequences = whispers.received.values_mut().flat_map(BTreeMap::values_mut);
    let due = sequences.filter_map(|sequence| sequence.release(now, |it| bridge.0.shared.whisper(it))).min();
    whispers.due = due;
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raft::Permission;
    use std::cell::RefCell;

    /// Returns the numbers that are delivered after each arrival. Each comes with its time in milliseconds.
    fn delivered(arrivals: &[(u64, u32)]) -> Vec<Vec<u32>> {
        let mut sequence = Sequence::default();
        let arrive = |&(time, number): &(u64, u32)| {
            let (now, delivered) = (Moment::ZERO + Duration::from_millis(time), RefCell::new(Vec::new()));
            let (from, permission, body) = (NodeId(1), Permission::Editor, Bytes::new());
            sequence.hold(now, number, ReceivedWhisper { from, permission, kind: number.into(), body });
            sequence.release(now, |whisper| delivered.borrow_mut().push(whisper.kind as u32));
            delivered.into_inner()
        };
        arrivals.iter().map(arrive).collect()
    }

    #[test]
    fn a_whisper_waits_briefly_for_earlier_ones() {
        assert_eq!(delivered(&[(0, 1), (1, 3), (2, 3), (3, 2), (4, 2)]), [&[1][..], &[], &[], &[2, 3], &[]]);
        assert_eq!(delivered(&[(0, 1), (1, 3), (26, 4), (27, 2)]), [&[1][..], &[], &[3, 4], &[]]);
        assert_eq!(delivered(&[(0, 1), (1, 500)]), [[1], [500]]);
    }

    #[test]
    fn numbers_may_wrap() {
        let last = u32::MAX;
        assert_eq!(delivered(&[(0, last - 1), (30, 0), (31, last)]), [&[][..], &[last - 1], &[last, 0]]);
    }
}
