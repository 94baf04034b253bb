//! What carries a room's frames to its peers.

use super::RoomError;
use crate::{
    link::{IceServer, Lane, Link, LinkEvent, LinkId},
    storage::Identity,
    wire::{Invitation, NO_SERVER},
};

pub(crate) enum Transport {
    Network(NetworkOptions),
    /// A test's network.
    #[cfg_attr(not(feature = "playtest"), allow(dead_code))]
    Custom(Box<dyn Link + Sync>),
}

/// How a room uses the real network. By default, it uses every route that its invitation and its servers offer.
#[derive(Clone, Default)]
pub(crate) struct NetworkOptions {
    pub ice_servers: Vec<IceServer>,
    pub relay_only: bool,
    pub is_webrtc_off: bool,
    pub is_discovery_off: bool,
    #[cfg(feature = "webrtc")]
    pub transport: Option<crate::link::SharedTransport>,
}

impl NetworkOptions {
    /// Returns whether there is no way to meet anybody, as in a solo room.
    pub fn is_needless(&self, invitation: &Invitation) -> bool {
        #[cfg(feature = "webrtc")]
        if self.transport.is_some() {
            return false;
        }
        invitation.rendezvous() == [NO_SERVER]
    }
}

/// Takes the network's place in a solo room.
struct NoLink;

impl Link for NoLink {
    fn poll(&mut self) -> Option<LinkEvent> {
        None
    }

    fn send(&mut self, _: LinkId, _: Lane, _: bytes::Bytes) {}

    fn close(&mut self, _: LinkId) {}

    fn wake(&mut self, _: std::task::Waker) {}
}

impl Transport {
    /// Connects to the servers of the identity's invitation.
    pub fn open(self, identity: &Identity) -> Result<Box<dyn Link>, RoomError> {
        match self {
            Self::Custom(link) => Ok(link),
            Self::Network(options) if options.is_needless(&identity.invitation) => Ok(Box::new(NoLink)),
            Self::Network(options) => options.open(identity),
        }
    }
}

#[cfg(feature = "webrtc")]
impl NetworkOptions {
    fn open(self, identity: &Identity) -> Result<Box<dyn Link>, RoomError> {
        use crate::link::matchbox::{MatchboxConfig, MatchboxLink, Routing};

        let invitation = &identity.invitation;
        let (room_name, signal_key) = (invitation.room_name(), invitation.signal_key());
        let mut config = MatchboxConfig::new(identity.node(), invitation.rendezvous(), room_name, signal_key)
            .with_ice_servers(&self.ice_servers)?;
        config.relay_only = self.relay_only;
        self.check_relays(identity)?;
        let routing = Routing { has_services: true, has_webrtc: !self.is_webrtc_off };
        let link = MatchboxLink::with_routing(config, routing).map_err(|error| RoomError::Links(error.kind()))?;
        #[cfg(all(feature = "signaling", not(target_arch = "wasm32")))]
        if invitation.is_local() && !self.relay_only && !self.is_discovery_off {
            link.use_discovery(|sink| {
                let discovery = crate::signaling::LocalDiscovery::start(&invitation.signal_key(), sink);
                let discovery =
                    discovery.inspect_err(|error| tracing::warn!("can't look for members on this network: {error}"));
                discovery.ok().map(|mut discovery| move || discovery.search())
            });
        }
        if let Some(transport) = self.transport {
            link.use_transport(transport);
        }
        Ok(Box::new(link))
    }

    /// Refuses a node that may use only relays and can't have any. A signaling server may offer one later.
    fn check_relays(&self, identity: &Identity) -> Result<(), crate::link::IceServerError> {
        use crate::link::IceServerError;

        let has_relay = self.ice_servers.iter().any(IceServer::relays);
        match () {
            () if !self.relay_only || self.transport.is_some() => Ok(()),
            () if has_relay && !self.ice_servers.iter().any(IceServer::relays_here) => Err(IceServerError::NoUdpRelay),
            () if !has_relay && identity.invitation.signaling_servers().next().is_none() => {
                Err(IceServerError::NoRelay)
            }
            () => Ok(()),
        }
    }
}

#[cfg(not(feature = "webrtc"))]
impl NetworkOptions {
    fn open(self, _: &Identity) -> Result<Box<dyn Link>, RoomError> {
        Err(RoomError::Unsupported("this build has no WebRTC; enable the feature `webrtc`"))
    }
}
