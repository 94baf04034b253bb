//! Single rules, with the test as the servers and the peers. The simulation tests them together.
#![allow(clippy::unwrap_used)]

use super::*;
use crate::link::meet::{CANDIDATES_MAX, DtlsRole, Fingerprint, samples};
use std::time::Duration;

const OWN: NodeId = NodeId(50);
const CALLER: NodeId = NodeId(90);
const CALLEE: NodeId = NodeId(1);

struct Lab {
    paths: Paths,
    now: Moment,
    /// All actions but calls.
    actions: Vec<Action>,
}

fn lab() -> Lab {
    Lab { paths: Paths::new(OWN, Plane::Consensus, 1), now: Moment::ZERO, actions: Vec::new() }
}

fn at(server: usize) -> Address {
    Address::Server(server, matchbox_socket::PeerId(uuid::Uuid::nil()))
}

fn offer(certificate: u8) -> Step {
    let mut description = samples::description();
    description.fingerprint = Fingerprint([certificate; 32]);
    Step::Offer(description)
}

impl Lab {
    /// Lets time pass. Returns the calls that began.
    fn run(&mut self, seconds: u64) -> Vec<LinkId> {
        let (end, mut calls) = (self.now + Duration::from_secs(seconds), Vec::new());
        while self.now <= end {
            let mut clock = Clock::new(self.now);
            self.paths.review(
                &mut clock,
                &Surroundings {
                    present: 1,
                    is_arriving: false,
                    has_webrtc: true,
                    has_tunnels: false,
                    relays: &|_| false,
                },
            );
            while let Some(action) = self.paths.poll() {
                if let Action::Call(_, link, _) = action { calls.push(link) } else { self.actions.push(action) }
            }
            self.now = clock.next;
        }
        self.now = end;
        calls
    }

    fn hear(&mut self, server: usize, node: NodeId, body: SignalBody) -> Vec<LinkId> {
        self.paths.receive(self.now, at(server), Signal { node, incarnation: 1, body });
        self.run(0)
    }

    fn connect(&mut self, states: &[State]) {
        let link = self.hear(0, CALLEE, SignalBody::Here)[0];
        states.iter().for_each(|state| self.paths.set_call(self.now, CALLEE, link, *state, ""));
    }
}

#[test]
fn greetings_and_calls_without_an_answer_become_rarer() {
    let mut lab = lab();
    lab.paths.meet(lab.now, at(1));
    lab.connect(&[]);
    let counts = [lab.run(3_600).len(), lab.actions.iter().filter(|it| matches!(it, Action::Send(..))).count()];
    assert!(counts.iter().all(|count| (10..=22).contains(count)), "{counts:?}");
}

#[test]
fn a_node_is_called_once_and_at_another_address_after_a_failure() {
    let mut lab = lab();
    lab.connect(&[]);
    lab.paths.seek(lab.now, CALLEE);
    assert_eq!(lab.hear(2, CALLEE, SignalBody::Here), []);
    let calls =
        [16, 32, 64].map(|seconds| (lab.run(seconds).len(), lab.paths.peers[&CALLEE].call.as_ref().unwrap().address));
    assert_eq!(calls, [(1, at(2)), (1, Address::Members(CALLEE)), (1, at(0))]);
}

#[test]
fn a_frozen_or_refused_node_is_called_only_once_it_greets_or_restarts() {
    let mut lab = lab();
    lab.connect(&[State::Open, State::Stalled]);
    assert_eq!(lab.run(100), []);
    lab.connect(&[State::Open, State::Closed]);
    assert_eq!((lab.run(100), lab.hear(0, CALLEE, SignalBody::Here)), (vec![], vec![]));
    lab.paths.receive(lab.now, at(0), Signal { node: CALLEE, incarnation: 2, body: SignalBody::Here });
    assert_eq!(lab.run(0).len(), 1);
}

#[test]
fn repeated_hasty_and_misdirected_calls_are_ignored() {
    let mut lab = lab();
    let calls =
        [(0, CALLER, 3), (0, CALLER, 4), (1, CALLER, 3), (1, CALLER, 5), (1, OWN, 9)].map(|(wait, node, number)| {
            lab.run(wait);
            lab.hear(0, node, SignalBody::Attempt { number, step: offer(1) }).len()
        });
    assert_eq!(calls, [1, 0, 0, 1, 0]);
    lab.paths.receive(
        lab.now,
        Address::Members(CALLER),
        Signal { node: CALLEE, incarnation: 1, body: SignalBody::Here },
    );
    assert_eq!(lab.paths.known(), 1, "the sender is forged");
}

#[test]
fn only_the_first_description_and_a_limited_number_of_candidates_reach_matchbox() {
    let bindings = [(1, 2), (2, 1), (1, 3)].map(|(ours, theirs)| {
        let mut lab = lab();
        let link = lab.hear(0, CALLEE, SignalBody::Here)[0];
        lab.paths.send_step(CALLEE, link, offer(ours));
        let answer =
            |it| if let Step::Offer(it) = offer(it) { Step::Answer(it, DtlsRole::Active) } else { unreachable!() };
        for step in [answer(theirs), answer(9)].into_iter().chain(vec![Step::Candidate(samples::candidate()); 99]) {
            lab.hear(0, CALLEE, SignalBody::Attempt { number: link.0, step });
        }
        assert_eq!(lab.actions.iter().filter(|it| matches!(it, Action::Step(..))).count(), 1 + CANDIDATES_MAX);
        lab.paths.binding(CALLEE, link).unwrap()
    });
    assert!(bindings[0] == bindings[1] && bindings[0] != bindings[2]);
}

#[test]
fn the_numbers_of_nodes_strangers_and_calls_are_limited() {
    let mut lab = lab();
    for number in 0..600 {
        lab.paths.meet(lab.now, at(1_000 + number));
        lab.paths.receive(
            lab.now,
            at(number),
            Signal { node: NodeId(number as u64), incarnation: 1, body: SignalBody::Here },
        );
    }
    assert_eq!((lab.paths.peers.len(), lab.paths.strangers.len()), (REMOTES_MAX, REMOTES_MAX));
    assert_eq!([0, 1, 1].map(|seconds| lab.run(seconds).len()), [4, 0, 4]);
}

#[test]
fn of_two_copies_of_a_node_one_is_called_and_the_other_once_that_has_left() {
    let mut lab = lab();
    let first = lab.hear(0, CALLEE, SignalBody::Here)[0];
    lab.paths.receive(lab.now, at(1), Signal { node: CALLEE, incarnation: 2, body: SignalBody::Here });
    let second = lab.run(0)[0];
    let late = SignalBody::Attempt { number: first.0, step: Step::Candidate(samples::candidate()) };
    assert_eq!(lab.hear(0, CALLEE, late), []);
    lab.paths.set_call(lab.now, CALLEE, second, State::Open, "");
    lab.actions.clear();
    assert_eq!((lab.run(100), lab.actions.len(), lab.paths.present()), (vec![], 0, 1));

    lab.paths.lose(lab.now, |it| it == at(1), "");
    lab.run(0);
    assert_eq!(lab.hear(0, CALLEE, SignalBody::Here).len(), 1);
    assert_eq!(lab.actions, [Action::Send(at(0), lab.paths.signal(SignalBody::Here))]);
}
