//! Repairs missing links through other members, without a server.
//!
//! Linked nodes tell each other which nodes they are linked to. This is how a node notices that a neighbour is linked
//! to a member that the node itself isn't, because a link broke or a newcomer met only some of the members. The two
//! unlinked nodes then connect by exchanging signals through that neighbour. Until they succeed, the neighbour also
//! forwards the packets of a tunnel between them.

use super::{CROWD_PATIENCE, CROWD_PEERS, Plane, budget::Budget, forwarding};
use crate::{
    raft::{Moment, NodeId},
    wire::{FrameBody, NEIGHBOURS_MAX, PassedSignal, SIGNAL_BYTES_MAX},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// The interval at which a node looks for missing links and announces changes to its own links.
pub const REVIEW_INTERVAL: Duration = Duration::from_millis(500);
/// The interval at which a node repeats an unchanged announcement, in case a neighbour missed it.
pub const ANNOUNCE_INTERVAL: Duration = Duration::from_secs(30);
/// The shortest time between two announcements in a crowd, where everybody's links change with each newcomer.
const CROWD_ANNOUNCE_PAUSE: Duration = Duration::from_secs(5);
/// How long a link must be missing before it is repaired. Neighbours still list a node that has just left.
/// On a crowd's relay, the time is longer.
pub const MISSING_GRACE: Duration = Duration::from_secs(2);
/// The interval at which the link is asked again to connect to a node that is still missing.
pub const SEEK_INTERVAL: Duration = Duration::from_secs(5);
/// The maximum number of missing links repaired at a time.
pub const MISSING_MAX: usize = 64;
/// The maximum number of signals accepted from one neighbour in a burst, to deliver or to forward.
pub const SIGNALS_MAX: u32 = 256;
/// The rate at which the signal allowance refills.
pub const SIGNALS_PER_SECOND: u32 = 32;
/// How long signals go through one neighbour before the next one takes its turn.
const TURN: Duration = Duration::from_secs(15);
/// For how many senders at full speed a neighbour may deliver packets.
const SENDERS_MAX: usize = 8;
/// How long a neighbour keeps its turn after it has delivered a node's packet.
const TURN_KEPT: Duration = Duration::from_secs(2);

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
    neighbours: BTreeMap<NodeId, BTreeSet<NodeId>>,
    missing: BTreeMap<(Plane, NodeId), Missing>,
    allowances: BTreeMap<NodeId, Allowance>,
    /// What each neighbour may still send in the packets of tunnels.
    budgets: BTreeMap<NodeId, Budget>,
    /// Through which neighbour each node's last packet came, and when.
    forwarders: BTreeMap<NodeId, (NodeId, Moment)>,
    tunnelled: Tunnelled,
    announced: Vec<NodeId>,
    announce_at: Moment,
    review_at: Moment,
}

/// The linked nodes that are reached through tunnels.
#[derive(Default)]
pub(super) struct Tunnelled {
    /// Those that answer, so that it is worth trying WebRTC. Calls to a frozen page would use up its connections.
    pub(super) awake: BTreeSet<NodeId>,
    /// Those that another member forwards for. They can't forward in turn.
    pub(super) forwarded: BTreeSet<NodeId>,
    /// Whether this node is on the relay of a crowd, where a missing link is probably only late.
    pub(super) shares_relay: bool,
}

struct Missing {
    since: Moment,
    sought_at: Option<Moment>,
}

/// The number of signals that a neighbour may still send.
struct Allowance {
    left: u32,
    counted_at: Moment,
}

impl Mesh {
    /// Returns whether [`tick`](Self::tick) is due.
    pub(super) fn is_due(&self, now: Moment) -> bool {
        now >= self.review_at
    }

    pub(super) fn set_tunnelled(&mut self, tunnelled: Tunnelled) {
        self.tunnelled = tunnelled;
    }

    /// Announces this node's links and repairs missing ones. `linked` maps each linked node to whether it also has a
    /// working bulk connection.
    pub(super) fn tick(&mut self, now: Moment, own: NodeId, linked: &BTreeMap<NodeId, bool>) -> Vec<MeshAction> {
        self.review_at = now + REVIEW_INTERVAL;
        self.neighbours.retain(|neighbour, _| linked.contains_key(neighbour));
        self.allowances.retain(|neighbour, _| linked.contains_key(neighbour));
        self.budgets.retain(|neighbour, _| linked.contains_key(neighbour));
        self.forwarders.retain(|_, (_, at)| now < *at + TURN_KEPT);
        let mut actions = Vec::new();
        self.announce(now, linked, &mut actions);
        self.repair(now, own, linked, &mut actions);
        actions
    }

    fn announce(&mut self, now: Moment, linked: &BTreeMap<NodeId, bool>, actions: &mut Vec<MeshAction>) {
        let list: Vec<NodeId> =
            linked.keys().copied().filter(|node| !self.tunnelled.forwarded.contains(node)).collect();
        let is_recent = now + ANNOUNCE_INTERVAL < self.announce_at + CROWD_ANNOUNCE_PAUSE;
        let is_crowd = self.tunnelled.shares_relay || list.len() > CROWD_PEERS;
        if now < self.announce_at && (self.announced == list || (is_recent && is_crowd)) {
            return;
        }
        self.announced.clone_from(&list);
        self.announce_at = now + ANNOUNCE_INTERVAL;
        let list: Vec<NodeId> = list.into_iter().take(NEIGHBOURS_MAX).collect();
        actions.extend(linked.keys().map(|node| MeshAction::Send(*node, FrameBody::Neighbours(list.clone()))));
    }

    /// Seeks nodes that a neighbour reaches but this node doesn't, and WebRTC connections that linked nodes lack. Of
    /// any two nodes, only the one with the greater id calls.
    fn repair(&mut self, now: Moment, own: NodeId, linked: &BTreeMap<NodeId, bool>, actions: &mut Vec<MeshAction>) {
        let unlinked = self.neighbours.values().flatten().filter(|node| !linked.contains_key(node));
        let without_bulk = linked.iter().filter(|(_, has_bulk)| !**has_bulk).map(|(node, _)| (Plane::Bulk, *node));
        let absent = unlinked.chain(&self.tunnelled.awake).map(|node| (Plane::Consensus, *node)).chain(without_bulk);
        let wanted: BTreeSet<(Plane, NodeId)> = absent.filter(|(_, node)| *node < own).take(MISSING_MAX).collect();

        self.missing.retain(|(plane, node), missing| {
            let is_wanted = wanted.contains(&(*plane, *node));
            if !is_wanted && missing.sought_at.is_some() {
                actions.push(MeshAction::StopSeeking(*plane, *node));
            }
            is_wanted
        });
        let grace = if self.tunnelled.shares_relay { CROWD_PATIENCE } else { MISSING_GRACE };
        for (plane, node) in wanted {
            let missing = self.missing.entry((plane, node)).or_insert(Missing { since: now, sought_at: None });
            if now >= missing.sought_at.map_or(missing.since + grace, |at| at + SEEK_INTERVAL) {
                missing.sought_at = Some(now);
                actions.push(MeshAction::Seek(plane, node));
            }
        }
    }

    /// Records which nodes a neighbour is linked to.
    pub(super) fn record_neighbours(&mut self, neighbour: NodeId, linked: Vec<NodeId>) {
        self.neighbours.insert(neighbour, linked.into_iter().take(NEIGHBOURS_MAX).collect());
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
        let is_allowed = if forwarding::is_packet(&signal.sealed) {
            let bytes = if signal.to == own { signal.sealed.len() / SENDERS_MAX } else { signal.sealed.len() };
            self.budgets.entry(neighbour).or_insert(forwarding::budget()).take(now, bytes)
        } else {
            self.allow_signal(now, neighbour)
        };
        if signal.from == own || !is_allowed {
            return None;
        }
        if signal.to == own {
            self.record_path(neighbour, signal.from);
            if forwarding::is_packet(&signal.sealed) && self.forwarders.len() < NEIGHBOURS_MAX {
                self.forwarders.insert(signal.from, (neighbour, now));
            }
            return Some(MeshAction::Deliver(signal));
        }
        let forwards = signal.from == neighbour && is_linked;
        forwards.then(|| MeshAction::Send(signal.to, FrameBody::Signal(signal)))
    }

    /// Records that a neighbour is linked to a node, because it forwards that node's signals.
    fn record_path(&mut self, neighbour: NodeId, from: NodeId) {
        let linked = self.neighbours.entry(neighbour).or_default();
        if linked.len() < NEIGHBOURS_MAX {
            linked.insert(from);
        }
    }

    /// Returns a neighbour that is linked to `node`. Neighbours take turns, so that a faulty one doesn't block the
    /// repair.
    fn neighbour_of(&self, now: Moment, node: NodeId) -> Option<NodeId> {
        let can_forward = |neighbour: &NodeId| *neighbour != node && !self.tunnelled.forwarded.contains(neighbour);
        let lists = self.neighbours.iter().filter(|(neighbour, list)| list.contains(&node) && can_forward(neighbour));
        let candidates: Vec<NodeId> = lists.map(|(neighbour, _)| *neighbour).collect();
        let turn = Duration::from_nanos(now.0).as_secs() / TURN.as_secs();
        let working = self.forwarders.get(&node).map(|(neighbour, _)| *neighbour).filter(|it| candidates.contains(it));
        working.or(candidates.get(turn as usize % candidates.len().max(1)).copied())
    }

    /// Deducts one signal from a neighbour's allowance, if any is left.
    fn allow_signal(&mut self, now: Moment, neighbour: NodeId) -> bool {
        let full = Allowance { left: SIGNALS_MAX, counted_at: now };
        let allowance = self.allowances.entry(neighbour).or_insert(full);
        let seconds = u32::try_from((now - allowance.counted_at).as_secs()).unwrap_or(u32::MAX);
        if seconds > 0 {
            allowance.left = allowance.left.saturating_add(seconds.saturating_mul(SIGNALS_PER_SECOND)).min(SIGNALS_MAX);
            allowance.counted_at = now;
        }
        let allowed = allowance.left > 0;
        allowance.left = allowance.left.saturating_sub(1);
        allowed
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
        let linked = linked.iter().map(|(node, has_bulk)| (NodeId(*node), *has_bulk)).collect();
        mesh.tick(at(seconds), OWN, &linked)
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
        for (seconds, shares_relay) in [(30, true), (21, false)] {
            let mut mesh = mesh();
            mesh.set_tunnelled(Tunnelled { shares_relay: true, ..Tunnelled::default() });
            assert_eq!([0, 20].map(|seconds| repairs(&mut mesh, seconds, &[(1, true)])), [[], []]);
            mesh.set_tunnelled(Tunnelled { shares_relay, ..Tunnelled::default() });
            assert_eq!(repairs(&mut mesh, seconds, &[(1, true)]), [MeshAction::Seek(Plane::Consensus, NodeId(2))]);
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
        mesh.record_path(NodeId(7), NodeId(2));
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
    fn signals_of_a_neighbour_are_rate_limited() {
        let mut mesh = Mesh::default();
        let mut allowed = |seconds| (0..1_000).filter(|_| mesh.allow_signal(at(seconds), NodeId(1))).count();
        assert_eq!([allowed(0), allowed(1), allowed(100)], [256, 32, 256]);
    }

    #[test]
    fn a_neighbour_forwards_a_limited_number_of_bytes() {
        let mut mesh = Mesh::default();
        let sealed = format!("~{}", "A".repeat(8 * 1024 - 1));
        let packet = PassedSignal { from: NodeId(1), to: NodeId(2), plane: Plane::Bulk, sealed };
        let mut forwarded = |seconds| {
            (0..1_000).filter_map(|_| mesh.receive_signal(at(seconds), OWN, NodeId(1), packet.clone(), true)).count()
        };
        assert_eq!([forwarded(0), forwarded(0), forwarded(9)], [128, 0, 128]);
    }

    #[test]
    fn a_forwarded_node_is_still_sought_and_neither_announced_nor_asked_to_forward() {
        let mut mesh = mesh();
        mesh.record_neighbours(NodeId(2), vec![NodeId(3)]);
        mesh.set_tunnelled(Tunnelled { awake: [NodeId(2)].into(), forwarded: [NodeId(2)].into(), shares_relay: false });
        let linked = [(1, true), (2, true)];
        let announcement = MeshAction::Send(NodeId(1), FrameBody::Neighbours(vec![NodeId(1)]));
        assert!(tick(&mut mesh, 0, &linked).contains(&announcement));
        assert!(repairs(&mut mesh, 2, &linked).contains(&MeshAction::Seek(Plane::Consensus, NodeId(2))));
        assert_eq!(mesh.neighbour_of(at(0), NodeId(3)), None);
    }
}
