//! Adds blobs to a recording once they have arrived. That happens in the app's frames, so a large one doesn't stall consensus.

use super::{Event, RECORDING_BYTES_MAX};
use crate::{
    blobs::BlobKey,
    mutex::lock,
    replicate::{Room, side_channels::blobs::References},
    room::{BlobReply, BlobRequest, Request},
};
use bevy_ecs::prelude::*;
use bytes::Bytes;
use std::{
    collections::BTreeSet,
    sync::{Arc, Mutex},
};

/// The space for blobs in a recording.
const BYTES_MAX: usize = RECORDING_BYTES_MAX / 4;

/// On the entity of a room that is being recorded.
#[derive(Component, Default)]
pub(in crate::replicate) struct RecordedBlobs {
    /// Those that have been requested or left out.
    settled: BTreeSet<BlobKey>,
    bytes: usize,
    awaited: Vec<BlobKey>,
    loaded: Arc<Mutex<Vec<Bytes>>>,
}

pub(in crate::replicate) fn record_blobs(mut rooms: Query<(&Room, Ref<References>, &mut RecordedBlobs)>) {
    for (room, references, mut blobs) in &mut rooms {
        let (Some(recorder), Some(shared)) = (&room.recorder, room.shared()) else { continue };
        let loaded = std::mem::take(&mut *lock(&blobs.loaded));
        loaded.into_iter().for_each(|bytes| recorder.add(Event::Blob(bytes)));
        if references.is_changed() {
            blobs.awaited = references.keys().filter(|key| !blobs.settled.contains(key)).collect();
        }
        // Loading one earlier would put its download ahead of those that the game is waiting for.
        let arrived = Vec::from_iter(blobs.awaited.extract_if(.., |key| shared.complete_blobs().contains(key)));
        for request in arrived.into_iter().filter_map(|key| blobs.request_for(key)) {
            room.request(Request::Blob(request));
        }
    }
}

impl RecordedBlobs {
    fn request_for(&mut self, key: BlobKey) -> Option<BlobRequest> {
        self.settled.insert(key);
        if key.length as usize > BYTES_MAX - self.bytes {
            tracing::warn!(
                "the recording leaves out a blob of {} bytes: it has {} MiB for blobs",
                key.length,
                BYTES_MAX >> 20
            );
            return None;
        }
        self.bytes += key.length as usize;
        let loaded = self.loaded.clone();
        let reply = BlobReply::Other(Box::new(move |bytes| lock(&loaded).push(bytes)));
        Some(BlobRequest::Load { blob: key.id, reply })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::blobs::BlobId;

    #[test]
    fn a_blob_that_is_left_out_leaves_its_space_to_smaller_ones() {
        let mut blobs = RecordedBlobs::default();
        let keys = [40 << 20, 25 << 20, 24 << 20, 1].map(|length| BlobKey { id: BlobId([7; 32]), length });
        assert_eq!(keys.map(|key| blobs.request_for(key).is_some()), [true, false, true, false]);
    }
}
