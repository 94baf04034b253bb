//! Serves the feeds of broadcasts, in a way that lets caches do the fan-out.

use crate::metrics::FeedStatistics;
use axum::{
    body::{Body, Bytes, HttpBody, to_bytes},
    extract::Request,
    http::{Method, StatusCode, header},
    response::{IntoResponse, Response},
};
use bevy_quorum::{
    feed::{FeedName, Store, StoreError, UPLOAD_BYTES_MAX, Upload},
    raft::Moment,
    signaling::{ConnectionLimit, ConnectionPermit},
};
use std::{
    collections::BTreeMap,
    net::IpAddr,
    sync::{
        Mutex, MutexGuard, PoisonError,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};
use tokio::{
    sync::watch,
    task::spawn_blocking,
    time::{Instant, timeout},
};

/// How long a request waits for a newer head. It is below the five seconds for which nginx holds back equal requests.
const HEAD_PATIENCE: Duration = Duration::from_secs(3);
/// How long a feed stays after its last upload, and how long it keeps a place that another one needs.
const FEED_LIFETIME: Duration = Duration::from_secs(60 * 60);
const PLACE_LIFETIME: Duration = Duration::from_secs(30);
const FEEDS_PER_ADDRESS_MAX: usize = 16;
/// An upload is in memory before its signature can be checked. These are the sizes up to which it counts as small or
/// large, and how many may be under way: in all, and from one address.
const UPLOADS_MAX: [(usize, usize, usize); 2] = [(1024 * 1024, 256, 32), (UPLOAD_BYTES_MAX, 8, 2)];
/// An upload may take this long, and a second more for each 16 KiB.
const UPLOAD_PATIENCE: Duration = Duration::from_secs(10);
const UPLOAD_BYTES_PER_SECOND_MIN: usize = 16 * 1024;

const IMMUTABLE: &str = "public, max-age=86400, immutable";
const BRIEFLY: &str = "public, max-age=1";

type Answer = Result<Bytes, (StatusCode, &'static str)>;
const UNKNOWN: (StatusCode, &str) = (StatusCode::NOT_FOUND, "this host doesn't have that");

/// The host's limits for feeds.
#[derive(Clone, Copy, Debug)]
pub struct FeedLimits {
    /// The maximum number of feeds.
    pub feeds: usize,
    /// The memory for each of them, in bytes.
    pub bytes: usize,
}

/// What a request asks of a feed.
#[derive(Clone, Copy)]
pub(crate) enum Resource {
    Upload,
    HeadsAfter(u128),
    Part(u128),
    Watcher(u64),
}

impl Resource {
    /// Reads a request for `…/feed/NAME/…`. Like signaling, feeds are served below any path.
    pub fn of(request: &Request) -> Option<(FeedName, Self)> {
        let (name, rest) = request.uri().path().rsplit_once("/feed/")?.1.split_once('/')?;
        let (kind, id) = rest.split_once('/').unwrap_or((rest, "0"));
        let id = u128::from_str_radix(id, 16).ok()?;
        let resource = match (request.method(), kind) {
            (&Method::POST, "upload") => Self::Upload,
            (&Method::POST, "watcher") => Self::Watcher(id.try_into().ok()?),
            (&Method::GET, "head") => Self::HeadsAfter(id),
            (&Method::GET, "part") => Self::Part(id),
            _ => return None,
        };
        Some((FeedName::from_hex(name)?, resource))
    }
}

/// All feeds of a host.
pub(crate) struct Feeds {
    limits: FeedLimits,
    feeds: Mutex<BTreeMap<FeedName, Feed>>,
    places: ConnectionLimit,
    uploads: [(usize, ConnectionLimit); 2],
    origin: Instant,
    requests: AtomicU64,
    uploaded_bytes: AtomicU64,
}

struct Feed {
    /// Tells waiting requests about each upload.
    store: watch::Sender<Store>,
    uploaded_at: Instant,
    _place: ConnectionPermit,
}

impl Feeds {
    pub fn new(limits: FeedLimits) -> Self {
        let places = ConnectionLimit::new(limits.feeds, FEEDS_PER_ADDRESS_MAX);
        let uploads = UPLOADS_MAX.map(|(bytes, total, per_address)| (bytes, ConnectionLimit::new(total, per_address)));
        let (feeds, requests, uploaded_bytes) = Default::default();
        Self { limits, feeds, places, uploads, origin: Instant::now(), requests, uploaded_bytes }
    }

    pub async fn answer(&self, client: IpAddr, (name, resource): (FeedName, Resource), body: Body) -> Response {
        self.requests.fetch_add(1, Ordering::Relaxed);
        let answer = match (resource, self.store(name)) {
            (Resource::Upload, _) if self.limits.feeds > 0 => self.upload(client, name, body).await,
            (Resource::Upload, _) | (_, None) => Err(UNKNOWN),
            (Resource::HeadsAfter(stamp), Some(store)) => Ok(heads_after(stamp, store.subscribe()).await),
            (Resource::Part(id), Some(store)) => store.borrow().part(id).ok_or(UNKNOWN),
            (Resource::Watcher(id), Some(store)) => {
                store.send_if_modified(|store| {
                    store.report(self.now(), id);
                    false
                });
                Ok(Bytes::new())
            }
        };
        let cached = match resource {
            Resource::Upload | Resource::Watcher(_) => "no-store",
            Resource::Part(_) if answer.is_ok() => IMMUTABLE,
            Resource::Part(_) | Resource::HeadsAfter(_) => BRIEFLY,
        };
        ([(header::CACHE_CONTROL, cached), (header::ACCESS_CONTROL_ALLOW_ORIGIN, "*")], answer).into_response()
    }

    pub fn statistics(&self) -> FeedStatistics {
        let mut feeds = self.lock();
        feeds.retain(|_, feed| feed.uploaded_at.elapsed() < FEED_LIFETIME);
        let bytes = feeds.values().map(|feed| feed.store.borrow().bytes()).sum();
        let [requests, uploaded_bytes] = [&self.requests, &self.uploaded_bytes].map(|it| it.load(Ordering::Relaxed));
        FeedStatistics { feeds: feeds.len(), bytes, requests, uploaded_bytes }
    }

    async fn upload(&self, client: IpAddr, name: FeedName, body: Body) -> Answer {
        let size = body.size_hint().upper().map_or(UPLOAD_BYTES_MAX, |size| size.try_into().unwrap_or(usize::MAX));
        let class = self.uploads.iter().find(|(bytes_max, _)| size <= *bytes_max);
        let (_, uploads) = class.ok_or((StatusCode::PAYLOAD_TOO_LARGE, "the upload is too large"))?;
        let _turn = uploads.acquire(client).map_err(|_| (StatusCode::TOO_MANY_REQUESTS, "too many uploads at once"))?;
        let patience = UPLOAD_PATIENCE + Duration::from_secs((size / UPLOAD_BYTES_PER_SECOND_MIN) as u64);
        let Ok(Ok(bytes)) = timeout(patience, to_bytes(body, size)).await else {
            return Err((StatusCode::BAD_REQUEST, "the upload is incomplete"));
        };
        self.uploaded_bytes.fetch_add(bytes.len() as u64, Ordering::Relaxed);
        let Ok(Ok(upload)) = spawn_blocking(move || Upload::verify(name, bytes)).await else {
            return Err((StatusCode::FORBIDDEN, "the upload isn't signed with this feed's key"));
        };
        let store =
            self.renew(client, name).ok_or((StatusCode::INSUFFICIENT_STORAGE, "this host has too many feeds"))?;
        let mut receipt = Err(StoreError::Outdated);
        store.send_modify(|store| receipt = store.accept(self.now(), upload));
        receipt.map(Bytes::from).map_err(|error| match error {
            StoreError::Outdated => (StatusCode::CONFLICT, "the feed has a newer head"),
            _ => (StatusCode::INSUFFICIENT_STORAGE, "the feed is too large"),
        })
    }

    /// Returns a feed's store, which is new if necessary, and keeps it longer. Returns `None` if there is no place.
    fn renew(&self, client: IpAddr, name: FeedName) -> Option<watch::Sender<Store>> {
        let mut feeds = self.lock();
        if !feeds.contains_key(&name) {
            let place = [FEED_LIFETIME, PLACE_LIFETIME].into_iter().find_map(|lifetime| {
                feeds.retain(|_, feed| feed.uploaded_at.elapsed() < lifetime);
                self.places.acquire(client).ok()
            })?;
            let store = watch::Sender::new(Store::new(self.limits.bytes));
            feeds.insert(name, Feed { store, uploaded_at: Instant::now(), _place: place });
        }
        let feed = feeds.get_mut(&name)?;
        feed.uploaded_at = Instant::now();
        Some(feed.store.clone())
    }

    fn store(&self, name: FeedName) -> Option<watch::Sender<Store>> {
        self.lock().get(&name).filter(|feed| feed.uploaded_at.elapsed() < FEED_LIFETIME).map(|feed| feed.store.clone())
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<FeedName, Feed>> {
        self.feeds.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn now(&self) -> Moment {
        Moment::ZERO + self.origin.elapsed()
    }
}

/// Waits for newer heads. Returns nothing if none comes in time.
async fn heads_after(stamp: u128, mut store: watch::Receiver<Store>) -> Bytes {
    let mut heads = None;
    let has_newer = |store: &Store| {
        heads = store.heads_after(stamp);
        heads.is_some()
    };
    drop(timeout(HEAD_PATIENCE, store.wait_for(has_newer)).await);
    heads.unwrap_or_default()
}
