//! What takes hours or weeks, in virtual time. `tests/server/saves/` has the tests of the real program.
#![allow(clippy::unwrap_used)]

use super::{quota::Amount, storage::Place, *};
use axum::body::to_bytes;
use bevy_quorum::{
    saved::{
        SavingError,
        hosting::{Files, Route},
    },
    wire,
};
use object_store::{ObjectStoreExt, memory::InMemory, path::Path};
use std::net::{IpAddr, Ipv4Addr};
use tokio::{task::JoinHandle, time::sleep};

const HOUR: Duration = Duration::from_secs(60 * 60);
const CLIENT: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);
const GREETING: &[u8] = b"bevy_quorum saves 2\n";

struct Running {
    saves: Arc<Saves>,
    task: JoinHandle<()>,
}

impl Running {
    fn start(bucket: &Arc<InMemory>, lifetime: Duration) -> Self {
        let saves = Saves::at(Place::Bucket(Box::new(bucket.clone())), &SaveArgs::default()).unwrap();
        let saves = Arc::new(Saves { lifetime, ..saves });
        let maintained = saves.clone();
        Self { saves, task: tokio::spawn(async move { maintained.maintain().await }) }
    }

    /// To this host, every file looks too old, even one that it has just written.
    fn with_wrong_clock(bucket: &Arc<InMemory>) -> Self {
        Self::start(bucket, Duration::ZERO)
    }

    fn sum(&self, metric: &str) -> u64 {
        let text = self.saves.metrics();
        let lines = text.lines().filter(|line| line.starts_with(&format!("quorum_host_{metric}")));
        lines.map(|line| line.rsplit_once(' ').unwrap().1.parse::<u64>().unwrap()).sum()
    }

    /// Returns the answer without its greeting and its ticket.
    async fn watch(&self, summary: Option<[u8; 16]>) -> Vec<u8> {
        let request = [GREETING, &wire::encode(&(summary, Vec::<u8>::new())).unwrap()].concat();
        let response = answer(Some(&self.saves), CLIENT, room(1), Route::Watch, request.into()).await;
        to_bytes(response.into_body(), usize::MAX).await.unwrap()[GREETING.len() + 16..].to_vec()
    }

    async fn summary(&self) -> [u8; 16] {
        self.watch(None).await[2..18].try_into().unwrap()
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.task.abort();
    }
}

fn room(number: usize) -> FeedName {
    FeedName::from_hex(&format!("{number:064x}")).unwrap()
}

fn part() -> Path {
    format!("{}/parts/{:032x}", room(1), 1).into()
}

async fn bucket_with_a_room() -> Arc<InMemory> {
    let bucket = Arc::new(InMemory::new());
    bucket.put(&part(), "part".into()).await.unwrap();
    bucket
}

async fn assert_deleted_after(days: u32, bucket: &InMemory) {
    sleep(days * DAY - HOUR).await;
    assert!(bucket.head(&part()).await.is_ok(), "deleted before {days} days");
    sleep(DAY + 2 * HOUR).await;
    assert!(bucket.head(&part()).await.is_err(), "not deleted after {days} days");
}

#[tokio::test(start_paused = true)]
async fn an_expired_room_is_deleted_after_two_weeks_and_gets_two_more_when_it_is_restored() {
    let bucket = bucket_with_a_room().await;
    let host = Running::with_wrong_clock(&bucket);
    assert_deleted_after(14, &bucket).await;
    assert_eq!(["saves_deleted_rooms", "saved_rooms", "saved_bytes "].map(|it| host.sum(it)), [1, 0, 0]);
    assert!(bucket.head(&expiry::FILE.into()).await.is_err());
    bucket.put(&part(), "part".into()).await.unwrap();
    host.saves.wants_sweep.notify_one();
    assert_deleted_after(14, &bucket).await;
}

#[tokio::test(start_paused = true)]
async fn several_hosts_dont_shorten_the_grace() {
    let bucket = bucket_with_a_room().await;
    let mut hosts = Vec::new();
    for _ in 0..4 {
        hosts.push(Running::with_wrong_clock(&bucket));
        sleep(HOUR / 7).await;
    }
    assert_deleted_after(14, &bucket).await;
}

#[tokio::test(start_paused = true)]
async fn only_running_time_counts_and_restarts_keep_it() {
    let bucket = bucket_with_a_room().await;
    for _ in 0..20 {
        let host = Running::with_wrong_clock(&bucket);
        sleep(DAY / 2 + HOUR / 2).await;
        drop(host);
        sleep(30 * DAY).await;
    }
    let _host = Running::with_wrong_clock(&bucket);
    assert_deleted_after(4, &bucket).await;
}

#[tokio::test(start_paused = true)]
async fn the_grace_begins_again_after_a_visit_a_right_clock_or_damage() {
    for event in ["visit", "right clock", "damage"] {
        let bucket = bucket_with_a_room().await;
        let host = Running::with_wrong_clock(&bucket);
        sleep(13 * DAY + HOUR).await;
        drop(host);
        match event {
            "visit" => {
                // Dates count in seconds of the real clock.
                std::thread::sleep(Duration::from_secs(1));
                bucket.put(&format!("{}/index/visit-{:032x}", room(1), 0).into(), "".into()).await.unwrap();
            }
            "right clock" => {
                let _host = Running::start(&bucket, DAY);
                sleep(HOUR).await;
            }
            _ => _ = bucket.put(&expiry::FILE.into(), "running 99999999\ncheck ".into()).await.unwrap(),
        }
        let _host = Running::with_wrong_clock(&bucket);
        assert_deleted_after(14, &bucket).await;
    }
}

#[tokio::test(start_paused = true)]
async fn an_idle_host_only_sweeps_and_an_hour_of_polls_costs_four_listings() {
    let bucket = Arc::new(InMemory::new());
    let host = Running::start(&bucket, DAY);
    sleep(HOUR).await;
    let at_start = host.sum("saves_storage_operations");
    sleep(22 * HOUR - HOUR / 2).await;
    assert_eq!(host.sum("saves_storage_operations"), at_start);
    let summary = host.summary().await;
    for _ in 1..1_200 {
        sleep(Duration::from_secs(3)).await;
        assert_eq!(host.watch(Some(summary)).await, [0, 0]);
    }
    assert_eq!(host.sum("saves_storage_operations") - at_start, 4);
}

#[tokio::test(start_paused = true)]
async fn a_poll_from_memory_needs_neither_a_lock_nor_a_place_among_the_requests() {
    let host = Running::start(&bucket_with_a_room().await, DAY);
    let summary = host.summary().await;
    let _turn = host.saves.turn(room(1)).await;
    let _places = Vec::from_iter(std::iter::from_fn(|| host.saves.requests.acquire(CLIENT).ok()));
    assert_eq!(host.watch(Some(summary)).await, [0, 0]);
    let news = answer(Some(&host.saves), CLIENT, room(1), Route::Watch, [GREETING, &[0, 0]].concat().into()).await;
    assert_eq!((news.status().as_u16(), host.sum("saves_refused_total{reason=\"Busy\"}")), (429, 1));
}

#[tokio::test(start_paused = true)]
async fn summaries_are_bounded_and_a_failure_forgets_them() {
    let host = Running::start(&bucket_with_a_room().await, DAY);
    host.summary().await;
    let summary = host.saves.summaries.recall(room(1)).unwrap();
    host.saves.storage.fail(storage::Operation::Write, &"a test");
    assert_eq!(host.saves.summaries.recall(room(1)), None);
    (0..=summaries::ROOMS_MAX).for_each(|number| host.saves.summaries.remember(room(number), summary));
    assert_eq!(host.saves.summaries.recall(room(1)), None);
}

#[tokio::test]
async fn a_write_beside_a_failed_one_is_counted() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join(room(1).to_string());
    std::fs::create_dir(&path).unwrap();
    std::fs::write(path.join("index"), "not a folder").unwrap();
    let saves = Saves::at(Place::open(folder.path()).unwrap(), &SaveArgs::default()).unwrap();
    let room_files = RoomFiles::new(&saves, room(1), Some(CLIENT));
    let files = &room_files;
    let writes = [files.put("index/head", "".into()), files.put("parts/large", vec![0; 1 << 20].into())];
    assert_eq!(futures::future::try_join_all(writes).await, Err(SavingError::Storage));
    drop(room_files);
    assert_eq!(saves.quota().stored.bytes, 1 << 20);
}

#[test]
fn changes_during_a_sweep_count_once() {
    let mut quota = Quota::new(&SaveArgs::default());
    quota.begin_recount();
    quota.count(room(1), 100);
    quota.change(room(1), Amount { rooms: 0, bytes: -30 });
    quota.change(room(2), Amount::of_room(5));
    assert!(quota.has_changed(room(2)));
    quota.count(room(2), 5);
    quota.change(room(3), Amount::of_room(1));
    quota.finish_recount();
    assert_eq!(quota.stored, Amount { rooms: 3, bytes: 76 });
}

#[test]
fn uploads_under_way_count_until_they_are_settled() {
    let limit = std::num::NonZeroU64::new(100);
    let args = SaveArgs {
        saves_bytes: limit,
        saves_bytes_per_day: limit,
        saves_rooms_per_day: Some(1),
        ..SaveArgs::default()
    };
    let mut quota = Quota::new(&args);
    let upload = Amount::of_room(60);
    quota.reserve(CLIENT, upload).unwrap();
    assert_eq!(quota.reserve(CLIENT, upload), Err(SavingError::HostFull));
    quota.settle(CLIENT, upload, Amount::default());
    quota.reserve(CLIENT, upload).unwrap();
    quota.settle(CLIENT, upload, Amount::of_room(10));
    assert_eq!(quota.reserve(CLIENT, Amount::of_room(1)), Err(SavingError::DailyLimit));
    assert_eq!(quota.reserve(CLIENT, Amount { rooms: 0, bytes: 91 }), Err(SavingError::DailyLimit));
    assert_eq!(quota.reserve(CLIENT, Amount { rooms: 0, bytes: 90 }), Ok(()));
}
