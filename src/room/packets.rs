//! The packets of streams that wait for the app's next frame.

use crate::{
    mutex::lock,
    raft::{Moment, NodeId, Permission},
};
use bytes::Bytes;
use std::{
    collections::{BTreeMap, VecDeque},
    sync::Mutex,
};

/// The maximum number of waiting packets. Beyond that, the sender with the most loses its oldest.
/// Viewers' packets don't push others out.
const WAITING_MAX: usize = 1_024;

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
    fn make_room(&mut self) -> Option<ReceivedPacket> {
        let (busiest, count) = self.counts.iter_mut().max_by_key(|(_, count)| **count)?;
        *count -= 1;
        let oldest = self.packets.iter().position(|packet| packet.from == *busiest)?;
        self.counts.retain(|_, count| *count > 0);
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
            queue.make_room();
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

    #[test]
    fn a_flood_pushes_out_only_its_own_packets() {
        let queue = PacketQueue::default();
        let mut taken = Vec::new();
        queue.take(&mut taken);
        for number in 0..5_000 {
            let from = NodeId(u64::from(number % 100 == 0));
            queue.push(ReceivedPacket {
                from,
                permission: Permission::Editor,
                arrived: Moment(number),
                bytes: Bytes::new(),
            });
        }
        queue.take(&mut taken);
        assert_eq!(taken.len(), WAITING_MAX);
        assert_eq!(taken.iter().filter(|packet| packet.from == NodeId(1)).count(), 50);
        assert_eq!(taken.last().map(|packet| packet.arrived), Some(Moment(4_999)));
    }
}
