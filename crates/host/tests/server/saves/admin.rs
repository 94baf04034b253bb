//! An operator finds, measures and removes one room.

use super::{
    program::{Running, SWEPT, ask, command, wait_for},
    store::{Backup, Store},
};
use crate::feeds::game::Apps;
use bevy_quorum::{
    prelude::*,
    saved::{SaveStatus, SavingError},
};
use serde_json::Value;
use std::{
    io::Write,
    process::{Output, Stdio},
};

const AUTHORIZATION: &str = "Authorization: Bearer open-sesame\r\n";

fn start(store: &Store, flags: &[&str]) -> Running {
    let token = store.scratch.path().join("token");
    std::fs::write(&token, "open-sesame\n").unwrap();
    store.host(&[&["--admin", "127.0.0.1:0", "--saves-admin-token-file", token.to_str().unwrap()], flags].concat())
}

fn room_name(link: &str) -> Output {
    let mut command = command(&["--room-name"]);
    let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    writeln!(child.stdin.take().unwrap(), "{link}").unwrap();
    child.wait_with_output().unwrap()
}

fn order(host: &Running, request: &str) -> Value {
    let (status, body) = ask(&host.admin, request, AUTHORIZATION, &[]);
    assert_eq!(status, 200, "{request}");
    serde_json::from_slice(&body).unwrap()
}

fn a_removed_room_frees_its_space_and_stays_away_until_it_is_allowed(store: &Store) {
    let host = start(store, &["--saves-bytes=4096000"]);
    let mut apps = Apps::default();
    let ada = apps.enter_saved(Room::open(host.url()));
    apps.put(ada, 0..3);
    apps.sees(ada, 0..3);
    apps.shows(ada, SaveStatus::Saved);
    let link = apps.invitation(ada);
    let name = String::from_utf8(room_name(&format!("https://board.example/#{link}")).stdout).unwrap();
    let room = format!("/saves/{}", name.trim());
    let measured = order(&host, &format!("GET {room}"));
    assert_eq!([1, measured["bytes"].as_u64().unwrap()], store.totals());

    assert_eq!(order(&host, &format!("DELETE {room}"))["is_removed"], true);
    assert_eq!([host.totals(), store.totals()], [[0, 0]; 2]);
    assert_eq!(host.metric("saves_deleted_rooms_total{reason=\"Removed\"}"), 1);
    host.logs(&format!("deleted the saved room {}", name.trim()));
    apps.put(ada, 3..4);
    apps.shows(ada, SaveStatus::Failed(SavingError::Removed));
    assert_eq!(store.totals(), [0, 0]);

    assert_eq!(order(&host, &format!("DELETE {room}/removal"))["is_removed"], false);
    apps.save_and_leave(ada, 4..5);
    let bob = apps.enter_saved(Room::join(link));
    apps.sees(bob, 0..5);
    wait_for("the right count", || host.totals() == store.totals());
}

#[test]
fn a_room_is_removed_from_a_folder() {
    a_removed_room_frees_its_space_and_stays_away_until_it_is_allowed(&Store::folder());
}

#[test]
#[ignore = "needs the S3 server of `.ci/saves`"]
fn a_room_is_removed_from_s3() {
    a_removed_room_frees_its_space_and_stays_away_until_it_is_allowed(&Store::s3());
}

#[test]
fn only_the_token_at_the_admin_address_removes_a_room() {
    let store = Store::folder();
    let room = format!("/saves/{:064x}", 1);
    let requests = [
        format!("GET {room}"),
        format!("DELETE {room}"),
        format!("DELETE {room}/removal"),
        "POST /saves/recount".into(),
    ];
    let with_token = start(&store, &[]);
    let without_token = store.host(&["--admin", "127.0.0.1:0"]);
    let without_admin = store.host(&[]);
    for request in &requests {
        let status = |address, headers| ask(address, request, headers, &[]).0;
        for headers in ["", "Authorization: Bearer \r\n", "Authorization: Bearer open\r\n"] {
            assert_eq!([status(&with_token.admin, headers), status(&without_token.admin, headers)], [401, 403]);
        }
        for public in [&with_token.address, &without_admin.address] {
            let unknown_path = ask(public, "GET /unknown", "", &[]);
            assert!(ask(public, request, AUTHORIZATION, &[]) == unknown_path, "{request}");
        }
    }
    assert!(!std::path::Path::new(&store.place).join(format!("{:064x}", 1)).exists());
    assert_eq!(ask(&with_token.admin, "DELETE /saves/..", AUTHORIZATION, &[]).0, 400);
    assert_eq!(room_name("no link").status.code(), Some(2));
}

#[test]
fn after_a_recount_open_rooms_notice_what_the_bucket_has_lost() {
    let store = Store::mock_bucket();
    let host = start(&store, &[]);
    let mut apps = Apps::default();
    let gone = apps.enter_saved(Room::open(host.url()));
    apps.save_and_leave(gone, 0..1);
    let ada = apps.enter_saved(Room::open(host.url()));
    apps.shows(ada, SaveStatus::Saved);
    store.replace_with(&Backup::new());
    assert_eq!(ask(&host.admin, "POST /saves/recount", AUTHORIZATION, &[]).0, 202);
    apps.until("an upload", |_| host.lines_with(SWEPT) == 2 && store.totals()[0] == 1);
    apps.until("the right count", |_| host.totals() == store.totals());
}
