//! Blobs between nodes, in virtual time.

mod network;
mod worlds;

use bevy_quorum::blobs::{BlobId, BlobKey, BlobProblem, Content, Priority};
use network::{Character, Line, Network};
use std::time::Duration;

const SECOND: Duration = Duration::from_secs(1);
const MEGABYTE: usize = 1_000_000;
/// 20 Mbit/s and a round trip of 50 ms between two of them.
const LINE: Line = Line { bytes_per_second: 2_500_000, delay: Duration::from_micros(12_500), loss_permille: 0 };

fn content(seed: u64, bytes: usize) -> Content {
    let mut state = seed;
    let bytes: Vec<u8> = (0..bytes)
        .map(|_| {
            state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            (state >> 56) as u8
        })
        .collect();
    Content::new(bytes.into()).unwrap()
}

/// Lets node 0 download a blob from the others. Returns the share of its downlink that carried the content.
fn utilisation(network: &mut Network, content: &Content) -> f64 {
    (1..network.nodes.len()).for_each(|source| network.add(source, content));
    network.want(0, content);
    let time = network.run_until(SECOND * 600, |network| !network.nodes[0].complete.is_empty()).unwrap();
    assert_eq!(network.nodes[0].transfers.content(content.key()).as_ref(), Some(content.bytes()));
    content.bytes().len() as f64 / time.as_secs_f64() / network.nodes[0].line.bytes_per_second as f64
}

#[test]
fn a_download_fills_its_line() {
    let share = utilisation(&mut Network::new(1, &[LINE; 2]), &content(1, 20 * MEGABYTE));
    assert!(share > 0.8, "{share}");
}

#[test]
fn several_slow_sources_fill_a_fast_line() {
    let slow = Line { bytes_per_second: LINE.bytes_per_second / 4, ..LINE };
    let share = utilisation(&mut Network::new(1, &[LINE, slow, slow, slow, slow]), &content(1, 20 * MEGABYTE));
    assert!(share > 0.75, "{share}");
}

#[test]
fn only_lost_pieces_are_sent_again() {
    let lossy = Line { loss_permille: 50, ..LINE };
    let mut network = Network::new(1, &[lossy; 2]);
    let blob = content(1, 5 * MEGABYTE);
    utilisation(&mut network, &blob);
    let overhead = network.nodes[1].sent as f64 / blob.bytes().len() as f64;
    assert!(overhead < 1.2, "{overhead} times the blob was sent");
}

#[test]
fn receivers_share_what_they_have() {
    let mut network = Network::new(1, &[LINE; 5]);
    let blob = content(1, 40 * MEGABYTE);
    network.add(4, &blob);
    (0..4).for_each(|node| network.want(node, &blob));
    let complete = |network: &Network| network.nodes.iter().all(|node| !node.complete.is_empty());
    assert!(network.run_until(SECOND * 600, complete).is_some());
    // Without sharing, it would be four times the blob.
    assert!(network.nodes[4].sent < 100 * MEGABYTE as u64, "the author has sent {} bytes", network.nodes[4].sent);
}

#[test]
fn a_blob_that_nobody_has_is_reported_and_arrives_later() {
    let mut network = Network::new(1, &[LINE; 3]);
    let blob = content(1, MEGABYTE);
    network.add(2, &blob);
    network.set_online(2, false);
    network.want(0, &blob);
    assert!(network.run_until(SECOND * 20, |network| !network.nodes[0].problems.is_empty()).is_some());
    assert_eq!(network.nodes[0].problems, [(blob.key(), BlobProblem::Missing)]);
    network.set_online(2, true);
    assert!(network.run_until(SECOND * 20, |network| !network.nodes[0].complete.is_empty()).is_some());
}

#[test]
fn peers_that_claim_to_have_everything_dont_stop_a_download() {
    let mut network = Network::new(1, &[LINE; 5]);
    let blob = content(1, 3 * MEGABYTE);
    for boaster in 1..4 {
        network.nodes[boaster].character = Character::Boasts;
        network.add(boaster, &content(2, 10));
        // It answers only when asked for something that it knows.
        network.want(boaster, &blob);
    }
    network.add(4, &blob);
    network.want(0, &blob);
    assert!(network.run_until(SECOND * 60, |network| !network.nodes[0].complete.is_empty()).is_some());
}

#[test]
fn a_reference_with_a_wrong_size_harms_nobody() {
    let mut network = Network::new(1, &[LINE; 2]);
    let blob = content(1, 3 * MEGABYTE);
    network.add(1, &blob);
    for length in [0, 1, 2_999_999, 3_000_001, u32::MAX] {
        let wrong = BlobKey { length, ..blob.key() };
        network.nodes[0].transfers.want(network.now, wrong, Priority::Urgent);
    }
    network.want(0, &blob);
    assert!(network.run_until(SECOND * 20, |network| network.nodes[0].complete.contains(&blob.key())).is_some());
    assert_eq!(network.nodes[0].complete.len(), 1);
}

#[test]
fn a_download_continues_after_a_restart() {
    let mut network = Network::new(1, &[LINE; 2]);
    let blob = content(1, 10 * MEGABYTE);
    network.add(1, &blob);
    network.want(0, &blob);
    assert!(network.run_until(SECOND * 3, |_| false).is_none());
    let stored: usize = network.nodes[0].disk.values().map(|bytes| bytes.len()).sum();
    assert!(stored > 3 * MEGABYTE, "{stored} bytes are stored");
    // One of the stored parts is damaged.
    let damaged = network.nodes[0].disk.iter_mut().find(|((group, _), _)| group.is_some()).unwrap().1;
    *damaged = vec![7; damaged.len()].into();
    network.restart(0);
    let sent = network.nodes[1].sent;
    network.want(0, &blob);
    assert!(network.run_until(SECOND * 20, |network| !network.nodes[0].complete.is_empty()).is_some());
    assert_eq!(network.nodes[0].transfers.content(blob.key()).as_ref(), Some(blob.bytes()));
    let missing = 10 * MEGABYTE - stored + 1_048_576;
    assert!(network.nodes[1].sent - sent < (missing + missing / 4) as u64, "the rest isn't sent again");
}

#[test]
fn blobs_that_nobody_needs_make_space_for_others() {
    // There is space for three of them.
    let mut network = Network::new(1, &[LINE; 1]);
    let blobs: Vec<_> = (0..6).map(|seed| content(seed, 20 << 20)).collect();
    let held = |network: &mut Network| {
        let transfers = &mut network.nodes[0].transfers;
        blobs.iter().map(|blob| u8::from(transfers.content(blob.key()).is_some())).collect::<Vec<_>>()
    };
    network.nodes[0].transfers.set_knows_references();
    blobs[..3].iter().for_each(|blob| network.add(0, blob));
    network.want(0, &blobs[0]);
    network.add(0, &blobs[3]);
    assert_eq!(held(&mut network), [1, 1, 1, 0, 0, 0], "the room may still refer to new blobs");
    assert_eq!(network.nodes[0].problems, [(blobs[3].key(), BlobProblem::NoSpace)]);
    network.run_until(SECOND * 60, |_| false);
    network.add(0, &blobs[4]);
    assert_eq!(held(&mut network), [1, 0, 1, 0, 1, 0], "the least recently used one goes");
    // References to blobs that nobody has take no space.
    let nothing = |seed| BlobKey { id: BlobId::of(&[seed]), length: 60 << 20 };
    (0..9).for_each(|seed| network.nodes[0].transfers.want(network.now, nothing(seed), Priority::Urgent));
    network.run_until(SECOND * 60, |_| false);
    network.add(0, &blobs[5]);
    assert_eq!(held(&mut network).iter().sum::<u8>(), 3);
    assert_eq!(held(&mut network)[5], 1);
}

#[test]
fn downloads_hardly_delay_commits() {
    let slowest = |blobs: &[Content]| {
        let mut network = Network::new(1, &[LINE; 3]);
        for (node, blob) in blobs.iter().enumerate() {
            network.add(node, blob);
            (0..3).filter(|other| *other != node).for_each(|other| network.want(other, blob));
        }
        network.run_until(SECOND * 2, |_| false);
        for _ in 0..100 {
            network.run_until(SECOND / 50, |_| false);
            // From a follower to the leader, to the other follower, and back.
            network.send_command(&[1, 0, 2, 0, 1]);
        }
        network.run_until(SECOND, |_| false);
        assert_eq!(network.commands.len(), 100);
        network.commands.iter().copied().max().unwrap()
    };
    let busy = slowest(&[1, 2, 3].map(|seed| content(seed, 10 * MEGABYTE)));
    let idle = slowest(&[]);
    assert!(busy < idle + Duration::from_millis(40), "{busy:?} instead of {idle:?}");
}

#[test]
fn every_receiver_uploads_about_the_same() {
    let mut network = Network::new(1, &[LINE; 5]);
    let blob = content(1, 20 * MEGABYTE);
    network.add(4, &blob);
    (0..4).for_each(|node| network.want(node, &blob));
    let complete = |network: &Network| network.nodes.iter().all(|node| !node.complete.is_empty());
    assert!(network.run_until(SECOND * 600, complete).is_some());
    let mut sent: Vec<u64> = network.nodes[..4].iter().map(|node| node.sent).collect();
    sent.sort_unstable();
    // Any of them may lead the room.
    assert!(sent[3] as f64 <= 1.2 * (sent[1] + sent[2]) as f64 / 2.0, "{sent:?}");
}

#[test]
fn every_blob_arrives_or_is_reported_in_random_worlds() {
    worlds::play();
}
