//! Keeps the files of a few of the board's documents in memory, for drawing and searching their pages.

use crate::board::{Record, sheets::DOCUMENT_BYTES_MAX};
use bevy::prelude::*;
use bevy_quorum::{blobs::BlobId, prelude::*};
use bytes::Bytes;
use std::{
    collections::{BTreeMap, VecDeque},
    time::Duration,
};
use web_time::Instant;

const BYTES_MAX: usize = 2 * DOCUMENT_BYTES_MAX;
/// Files are read one at a time. If one takes longer than this, it is probably still on another device.
const TURN: Duration = Duration::from_millis(500);
/// How long to wait before trying again to get a file, a font or the reader.
pub const RETRY_AFTER: Duration = Duration::from_secs(10);

/// The page that a sheet shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SourcePage {
    pub document: BlobId,
    pub page: u16,
}

impl SourcePage {
    pub fn of(sheet: &Record) -> Option<Self> {
        Some(Self { document: sheet.file.as_ref()?.id(), page: sheet.drawn.sheet?.page })
    }
}

#[derive(Resource, Default)]
pub struct DocumentFiles {
    /// The oldest comes first.
    loaded: VecDeque<(BlobId, Bytes)>,
    requested: BTreeMap<BlobId, Instant>,
}

pub fn plugin(app: &mut App) {
    app.init_resource::<DocumentFiles>().add_observer(receive);
}

impl DocumentFiles {
    /// Returns a file, or asks the room for it.
    pub fn get(&mut self, document: BlobId, room: &Room) -> Option<Bytes> {
        if let Some((_, file)) = self.loaded.iter().find(|(id, _)| *id == document) {
            return Some(file.clone());
        }
        let is_due =
            |(id, since): (&BlobId, &Instant)| since.elapsed() > if *id == document { RETRY_AFTER } else { TURN };
        if self.requested.iter().all(is_due)
            && !room.downloads().contains_key(&document)
            && room.load_blob(document).is_ok()
        {
            self.requested.insert(document, Instant::now());
        }
        None
    }
}

fn receive(loaded: On<BlobLoaded>, mut files: ResMut<DocumentFiles>) {
    if files.requested.remove(&loaded.blob).is_some() {
        files.loaded.push_back((loaded.blob, loaded.bytes.clone()));
        while files.loaded.iter().map(|(_, file)| file.len()).sum::<usize>() > BYTES_MAX {
            files.loaded.pop_front();
        }
    }
}
