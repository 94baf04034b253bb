//! Tests kept rooms and programs that can't start.

use super::program::{Host, Player};
use bevy_quorum::{raft::Permission, wire::Invitation};
use libtest_mimic::Trial;
use serde_json::{Value, json};
use std::path::Path;

pub fn all() -> Vec<Trial> {
    let case = |name: &str, run: fn()| {
        Trial::test(name, move || {
            run();
            Ok(())
        })
    };
    vec![
        case("a_room_survives_its_players_and_the_hosts_restart", a_room_survives_its_players_and_the_hosts_restart),
        case("a_room_survives_the_kill_of_either_player", a_room_survives_the_kill_of_either_player),
        case(
            "a_picture_survives_its_author_and_the_hosts_restart",
            a_picture_survives_its_author_and_the_hosts_restart,
        ),
        case("a_store_in_use_can_not_be_kept", a_store_in_use_can_not_be_kept),
        case("invalid_settings_end_the_host_with_one_line", invalid_settings_end_the_host_with_one_line),
        case("a_terminated_host_exits_with_success", a_terminated_host_exits_with_success),
    ]
}

fn start_keeping(data: &Path, link: &str) -> Host {
    Host::start_keeping(link, &["--data", data.to_str().unwrap()])
}

fn is_alone(health: &Value) -> bool {
    health["kept"][0]["voters"] == 1 && health["kept"][0]["leads"] == true
}

fn a_room_survives_its_players_and_the_hosts_restart() {
    let root = tempfile::tempdir().unwrap();
    let folder = |name: &str| root.path().join(name);
    let rendezvous = Host::start(&[]);
    let mut ada = Player::start(&folder("ada"), &format!("ws://{}", rendezvous.address()));
    let link = ada.link();
    let bob = Player::start(&folder("bob"), &link);
    let data = folder("kept");
    let keeping = start_keeping(&data, &link);
    ada.wait("three voters", |status| status["voters"] == 3);
    ada.draw(500);
    let drawn = bob.wait("all numbers", |status| status["count"] == 500);
    ada.wait("everything settled", |status| status["pending"] == 0);
    ada.leave();
    bob.leave();
    keeping.wait_for_health("the host to be alone", is_alone);
    keeping.0.kill();
    let keeping = start_keeping(&data, &link);
    keeping.wait_for_health("the host to be alone again", is_alone);

    // Both players return with empty stores.
    let mut ada = Player::start(&folder("new ada"), &link);
    let bob = Player::start(&folder("new bob"), &link);
    let back = ada.wait("all numbers", |status| status["count"] == 500);
    assert_eq!(back["digest"], drawn["digest"]);
    ada.wait("three voters", |status| status["voters"] == 3);
    ada.draw(100);
    bob.wait("more numbers", |status| status["count"] == 600);
    assert_eq!(keeping.0.terminate().0, Some(0));
    ada.wait("two voters", |status| status["voters"] == 2);
}

fn a_room_survives_the_kill_of_either_player() {
    let root = tempfile::tempdir().unwrap();
    let folder = |name: &str| root.path().join(name);
    let rendezvous = Host::start(&[]);
    let mut ada = Player::start(&folder("ada"), &format!("ws://{}", rendezvous.address()));
    let link = ada.link();
    let _keeping = start_keeping(&folder("kept"), &link);
    let mut bob = Player::start(&folder("bob"), &link);
    for player in [&ada, &bob] {
        player.wait("three voters", |status| status["voters"] == 3);
    }
    ada.draw(50);
    bob.wait("all numbers", |status| status["count"] == 50);
    ada.kill();
    bob.draw(50);
    bob.wait("his own numbers", |status| status["count"] == 100 && status["pending"] == 0);
    let mut ada = Player::start(&folder("ada"), &link);
    ada.wait("three voters and all numbers", |status| status["voters"] == 3 && status["count"] == 100);
    bob.kill();
    ada.draw(50);
    ada.wait("her own numbers", |status| status["count"] == 150 && status["pending"] == 0);
}

fn a_picture_survives_its_author_and_the_hosts_restart() {
    const BYTES: usize = 3_000_000;
    let root = tempfile::tempdir().unwrap();
    let folder = |name: &str| root.path().join(name);
    let rendezvous = Host::start(&[]);
    let mut ada = Player::start(&folder("ada"), &format!("ws://{}", rendezvous.address()));
    let link = ada.link();
    let data = folder("kept");
    let keeping = start_keeping(&data, &link);
    ada.wait("two voters", |status| status["voters"] == 2);
    ada.hang(BYTES);
    let hung = ada.wait("her picture", |status| status["pictures"] == json!([BYTES]) && status["pending"] == 0);
    let has_picture = |health: &Value| {
        let room = &health["kept"][0];
        room["commit"].as_u64() >= hung["commit"].as_u64() && room["downloads"] == 0
    };
    keeping.wait_for_health("the picture", has_picture);
    ada.leave();
    keeping.wait_for_health("the host to be alone", is_alone);
    assert_eq!(keeping.0.terminate().0, Some(0));
    let keeping = start_keeping(&data, &link);
    keeping.wait_for_health("the host to be alone again", is_alone);

    let bob = Player::start(&folder("bob"), &link);
    bob.wait("the picture", |status| status["pictures"] == json!([BYTES]));
}

fn a_store_in_use_can_not_be_kept() {
    let data = tempfile::tempdir().unwrap();
    let link = Invitation::new(["ws://127.0.0.1:9"], Permission::Editor).unwrap().to_string();
    let first = start_keeping(data.path(), &link);
    first.address();
    first.wait_for_health("a waiting room", |health| health["kept"][0]["state"] == "joining");
    let file = data.path().join("links");
    std::fs::write(&file, &link).unwrap();
    let flags = ["--keep", file.to_str().unwrap(), "--data", data.path().to_str().unwrap()];
    let (code, errors) = Host::start(&flags).0.wait_for_exit();
    assert_eq!(code, Some(1));
    assert!(errors.contains("another program has the room"), "{errors}");
    assert_eq!(first.0.terminate().0, Some(0));
}

fn invalid_settings_end_the_host_with_one_line() {
    let folder = tempfile::tempdir().unwrap();
    let config = folder.path().join("host.toml");
    std::fs::write(&config, "\nkeeps = []\n").unwrap();
    let config = config.to_str().unwrap();
    for (flags, code, part) in [
        (["--keep", "no/such/file"], 1, "--keep takes a file"),
        (["--pages", "no/such/folder"], 1, "cargo xtask web"),
        (["--config", config], 2, "line 2"),
        (["--rooms", "0"], 2, "a limit of 0"),
        (["--turn", "turn:a"], 2, "turn-secret-file"),
    ] {
        let (exit_code, errors) = Host::start(&flags).0.wait_for_exit();
        assert_eq!((exit_code, errors.lines().count()), (Some(code), 1), "{errors}");
        assert!(errors.contains(part), "{errors}");
    }
}

fn a_terminated_host_exits_with_success() {
    let host = Host::start(&[]);
    host.address();
    let (code, errors) = host.0.terminate();
    assert_eq!(code, Some(0), "{errors}");
}
