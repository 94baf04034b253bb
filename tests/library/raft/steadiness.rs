//! With the default settings, a room doesn't hold needless elections.

use crate::lab::cluster::{SECOND, internet};
use bevy_quorum::playtest::{Cluster, Conditions};
use std::time::Duration;

#[test]
fn an_hour_with_packet_loss_and_some_writes_sees_one_election() {
    let mut cluster = Cluster::of(3).seed(1).conditions(internet(150));
    cluster.wait_for_leader();
    for minute in 0..60 {
        cluster.write_at(1 + minute % 3, &format!("minute {minute}"));
        cluster.run_for(SECOND * 60);
    }
    assert_eq!(cluster.elections(), 1);
    assert_eq!(cluster.history().len(), 60);
}

#[test]
fn distant_rooms_settle_on_one_leader() {
    for round_trip_ms in [1_000, 1_500, 2_500] {
        for seed in 0..20 {
            let far = Conditions::round_trip(Duration::from_millis(round_trip_ms));
            let mut cluster = Cluster::of(3).seed(seed).conditions(far);
            cluster.run_for(SECOND * 60);
            let (leader, elections) = (cluster.leader(), cluster.elections());
            assert!(leader.is_some(), "{round_trip_ms} ms, seed {seed}");
            cluster.run_for(SECOND * 600);
            let steady = (cluster.leader(), cluster.elections()) == (leader, elections);
            assert!(steady, "{round_trip_ms} ms, seed {seed}: {} more elections", cluster.elections() - elections);
        }
    }
}

#[test]
fn an_hour_with_reordered_messages_sees_one_election() {
    let jitter = Duration::from_millis(60);
    let mut cluster = Cluster::of(5).seed(2).conditions(Conditions { jitter, ..internet(150) });
    cluster.wait_for_leader();
    cluster.run_for(SECOND * 3600);
    assert_eq!(cluster.elections(), 1);
}
