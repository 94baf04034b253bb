//! Clients work while their peers' routes switch and the relay is killed and restarted. No peer is.

use crate::{
    clients::Clients,
    faults::Faults,
    invariants,
    network::{Host, Losses},
    party::Party,
    trial::{FOLDER, Trial, end_with_parent},
};
use std::{
    env,
    path::PathBuf,
    thread,
    time::{Duration, Instant},
};

/// The first argument of the process that runs this test.
pub const FLAG: &str = "--routes";
const TIMEOUT: Duration = Duration::from_secs(90);
/// The number of operations that must be answered on each set of routes.
const ANSWERS_MIN: usize = 100;

pub fn run() {
    thread::spawn(end_with_parent);
    let party = Party::start_with_relay(PathBuf::from(env::var_os(FOLDER).unwrap()), 3);
    let mut trial = Trial { clients: Clients::new(3, 1), faults: Faults::new(1), party };
    serve(&mut trial, &[("direct", 6)]);
    cut(&mut trial, &[(0, 1), (0, 2), (1, 2)]);
    serve(&mut trial, &[("relay", 6)]);
    trial.party.kill_rendezvous();
    run_until(&mut trial, "all are cut off", |trial| count(&trial.party, "relay") == 0);
    trial.party.start_rendezvous();
    serve(&mut trial, &[("relay", 6)]);
    cut(&mut trial, &[]);
    serve(&mut trial, &[("direct", 6)]);
    let leader = trial.party.leader().unwrap_or_default();
    cut(&mut trial, &[(leader, (leader + 1) % 3)]);
    serve(&mut trial, &[("direct", 4), ("relay", 2)]);
    trial.party.kill_rendezvous();
    serve(&mut trial, &[("direct", 4), ("forwarded", 2)]);
    trial.party.start_rendezvous();
    serve(&mut trial, &[("direct", 4), ("relay", 2)]);
    let state = trial.wait_for_agreement();
    invariants::check(&trial.clients.history, &state);
    let (started, answered) = (trial.clients.started(), trial.clients.answered());
    eprintln!("routes: operations={started} answered={answered} terms_led={}", trial.party.leaders.len());
}

/// Drops all packets between these pairs of peers, and no others.
fn cut(trial: &mut Trial, pairs: &[(usize, usize)]) {
    let both_ways = pairs.iter().flat_map(|(one, other)| [(*one, *other), (*other, *one)]);
    let cut = both_ways.map(|(from, to)| (Host::Peer(from), Host::Peer(to))).collect();
    trial.party.set_losses(Losses { cut, percent: 0 });
}

/// Runs clients until the peers report each route this often, and then for a while.
fn serve(trial: &mut Trial, routes: &[(&str, usize)]) {
    let has_routes = |trial: &Trial| routes.iter().all(|(route, times)| count(&trial.party, route) == *times);
    run_until(trial, &format!("the routes {routes:?}"), has_routes);
    let before = trial.clients.answered();
    run_until(trial, "answers", |trial| trial.clients.answered() >= before + ANSWERS_MIN);
}

fn run_until(trial: &mut Trial, what: &str, condition: impl Fn(&Trial) -> bool) {
    let deadline = Instant::now() + TIMEOUT;
    while !condition(trial) {
        assert!(Instant::now() < deadline, "not within {TIMEOUT:?}: {what}");
        trial.run_clients_until(Instant::now() + Duration::from_millis(100));
    }
}

/// Returns how often the peers report a route.
pub fn count(party: &Party, route: &str) -> usize {
    let statuses = party.seats.iter().filter_map(|seat| seat.status.as_ref());
    statuses.flat_map(|status| &status.routes).filter(|name| *name == route).count()
}
