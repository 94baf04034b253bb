//! Decides over which carriers a plane has tunnels, and connects them to the link.
//!
//! Of two nodes, the one with the greater id dials. It does so through a relay as soon as both are at a server that has
//! one, and through members while it seeks a node that no relay reaches.

use super::{
    backoff::backoff,
    remote::{Need, Remote, SignalPath},
    roster::Roster,
    servers::Servers,
    shared::Shared,
};
use crate::{
    link::{
        Lane, LinkEvent, LinkId, Plane, Route,
        budget::Budget,
        forwarding,
        tunnel::{Output, TunnelId, Tunnels},
    },
    raft::{Moment, NodeId},
    wire::Secret,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

/// The delay before a closed tunnel is dialled again. It doubles while tunnels keep closing, as they do to a refused
/// node.
const DIAL_AGAIN_MIN: Duration = Duration::from_millis(250);
const DIAL_AGAIN_MAX: Duration = Duration::from_secs(60);
/// How long a tunnel has to last for the delay to start over.
const STABLE_AFTER: Duration = Duration::from_secs(4);
/// What a node sends through members on the consensus plane: 384 KiB a second. Both planes together stay below what one
/// member forwards, because a packet that it dropped would close the tunnel. A frame that is dropped here is only sent
/// again.
const FORWARDED_CONSENSUS: Budget = Budget::new(192 * 1024, Duration::from_millis(500));
/// The same for bulk data: 256 KiB a second. It shares the members' consensus connections.
const FORWARDED_BULK: Budget = Budget::new(64 * 1024, Duration::from_millis(250));
/// The size up to which frames are always sent, such as pings and votes.
const SMALL_FRAME_BYTES: usize = 128;
/// A tunnel that exceeds one of these is worth a WebRTC connection in a crowd. Pings don't, but heartbeats and cursors do.
const QUIET_BYTES: Budget = Budget::new(32 * 1024, Duration::from_secs(16));
const QUIET_FRAMES: Budget = Budget::new(50, Duration::from_secs(5));
/// The number of nodes to which everybody in a crowd has a WebRTC connection. If the leader and the relay fail together,
/// the others find each other through these.
const HUBS: usize = 2;

/// The tunnels of one plane.
pub(super) struct Carriers {
    own: NodeId,
    plane: Plane,
    pub(super) tunnels: Tunnels<SignalPath>,
    pub(super) sought: BTreeSet<NodeId>,
    open: BTreeMap<TunnelId, Open>,
    /// How many tunnels in a row have closed soon after they opened.
    failures: BTreeMap<SignalPath, u32>,
    forwarded: Budget,
}

struct Open {
    link: LinkId,
    carrier: SignalPath,
    since: Moment,
    /// The bytes and frames that it may still carry in both directions, until it has become busy.
    quiet: Option<(Budget, Budget)>,
}

impl Open {
    /// Counts a frame. Returns whether it makes the tunnel busy.
    fn count(&mut self, now: Moment, frame: &[u8]) -> bool {
        self.quiet.take_if(|(bytes, frames)| !(bytes.take(now, frame.len()) && frames.take(now, 1))).is_some()
    }
}

impl Carriers {
    pub(super) fn new(own: NodeId, plane: Plane, signal_key: &Secret) -> Self {
        let (tunnels, sought) = (Tunnels::new(signal_key, plane), BTreeSet::new());
        Self {
            own,
            plane,
            tunnels,
            sought,
            open: BTreeMap::new(),
            failures: BTreeMap::new(),
            forwarded: if plane == Plane::Bulk { FORWARDED_BULK } else { FORWARDED_CONSENSUS },
        }
    }

    /// Dials the tunnels that are missing.
    pub(super) fn review(&mut self, now: Moment, roster: &Roster, servers: &Servers) {
        let mut wanted = BTreeSet::new();
        for (node, remote) in roster.remotes().range(..self.own) {
            let mut relayed = remote.paths.iter().filter(|path| relays(servers, path));
            if let Some(open) = relayed.clone().find(|path| self.tunnels.is_open(**path)) {
                wanted.insert(*open);
                continue;
            }
            wanted.extend(relayed.next());
            if self.sought.contains(node) {
                // The first relay may refuse the other node.
                wanted.extend(relayed.chain([&SignalPath::Members(*node)]));
            }
        }
        self.tunnels.retain_calls(|carrier| wanted.contains(&carrier));
        self.failures.retain(|carrier, _| wanted.contains(carrier));
        for carrier in wanted {
            let delay = self.failures.get(&carrier).map(|failures| backoff(DIAL_AGAIN_MIN, *failures, DIAL_AGAIN_MAX));
            self.tunnels.dial(now + delay.unwrap_or_default(), carrier);
        }
    }

    /// Returns whether tunnels are enough for a node. `rank` is the number of nodes with lower ids.
    pub(super) fn need(&self, rank: usize, remote: &Remote, servers: &Servers) -> Need {
        let tunnels = self.open.values().filter(|open| remote.paths.contains(&open.carrier));
        match (self.plane, tunnels.map(|open| open.quiet.is_none()).max()) {
            (_, Some(true)) => Need::Now,
            (Plane::Consensus, _) if !remote.paths.iter().any(|path| relays(servers, path)) => Need::Now,
            (Plane::Consensus, _) if rank < HUBS => Need::Soon,
            (_, Some(false)) => Need::NotYet,
            (_, None) => Need::UnlessTunnelOpens,
        }
    }

    /// Sends the tunnels' packets and delivers their frames. Returns whether a tunnel has opened, closed or become busy.
    pub(super) fn flush(&mut self, now: Moment, servers: &Servers, shared: &Shared) -> bool {
        let mut has_changed = false;
        while let Some(output) = self.tunnels.poll() {
            has_changed |= matches!(output, Output::Opened(..) | Output::Closed(_));
            match output {
                Output::Send(SignalPath::Server { server, peer }, packet) => {
                    servers.get(server).into_iter().for_each(|server| server.relay(peer, &packet));
                }
                Output::Send(SignalPath::Members(to), packet) => {
                    let signal = LinkEvent::Signal { plane: self.plane, to, sealed: forwarding::encode(&packet) };
                    shared.update(|state| state.push(signal));
                }
                Output::Opened(id, carrier, binding) => shared.update(|state| {
                    let route = if carrier.server().is_some() { Route::Relay } else { Route::Forwarded };
                    let link = state.open_tunnel(self.plane, id, binding, route);
                    self.open.insert(id, Open { link, carrier, since: now, quiet: Some((QUIET_BYTES, QUIET_FRAMES)) });
                }),
                Output::Frame(id, lane, frame) => {
                    let Some(open) = self.open.get_mut(&id) else { continue };
                    has_changed |= open.count(now, &frame);
                    shared.update(|state| state.receive(open.link, lane, frame.into()));
                }
                Output::Closed(id) => {
                    let Some(Open { link, carrier, since, .. }) = self.open.remove(&id) else { continue };
                    let failures = self.failures.entry(carrier).or_default();
                    *failures = if now >= since + STABLE_AFTER { 0 } else { *failures + 1 };
                    shared.update(|state| state.lose(link));
                }
            }
        }
        has_changed
    }

    /// Sends a frame through a tunnel, unless members would have to forward too much. Returns whether the tunnel has
    /// become busy.
    pub(super) fn send(&mut self, now: Moment, id: TunnelId, lane: Lane, frame: &[u8]) -> bool {
        let is_forwarded = self.open.get(&id).is_some_and(|open| open.carrier.server().is_none());
        if !is_forwarded || self.forwarded.take(now, frame.len()) || frame.len() <= SMALL_FRAME_BYTES {
            self.tunnels.send(id, lane, frame);
        }
        self.open.get_mut(&id).is_some_and(|open| open.count(now, frame))
    }
}

fn relays(servers: &Servers, path: &SignalPath) -> bool {
    path.server().and_then(|server| servers.get(server)).is_some_and(|it| it.relays())
}
