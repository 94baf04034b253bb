//! Completed writes survive a kill at any moment, and two programs can't open the same room.

use crate::rooms::{Diary, identity, poll_until, wait_for};
use bevy_quorum::{
    raft::{Durable, Term, WriteId},
    storage::{DiskStorage, StorageError},
};
use std::{
    env,
    io::{BufRead, BufReader, Write},
    path::{Path, PathBuf},
    process::{Child, ChildStdout, Command, Stdio},
};

const DIR: &str = "BEVY_QUORUM_TEST_DIR";
const ROUNDS: u64 = 24;
/// The number of writes that the child keeps in flight, so that a kill hits some in every state.
const IN_FLIGHT: u64 = 6;

/// A child process that ends with its test.
struct ChildGuard(Child);

impl ChildGuard {
    fn kill(&mut self) {
        self.0.kill().unwrap();
        self.0.wait().unwrap();
    }
}

impl Drop for ChildGuard {
    fn drop(&mut self) {
        let _ = self.0.kill().and_then(|()| self.0.wait());
    }
}

/// Starts this test program again to run only the test `name` on the store in `dir`.
fn child(name: &str, dir: &Path) -> (ChildGuard, BufReader<ChildStdout>) {
    spawn(Command::new(env::current_exe().unwrap()), name, dir)
}

fn spawn(mut program: Command, name: &str, dir: &Path) -> (ChildGuard, BufReader<ChildStdout>) {
    let mut child = program
        .args(["--exact", &format!("storage::kill::{name}"), "--nocapture", "--test-threads=1"])
        .env(DIR, dir)
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let output = BufReader::new(child.stdout.take().unwrap());
    (ChildGuard(child), output)
}

/// Returns the folder for a child process, or `None` in the parent.
fn child_dir() -> Option<PathBuf> {
    env::var_os(DIR).map(PathBuf::from)
}

/// Reports `number` to the parent, on its own line of standard output.
fn report(number: u64) {
    let mut output = std::io::stdout().lock();
    output.write_all(format!("\nreached {number}\n").as_bytes()).unwrap();
    output.flush().unwrap();
}

/// Returns the numbers that a child reports.
fn reported(output: BufReader<ChildStdout>) -> impl Iterator<Item = u64> {
    let lines = output.lines().map_while(Result::ok);
    lines.filter_map(|line| line.strip_prefix("reached ")?.parse().ok())
}

#[test]
fn child_that_writes_until_it_is_killed() {
    let Some(dir) = child_dir() else { return };
    let mut opened = DiskStorage::open(&dir).unwrap();
    let (durable, mut diary) = Diary::after(opened.durable.ballot.term.0);
    assert_eq!(opened.durable, durable);
    let mut done = WriteId(diary.written);
    loop {
        let (id, write) = diary.next();
        opened.storage.submit(id, write);
        let due = WriteId(id.0.saturating_sub(IN_FLIGHT));
        if due > done {
            done = wait_for(&mut *opened.storage, due);
            report(done.0);
        }
    }
}

#[test]
fn completed_writes_survive_a_kill_at_any_moment() {
    if child_dir().is_some() {
        return;
    }
    let dir = tempfile::tempdir().unwrap();
    drop(DiskStorage::create(dir.path(), &identity(), &Durable::default()).unwrap());
    let mut previous = 0;
    for round in 1..=ROUNDS {
        let (mut child, output) = child("child_that_writes_until_it_is_killed", dir.path());
        let mut reports = reported(output);
        // The number of reports before the kill varies between rounds, but is the same in every run.
        let count = 1 + (round * 0x9e37_79b9) % 97;
        let last_before_kill = reports.by_ref().take(usize::try_from(count).unwrap()).last().unwrap();
        child.kill();
        let last_reported = reports.last().unwrap_or(last_before_kill);

        let durable = DiskStorage::open(dir.path()).unwrap().durable;
        let Term(written) = durable.ballot.term;
        assert!(written >= last_reported, "round {round}: {last_reported} reported, {written} stored");
        assert_eq!(durable, Diary::after(written).0, "round {round}");
        assert!(written > previous, "round {round} wrote nothing");
        previous = written;
    }
}

#[test]
fn child_that_opens_a_room_and_waits() {
    let Some(dir) = child_dir() else { return };
    let _opened = DiskStorage::open(&dir).unwrap();
    report(1);
    loop {
        std::thread::park();
    }
}

#[test]
fn a_room_is_locked_until_the_program_that_opened_it_ends() {
    if child_dir().is_some() {
        return;
    }
    let dir = tempfile::tempdir().unwrap();
    drop(DiskStorage::create(dir.path(), &identity(), &Durable::default()).unwrap());
    let (mut child, output) = child("child_that_opens_a_room_and_waits", dir.path());
    assert_eq!(reported(output).next(), Some(1));

    let refused = DiskStorage::open(dir.path()).unwrap_err();
    assert!(matches!(refused, StorageError::InUse { .. }), "{refused}");
    assert!(refused.to_string().contains("another program"), "{refused}");
    let occupied = DiskStorage::create(dir.path(), &identity(), &Durable::default());
    assert!(matches!(occupied, Err(StorageError::InUse { .. })));

    child.kill();
    DiskStorage::open(dir.path()).unwrap();
}

#[test]
fn an_interrupted_creation_leaves_no_room() {
    let dir = tempfile::tempdir().unwrap();
    std::fs::write(dir.path().join("room.redb.new"), b"the beginning of a room").unwrap();
    assert!(!DiskStorage::exists(dir.path()));
    assert!(matches!(DiskStorage::open(dir.path()), Err(StorageError::NotFound { .. })));
    drop(DiskStorage::create(dir.path(), &identity(), &Durable::default()).unwrap());
    assert!(DiskStorage::exists(dir.path()));
}

#[test]
fn child_that_writes_until_the_disk_is_full() {
    let Some(dir) = child_dir() else { return };
    let mut storage = DiskStorage::open(&dir).unwrap().storage;
    let mut diary = Diary::default();
    let mut done = WriteId(0);
    let failure = loop {
        let (id, write) = diary.next();
        storage.submit(id, write);
        match poll_until(&mut *storage, id) {
            Ok(id) => done = id,
            Err(failure) => break failure,
        }
    };
    assert!(matches!(failure, StorageError::Io { .. } | StorageError::Full { .. }), "{failure}");
    storage.submit(diary.next().0, bevy_quorum::raft::Write::default());
    assert!(storage.poll().is_err(), "the store keeps failing");
    report(done.0);
}

#[cfg(unix)]
#[test]
fn completed_writes_survive_a_full_disk() {
    if child_dir().is_some() {
        return;
    }
    let dir = tempfile::tempdir().unwrap();
    drop(DiskStorage::create(dir.path(), &identity(), &Durable::default()).unwrap());
    let mut shell = Command::new("sh");
    // Limits files to 1,000 blocks of 512 bytes, which isn't enough for all writes. The trap turns the signal for
    // exceeding the limit into an error.
    shell.args(["-c", "trap '' XFSZ; ulimit -f 1000; exec \"$0\" \"$@\""]).arg(env::current_exe().unwrap());
    let (mut child, output) = spawn(shell, "child_that_writes_until_the_disk_is_full", dir.path());
    let done = reported(output).last().unwrap();
    assert!(child.0.wait().unwrap().success());

    let durable = DiskStorage::open(dir.path()).unwrap().durable;
    let Term(written) = durable.ballot.term;
    assert!(done > 0 && written >= done, "{done} reported, {written} stored");
    assert_eq!(durable, Diary::after(written).0);
}
