//! Which forwarded commands a leader appends (§6.3).

use super::three_voters;
use crate::lab::A;
use bevy_quorum::raft::{LogIndex, MessageBody, Moment, Mutant, Serial};
use bytes::Bytes;
use std::ops::RangeInclusive;

/// A session's second message overtook the first.
pub fn a_session_starts_after_the_last_settled_serial(mutant: Option<Mutant>) -> bool {
    !appends(mutant, 1, 15, 18..=20)
}

/// Commands from a session that has ended may already have been applied.
pub fn commands_of_an_unknown_session_are_not_appended(mutant: Option<Mutant>) -> bool {
    !appends(mutant, 99, 0, 1..=3)
}

/// Returns whether a leader appends these commands from A, whose session is 1.
fn appends(mutant: Option<Mutant>, session: u64, after: u64, serials: RangeInclusive<u64>) -> bool {
    let mut lab = three_voters(mutant).start().established();
    let (last, term) = (lab.node.last(), lab.node.term().0);
    let commands = serials.map(|serial| (Serial(serial), Bytes::new())).collect();
    let (session, after) = (LogIndex(session), Serial(after));
    lab.receive(A, term, MessageBody::Forward { session, after, commands, sent: Moment::ZERO });
    lab.node.last() > last
}
