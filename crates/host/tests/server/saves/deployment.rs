//! The service unit in `examples/host/`.

use super::program::{ANY_PORT, HOST, Running, SWEPT};
use crate::{feeds::game::Apps, support::folder};
use bevy_quorum::prelude::*;
use std::process::Command;

const UNIT: &str = include_str!("../../../../../examples/host/quorum-host.service");
const INSTALLED: &str = "/usr/local/bin/quorum-host";

#[test]
fn the_command_line_of_the_unit_saves_rooms() {
    let root = folder(&[("host.toml", b""), ("admin-token", b"open-sesame")]);
    let root = root.path().to_str().unwrap();
    let unit = UNIT.replace("\\\n", "");
    let line = unit.lines().find_map(|line| line.strip_prefix("ExecStart=")?.strip_prefix(INSTALLED)).unwrap();
    // These stand for systemd's folders of configuration, state and credentials.
    let line = ["%E/quorum", "%S", "%d"].iter().fold(line.to_owned(), |line, name| line.replace(name, root));
    let mut command = Command::new(HOST);
    command.args(line.replace("127.0.0.1:9090", ANY_PORT).split_whitespace());
    let host = Running::launch(command, ANY_PORT);
    host.logs(SWEPT);
    let mut apps = Apps::default();
    let ada = apps.enter_saved(Room::open(host.url()));
    apps.save_and_leave(ada, 0..1);
    assert_eq!(host.metric("saved_rooms"), 1);
}

#[test]
#[ignore = "needs `systemd-analyze`"]
fn systemd_has_no_complaint_about_the_unit() {
    let root = folder(&[("quorum-host.service", UNIT.replace(INSTALLED, HOST).as_bytes())]);
    let output = Command::new("systemd-analyze").arg("verify").arg(root.path().join("quorum-host.service")).output();
    let output = output.unwrap();
    let complaints = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && !complaints.contains("quorum-host"), "{complaints}");
}
