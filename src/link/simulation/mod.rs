//! Whole links in simulated networks. These are unit tests of `link`, because they drive its router.
//!
//! `LINK_SEEDS=41..42 LINK_LOG=1 cargo test --workspace --all-features --lib random_networks` shows one network.
#![allow(clippy::unwrap_used)]

mod internet;
mod log;
mod random;
mod servers;
mod world;

use super::{Obstacle, Route, paths::Mutant};
use crate::{
    mutex::lock,
    raft::NodeId,
    wire::{Payload, streams},
};
use bevy_quorum_test_support::seeds;
use internet::Kind::*;
use std::{cell::Cell, panic::catch_unwind};
use world::World;

const SERVER: &str = "wss://signal.example";
const NOSTR: &str = "wss://relay.example/~nostr";

thread_local! {
    pub static MUTANT: Cell<Option<Mutant>> = const { Cell::new(None) };
}

fn room<const N: usize>() -> (World, [NodeId; N]) {
    let mut world = World::new(1, SERVER);
    let members = [Ordinary; N].map(|kind| world.join(kind));
    world.run(15_000);
    (world, members)
}

/// Visitors behind strict routers are also sought through members.
fn receive_visitors(count: u64) {
    let (mut world, members) = room::<2>();
    let records = |world: &World| members.map(|member| lock(&world.nodes[&member].router).records());
    let before = records(&world);
    for number in 0..count {
        let visitor = world.join(Strict);
        world.run(4_000);
        assert!(members.iter().all(|member| world.route(*member, visitor).is_some()), "visitor {number}");
        world.run(if number % 4 == 0 { 8_000 } else { 0 });
        world.remove(visitor, number % 10 != 0);
        assert!(records(&world).iter().all(|count| *count < 60), "{:?} records at visitor {number}", records(&world));
    }
    world.run(120_000);
    assert_eq!(records(&world), before, "records remain");
}

#[test]
fn a_room_forgets_its_visitors() {
    receive_visitors(seeds::seeds("LINK_VISITORS", 600).end);
}

#[test]
fn somebody_who_waits_blames_the_networks_only_once_connecting_has_had_its_time() {
    for (address, kind, connects) in [(SERVER, Strict, true), (NOSTR, Ordinary, true), (NOSTR, Strict, false)] {
        let mut world = World::new(1, address);
        let early = world.join(kind);
        world.run(60_000);
        let late = world.join(kind);
        let mut is_blamed = false;
        for _ in 0..400 {
            world.run(25);
            let obstacle = world.node(early).sessions.report().unwrap().obstacle();
            is_blamed |= world.route(early, late).is_none() && obstacle != Obstacle::NobodyAnswers;
        }
        assert_eq!(world.route(early, late).is_some(), connects, "{address}");
        assert_eq!(is_blamed, !connects, "{address}");
    }
}

/// In a crowd, newcomers would stay on the relay.
fn assert_small(world: &mut World) {
    (0..2).for_each(|_| _ = world.join(Ordinary));
    world.run(5_000);
    for node in world.nodes.values() {
        assert_eq!(node.sessions.report().unwrap().present, Some(world.nodes.len() - 1), "the count is wrong");
        let direct = world.nodes.keys().filter(|peer| node.sessions.route(**peer) == Some(Route::Direct));
        assert_eq!(direct.count(), world.nodes.len() - 1);
    }
}

#[test]
fn strangers_make_no_crowd() {
    let (mut world, _) = room::<4>();
    (0..50).for_each(|_| world.net.add_stranger());
    assert_small(&mut world);
}

#[test]
fn a_crowd_that_thins_out_is_a_small_room_again() {
    let (mut world, members) = room::<24>();
    assert!(world.net.calls.len() < 24 * 12, "a crowd has few WebRTC connections: {}", world.net.calls.len());
    world.net.kill_server();
    world.run(20_000);
    world.net.is_server_up = true;
    world.run(20_000);
    members[4..].iter().for_each(|member| world.remove(*member, true));
    world.run(10_000);
    assert_small(&mut world);
}

#[test]
fn each_wrong_rule_is_noticed() {
    let cases: [(_, fn(), _); 3] = [
        (Mutant::KeepsVisitors, || receive_visitors(40), "records"),
        (Mutant::CountsStrangers, strangers_make_no_crowd, "the count is wrong"),
        (Mutant::StaysCrowd, a_crowd_that_thins_out_is_a_small_room_again, "the count is wrong"),
    ];
    for (mutant, test, symptom) in cases {
        MUTANT.set(Some(mutant));
        let failure = catch_unwind(test).err().and_then(|panic| panic.downcast::<String>().ok());
        MUTANT.set(None);
        assert!(failure.is_some_and(|text| text.contains(symptom)), "{mutant:?}");
    }
}

/// Every node of every world checks its log against its routes.
#[test]
fn the_log_explains_each_change_of_a_route() {
    let (mut world, [ada, bob]) = room();
    for percent in [100, 0] {
        world.net.udp_loss_percent = percent;
        world.run(4_000);
    }
    world.remove(bob, true);
    world.run(1_000);
    let routes: Vec<_> = world.nodes[&ada].changes.iter().map(|(_, route)| route.map_or("none", Route::name)).collect();
    assert_eq!(routes, ["relay", "direct", "relay", "direct", "none"]);
}

#[test]
fn a_direct_route_that_keeps_failing_is_tried_once_a_minute() {
    let (mut world, [ada, bob]) = room();
    for percent in [100, 0].repeat(100) {
        world.net.udp_loss_percent = percent;
        world.run(3_000);
    }
    let changes = &world.nodes[&ada].changes;
    assert!(changes.len() <= 32 && changes.iter().all(|(_, route)| route.is_some()), "{changes:?}");
    world.run(65_000);
    assert_eq!(world.route(ada, bob), Some(Route::Direct));
}

#[test]
fn many_samples_on_a_lossy_line_get_connections_of_their_own_for_a_while() {
    for (sender, bytes, loss, expected) in [(0, 800, 5, 2..4), (1, 800, 5, 2..4), (0, 800, 0, 1..2), (0, 150, 5, 1..2)]
    {
        let (mut world, nodes) = room::<2>();
        world.net.udp_loss_percent = loss;
        for frame in 0..1_200 {
            world.net.sent.retain(|_, _| frame != 800);
            let sample: Payload = streams::payload(vec![0; bytes].into());
            _ = world.node(nodes[sender]).sessions.send(nodes[1 - sender], sample);
            world.run(50);
        }
        assert!(
            expected.contains(&world.net.sent.values().filter(|sent| **sent > 40_000).count()),
            "{:?}",
            world.net.sent
        );
        world.net.udp_loss_percent = 0;
        world.run(60_000);
        assert_eq!(world.net.calls.len(), 4, "each plane has one connection again");
    }
}
