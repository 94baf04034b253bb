//! Limits the connections of each client, so that one address can't use up the host's file descriptors.
//!
//! A connection counts here until it becomes a websocket. The signaling server limits those itself.

use axum::http::HeaderMap;
use bevy_quorum::signaling::{ConnectionLimit, ConnectionPermit, client_address_behind};
use std::{
    net::SocketAddr,
    sync::{Mutex, PoisonError},
};

/// The maximum number of connections from all addresses together.
const CONNECTIONS_MAX: usize = 16_384;

/// The limits of one listener. Clones share their count.
#[derive(Clone)]
pub struct ClientLimit {
    connections: ConnectionLimit,
    proxies: usize,
}

/// A client's connection. It is counted until this is dropped.
pub struct Client {
    pub peer: SocketAddr,
    limit: ClientLimit,
    permit: Mutex<Option<ConnectionPermit>>,
}

impl ClientLimit {
    pub fn new(connections_per_address: usize, proxies: usize) -> Self {
        Self { connections: ConnectionLimit::new(CONNECTIONS_MAX, connections_per_address), proxies }
    }

    /// Counts a connection from `peer`. Returns `None` if there are too many.
    ///
    /// Behind a proxy, all connections come from the same address, so they count only once a
    /// [request](Client::accepts) names the client.
    pub fn connect(&self, peer: SocketAddr) -> Option<Client> {
        let permit = if self.proxies > 0 { None } else { Some(self.connections.acquire(peer.ip()).ok()?) };
        Some(Client { peer, limit: self.clone(), permit: Mutex::new(permit) })
    }
}

impl Client {
    /// Returns whether to answer a request with these headers. Behind a proxy, the connection counts for the client
    /// that used it last.
    pub fn accepts(&self, headers: &HeaderMap) -> bool {
        if self.limit.proxies == 0 {
            return true;
        }
        let mut permit = self.permit.lock().unwrap_or_else(PoisonError::into_inner);
        *permit = None;
        *permit = self.limit.connections.acquire(client_address_behind(self.peer, headers, self.limit.proxies)).ok();
        permit.is_some()
    }
}
