//! Tries each right that the host needs: at its start, so that the operator learns of trouble before the players, and after a
//! failure, to find out when the trouble has ended.

use super::{
    DAY,
    room_files::age_of,
    storage::{Operation, Storage},
};
use bevy_quorum::saved::{SavingError, hosting::FileInfo};
use object_store::path::Path;
use std::{
    hash::{BuildHasher, RandomState},
    time::Duration,
};
use tokio::time::sleep;

const FOLDER: &str = "probes";
/// The pause between probes doubles. R2 allows one write a second to a name.
const PAUSE_MIN: Duration = Duration::from_secs(2);
const PAUSE_MAX: Duration = Duration::from_secs(30);

impl Storage {
    /// Sends no request while the storage works.
    pub async fn probe_while_failing(&self) {
        // Each host has its own name, and keeps it, so that files don't pile up where deleting fails.
        let path = Path::from(format!("{FOLDER}/{:016x}", RandomState::new().hash_one(())));
        let mut pause = PAUSE_MIN;
        loop {
            let failures = self.monitor.failures();
            if self.probe(&path).await.is_ok() && self.monitor.recover_unless_failed_since(failures) {
                self.monitor.until_failing().await;
                pause = PAUSE_MIN;
            }
            sleep(pause).await;
            pause = (2 * pause).min(PAUSE_MAX);
        }
    }

    async fn probe(&self, path: &Path) -> Result<(), SavingError> {
        let mut size = 1;
        if let Some(folder) = self.place.folder() {
            self.wait(Operation::Delete, folder.tidy(vec![FOLDER.into()])).await?;
            // A disk that is almost full still takes a small file.
            size = FileInfo::BYTES_MAX;
        }
        self.write(path, vec![0; size as usize].into()).await?;
        let files = self.list(&FOLDER.into()).await;
        let bytes = self.read(path, size).await;
        self.delete(path).await?;
        let files = files?;
        if !files.iter().any(|file| file.location == *path) {
            return Err(self.fail(Operation::List, &"a file that was just written isn't listed"));
        }
        if bytes?.is_none_or(|bytes| bytes.len() as u64 != size) {
            return Err(self.fail(Operation::Read, &"a file that was just written can't be read"));
        }
        // A host that was killed may have left its probe.
        for file in files.iter().filter(|file| file.location != *path && age_of(file) >= DAY) {
            self.delete(&file.location).await?;
        }
        Ok(())
    }
}
