//! Two ends of a tunnel, with the test as their carrier.

#![allow(clippy::unwrap_used)]

use super::*;
use crate::link::SILENCE_MAX;
use crate::wire::{FRAME_BYTES_MAX, SIGNAL_BYTES_MAX};

const NOW: Moment = Moment::ZERO;

type End = Tunnels<u8>;

fn end(key: u8) -> End {
    Tunnels::new(&Secret::from_bytes([key; 32]), Plane::Consensus)
}

fn outputs(end: &mut End) -> Vec<Output<u8>> {
    std::iter::from_fn(|| end.poll()).collect()
}

fn packets(end: &mut End) -> Vec<Vec<u8>> {
    let packet = |output| if let Output::Send(_, packet) = output { Some(packet) } else { None };
    outputs(end).into_iter().filter_map(packet).collect()
}

fn deliver(to: &mut End, packets: &[Vec<u8>]) -> Vec<Output<u8>> {
    packets.iter().for_each(|packet| _ = to.receive(NOW, 0, packet));
    outputs(to)
}

fn call(caller: &mut End) -> Vec<Vec<u8>> {
    caller.dial(NOW, 0, TunnelId(getrandom::u64().unwrap()));
    packets(caller)
}

/// Opens a tunnel. Returns its id, its binding, and the call.
fn open(caller: &mut End, callee: &mut End) -> (TunnelId, ChannelBinding, Vec<Vec<u8>>) {
    let call = call(caller);
    callee.receive(NOW, 0, &call[0]);
    let [Output::Opened(id, 0, binding)] = deliver(caller, &packets(callee))[..] else { panic!("it didn't open") };
    caller.send(id, Lane::Reliable, b"hello");
    let opened = [Output::Opened(id, 0, binding), Output::Frame(id, Lane::Reliable, b"hello".into())];
    assert_eq!(deliver(callee, &packets(caller)), opened);
    (id, binding, call)
}

#[test]
fn a_carrier_cannot_read_change_or_repeat_frames() {
    let (mut ada, mut bob) = (end(1), end(1));
    let (id, ..) = open(&mut ada, &mut bob);
    for lane in [Lane::Unreliable, Lane::Reliable] {
        ada.send(id, lane, b"a secret move");
        let sent = packets(&mut ada);
        assert!(!sent[0].windows(6).any(|bytes| bytes == b"secret"));
        for bit in 0..sent[0].len() * 8 {
            let mut changed = sent[0].clone();
            changed[bit / 8] ^= 1 << (bit % 8);
            assert_eq!(deliver(&mut bob, &[changed, sent[0][..bit / 8].to_vec()]), [], "bit {bit}");
        }
        assert_eq!(deliver(&mut ada, &sent), [], "it is reflected");
        assert_eq!(deliver(&mut bob, &sent), [Output::Frame(id, lane, b"a secret move".into())]);
        assert_eq!(deliver(&mut bob, &sent), [], "it is repeated");
    }
}

#[test]
fn a_member_that_carries_a_tunnel_cannot_read_it_with_the_rooms_key() {
    let (mut ada, mut bob, mut eve) = (end(1), end(1), end(1));
    let (id, binding, call) = open(&mut ada, &mut bob);
    deliver(&mut eve, &call);
    ada.send(id, Lane::Reliable, b"a secret move");
    assert_eq!(deliver(&mut eve, &packets(&mut ada)), []);
    // With a tunnel to each side, she could read. But the proofs of one are worthless on the other.
    let (_, other, _) = open(&mut end(1), &mut eve);
    assert_ne!(binding, other);
}

#[test]
fn a_call_needs_the_key_of_the_room_and_the_plane() {
    let call = call(&mut end(1));
    assert_eq!(deliver(&mut end(2), &call), []);
    assert_eq!(deliver(&mut Tunnels::new(&Secret::from_bytes([1; 32]), Plane::Bulk), &call), []);
}

#[test]
fn a_false_answer_leaves_the_call_waiting() {
    let (mut ada, mut bob) = (end(1), end(1));
    bob.receive(NOW, 0, &call(&mut ada)[0]);
    let answer = packets(&mut bob);
    let mut changed = answer[0].clone();
    changed[20] ^= 1;
    assert_eq!(deliver(&mut ada, &[changed]), []);
    let [Output::Opened(id, ..)] = deliver(&mut ada, &answer)[..] else { panic!("it didn't open") };
    ada.send(id, Lane::Unreliable, b"hello");
    assert_eq!(deliver(&mut bob, &packets(&mut ada)).len(), 2);
}

#[test]
fn repeated_calls_open_nothing_and_take_limited_space() {
    let (mut ada, mut bob) = (end(1), end(1));
    open(&mut ada, &mut bob);
    for _ in 0..20 {
        assert!(matches!(deliver(&mut bob, &call(&mut end(1)))[..], [Output::Send(..)]));
    }
    assert_eq!(bob.tunnels.len(), 1 + ANSWERED_MAX);
    bob.review(&mut Clock::new(NOW + PATIENCE));
    assert!(bob.tunnels.values().map(Tunnel::deadline).eq([None]));
}

#[test]
fn the_largest_frame_can_be_forwarded_in_any_order() {
    let (mut ada, mut bob) = (end(1), end(1));
    let (id, ..) = open(&mut ada, &mut bob);
    let frame: Vec<u8> = (0..FRAME_BYTES_MAX).map(|index| (index % 251) as u8).collect();
    ada.send(id, Lane::Reliable, &frame);
    let mut sent = packets(&mut ada);
    assert!(sent.iter().all(|packet| crate::link::forwarding::encode(packet).len() <= SIGNAL_BYTES_MAX));
    sent.reverse();
    assert_eq!(deliver(&mut bob, &sent), [Output::Frame(id, Lane::Reliable, frame)]);
    assert_eq!(bob.tunnels[&id].deadline(), None);
}

#[test]
fn a_lost_reliable_packet_closes_the_tunnel_at_both_ends() {
    let (mut ada, mut bob) = (end(1), end(1));
    let (id, ..) = open(&mut ada, &mut bob);
    ada.send(id, Lane::Reliable, b"lost");
    ada.send(id, Lane::Reliable, b"late");
    assert_eq!(deliver(&mut bob, &packets(&mut ada)[1..]), []);
    assert_eq!(bob.tunnels[&id].deadline(), Some(NOW + SILENCE_MAX));
    bob.review(&mut Clock::new(NOW + SILENCE_MAX));
    assert!(deliver(&mut ada, &packets(&mut bob)).contains(&Output::Closed(id)));
    assert_eq!(ada.count() + bob.count(), 0);
}
