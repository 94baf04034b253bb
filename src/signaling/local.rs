//! Lets every native member of a room on a local network admit others, wherever the first player has gone.
//!
//! Each member runs a signaling server and announces it with DNS-SD. The announcement has a name that is derived from
//! the room's secret, and says nothing else about the room or the machine.

use super::{RelayLimits, Signaling, SignalingServer};
use crate::{
    link::{CROWD_PEERS, LocalServers, LocalServersSink},
    wire::{Secret, is_local_ip, random_bytes},
};
use mdns_sd::{IfKind, Receiver, ResolvedService, ServiceDaemon, ServiceEvent, ServiceInfo};
use std::{collections::VecDeque, error::Error, net::Ipv4Addr, thread, time::Duration};

const SERVICE: &str = "_bevy-quorum._tcp.local.";
const NAME_CONTEXT: &str = "bevy_quorum 2026-12 name of a room on a local network";
/// The number of other members whose servers are used, latest first. Mesh repair finds the rest.
const NEIGHBOURS_MAX: usize = 3;
/// The number of members that are remembered, for when those leave.
const FOUND_MAX: usize = 64;
/// The number of addresses that are tried for each of them.
const ADDRESSES_MAX: usize = 2;
/// The shortest time between two changes of the servers, so that a flood of announcements opens few connections.
const CHANGE_INTERVAL: Duration = Duration::from_millis(250);

/// This member's server and its announcement. Both end when it is dropped.
pub(crate) struct LocalDiscovery {
    daemon: ServiceDaemon,
    name: String,
    _server: SignalingServer,
}

impl LocalDiscovery {
    /// Starts the server, and tells `sink` about it and about those of other members.
    pub(crate) fn start(signal_key: &Secret, sink: LocalServersSink) -> Result<Self, Box<dyn Error>> {
        let server = Signaling::default().relay(RelayLimits::local()).serve((Ipv4Addr::UNSPECIFIED, 0))?;
        let (port, room) = (server.address().port(), room_name(signal_key));
        let instance = format!("{room}-{:08x}", u32::from_be_bytes(random_bytes()));
        let mut service =
            ServiceInfo::new(SERVICE, &instance, &format!("{instance}.local."), (), port, None)?.enable_addr_auto();
        // The name is random, so nobody else has it.
        service.set_requires_probe(false);
        let discovery =
            Self { daemon: ServiceDaemon::new()?, name: service.get_fullname().to_owned(), _server: server };
        discovery.daemon.disable_interface(IfKind::IPv6)?;
        discovery.daemon.register(service)?;
        let browser = Browser { room, own: discovery.name.clone(), found: VecDeque::new() };
        let events = discovery.daemon.browse(SERVICE)?;
        thread::Builder::new().name("quorum discovery".into()).spawn(move || browser.run(port, &events, &sink))?;
        Ok(discovery)
    }
}

impl Drop for LocalDiscovery {
    fn drop(&mut self) {
        // If either fails, the announcement expires by itself.
        let _ = self.daemon.unregister(&self.name);
        let _ = self.daemon.shutdown();
    }
}

fn room_name(signal_key: &Secret) -> String {
    blake3::Hash::from_bytes(signal_key.derive(NAME_CONTEXT, &[])).to_hex()[..20].to_owned()
}

/// Keeps track of the other members' servers.
struct Browser {
    room: String,
    own: String,
    /// The name and the addresses of each, latest first.
    found: VecDeque<(String, Vec<String>)>,
}

impl Browser {
    /// Runs until the daemon ends.
    fn run(mut self, port: u16, events: &Receiver<ServiceEvent>, sink: &LocalServersSink) {
        let mut servers = LocalServers { own: Some(format!("ws://127.0.0.1:{port}")), neighbours: Vec::new() };
        sink(servers.clone());
        while let Ok(event) = events.recv() {
            std::iter::once(event).chain(events.drain()).for_each(|event| self.handle(event));
            let neighbours: Vec<String> = self.neighbours();
            if neighbours != servers.neighbours {
                servers.neighbours = neighbours;
                sink(servers.clone());
                thread::sleep(CHANGE_INTERVAL);
            }
        }
    }

    fn neighbours(&self) -> Vec<String> {
        self.found.iter().take(NEIGHBOURS_MAX).flat_map(|(_, urls)| urls.clone()).collect()
    }

    fn handle(&mut self, event: ServiceEvent) {
        match event {
            ServiceEvent::ServiceResolved(service) => self.add(&service),
            ServiceEvent::ServiceRemoved(_, name) => self.found.retain(|(other, _)| *other != name),
            _ => {}
        }
    }

    /// Anybody can announce any address, so only local ones are used.
    fn add(&mut self, service: &ResolvedService) {
        let mut addresses: Vec<Ipv4Addr> = service.get_addresses_v4().into_iter().collect();
        addresses.retain(|address| is_local_ip((*address).into()));
        addresses.sort_unstable_by(|one, other| other.cmp(one));
        if !service.fullname.starts_with(&self.room) || service.fullname == self.own || addresses.is_empty() {
            return;
        }
        let urls =
            addresses.iter().take(ADDRESSES_MAX).map(|address| format!("ws://{address}:{}", service.port)).collect();
        let is_crowd = self.found.len() >= CROWD_PEERS;
        match self.found.iter_mut().find(|(name, _)| *name == service.fullname) {
            Some((_, known)) => *known = urls,
            // Otherwise, a whole crowd would move to the server of each newcomer, and greet each other there.
            None if is_crowd => self.found.push_back((service.fullname.clone(), urls)),
            None => self.found.push_front((service.fullname.clone(), urls)),
        }
        self.found.truncate(FOUND_MAX);
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::{raft::Permission, wire::Invitation};

    #[test]
    fn a_neighbour_learns_no_secret_and_can_name_only_a_few_local_addresses() {
        let invitation = Invitation::new(["ws://192.168.1.2:3536"], Permission::Editor).unwrap();
        let room = room_name(&invitation.signal_key());
        assert!(!invitation.room_name().contains(&room) && !invitation.cluster.to_string().contains(&room));
        let mut browser = Browser { room: room.clone(), own: String::new(), found: VecDeque::new() };
        let mut announce = |name: &str, addresses: &str| {
            browser
                .add(&ServiceInfo::new(SERVICE, name, "x.local.", addresses, 80, None).unwrap().as_resolved_service());
            browser.neighbours().len()
        };
        assert_eq!(announce("another-room", "192.168.1.3"), 0);
        assert_eq!(announce(&room, "203.0.113.1,127.0.0.1,169.254.169.254"), 0);
        let counts = (0..20).map(|number| announce(&format!("{room}-{number}"), "10.0.0.1,10.0.0.2,10.0.0.3"));
        assert_eq!(counts.max(), Some(NEIGHBOURS_MAX * ADDRESSES_MAX));
    }
}
