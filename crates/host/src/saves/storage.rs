//! The folder or the bucket with the saved rooms. Each operation has a deadline, and each failure is reported.

use super::{Monitor, Summaries, folder::Folder};
use axum::body::Bytes;
use bevy_quorum::saved::SavingError;
use futures::TryStreamExt;
use object_store::{Error, ObjectMeta, ObjectStore, ObjectStoreExt, path::Path};
use std::{fmt::Display, sync::Arc, time::Duration};
use tokio::time::timeout;

pub type AnyError = Box<dyn std::error::Error + Send + Sync>;

/// How long one operation may take. Its room stays locked for that long, although the player has got an answer.
const PATIENCE: Duration = Duration::from_secs(15);

pub enum Place {
    Folder(Folder),
    #[cfg_attr(not(feature = "s3"), allow(dead_code))]
    Bucket(Box<dyn ObjectStore>),
}

impl Place {
    /// Fails only for a setting that can never work.
    pub fn open(place: &std::path::Path) -> Result<Self, AnyError> {
        match place.to_str().and_then(|text| text.split_once("://")) {
            #[cfg(feature = "s3")]
            Some(("s3", rest)) => super::bucket::open(rest).map(Self::Bucket),
            #[cfg(not(feature = "s3"))]
            Some(("s3", _)) => Err("this host was built without the feature `s3`".into()),
            Some(_) => Err("that is neither a folder nor `s3://BUCKET`".into()),
            None => Ok(Self::Folder(Folder::open(place)?)),
        }
    }

    pub fn folder(&self) -> Option<&Folder> {
        match self {
            Self::Folder(folder) => Some(folder),
            Self::Bucket(_) => None,
        }
    }

    fn objects(&self) -> Result<&dyn ObjectStore, AnyError> {
        match self {
            Self::Folder(folder) => Ok(folder.objects()?),
            Self::Bucket(bucket) => Ok(bucket.as_ref()),
        }
    }
}

/// Its name is a label in `/metrics`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Operation {
    List,
    Read,
    Write,
    Delete,
    /// All operations for one request of a player, which together can take too long.
    Request,
}

pub struct Storage {
    pub place: Place,
    pub monitor: Arc<Monitor>,
    pub summaries: Arc<Summaries>,
}

impl Storage {
    pub async fn list(&self, folder: &Path) -> Result<Vec<ObjectMeta>, SavingError> {
        self.run(Operation::List, async { Ok(self.place.objects()?.list(Some(folder)).try_collect().await?) }).await
    }

    /// Returns `None` if the file doesn't exist, and no bytes if it is larger than `bytes_max`.
    pub async fn read(&self, path: &Path, bytes_max: u64) -> Result<Option<Bytes>, SavingError> {
        let read = async {
            match self.place.objects()?.get(path).await {
                Ok(file) if file.meta.size > bytes_max => Ok(Some(Bytes::new())),
                Ok(file) => Ok(Some(file.bytes().await?)),
                Err(Error::NotFound { .. }) => Ok(None),
                Err(error) => Err(error.into()),
            }
        };
        self.run(Operation::Read, read).await
    }

    pub async fn write(&self, path: &Path, bytes: Bytes) -> Result<(), SavingError> {
        let write = async { Ok(self.place.objects()?.put(path, bytes.into()).await?) };
        self.run(Operation::Write, write).await.map(drop)
    }

    pub async fn delete(&self, path: &Path) -> Result<(), SavingError> {
        let delete = async {
            match self.place.objects()?.delete(path).await {
                Ok(()) | Err(Error::NotFound { .. }) => Ok(()),
                Err(error) => Err(error.into()),
            }
        };
        self.run(Operation::Delete, delete).await
    }

    /// Waits for one step of an operation, without counting it.
    pub async fn wait<T, E: Display>(
        &self,
        operation: Operation,
        step: impl Future<Output = Result<T, E>>,
    ) -> Result<T, SavingError> {
        match timeout(PATIENCE, step).await {
            Ok(result) => result.map_err(|error| self.fail(operation, &error)),
            Err(_) => Err(self.fail(operation, &format!("no answer within {PATIENCE:?}"))),
        }
    }

    pub fn fail(&self, operation: Operation, cause: &dyn Display) -> SavingError {
        // Nobody may be told that nothing has changed while the files may be lost.
        self.summaries.forget_all();
        self.monitor.failed(operation, cause);
        SavingError::Storage
    }

    async fn run<T>(
        &self,
        operation: Operation,
        work: impl Future<Output = Result<T, AnyError>>,
    ) -> Result<T, SavingError> {
        self.monitor.began(operation);
        self.wait(operation, work).await
    }
}
