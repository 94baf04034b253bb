//! Chooses the servers at which a node looks for peers: signaling servers, Nostr relays, and the servers of members.

use super::{Address, Server, ServerId};
use crate::{
    link::{LinkError, LocalServers, Plane, Rendezvous, ServerKind, net::is_public_page, timing::*},
    raft::Moment,
    wire::{NO_SERVER, PUBLIC_NOSTR_RELAYS, is_default_relay, is_local_address, nostr_relay},
};
use std::collections::BTreeMap;

/// The number of members whose servers are used, apart from those that fail. Mesh repair finds the rest.
const NEIGHBOURS_MAX: usize = 3;

#[derive(Default)]
pub struct Servers {
    invited: Vec<String>,
    pub local: LocalServers,
    pub all: BTreeMap<ServerId, Server>,
    /// Whether the node also looks at spare relays, and on the local network. Peers that it finds there need it to stay.
    uses_spares: bool,
    pub searches: bool,
    alone_since: Option<Moment>,
    last_id: ServerId,
}

impl Servers {
    /// Replaces the invitation's addresses.
    pub fn invite(&mut self, addresses: &[String]) {
        self.invited = addresses.iter().filter(|address| *address != NO_SERVER).cloned().collect();
        // A member's server would refuse a public page, and the browser would first ask the player about it.
        let is_public = |address: &String| !is_local_address(address) || nostr_relay(address).is_some();
        if is_public_page() && self.invited.iter().any(is_public) {
            self.invited.retain(is_public);
        }
        (self.uses_spares, self.alone_since) = (false, None);
    }

    /// Returns whether the invitation names a server.
    pub fn are_named(&self) -> bool {
        !self.invited.is_empty()
    }

    /// Returns whether the invitation names a Nostr relay.
    pub fn is_online(&self) -> bool {
        self.invited.iter().any(|address| nostr_relay(address).is_some())
    }

    pub fn on(&self, plane: Plane) -> impl Iterator<Item = &Server> + Clone {
        self.all.values().filter(move |server| server.plane == plane)
    }

    /// Returns whether a server or the game's transport carries tunnels to an address.
    pub fn relay_to(&self, address: Address) -> bool {
        match address {
            Address::Server(server, _) => self.all.get(&server).is_some_and(Server::relays),
            _ => matches!(address, Address::Transport(_)),
        }
    }

    /// Returns whether no server of the same sort is connected.
    pub fn need(&self, server: &Server) -> bool {
        let is_alike = |it: &&Server| (it.kind == ServerKind::Nostr) == (server.kind == ServerKind::Nostr);
        !self
            .on(server.plane)
            .filter(is_alike)
            .any(|it| it.kind != ServerKind::Own && it.status == Rendezvous::Connected)
    }

    /// Returns the worse of both planes' states. One connected server is enough for each.
    pub fn status(&self) -> Rendezvous {
        let rank = |status: &&Rendezvous| match status {
            Rendezvous::Connected => 0,
            Rendezvous::Connecting => 1,
            Rendezvous::Lost(LinkError::Full { .. } | LinkError::Dismissed { .. }) => 2,
            Rendezvous::Lost(_) => 3,
        };
        let best = |plane| self.on(plane).map(|server| &server.status).min_by_key(rank);
        // Bulk connections don't use Nostr relays. Members forward their signals.
        let both = best(Plane::Bulk).filter(|_| !self.is_online()).into_iter().chain(best(Plane::Consensus));
        both.max_by_key(|status| rank(status).min(2)).cloned().unwrap_or(Rendezvous::Connected)
    }

    /// Adds the servers that are wanted now. Returns those that no longer are.
    pub fn review(&mut self, clock: &mut Clock, is_alone: bool) -> Vec<ServerId> {
        self.alone_since = is_alone.then(|| self.alone_since.unwrap_or(clock.now));
        let alone_since = self.alone_since.unwrap_or(Moment::NEVER);
        let [is_late, is_lonely, is_forlorn] =
            [SERVER_CHECK_TIMEOUT, LONELY_AFTER, PATIENCE].map(|it| clock.is_due(alone_since + it));
        let of = |kind| self.all.values().filter(move |it| it.plane == Plane::Consensus && it.kind == kind);
        self.uses_spares |=
            is_lonely || (of(ServerKind::Nostr).count() > 0 && of(ServerKind::Nostr).all(Server::is_lost));
        // Each query on the local network wakes every member, and every WebRTC connection that it has.
        self.searches |= is_forlorn || of(ServerKind::Signaling).any(|it| it.is_lost() || (is_late && !it.was_reached));

        let wanted = self.wanted();
        let is = |server: &Server, (url, kind): &(String, ServerKind)| server.url == *url && server.kind == *kind;
        for it in &wanted {
            for plane in [Plane::Consensus, Plane::Bulk] {
                if (it.1 != ServerKind::Nostr || plane == Plane::Consensus)
                    && !self.on(plane).any(|server| is(server, it))
                {
                    self.last_id += 1;
                    self.all.insert(self.last_id, Server::new(plane, it.0.clone(), it.1));
                }
            }
        }
        self.all.extract_if(.., |_, server| !wanted.iter().any(|it| is(server, it))).map(|(id, _)| id).collect()
    }

    fn wanted(&self) -> Vec<(String, ServerKind)> {
        let invited = self.invited.iter().map(|address| match nostr_relay(address) {
            Some(url) => (url, ServerKind::Nostr),
            None => (address.trim_end_matches('/'), ServerKind::Signaling),
        });
        // A list that somebody has chosen gets no others.
        let mut relays = self.invited.iter().filter_map(|address| nostr_relay(address));
        let has_spares = self.uses_spares && relays.clone().count() > 1 && relays.all(is_default_relay);
        let spares = PUBLIC_NOSTR_RELAYS.iter().filter(|_| has_spares).map(|url| (*url, ServerKind::Nostr));
        let own = self.local.own.iter().map(|url| (url.as_str(), ServerKind::Own));
        let has_failed = |url: &String| self.on(Plane::Consensus).any(|it| it.url == *url && it.is_lost());
        let mut working = 0;
        let neighbours = self.local.neighbours.iter().take_while(|urls| {
            working += usize::from(!urls.iter().all(has_failed));
            working <= NEIGHBOURS_MAX
        });
        let neighbours = neighbours.flatten().map(|url| (url.as_str(), ServerKind::Neighbour));
        invited.chain(spares).chain(own).chain(neighbours).map(|(url, kind)| (url.to_owned(), kind)).collect()
    }
}
