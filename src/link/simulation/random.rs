//! Random rooms with random faults.

use super::{
    NOSTR, SERVER,
    internet::Kind::{self, *},
    seeds::seeds,
    world::World,
};
use crate::{link::Route, mutex::lock, raft::NodeId};
use std::{collections::BTreeSet, time::Duration};

/// How long after the last fault every possible pair has a route, in seconds. Nostr heals a split room only now and then.
const SECONDS_MAX: u64 = 60;
const ONLINE_SECONDS_MAX: u64 = 420;

impl World {
    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.dice.roll() as usize % choices.len()]
    }

    fn disturb(&mut self, kinds: &[Kind]) {
        let victim = self.pick(&self.nodes.keys().copied().collect::<Vec<_>>());
        let (milliseconds, kind) = (self.pick(&[500, 2_000, 6_000, 15_000, 35_000]), self.pick(kinds));
        let fault =
            self.pick(&["late", "down", "address", "overload", "freeze", "loss", "visitor", "crash", "strangers"]);
        println!("{:.2} s: {fault} for {milliseconds} ms, {victim}", self.net.now.0 as f64 / 1e9);
        match fault {
            "late" => self.net.lag = Duration::from_millis(milliseconds / 3),
            "down" => self.net.kill_server(),
            "address" => self.net.change_address(victim),
            "overload" => {
                self.nodes.values_mut().step_by(2).for_each(|it| it.pause = Duration::from_millis(milliseconds / 8))
            }
            "freeze" => self.node(victim).pause = Duration::MAX,
            "loss" => self.net.udp_loss_percent = self.pick(&[20, 100]),
            "strangers" => (0..12).for_each(|_| self.net.add_stranger()),
            _ => {
                self.remove(victim, fault == "visitor");
                self.join(kind);
            }
        }
        self.run(milliseconds);
    }

    /// Returns the pairs that could have a route. Without a server, only those that others connect can meet.
    fn possible_pairs(&self) -> Vec<(NodeId, NodeId)> {
        let (net, mut pairs) = (&self.net, Vec::new());
        for &from in self.nodes.keys() {
            let is_hub = |hub: &&NodeId| self.route(from, **hub) == Some(Route::Direct);
            let hubs: BTreeSet<_> = self.nodes.keys().filter(is_hub).collect();
            let is_possible = |to: &NodeId| {
                (net.is_server_up && (net.has_relay || net.allows_webrtc(from, *to)))
                    || hubs.iter().any(|hub| *hub == to || self.route(**hub, *to) == Some(Route::Direct))
            };
            pairs.extend(self.nodes.keys().copied().filter(|to| *to != from).filter(is_possible).map(|to| (from, to)));
        }
        pairs
    }

    fn missing_pair(&self) -> Option<(NodeId, NodeId)> {
        self.possible_pairs().into_iter().find(|(from, to)| self.nodes[from].sessions.bulk_links(*to).next().is_none())
    }
}

/// Returns when the last pair got its route, in seconds after the last fault.
fn play(seed: u64) -> u64 {
    let is_online = seed % 7 == 3;
    let mut world = World::new(seed, if is_online { NOSTR } else { SERVER });
    world.net.has_relay = !is_online && world.pick(&[true, true, false]);
    let size = if seed.is_multiple_of(25) { 40 } else { world.pick(&[2, 3, 3, 4, 5, 7, 9, 10, 12]) };
    let kinds: &[Kind] =
        world.pick(&[&[Ordinary][..], &[Ordinary, Ordinary, Public, Strict], &[Ordinary, Public, Strict, Blocking]]);
    println!("seed {seed}: {size} of {kinds:?}, online: {is_online}, relay: {}", world.net.has_relay);
    world.net.lag = Duration::from_secs(world.pick(&[0, 0, 0, 4]));
    let gap = world.pick(&[0, 100, 700]);
    for _ in 0..size {
        let kind = world.pick(kinds);
        world.join(kind);
        world.run(gap);
    }
    world.run(5_000);
    for is_last in [false, false, true] {
        world.disturb(kinds);
        // Faults may overlap, and the server may stay down.
        if is_last || world.pick(&[true, true, false]) {
            (world.net.lag, world.net.udp_loss_percent) = (Duration::ZERO, 0);
            world.net.is_server_up |= world.pick(&[true, true, false]);
            world.nodes.values_mut().for_each(|node| node.pause = Duration::ZERO);
        }
    }

    let (limit, mut second, mut complete_at) = (if is_online { ONLINE_SECONDS_MAX } else { SECONDS_MAX }, 0, 0);
    while second < SECONDS_MAX.max(complete_at + 10) {
        world.run(1_000);
        second += 1;
        if let Some((from, to)) = world.missing_pair() {
            assert!(second < limit, "seed {seed}: {from} doesn't reach {to}");
            complete_at = second + 1;
        }
    }
    let before: Vec<_> =
        world.possible_pairs().into_iter().map(|(from, to)| (from, to, world.route(from, to))).collect();
    world.nodes.values_mut().for_each(|node| node.changes.clear());
    world.run(45_000);
    for (from, to, route) in before {
        let changes = world.nodes[&from].changes.iter().filter(|(peer, _)| *peer == to).map(|(_, route)| *route);
        let routes: Vec<_> = [route].into_iter().chain(changes).collect();
        assert!(routes.is_sorted_by_key(|it| it.map(Route::rank)), "seed {seed}: {from} to {to} flaps: {routes:?}");
    }
    for (id, node) in &world.nodes {
        assert!(lock(&node.router).report.present < Some(size), "seed {seed}: {id} counts those who have left");
    }
    complete_at
}

#[test]
fn in_random_networks_every_possible_pair_gets_a_route_that_does_not_flap() {
    let has_failed = |seed: &u64| std::panic::catch_unwind(|| println!("seed {seed} took {} s", play(*seed))).is_err();
    assert_eq!(seeds("LINK_SEEDS", 25).filter(has_failed).collect::<Vec<_>>(), [0; 0]);
}

/// A node behind a strict router can reach only two of nine peers here. In a fixed order, it would call three others
/// for minutes.
#[test]
fn an_online_node_tries_other_peers_before_it_repeats_a_failed_call() {
    assert!(play(185) < SECONDS_MAX);
}
