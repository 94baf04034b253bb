//! `--saves FOLDER`, and its limits.

#[cfg(target_os = "linux")]
use super::program::{ANY_PORT, HOST, SWEPT};
use super::program::{Running, command};
use crate::{
    feeds::game::{Apps, Put},
    support::folder,
};
use base64::{Engine, prelude::BASE64_STANDARD};
use bevy_quorum::{
    prelude::*,
    saved::{SaveStatus, SavingError},
};
use sha1::{Digest, Sha1};
use std::{
    fs::{self, File},
    path::Path,
    time::{Duration, Instant, SystemTime},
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
        assert!(host.metric(&format!("saves_refused_total{{reason=\"{error:?}\"}}")) > 0);
        host.logs(limit.split_once('=').unwrap().0);
        assert_eq!(host.health().0 == "degraded", error == SavingError::HostFull);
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
    let mut host = Running::start(&["--config", config.to_str().unwrap()]);
    let warnings = |host: &Running| [1, 29, 31].map(|it| host.lines_with(&format!("room {it:064x} seems unused")));
    assert_eq!(warnings(&host), [0, 0, 1]);
    assert_eq!([host.metric("saved_rooms"), host.metric("saves_expiring_rooms")], [3, 1]);

    host.kill();
    add_running_time(folder.path(), 14);
    host.restart(&["--config", config.to_str().unwrap()]);
    assert_eq!([1, 29, 31].map(|it| folder.path().join(format!("{it:064x}")).exists()), [true, true, false]);
    assert!(host.metric("saved_rooms") == 2 && folder.path().join("notes/mine.txt").exists());
    assert_eq!(host.lines_with(&format!("deleted the saved room {:064x}, because it has expired", 31)), 1);
    assert_eq!(host.metric("saves_deleted_rooms_total{reason=\"Expired\"}"), 1);

    // The operator restores it with its old date.
    add_room(folder.path(), 31, 31);
    host.restart(&["--config", config.to_str().unwrap()]);
    assert_eq!((warnings(&host), host.metric("saved_rooms")), ([0, 0, 1], 3));
}

/// Rewrites the list of expired rooms as if the host had run for that long.
fn add_running_time(folder: &Path, days: u64) {
    let path = folder.join("expiry.txt");
    let text = fs::read_to_string(&path).unwrap();
    let text = text.rsplit_once("check ").unwrap().0.replace("running 0", &format!("running {}", days * 24 * 3_600));
    fs::write(path, format!("{text}check {}\n", BASE64_STANDARD.encode(Sha1::digest(&text)))).unwrap();
}

#[test]
fn the_sweep_deletes_the_half_written_files_of_a_killed_host() {
    let name = format!("{:064x}", 1);
    let half_written = [
        format!("{:064x}/index/head-{:032x}#1", 2, 2),
        format!("{name}/parts/{:032x}#12", 3),
        format!("{:064x}/parts/{:032x}#1", 2, 3),
        "expiry.txt#1".into(),
    ];
    let foreign = ["notes#1", "notes/index/mine#1"];
    let paths = half_written.iter().map(String::as_str).chain(foreign);
    let folder = folder(&Vec::from_iter(paths.map(|path| (path, b"half".as_slice()))));
    add_room(folder.path(), 1, 10);
    let host = Running::start(&["--saves", folder.path().to_str().unwrap()]);
    assert!(half_written.iter().all(|path| !folder.path().join(path).exists()));
    assert!(foreign.iter().all(|path| folder.path().join(path).exists()));
    assert!(!folder.path().join(format!("{:064x}", 2)).exists());
    assert_eq!([host.metric("saved_rooms"), host.metric("saved_bytes")], [1, 4_096]);
}

#[cfg(target_os = "linux")]
fn set_mode(path: &Path, mode: u32) {
    fs::set_permissions(path, std::os::unix::fs::PermissionsExt::from_mode(mode)).unwrap();
}

/// Starts a host that has to respect the rights of files, even if the tests run as root.
#[cfg(target_os = "linux")]
fn start_unprivileged(saves: &Path) -> Running {
    let is_root = std::os::unix::fs::MetadataExt::uid(&fs::metadata("/proc/self").unwrap()) == 0;
    let mut command = std::process::Command::new(if is_root { "setpriv" } else { HOST });
    if is_root {
        command.args(["--bounding-set=-dac_override,-dac_read_search", HOST]);
    }
    command.arg("--saves").arg(saves);
    Running::launch(command, ANY_PORT)
}

#[test]
#[cfg(target_os = "linux")]
fn the_sweep_skips_unreadable_folders() {
    let folder = folder(&[("lost+found/file", b"")]);
    (0..20).for_each(|number| add_room(folder.path(), number, 10));
    let lost = folder.path().join("lost+found");
    set_mode(&lost, 0o000);
    let host = start_unprivileged(folder.path());
    host.logs(SWEPT);
    assert_eq!([host.metric("saved_rooms"), host.metric("saves_storage_failures_total")], [20, 0]);

    let room = folder.path().join(format!("{:064x}", 7));
    set_mode(&room, 0o000);
    let host = start_unprivileged(folder.path());
    host.logs("skipped_rooms=1");
    assert_eq!(host.metric("saved_rooms"), 19);
    [lost, room].iter().for_each(|path| set_mode(path, 0o700));
}

#[test]
#[cfg(target_os = "linux")]
fn a_folder_that_cant_be_created_is_reported_until_it_can() {
    let folder = folder(&[]);
    set_mode(folder.path(), 0o500);
    let host = start_unprivileged(&folder.path().join("saves"));
    host.becomes_degraded();
    host.logs("Permission denied");
    let mut apps = Apps::default();
    let ada = apps.enter_saved(Room::open(host.url()));
    apps.shows(ada, SaveStatus::Failed(SavingError::Storage));
    set_mode(folder.path(), 0o700);
    apps.shows(ada, SaveStatus::Saved);
    host.becomes_healthy();
    host.logs(SWEPT);
    assert_eq!(host.metric("saved_rooms"), 1);
}

#[test]
fn wrong_settings_say_what_to_do() {
    let folder = folder(&[("empty", b"\n"), ("host.toml", b"rooms = 5\nsaves_dayz = 3")]);
    let cases = [
        ("--saves-days 3", "need --saves"),
        ("--saves empty", "can't save rooms in empty"),
        ("--saves gs://bucket", "neither a folder nor"),
        ("--saves s3://bucket", "set AWS_ACCESS_KEY_ID"),
        ("--saves s3://s3.example:9000/bucket", "write `s3://BUCKET`"),
        ("--saves . --saves-admin-token-file host.toml", "needs --admin"),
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
    let began = Instant::now();
    let host = Running::start(&flags);
    println!("{empty} kB without rooms, and {} kB with them after {:?}", host.peak_memory(), began.elapsed());
    assert!(host.metric("saved_rooms") == 100_000 && host.peak_memory() < empty + 5_000);
}
