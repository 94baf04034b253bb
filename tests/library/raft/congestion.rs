//! A node that has much to send fills the line, but not the queue in front of it.

use crate::lab::{A, B, Lab, Setup, appended, at, heartbeat, heartbeat_reply, snapshot};
use bevy_quorum::raft::{Config, LogIndex, MessageBody, Moment, Serial};
use std::{collections::VecDeque, time::Duration};

const ROUND_TRIP: Duration = Duration::from_millis(50);
const BYTES: usize = 6_000_000;
const COMMAND_BYTES: usize = 2_000;
/// A home router's queue. Packets that would wait longer are lost.
const QUEUE: Duration = Duration::from_millis(150);
/// 2, 10 and 40 Mbit/s.
const BYTES_PER_SECOND: [u32; 3] = [250_000, 1_250_000, 5_000_000];

/// Plays a follower behind a line until the leader has nothing more to send, and checks how the line was used.
fn receive_everything(mut lab: Lab, bytes_per_second: u32) {
    let duration = |bytes: usize| Duration::from_secs(bytes as u64) / bytes_per_second;
    let (began, term) = (lab.now, lab.node.term().0);
    let (mut free, mut total, mut answers) = (began, 0, VecDeque::<(Moment, MessageBody)>::new());
    loop {
        let to_follower = lab.sent.drain(..).filter(|(to, _)| *to == B);
        for (bytes, answer) in to_follower.filter_map(|(_, message)| answer(message.body)) {
            assert!(free <= lab.now + QUEUE, "the queue overflows at {bytes_per_second} bytes a second");
            free = free.max(lab.now) + duration(bytes);
            total += bytes;
            answers.push_back((free + ROUND_TRIP, answer));
        }
        let Some((at, answer)) = answers.pop_front() else { break };
        lab.now = at;
        lab.receive(A, term, heartbeat_reply(0, at));
        lab.receive(B, term, answer);
    }
    assert!((BYTES..BYTES * 11 / 10).contains(&total), "{total} bytes were sent");
    assert!(lab.now - began < duration(BYTES) + 10 * ROUND_TRIP, "{:?} at {bytes_per_second}", lab.now - began);
}

/// Returns the size of a message with data, and the follower's answer.
fn answer(body: MessageBody) -> Option<(usize, MessageBody)> {
    match body {
        MessageBody::Append { previous, entries, .. } => {
            Some((entries.len() * COMMAND_BYTES, appended(previous.index.0 + entries.len() as u64)))
        }
        MessageBody::Snapshot { offset, bytes, sent, .. } => {
            let (mark, received) = (LogIndex(50), offset + bytes.len() as u64);
            Some((bytes.len(), MessageBody::SnapshotReceived { mark, received, missing: Vec::new(), sent }))
        }
        _ => None,
    }
}

#[test]
fn a_long_log_is_sent_at_the_speed_of_the_line() {
    for bytes_per_second in BYTES_PER_SECOND {
        let mut lab = Setup::three_voters().start().established();
        for _ in 0..BYTES / COMMAND_BYTES {
            lab.node.propose(lab.now, vec![7; COMMAND_BYTES].into()).unwrap();
        }
        lab.drain();
        receive_everything(lab, bytes_per_second);
    }
}

#[test]
fn a_snapshot_is_sent_at_the_speed_of_the_line() {
    for bytes_per_second in BYTES_PER_SECOND {
        let config = Config { makes_snapshots: true, tail_bytes: 0, ..Config::default() };
        let setup = Setup::three_voters().snapshot(snapshot(at(2, 50), 3, &vec![7; BYTES])).log(&[2]).committed(51);
        let mut lab = setup.config(config).start().elected();
        lab.respond(B, 3, MessageBody::Mismatch { hint: at(1, 1), sent: lab.now });
        receive_everything(lab, bytes_per_second);
    }
}

#[test]
fn forwarding_speeds_up_until_a_loss_halves_the_window() {
    let mut lab = Setup::three_voters().start();
    lab.receive(A, 1, heartbeat(at(0, 0)));
    for _ in 0..500 {
        lab.node.propose(lab.now, vec![7; COMMAND_BYTES].into()).unwrap();
    }
    lab.drain();
    let (mut appended, mut counts) = (0, Vec::new());
    for round in 0..7 {
        let sizes = lab.sent.drain(..).map(|(_, message)| match message.body {
            MessageBody::Forward { commands, .. } => commands.len() as u64,
            _ => 0,
        });
        let (count, gap): (u64, _) = (sizes.sum(), round == 5);
        counts.push(count);
        appended += if gap { 0 } else { count };
        lab.receive(A, 1, MessageBody::Forwarded { appended: Serial(appended), gap, blocked: None, sent: lab.now });
    }
    let [first, .., lost, resent] = counts[..] else { unreachable!() };
    assert!(lost > 3 * first && (lost / 3..lost * 2 / 3).contains(&resent), "{counts:?}");
}
