//! The process that runs the signaling server.

use bevy_quorum::signaling::{RelayLimits, Signaling};
use std::{net::SocketAddr, thread};

/// The first argument of this process. The second is the address to listen on, and the third whether to relay.
pub const FLAG: &str = "--rendezvous";

pub fn run(arguments: &[String]) {
    let [address, relays] = arguments else { panic!("{FLAG} takes an address, and `true` or `false`") };
    let signaling = Signaling::default();
    let signaling = if relays.parse().unwrap() { signaling.relay(RelayLimits::default()) } else { signaling };
    let _server = signaling.serve(address.parse::<SocketAddr>().unwrap()).unwrap();
    loop {
        thread::park();
    }
}
