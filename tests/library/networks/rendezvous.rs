//! The process that runs the signaling server.

use bevy_quorum::signaling::SignalingServer;
use std::{net::SocketAddr, thread};

/// The first argument of this process. The second is the address to listen on.
pub const FLAG: &str = "--rendezvous";

pub fn run(arguments: &[String]) {
    let [address] = arguments else { panic!("{FLAG} takes an address") };
    let _server = SignalingServer::start(address.parse::<SocketAddr>().unwrap()).unwrap();
    loop {
        thread::park();
    }
}
