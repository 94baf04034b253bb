//! Receives testers' files while they grow.
//!
//! `POST /playtest/TOKEN/VISIT/FILE/OFFSET` appends to a file. Bytes that are there already are skipped, so a request can
//! be repeated, but can't change anything.

use crate::{folder::Folder, reports::Reports};
use axum::{
    Router,
    body::{Body, to_bytes},
    extract::Path,
    http::StatusCode,
    routing::post,
};
use bevy_quorum::replay::RECORDING_BYTES_MAX;
use std::{
    fs::{self, File},
    io::{self, Seek, SeekFrom, Write},
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};
use tokio::{task::spawn_blocking, time::timeout};

const PART_BYTES_MAX: usize = 256 * 1024;
const PART_TIMEOUT: Duration = Duration::from_secs(60);
/// Each start of a game and each load of a page counts as a tester.
const TESTERS_MAX: usize = 200;
pub const RECORDINGS_MAX: usize = 100;
pub const REPORTS_BYTES_MAX: u64 = 1024 * 1024;
/// The space for all recordings. Reports don't count, so they still arrive.
const SPACE_BYTES: u64 = 2 * 1024 * 1024 * 1024;

struct Collector {
    folder: Folder,
    testers: Vec<Tester>,
    space_bytes: u64,
}

struct Tester {
    /// A random number that only this tester knows.
    visit: u64,
    lengths: [u64; 1 + RECORDINGS_MAX],
    /// The number of its reports that have been printed.
    printed: usize,
}

pub fn routes(folder: Folder, token: &str) -> Router {
    let collector = Arc::new(Mutex::new(Collector { folder, testers: Vec::new(), space_bytes: SPACE_BYTES }));
    let token = blake3::hash(token.as_bytes());
    let upload = async move |Path((given, visit, file, offset)): Path<(String, u64, usize, u64)>, body: Body| {
        if blake3::hash(given.as_bytes()) != token {
            return Err(StatusCode::FORBIDDEN);
        }
        let is_large = axum::body::HttpBody::size_hint(&body).lower() > PART_BYTES_MAX as u64;
        let Ok(Ok(bytes)) = timeout(PART_TIMEOUT, to_bytes(body, PART_BYTES_MAX)).await else {
            return Err(if is_large { StatusCode::PAYLOAD_TOO_LARGE } else { StatusCode::BAD_REQUEST });
        };
        let add = move || collector.lock().unwrap_or_else(PoisonError::into_inner).add(visit, file, offset, &bytes);
        spawn_blocking(add).await.unwrap_or(Err(StatusCode::INTERNAL_SERVER_ERROR)).map(|()| StatusCode::NO_CONTENT)
    };
    Router::new().route("/playtest/{token}/{visit}/{file}/{offset}", post(upload))
}

impl Collector {
    fn add(&mut self, visit: u64, file: usize, offset: u64, bytes: &[u8]) -> Result<(), StatusCode> {
        let index = self.testers.iter().position(|it| it.visit == visit).unwrap_or(self.testers.len());
        let refuse = |what: &str| {
            eprintln!("An upload of tester {} is refused: {what}.", index + 1);
            Err(StatusCode::PAYLOAD_TOO_LARGE)
        };
        if index == TESTERS_MAX || file > RECORDINGS_MAX {
            return refuse(&format!("a playtest takes {TESTERS_MAX} testers with {RECORDINGS_MAX} recordings each"));
        }
        let length = self.testers.get(index).map_or(0, |tester| tester.lengths[file]);
        let known = length.checked_sub(offset).ok_or(StatusCode::CONFLICT)?;
        let Some(new) = bytes.get(known as usize..).filter(|new| !new.is_empty()) else { return Ok(()) };
        let (limit, cost) =
            if file == 0 { (REPORTS_BYTES_MAX, 0) } else { (RECORDING_BYTES_MAX as u64, new.len() as u64) };
        if length + new.len() as u64 > limit || cost > self.space_bytes {
            return refuse("its file or this playtest has reached the maximum size");
        }
        let path = self.folder.file(index + 1, file);
        if let Err(error) = write_at(&path, length, new) {
            eprintln!("Can't write {}: {error}. The tester keeps trying.", path.display());
            return Err(StatusCode::INTERNAL_SERVER_ERROR);
        }
        if index == self.testers.len() {
            self.testers.push(Tester { visit, lengths: [0; _], printed: 0 });
        }
        let tester = &mut self.testers[index];
        tester.lengths[file] += new.len() as u64;
        self.space_bytes -= cost;
        if file == 0
            && let Ok(reports) = Reports::read(&self.folder, index + 1)
        {
            for line in reports.news().skip(tester.printed) {
                println!("{line}");
                tester.printed += 1;
            }
        }
        Ok(())
    }
}

/// A write that has failed halfway is overwritten by the next attempt.
fn write_at(path: &std::path::Path, offset: u64, bytes: &[u8]) -> io::Result<()> {
    fs::create_dir_all(path.with_file_name(""))?;
    let mut file = File::options().create(true).write(true).truncate(false).open(path)?;
    file.seek(SeekFrom::Start(offset)).and_then(|_| file.write_all(bytes))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use bevy_quorum::inspect::{UploadError::Refused, Uploader};
    use bevy_quorum_host::{Args, Host, Settings};

    #[tokio::test(flavor = "multi_thread")]
    async fn uploads_need_the_token_and_only_append() {
        let root = tempfile::tempdir().unwrap();
        let (folder, listen) = (Folder(root.path().into()), "127.0.0.1:0".parse().ok());
        let settings = Settings::from_args(Args { listen, ..Args::default() }).unwrap();
        let host = Host::start_with(settings, routes(folder.clone(), "key")).await.unwrap();
        for (path, body, result) in [
            ("guess/6/1/0", "no", Err(Refused(403))),
            ("key/..%2Fa/1/0", "no", Err(Refused(400))),
            ("key/7/1/0", "abc", Ok(())),
            ("key/7/1/0", "X", Ok(())),
            ("key/7/1/1", "XXde", Ok(())),
            ("key/7/1/6", "no", Err(Refused(409))),
            ("key/8/101/0", "no", Err(Refused(413))),
            ("key/7/1/5", &"x".repeat(PART_BYTES_MAX + 1), Err(Refused(413))),
        ] {
            assert_eq!(Uploader::new(host.url() + "playtest").post(path, body.into()).await, result, "{path}");
        }
        assert_eq!((folder.testers(), fs::read_to_string(folder.file(1, 1)).unwrap()), (vec![1], "abcde".into()));
    }

    #[test]
    fn testers_and_bytes_are_limited_and_reports_arrive_when_recordings_no_longer_fit() {
        let root = tempfile::tempdir().unwrap();
        let mut collector = Collector { folder: Folder(root.path().into()), testers: Vec::new(), space_bytes: 10 };
        let mut taken = |file| (0..300).filter(|visit| collector.add(*visit, file, 0, b"abc").is_ok()).count();
        assert_eq!([taken(1), taken(0)], [3, TESTERS_MAX]);
        let [fits, exceeds] = [0, 1].map(|more| collector.add(0, 0, 0, &vec![b' '; REPORTS_BYTES_MAX as usize + more]));
        assert_eq!((fits, exceeds), (Ok(()), Err(StatusCode::PAYLOAD_TOO_LARGE)));
    }
}
