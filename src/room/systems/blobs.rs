//! Exchanges the room's blobs with its peers, and keeps them in the store.

use super::{components::*, snapshots::SharedSnapshots};
use crate::{
    blobs::{BlobEffect, BlobId, BlobKey, BlobProblem, BlobStore, Content, Priority, StoredPart, Transfers},
    link::{LinkId, Plane},
    mutex::lock,
    raft::{Moment, NodeId},
    room::{Request, RoomError, Shared, Update},
    wire::{BlobMessage, ClusterId, Payload},
};
use bevy_ecs::prelude::*;
use bytes::Bytes;
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    path::Path,
    sync::{Mutex, MutexGuard},
    task::Waker,
    time::Duration,
};

/// The space for a room's blobs, in bytes. They are kept in memory, and a page has less of it.
pub const BLOBS_BYTES_MAX: usize = if cfg!(target_arch = "wasm32") { 256 } else { 1_024 } * 1024 * 1024;
/// How long to wait for the room to refer to a blob that somebody wants to load.
const LOAD_TIMEOUT: Duration = Duration::from_secs(10);
/// How often the app learns about the progress of downloads.
const PROGRESS_INTERVAL: Duration = Duration::from_millis(100);

/// A request from the app about blobs.
pub(crate) enum BlobRequest {
    /// Shares a blob.
    Add(Content),
    /// The room refers to a blob, so that every member keeps it.
    Keep(BlobKey),
    /// The same for the room's history, which is downloaded after everything else.
    KeepLast(BlobKey),
    /// The room no longer refers to it.
    Release(BlobKey),
    /// Replies with the bytes once they have arrived.
    Load { blob: BlobId, reply: BlobReply },
}

/// The receiver of a blob that somebody wants to load.
pub(crate) enum BlobReply {
    /// The app, which gets an update.
    App,
    /// Anybody else.
    Other(Box<dyn FnOnce(Bytes) + Send + Sync>),
}

impl BlobReply {
    pub fn send(self, app: &Shared, blob: BlobId, bytes: Bytes) {
        match self {
            Self::App => app.notify(Update::BlobLoaded { blob, bytes }),
            Self::Other(reply) => reply(bytes),
        }
    }
}

/// The node's blobs. The lock only makes it `Sync` and is never contended.
#[derive(Component)]
pub struct Blobs(Mutex<RoomBlobs>);

pub struct RoomBlobs {
    pub transfers: Transfers,
    pub snapshots: SharedSnapshots,
    store: Option<BlobStore>,
    /// What the app has added in this step.
    added: Vec<BlobKey>,
    /// The app's requests since it added a blob that isn't on the disk yet. A stored command must never refer to a blob
    /// that a crash can lose.
    held: VecDeque<Request>,
    /// The receivers that are waiting for each blob, and since when.
    replies: BTreeMap<BlobId, (Moment, Vec<BlobReply>)>,
    /// When the app learns about the progress of downloads, if there are any.
    progress_due: Option<Moment>,
}

impl Blobs {
    /// Opens the store for blobs in a folder, or under a name in a browser. They may take `bytes_max` bytes.
    pub fn open(seed: u64, bytes_max: usize, folder: Option<&Path>, room: ClusterId, waker: &Waker) -> Self {
        Self(Mutex::new(RoomBlobs::new(
            seed,
            bytes_max,
            folder.and_then(|folder| BlobStore::open(folder, room, waker)),
        )))
    }

    pub fn lock(&self) -> MutexGuard<'_, RoomBlobs> {
        lock(&self.0)
    }
}

impl RoomBlobs {
    pub(in crate::room) fn new(seed: u64, bytes_max: usize, store: Option<BlobStore>) -> Self {
        let (transfers, (snapshots, replies, progress_due)) = (Transfers::new(seed, bytes_max), Default::default());
        Self { transfers, snapshots, store, added: Vec::new(), held: VecDeque::new(), replies, progress_due }
    }

    /// Returns the request, unless it has to wait for a blob.
    pub fn pass_or_hold(&mut self, request: Request) -> Option<Request> {
        let is_unordered = matches!(request, Request::Packets(_) | Request::Whisper { .. } | Request::Blob(_));
        if is_unordered || (self.held.is_empty() && !self.is_storing_added()) {
            return Some(request);
        }
        self.held.push_back(request);
        None
    }

    /// Returns the requests that no longer have to wait.
    pub fn release_requests(&mut self) -> VecDeque<Request> {
        if self.held.is_empty() || self.is_storing_added() { VecDeque::new() } else { std::mem::take(&mut self.held) }
    }

    fn is_storing_added(&self) -> bool {
        self.store.as_ref().is_some_and(|store| !self.added.is_empty() || store.is_syncing())
    }

    pub fn deadline(&self) -> Moment {
        self.transfers.deadline().min(self.snapshots.deadline())
    }

    pub fn handle(&mut self, now: Moment, request: BlobRequest) {
        match request {
            BlobRequest::Add(content) => {
                self.transfers.add(now, &content);
                self.added.push(content.key());
            }
            BlobRequest::KeepLast(blob) if !self.replies.contains_key(&blob.id) => self.transfers.want_last(now, blob),
            BlobRequest::Keep(blob) | BlobRequest::KeepLast(blob) => {
                let priority = if self.replies.contains_key(&blob.id) { Priority::Urgent } else { Priority::Normal };
                self.transfers.want(now, blob, priority);
            }
            BlobRequest::Release(blob) => self.transfers.release(blob),
            BlobRequest::Load { blob, reply } => {
                self.replies.entry(blob).or_insert_with(|| (now, Vec::new())).1.push(reply);
                self.transfers.hurry(now, blob);
            }
        }
    }

    /// Returns whether somebody is waiting for a blob.
    #[cfg(feature = "webrtc")]
    pub fn is_awaited(&self, blob: BlobId) -> bool {
        self.replies.contains_key(&blob)
    }

    /// Sends, stores and reports what the transfers have to.
    pub fn carry_out_effects(
        &mut self,
        now: Moment,
        app: &Shared,
        mut send: impl FnMut(NodeId, Option<u64>, BlobMessage),
    ) {
        let Self { transfers, snapshots, store, added, replies, progress_due, .. } = self;
        for effect in transfers.take_effects() {
            match effect {
                BlobEffect::Send { to, message } => send(to, transfers.line_for(to, &message), message),
                BlobEffect::Store { blob, group, bytes } => {
                    store.iter_mut().for_each(|store| store.save(blob, group, bytes.clone()));
                }
                BlobEffect::Remove(blob) => {
                    app.complete_blobs().remove(&blob);
                    store.iter_mut().for_each(|store| store.remove(blob));
                }
                BlobEffect::Complete(blob) if !transfers.is_stored(blob) => {}
                BlobEffect::Complete(blob) => {
                    app.complete_blobs().insert(blob);
                    if let Some((_, waiting)) = replies.remove(&blob.id)
                        && let Some(bytes) = transfers.content(blob)
                    {
                        waiting.into_iter().for_each(|reply| reply.send(app, blob.id, bytes.clone()));
                    }
                    // A sleeping app may be waiting to show it.
                    app.wake_app();
                }
                // The leader sends it instead.
                BlobEffect::Unavailable(blob, _) if snapshots.fetches(blob) => {}
                BlobEffect::Unavailable(blob, problem) => {
                    app.notify(Update::BlobUnavailable { blob: blob.id, problem });
                }
            }
        }
        for blob in added.drain(..) {
            if let Some(store) = store {
                store.sync(blob);
            }
        }
        let is_due = progress_due.map_or(transfers.is_downloading(), |due| now >= due);
        if is_due || (progress_due.is_some() && !transfers.is_downloading()) {
            *progress_due = transfers.is_downloading().then_some(now + PROGRESS_INTERVAL);
            let downloads = transfers.downloads().into_iter().filter(|(blob, _)| !snapshots.fetches(*blob));
            app.publish_downloads(downloads.map(|(blob, progress)| (blob.id, progress)).collect());
        }
    }

    /// Gives up on blobs that the room doesn't refer to, and tells the app if it is waiting. The callbacks of other
    /// receivers are dropped.
    pub fn drop_replies(&mut self, now: Moment, app: &Shared) {
        let mut missed = Vec::new();
        if self.replies.values().any(|(since, _)| now >= *since + LOAD_TIMEOUT) {
            let wanted: BTreeSet<BlobId> = self.transfers.downloads().into_keys().map(|key| key.id).collect();
            self.replies.retain(|blob, (since, replies)| {
                if wanted.contains(blob) {
                    *since = now;
                }
                let is_over = now >= *since + LOAD_TIMEOUT;
                missed.extend((is_over && replies.iter().any(|it| matches!(it, BlobReply::App))).then_some(*blob));
                !is_over
            });
        }
        missed.into_iter().for_each(|blob| app.notify(Update::BlobUnavailable { blob, problem: BlobProblem::Missing }));
    }
}

pub fn check_timers(clock: Res<Clock>, mut nodes: Query<(&Blobs, &Sessions, &Bridge, &mut Shutdown)>) {
    for (blobs, sessions, bridge, mut shutdown) in &mut nodes {
        let mut blobs = blobs.lock();
        blobs.drop_replies(clock.now, &bridge.0.shared);
        let RoomBlobs { transfers, store, .. } = &mut *blobs;
        if let Some(error) = store.as_ref().and_then(BlobStore::failure) {
            shutdown.failure.get_or_insert(RoomError::from(error));
        }
        for StoredPart { blob, group, bytes } in store.iter_mut().flat_map(BlobStore::take_loaded) {
            transfers.restore(blob, group, bytes);
        }
        let mut sessions = sessions.lock();
        let nodes = sessions.bulk_linked().collect();
        transfers.set_peers(clock.now, &nodes);
        let is_downloading = transfers.is_downloading();
        for node in nodes.into_iter().filter(|_| is_downloading) {
            transfers.set_lines(clock.now, node, sessions.bulk_links(node));
            if transfers.is_lossy(node) {
                sessions.add_connection(node, Plane::Bulk);
            }
            let round_trip = sessions.stats(node).and_then(|stats| stats.round_trip);
            round_trip.into_iter().for_each(|time| transfers.record_round_trip(clock.now, node, time));
        }
        transfers.tick(clock.now);
    }
}

pub fn carry_out_effects(clock: Res<Clock>, nodes: Query<(&Blobs, &Sessions, &Bridge, &Shutdown)>) {
    for (blobs, sessions, bridge, shutdown) in &nodes {
        let (mut blobs, mut sessions) = (blobs.lock(), sessions.lock());
        blobs.carry_out_effects(clock.now, &bridge.0.shared, |to, line, message| {
            if shutdown.failure.is_none() {
                // What is lost is requested again.
                let _ = match line {
                    Some(line) => sessions.send_on(to, LinkId(line), Payload::Blob(message)),
                    None => sessions.send(to, Payload::Blob(message)),
                };
            }
        });
    }
}
