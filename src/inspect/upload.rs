//! Lets tools use the library's HTTP client, with its proxies and certificates.

use crate::feed::{FeedError, http::Client};

const ANSWER_BYTES_MAX: usize = 64 * 1024;

/// Posts to one server over a connection that stays open.
pub struct Uploader(Client);

/// Why an upload has failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum UploadError {
    /// Another attempt may work.
    #[error("the server can't be reached")]
    Unreachable,
    /// The server has answered with this HTTP status.
    #[error("the server answers with HTTP status {0}")]
    Refused(u16),
}

impl Uploader {
    /// Creates an uploader for the paths below an `http://` or `https://` address.
    pub fn new(url: impl Into<String>) -> Self {
        Self(Client::new(url.into()))
    }

    /// Posts these bytes. Works with any executor.
    ///
    /// # Errors
    /// Returns an error unless the server has accepted them.
    pub async fn post(&mut self, path: &str, bytes: Vec<u8>) -> Result<(), UploadError> {
        match self.0.request(path, Some(bytes.into()), ANSWER_BYTES_MAX).await {
            Ok(_) => Ok(()),
            Err(FeedError::Missing) => Err(UploadError::Refused(404)),
            Err(FeedError::NoSpace) => Err(UploadError::Refused(507)),
            Err(FeedError::Status(status)) => Err(UploadError::Refused(status)),
            Err(_) => Err(UploadError::Unreachable),
        }
    }
}
