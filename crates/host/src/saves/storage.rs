//! The folder or the bucket with the saved rooms.

use super::Saves;
use axum::body::Bytes;
use bevy_quorum::{
    feed::FeedName,
    saved::{
        SavingError,
        hosting::{Charge, FileInfo, Files},
    },
};
use futures::TryStreamExt;
use object_store::{Error, ObjectMeta, ObjectStore, ObjectStoreExt, local::LocalFileSystem, path::Path};
use std::{
    net::IpAddr,
    time::{Duration, SystemTime},
};

type Opened = Result<Box<dyn ObjectStore>, Box<dyn std::error::Error + Send + Sync>>;

/// The file that a host writes when it starts, so that wrong rights show at once.
const NOTE: (&str, &str) = ("README.txt", "Saved rooms of bevy_quorum. Each folder is one room, and is encrypted.\n");

pub async fn open(place: &std::path::Path) -> Opened {
    let store = match place.to_str().and_then(|text| text.split_once("://")) {
        Some(("s3", rest)) => open_bucket(rest)?,
        Some(_) => return Err("that is neither a folder nor `s3://BUCKET`".into()),
        None => {
            std::fs::create_dir_all(place)?;
            Box::new(LocalFileSystem::new_with_prefix(place)?.with_fsync(true).with_automatic_cleanup(true))
        }
    };
    store.put(&NOTE.0.into(), NOTE.1.into()).await?;
    Ok(store)
}

#[cfg(feature = "s3")]
fn open_bucket(bucket_and_prefix: &str) -> Opened {
    use object_store::{
        RetryConfig,
        aws::{AmazonS3Builder, AmazonS3ConfigKey},
        prefix::PrefixStore,
    };

    let (bucket, prefix) = bucket_and_prefix.split_once('/').unwrap_or((bucket_and_prefix, ""));
    let builder = AmazonS3Builder::from_env().with_bucket_name(bucket);
    // Otherwise, the client would ask a cloud's metadata address for credentials.
    if builder.get_config_value(&AmazonS3ConfigKey::AccessKeyId).is_none() {
        return Err("set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY".into());
    }
    // This fails only if the program has chosen a provider already.
    let _ = rustls::crypto::ring::default_provider().install_default();
    // Players give up after a few seconds, and try again by themselves.
    let retries = RetryConfig { max_retries: 2, retry_timeout: Duration::from_secs(5), ..RetryConfig::default() };
    Ok(Box::new(PrefixStore::new(builder.with_retry(retries).build()?, prefix)))
}

#[cfg(not(feature = "s3"))]
fn open_bucket(_: &str) -> Opened {
    Err("this host was built without the feature `s3`".into())
}

/// One room's files, as one client uses them.
pub struct RoomFiles<'a> {
    pub saves: &'a Saves,
    pub name: FeedName,
    pub client: IpAddr,
}

impl RoomFiles<'_> {
    fn path(&self, path: &str) -> Path {
        format!("{}/{path}", self.name).into()
    }
}

impl Files for RoomFiles<'_> {
    async fn list(&self, folder: &str) -> Result<Vec<FileInfo>, SavingError> {
        let files: Vec<_> = self.saves.store.list(Some(&self.path(folder))).try_collect().await.map_err(report)?;
        Ok(files.iter().filter_map(describe).map(|(_, file)| file).collect())
    }

    async fn get(&self, path: &str) -> Result<Option<Bytes>, SavingError> {
        match self.saves.store.get(&self.path(path)).await {
            Ok(file) if file.meta.size > FileInfo::BYTES_MAX => Ok(Some(Bytes::new())),
            Ok(file) => file.bytes().await.map(Some).map_err(report),
            Err(Error::NotFound { .. }) => Ok(None),
            Err(error) => Err(report(error)),
        }
    }

    async fn put(&self, path: &str, bytes: Bytes) -> Result<(), SavingError> {
        let space = FileInfo::space(bytes.len() as u64);
        self.saves.store.put(&self.path(path), bytes.into()).await.map_err(report)?;
        self.saves.quota().stored.bytes += space;
        Ok(())
    }

    async fn delete(&self, file: &FileInfo) -> Result<(), SavingError> {
        match self.saves.store.delete(&self.path(&file.path)).await {
            Ok(()) => {
                let stored = &mut self.saves.quota().stored;
                stored.bytes = stored.bytes.saturating_sub(FileInfo::space(file.bytes));
                Ok(())
            }
            Err(Error::NotFound { .. }) => Ok(()),
            Err(error) => Err(report(error)),
        }
    }

    fn charge(&self, charge: Charge) -> Result<(), SavingError> {
        self.saves.quota().charge(self.client, charge)
    }
}

/// Returns `None` for a file that belongs to no room.
pub fn describe(object: &ObjectMeta) -> Option<(FeedName, FileInfo)> {
    let (name, path) = object.location.as_ref().split_once('/')?;
    let age = SystemTime::from(object.last_modified).elapsed().unwrap_or(Duration::ZERO);
    Some((FeedName::from_hex(name)?, FileInfo::new(path.into(), object.size, age)))
}

pub fn report(error: Error) -> SavingError {
    tracing::error!("the storage of saved rooms has failed: {error}");
    SavingError::Storage
}
