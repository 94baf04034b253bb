//! Stores saved rooms. A room that sleeps is only files, so any number of hosts can share a bucket.

mod args;
mod quota;
mod storage;
mod sweep;

pub use args::SaveArgs;

use crate::Failure;
use axum::{
    body::{Body, Bytes, HttpBody, to_bytes},
    http::{StatusCode, header},
    response::{IntoResponse, Response},
};
use bevy_quorum::{
    feed::FeedName,
    saved::{
        SavingError,
        hosting::{REQUEST_BYTES_MAX, Route, SavedRoom},
    },
    signaling::ConnectionLimit,
};
use object_store::ObjectStore;
use quota::Quota;
use std::{
    hash::{BuildHasher, RandomState},
    net::IpAddr,
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};
use storage::RoomFiles;
use tokio::time::timeout;

const DAY: Duration = Duration::from_secs(24 * 60 * 60);
const ROOM_BYTES: u64 = 256 * 1024 * 1024;
const DAYS: u64 = 180;
/// The number of requests that may be under way: in all, and from one address, which may be a whole class.
const REQUESTS_MAX: usize = 256;
const REQUESTS_PER_ADDRESS_MAX: usize = 48;
/// A request's body may take this long, and a second more for each 16 KiB.
const BODY_PATIENCE: Duration = Duration::from_secs(10);
const BODY_BYTES_PER_SECOND_MIN: usize = 16 * 1024;
/// Rooms share this many locks, so that none needs memory of its own.
const LOCKS: usize = 1_024;

/// All saved rooms of a host.
pub struct Saves {
    store: Box<dyn ObjectStore>,
    room_bytes: u64,
    lifetime: Duration,
    token: Option<String>,
    quota: Mutex<Quota>,
    requests: ConnectionLimit,
    locks: Vec<tokio::sync::Mutex<()>>,
    hasher: RandomState,
}

impl Saves {
    /// Opens the storage. Returns `None` if the settings name none.
    ///
    /// # Errors
    /// Returns an error if the storage can't be written, or if the token can't be read.
    pub async fn open(args: &SaveArgs) -> Result<Option<Self>, Failure> {
        let Some(place) = &args.saves else {
            let has_limits = *args != SaveArgs::default();
            return if has_limits {
                Err(Failure::Usage("the settings for saved rooms need --saves".into()))
            } else {
                Ok(None)
            };
        };
        let failure = |error| Failure::Usage(format!("can't save rooms in {}: {error}", place.display()));
        Ok(Some(Self {
            token: args.token()?,
            store: storage::open(place).await.map_err(failure)?,
            room_bytes: args.saves_room_bytes.map_or(ROOM_BYTES, Into::into),
            lifetime: Duration::from_secs(DAY.as_secs().saturating_mul(args.saves_days.map_or(DAYS, Into::into))),
            quota: Mutex::new(Quota::new(args)),
            requests: ConnectionLimit::new(REQUESTS_MAX, REQUESTS_PER_ADDRESS_MAX),
            locks: (0..LOCKS).map(|_| tokio::sync::Mutex::default()).collect(),
            hasher: RandomState::new(),
        }))
    }

    /// Returns its lines for `/metrics`.
    pub(crate) fn metrics(&self) -> String {
        let stored = self.quota().stored;
        let gauge = |name, value| format!("# TYPE quorum_host_{name} gauge\nquorum_host_{name} {value}\n");
        gauge("saved_rooms", stored.rooms) + &gauge("saved_bytes", stored.bytes)
    }

    async fn carry_out(&self, client: IpAddr, name: FeedName, route: Route, body: Body) -> Result<Bytes, SavingError> {
        let _place = self.requests.acquire(client).map_err(|_| SavingError::Unreachable)?;
        let size =
            body.size_hint().upper().map_or(REQUEST_BYTES_MAX, |size| size.min(REQUEST_BYTES_MAX as u64) as usize);
        let patience = BODY_PATIENCE + Duration::from_secs((size / BODY_BYTES_PER_SECOND_MIN) as u64);
        let body = timeout(patience, to_bytes(body, size)).await.map_err(|_| SavingError::Unreachable)?;
        let body = body.map_err(|_| SavingError::Damaged)?;
        // A folder isn't listed in one step, so a listing could miss both a head and the one that replaces it.
        let _turn = if route == Route::Parts { None } else { Some(self.turn(name).await) };
        self.room(name, client).answer(route, body).await
    }

    fn room(&self, name: FeedName, client: IpAddr) -> SavedRoom<'_, RoomFiles<'_>> {
        SavedRoom::new(RoomFiles { saves: self, name, client }, name, self.room_bytes, self.token.as_deref())
    }

    async fn turn(&self, name: FeedName) -> tokio::sync::MutexGuard<'_, ()> {
        self.locks[self.hasher.hash_one(name) as usize % LOCKS].lock().await
    }

    fn quota(&self) -> MutexGuard<'_, Quota> {
        self.quota.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A host without storage answers with nothing, because a browser would log an error for every board.
pub(crate) async fn answer(
    saves: Option<&Saves>,
    client: IpAddr,
    name: FeedName,
    route: Route,
    body: Body,
) -> Response {
    let answer = match saves {
        Some(saves) => saves.carry_out(client, name, route, body).await,
        None => Ok(Bytes::new()),
    };
    let answer = answer.map_err(|error| {
        if error == SavingError::HostFull {
            tracing::warn!("refused to save the room {name}, because all rooms together have reached --saves-bytes");
        }
        (StatusCode::from_u16(error.http_status()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR), error.to_string())
    });
    ([(header::CACHE_CONTROL, "no-store"), (header::ACCESS_CONTROL_ALLOW_ORIGIN, "*")], answer).into_response()
}
