//! `--saves FOLDER`, and its limits.

use super::program::{Running, command};
use crate::{
    feeds::game::{Apps, Put},
    support::folder,
};
use bevy_quorum::{
    prelude::*,
    saved::{SaveStatus, SavingError},
};
use std::{
    fs::{self, File},
    path::Path,
    time::{Duration, SystemTime},
};

#[test]
fn a_room_and_its_picture_outlast_its_player_and_its_host() {
    let folder = folder(&[]);
    let flags = ["--saves", &format!("{}/new", folder.path().display())];
    let mut host = Running::start(&flags);
    let mut apps = Apps::default();
    let ada = apps.enter_saved(Room::open(host.url()));
    let picture = apps.room(ada).add_blob(vec![7; 3_000_000], "png").unwrap();
    apps.room(ada).propose(&Put(0, Some(picture.clone()))).unwrap();
    let link = apps.save_and_leave(ada, 1..500);
    let bytes = host.metric("saved_bytes");
    host.restart(&flags);
    assert_eq!([host.metric("saved_rooms"), host.metric("saved_bytes")], [1, bytes]);

    let bob = apps.enter_saved(Room::join(&link));
    apps.until("the picture", |apps| apps.room(bob).has_blob(&picture));
    host.kill();
    apps.put(bob, 500..501);
    apps.shows(bob, SaveStatus::Failed(SavingError::Unreachable));
    fs::remove_dir_all(flags[1]).unwrap();
    host.restart(&flags);
    apps.save_and_leave(bob, 501..502);

    let cleo = apps.enter_saved(Room::join(link));
    apps.sees(cleo, 0..502);
    apps.until("the picture", |apps| apps.room(cleo).has_blob(&picture));
}

#[test]
fn each_limit_refuses_clearly_and_evicts_nothing() {
    let folder = folder(&[("token", b"open sesame\n")]);
    let saves = format!("--saves={}", folder.path().display());
    let mut host = Running::start(&[&saves]);
    let mut apps = Apps::default();
    let ada = apps.enter_saved(Room::open(host.url()));
    let link = apps.save_and_leave(ada, 0..3);
    let limits = [
        ("--saves-bytes=4096", SavingError::HostFull),
        ("--saves-room-bytes=1", SavingError::RoomFull),
        ("--saves-bytes-per-day=1", SavingError::DailyLimit),
        ("--saves-rooms-per-day=0", SavingError::DailyLimit),
        (&format!("--saves-token-file={}/token", folder.path().display()), SavingError::NeedsToken),
    ];
    for (limit, error) in limits {
        host.restart(&[&saves, limit]);
        let stranger = apps.enter_saved(Room::open(host.url()));
        apps.shows(stranger, SaveStatus::Failed(error));
        if error == SavingError::NeedsToken {
            apps.room(stranger).set_saving_token("open sesame").unwrap();
            apps.shows(stranger, SaveStatus::Saved);
        }
        apps.exit(stranger);
    }
    let bob = apps.enter_saved(Room::join(link));
    apps.save_and_leave(bob, 3..4);
}

#[test]
fn the_first_server_that_saves_is_used() {
    let folder = folder(&[]);
    let hosts = [Running::start(&[]), Running::start(&["--saves", folder.path().to_str().unwrap()])];
    let mut apps = Apps::default();
    let ada = apps.enter_saved(Room::open(hosts[0].url()));
    apps.shows(ada, SaveStatus::Unavailable);
    apps.room(ada).invite_at(&hosts[1].url()).unwrap();
    apps.shows(ada, SaveStatus::Saved);
}

/// Writes a file that has the name of a head.
fn add_room(folder: &Path, number: u64, idle_days: u64) {
    let index = folder.join(format!("{number:064x}/index"));
    fs::create_dir_all(&index).unwrap();
    let head = File::create(index.join(format!("head-{number:032x}"))).unwrap();
    head.set_len(500).unwrap();
    head.set_modified(SystemTime::now() - Duration::from_hours(24 * idle_days)).unwrap();
}

#[test]
fn rooms_expire_as_the_config_file_says_and_other_files_stay() {
    let folder = folder(&[("notes/mine.txt", b"mine")]);
    let config = folder.path().join("host.toml");
    fs::write(&config, format!("rooms = 5\nsaves = '{}'\nsaves_days = 30", folder.path().display())).unwrap();
    [1, 29, 31].into_iter().for_each(|days| add_room(folder.path(), days, days));
    let host = Running::start(&["--config", config.to_str().unwrap()]);
    assert_eq!([1, 29, 31].map(|it| folder.path().join(format!("{it:064x}")).exists()), [true, true, false]);
    assert!(host.metric("saved_rooms") == 2 && folder.path().join("notes/mine.txt").exists());
}

#[test]
fn wrong_settings_say_what_to_do() {
    let folder = folder(&[("empty", b"\n"), ("host.toml", b"rooms = 5\nsaves_dayz = 3")]);
    let cases = [
        ("--saves-days 3", "need --saves"),
        ("--saves empty", "can't save rooms in empty"),
        ("--saves gs://bucket", "neither a folder nor"),
        ("--saves s3://bucket", "set AWS_ACCESS_KEY_ID"),
        ("--saves . --saves-token-file empty", "it is empty"),
        ("--config host.toml", "line 2: unknown field `saves_dayz`"),
    ];
    // Even if the check for credentials were broken, the host would ask only this socket.
    let socket = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let endpoint = format!("http://{}", socket.local_addr().unwrap());
    for (flags, expected) in cases {
        let mut command = command(&Vec::from_iter(flags.split(' ')));
        command.env_clear().envs(["AWS_ENDPOINT", "AWS_METADATA_ENDPOINT"].map(|name| (name, &endpoint)));
        let output = command.current_dir(folder.path()).output().unwrap();
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.code() == Some(2) && error.contains(expected), "{flags}: {error}");
    }
}

#[test]
#[ignore = "long"]
fn a_hundred_thousand_sleeping_rooms_take_no_memory() {
    // Deleting that many folders from a disk takes minutes.
    let folder = tempfile::tempdir_in("/dev/shm").unwrap();
    let flags = ["--saves", folder.path().to_str().unwrap()];
    let empty = Running::start(&flags).peak_memory();
    (0..100_000).for_each(|number| add_room(folder.path(), number, 10));
    let host = Running::start(&flags);
    println!("{empty} kB without rooms, and {} kB with them", host.peak_memory());
    assert!(host.metric("saved_rooms") == 100_000 && host.peak_memory() < empty + 5_000);
}
