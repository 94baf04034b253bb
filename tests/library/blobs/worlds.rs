//! Random worlds: nodes with bad connections exchange blobs while others lie, stall, come and go, and restart.
//!
//! Each wanted blob has to arrive, or the node has to say why it doesn't. The [network](super::network) checks after each
//! step that no node hands out wrong bytes or uses more memory than it may.

use super::{
    SECOND, content,
    network::{Character, Line, Network},
};
use bevy_quorum::blobs::{BlobProblem, Content};
use std::{panic, time::Duration};

/// The number of worlds in a normal test run.
const WORLDS: u64 = 10;
const NODES: usize = 6;
/// Always online, honest, and with enough space.
const AUTHOR: usize = 0;
const RECEIVERS: [usize; 3] = [1, 2, 3];
const LIAR: usize = 4;
const STALLER: usize = 5;
/// The receiver whose space may be too small for all blobs.
const CRAMPED: usize = 1;
/// Blobs are downloaded in parts of this size.
const PART_BYTES: usize = 1 << 20;
const SIZES: [usize; 9] = [0, 1, 1_024, 16_384, 16_385, 300_000, 1_048_576, 1_100_000, 3_000_000];

/// Plays [`WORLDS`] worlds, or those of `BLOB_SEEDS`.
pub fn play() {
    for seed in bevy_quorum_test_support::seeds::seeds("BLOB_SEEDS", WORLDS) {
        if let Err(panic) = panic::catch_unwind(|| World::new(seed).play()) {
            eprintln!("World {seed} failed. To repeat it:");
            let end = seed + 1;
            eprintln!("BLOB_SEEDS={seed}..{end} cargo test --workspace --all-features --test library random_worlds");
            panic::resume_unwind(panic);
        }
    }
}

struct World {
    network: Network,
    /// The blobs that the author has.
    blobs: Vec<Content>,
    /// A blob that no honest node has.
    lost: Content,
}

impl World {
    fn new(seed: u64) -> Self {
        let line = Line { bytes_per_second: 1, delay: Duration::ZERO, loss_permille: 0 };
        let mut network = Network::new(seed, &[line; NODES]);
        for number in 0..NODES {
            let loss_permille = [0, 10, 50, 300][network.below(4) as usize];
            let bytes_per_second = [300_000, 2_500_000, 20_000_000][network.below(3) as usize];
            let delay = Duration::from_millis(network.below(80));
            network.nodes[number].line = Line { bytes_per_second, delay, loss_permille };
        }
        network.nodes[LIAR].character = Character::Lies;
        network.nodes[STALLER].character = Character::Stalls;
        let parts = 1 + network.below(8) as usize;
        network.set_space(CRAMPED, parts * PART_BYTES);
        let blobs = (0..4).map(|number| content(number, SIZES[network.below(9) as usize])).collect();
        Self { network, blobs, lost: content(9, 40_000) }
    }

    fn play(&mut self) {
        for blob in &self.blobs {
            [AUTHOR, LIAR, STALLER].into_iter().for_each(|node| self.network.add(node, blob));
        }
        [LIAR, STALLER].into_iter().for_each(|node| self.network.add(node, &self.lost));
        RECEIVERS.into_iter().for_each(|node| self.want_all(node));
        (0..10).for_each(|_| self.disturb());
        (0..NODES).for_each(|node| self.network.set_online(node, true));
        let settled = self.network.run_until(SECOND * 3_600, |network| {
            RECEIVERS.into_iter().all(|node| {
                let has_all = self.blobs.iter().all(|blob| is_settled(network, node, blob, BlobProblem::NoSpace));
                // A node without space can't find out that nobody really has the blob.
                let is_missed = [BlobProblem::Missing, BlobProblem::NoSpace]
                    .into_iter()
                    .take(if node == CRAMPED { 2 } else { 1 })
                    .any(|problem| is_settled(network, node, &self.lost, problem));
                has_all && is_missed
            })
        });
        if settled.is_none() {
            let nodes = RECEIVERS.map(|node| &self.network.nodes[node]);
            let state = nodes.map(|node| (node.space, node.transfers.downloads(), &node.problems));
            panic!("some blobs neither arrive nor are reported: {state:#?}");
        }
        RECEIVERS.into_iter().for_each(|node| self.check(node));
    }

    fn want_all(&mut self, node: usize) {
        self.blobs.iter().chain([&self.lost]).for_each(|blob| self.network.want(node, blob));
    }

    fn disturb(&mut self) {
        let pause = Duration::from_millis(self.network.below(2_000));
        self.network.run_until(pause, |_| false);
        let node = 1 + self.network.below(NODES as u64 - 1) as usize;
        match self.network.below(4) {
            0 => self.network.set_online(node, false),
            1 => self.network.set_online(node, true),
            kind => {
                if kind == 2 {
                    self.network.damage_disk(node);
                }
                self.network.restart(node);
                if RECEIVERS.contains(&node) {
                    self.want_all(node);
                }
            }
        }
    }

    /// Checks that a receiver has everything for which it has space.
    fn check(&mut self, node: usize) {
        let needed: usize = self.blobs.iter().map(|blob| blob.bytes().len()).sum();
        let receiver = &mut self.network.nodes[node];
        let has_space = needed + PART_BYTES <= receiver.space;
        for blob in &self.blobs {
            match receiver.transfers.content(blob.key()) {
                Some(bytes) => assert_eq!(bytes, *blob.bytes()),
                None => assert!(!has_space, "node {node} needs {needed} of {} bytes", receiver.space),
            }
        }
        assert_eq!(receiver.transfers.content(self.lost.key()), None);
    }
}

/// Returns whether a blob has arrived, or the node has given this reason why it doesn't.
fn is_settled(network: &Network, node: usize, blob: &Content, problem: BlobProblem) -> bool {
    let node = &network.nodes[node];
    node.complete.contains(&blob.key()) || node.problems.contains(&(blob.key(), problem))
}
