//! Whiteboards that connect through a real TURN server.

use crate::{
    relay::{CREDENTIAL, Relay, USERNAME},
    support::Lab,
};

pub fn relay_only_peers_connect_through_a_relay_and_report_it() {
    let relay = Relay::start().unwrap();
    connect_through(&relay.url());
    connect_through(&format!("turn:{}?transport=tcp", relay.address()));
}

fn connect_through(url: &str) {
    let lab = Lab::new();
    let hidden = ["--relay-only", "--ice-server", url, "--ice-username", USERNAME, "--ice-credential", CREDENTIAL];
    let host = lab.whiteboard("host", &[&hidden[..], &["--signal", lab.url()]].concat());
    let guest = lab.whiteboard("guest", &[&hidden[..], &[&host.invitation()]].concat());
    for one in [&host, &guest] {
        let status = one.wait("a relayed voter", |status| status.voters.len() == 2 && !status.relayed.is_empty());
        assert_eq!(status.relayed, status.peers);
        one.wait(url, |status| status.routes.values().eq(["turn"]));
    }
}
