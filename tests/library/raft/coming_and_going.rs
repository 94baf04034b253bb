//! Learners whose sessions expire repeatedly: each of their commands is applied once, or reported as unknown (§6.3).

use crate::lab::cluster::{SECOND, assert_each_is_detected, frequent_snapshots};
use bevy_quorum::{
    playtest::{Cluster, Conditions},
    raft::{Config, Mutant, Permission, Serial},
};
use std::{collections::BTreeSet, time::Duration};

/// Makes two learners lose their links for longer than their sessions last, on a network that duplicates and delays
/// messages. Every command has to be applied exactly once, unless its author learned that its outcome is unknown.
/// Returns how many sessions expired, and how many outcomes are unknown.
fn coming_and_going(seed: u64, mark_entries: u64, mutant: Option<Mutant>) -> (usize, usize) {
    let rough = Conditions {
        delay: Duration::from_millis(5),
        jitter: Duration::from_millis(60),
        loss_permille: 100,
        doubled_permille: 400,
    };
    let config = Config {
        session_idle: Duration::from_millis(200),
        silence: SECOND,
        voters_max: 3,
        mark_entries,
        mutant,
        ..frequent_snapshots()
    };
    let cluster = Cluster::of(3).seed(seed).conditions(rough).disk_latency(Duration::from_millis(3));
    let mut cluster = cluster.config(config);
    cluster.wait_for_leader();
    let guests = [cluster.join(Permission::Editor), cluster.join(Permission::Editor)];
    let (mut sessions, mut unknown) = (BTreeSet::new(), BTreeSet::new());
    for round in 0..400 {
        let node = 1 + cluster.roll(5);
        let guest = guests[cluster.roll(2) as usize];
        match cluster.roll(30) {
            0 | 1 => {
                cluster.cut(guest);
                (1..=3).for_each(|voter| cluster.disconnect(guest, voter));
            }
            2..=4 => reconnect(&mut cluster, guests),
            5 if cluster.is_running(node) => cluster.kill(node),
            6..=9 if !cluster.is_running(node) => cluster.restart(node),
            10..=25 if cluster.is_running(guest) => drop(cluster.write_at(guest, &round.to_string())),
            26.. if cluster.is_running(node) => drop(cluster.write_at(node, &round.to_string())),
            _ => {}
        }
        let pause = cluster.roll(200);
        cluster.run_for(Duration::from_millis(pause));
        sessions.extend(guests.map(|guest| cluster.disk(guest).session));
        record_unknown(&cluster, &mut unknown);
    }
    cluster.set_conditions(Conditions::default());
    reconnect(&mut cluster, guests);
    for node in (1..=5).filter(|node| !cluster.is_running(*node)).collect::<Vec<_>>() {
        cluster.restart(node);
    }
    cluster.run_until(SECOND * 60, Cluster::is_settled);
    record_unknown(&cluster, &mut unknown);
    let history: BTreeSet<_> = cluster.history().iter().map(|it| (it.command.author.0, it.command.serial)).collect();
    for node in 1..=5 {
        let mut serials = (1..=cluster.disk(node).last_serial.0).map(|serial| (node, Serial(serial)));
        let lost = serials.find(|it| !history.contains(it) && !unknown.contains(it));
        assert_eq!(lost, None, "a command is lost");
    }
    (sessions.len() - guests.len(), unknown.len())
}

fn record_unknown(cluster: &Cluster, unknown: &mut BTreeSet<(u64, Serial)>) {
    for node in 1..=5 {
        let settled = cluster.settled(node).iter().filter(|(_, decision)| decision.is_none());
        unknown.extend(settled.map(|(serial, _)| (node, *serial)));
    }
}

fn reconnect(cluster: &mut Cluster, guests: [u64; 2]) {
    cluster.heal();
    guests.iter().for_each(|guest| (1..=3).for_each(|voter| cluster.reconnect(*guest, voter)));
}

#[test]
fn every_command_is_applied_once_even_if_its_authors_session_expires() {
    let runs: Vec<_> = (0..40).map(|seed| coming_and_going(seed, u64::MAX, None)).collect();
    let expired: usize = runs.iter().map(|(expired, _)| expired).sum();
    println!("{expired} sessions expired");
    assert!(expired > 200, "only {expired} sessions expired");
    assert!(runs.iter().all(|(_, unknown)| *unknown == 0), "while logs are complete, every outcome is known");
}

#[test]
fn with_snapshots_every_command_is_applied_once_or_its_outcome_is_unknown() {
    let runs: Vec<_> = (0..60).map(|seed| coming_and_going(seed, 20, None)).collect();
    let expired: usize = runs.iter().map(|(expired, _)| expired).sum();
    let unknown: usize = runs.iter().map(|(_, unknown)| unknown).sum();
    println!("{expired} sessions expired, {unknown} outcomes are unknown");
    assert!(expired > 200 && unknown > 50, "{expired} sessions expired, {unknown} outcomes are unknown");
}

#[test]
fn every_mistake_about_sessions_is_detected() {
    let mutants = [Mutant::AcceptForgotten, Mutant::FirstComesFirst, Mutant::ForwardUnbound];
    assert_each_is_detected(&mutants, 100, |seed, mutant| coming_and_going(seed, 20, mutant));
}
