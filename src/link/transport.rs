//! Transports that games bring along.

use super::router::Input;
use crate::mutex::lock;
use std::{
    collections::BTreeSet,
    sync::{Arc, Mutex},
    task::Waker,
};

/// Your own way to carry packets between players, such as Steam's networking or a TCP socket. Pass an implementation to
/// [`Room::over`](crate::replicate::Room::over).
///
/// The transport finds its peers and connects to them. The room encrypts the packets, checks invitations, and forwards
/// packets between players that the transport doesn't connect directly. Test your implementation with
/// `playtest::check_transport`.
///
/// The room calls both methods from several threads, but never at the same time. The methods must neither block nor
/// call the room.
pub trait Transport: Send + 'static {
    /// Returns the next event. If there is none, the transport must wake `waker` once it has one.
    fn poll(&mut self, waker: &Waker) -> Option<TransportEvent>;

    /// Sends a packet to a peer. If that peer isn't connected, the transport must drop the packet.
    ///
    /// A reliable packet has up to 16 KiB, and must arrive once and in order unless the peer disconnects. An unreliable
    /// packet has up to 1,200 bytes, and should be dropped rather than wait in a long queue.
    fn send(&mut self, peer: u64, packet: &[u8], is_reliable: bool);
}

/// An event of a [`Transport`]. The transport chooses a number for each peer, such as its Steam id.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum TransportEvent {
    /// A peer can be reached. Both ends report this before any of its packets.
    Connected(u64),
    /// A whole packet arrived from a peer.
    Received(u64, Vec<u8>),
    /// A peer can no longer be reached.
    Disconnected(u64),
}

/// A transport and its peers. It outlasts the link of a node that changes its key.
#[derive(Clone)]
pub(crate) struct SharedTransport(Arc<Mutex<(Box<dyn Transport>, BTreeSet<u64>)>>);

impl SharedTransport {
    pub fn new(transport: impl Transport) -> Self {
        Self(Arc::new(Mutex::new((Box::new(transport), BTreeSet::new()))))
    }

    /// Returns what a new link has missed.
    pub(super) fn peers(&self) -> Vec<Input> {
        lock(&self.0).1.iter().map(|peer| Input::TransportPeer { peer: *peer, is_connected: true }).collect()
    }

    pub(super) fn poll(&self, waker: &Waker) -> Option<Input> {
        let (transport, peers) = &mut *lock(&self.0);
        let (peer, is_connected) = match transport.poll(waker)? {
            TransportEvent::Received(peer, packet) => return Some(Input::TransportPacket(peer, packet)),
            TransportEvent::Connected(peer) => (peer, true),
            TransportEvent::Disconnected(peer) => (peer, false),
        };
        _ = if is_connected { peers.insert(peer) } else { peers.remove(&peer) };
        Some(Input::TransportPeer { peer, is_connected })
    }

    pub(super) fn send(&self, peer: u64, packet: &[u8], is_reliable: bool) {
        lock(&self.0).0.send(peer, packet, is_reliable);
    }
}
