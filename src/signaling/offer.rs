//! What the server offers one client besides signaling, and when it says so.

use super::{Refusal, Signaling, relay::Pass};
use crate::link::{IceServer, services::Services};
use std::{net::IpAddr, panic::AssertUnwindSafe, time::Duration};
use tokio::time::Instant;

/// Makes the STUN and TURN servers for a client.
pub(super) struct IceSource {
    pub(super) servers: AssertUnwindSafe<Box<dyn Fn(IpAddr) -> Vec<IceServer> + Send + Sync>>,
    pub(super) renewal: Duration,
}

/// The services of a client that has asked for them.
pub(super) struct Offer {
    network: IpAddr,
    /// `None` if the server has no relay.
    pub(super) pass: Option<Pass>,
    ice_servers: Vec<IceServer>,
    pub(super) renew_at: Option<Instant>,
    /// What the client knows.
    told: Option<(Services, Option<Refusal>)>,
}

impl Offer {
    pub(super) fn new(signaling: &Signaling, network: IpAddr) -> Self {
        let pass = signaling.relay.clone().filter(|relay| relay.serves(network)).map(|relay| Pass::new(relay, network));
        let mut offer = Self { network, pass, ice_servers: Vec::new(), renew_at: None, told: None };
        offer.renew(signaling);
        offer
    }

    /// Makes new credentials.
    pub(super) fn renew(&mut self, signaling: &Signaling) {
        if let Some(source) = &signaling.ice {
            self.ice_servers = (source.servers.0)(self.network);
            self.renew_at = Instant::now().checked_add(source.renewal);
        }
    }

    /// Returns the message for the client if anything has changed.
    pub(super) fn news(&mut self, signaling: &Signaling) -> Option<String> {
        let limit = self.pass.as_ref().and_then(Pass::limit);
        if self.told.as_ref().is_some_and(|(told, known)| *known == limit && told.ice_servers == self.ice_servers) {
            return None;
        }
        if let Some(limit) = limit.filter(|_| self.told.as_ref().is_none_or(|(_, known)| *known != limit)) {
            signaling.count_refusal(limit);
        }
        let services = Services {
            ice_servers: self.ice_servers.clone(),
            stun_port: signaling.stun_port,
            relays: self.pass.as_ref().is_some_and(Pass::is_valid),
            relay_limit: limit.map(|limit| limit.close_frame().reason.to_string()),
        };
        let message = serde_json::json!({ "Services": services }).to_string();
        self.told = Some((services, limit));
        Some(message)
    }
}
