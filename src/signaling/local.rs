//! Lets every native member of a room on a local network admit others, wherever the first player has gone.
//!
//! Each member runs a signaling server and announces it with DNS-SD. The announcement has a name that is derived from
//! the room's secret, and says only when the member started. So everybody can choose the same, oldest servers.

use super::{RelayLimits, Signaling, SignalingServer};
use crate::{
    link::{LocalServers, LocalServersSink},
    wire::{Secret, is_local_ip, random_bytes},
};
use mdns_sd::{IfKind, Receiver, ResolvedService, ServiceDaemon, ServiceEvent, ServiceInfo};
use std::{
    collections::BTreeMap,
    error::Error,
    net::Ipv4Addr,
    thread,
    time::{Duration, UNIX_EPOCH},
};

const SERVICE: &str = "_bevy-quorum._tcp.local.";
const NAME_CONTEXT: &str = "bevy_quorum 2026-12 name of a room on a local network";
/// The number of members that are remembered.
const FOUND_MAX: usize = 64;
/// The number of addresses that are tried for each of them.
const ADDRESSES_MAX: usize = 2;
/// The shortest time between two changes of the servers, so that a flood of announcements opens few connections.
const CHANGE_INTERVAL: Duration = Duration::from_millis(250);

/// This member's server and its announcement. Both end when it is dropped.
pub(crate) struct LocalDiscovery {
    daemon: ServiceDaemon,
    name: String,
    server: SignalingServer,
    waiting: Option<(Browser, LocalServersSink)>,
}

impl LocalDiscovery {
    /// Starts the server, and tells `sink` about it and about those of other members.
    pub(crate) fn start(signal_key: &Secret, sink: LocalServersSink) -> Result<Self, Box<dyn Error>> {
        let server = Signaling::default().relay(RelayLimits::local()).serve((Ipv4Addr::UNSPECIFIED, 0))?;
        let (port, room) = (server.address().port(), room_name(signal_key));
        let started = UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
        let instance = format!("{room}-{started:09x}{:08x}", u32::from_be_bytes(random_bytes()));
        let mut service =
            ServiceInfo::new(SERVICE, &instance, &format!("{instance}.local."), (), port, None)?.enable_addr_auto();
        // The name is random, so nobody else has it.
        service.set_requires_probe(false);
        let mut discovery =
            Self { daemon: ServiceDaemon::new()?, name: service.get_fullname().to_owned(), server, waiting: None };
        discovery.daemon.disable_interface(IfKind::IPv6)?;
        discovery.daemon.register(service)?;
        sink(LocalServers { own: Some(own_url(port)), neighbours: Vec::new() });
        discovery.waiting = Some((Browser { room, own: discovery.name.clone(), found: BTreeMap::new() }, sink));
        Ok(discovery)
    }

    /// Returns the address of this member's server on the network.
    pub(crate) fn url(&self) -> String {
        self.server.url()
    }

    /// Looks for the other members' servers, unless that has begun.
    pub(crate) fn search(&mut self) {
        let (Some((browser, sink)), port) = (self.waiting.take(), self.server.address().port()) else { return };
        if let Err(error) = browser.start(&self.daemon, Some(own_url(port)), sink) {
            tracing::warn!("can't look for members on this network: {error}");
        }
    }
}

/// Looks for servers without running one, until it is dropped.
pub(crate) struct LocalSearch(ServiceDaemon);

impl LocalSearch {
    pub(crate) fn start(key: &Secret, sink: LocalServersSink) -> Result<Self, Box<dyn Error>> {
        let search = Self(ServiceDaemon::new()?);
        search.0.disable_interface(IfKind::IPv6)?;
        Browser { room: room_name(key), own: String::new(), found: BTreeMap::new() }.start(&search.0, None, sink)?;
        Ok(search)
    }
}

impl Drop for LocalSearch {
    fn drop(&mut self) {
        // This fails only if it has ended.
        let _ = self.0.shutdown();
    }
}

fn own_url(port: u16) -> String {
    format!("ws://127.0.0.1:{port}")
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
    /// The addresses of each, by its name.
    found: BTreeMap<String, Vec<String>>,
}

impl Browser {
    fn start(self, daemon: &ServiceDaemon, own: Option<String>, sink: LocalServersSink) -> Result<(), Box<dyn Error>> {
        let events = daemon.browse(SERVICE)?;
        thread::Builder::new().name("quorum discovery".into()).spawn(move || self.run(own, &events, &sink))?;
        Ok(())
    }

    /// Runs until the daemon ends.
    fn run(mut self, own: Option<String>, events: &Receiver<ServiceEvent>, sink: &LocalServersSink) {
        let mut servers = LocalServers { own, neighbours: Vec::new() };
        while let Ok(event) = events.recv() {
            std::iter::once(event).chain(events.drain()).for_each(|event| self.handle(event));
            let neighbours: Vec<_> = self.found.values().cloned().collect();
            if neighbours != servers.neighbours {
                servers.neighbours = neighbours;
                sink(servers.clone());
                thread::sleep(CHANGE_INTERVAL);
            }
        }
    }

    fn handle(&mut self, event: ServiceEvent) {
        match event {
            ServiceEvent::ServiceResolved(service) => self.add(&service),
            ServiceEvent::ServiceRemoved(_, name) => _ = self.found.remove(&name),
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
        self.found.insert(service.fullname.clone(), urls);
        if self.found.len() > FOUND_MAX {
            self.found.pop_last();
        }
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
        let mut browser = Browser { room: room.clone(), own: String::new(), found: BTreeMap::new() };
        let mut announce = |name: &str, addresses: &str| {
            browser
                .add(&ServiceInfo::new(SERVICE, name, "x.local.", addresses, 80, None).unwrap().as_resolved_service());
            browser.found.values().flatten().count()
        };
        assert_eq!(announce("another-room", "192.168.1.3"), 0);
        assert_eq!(announce(&room, "203.0.113.1,127.0.0.1,169.254.169.254"), 0);
        let counts = (0..99).map(|number| announce(&format!("{room}-{number}"), "10.0.0.1,10.0.0.2,10.0.0.3"));
        assert_eq!(counts.max(), Some(FOUND_MAX * ADDRESSES_MAX));
    }
}
