//! Chooses the STUN and TURN servers for the next connection, from those that the game, the servers and the members
//! name.

use crate::{
    link::{IceServer, services::Services},
    wire::{PUBLIC_STUN_SERVERS, host_of},
};

/// The maximum number of addresses accepted from a server or a member. Browsers slow down with many.
const URLS_MAX: usize = 6;
/// The maximum size of each of them, and of a user name or a password, in bytes.
const TEXT_BYTES_MAX: usize = 256;

/// The STUN and TURN servers that a node knows.
pub struct IceChoice {
    /// The game's own.
    configured: IceServer,
    /// What a signaling server offered last. Its credentials are the newest.
    offered: IceServer,
    /// The STUN servers that a member uses in place of the public ones.
    heard: Vec<String>,
}

impl IceChoice {
    pub fn new(configured: IceServer) -> Self {
        Self { configured, offered: IceServer::default(), heard: Vec::new() }
    }

    /// Takes the offer of the signaling server at `url`. Ignores it if it is empty or invalid.
    pub fn offer(&mut self, url: &str, services: &Services) {
        let own = services.stun_port.map(|port| IceServer::from(format!("stun:{}:{port}", host_of(url))));
        match IceServer::merged(own.iter().chain(&services.ice_servers)) {
            Ok(offered) if is_acceptable(&offered) && (offered.relays() || !self.offered.relays()) => {
                self.offered = offered
            }
            Ok(_) => {}
            Err(error) => tracing::warn!("the server at {url} offers unusable STUN or TURN servers: {error:?}"),
        }
    }

    /// Takes the STUN servers that a member has named.
    pub fn hear(&mut self, urls: Vec<String>) {
        let heard = IceServer::merged([&IceServer { urls, ..IceServer::default() }]);
        if let Some(heard) = heard.ok().filter(is_acceptable) {
            self.heard = heard.urls;
        }
    }

    /// Returns the STUN servers to name to other members.
    pub fn to_tell(&self) -> Vec<String> {
        self.current(false).urls.into_iter().filter(|url| url.starts_with("stun:")).take(URLS_MAX).collect()
    }

    /// Returns the servers to use. A room that `is_online` uses the public ones if nobody has named any.
    pub fn current(&self, is_online: bool) -> IceServer {
        let (configured, offered) = (&self.configured, &self.offered);
        let is_relay = |url: &&String| url.starts_with("turn");
        // Relays share one password. The server's is the newer one if it is for the same relays.
        let is_renewal = configured.urls.iter().filter(is_relay).all(|url| offered.urls.contains(url));
        let mut current = if is_renewal { offered.clone() } else { configured.clone() };
        for url in configured.urls.iter().chain(&offered.urls).filter(|url| !is_relay(url)) {
            if !current.urls.contains(url) {
                current.urls.push(url.clone());
            }
        }
        if current.urls.is_empty() {
            current.urls.clone_from(&self.heard);
        }
        if current.urls.is_empty() && is_online {
            current.urls = PUBLIC_STUN_SERVERS.iter().map(ToString::to_string).collect();
        }
        current
    }
}

fn is_acceptable(server: &IceServer) -> bool {
    let mut texts = server.urls.iter().chain(&server.username).chain(&server.credential);
    (1..=URLS_MAX).contains(&server.urls.len()) && texts.all(|text| text.len() <= TEXT_BYTES_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn offering(relay: IceServer) -> Services {
        Services { ice_servers: vec![relay], stun_port: Some(8080), ..Services::default() }
    }

    #[test]
    fn a_server_renews_the_password_of_its_own_relays_only() {
        let mut choice = IceChoice::new(IceServer::relay("turn:a", "old", "1"));
        choice.offer("wss://[::1]:9/x", &offering(IceServer::relay("turn:a", "new", "2")));
        let current = choice.current(false);
        assert_eq!(
            (current.urls, current.username),
            (vec!["stun:[::1]:8080".into(), "turn:a".into()], Some("new".into()))
        );
        choice.offer("ws://b", &offering(IceServer::relay("turn:b", "other", "3")));
        let current = choice.current(false);
        assert_eq!((current.urls, current.username), (vec!["turn:a".into(), "stun:b:8080".into()], Some("old".into())));
    }

    #[test]
    fn public_servers_are_used_only_online_and_if_nobody_names_others() {
        let mut choice = IceChoice::new(IceServer::default());
        choice.offer("ws://a", &offering("stuns:a".into()));
        choice.hear(vec!["turn:a".into()]);
        choice.hear(vec!["stun:a".into(); URLS_MAX + 1]);
        assert!(choice.current(false).urls.is_empty() && choice.to_tell().is_empty());
        assert_eq!(choice.current(true).urls, PUBLIC_STUN_SERVERS);
        choice.hear(vec!["stun:a".into()]);
        assert_eq!(choice.current(true).urls, ["stun:a"]);
    }
}
