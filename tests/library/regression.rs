//! Bugs that the simulator found in the core. Each test is the shortest run that reproduces the bug, and names its
//! cause.

use bevy_quorum::{
    playtest::{Cluster, Conditions},
    raft::Permission,
};
use std::time::Duration;

const SECOND: Duration = Duration::from_secs(1);

/// A new leader initially treats every voter as present, because none can have answered yet. So it let the old leader
/// give up its vote immediately, although the third voter was long gone. The remaining pair could neither commit that
/// change nor undo it.
#[test]
fn a_new_leader_does_not_count_on_a_voter_that_was_gone_before_its_election() {
    for seed in 0..20 {
        let mut cluster = Cluster::of(3).seed(seed);
        let leader = cluster.wait_for_leader();
        let (gone, successor) = (leader % 3 + 1, (leader + 1) % 3 + 1);
        cluster.write("before");
        cluster.run_for(SECOND);
        cluster.kill(gone);
        cluster.leave(leader);
        cluster.run_until(SECOND * 20, |cluster| cluster.node(leader).has_left());
        cluster.kill(leader);
        cluster.run_for(SECOND);
        cluster.write_at(successor, "after");
        cluster.run_for(SECOND * 2);
        assert_eq!(cluster.texts(successor), ["before", "after"]);
    }
}

/// A leader demoted a voter that was cut off and counted on a second one whose last reply was old. The second was gone
/// for good, so the room had no majority even after the demoted voter returned. A leader must count only on voters that
/// replied to messages sent within the election timeout.
#[test]
fn a_leader_does_not_count_on_a_voter_that_just_vanished() {
    for seed in 0..20 {
        let mut cluster = Cluster::of(3).seed(seed).conditions(Conditions::round_trip(Duration::from_millis(600)));
        let leader = cluster.wait_for_leader();
        let (cut_off, lost) = (leader % 3 + 1, (leader + 1) % 3 + 1);
        cluster.run_for(SECOND * 3);
        cluster.cut(cut_off);
        cluster.run_for(Duration::from_millis(3_500));
        cluster.kill(lost);
        cluster.run_for(SECOND * 7);
        cluster.heal();
        cluster.run_until(SECOND * 60, |cluster| cluster.leader().is_some());
        let leader = cluster.wait_for_leader();
        cluster.write_at(leader, "after");
        cluster.run_until(SECOND * 10, |cluster| cluster.texts(leader) == ["after"]);
    }
}

/// A candidate repeated its pre-votes after every gap in its own clock, so it never counted the replies that had
/// arrived during the gap. A room whose nodes all woke once a second never elected a leader.
#[test]
fn a_room_in_hidden_tabs_elects_a_leader() {
    for seed in 0..20 {
        let mut cluster = Cluster::of(3).seed(seed).conditions(Conditions::round_trip(Duration::from_millis(50)));
        cluster.wait_for_leader();
        (1..=3).for_each(|node| cluster.set_tick(node, Some(SECOND)));
        cluster.run_for(SECOND * 60);
        cluster.run_until(SECOND * 60, |cluster| cluster.leader().is_some());
    }
}

/// A leader that had been asleep ignored a learner's silence during that time and immediately gave it a vote. But the
/// learner was gone, so the room lost its majority.
#[test]
fn a_learner_that_left_while_its_leader_slept_gets_no_vote() {
    for seed in 0..20 {
        let mut cluster = Cluster::open().seed(seed);
        cluster.wait_for_leader();
        let gone = cluster.join(Permission::Editor);
        cluster.run_until(SECOND, |cluster| cluster.node(1).membership().learners().count() == 1);
        cluster.run_for(Duration::from_millis(300));
        cluster.kill(gone);
        cluster.stall(1, SECOND * 10);
        cluster.run_for(SECOND * 10 + Duration::from_millis(100));
        cluster.kill(1);
        cluster.restart(1);
        cluster.run_until(SECOND * 5, |cluster| cluster.leader() == Some(1));
        cluster.write("alone");
        cluster.run_until(SECOND, |cluster| cluster.texts(1) == ["alone"]);
    }
}
