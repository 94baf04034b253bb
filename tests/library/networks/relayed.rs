//! Links through a relay, and reports of whether a link uses one.

use crate::relay::Relay;
use bevy_quorum::{
    link::{
        IceServer, Link, LinkEvent, Plane,
        matchbox::{MatchboxConfig, MatchboxLink},
    },
    raft::NodeId,
    signaling::SignalingServer,
    wire::Secret,
};
use std::{
    net::Ipv4Addr,
    time::{Duration, Instant},
};

const TIMEOUT: Duration = Duration::from_secs(60);

/// Collects each link's events until `done`.
fn events(links: &mut [MatchboxLink], done: impl Fn(&[Vec<LinkEvent>]) -> bool) -> Vec<Vec<LinkEvent>> {
    let began = Instant::now();
    let mut events = vec![Vec::new(); links.len()];
    while !done(&events) {
        assert!(began.elapsed() < TIMEOUT, "timed out with {events:?}");
        for (link, events) in links.iter_mut().zip(&mut events) {
            events.extend(std::iter::from_fn(|| link.poll()));
        }
        std::thread::sleep(Duration::from_millis(5));
    }
    events
}

/// Connects two links through a signaling server. Returns each link's events.
fn connect(change: impl Fn(MatchboxConfig) -> MatchboxConfig) -> Vec<Vec<LinkEvent>> {
    let server = SignalingServer::start((Ipv4Addr::LOCALHOST, 0)).unwrap();
    let link = |node| {
        let config = MatchboxConfig::new(NodeId(node), [server.url()], "room", Secret::from_bytes([7; 32]));
        MatchboxLink::new(change(config)).unwrap()
    };
    events(&mut [link(1), link(2)], |events| events.iter().all(|events| both_known(events)))
}

/// Returns whether the link has reported a relay, or none, for both planes.
fn both_known(events: &[LinkEvent]) -> bool {
    events.iter().filter(|event| matches!(event, LinkEvent::Relayed { .. })).count() >= 2
}

fn is_opened(event: &LinkEvent) -> bool {
    matches!(event, LinkEvent::Opened { plane: Plane::Consensus, .. })
}

pub fn a_link_through_a_relay_is_reported_as_relayed() {
    let relay = Relay::start().unwrap();
    let server = IceServer::relay(relay.url(), crate::relay::USERNAME, crate::relay::CREDENTIAL);
    let events = connect(|config| config.with_ice_servers([&server]).unwrap().through_relays_alone());
    for events in events {
        assert!(events.iter().any(is_opened), "{events:?}");
        let direct = |event: &LinkEvent| matches!(event, LinkEvent::Relayed { relayed: false, .. });
        assert!(!events.iter().any(direct), "{events:?}");
    }
}

pub fn a_direct_link_is_reported_as_direct() {
    let events = connect(MatchboxConfig::without_ice_servers);
    let relayed = |event: &LinkEvent| matches!(event, LinkEvent::Relayed { relayed: true, .. });
    assert!(!events.iter().flatten().any(relayed), "{events:?}");
}
