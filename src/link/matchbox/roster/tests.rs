//! A roster with the test as its servers and its peers.

#![allow(clippy::unwrap_used)]

use super::*;
use crate::link::matchbox::{
    remote::{CALL_AGAIN_MIN, CALL_TIMEOUT, CALL_TURN, CALLED_INTERVAL_MIN, TUNNEL_PATIENCE},
    samples,
};

const OWN: NodeId = NodeId(5);
/// A node that calls us.
const GREATER: NodeId = NodeId(9);
/// A node that we call.
const LESSER: NodeId = NodeId(1);

fn roster() -> Roster {
    Roster::new(OWN, 70)
}

/// Returns the path to a peer at a server.
fn at(server: usize) -> SignalPath {
    SignalPath::Server { server, peer: AttemptIds::default().fresh() }
}

fn seconds(count: u64) -> Moment {
    Moment::ZERO + Duration::from_secs(count)
}

fn here(node: NodeId) -> Signal {
    Signal { node, incarnation: 1, body: SignalBody::Here }
}

fn offer(node: NodeId, number: u64) -> Signal {
    Signal { node, incarnation: 1, body: SignalBody::Attempt { number, step: Step::Offer(samples::description()) } }
}

/// Returns the attempts that matchbox has been notified of since the last call.
fn attempts(roster: &mut Roster) -> Vec<PeerId> {
    let id = |action| match action {
        Action::Call(id) | Action::Receive(id, _) => Some(id),
        Action::Send(..) => None,
    };
    std::iter::from_fn(|| roster.poll()).filter_map(id).collect()
}

/// Returns the attempts that are due at `now`.
fn calls(roster: &mut Roster, now: Moment) -> Vec<PeerId> {
    roster.tick(now);
    attempts(roster)
}

fn path_of(roster: &Roster, id: PeerId) -> Option<SignalPath> {
    roster.address(id, Step::Offer(samples::description())).map(|(path, _)| path)
}

#[test]
fn a_stranger_is_greeted_and_the_greater_node_calls() {
    let (mut roster, now) = (roster(), Moment::ZERO);
    roster.peer_joined(now, at(0));
    let greeting = Signal { node: OWN, incarnation: 70, body: SignalBody::Here };
    assert_eq!(roster.poll(), Some(Action::Send(at(0), greeting)));
    roster.receive(now, at(0), here(LESSER));
    let ids = calls(&mut roster, now);
    assert_eq!(ids.len(), 1);
    assert_eq!(path_of(&roster, ids[0]), Some(at(0)));
    roster.receive(now, at(1), here(GREATER));
    assert!(matches!(roster.poll(), Some(Action::Send(path, _)) if path == at(1)), "the caller learns our id");
    assert_eq!(calls(&mut roster, now), []);
}

#[test]
fn greetings_and_calls_without_an_answer_become_rarer() {
    let mut roster = roster();
    roster.peer_joined(Moment::ZERO, at(0));
    roster.receive(Moment::ZERO, at(1), here(LESSER));
    let mut actions = 0;
    while let Some(due) = roster.deadline().filter(|due| *due < seconds(3_600)) {
        roster.tick(due);
        actions += std::iter::from_fn(|| roster.poll()).count();
    }
    assert!((20..=40).contains(&actions), "{actions} in an hour");
}

#[test]
fn a_node_with_several_paths_is_called_once_and_on_another_path_after_a_failure() {
    let mut roster = roster();
    for path in [at(0), at(2)] {
        roster.receive(Moment::ZERO, path, here(LESSER));
    }
    roster.seek(Moment::ZERO, LESSER);
    let mut paths = Vec::new();
    while paths.len() < 4 {
        let due = roster.deadline().unwrap();
        let ids = calls(&mut roster, due);
        assert_eq!(ids.len(), 1);
        paths.extend(path_of(&roster, ids[0]));
    }
    assert_eq!(paths, [at(0), at(2), SignalPath::Members(LESSER), at(0)]);
}

#[test]
fn a_broken_connection_is_replaced_under_another_id() {
    let (mut roster, start) = (roster(), Moment::ZERO);
    roster.receive(start, at(0), here(LESSER));
    let first = calls(&mut roster, start)[0];
    roster.connected(first);
    roster.receive(start, at(1), here(LESSER));
    assert_eq!(roster.deadline(), None, "the node is connected");
    roster.broken(start, first);
    assert_eq!(calls(&mut roster, start), []);
    let second = calls(&mut roster, start + CALL_AGAIN_MIN);
    assert_ne!([first][..], second);
    assert_eq!((path_of(&roster, first), path_of(&roster, second[0])), (None, Some(at(1))));
}

#[test]
fn a_stalled_connection_is_replaced_once_its_node_greets() {
    let mut roster = roster();
    roster.receive(seconds(0), at(0), here(LESSER));
    let first = calls(&mut roster, seconds(0))[0];
    roster.connected(first);
    roster.stalled(seconds(2), first);
    roster.tick(seconds(6));
    assert_eq!(roster.poll(), Some(Action::Send(at(0), roster.greeting())));
    assert_eq!(roster.deadline(), None, "a frozen page isn't called");
    roster.receive(seconds(7), at(0), here(LESSER));
    let second = calls(&mut roster, seconds(7))[0];
    roster.connected(second);
    roster.receive(seconds(9), at(0), here(LESSER));
    assert_eq!(calls(&mut roster, seconds(9)), []);
    roster.stalled(seconds(10), second);
    assert_eq!(calls(&mut roster, seconds(10)).len(), 1, "the greeting came first");
}

#[test]
fn a_node_that_left_or_was_closed_is_not_called() {
    let (mut roster, now) = (roster(), Moment::ZERO);
    for path in [at(0), at(1)] {
        roster.receive(now, path, here(LESSER));
    }
    let id = calls(&mut roster, now)[0];
    roster.peer_left(at(0));
    roster.lose_server(1);
    roster.broken(now, id);
    assert_eq!((roster.deadline(), path_of(&roster, id), roster.known()), (None, None, 0));
    roster.receive(now, at(0), here(LESSER));
    let id = calls(&mut roster, now)[0];
    roster.closed(id);
    assert_eq!(roster.deadline(), None);
}

#[test]
fn a_restarted_node_is_called_at_once_though_it_seems_connected() {
    let (mut roster, now) = (roster(), Moment::ZERO);
    roster.receive(now, at(0), here(LESSER));
    let first = calls(&mut roster, now)[0];
    roster.connected(first);
    roster.receive(now, at(0), Signal { incarnation: 2, ..here(LESSER) });
    assert_eq!(calls(&mut roster, now).len(), 1);
    roster.broken(now, first);
    assert_eq!(roster.deadline(), Some(now + CALL_TIMEOUT), "the end of the old connection changes nothing");
}

#[test]
fn a_node_that_is_sought_though_connected_is_called_again_through_members() {
    let (mut roster, now) = (roster(), Moment::ZERO);
    roster.seek(now, LESSER);
    let first = calls(&mut roster, now)[0];
    assert_eq!(path_of(&roster, first), Some(SignalPath::Members(LESSER)));
    roster.connected(first);
    roster.seek(now + Duration::from_secs(1), LESSER);
    assert_eq!(roster.deadline(), Some(now + CALL_TIMEOUT));
    roster.stop_seeking(LESSER);
    assert_eq!(roster.deadline(), None);
    roster.seek(now, GREATER);
    assert_eq!(calls(&mut roster, now), [], "the greater node has to call");
}

#[test]
fn a_later_call_gets_an_id_of_its_own_and_an_earlier_one_is_ignored() {
    let (mut roster, start) = (roster(), Moment::ZERO);
    roster.receive(start, at(0), offer(GREATER, 3));
    let first = attempts(&mut roster);
    roster.receive(start, at(1), offer(GREATER, 3));
    assert_eq!(attempts(&mut roster), [], "it is the same call");
    roster.receive(start, at(0), offer(GREATER, 4));
    assert_eq!(attempts(&mut roster), [], "too soon");
    roster.receive(start + CALLED_INTERVAL_MIN, at(0), offer(GREATER, 5));
    let second = attempts(&mut roster);
    assert_eq!((first.len(), second.len()), (1, 1));
    assert_ne!(first, second);
    roster.receive(seconds(9), at(0), offer(GREATER, 4));
    roster.receive(seconds(9), at(0), offer(LESSER, 1));
    assert_eq!(attempts(&mut roster), [], "one call is old, the other comes from a node that we have to call");
}

#[test]
fn signals_with_a_forged_sender_are_ignored() {
    let mut roster = roster();
    roster.receive(Moment::ZERO, at(0), Signal { incarnation: roster.incarnation, ..here(OWN) });
    roster.receive(Moment::ZERO, SignalPath::Members(LESSER), offer(GREATER, 1));
    assert_eq!((roster.known(), roster.poll()), (0, None));
}

#[test]
fn the_number_of_nodes_is_limited_and_idle_ones_make_room() {
    let mut roster = roster();
    for number in 0..=REMOTES_MAX as u64 {
        roster.peer_joined(Moment::ZERO, at(number as usize));
        roster.receive(Moment::ZERO, SignalPath::Members(NodeId(100 + number)), here(NodeId(100 + number)));
    }
    assert_eq!((roster.remotes.len(), roster.strangers.len()), (REMOTES_MAX, REMOTES_MAX));
    roster.receive(Moment::ZERO, SignalPath::Members(NodeId(101)), offer(NodeId(101), 1));
    let id = attempts(&mut roster)[0];
    roster.connected(id);
    roster.stop_seeking(NodeId(101));
    roster.receive(Moment::ZERO, at(0), here(LESSER));
    assert!(roster.remotes.contains_key(&LESSER) && !roster.remotes.contains_key(&NodeId(101)));
}

fn roster_that_seeks(nodes: u64) -> Roster {
    let mut roster = Roster::new(NodeId(1_000), 70);
    (0..nodes).for_each(|node| roster.seek(Moment::ZERO, NodeId(node)));
    roster
}

#[test]
fn a_newcomer_calls_a_crowd_a_few_at_a_time() {
    let (mut roster, now) = (roster_that_seeks(40), Moment::ZERO);
    let first = calls(&mut roster, now);
    assert_eq!((first.len(), roster.deadline()), (4, Some(now + CALL_TURN)));
    roster.connected(first[0]);
    assert_eq!(calls(&mut roster, now).len(), 1);
    assert_eq!(calls(&mut roster, now + CALL_TURN).len(), 4, "nodes that don't answer lose their turn");
}

#[test]
fn only_a_crowd_postpones_calls_for_long() {
    let due = |nodes, needs: &[Need]| {
        let mut roster = roster_that_seeks(nodes);
        (0..).zip(needs).for_each(|(second, need)| roster.postpone_calls(seconds(second), |_, _| *need));
        roster.deadline()
    };
    assert_eq!(due(2, &[Need::NotYet]), Some(Moment::ZERO));
    assert_eq!(due(8, &[Need::UnlessTunnelOpens, Need::NotYet]), Some(seconds(1)));
    assert_eq!(due(9, &[Need::NotYet]), None);
    assert_eq!(due(9, &[Need::NotYet, Need::Now]), Some(Moment::ZERO));
    let tunnel_lost = [Need::NotYet, Need::UnlessTunnelOpens, Need::UnlessTunnelOpens];
    assert_eq!(due(9, &tunnel_lost), Some(seconds(1) + TUNNEL_PATIENCE));
}

#[test]
fn strangers_count_towards_a_crowd_but_not_once_for_each_server() {
    let mut roster = roster_that_seeks(2);
    for (server, peer) in (0..3).flat_map(|server| (0..5).map(move |peer| (server, peer))) {
        roster.peer_joined(Moment::ZERO, SignalPath::Server { server, peer: PeerId(uuid::Uuid::from_u128(peer)) });
    }
    assert_eq!(roster.head_count(), 5);
}
