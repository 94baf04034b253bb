//! The bridge between the main world and the consensus world: requests go one way, updates the other.

use super::{
    Connection, Fingerprints, PacketQueue, ReceivedPacket, Request, RoomClock, RoomError, RoomStatus, RoomView, Tail,
    Withheld,
    app_updates::{Horizon, Inbox, LogUpdate, Rejoin, Update},
};
use crate::{
    blobs::{BlobId, BlobKey, BlobProgress},
    link::{Obstacle, Route},
    mutex::lock,
    raft::{LogIndex, LogTime, Moment, NodeId, Permission, Snapshot},
};
use bytes::Bytes;
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    sync::{
        Arc, Condvar, Mutex, MutexGuard,
        atomic::{AtomicBool, AtomicU64, Ordering},
        mpsc::{Receiver, Sender, channel},
    },
    task::Waker,
    time::Duration,
};

/// The maximum number of whispers waiting for a stalled main world. Beyond that, the oldest one from a viewer is
/// dropped, or else the oldest of all.
const WHISPERS_WAITING_MAX: usize = 1_024;
/// The maximum number of reliable messages waiting for it. Beyond that, their senders have to repeat them. Viewers may use
/// only half of this.
const MESSAGES_WAITING_MAX: usize = 4_096;
/// How long updates wait for a frame before the state machine runs without one.
pub(crate) const FRAME_PATIENCE: Duration = Duration::from_millis(250);
/// How long a sleeping app stays asleep after its room has lost its leader. In a browser, frames run on the driver's
/// thread and would delay the election, which is usually over by then.
pub(crate) const ELECTION_GRACE: Duration = Duration::from_millis(250);

/// A whisper or a reliable message from another node.
pub(crate) struct ReceivedWhisper {
    pub from: NodeId,
    /// What its sender may do.
    pub permission: Permission,
    pub kind: u64,
    pub body: Bytes,
}

/// The main world's end of the bridge.
pub(crate) struct AppSide {
    pub requests: Sender<Request>,
    pub shared: Arc<Shared>,
}

/// The consensus world's end of the bridge.
pub(crate) struct RoomSide {
    pub requests: Mutex<Receiver<Request>>,
    pub shared: Arc<Shared>,
}

/// The latest view of the room, and the status that the app last saw or was woken for.
#[derive(Default)]
struct Views {
    latest: RoomView,
    seen: RoomStatus,
    seen_connection: Connection,
    seen_routes: BTreeMap<NodeId, Route>,
    seen_obstacle: Option<Obstacle>,
    has_audience_changed: bool,
}

impl Views {
    fn see(&mut self) -> &RoomView {
        self.seen.clone_from(&self.latest.status);
        self.seen_connection.clone_from(&self.latest.connection);
        self.seen_routes.clone_from(&self.latest.routes);
        self.seen_obstacle.clone_from(&self.latest.obstacle);
        self.has_audience_changed = false;
        &self.latest
    }
}

/// The state shared by both ends of the bridge.
pub(crate) struct Shared {
    inbox: Mutex<Inbox>,
    whispers: Mutex<VecDeque<ReceivedWhisper>>,
    messages: Mutex<VecDeque<ReceivedWhisper>>,
    packets: PacketQueue,
    tail: Tail,
    /// When the last frame of an app with streams began, and whether its window is known to be hidden.
    last_frame: Mutex<Moment>,
    is_hidden: AtomicBool,
    fingerprints: Mutex<Fingerprints>,
    /// Whether something may be waiting for the main world.
    has_updates: AtomicBool,
    /// Whether the app has left, so that the state machine waits for no frame.
    is_left: AtomicBool,
    views: Mutex<Views>,
    /// Counts the views.
    view_version: AtomicU64,
    /// The progress of the blobs that aren't complete yet.
    downloads: Mutex<BTreeMap<BlobId, BlobProgress>>,
    state_download: Mutex<Option<BlobProgress>>,
    complete_blobs: Mutex<BTreeSet<BlobKey>>,
    withheld: Mutex<Arc<[Arc<Withheld>]>>,
    clock: RoomClock,
    ended: Mutex<bool>,
    end: Condvar,
    /// Wakes a sleeping app.
    app: Waker,
}

impl Shared {
    /// Sends an update that doesn't wait for its turn in the log.
    pub fn notify(&self, update: Update) {
        lock(&self.inbox).updates.push_back(update);
        self.wake_app();
    }

    /// Reports that the room can't continue.
    pub fn fail(&self, error: RoomError) {
        self.notify(Update::Failed(error));
    }

    /// Sends updates in log order. These are all the updates up to `delivered`.
    pub fn deliver(&self, updates: &mut Vec<LogUpdate>, delivered: LogIndex) {
        lock(&self.inbox).deliver(updates, delivered, self.now());
        self.wake_app();
    }

    /// Says which updates are old news. Call this before delivering them.
    pub fn set_horizon(&self, horizon: Horizon) {
        lock(&self.inbox).horizon = horizon;
        self.wake_app();
    }

    /// Returns whether the state machine has taken all updates.
    pub fn is_log_drained(&self) -> bool {
        lock(&self.inbox).is_drained()
    }

    /// Tells the state machine that the log starts over. It must have taken all updates.
    pub fn rejoin(&self, rejoin: Option<Rejoin>, horizon: Horizon) {
        lock(&self.inbox).rejoin(rejoin, horizon);
        *self.fingerprints() = Fingerprints::after(LogIndex(0));
        self.clock.start_over();
        self.tail.start_over();
        self.wake_app();
    }

    /// Replaces waiting commands with a snapshot that includes them. This happens when the main world stalls for so
    /// long that other nodes have taken a snapshot in the meantime.
    pub fn skip_to(&self, snapshot: &Arc<Snapshot>, node: NodeId) {
        lock(&self.inbox).skip_to(snapshot, node);
    }

    /// Takes the next update for the main world.
    pub fn next(&self) -> Option<Update> {
        lock(&self.inbox).updates.pop_front()
    }

    /// Takes the next update for the state machine.
    pub fn next_from_log(&self) -> (Option<LogUpdate>, Horizon) {
        let mut inbox = lock(&self.inbox);
        (inbox.next_from_log(), inbox.horizon)
    }

    /// Returns since when the state machine has had work, without a frame that works on it.
    pub fn waiting_since(&self) -> Option<Moment> {
        lock(&self.inbox).waiting_since
    }

    pub fn withheld(&self) -> Arc<[Arc<Withheld>]> {
        lock(&self.withheld).clone()
    }

    pub fn set_withheld(&self, parts: Vec<Arc<Withheld>>) {
        *lock(&self.withheld) = parts.into();
        self.wake_app();
    }

    pub fn set_left(&self) {
        self.is_left.store(true, Ordering::Release);
    }

    pub fn is_left(&self) -> bool {
        self.is_left.load(Ordering::Acquire)
    }

    pub fn clock(&self) -> &RoomClock {
        &self.clock
    }

    pub fn fingerprints(&self) -> MutexGuard<'_, Fingerprints> {
        lock(&self.fingerprints)
    }

    /// Passes a reliable message to the main world. Returns `false` if too many are waiting.
    pub fn pass_message(&self, message: ReceivedWhisper) -> bool {
        let mut messages = lock(&self.messages);
        if messages.len() >= MESSAGES_WAITING_MAX / if message.permission.may_edit() { 1 } else { 2 } {
            return false;
        }
        messages.push_back(message);
        drop(messages);
        self.wake_app();
        true
    }

    /// Takes all waiting messages, oldest first.
    pub fn take_messages(&self) -> VecDeque<ReceivedWhisper> {
        std::mem::take(&mut *lock(&self.messages))
    }

    /// Passes a received whisper to the main world.
    pub fn whisper(&self, whisper: ReceivedWhisper) {
        let mut whispers = lock(&self.whispers);
        whispers.push_back(whisper);
        if whispers.len() > WHISPERS_WAITING_MAX {
            let oldest = whispers.iter().position(|waiting| !waiting.permission.may_edit());
            whispers.remove(oldest.unwrap_or(0));
        }
        drop(whispers);
        self.wake_app();
    }

    /// Takes all waiting whispers, oldest first.
    pub fn take_whispers(&self) -> VecDeque<ReceivedWhisper> {
        std::mem::take(&mut *lock(&self.whispers))
    }

    /// Passes a packet of a stream to the main world.
    pub fn pass_packet(&self, packet: ReceivedPacket) {
        if self.packets.push(packet) {
            self.request_frame();
        }
    }

    /// Returns the packets of streams that wait for the app.
    pub fn packets(&self) -> &PacketQueue {
        &self.packets
    }

    /// Returns the newest entries of the log that wait for the app.
    pub fn tail(&self) -> &Tail {
        &self.tail
    }

    pub fn note_frame(&self, began: Moment) {
        *lock(&self.last_frame) = began;
    }

    /// Says whether the app draws no frames because nobody sees it.
    #[cfg(any(feature = "playtest", target_arch = "wasm32"))]
    pub fn set_hidden(&self, is_hidden: bool) {
        self.is_hidden.store(is_hidden, Ordering::Release);
    }

    /// Returns when the app's last frame began, or `None` if no further one is to be expected.
    pub fn last_frame(&self) -> Option<Moment> {
        (!self.is_hidden.load(Ordering::Acquire) && !self.is_left()).then(|| *lock(&self.last_frame))
    }

    /// Makes the app's next frame look for updates, without waking it.
    pub fn note_updates(&self) {
        self.has_updates.store(true, Ordering::Release);
    }

    /// Makes a sleeping app draw a frame, although there are no updates for it.
    pub fn request_frame(&self) {
        self.app.wake_by_ref();
    }

    /// Wakes a sleeping app, whose next frame then looks for updates.
    pub fn wake_app(&self) {
        self.note_updates();
        self.request_frame();
    }

    pub fn has_updates(&self) -> bool {
        self.has_updates.load(Ordering::Acquire)
    }

    /// Must be called before taking the updates, so that any that arrive in the meantime are noticed.
    pub fn begin_taking_updates(&self) {
        self.has_updates.store(false, Ordering::Release);
        lock(&self.inbox).waiting_since.iter_mut().for_each(|since| *since = self.now());
    }

    /// Publishes a new view of the room, which the app reads in its next frame.
    pub fn publish(&self, view: RoomView) {
        let mut views = lock(&self.views);
        if views.latest != view {
            #[cfg(feature = "webrtc")]
            {
                views.has_audience_changed |= views.latest.audience != view.audience;
            }
            views.latest = view;
            self.view_version.fetch_add(1, Ordering::Release);
        }
    }

    /// Returns how long a sleeping app may stay asleep after its room's status has changed, or `None` if it hasn't.
    /// Link statistics alone are no reason to wake.
    pub fn wake_delay(&self) -> Option<Duration> {
        let Views { latest, seen, seen_connection, seen_routes, seen_obstacle, has_audience_changed } =
            &*lock(&self.views);
        let lost_leader = seen.leader.is_some() && latest.status.leader != seen.leader;
        let is_rerouted = latest.routes != *seen_routes || latest.obstacle != *seen_obstacle;
        (is_rerouted || *has_audience_changed || latest.status != *seen || latest.connection != *seen_connection)
            .then_some(if lost_leader { ELECTION_GRACE } else { Duration::ZERO })
    }

    /// Wakes a sleeping app to look at the status.
    pub fn wake_for_status(&self) {
        lock(&self.views).see();
        self.app.wake_by_ref();
    }

    /// Returns what a member may do, or `None` if there is no such member, by the latest published view.
    pub fn permission_of(&self, node: NodeId) -> Option<Permission> {
        let RoomView { status, peers, .. } = &lock(&self.views).latest;
        if status.node == Some(node) { status.permission } else { peers.get(&node)?.permission }
    }

    /// Looks at the latest published view.
    pub fn view<T>(&self, look: impl FnOnce(&RoomView) -> T) -> T {
        look(&lock(&self.views).latest)
    }

    /// Returns the latest published status.
    pub fn status(&self) -> RoomStatus {
        lock(&self.views).latest.status.clone()
    }

    /// Returns whether a view newer than version `seen` has been published.
    pub fn has_new_view(&self, seen: u64) -> bool {
        self.view_version.load(Ordering::Acquire) != seen
    }

    /// Returns the latest view if it is newer than version `seen`, and updates `seen`.
    pub fn new_view(&self, seen: &mut u64) -> Option<RoomView> {
        let version = self.view_version.load(Ordering::Acquire);
        if version == *seen {
            return None;
        }
        *seen = version;
        Some(lock(&self.views).see().clone())
    }

    /// Publishes how much has arrived of the blobs that aren't complete yet. Wakes a sleeping app if that has changed.
    pub fn publish_downloads(&self, downloads: BTreeMap<BlobId, BlobProgress>) {
        let mut published = lock(&self.downloads);
        if *published != downloads {
            *published = downloads;
            drop(published);
            self.wake_app();
        }
    }

    pub fn downloads(&self) -> BTreeMap<BlobId, BlobProgress> {
        lock(&self.downloads).clone()
    }

    pub fn publish_state_download(&self, progress: Option<BlobProgress>) {
        *lock(&self.state_download) = progress;
        self.wake_app();
    }

    pub fn state_download(&self) -> Option<BlobProgress> {
        *lock(&self.state_download)
    }

    pub fn complete_blobs(&self) -> MutexGuard<'_, BTreeSet<BlobKey>> {
        lock(&self.complete_blobs)
    }

    /// Returns the driver's time.
    pub fn now(&self) -> Moment {
        self.clock.now()
    }

    /// Sets the time of a room that is driven by hand.
    pub fn set_now(&self, now: Moment) {
        self.clock.set(now);
    }

    /// Returns whether the room is driven by hand, as in tests.
    pub fn is_driven_by_hand(&self) -> bool {
        self.clock.is_manual()
    }

    /// Returns the room's current time for its game, as far as this node can tell.
    pub fn log_time(&self) -> LogTime {
        self.clock.log_time()
    }

    /// Returns the time of its log, unless that may be far behind the leader's.
    pub fn reliable_log_time(&self) -> Option<LogTime> {
        self.clock.reliable_log_time()
    }

    /// Adjusts the log time to the newest entry in the log.
    pub fn follow_log_time(&self, newest: (LogIndex, LogTime), has_leader: bool) {
        self.clock.follow(newest, has_leader);
    }

    /// Reports that the driver has ended and everything is flushed.
    pub fn end(&self) {
        *lock(&self.ended) = true;
        self.end.notify_all();
        self.wake_app();
    }

    /// Waits until the driver has ended, but no longer than `timeout`.
    pub fn wait_for_end(&self, timeout: Duration) {
        let ended = lock(&self.ended);
        drop(self.end.wait_timeout_while(ended, timeout, |ended| !*ended));
    }
}

/// Creates a bridge. `app` wakes the app when it sleeps.
pub(crate) fn bridge(app: Waker, clock: RoomClock) -> (AppSide, RoomSide) {
    let (send_requests, requests) = channel();
    let shared = Arc::new(Shared {
        inbox: Mutex::default(),
        whispers: Mutex::default(),
        messages: Mutex::default(),
        packets: PacketQueue::default(),
        tail: Tail::default(),
        last_frame: Mutex::new(Moment::ZERO),
        is_hidden: AtomicBool::new(false),
        fingerprints: Mutex::new(Fingerprints::after(LogIndex(0))),
        has_updates: AtomicBool::new(false),
        is_left: AtomicBool::new(false),
        views: Mutex::default(),
        view_version: AtomicU64::new(0),
        downloads: Mutex::default(),
        state_download: Mutex::default(),
        complete_blobs: Mutex::default(),
        withheld: Mutex::default(),
        clock,
        ended: Mutex::new(false),
        end: Condvar::new(),
        app,
    });
    (AppSide { requests: send_requests, shared: shared.clone() }, RoomSide { requests: Mutex::new(requests), shared })
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::{sync::OnceLock, task::Wake};

    /// An app that looks at the downloads whenever it is woken.
    #[derive(Default)]
    struct SleepingApp {
        room: OnceLock<AppSide>,
        seen: Mutex<Vec<BTreeMap<BlobId, BlobProgress>>>,
    }

    impl Wake for SleepingApp {
        fn wake(self: Arc<Self>) {
            lock(&self.seen).extend(self.room.get().map(|room| room.shared.downloads()));
        }
    }

    #[test]
    fn whispers_of_viewers_never_push_out_those_of_editors() {
        let (AppSide { shared, .. }, _) = bridge(Waker::noop().clone(), RoomClock::manual(Moment::ZERO));
        let whisper = |permission, kind| {
            shared.whisper(ReceivedWhisper { from: NodeId(1), permission, kind, body: Bytes::new() })
        };
        let waiting = || shared.take_whispers().into_iter().map(|whisper| whisper.kind);
        whisper(Permission::Editor, 0);
        (1..=2_000).for_each(|kind| whisper(Permission::Viewer, kind));
        assert!(waiting().eq([0].into_iter().chain(978..=2_000)));
        (1..=2_000).for_each(|kind| whisper(Permission::Editor, kind));
        whisper(Permission::Viewer, 0);
        assert!(waiting().eq(977..=2_000));
    }

    #[test]
    fn a_sleeping_app_sees_the_start_and_the_end_of_a_download() {
        let app = Arc::new(SleepingApp::default());
        let (app_side, room_side) = bridge(app.clone().into(), RoomClock::manual(Moment::ZERO));
        assert!(app.room.set(app_side).is_ok());
        let started = BTreeMap::from([(BlobId([7; 32]), BlobProgress { received: 0, length: 100 })]);
        for downloads in [&started, &started, &BTreeMap::new()] {
            room_side.shared.publish_downloads(downloads.clone());
        }
        assert_eq!(*lock(&app.seen), [started, BTreeMap::new()]);
    }
}
