//! An HTTP client for one feed, for native programs and browsers.

#[cfg(not(target_arch = "wasm32"))]
mod native;
#[cfg(target_arch = "wasm32")]
mod page;

#[cfg(not(target_arch = "wasm32"))]
pub(crate) use native::Client;
#[cfg(target_arch = "wasm32")]
pub(crate) use page::Client;

use super::FeedError;
use bytes::Bytes;
use futures::future::{Either, select};
use futures_timer::Delay;
use std::{pin::pin, time::Duration};

/// How long a server may be silent.
const PATIENCE: Duration = Duration::from_secs(8);
/// The slowest transfer that is waited for.
const BYTES_PER_SECOND_MIN: usize = 16 * 1024;

/// A response's body as it arrives.
struct Body {
    bytes: Vec<u8>,
    bytes_max: usize,
    began: web_time::Instant,
}

impl Body {
    fn new(bytes_max: usize) -> Self {
        Self { bytes: Vec::new(), bytes_max, began: web_time::Instant::now() }
    }

    /// Fails if the body is larger than anything that the room has published, or only trickles in.
    fn add(&mut self, chunk: &[u8]) -> Result<(), FeedError> {
        if self.bytes.len() + chunk.len() > self.bytes_max {
            return Err(FeedError::Forged);
        }
        self.bytes.extend_from_slice(chunk);
        if self.began.elapsed() > time_for(self.bytes.len()) { Err(FeedError::Stalled) } else { Ok(()) }
    }

    fn finish(self, status: u16) -> Result<Bytes, FeedError> {
        match status {
            200..300 => Ok(self.bytes.into()),
            404 => Err(FeedError::Missing),
            502..=504 => Err(FeedError::Unreachable),
            507 => Err(FeedError::NoSpace),
            status => Err(FeedError::Status(status)),
        }
    }
}

fn time_for(bytes: usize) -> Duration {
    PATIENCE + Duration::from_secs((bytes / BYTES_PER_SECOND_MIN) as u64)
}

async fn within<T>(limit: Duration, work: impl Future<Output = T>) -> Result<T, FeedError> {
    // Most work is ready at once, and then needs no timer.
    match select(pin!(work), pin!(async { Delay::new(limit).await })).await {
        Either::Left((output, _)) => Ok(output),
        Either::Right(_) => Err(FeedError::Stalled),
    }
}

fn unreachable(error: impl std::fmt::Debug) -> FeedError {
    tracing::debug!("a request for a feed has failed: {error:?}");
    FeedError::Unreachable
}
