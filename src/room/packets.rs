//! The packets of streams that wait for the app's next frame.

use crate::{
    mutex::lock,
    raft::{Moment, NodeId, Permission},
};
use bytes::Bytes;
use std::{collections::VecDeque, sync::Mutex};

/// The maximum number of waiting packets. Beyond that, the oldest is dropped. Viewers' packets don't push others out.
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
pub(crate) struct PacketQueue(Mutex<Option<VecDeque<ReceivedPacket>>>);

impl PacketQueue {
    /// Returns whether the app wants packets, and has had none waiting.
    pub fn push(&self, packet: ReceivedPacket) -> bool {
        let mut queue = lock(&self.0);
        let Some(queue) = queue.as_mut().filter(|it| packet.permission.may_edit() || it.len() < WAITING_MAX / 2) else {
            return false;
        };
        if queue.len() == WAITING_MAX {
            queue.pop_front();
        }
        queue.push_back(packet);
        queue.len() == 1
    }

    /// Moves all waiting packets to `packets`, oldest first.
    pub fn take(&self, packets: &mut Vec<ReceivedPacket>) {
        packets.extend(lock(&self.0).get_or_insert_default().drain(..));
    }
}
