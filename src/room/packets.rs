//! The packets of streams that wait for the app's next frame.

use crate::{
    mutex::lock,
    raft::{Moment, NodeId, Permission},
};
use bytes::Bytes;
use std::{
    collections::{BTreeMap, VecDeque},
    sync::Mutex,
    time::Duration,
};

/// The maximum number of waiting packets. Beyond that, the sender with the most loses its oldest.
/// Viewers' packets don't push others out.
const WAITING_MAX: usize = 1_024;
/// Older packets go before all others. Otherwise, players who have left would keep their shares while the app runs no frames.
const STALE: Duration = Duration::from_secs(10);

/// A packet from another node.
pub(crate) struct ReceivedPacket {
    pub from: NodeId,
    /// What its sender may do.
    pub permission: Permission,
    pub arrived: Moment,
    pub bytes: Bytes,
}

/// Keeps packets once the app has asked for some. A witness never does.
#[derive(Default)]
pub(crate) struct PacketQueue(Mutex<Option<Waiting>>);

#[derive(Default)]
struct Waiting {
    packets: VecDeque<ReceivedPacket>,
    counts: BTreeMap<NodeId, usize>,
}

impl Waiting {
    fn make_room(&mut self, now: Moment) -> Option<ReceivedPacket> {
        let stale = self.packets.front().filter(|packet| packet.arrived + STALE < now);
        let (busiest, _) = self.counts.iter().max_by_key(|(_, count)| **count)?;
        let loser = stale.map_or(*busiest, |packet| packet.from);
        *self.counts.get_mut(&loser)? -= 1;
        self.counts.retain(|_, count| *count > 0);
        let oldest = self.packets.iter().position(|packet| packet.from == loser)?;
        self.packets.remove(oldest)
    }
}

impl PacketQueue {
    /// Returns whether the app wants packets, and has had none waiting.
    pub fn push(&self, packet: ReceivedPacket) -> bool {
        let mut queue = lock(&self.0);
        let Some(queue) =
            queue.as_mut().filter(|it| packet.permission.may_edit() || it.packets.len() < WAITING_MAX / 2)
        else {
            return false;
        };
        if queue.packets.len() == WAITING_MAX {
            queue.make_room(packet.arrived);
        }
        *queue.counts.entry(packet.from).or_default() += 1;
        queue.packets.push_back(packet);
        queue.packets.len() == 1
    }

    /// Moves all waiting packets to `packets`, oldest first.
    pub fn take(&self, packets: &mut Vec<ReceivedPacket>) {
        let mut queue = lock(&self.0);
        let queue = queue.get_or_insert_default();
        queue.counts.clear();
        packets.extend(queue.packets.drain(..));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns what is left of packets with these senders and times.
    fn kept(packets: impl Iterator<Item = (bool, Moment)>) -> Vec<ReceivedPacket> {
        let queue = PacketQueue::default();
        let mut taken = Vec::new();
        queue.take(&mut taken);
        for (is_quiet_sender, arrived) in packets {
            let from = NodeId(is_quiet_sender.into());
            queue.push(ReceivedPacket { from, permission: Permission::Editor, arrived, bytes: Bytes::new() });
        }
        queue.take(&mut taken);
        assert_eq!(taken.len(), WAITING_MAX);
        taken
    }

    #[test]
    fn a_flood_pushes_out_only_its_own_packets() {
        let taken = kept((0..5_000).map(|number| (number % 100 == 0, Moment(number))));
        assert_eq!(taken.iter().filter(|packet| packet.from == NodeId(1)).count(), 50);
        assert_eq!(taken.last().map(|packet| packet.arrived), Some(Moment(4_999)));
    }

    #[test]
    fn a_player_who_left_long_ago_keeps_no_share() {
        let taken = kept((0..2_000).map(|number| (number < 100, Moment::ZERO + Duration::from_millis(50 * number))));
        assert!(taken.iter().all(|packet| packet.from == NodeId(0)));
    }
}
