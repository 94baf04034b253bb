//! An operator's bad days end well: restores, a full disk, a wrong clock. So does a member's sleep.

use super::{
    gateway::Fault,
    program::{Running, wait_for},
    store::{Backup, Store},
};
use crate::feeds::game::Apps;
use bevy_quorum::{
    prelude::*,
    saved::{SaveStatus, SavingError},
};
use std::time::{Duration, Instant, SystemTime};

const LESSONS: u32 = 34;
/// The players have no WebRTC either, so they learn of each other only through what they save.
const NO_RELAY: &str = "--relay-connections=0";

fn enter(apps: &mut Apps, store: &Store, who: &str, room: Room) -> usize {
    apps.enter_saved(room.store(store.scratch.path().join(who)))
}

fn restore(store: &Store, host: &mut Running, backup: &Backup) {
    host.kill();
    store.replace_with(backup);
    store.restart(host, &[]);
}

fn a_backup_of_every_lesson_opens_the_last_one(store: &Store) {
    let mut host = store.host(&[]);
    let mut apps = Apps::default();
    let mut backup = Backup::new();
    let teacher = enter(&mut apps, store, "teacher", Room::open(host.url()));
    let viewing =
        apps.room(teacher).invitation().unwrap().clone().with_permission(Permission::Viewer).unwrap().to_string();
    let link = apps.save_and_leave(teacher, 0..10);
    for lesson in 1..=LESSONS {
        store.back_up(&mut backup);
        let teacher = enter(&mut apps, store, "teacher", Room::join(&link));
        apps.save_and_leave(teacher, 10 * lesson..10 * (lesson + 1));
    }
    store.back_up(&mut backup);
    assert!(backup.keys().filter(|path| path.as_ref().contains("/head-")).count() > LESSONS as usize);
    restore(store, &mut host, &backup);

    let end = 10 * (LESSONS + 1);
    let viewer = apps.enter_saved(Room::join(viewing));
    apps.shows(viewer, SaveStatus::Saved);
    apps.sees(viewer, 0..end);
    apps.exit(viewer);
    let newcomer = apps.enter_saved(Room::join(&link));
    apps.save_and_leave(newcomer, end..end + 1);
    let teacher = enter(&mut apps, store, "teacher", Room::join(&link));
    apps.save_and_leave(teacher, end + 1..end + 2);
    wait_for("the right count", || host.totals() == store.totals());
}

#[test]
#[ignore = "long"]
fn a_backup_of_every_lesson_is_restored_into_a_folder() {
    a_backup_of_every_lesson_opens_the_last_one(&Store::folder());
}

#[test]
#[ignore = "needs the S3 server of `.ci/saves`"]
fn a_backup_of_every_lesson_is_restored_into_s3() {
    a_backup_of_every_lesson_opens_the_last_one(&Store::s3());
}

fn a_removal_holds_again_when_the_owner_has_returned(store: &Store) {
    let mut host = store.host(&[]);
    let mut apps = Apps::default();
    let owner = enter(&mut apps, store, "owner", Room::open(host.url()));
    let old_link = apps.invitation(owner);
    let absent = enter(&mut apps, store, "absent", Room::join(&old_link));
    let removed = enter(&mut apps, store, "removed", Room::join(&old_link));
    let removed_node = apps.room(removed).status().node.unwrap();
    apps.save_and_leave(absent, 0..1);
    apps.save_and_leave(removed, 1..2);
    apps.shows(owner, SaveStatus::Saved);
    let mut backup = Backup::new();
    store.back_up(&mut backup);
    apps.room(owner).remove(removed_node).unwrap();
    apps.until("a new link", |apps| apps.invitation(owner) != old_link);
    let new_link = apps.save_and_leave(owner, 2..3);
    restore(store, &mut host, &backup);

    let owner = apps.enter_saved(Room::resume(store.scratch.path().join("owner")));
    apps.save_and_leave(owner, 3..4);
    let absent = enter(&mut apps, store, "absent", Room::join(&old_link));
    apps.sees(absent, 0..4);
    apps.save_and_leave(absent, 4..5);
    let removed = enter(&mut apps, store, "removed", Room::join(&old_link));
    apps.put(removed, 99..100);
    apps.shows(removed, SaveStatus::Failed(SavingError::Renewed));
    assert_eq!(apps.numbers(removed), [0, 1, 99]);
    apps.exit(removed);
    let newcomer = apps.enter_saved(Room::join(new_link));
    apps.shows(newcomer, SaveStatus::Saved);
    apps.sees(newcomer, 0..5);
}

#[test]
fn a_backup_from_before_a_removal_is_restored_into_a_folder() {
    a_removal_holds_again_when_the_owner_has_returned(&Store::folder());
}

#[test]
#[ignore = "needs the S3 server of `.ci/saves`"]
fn a_backup_from_before_a_removal_is_restored_into_s3() {
    a_removal_holds_again_when_the_owner_has_returned(&Store::s3());
}

/// The host has to admit exactly as many new rooms as there are `pupils`.
fn a_class_saves_once_there_is_space(host: &Running, pupils: u64, make_space: impl FnOnce()) {
    host.becomes_degraded();
    let mut apps = Apps::default();
    let class = Vec::from_iter((0..pupils).map(|_| apps.enter_saved(Room::open(host.url()))));
    class.iter().for_each(|pupil| apps.put(*pupil, 0..1));
    class.iter().for_each(|pupil| apps.shows(*pupil, SaveStatus::Failed(SavingError::Storage)));
    apps.until("retries", |_| host.metric("saves_refused_total{reason=\"Storage\"}") >= 4 * pupils);
    assert_eq!(host.totals(), [0, 0]);
    host.becomes_degraded();

    make_space();
    let freed_at = Instant::now();
    class.iter().for_each(|pupil| apps.shows(*pupil, SaveStatus::Saved));
    println!("{pupils} pupils have saved after {:?}", freed_at.elapsed());
    host.becomes_healthy();
    assert_eq!(host.metric("saved_rooms"), pupils);
    assert_eq!(host.metric("saves_refused_total"), host.metric("saves_refused_total{reason=\"Storage\"}"));
    let latecomer = apps.enter_saved(Room::open(host.url()));
    apps.shows(latecomer, SaveStatus::Failed(SavingError::DailyLimit));
}

fn a_bucket_is_full_while_a_class_starts(store: &Store, pupils: u64) {
    store.set_fault(Fault::FullAfter(0));
    let host = store.host(&[&format!("--saves-rooms-per-day={pupils}")]);
    a_class_saves_once_there_is_space(&host, pupils, || store.set_fault(Fault::None));
    wait_for("the right count", || host.totals() == store.totals());
}

#[test]
fn a_bucket_is_full_while_three_pupils_start() {
    a_bucket_is_full_while_a_class_starts(&Store::mock_bucket(), 3);
}

#[test]
fn a_write_that_seemed_to_fail_is_counted() {
    let store = Store::mock_bucket();
    store.set_fault(Fault::DisownsWrites);
    let host = store.host(&[]);
    let mut apps = Apps::default();
    let ada = apps.enter_saved(Room::open(host.url()));
    apps.put(ada, 0..1);
    apps.shows(ada, SaveStatus::Failed(SavingError::Storage));
    store.set_fault(Fault::None);
    apps.shows(ada, SaveStatus::Saved);
    wait_for("the right count", || host.totals() == store.totals());
}

#[test]
fn a_write_that_seemed_to_fail_is_counted_although_nobody_repeats_it() {
    let store = Store::mock_bucket();
    let host = store.host(&[]);
    host.logs("swept the saved rooms");
    store.set_fault(Fault::DisownsWrites);
    let mut apps = Apps::default();
    let ada = apps.enter_saved(Room::open(host.url()));
    apps.put(ada, 0..1);
    apps.shows(ada, SaveStatus::Failed(SavingError::Storage));
    // The app's last attempts mustn't reach the bucket.
    store.set_fault(Fault::Down);
    apps.exit(ada);
    store.set_fault(Fault::None);
    assert_eq!(store.totals()[0], 1);
    host.becomes_healthy();
    wait_for("the right count", || host.totals() == store.totals());
}

#[test]
#[ignore = "needs the S3 server of `.ci/saves`"]
fn s3_is_full_while_a_class_starts() {
    a_bucket_is_full_while_a_class_starts(&Store::s3(), 40);
}

#[test]
#[cfg(target_os = "linux")]
#[ignore = "long, and needs a mount namespace"]
fn a_disk_is_full_while_a_class_starts() {
    use super::program::{ANY_PORT, HOST};

    let disk = tempfile::tempdir().unwrap();
    let script = r#"mount -t tmpfs -o size=4m tmpfs "$0" && ! cat /dev/zero >"$0/filler" && exec "$@""#;
    let mut command = std::process::Command::new("unshare");
    command.args(["--map-root-user", "--mount", "sh", "-c", script]).arg(disk.path());
    command.args([HOST, "--saves-rooms-per-day=40", "--saves"]).arg(disk.path().join("saves"));
    let host = Running::launch(command, ANY_PORT);
    let filler = format!("/proc/{}/root{}/filler", host.id(), disk.path().display());
    a_class_saves_once_there_is_space(&host, 40, || std::fs::remove_file(filler).unwrap());
}

/// `start_wrongly` replaces the host with one to which all rooms look expired.
fn a_wrong_clock_deletes_nothing(store: &Store, start_wrongly: impl Fn(&mut Running)) {
    let mut host = store.host(&[]);
    let mut apps = Apps::default();
    let ada = apps.enter_saved(Room::open(host.url()));
    let link = apps.save_and_leave(ada, 0..3);
    for _ in 0..3 {
        start_wrongly(&mut host);
        host.logs("check this machine's clock");
        assert_eq!([host.metric("saved_rooms"), host.metric("saves_expiring_rooms")], [1, 1]);
    }
    let bob = apps.enter_saved(Room::join(link));
    apps.save_and_leave(bob, 3..4);
    store.gateway.iter().for_each(|_| store.set_fault(Fault::None));
    store.restart(&mut host, &[]);
    assert_eq!([host.metric("saved_rooms"), host.metric("saves_expiring_rooms")], [1, 0]);
}

#[test]
fn a_folder_has_dates_from_last_year() {
    let store = Store::folder();
    let last_year = SystemTime::now() - Duration::from_hours(24 * 365);
    a_wrong_clock_deletes_nothing(&store, |host| {
        host.kill();
        for (path, _) in store.files() {
            let file = std::fs::File::options().write(true).open(format!("{}/{path}", store.place));
            file.unwrap().set_modified(last_year).unwrap();
        }
        store.restart(host, &[]);
    });
}

#[test]
#[cfg(target_os = "linux")]
#[ignore = "needs `faketime`"]
fn a_host_starts_with_a_clock_from_next_year() {
    let store = Store::folder();
    // The program `faketime` would keep the host as its child, where killing doesn't reach it.
    let library = std::process::Command::new("faketime").args(["-m", "now", "printenv", "LD_PRELOAD"]).output();
    let library = String::from_utf8(library.unwrap().stdout).unwrap();
    a_wrong_clock_deletes_nothing(&store, |host| {
        host.kill();
        let mut command = store.command(&[]);
        command.envs([("LD_PRELOAD", library.trim()), ("FAKETIME", "+365d")]);
        command.envs([("NO_FAKE_STAT", "1"), ("DONT_FAKE_MONOTONIC", "1")]);
        *host = Running::launch(command, &host.address);
        host.logs(super::program::SWEPT);
    });
}

#[test]
#[ignore = "needs the S3 server of `.ci/saves`"]
fn s3_has_dates_from_the_last_century() {
    let store = Store::s3();
    a_wrong_clock_deletes_nothing(&store, |host| {
        store.set_fault(Fault::WrongClock);
        store.restart(host, &[]);
    });
}

fn an_idle_member_sees_what_another_has_saved(store: &Store) {
    let host = store.host(&[NO_RELAY]);
    let mut apps = Apps::default();
    let tutor = apps.enter_saved(Room::open(host.url()));
    apps.shows(tutor, SaveStatus::Saved);
    let pupil = apps.enter_saved(Room::join(apps.invitation(tutor)));
    apps.put(pupil, 0..3);
    apps.sees(pupil, 0..3);
    apps.shows(pupil, SaveStatus::Saved);
    let saved_at = Instant::now();
    apps.sees(tutor, 0..3);
    println!("the idle member has seen the work after {:?}", saved_at.elapsed());
    assert_eq!(apps.room(tutor).status().peers, []);
}

#[test]
fn an_idle_member_sees_work_in_a_folder() {
    an_idle_member_sees_what_another_has_saved(&Store::folder());
}

#[test]
#[ignore = "needs the S3 server of `.ci/saves`"]
fn an_idle_member_sees_work_in_s3() {
    an_idle_member_sees_what_another_has_saved(&Store::s3());
}

#[cfg(unix)]
mod sleep {
    use super::*;
    use std::{
        io::{BufRead, BufReader},
        process::{Child, Command, Stdio},
    };

    /// Makes the test below play the tutor instead, at this host.
    const VARIABLE: &str = "TUTOR_AT";
    const TEST: &str = "saves::bad_days::sleep::a_woken_member_sees_work_in_a_folder";

    /// A process that is killed when it is dropped.
    struct Tutor(Child);

    impl Tutor {
        fn signal(&self, signal: &str) {
            let command = format!("kill -{signal} {}", self.0.id());
            assert!(Command::new("sh").args(["-c", &command]).status().unwrap().success());
        }
    }

    impl Drop for Tutor {
        fn drop(&mut self) {
            let _ = self.0.kill();
            let _ = self.0.wait();
        }
    }

    fn play_tutor(host: String) {
        let mut apps = Apps::default();
        let tutor = apps.enter_saved(Room::open(host));
        apps.shows(tutor, SaveStatus::Saved);
        println!("link: {}", apps.invitation(tutor));
        apps.sees(tutor, 0..3);
        println!("has seen the work");
    }

    fn a_woken_member_sees_what_another_has_saved(store: &Store) {
        let host = store.host(&[]);
        let mut command = Command::new(std::env::current_exe().unwrap());
        command.args(["--exact", TEST, "--nocapture"]).env(VARIABLE, host.url()).stdout(Stdio::piped());
        let mut tutor = Tutor(command.spawn().unwrap());
        // The tutor's own deadlines end these lines.
        let mut lines = BufReader::new(tutor.0.stdout.take().unwrap()).lines().map_while(Result::ok);
        let link = lines.find_map(|line| Some(line.split_once("link: ")?.1.to_owned())).unwrap();
        tutor.signal("STOP");
        let mut apps = Apps::default();
        let pupil = apps.enter_saved(Room::join(link));
        apps.save_and_leave(pupil, 0..3);
        tutor.signal("CONT");
        let woken_at = Instant::now();
        assert!(lines.any(|line| line == "has seen the work"));
        println!("the woken member has seen the work after {:?}", woken_at.elapsed());
    }

    #[test]
    fn a_woken_member_sees_work_in_a_folder() {
        match std::env::var(VARIABLE) {
            Ok(host) => play_tutor(host),
            Err(_) => a_woken_member_sees_what_another_has_saved(&Store::folder()),
        }
    }

    #[test]
    #[ignore = "needs the S3 server of `.ci/saves`"]
    fn a_woken_member_sees_work_in_s3() {
        a_woken_member_sees_what_another_has_saved(&Store::s3());
    }
}
