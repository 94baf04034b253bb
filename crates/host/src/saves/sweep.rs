//! Goes through all saved rooms once a day: counts them, and deletes garbage and expired rooms.

use super::{
    DAY, Saves,
    quota::Amount,
    storage::{describe, report},
};
use bevy_quorum::{
    feed::FeedName,
    saved::{SavingError, hosting::FileInfo},
};
use futures::TryStreamExt;
use std::{net::Ipv4Addr, time::Duration};

/// A room that has slept for longer has been swept since its last save. It costs no request until it expires.
const RECENT: Duration = Duration::from_secs(3 * DAY.as_secs());
const RETRY_PAUSE: Duration = Duration::from_secs(10 * 60);

/// The room whose files are being listed. Both kinds of storage list those together.
struct Listed {
    name: FeedName,
    bytes: u64,
    idle_for: Duration,
}

impl Saves {
    pub(crate) async fn sweep_daily(&self) {
        loop {
            let pause = if self.sweep().await.is_ok() { DAY } else { RETRY_PAUSE };
            tokio::time::sleep(pause).await;
        }
    }

    async fn sweep(&self) -> Result<(), SavingError> {
        let before = self.quota().stored;
        let mut found = Amount::default();
        let mut room: Option<Listed> = None;
        let mut objects = self.store.list(None);
        while let Some(object) = objects.try_next().await.map_err(report)? {
            let Some((name, file)) = describe(&object) else { continue };
            self.finish(room.take_if(|room| room.name != name), &mut found).await;
            let room = room.get_or_insert(Listed { name, bytes: 0, idle_for: Duration::MAX });
            room.bytes += FileInfo::space(file.bytes);
            room.idle_for = room.idle_for.min(file.age);
        }
        self.finish(room, &mut found).await;
        // Players' uploads in the meantime may have been missed.
        let stored = &mut self.quota().stored;
        stored.rooms = found.rooms + stored.rooms.saturating_sub(before.rooms);
        stored.bytes = found.bytes + stored.bytes.saturating_sub(before.bytes);
        tracing::info!(rooms = stored.rooms, bytes = stored.bytes, "swept the saved rooms");
        Ok(())
    }

    async fn finish(&self, room: Option<Listed>, found: &mut Amount) {
        let Some(Listed { name, mut bytes, idle_for }) = room else { return };
        if idle_for < RECENT || idle_for >= self.lifetime {
            let _turn = self.turn(name).await;
            // A failure has been logged, and mustn't stop the sweep of the other rooms.
            bytes = self.room(name, Ipv4Addr::UNSPECIFIED.into()).sweep(self.lifetime).await.unwrap_or(bytes);
        }
        found.rooms += u64::from(bytes > 0);
        found.bytes += bytes;
    }
}
