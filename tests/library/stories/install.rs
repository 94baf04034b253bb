//! Which entries a follower keeps when it installs a snapshot (§5.1).

use super::three_voters;
use crate::lab::{A, Lab, at, image, snapshot};
use bevy_quorum::raft::{LogIndex, LogPosition, MessageBody, Moment, Mutant};

/// If the log differs from the snapshot at the snapshot's last entry, nothing after that entry can be kept. Here the
/// log has an entry of term 1 where the snapshot has one of term 2, and a leader of term 3 has appended to the log.
pub fn a_log_that_contradicts_the_snapshot_loses_all_uncommitted_entries(mutant: Option<Mutant>) -> bool {
    let mut lab = three_voters(mutant).log(&[1, 1, 1, 3, 3]).start();
    install(&mut lab, at(2, 4));
    (lab.node.base(), lab.node.last()) == (at(2, 4), LogIndex(4))
}

/// If the log agrees with the snapshot, the entries after it may have been acknowledged.
pub fn a_log_that_matches_the_snapshot_keeps_the_entries_after_it(mutant: Option<Mutant>) -> bool {
    let mut lab = three_voters(mutant).log(&[2, 2, 2, 2, 2]).term(3).start();
    install(&mut lab, at(2, 4));
    (lab.node.commit(), lab.node.last()) == (LogIndex(4), LogIndex(6))
}

/// Delivers a snapshot up to `mark` from a leader of term 4, in one chunk.
fn install(lab: &mut Lab, mark: LogPosition) {
    let snapshot = snapshot(mark, 2, b"state");
    let (digest, bytes) = (snapshot.digest(), image(&snapshot));
    let total = bytes.len() as u64;
    lab.receive(A, 4, MessageBody::Snapshot { mark, digest, total, offset: 0, bytes, sent: Moment::ZERO });
}
