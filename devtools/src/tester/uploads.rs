//! Sends a native tester's files while they grow. File 0 has the reports, and the others are recordings.

use bevy::{log::warn, tasks::block_on};
use bevy_quorum::inspect::{UploadError, Uploader};
use serde::Serialize;
use std::{
    collections::{BTreeMap, VecDeque},
    io,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError, Weak,
        atomic::{AtomicBool, Ordering},
    },
    thread,
    time::{Duration, Instant},
};

const PART_BYTES: usize = 256 * 1024;
/// A file ends if this much of it is waiting.
const WAITING_BYTES_MAX: usize = 96 * 1024 * 1024;
pub const TEXT_CHARS_MAX: usize = 2_000;
/// The number of reports of each kind.
const REPORTS_MAX: usize = 200;
/// Tunnels count requests, so only these reports are sent at once.
const URGENT: [&str; 4] = ["device", "note", "panic", "failure"];
const INTERVAL: Duration = Duration::from_secs(10);
const FLUSH_CHECK_INTERVAL: Duration = Duration::from_millis(50);
/// How long a game that ends waits for its last bytes to arrive.
const FAREWELL: Duration = Duration::from_secs(3);

pub struct Uploads {
    files: Arc<Mutex<Vec<File>>>,
    counts: Mutex<BTreeMap<&'static str, usize>>,
    started_at: Instant,
    is_stopped: AtomicBool,
    /// How many bytes had been sent when a flush last waited in vain.
    stuck_at: Mutex<Option<usize>>,
    sender: thread::Thread,
}

#[derive(Default)]
struct File {
    sent: usize,
    waiting: VecDeque<u8>,
    is_refused: bool,
}

/// A moment: the length of the latest recording then.
#[derive(Clone, Copy, Serialize)]
pub struct Mark {
    seconds: u64,
    recording: usize,
    bytes: usize,
}

impl Uploads {
    pub fn start(url: &str) -> io::Result<Self> {
        let visit = getrandom::u64().map_err(|error| io::Error::other(error.to_string()))?;
        let (url, files) = (format!("{url}/{visit}"), Arc::new(Mutex::new(vec![File::default()])));
        let while_used = Arc::downgrade(&files);
        let sender = thread::Builder::new().spawn(move || send(Uploader::new(url), &while_used))?.thread().clone();
        Ok(Self {
            files,
            counts: Mutex::default(),
            started_at: Instant::now(),
            is_stopped: false.into(),
            stuck_at: Mutex::default(),
            sender,
        })
    }

    /// Sends nothing more, not even what is waiting.
    pub fn stop(&self) {
        self.is_stopped.store(true, Ordering::SeqCst);
        lock(&self.files).iter_mut().for_each(|file| file.is_refused = true);
    }

    pub fn is_stopped(&self) -> bool {
        self.is_stopped.load(Ordering::SeqCst)
    }

    pub fn add_file(&self) -> usize {
        let mut files = lock(&self.files);
        files.push(File { is_refused: self.is_stopped(), ..File::default() });
        files.len() - 1
    }

    /// Returns whether the file takes these bytes.
    pub fn append(&self, file: usize, bytes: &[u8]) -> bool {
        let file = &mut lock(&self.files)[file];
        let is_taken = !file.is_refused && file.waiting.len() + bytes.len() <= WAITING_BYTES_MAX;
        if is_taken {
            file.waiting.extend(bytes);
        }
        is_taken
    }

    pub fn mark(&self) -> Mark {
        let files = lock(&self.files);
        let (recording, seconds) = (files.len() - 1, self.started_at.elapsed().as_secs());
        Mark { seconds, recording, bytes: files[recording].sent + files[recording].waiting.len() }
    }

    pub fn report(&self, kind: &'static str, text: &str) {
        self.report_at(self.mark(), kind, text);
    }

    pub fn report_at(&self, at: Mark, kind: &'static str, text: &str) {
        if *lock(&self.counts).entry(kind).and_modify(|count| *count += 1).or_default() < REPORTS_MAX {
            let text = String::from_iter(text.chars().take(TEXT_CHARS_MAX));
            self.append(0, format!("{}\n", serde_json::json!({ "kind": kind, "text": text, "at": at })).as_bytes());
            if URGENT.contains(&kind) {
                self.sender.unpark();
            }
        }
    }

    /// Waits a moment for what has been written so far to arrive, unless nothing has since the last such wait.
    pub fn flush(&self) {
        let sent = || Some(lock(&self.files).iter().map(|file| file.sent).sum());
        if *lock(&self.stuck_at) == sent() {
            return;
        }
        let ends = Vec::from_iter(lock(&self.files).iter().map(|file| file.sent + file.waiting.len()));
        let has_arrived =
            || lock(&self.files).iter().zip(&ends).all(|(file, end)| file.is_refused || file.sent >= *end);
        let start = Instant::now();
        while !has_arrived() && start.elapsed() < FAREWELL {
            self.sender.unpark();
            thread::sleep(FLUSH_CHECK_INTERVAL);
        }
        *lock(&self.stuck_at) = sent().filter(|_| !has_arrived());
    }
}

impl Drop for Uploads {
    fn drop(&mut self) {
        self.flush();
    }
}

fn send(mut uploader: Uploader, files: &Weak<Mutex<Vec<File>>>) {
    while let Some(files) = files.upgrade() {
        let (count, mut has_more) = (lock(&files).len(), false);
        for number in 0..count {
            let (offset, part) = match &lock(&files)[number] {
                file if file.is_refused || file.waiting.is_empty() => continue,
                file => (file.sent, Vec::from_iter(file.waiting.iter().copied().take(PART_BYTES))),
            };
            let (length, result) = (part.len(), block_on(uploader.post(&format!("{number}/{offset}"), part)));
            let file = &mut lock(&files)[number];
            match result {
                Ok(()) => {
                    file.sent += file.waiting.drain(..length).len();
                    has_more |= length == PART_BYTES;
                }
                Err(UploadError::Refused(status @ (403 | 409 | 413))) => {
                    let reason = if status == 413 { "it has reached a limit" } else { "this link is for another one" };
                    warn!("the playtest refuses an upload: {reason}");
                    (file.waiting, file.is_refused) = (VecDeque::new(), true);
                }
                Err(_) => {}
            }
        }
        if !has_more {
            thread::park_timeout(INTERVAL);
        }
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::tester::{Tester, endings};
    use bevy::app::{App, AppExit};
    use std::net::TcpListener;

    #[test]
    fn a_failed_exit_is_reported_and_a_silent_collector_is_waited_for_once() {
        let server = TcpListener::bind("127.0.0.1:0").unwrap();
        let uploads = Arc::new(Uploads::start(&format!("http://{}", server.local_addr().unwrap())).unwrap());
        let mut app = App::new();
        app.insert_resource(Tester(uploads.clone())).add_plugins(endings::plugin);
        app.world_mut().write_message(AppExit::from_code(7));
        app.update();
        let reports = String::from_utf8(lock(&uploads.files)[0].waiting.clone().into()).unwrap();
        assert!(reports.contains("ended with error 7"), "{reports}");

        let start = Instant::now();
        uploads.flush();
        assert!(start.elapsed() < FAREWELL);
    }

    #[test]
    fn a_tester_who_has_stopped_sends_nothing() {
        let server = TcpListener::bind("127.0.0.1:0").unwrap();
        let uploads = Uploads::start(&format!("http://{}", server.local_addr().unwrap())).unwrap();
        let earlier = uploads.add_file();
        uploads.stop();
        uploads.report("note", "private");
        assert!(!uploads.append(earlier, b"match") && !uploads.append(uploads.add_file(), b"next match"));
        drop(uploads);
        server.set_nonblocking(true).unwrap();
        assert_eq!(server.accept().unwrap_err().kind(), io::ErrorKind::WouldBlock);
    }
}
