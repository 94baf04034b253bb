//! Answers players' requests, in time even if the storage hangs.

use super::{RoomFiles, Saves, storage::Operation};
use axum::{
    body::{Body, Bytes, HttpBody},
    http::{StatusCode, header},
    response::{IntoResponse, Response},
};
use bevy_quorum::{
    feed::FeedName,
    saved::{
        SavingError,
        hosting::{Charge, FileInfo, Files, REQUEST_BYTES_MAX, Reply, Route, SavedRoom, Summary},
    },
    signaling::ConnectionPermit,
};
use futures::TryStreamExt;
use std::{net::IpAddr, sync::Arc, time::Duration};
use tokio::time::{Instant, timeout, timeout_at};

/// A request's body may take this long, and a second more for each 16 KiB.
const BODY_PATIENCE: Duration = Duration::from_secs(10);
const BODY_BYTES_PER_SECOND_MIN: usize = 16 * 1024;
/// The storage may take this long for a request, and a second more for each 256 KiB. Players wait for at least eight seconds.
const STORAGE_PATIENCE: Duration = Duration::from_secs(6);
const STORAGE_BYTES_PER_SECOND_MIN: usize = 256 * 1024;
/// A request up to this size takes less memory than its connection, so it counts only once it needs the storage.
const SMALL_BODY_BYTES: usize = 4 * 1024;

#[derive(Clone, Copy)]
struct Request {
    client: IpAddr,
    name: FeedName,
    route: Route,
}

/// A host without storage answers with nothing, because a browser would log an error for every board.
pub(crate) async fn answer(
    saves: Option<&Arc<Saves>>,
    client: IpAddr,
    name: FeedName,
    route: Route,
    body: Body,
) -> Response {
    let headers = [(header::CACHE_CONTROL, "no-store"), (header::ACCESS_CONTROL_ALLOW_ORIGIN, "*")];
    let Some(saves) = saves else { return (headers, Bytes::new()).into_response() };
    let reply = saves.reply(Request { client, name, route }, body).await;
    if let Some(error) = reply.error {
        saves.monitor.refused(error, name, client);
    }
    (StatusCode::from_u16(reply.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR), headers, reply.body)
        .into_response()
}

impl Saves {
    async fn reply(self: &Arc<Self>, request: Request, body: Body) -> Reply {
        let size =
            body.size_hint().upper().map_or(REQUEST_BYTES_MAX, |size| size.min(REQUEST_BYTES_MAX as u64) as usize);
        let acquire = || self.requests.acquire(request.client);
        let Ok(permit) = (size > SMALL_BODY_BYTES).then(acquire).transpose() else {
            return Reply::refusal(&[], SavingError::Busy);
        };
        let mut bytes = Vec::new();
        if let Err(error) = read(body, size, &mut bytes).await {
            return Reply::refusal(&bytes, error);
        }
        let body = Bytes::from(bytes);
        if let Some(reply) = self.reply_from_memory(request, body.clone()).await {
            return reply;
        }
        let reply = match permit.map_or_else(acquire, Ok) {
            Ok(permit) => self.reply_from_storage(request, body.clone(), permit).await,
            Err(_) => Err(self.cause_of_congestion()),
        };
        reply.unwrap_or_else(|error| match error {
            SavingError::Busy => Reply::refusal(&[], error),
            _ => Reply::refusal(&body, error),
        })
    }

    /// Answers a poll that brings no news. It needs no lock, so it doesn't wait for other rooms.
    async fn reply_from_memory(&self, request: Request, body: Bytes) -> Option<Reply> {
        let summary = self.summaries.recall(request.name).filter(|_| request.route == Route::Watch)?;
        let reply = SavedRoom::new(OnlyMemory(summary), request.name, 0, None).reply(request.route, body).await;
        reply.error.is_none().then_some(reply)
    }

    async fn reply_from_storage(
        self: &Arc<Self>,
        request: Request,
        body: Bytes,
        permit: ConnectionPermit,
    ) -> Result<Reply, SavingError> {
        let patience = STORAGE_PATIENCE + Duration::from_secs((body.len() / STORAGE_BYTES_PER_SECOND_MIN) as u64);
        let deadline = Instant::now() + patience;
        // A folder isn't listed in one step, so a listing could miss both a head and the one that replaces it.
        let turn = match request.route {
            Route::Parts => None,
            _ => Some(timeout_at(deadline, self.turn(request.name)).await.map_err(|_| self.cause_of_congestion())?),
        };
        let had_to_queue = deadline.duration_since(Instant::now()) < patience / 2;
        let saves = self.clone();
        // The task goes on if the player leaves or the time is up. Otherwise, files would be written without being counted.
        let task = tokio::spawn(async move {
            let _held = (permit, turn);
            let files = RoomFiles::new(&saves, request.name, Some(request.client));
            saves.room(&files).reply(request.route, body).await
        });
        match timeout_at(deadline, task).await {
            Ok(reply) => reply.map_err(|_| SavingError::Unreachable),
            Err(_) if had_to_queue => Err(self.cause_of_congestion()),
            Err(_) => Err(self.storage.fail(Operation::Request, &format!("no answer within {patience:?}"))),
        }
    }

    /// Requests also pile up when the storage hangs.
    fn cause_of_congestion(&self) -> SavingError {
        if self.monitor.is_failing() { SavingError::Storage } else { SavingError::Busy }
    }
}

/// Reads at most `size` bytes. After an error, `bytes` has the beginning.
async fn read(body: Body, size: usize, bytes: &mut Vec<u8>) -> Result<(), SavingError> {
    let patience = BODY_PATIENCE + Duration::from_secs((size / BODY_BYTES_PER_SECOND_MIN) as u64);
    let mut chunks = body.into_data_stream();
    let read = async {
        while let Some(chunk) = chunks.try_next().await.map_err(|_| SavingError::Unreachable)? {
            let space = size - bytes.len();
            bytes.extend_from_slice(&chunk[..chunk.len().min(space)]);
            if chunk.len() > space {
                return Err(SavingError::BadRequest);
            }
        }
        Ok(())
    };
    timeout(patience, read).await.map_err(|_| SavingError::Unreachable)?
}

/// Knows a room's summary, and refuses everything that would need the storage.
struct OnlyMemory(Summary);

impl Files for OnlyMemory {
    async fn list(&self, _: &str) -> Result<Vec<FileInfo>, SavingError> {
        Err(SavingError::Busy)
    }

    async fn get(&self, _: &str) -> Result<Option<Bytes>, SavingError> {
        Err(SavingError::Busy)
    }

    async fn put(&self, _: &str, _: Bytes) -> Result<(), SavingError> {
        Err(SavingError::Busy)
    }

    async fn delete(&self, _: &FileInfo) -> Result<(), SavingError> {
        Err(SavingError::Busy)
    }

    fn charge(&self, _: Charge) -> Result<(), SavingError> {
        Err(SavingError::Busy)
    }

    fn recall(&self) -> Option<Summary> {
        Some(self.0)
    }
}
