//! Repairs missing links through other members, without a server.
//!
//! Linked nodes tell each other which nodes they are linked to. This is how a node notices that a neighbour is linked
//! to a member that the node itself isn't, because a link broke or a newcomer met only some of the members. The two
//! unlinked nodes then connect by exchanging signals through that neighbour. Until they succeed, the neighbour also
//! forwards the packets of a tunnel between them.

use crate::{
    link::{Plane, Route, budget::Budget, forwarding, timing::*},
    raft::{Moment, NodeId},
    wire::{FrameBody, NEIGHBOURS_MAX, PassedSignal, SIGNAL_BYTES_MAX},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// The maximum number of missing links repaired at a time.
pub const MISSING_MAX: usize = 128;
/// The maximum number of signals accepted from one neighbour in a burst, to deliver or to forward.
pub const SIGNALS_MAX: u32 = 256;
/// The rate at which the signal allowance refills.
pub const SIGNALS_PER_SECOND: u32 = 32;
/// For how many senders at full speed a neighbour may deliver packets.
const SENDERS_MAX: usize = 8;

/// What the sessions have to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum MeshAction {
    /// Send a frame to a linked node.
    Send(NodeId, FrameBody),
    /// Pass a signal to the local link.
    Deliver(PassedSignal),
    /// Have the link connect to a node.
    Seek(Plane, NodeId),
    /// Have the link stop trying.
    StopSeeking(Plane, NodeId),
}

/// The neighbours' links, and the links that this node is missing.
#[derive(Default)]
pub(super) struct Mesh {
    neighbours: BTreeMap<NodeId, Neighbour>,
    /// Since when each link is missing, and when it was last sought.
    missing: BTreeMap<(Plane, NodeId), (Moment, Option<Moment>)>,
    /// Through which neighbour each node's last packet came, and when.
    forwarders: BTreeMap<NodeId, (NodeId, Moment)>,
    announced: (Vec<NodeId>, Moment),
    review_at: Moment,
}

/// How a linked node is reached, and on which planes it is worth a call.
pub(super) struct Linked {
    pub route: Route,
    pub lacks: [bool; 2],
}

struct Neighbour {
    links: BTreeSet<NodeId>,
    /// A node that another member forwards for can't forward in turn.
    can_forward: bool,
    signals: Budget,
    packet_bytes: Budget,
}

impl Default for Neighbour {
    fn default() -> Self {
        let signals = Budget::new(SIGNALS_MAX, Duration::from_secs((SIGNALS_MAX / SIGNALS_PER_SECOND).into()));
        Self { links: BTreeSet::new(), can_forward: true, signals, packet_bytes: forwarding::FORWARDED }
    }
}

impl Mesh {
    /// Returns whether [`tick`](Self::tick) is due.
    pub(super) fn is_due(&self, now: Moment) -> bool {
        now >= self.review_at
    }

    /// Announces this node's links and repairs missing ones.
    pub(super) fn tick(
        &mut self,
        now: Moment,
        own: NodeId,
        linked: &BTreeMap<NodeId, Linked>,
        is_crowd: bool,
        has_relay: bool,
    ) -> Vec<MeshAction> {
        self.review_at = now + REVIEW_INTERVAL;
        self.neighbours
            .retain(|node, it| linked.get(node).map(|link| it.can_forward = link.route != Route::Forwarded).is_some());
        self.forwarders.retain(|_, (_, at)| now < *at + MISSING_GRACE);
        let list = linked.iter().filter(|(_, it)| it.route != Route::Forwarded).map(|(node, _)| *node);
        let (list, mut actions) = (list.take(NEIGHBOURS_MAX).collect::<Vec<_>>(), Vec::new());
        // In a crowd, everybody's links change with each newcomer.
        let pause = if is_crowd { SEEK_INTERVAL } else { Duration::ZERO };
        if now >= self.announced.1 + if self.announced.0 == list { ANNOUNCE_INTERVAL } else { pause } {
            actions.extend(linked.keys().map(|node| MeshAction::Send(*node, FrameBody::Neighbours(list.clone()))));
            self.announced = (list, now);
        }

        let unlinked =
            self.neighbours.values().flat_map(|it| it.links.range(..own)).filter(|it| !linked.contains_key(it));
        let unlinked: BTreeSet<_> = unlinked.map(|node| (Plane::Consensus, *node)).collect();
        let lacking = |plane| {
            linked.range(..own).filter(move |(_, it)| it.lacks[plane as usize]).map(move |(node, _)| (plane, *node))
        };
        let lacking = lacking(Plane::Consensus).chain(lacking(Plane::Bulk));
        let wanted: BTreeSet<_> = unlinked.into_iter().chain(lacking).take(MISSING_MAX).collect();
        let found = self.missing.extract_if(.., |link, _| !wanted.contains(link));
        actions.extend(
            found.filter_map(|((plane, node), (_, sought))| sought.and(Some(MeshAction::StopSeeking(plane, node)))),
        );
        // On a crowd's relay, a missing link is probably only late.
        let grace = if is_crowd && has_relay { PATIENCE } else { MISSING_GRACE };
        for (plane, node) in wanted {
            let (since, sought_at) = self.missing.entry((plane, node)).or_insert((now, None));
            if now >= sought_at.map_or(*since + grace, |at| at + SEEK_INTERVAL) {
                *sought_at = Some(now);
                actions.push(MeshAction::Seek(plane, node));
            }
        }
        actions
    }

    /// Records which nodes a neighbour is linked to.
    pub(super) fn record_neighbours(&mut self, neighbour: NodeId, linked: Vec<NodeId>) {
        self.neighbours.entry(neighbour).or_default().links = linked.into_iter().take(NEIGHBOURS_MAX).collect();
    }

    /// Sends a signal from the local link to its receiver, or through a neighbour unless the receiver `is_linked`.
    pub(super) fn send_signal(&self, now: Moment, signal: PassedSignal, is_linked: bool) -> Option<MeshAction> {
        if signal.sealed.len() > SIGNAL_BYTES_MAX {
            return None;
        }
        let next = if is_linked { Some(signal.to) } else { self.neighbour_of(now, signal.to) };
        next.map(|next| MeshAction::Send(next, FrameBody::Signal(signal)))
    }

    /// Delivers a signal that a neighbour sent, or forwards it if its receiver `is_linked`. A signal that the neighbour
    /// was only forwarding isn't forwarded again.
    pub(super) fn receive_signal(
        &mut self,
        now: Moment,
        own: NodeId,
        neighbour: NodeId,
        signal: PassedSignal,
        is_linked: bool,
    ) -> Option<MeshAction> {
        let sender = self.neighbours.entry(neighbour).or_default();
        let is_allowed = if forwarding::is_packet(&signal.sealed) {
            let bytes = if signal.to == own { signal.sealed.len() / SENDERS_MAX } else { signal.sealed.len() };
            sender.packet_bytes.take(now, bytes)
        } else {
            sender.signals.take(now, 1)
        };
        if signal.from == own || !is_allowed {
            return None;
        }
        if signal.to == own {
            sender.links.extend((sender.links.len() < NEIGHBOURS_MAX).then_some(signal.from));
            if forwarding::is_packet(&signal.sealed) && self.forwarders.len() < NEIGHBOURS_MAX {
                self.forwarders.insert(signal.from, (neighbour, now));
            }
            return Some(MeshAction::Deliver(signal));
        }
        let forwards = signal.from == neighbour && is_linked;
        forwards.then(|| MeshAction::Send(signal.to, FrameBody::Signal(signal)))
    }

    /// Returns a neighbour that is linked to `node`. Neighbours take turns, so that a faulty one doesn't block the
    /// repair.
    fn neighbour_of(&self, now: Moment, node: NodeId) -> Option<NodeId> {
        let lists =
            self.neighbours.iter().filter(|(id, it)| **id != node && it.can_forward && it.links.contains(&node));
        let candidates: Vec<NodeId> = lists.map(|(neighbour, _)| *neighbour).collect();
        let turn = Duration::from_nanos(now.0).as_secs() / CALL_TIMEOUT.0.as_secs();
        let working = self.forwarders.get(&node).map(|(neighbour, _)| *neighbour).filter(|it| candidates.contains(it));
        working.or(candidates.get(turn as usize % candidates.len().max(1)).copied())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const OWN: NodeId = NodeId(5);

    fn at(seconds: u64) -> Moment {
        Moment::ZERO + Duration::from_secs(seconds)
    }

    /// Returns a mesh linked to node 1, which is also linked to nodes 2 and 9.
    fn mesh() -> Mesh {
        let mut mesh = Mesh::default();
        mesh.record_neighbours(NodeId(1), vec![NodeId(2), OWN, NodeId(9)]);
        mesh
    }

    fn tick(mesh: &mut Mesh, seconds: u64, linked: &[(u64, bool)]) -> Vec<MeshAction> {
        let describe = |has_bulk: bool| Linked { route: Route::Direct, lacks: [false, !has_bulk] };
        let nodes = linked.iter().map(|(node, has_bulk)| (NodeId(*node), describe(*has_bulk))).collect();
        mesh.tick(at(seconds), OWN, &nodes, is_crowd(linked.len()), false)
    }

    fn repairs(mesh: &mut Mesh, seconds: u64, linked: &[(u64, bool)]) -> Vec<MeshAction> {
        let mut actions = tick(mesh, seconds, linked);
        actions.retain(|action| !matches!(action, MeshAction::Send(..)));
        actions
    }

    #[test]
    fn the_greater_node_seeks_the_other_after_a_grace_period_and_again() {
        let mut mesh = mesh();
        let seek = [MeshAction::Seek(Plane::Consensus, NodeId(2))];
        let stop = [MeshAction::StopSeeking(Plane::Consensus, NodeId(2))];
        assert_eq!(repairs(&mut mesh, 0, &[(1, true)]), []);
        assert_eq!(repairs(&mut mesh, 2, &[(1, true)]), seek);
        assert_eq!(repairs(&mut mesh, 3, &[(1, true)]), []);
        assert_eq!(repairs(&mut mesh, 7, &[(1, true)]), seek);
        assert_eq!(repairs(&mut mesh, 8, &[(1, true), (2, true)]), stop);
        assert_eq!(repairs(&mut mesh, 20, &[(1, true), (2, true)]), []);
    }

    #[test]
    fn a_crowd_waits_for_its_relay_unless_that_is_lost() {
        let linked = [(NodeId(1), Linked { route: Route::Relay, lacks: [false; 2] })].into();
        for last in [(30, true), (21, false)] {
            let (mut mesh, seek) = (mesh(), MeshAction::Seek(Plane::Consensus, NodeId(2)));
            let seeks = |(seconds, has_relay)| mesh.tick(at(seconds), OWN, &linked, true, has_relay).contains(&seek);
            assert_eq!([(0, true), (20, true), last].map(seeks), [false, false, true]);
        }
    }

    #[test]
    fn a_growing_crowd_announces_its_links_only_every_five_seconds() {
        let mut mesh = Mesh::default();
        let announces = |second: &u64| {
            let linked: Vec<_> = (0..=*second).map(|node| (100 + node, true)).collect();
            !tick(&mut mesh, *second, &linked).is_empty()
        };
        assert_eq!((5..20).filter(announces).collect::<Vec<_>>(), [5, 6, 7, 12, 17]);
    }

    #[test]
    fn a_node_that_has_just_left_is_not_sought() {
        let mut mesh = mesh();
        assert_eq!(repairs(&mut mesh, 0, &[(1, true)]), []);
        mesh.record_neighbours(NodeId(1), vec![OWN]);
        assert_eq!(repairs(&mut mesh, 2, &[(1, true)]), []);
    }

    #[test]
    fn a_missing_bulk_connection_is_repaired() {
        let mut mesh = mesh();
        assert_eq!(repairs(&mut mesh, 0, &[(1, true), (2, false)]), []);
        assert_eq!(repairs(&mut mesh, 2, &[(1, true), (2, false)]), [MeshAction::Seek(Plane::Bulk, NodeId(2))]);
    }

    #[test]
    fn neighbours_take_turns_forwarding_signals() {
        let mut mesh = mesh();
        mesh.record_neighbours(NodeId(7), vec![NodeId(2)]);
        let neighbour = |seconds| mesh.neighbour_of(at(seconds), NodeId(2));
        assert_eq!([neighbour(0), neighbour(15), neighbour(30)], [Some(NodeId(1)), Some(NodeId(7)), Some(NodeId(1))]);
        assert_eq!(mesh.neighbour_of(at(0), NodeId(3)), None);
        let packet = PassedSignal { from: NodeId(2), to: OWN, plane: Plane::Consensus, sealed: "~".into() };
        mesh.receive_signal(at(0), OWN, NodeId(7), packet, false);
        assert_eq!(mesh.neighbour_of(at(0), NodeId(2)), Some(NodeId(7)), "one that works keeps its turn");
    }

    #[test]
    fn links_are_announced_when_they_change_and_periodically() {
        let mut mesh = Mesh::default();
        let (one, two) = ([(1, true)], [(1, true), (2, true)]);
        let ticks = [(0, &one[..]), (1, &one), (2, &two), (31, &two), (32, &two)];
        let announced = ticks.map(|(seconds, linked)| tick(&mut mesh, seconds, linked).len());
        assert_eq!(announced, [1, 0, 2, 0, 2]);
    }

    #[test]
    fn a_neighbour_forwards_a_limited_number_of_signals_and_bytes() {
        for (sealed, counts) in [("A".to_owned(), [256, 32, 256]), ("~".repeat(8 * 1024), [128; 3])] {
            let mut mesh = Mesh::default();
            let packet = PassedSignal { from: NodeId(1), to: NodeId(2), plane: Plane::Bulk, sealed };
            let mut forwarded = |seconds| {
                (0..1_000)
                    .filter_map(|_| mesh.receive_signal(at(seconds), OWN, NodeId(1), packet.clone(), true))
                    .count()
            };
            assert_eq!([forwarded(0), forwarded(1), forwarded(99)], counts);
        }
    }

    #[test]
    fn a_forwarded_node_is_still_sought_and_neither_announced_nor_asked_to_forward() {
        let mut mesh = mesh();
        mesh.record_neighbours(NodeId(2), vec![NodeId(3)]);
        let linked = [(1, Route::Direct), (2, Route::Forwarded)];
        let linked = linked.map(|(node, route)| (NodeId(node), Linked { route, lacks: [route.is_tunnel(); 2] })).into();
        let announcement = MeshAction::Send(NodeId(1), FrameBody::Neighbours(vec![NodeId(1)]));
        assert!(mesh.tick(at(0), OWN, &linked, false, false).contains(&announcement));
        assert!(mesh.tick(at(2), OWN, &linked, false, false).contains(&MeshAction::Seek(Plane::Consensus, NodeId(2))));
        assert_eq!(mesh.neighbour_of(at(0), NodeId(3)), None);
    }
}
