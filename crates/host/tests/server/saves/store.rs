//! The same tests run with a folder and with a bucket. This is their way to the files.

use super::{
    gateway::{Fault, Gateway},
    program::{ANY_PORT, Running, SWEPT, command},
};
use axum::body::Bytes;
use futures::TryStreamExt;
use object_store::{
    ObjectStore, ObjectStoreExt, aws::AmazonS3Builder, local::LocalFileSystem, path::Path, prefix::PrefixStore,
};
use std::{collections::BTreeMap, process::Command};
use tempfile::TempDir;
use tokio::runtime::{Builder, Runtime};

const ACCOUNT: (&str, &str) = ("tester", "only-for-tests");

pub type Backup = BTreeMap<Path, Bytes>;

pub struct Store {
    /// The value of `--saves`.
    pub place: String,
    pub gateway: Option<Gateway>,
    /// For players' stores and other files of a test.
    pub scratch: TempDir,
    objects: Box<dyn ObjectStore>,
    runtime: Runtime,
}

impl Store {
    pub fn folder() -> Self {
        let scratch = tempfile::tempdir().unwrap();
        let path = scratch.path().join("saves");
        std::fs::create_dir(&path).unwrap();
        let objects = Box::new(LocalFileSystem::new_with_prefix(&path).unwrap().with_automatic_cleanup(true));
        Self { place: path.display().to_string(), gateway: None, scratch, objects, runtime: runtime() }
    }

    pub fn mock_bucket() -> Self {
        Self::bucket(Gateway::start(None))
    }

    /// Needs the server that `with-s3` starts.
    pub fn s3() -> Self {
        let endpoint = std::env::var("AWS_ENDPOINT").unwrap_or_default();
        let port = endpoint.strip_prefix("http://127.0.0.1:").expect("run `.ci/saves`");
        Self::bucket(Gateway::start(Some(format!("127.0.0.1:{port}"))))
    }

    fn bucket(gateway: Gateway) -> Self {
        #[allow(deprecated, reason = "rustls prefers a provider with post-quantum algorithms, but WebRTC brings ring")]
        let _ = rustls::crypto::ring::default_provider().install_default();
        let scratch = tempfile::tempdir().unwrap();
        let prefix = format!("test{}", scratch.path().file_name().unwrap().display());
        let builder =
            AmazonS3Builder::new().with_endpoint(&gateway.url).with_allow_http(true).with_bucket_name("rooms");
        let bucket = builder.with_access_key_id(ACCOUNT.0).with_secret_access_key(ACCOUNT.1).build().unwrap();
        let objects = Box::new(PrefixStore::new(bucket, prefix.as_str()));
        Self { place: format!("s3://rooms/{prefix}"), gateway: Some(gateway), scratch, objects, runtime: runtime() }
    }

    pub fn command(&self, flags: &[&str]) -> Command {
        let mut command = command(&["--saves", &self.place]);
        command.args(flags);
        if let Some(gateway) = &self.gateway {
            command.env_clear().envs(["AWS_ENDPOINT", "AWS_METADATA_ENDPOINT"].map(|name| (name, &gateway.url)));
            command.envs([("AWS_ACCESS_KEY_ID", ACCOUNT.0), ("AWS_SECRET_ACCESS_KEY", ACCOUNT.1)]);
            command.env("AWS_ALLOW_HTTP", "true");
        }
        command
    }

    /// Returns after the first sweep.
    pub fn host(&self, flags: &[&str]) -> Running {
        let host = Running::launch(self.command(flags), ANY_PORT);
        host.logs(SWEPT);
        host
    }

    pub fn restart(&self, host: &mut Running, flags: &[&str]) {
        host.kill();
        *host = Running::launch(self.command(flags), &host.address);
        host.logs(SWEPT);
    }

    pub fn set_fault(&self, fault: Fault) {
        self.gateway.as_ref().unwrap().state().fault = fault;
    }

    pub fn requests(&self) -> Vec<String> {
        self.gateway.as_ref().unwrap().state().requests.clone()
    }

    /// Returns the path and the size of each file.
    pub fn files(&self) -> Vec<(Path, u64)> {
        self.runtime.block_on(self.objects.list(None).map_ok(|file| (file.location, file.size)).try_collect()).unwrap()
    }

    /// Returns the number of rooms and their bytes, as a host has to count them.
    pub fn totals(&self) -> [u64; 2] {
        let mut rooms = BTreeMap::<String, u64>::new();
        for (path, size) in self.files().into_iter().filter(|(path, size)| path.parts().count() == 3 && *size > 0) {
            *rooms.entry(path.as_ref()[..64].into()).or_default() += size.next_multiple_of(4_096);
        }
        [rooms.len() as u64, rooms.values().sum()]
    }

    /// Copies the files without deleting anything. One that vanishes in the meantime is left out.
    pub fn back_up(&self, backup: &mut Backup) {
        for (path, _) in self.files() {
            let bytes = self.runtime.block_on(async { self.objects.get(&path).await?.bytes().await });
            backup.extend(bytes.ok().map(|bytes| (path, bytes)));
        }
    }

    /// Loses all files, and restores the backup.
    pub fn replace_with(&self, backup: &Backup) {
        for (path, _) in self.files() {
            self.runtime.block_on(self.objects.delete(&path)).unwrap();
        }
        for (path, bytes) in backup {
            self.runtime.block_on(self.objects.put(path, bytes.clone().into())).unwrap();
        }
    }
}

impl Running {
    pub fn totals(&self) -> [u64; 2] {
        [self.metric("saved_rooms"), self.metric("saved_bytes")]
    }
}

fn runtime() -> Runtime {
    Builder::new_current_thread().enable_all().build().unwrap()
}
