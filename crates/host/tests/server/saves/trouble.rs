//! A bucket that is down, hangs, or lacks rights, and requests that are wrong.

use super::{
    gateway::Fault,
    program::{ANY_PORT, Running, SWEPT, ask, wait_for},
    store::Store,
};
use crate::feeds::game::{Apps, Put};
use bevy_quorum::{
    prelude::*,
    saved::{SaveStatus, SavingError, hosting::REQUEST_BYTES_MAX},
};
use std::time::Duration;

const FAILED: &str = "the storage of saved rooms has failed";

/// The players have no WebRTC, so they need the host's signaling and its relay.
fn the_host_serves_and_recovers(fault: Fault) {
    let store = Store::mock_bucket();
    store.set_fault(fault);
    let host = Running::launch(store.command(&[]), ANY_PORT);
    let mut apps = Apps::default();
    let ada = apps.enter_saved(Room::open(host.url()));
    let bob = apps.enter_saved(Room::join(apps.invitation(ada)));
    apps.put(ada, 0..3);
    apps.sees(bob, 0..3);
    apps.shows(ada, SaveStatus::Failed(SavingError::Storage));
    host.becomes_degraded();
    assert!(host.metric("saves_storage_failures_total") > 0);
    assert!(host.metric("saves_refused_total{reason=\"Storage\"}") > 0);
    // Each kind of operation has at most one line a minute.
    assert!((1..=5).contains(&host.lines_with(FAILED)) && host.lines_with("") <= 8);

    store.set_fault(Fault::None);
    apps.shows(ada, SaveStatus::Saved);
    host.becomes_healthy();
    host.logs("the storage of saved rooms works again");
    host.logs(SWEPT);
    assert_eq!(host.totals(), store.totals());
}

#[test]
fn a_host_starts_while_its_bucket_is_down() {
    the_host_serves_and_recovers(Fault::Down);
}

#[test]
fn a_host_starts_while_its_bucket_hangs() {
    the_host_serves_and_recovers(Fault::Hanging);
}

#[test]
fn each_missing_right_shows_at_the_start_without_any_player() {
    let mut probes = Vec::new();
    for (denied, operation) in [("PUT", "Write"), ("GET /rooms?", "List"), ("GET /rooms/", "Read"), ("POST", "Delete")]
    {
        let store = Store::mock_bucket();
        store.set_fault(Fault::Denies(denied));
        let host = Running::launch(store.command(&[]), ANY_PORT);
        host.becomes_degraded();
        assert!(host.metric(&format!("saves_storage_failures_total{{operation=\"{operation}\"}}")) > 0);
        host.logs("AccessDenied");
        store.set_fault(Fault::None);
        host.becomes_healthy();
        assert_eq!(store.files(), []);
        let probe = store.requests().into_iter().find(|request| request.starts_with("PUT")).unwrap();
        let probe = probe.split_once("/probes/").unwrap().1.to_owned();
        assert!(!probes.contains(&probe));
        probes.push(probe);
    }
}

#[test]
fn a_wrong_address_of_a_bucket_fails_the_start() {
    let store = Store::mock_bucket();
    let without_scheme = store.gateway.as_ref().unwrap().url.trim_start_matches("http://");
    let cases = [
        ("AWS_ENDPOINT", without_scheme, "has to be a URL"),
        ("AWS_ALLOW_HTTP", "false", "needs AWS_ALLOW_HTTP=true"),
        ("AWS_REGION", "eu central", "AWS_REGION has to be"),
    ];
    for (variable, value, expected) in cases {
        // If the check were broken, the host would still end.
        let output = store.command(&["--pages", "missing"]).env(variable, value).output().unwrap();
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.code() == Some(2) && error.contains(expected), "{variable}: {error}");
    }
}

#[test]
fn an_upload_that_fails_halfway_counts_as_far_as_it_was_written() {
    let store = Store::mock_bucket();
    let host = store.host(&["--saves-bytes-per-day=2200000"]);
    let mut apps = Apps::default();
    let ada = apps.enter_saved(Room::open(host.url()));
    apps.shows(ada, SaveStatus::Saved);
    store.set_fault(Fault::FullAfter(2));
    let mut state = 1_u64;
    let noise = std::iter::repeat_with(|| {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (state >> 56) as u8
    });
    let picture = apps.room(ada).add_blob(noise.take(2_000_000).collect::<Vec<_>>(), "png").unwrap();
    apps.room(ada).propose(&Put(0, Some(picture))).unwrap();
    apps.until("three attempts", |_| host.metric("saves_refused_total{reason=\"Storage\"}") >= 3);
    assert_eq!(host.totals(), store.totals());
    store.set_fault(Fault::None);
    apps.shows(ada, SaveStatus::Saved);
    assert_eq!(host.totals(), store.totals());
    assert_eq!(host.metric("saves_refused_total{reason=\"DailyLimit\"}"), 0);
}

#[test]
fn an_idle_editor_and_a_viewer_send_the_bucket_nothing() {
    let store = Store::mock_bucket();
    let host = store.host(&[]);
    let mut apps = Apps::default();
    let ada = apps.enter_saved(Room::open(host.url()));
    let link = apps.room(ada).invitation().unwrap().clone().with_permission(Permission::Viewer).unwrap().to_string();
    apps.save_and_leave(ada, 0..3);
    let viewer = apps.enter_saved(Room::join(link));
    let editor = apps.enter_saved(Room::open(host.url()));
    [viewer, editor].into_iter().for_each(|who| apps.shows(who, SaveStatus::Saved));
    apps.play_for(Duration::from_secs(4));
    let before = store.requests();
    // Without answers to their polls, they would show `Checking` by then.
    apps.play_for(Duration::from_secs(10));
    assert_eq!(store.requests(), before);
    assert_eq!([viewer, editor].map(|who| apps.get(who)), [Some(&SaveStatus::Saved); 2]);
}

#[test]
fn malformed_and_oversized_requests_are_bad_requests_and_dont_flood_the_log() {
    let store = Store::folder();
    let host = store.host(&[]);
    let order = format!("POST /saves/{:064x}/order", 1);
    let mut bodies = vec![b"nonsense".to_vec(); 20];
    bodies.push(vec![0; REQUEST_BYTES_MAX + 1]);
    for body in &bodies {
        assert_eq!(ask(&host.address, &order, "", body), (400, SavingError::BadRequest.to_string().into()));
    }
    // Today's programs get the refusal inside an answer.
    let greeting = b"bevy_quorum saves 2\n".to_vec();
    for size in [100, REQUEST_BYTES_MAX + 1] {
        let mut body = greeting.clone();
        body.resize(size, 0);
        let (status, answer) = ask(&host.address, &order, "", &body);
        let refusal = bevy_quorum::wire::encode(&(1_u8, SavingError::BadRequest)).unwrap();
        assert!(status == 200 && answer.starts_with(&greeting) && answer.ends_with(&refusal));
    }
    assert_eq!(host.metric("saves_refused_total{reason=\"BadRequest\"}"), 23);
    wait_for("one line", || host.lines_with("refused") == 1);
    host.becomes_healthy();
}
