//! A leader doesn't answer reads until it has proved that it still leads (§6.4).

use super::three_voters;
use crate::lab::{A, B, Lab, heartbeat_reply};
use bevy_quorum::raft::{Mutant, ReadId};

/// While no majority replies, another leader may have been elected.
pub fn a_read_waits_for_a_majority(mutant: Option<Mutant>) -> bool {
    let mut lab = three_voters(mutant).start().established();
    read(&mut lab, 1);
    let early = lab.reads.len();
    answer_round(&mut lab, 1);
    assert_eq!(lab.reads.len(), 1);
    early == 0
}

/// A reply sent before the read started doesn't prove anything, even if it arrives later or twice.
pub fn replies_to_earlier_rounds_do_not_count(mutant: Option<Mutant>) -> bool {
    let mut lab = three_voters(mutant).start().established();
    read(&mut lab, 1);
    answer_round(&mut lab, 1);
    read(&mut lab, 2);
    answer_round(&mut lab, 1);
    lab.reads.keys().eq([&ReadId(1)])
}

fn read(lab: &mut Lab, id: u64) {
    lab.read(id);
    lab.wake();
}

/// Lets both followers answer this round's heartbeat.
fn answer_round(lab: &mut Lab, round: u64) {
    for voter in [A, B] {
        lab.receive(voter, lab.node.term().0, heartbeat_reply(round, lab.now));
    }
}
