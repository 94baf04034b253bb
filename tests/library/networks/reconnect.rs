//! Two of three peers lose their link while the signaling server is down. The third peer must forward for them, and
//! help them to reconnect.

use crate::{
    network::{Host, Losses},
    party::Party,
    routes::count,
    trial::{FOLDER, end_with_parent},
};
use std::{
    env,
    path::PathBuf,
    thread,
    time::{Duration, Instant},
};

/// The first argument of the process that runs this test.
pub const FLAG: &str = "--reconnect";
/// Longer than WebRTC waits before it closes a silent connection.
const CUT: Duration = Duration::from_secs(40);

pub fn run() {
    thread::spawn(end_with_parent);
    let mut party = Party::start(PathBuf::from(env::var_os(FOLDER).unwrap()), 3);
    party.wait_until("all peers are linked", |party| count(party, "direct") == 6);
    party.kill_rendezvous();
    let (one, other) = (Host::Peer(0), Host::Peer(1));
    party.set_losses(Losses { cut: [(one, other), (other, one)].into(), percent: 0 });
    party.wait_until("the third peer forwards", |party| count(party, "forwarded") == 2);
    let end = Instant::now() + CUT;
    party.wait_until("their connection is closed", |_| Instant::now() >= end);
    party.wait_until("it still does", |party| count(party, "forwarded") == 2 && links(party, 0) == 2);
    party.set_losses(Losses::default());
    party.wait_until("they are linked directly again", |party| count(party, "direct") == 6);
}

/// Returns the number of links a peer reports.
fn links(party: &Party, peer: usize) -> usize {
    party.seats[peer].status.as_ref().map_or(0, |status| status.links)
}
