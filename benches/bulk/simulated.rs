//! Simulated connections, in virtual time.
//!
//! The model in `tests/library/blobs/network/mod.rs` includes rates, delays, queues, losses and SCTP's congestion control. It leaves
//! out the time that programs need, lost acknowledgements, and Raft itself: a commit takes four messages, from a
//! follower to the leader, to the other follower, and back.

#[path = "../../tests/library/blobs/network/mod.rs"]
#[allow(clippy::unwrap_used)]
mod network;

use super::{BYTES_PER_SECOND, DELAY, Download, Laboratory, Traffic, Way};
use bevy_quorum::blobs::Content;
use network::{Line, Network};
use std::time::Duration;

const BLOB_BYTES: usize = 30 << 20;
/// How long each measurement takes.
const TIME: Duration = Duration::from_secs(10);
/// How long traffic runs before anything is measured.
const WARM_UP: Duration = Duration::from_secs(2);
const PEERS: usize = 3;
/// The pause between two commands.
const PAUSE: Duration = Duration::from_millis(20);

pub struct Simulated;

impl Laboratory for Simulated {
    fn download(&mut self, Download { way, sources, loss }: Download, seed: u64) -> f64 {
        let line = line(loss);
        let source = Line { bytes_per_second: line.bytes_per_second / sources as u64, ..line };
        let lines: Vec<Line> = (0..=sources).map(|node| if node == 0 { line } else { source }).collect();
        let mut network = Network::new(seed, &lines);
        network.pieces_are_reliable = way == Way::ReliableLane;
        let blob = blob(0);
        for node in 1..=sources {
            match way {
                Way::Channel => network.send_bytes(node, 0, BLOB_BYTES / sources),
                Way::Bulk | Way::ReliableLane => network.add(node, &blob),
            }
        }
        if way != Way::Channel {
            network.want(0, &blob);
        }
        let [before, after] = [WARM_UP, TIME].map(|time| {
            network.run_until(time, |_| false);
            let receiver = &network.nodes[0];
            match way {
                Way::Channel => receiver.received as usize,
                _ => receiver.transfers.progress(blob.key()).expect("it is wanted").received,
            }
        });
        (after - before) as f64 / TIME.as_secs_f64() / BYTES_PER_SECOND
    }

    fn commits(&mut self, traffic: Traffic, seed: u64) -> Vec<f64> {
        let mut network = Network::new(seed, &[line(0.0); PEERS]);
        let blobs: Vec<Content> = (0..PEERS).map(|node| blob(node as u8)).collect();
        for (node, blob) in blobs.iter().enumerate() {
            let others = (0..PEERS).filter(|other| *other != node);
            match traffic {
                Traffic::Idle => {}
                Traffic::Blobs => {
                    network.add(node, blob);
                    others.for_each(|other| network.want(other, blob));
                }
                Traffic::Channel => others.for_each(|other| network.send_bytes(node, other, BLOB_BYTES)),
            }
        }
        network.run_until(WARM_UP, |_| false);
        let count = TIME.as_millis() / PAUSE.as_millis();
        for _ in 0..count {
            network.run_until(PAUSE, |_| false);
            network.send_command(&[1, 0, 2, 0, 1]);
        }
        // Commands that are still on their way have taken at least this long.
        let unfinished = (1..=count as u32 - network.commands.len() as u32).map(|number| PAUSE * number);
        unfinished.chain(network.commands.iter().copied()).map(|time| time.as_secs_f64() * 1e3).collect()
    }
}

fn line(loss: f64) -> Line {
    Line { bytes_per_second: BYTES_PER_SECOND as u64, delay: DELAY, loss_permille: (loss * 1e3) as u64 }
}

fn blob(seed: u8) -> Content {
    Content::new((0..BLOB_BYTES).map(|byte| (byte / 1_000) as u8 ^ seed).collect()).expect("it isn't too large")
}
